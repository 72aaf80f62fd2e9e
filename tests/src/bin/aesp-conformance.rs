//! Performs the steps of the conformance scripts with the Rust SDK. `sdk/conformance/README.md` says how.
#![expect(clippy::disallowed_methods, reason = "tasks end with the run")]

use std::{
    collections::HashMap,
    env,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicU32, Ordering},
    },
    time::Duration,
};

use aesp_sdk::{
    CallResult, Client, Credentials, Endpoint, Error, Runtime, RuntimeHandle, RuntimeState, Session,
    StreamPart, Tls, ToolFailure, v1,
};
use anyhow::Context;
use serde_json::{Value, json};
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    sync::{Semaphore, watch},
    task::JoinHandle,
};

type Answer = Result<Value, Error>;

/// What the tools tell the script, and wait for.
struct Stage {
    echoes: AtomicU32,
    payments: AtomicU32,
    arrived: Semaphore,
    released: watch::Sender<bool>,
}

struct Driver {
    client: Client,
    stage: Arc<Stage>,
    runtime: Option<Runtime>,
    handle: RuntimeHandle,
    running: Option<JoinHandle<Result<(), Error>>>,
    session: Option<Session>,
    calls: HashMap<String, JoinHandle<Answer>>,
}

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let mut driver = Driver::new()?;
    let mut steps = BufReader::new(tokio::io::stdin()).lines();
    let mut answers = tokio::io::stdout();
    while let Some(step) = steps.next_line().await? {
        let answer = match driver.perform(&serde_json::from_str(&step)?).await {
            Ok(answer) => answer,
            Err(error) => match error.downcast::<Error>() {
                Ok(refusal) => json!({
                    "error": refusal.code().as_str_name(),
                    "next_step": refusal.remediation().is_some(),
                    "retryable": refusal.is_retryable(),
                }),
                Err(broken) => return Err(broken),
            },
        };
        answers.write_all(format!("{answer}\n").as_bytes()).await?;
        answers.flush().await?;
    }
    Ok(())
}

impl Driver {
    fn new() -> anyhow::Result<Self> {
        let variable = |name: &str| env::var(name).with_context(|| format!("{name} is not set"));
        let endpoints: Vec<Endpoint> =
            variable("AESP_ENDPOINT")?.split(',').map(str::parse).collect::<Result<_, _>>()?;
        let ca = variable("AESP_CA")?;
        let certificate =
            (PathBuf::from(variable("AESP_CLIENT_CERT")?), PathBuf::from(variable("AESP_CLIENT_KEY")?));
        let client = Client::builder(Tls::from_files(&ca, None)?)
            .endpoints(endpoints.iter().cloned())
            .credentials(Credentials::ApiKey(variable("AESP_API_KEY")?.into()))
            .build()?;
        let stage = Arc::new(Stage {
            echoes: AtomicU32::new(0),
            payments: AtomicU32::new(0),
            arrived: Semaphore::new(0),
            released: watch::Sender::new(false),
        });
        let runtime = runtime(&stage, endpoints, Tls::from_files(&ca, Some(certificate))?)?;
        let handle = runtime.handle();
        let runtime = Some(runtime);
        let calls = HashMap::new();
        Ok(Self { client, stage, runtime, handle, running: None, session: None, calls })
    }

    async fn perform(&mut self, step: &Value) -> anyhow::Result<Value> {
        let text = |name: &str| step[name].as_str().unwrap_or_default().to_owned();
        let wanted = self.handle.offered().len();
        let session = || self.session.clone().context("no session is open");
        let nothing = json!({});
        Ok(match text("do").as_str() {
            "serve" => {
                self.running = self.runtime.take().map(|runtime| tokio::spawn(runtime.run()));
                let mut status = self.handle.status();
                let status = status.wait_for(|s| s.fulfilled.len() + s.rejected.len() >= wanted).await?;
                json!({ "fulfilled": status.fulfilled, "rejected": status.rejected.keys().collect::<Vec<_>>() })
            }
            "serving" => {
                let serving = |s: &aesp_sdk::RuntimeStatus| {
                    s.state == RuntimeState::Serving && s.fulfilled.len() == wanted
                };
                self.handle.status().wait_for(serving).await?;
                nothing
            }
            "drain" => {
                self.handle.drain("the script ends");
                self.running.take().context("it does not run")?.await??;
                let stopped = self.handle.status().borrow().state == RuntimeState::Stopped;
                json!({ "state": if stopped { "stopped" } else { "unknown" } })
            }
            "open" => {
                self.session = Some(self.client.session(Duration::from_secs(600)).await?);
                nothing
            }
            "close" => json!({ "cancelled": session()?.close(step["force"] == true).await? }),
            "tools" => {
                let mut names: Vec<_> =
                    session()?.list_tools().await?.into_iter().map(|tool| tool.name).collect();
                names.sort();
                json!({ "tools": names })
            }
            "call" => call(session()?, step.clone()).await?,
            "start" => {
                self.calls.insert(text("id"), tokio::spawn(call(session()?, step.clone())));
                self.stage.arrived.acquire().await?.forget();
                nothing
            }
            "finish" => self.calls.remove(&text("id")).context("no such call")?.await??,
            "stream" => stream(&session()?, &text("tool"), step["args"].clone()).await?,
            "cancel" => json!({ "was_running": session()?.cancel(&text("id")).await? }),
            "release" => {
                self.stage.released.send_replace(true);
                nothing
            }
            "runs" => {
                let runs = if text("tool") == "pay" { &self.stage.payments } else { &self.stage.echoes };
                json!({ "runs": runs.load(Ordering::SeqCst) })
            }
            "local" => local(&self.client, &session()?, &step["args"]).await?,
            unknown => anyhow::bail!("this driver has no step {unknown}"),
        })
    }
}

