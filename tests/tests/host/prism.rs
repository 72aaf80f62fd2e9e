//! The requests of REST servers' tools before Prism, a mock that validates them against their document.

mod samples;

use std::{fs, path::Path};

use aesp_openapi::{Document, Operation, Request, Selection};
use aesp_tests::{DEADLINE, Process, peers, reserve_port};
use reqwest::{Client, Method, Url};
use tempfile::TempDir;

struct Prism {
    operations: Vec<Operation>,
    base_url: Url,
    client: Client,
    _process: Process,
    _folder: TempDir,
}

impl Prism {
    async fn start(document: &Path) -> Self {
        let parsed = Document::parse(&fs::read(document).unwrap()).unwrap();
        let operations = parsed.draft(&Selection::default()).unwrap().operations;
        let port = reserve_port().unwrap();
        let folder = tempfile::tempdir().unwrap();
        let mut command = peers::prism().unwrap();
        command.args(["mock", "--host", "127.0.0.1", "--port", &port.to_string(), "--multiprocess=false"]);
        command.arg(document);
        let process = Process::start(command, &folder.path().join("prism.log")).unwrap();
        process.listening(port).await.unwrap();
        // An error means that another test has installed it.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let client = Client::builder().no_proxy().timeout(DEADLINE).build().unwrap();
        let base_url = format!("http://127.0.0.1:{port}").parse().unwrap();
        Self { operations, base_url, client, _process: process, _folder: folder }
    }

    /// Returns what Prism has against a request. It says so in a header if the document has an answer for that, and else in an error of its own.
    async fn objection(&self, operation: &Operation, number: u32) -> Option<String> {
        let Request { method, url, headers, body } = samples::request(operation, &self.base_url, number);
        let method = Method::from_bytes(method.as_str().as_bytes()).unwrap();
        let answer = self.client.request(method, url).headers(headers).body(body).send().await.unwrap();
        let violations =
            answer.headers().get("sl-violations").map(|value| value.as_bytes()).unwrap_or_default();
        let violations = String::from_utf8_lossy(violations).into_owned();
        if violations.contains(r#""location":["request""#) {
            return Some(violations);
        }
        let body = answer.text().await.unwrap();
        body.contains("stoplight.io/prism/errors").then_some(body)
    }

    async fn accepts_all(&self, count: usize) {
        assert_eq!(self.operations.len(), count);
        for operation in &self.operations {
            assert_eq!(self.objection(operation, 1).await, None, "{}", operation.name);
        }
    }
}

#[tokio::test]
async fn prism_reads_each_style_and_body_and_refuses_a_wrong_value_in_it() {
    let prism =
        Prism::start(&Path::new(env!("AESP_REPOSITORY")).join("tests/tests/host/prism/styles.yaml")).await;
    prism.accepts_all(12).await;
    for operation in &prism.operations {
        let objection = prism.objection(operation, 10).await.unwrap_or_default();
        assert!(objection.contains("must be <= 9"), "{}: {objection}", operation.name);
    }
}

#[tokio::test]
async fn prism_accepts_the_requests_for_the_pet_stores() {
    let examples = peers::openapi_examples().unwrap();
    for (file, count) in [("2.0/json/petstore-expanded.json", 4), ("3.0/json/petstore.json", 20)] {
        Prism::start(&examples.join(file)).await.accepts_all(count).await;
    }
}
