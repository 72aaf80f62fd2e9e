//! The list of a toolset in search mode, and what its searches find.

use aesp_sdk::v1;
use aesp_tests::{Contract, McpClient, World, command::json_of, mcp::Events, peers, scrape, soon};
use reqwest::Method;
use serde_json::{Value, json};

use super::{Office, result, said, wrapped};
use crate::{
    mcp_toolsets::{client, run, sessions::bare, url},
    support::aesp,
};

/// Returns what the model reads of a search.
async fn find(client: &McpClient, query: &str) -> Value {
    let result = client.call("find_tools", json!({ "query": query }), json!({})).await.unwrap();
    assert_eq!(result["isError"], false, "{result}");
    serde_json::from_str(result["content"][0]["text"].as_str().unwrap()).unwrap()
}

pub(super) async fn real_clients_list_find_and_call(office: &Office) {
    let python = peers::mcp_python_script("newest", "mcp_search.py");
    let commands = match (python, peers::mcp_js_script("mcp-search.mjs")) {
        (Ok(python), Ok(typescript)) => [python, typescript],
        (Err(error), _) | (_, Err(error)) => return peers::skip(&error.to_string()),
    };
    let host = &office.world.host;
    let expected = json!({
        "tools": ["find_tools", "call_read_only_tool", "call_tool"],
        "calls": { "inbox": "ran", "send_mail": "ran" },
        "tried": ["TOOL_NOT_FOUND"],
    });
    for mut command in commands {
        command.args(["mail", "erase_mail,wipe,WIPE,export_mail,read_payroll"]).arg(url(host, "/mcp/desk"));
        command.env("AESP_API_KEY", &office.clerk.api_key);
        for variable in ["NODE_EXTRA_CA_CERTS", "SSL_CERT_FILE"] {
            command.env(variable, host.ca());
        }
        assert_eq!(json_of(command).await.unwrap(), expected);
    }
}