fn runtime(stage: &Arc<Stage>, endpoints: Vec<Endpoint>, tls: Tls) -> Result<Runtime, Error> {
    let echoes = Arc::clone(stage);
    let payments = Arc::clone(stage);
    Runtime::builder("worker", tls)
        .endpoints(endpoints)
        .tool("echo", move |_, args| {
            echoes.echoes.fetch_add(1, Ordering::SeqCst);
            async { Ok(args) }
        })
        .streaming_tool("count", async |_, args, mut chunks| {
            for n in 0..args["to"].as_u64().unwrap_or_default() {
                chunks.send(&json!(n)).await?;
            }
            Ok(json!({ "counted": args["to"] }))
        })
        .tool("pay", move |_, args| {
            let stage = Arc::clone(&payments);
            async move {
                stage.payments.fetch_add(1, Ordering::SeqCst);
                stage.arrived.add_permits(1);
                let mut released = stage.released.subscribe();
                drop(released.wait_for(|released| *released).await);
                Ok(json!({ "paid": args["amount"] }))
            }
        })
        .tool("fail", async |_, _| Err(ToolFailure::of_type("NO_DISK", "the disk is full")))
        .tool("crash", async |_, args| {
            // A handler that breaks, as a bug would break it.
            let missing = args.get("absent").and_then(Value::as_str);
            Ok(json!(missing.expect("a secret")))
        })
        .tool("nested", async |call, args| {
            call.call("echo", args).await.map_err(|error| ToolFailure::new(error.to_string()))?.outcome
        })
        .build()
}

async fn call(session: Session, step: Value) -> Answer {
    let mut call = session.call(step["tool"].as_str().unwrap_or_default(), step["args"].clone());
    if let Some(id) = step["id"].as_str() {
        call = call.with_invocation_id(id);
    }
    if let Some(seconds) = step["timeout"].as_f64() {
        call = call.timeout(Duration::from_secs_f64(seconds));
    }
    Ok(shown(call.await?))
}

async fn stream(session: &Session, tool: &str, args: Value) -> Answer {
    let mut stream = session.call_stream(tool, args).await?;
    let mut chunks = Vec::new();
    let mut end = json!({});
    while let Some(part) = stream.next().await? {
        match part {
            StreamPart::Chunk(chunk) => chunks.push(chunk),
            StreamPart::End(result) => end = shown(result),
        }
    }
    end["chunks"] = json!(chunks);
    Ok(end)
}

/// Has a tool at the agent authorised and its result recorded, by the generated client.
async fn local(client: &Client, session: &Session, args: &Value) -> Answer {
    let args_json = args.to_string();
    let call =
        v1::FunctionCall { name: "echo".into(), args_json: args_json.clone().into(), ..Default::default() };
    let session_id = session.id().to_owned();
    let call = Some(call);
    let authorize =
        v1::AuthorizeToolCallRequest { session_id: session_id.clone(), call, ..Default::default() };
    let refused = |status: tonic::Status| Error::from_status(&status);
    let permit = client.agent().authorize_tool_call(authorize).await.map_err(refused)?.into_inner();
    if permit.status() != v1::AuthorizationStatus::Approved {
        let error = permit.error.unwrap_or_default();
        let code = v1::ErrorCode::from_str_name(&error.r#type).unwrap_or(v1::ErrorCode::PermissionDenied);
        return Err(Error::new(code, error.message));
    }
    let result = v1::FunctionResult {
        status: v1::ResultStatus::Success.into(),
        content_json: args_json.into(),
        ..Default::default()
    };
    let invocation_id = permit.invocation_id;
    let log =
        v1::LogToolResultRequest { session_id, invocation_id, result: Some(result), ..Default::default() };
    let logged = client.agent().log_tool_result(log).await.map_err(refused)?.into_inner();
    Ok(
        json!({ "content": args, "recorded": !logged.event_id.is_empty(), "receipt": logged.receipt.is_some() }),
    )
}

fn shown(result: CallResult) -> Value {
    let mut shown = match result.outcome {
        Ok(content) => json!({ "content": content }),
        Err(failure) => json!({ "failure": failure.kind(), "message": failure.message() }),
    };
    shown["replayed"] = json!(result.replayed);
    shown["recorded"] = json!(!result.event_id.is_empty());
    shown["receipt"] = json!(result.receipt.is_some());
    shown
}
