//! The SDKs of all languages do what `sdk/conformance/*.json` says, against real nodes. Its README describes the steps.

use std::{
    path::{Path, PathBuf},
    process::Stdio,
};

use aesp_sdk::{
    Client, Error,
    v1::{BindCertificateRequest, Effects},
};
use aesp_tests::{
    Certificate, Contract, Host, Tenant, Trio, World, balanced, object, peers, platform, program_beside,
    scrape, soon, until,
};
use anyhow::{Context, ensure};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader, Lines},
    process::{Child, ChildStdin, ChildStdout, Command},
};

/// A program that performs steps with one SDK: a JSON line in, a JSON line out.
struct Driver {
    process: Child,
    steps: ChildStdin,
    answers: Lines<BufReader<ChildStdout>>,
}

impl Driver {
    fn start(
        mut command: Command,
        nodes: &[&Host],
        key: &str,
        runtime: &Certificate,
    ) -> anyhow::Result<Self> {
        let endpoints: Vec<_> = nodes.iter().map(|node| node.url()).collect();
        command
            .env("AESP_ENDPOINT", endpoints.join(","))
            .env("AESP_CA", nodes[0].ca())
            .env("AESP_API_KEY", key)
            .env("AESP_CLIENT_CERT", &runtime.certificate)
            .env("AESP_CLIENT_KEY", &runtime.key)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .kill_on_drop(true);
        let mut process = command.spawn().with_context(|| format!("can't start {command:?}"))?;
        let steps = process.stdin.take().context("is piped")?;
        let answers = BufReader::new(process.stdout.take().context("is piped")?).lines();
        Ok(Self { process, steps, answers })
    }

    async fn perform(&mut self, step: &Value) -> anyhow::Result<Value> {
        self.steps.write_all(format!("{step}\n").as_bytes()).await?;
        let answer = soon("the driver answers", self.answers.next_line()).await??;
        Ok(serde_json::from_str(&answer.context("the driver has ended")?)?)
    }

    async fn end(mut self) -> anyhow::Result<()> {
        drop(self.steps);
        let status = soon("the driver ends", self.process.wait()).await??;
        ensure!(status.success(), "the driver ended with {status}");
        Ok(())
    }
}

/// Returns whether the answer has everything that is expected: objects may have more members, all else is the same.
fn fits(answer: &Value, expected: &Value) -> bool {
    match expected.as_object() {
        Some(members) => members.iter().all(|(name, value)| fits(&answer[name], value)),
        None => answer == expected,
    }
}

/// Returns the node at which a Runtime works on a call. One that found a node slow has gone on to another; then the death of the
/// client's node alone would cancel the call, as any client does that leaves.
async fn busy_node(nodes: &[Host]) -> anyhow::Result<Option<usize>> {
    for (index, node) in nodes.iter().enumerate() {
        if scrape(node, "aesp_runtime_outstanding_calls").await? > 0.0 {
            return Ok(Some(index));
        }
    }
    Ok(None)
}

async fn play(script: &str, driver: &mut Driver, nodes: &mut [Host]) -> anyhow::Result<()> {
    let text = std::fs::read_to_string(sdk().join("conformance").join(script))?;
    let steps: Vec<Value> = serde_json::from_str(&text)?;
    for mut step in steps {
        let shown = step.to_string();
        let fields = step.as_object_mut().context("a step is an object")?;
        fields.remove("why");
        let expected = fields.remove("expect").unwrap_or_else(|| json!({}));
        let eventually = fields.remove("eventually").is_some();
        let node = fields.get("node").and_then(Value::as_u64).unwrap_or_default();
        let busy = if fields.contains_key("prefer_busy") { busy_node(nodes).await? } else { None };
        let node = &mut nodes[busy.unwrap_or(usize::try_from(node)?)];
        match fields["do"].as_str() {
            Some("kill") => drop(node.process().kill().await?),
            Some("restart") => {
                node.restart().await?;
                balanced(&node.administrator()?, nodes.len()).await?;
            }
            _ if eventually => {
                until(&shown, async || {
                    let answer = driver.perform(&step).await?;
                    ensure!(fits(&answer, &expected), "{shown}\nwas answered by {answer}");
                    Ok(())
                })
                .await?;
            }
            _ => {
                let answer = driver.perform(&step).await?;
                ensure!(fits(&answer, &expected), "{shown}\nwas answered by {answer}");
            }
        }
    }
    Ok(())
}