pub(super) async fn a_query_is_recorded_only_as_content(office: &Office) {
    let host = &office.world.host;
    let counted = async || scrape(host, r#"aesp_tool_search_results_total{outcome="found"}"#).await.unwrap();
    let before = counted().await;
    let found = find(&office.at("desk"), "invoice of Lovelace").await;
    assert_eq!([&found["tools"][0]["name"], &found["tools"][0]["callWith"]], ["settle", "call_tool"]);
    assert_eq!(found["tools"][0]["inputSchema"]["required"], json!(["text"]));
    assert!(counted().await > before);
    let event = office.events("tool.list").await.remove(0);
    assert_eq!([&event.resource, &event.metadata["toolset"]], ["tools:search", "desk"]);
    assert!(event.metadata["found"].starts_with("pay@1.0.0"), "{event:?}");
    assert!(!format!("{event:?}").contains("Lovelace"), "{event:?}");

    run(host, r#"tenant config set audit.capture {"*":"CONTENT"}"#).await;
    let command =
        aesp(host, &office.clerk, &["session", "search", "invoice", "Lovelace", "--toolset", "desk"]);
    assert_eq!(json_of(command).await.unwrap()["tools"][0]["name"], "settle");
    let event = office.events("tool.list").await.remove(0);
    assert_eq!(event.metadata["arguments_content"], r#"{"query":"invoice Lovelace"}"#);
}

pub(super) async fn a_tool_is_offered_as_a_request_until_it_is_granted(office: &Office) {
    let World { host, acme, .. } = &office.world;
    let desk = office.at("desk");
    for query in ["wipe", "erase_mail", "Erases mail for good.", "export_mail"] {
        let found = find(&desk, query).await.to_string();
        assert!(!["wipe", "erase", "export"].iter().any(|name| found.contains(name)), "{query}: {found}");
    }
    let found = find(&desk, "refund").await;
    assert_eq!(
        found["requestable"]["tools"][0]["name"], "refund",
        "its calls only need an approval: {found}"
    );
    let found = find(&desk, "salaries").await;
    assert_eq!(found["tools"], json!([]), "{found}");
    let offer = &found["requestable"]["tools"][0];
    let page =
        format!("/console/#/approvals/request/read_payroll?account={}", office.clerk.principal.principal_id);
    assert!(offer["link"].as_str().unwrap().ends_with(&page), "{found}");
    assert_eq!(*offer, json!({ "name": "read_payroll", "link": offer["link"] }));

    let officer = acme.account("officer", &["tenant-admin"]).await.unwrap();
    let found = find(&client(host, "/mcp/desk", &officer.api_key), "salaries").await;
    assert_eq!(found["requestable"]["tools"][0]["description"], "Reads the salaries of a month.", "{found}");
    let found = find(&client(host, "/mcp/desk", &officer.api_key), "erase_mail").await.to_string();
    assert!(!found.contains("erase"), "no grant would lift the policy: {found}");
    let elsewhere = aesp(host, &office.clerk, &["session", "search", "salaries", "--toolset", "team"]);
    assert!(!json_of(elsewhere).await.unwrap().to_string().contains("payroll"));

    let wish = v1::RequestAccessRequest {
        kind: "tool".into(),
        name: "read_payroll".into(),
        justification: "the month's end".into(),
        principal_id: office.clerk.principal.principal_id.clone(),
        ..Default::default()
    };
    let filed = office.clerk.client(host).unwrap().access().request_access(wish).await.unwrap().into_inner();
    json_of(aesp(host, &officer, &["approval", "approve", &filed.request_id])).await.unwrap();
    let found = find(&desk, "salaries").await;
    assert_eq!(found["tools"][0]["callWith"], "call_read_only_tool", "{found}");
    assert_eq!(found.get("requestable"), None);
    assert_eq!(said(&result(&desk, wrapped("call_read_only_tool", "read_payroll", "May")).await), "May");
}

pub(super) async fn a_tool_for_apps_is_kept_from_the_model(office: &Office) {
    let mut widget = Contract::new("paint_widget");
    widget.0.tags.push("mcp".into());
    let mcp_json = json!({ "_meta": { "ui": { "visibility": ["app"] } } }).to_string();
    widget.0.traits = Some(v1::ContractTraits { mcp_json, ..Default::default() });
    office.world.acme.offer(widget).await.unwrap();
    let desk = office.at("desk");
    let found = find(&desk, "paint_widget").await.to_string();
    assert!(!found.contains("paint_widget"), "{found}");
    assert_eq!(said(&result(&desk, wrapped("call_tool", "paint_widget", "x")).await), "TOOL_NOT_FOUND");
}

pub(super) async fn only_a_change_of_mode_changes_the_list(office: &Office) {
    let desk = office.at("desk");
    let list = async || desk.send(1, "tools/list", json!({})).await.unwrap().text().await.unwrap();
    let before = list().await;
    let in_session = office.at("desk").shake_hands().await.unwrap();
    let mut stream = Events::of(bare(&in_session, Method::GET).await);
    let mut next = async || soon("a notification comes", stream.next()).await.unwrap().unwrap().unwrap();

    // A notification about the tools would come before that about the prompts.
    office.world.acme.offer(Contract::new("send_fax")).await.unwrap();
    office.world.acme.offer(Contract::new("polite_letter").prompts()).await.unwrap();
    assert_eq!(next().await["method"], "notifications/prompts/list_changed");
    assert_eq!(list().await, before);
    assert_eq!(find(&desk, "send_fax").await["tools"][0]["name"], "send_fax");

    run(&office.world.host, "toolset update desk --mode list").await;
    assert_eq!(next().await["method"], "notifications/tools/list_changed");
    assert!(list().await.contains("send_fax"));
    run(&office.world.host, "toolset update desk --mode search").await;
    assert_eq!(next().await["method"], "notifications/tools/list_changed");
    assert_eq!(list().await, before);
}
