//! A toolset in search mode, and the calls that take more than one request, through a toolset of either mode.

mod calling;
mod finding;
mod flows;

use std::sync::{Arc, Mutex};

use aesp_sdk::{Answers, CallContext, Question, RuntimeBuilder, ToolFailure, v1};
use aesp_tests::{Account, Contract, McpClient, Worker, World, object, until};
use anyhow::ensure;
use serde_json::{Value, json};

use super::{client, run};

/// The tools that only answer with their arguments.
const PLAIN: [&str; 7] =
    ["read_mail", "send_mail", "erase_mail", "export_mail", "read_payroll", "call_tool", "pay"];

/// A tenant with the toolset `desk` in search mode, and the same tools in `team` in list mode.
///
/// The clerk's role grants all but `read_payroll` and `refund`. A policy forbids `erase_mail`, and the toolsets leave out `export_mail`.
struct Office {
    world: World,
    clerk: Account,
    /// The tools that the Runtime has started, in order.
    started: Arc<Mutex<Vec<&'static str>>>,
    _worker: Worker,
}

impl Office {
    async fn new() -> Self {
        let world = World::new().await.unwrap();
        for contract in contracts() {
            world.acme.offer(contract).await.unwrap();
        }
        let granted = ["tool:read_mail", "tool:send*", "tool:e*", "tool:call_tool", "tool:p*", "tool:ask"];
        world.acme.role("clerk", &granted).await.unwrap();
        let clerk = world.acme.account("clerk", &["clerk"]).await.unwrap();
        world.acme.policy("keep-mail", &forbid("erase_mail")).await.unwrap();
        for tool in ["pay", "refund"] {
            world.acme.policy(tool, &format!("@approval(\"calls\") {}", forbid(tool))).await.unwrap();
        }
        let choice = "--tool * --exclude export_mail --rename read_mail=inbox --rename erase_mail=wipe --rename pay=settle";
        run(&world.host, &format!("toolset create desk --mode search {choice}")).await;
        run(&world.host, &format!("toolset create team {choice}")).await;
        let started = Arc::new(Mutex::new(Vec::new()));
        let worker = Worker::start(serve(world.runtime().unwrap(), &started)).await.unwrap();
        Self { world, clerk, started, _worker: worker }
    }

    /// Returns the clerk's client of the newest revision.
    fn at(&self, toolset: &str) -> McpClient {
        client(&self.world.host, &format!("/mcp/{toolset}"), &self.clerk.api_key)
    }

    fn has_started(&self, tool: &'static str) -> bool {
        self.started.lock().unwrap().contains(&tool)
    }

    async fn wait_for_start(&self, tool: &'static str) {
        let started = until("the tool starts", async || {
            ensure!(self.has_started(tool));
            Ok(())
        });
        started.await.unwrap();
    }

    /// Returns the events of an action, the newest first.
    async fn events(&self, action: &str) -> Vec<v1::AuditEvent> {
        let query = v1::QueryEventsRequest { action: action.into(), ..Default::default() };
        self.world.acme.events(query).await.unwrap()
    }
}

fn described(name: &str, description: &str) -> Contract {
    let mut contract = Contract::new(name).takes(&object(&json!({ "text": { "type": "string" } })));
    contract.0.description = description.into();
    contract
}

fn contracts() -> Vec<Contract> {
    let writes = v1::Effects::NonIdempotent;
    vec![
        described("read_mail", "Reads the newest mail."),
        described("send_mail", "Sends mail to a colleague.").effects(writes),
        described("erase_mail", "Erases mail for good.").effects(writes),
        described("export_mail", "Exports all mail."),
        described("read_payroll", "Reads the salaries of a month."),
        described("call_tool", "Orders a tool by telephone.").effects(writes),
        described("pay", "Pays an invoice.").effects(writes),
        described("refund", "Returns a customer's money.").effects(writes),
        described("pass_on", "Has another tool do the work."),
        described("ponder", "Never ends."),
        described("ask", "Asks who is there.").may_ask(&["elicitation"]),
    ]
}

fn forbid(tool: &str) -> String {
    format!(r#"forbid (principal, action == AESP::Action::"tool.invoke", resource == AESP::Tool::"{tool}");"#)
}

fn serve(mut runtime: RuntimeBuilder, started: &Arc<Mutex<Vec<&'static str>>>) -> RuntimeBuilder {
    for name in PLAIN.into_iter().chain(["ponder"]) {
        let started = Arc::clone(started);
        runtime = runtime.tool(name, move |_, args| {
            started.lock().unwrap().push(name);
            async move {
                if name == "ponder" {
                    std::future::pending::<()>().await;
                }
                Ok(args)
            }
        });
    }
    runtime.tool("pass_on", pass_on).tool("ask", async |call, _| ask(&call.answers))
}

/// Calls the tool that `text` names, and answers with its text or with the code of its refusal.
async fn pass_on(call: CallContext, args: Value) -> Result<Value, ToolFailure> {
    match call.call(args["text"].as_str().unwrap(), json!({ "text": "inner" })).await {
        Ok(result) => Ok(result.into_content().unwrap()),
        Err(error) => Ok(json!({ "text": error.code().as_str_name() })),
    }
}

fn ask(answers: &Answers) -> Result<Value, ToolFailure> {
    let Some(answer) = answers.responses.get("who") else {
        let form = object(&json!({ "name": { "type": "string" } }));
        return Err(Question::new().form("who", "Who is there?", &form).state("asked").into());
    };
    Ok(json!({ "text": answer["content"]["name"], "state": answers.state }))
}

/// Returns the parameters of a call of a tool through a wrapper.
fn wrapped(wrapper: &str, tool: &str, text: &str) -> Value {
    json!({ "name": wrapper, "arguments": { "name": tool, "arguments": { "text": text } } })
}

/// Returns the result of a call, which must be one that the model gets.
async fn result(client: &McpClient, params: Value) -> Value {
    let mut answer = client.ask("tools/call", params).await.unwrap();
    assert!(answer["result"].is_object(), "{answer}");
    answer["result"].take()
}

/// Returns the tool's text, or the code of the Host's refusal.
fn said(result: &Value) -> &str {
    let text = result["structuredContent"]["text"].as_str();
    text.or(result["_meta"]["aesp/error"]["code"].as_str()).unwrap_or_else(|| panic!("{result}"))
}

#[tokio::test]
async fn clients_find_and_call_what_they_may_and_nothing_else() {
    let office = Box::pin(Office::new()).await;
    Box::pin(finding::real_clients_list_find_and_call(&office)).await;
    Box::pin(calling::a_forbidden_tool_is_like_an_unknown_one(&office)).await;
    Box::pin(calling::wrappers_call_only_what_they_name(&office)).await;
    for tool in ["erase_mail", "export_mail", "read_payroll"] {
        assert!(!office.has_started(tool), "{tool} ran");
    }
    Box::pin(finding::a_query_is_recorded_only_as_content(&office)).await;
    Box::pin(finding::a_tool_is_offered_as_a_request_until_it_is_granted(&office)).await;
    Box::pin(calling::the_read_only_wrapper_follows_the_contract(&office)).await;
    Box::pin(finding::a_tool_for_apps_is_kept_from_the_model(&office)).await;
    Box::pin(finding::only_a_change_of_mode_changes_the_list(&office)).await;
}

#[tokio::test]
async fn tasks_approvals_questions_cancellations_and_nested_calls_go_through_a_toolset_of_either_mode() {
    let office = Box::pin(Office::new()).await;
    Box::pin(flows::check(&office)).await;
}
