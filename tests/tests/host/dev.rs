#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{collections::BTreeMap, process::Stdio};

use aesp_sdk::{Client, Credentials, Runtime, Tls, Tool, v1};
use aesp_tests::{Contract, aesp_binary, command::json_of, soon};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, BufReader},
    process::Command,
};

/// What `aesp dev --output json` prints when it is ready.
#[derive(Debug, serde::Deserialize)]
struct Ready {
    mode: String,
    environment: BTreeMap<String, String>,
}

#[tokio::test]
async fn a_runtime_s_own_tool_is_called_at_once_and_nothing_is_left_behind() {
    let folder = tempfile::tempdir().unwrap();
    let mut dev = Command::new(aesp_binary().unwrap());
    dev.args(["dev", "--output", "json"]).env("TMPDIR", folder.path());
    for listener in ["--listen-grpc", "--listen-https", "--listen-metrics"] {
        dev.args([listener, "127.0.0.1:0"]);
    }
    let mut dev = dev.stdout(Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut lines = BufReader::new(dev.stdout.take().unwrap()).lines();
    let line = soon("the Host is ready", lines.next_line()).await.unwrap().unwrap().expect("it says so");
    let ready: Ready = serde_json::from_str(&line).unwrap();
    assert_eq!(ready.mode, "DEVELOPMENT");
    let variable = |name: &str| ready.environment[name].clone();

    let identity = (variable("AESP_CLIENT_CERT").into(), variable("AESP_CLIENT_KEY").into());
    let tls = Tls::from_files(variable("AESP_CA"), Some(identity)).unwrap();
    let endpoint = variable("AESP_ENDPOINT").parse::<aesp_sdk::Endpoint>().unwrap();
    let runtime = Runtime::builder(variable("AESP_RUNTIME_ID"), tls.clone())
        .endpoint(endpoint.clone())
        .build()
        .unwrap();
    let handle = runtime.handle();
    let running = tokio::spawn(runtime.run());
    let greet = Tool::new("greet", async |_, args: Value| Ok(json!({ "hello": args["name"] })));
    let draft = Contract::new("greet").0;
    handle.register("", vec![(draft, greet)]);
    let mut status = handle.status();
    let registered = status.wait_for(|status| !status.registered.is_empty());
    soon("the tool is registered", registered).await.unwrap().unwrap();

    // As a developer would, with the environment that was printed.
    let aesp = |arguments: &[&str]| {
        let mut command = Command::new(aesp_binary().unwrap());
        command.args(arguments).envs(&ready.environment).env("AESP_OUTPUT", "json");
        command.env("AESP_PROFILE", folder.path().join("none"));
        json_of(command)
    };
    let tried = aesp(&["tool", "try", "greet", "--args", r#"{"name": "you"}"#]).await.unwrap();
    assert_eq!(tried["result"], json!({ "hello": "you" }), "{tried}");
    let logs = aesp(&["runtime", "logs"]).await.unwrap();
    let actions: Vec<_> =
        logs["events"].as_array().unwrap().iter().map(|event| event["action"].clone()).collect();
    assert!(actions.contains(&json!("runtime.register_tools")), "{actions:?}");

    // It is marked as what it is, wherever it shows.
    let credentials = Credentials::ApiKey(variable("AESP_API_KEY").as_str().into());
    let client = Client::builder(tls).endpoint(endpoint).credentials(credentials).build().unwrap();
    let session = client.session(aesp_tests::HOUR).await.unwrap();
    let tools = session.list_tools().await.unwrap();
    assert!(tools.iter().any(|tool| tool.name == "greet" && tool.development), "{tools:?}");
    let query = v1::QueryEventsRequest { action: "tool.invoke".into(), ..Default::default() };
    let events = client.audit().query_events(query).await.unwrap().into_inner().events;
    assert_eq!(events[0].metadata["development"], "true");

    running.abort();
    let pid = Pid::from_raw(dev.id().unwrap().try_into().unwrap()).unwrap();
    kill_process(pid, Signal::INT).unwrap();
    let ended = soon("the Host ends", dev.wait()).await.unwrap().unwrap();
    assert!(ended.success(), "{ended}");
    let left: Vec<_> = std::fs::read_dir(folder.path()).unwrap().collect();
    assert!(left.is_empty(), "{left:?}");
}