/// The contracts of the tools that every driver has, beside `echo`.
fn contracts() -> [Contract; 5] {
    let integer = json!({ "type": "integer" });
    [
        Contract::new("count").takes(&object(&json!({ "to": integer }))).streams(&integer),
        Contract::new("pay").takes(&object(&json!({ "amount": integer }))).effects(Effects::NonIdempotent),
        Contract::new("nested").takes(&object(&json!({ "text": { "type": "string" } }))),
        Contract::new("fail"),
        Contract::new("crash"),
    ]
}

/// Makes the contracts of the tools active, and lets the Runtime call tools for its callers.
async fn prepare(tenant: &Tenant, administrator: &Client, runtime: &Certificate) -> anyhow::Result<()> {
    for contract in contracts() {
        tenant.offer(contract).await?;
    }
    let account = tenant.account("worker-account", &["caller"]).await?;
    let bind = BindCertificateRequest {
        tenant_id: tenant.id().into(),
        principal_id: account.principal.principal_id,
        certificate_identity: runtime.identity.clone(),
    };
    administrator.identity().bind_certificate(bind).await.map_err(|status| Error::from_status(&status))?;
    Ok(())
}

fn sdk() -> PathBuf {
    Path::new(env!("AESP_REPOSITORY")).join("sdk")
}

async fn conforms(driver: impl Fn() -> Command) -> anyhow::Result<()> {
    let world = World::new().await?;
    prepare(&world.acme, &world.administrator, &world.certificate).await?;
    let mut calls = Driver::start(driver(), &[&world.host], &world.agent.api_key, &world.certificate)?;
    play("calls.json", &mut calls, &mut [world.host]).await?;
    calls.end().await?;

    let mut trio = Trio::for_failover(Vec::new()).await?;
    let certificate = platform::register(&trio.nodes[0], "worker", &[&trio.acme]).await?;
    prepare(&trio.acme, &trio.administrator, &certificate).await?;
    let nodes: Vec<_> = trio.nodes.iter().collect();
    let mut failover = Driver::start(driver(), &nodes, &trio.agent.api_key, &certificate)?;
    play("failover.json", &mut failover, &mut trio.nodes).await?;
    failover.end().await
}

/// Installs the package as its users do, so that the packaging is tested too.
#[tokio::test]
async fn the_python_sdk_conforms() {
    let python = peers::sdk_python().unwrap();
    let installed = tempfile::tempdir().unwrap();
    peers::install_python_sdk(installed.path()).await.unwrap();
    let driver = || {
        let mut driver = Command::new(&python);
        driver.arg(sdk().join("conformance/driver.py")).env("PYTHONPATH", installed.path());
        driver
    };
    conforms(driver).await.unwrap();
}

#[tokio::test]
async fn the_typescript_sdk_conforms() {
    let package = sdk().join("typescript");
    assert!(package.join("node_modules").is_dir(), "its dependencies are missing: run scripts/install-peers");
    let mut build = Command::new("npm");
    build.args(["run", "--silent", "build"]).current_dir(package);
    assert!(soon("it is built", build.status()).await.unwrap().unwrap().success());
    let driver = || {
        let mut driver = Command::new("node");
        driver.arg(sdk().join("conformance/driver.mjs"));
        driver
    };
    conforms(driver).await.unwrap();
}

#[tokio::test]
async fn the_rust_sdk_conforms() {
    let driver = program_beside("aesp-conformance", "cargo build -p aesp-tests --bins").unwrap();
    conforms(|| Command::new(&driver)).await.unwrap();
}
