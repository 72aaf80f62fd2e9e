//! Lists are masked like results.

use aesp_tests::{McpClient, World};
use serde_json::json;

use super::{Officer, assert_masked, import_stub};

#[tokio::test]
async fn lists_show_no_value_and_what_they_name_can_still_be_used() {
    let world = World::new().await.unwrap();
    let to = json!({ "type": "string", "default": "charles@example.org", "enum": ["charles@example.org"] });
    let schema = json!({ "type": "object", "properties": { "to": to, "last_name": { "title": "Last Name", "pattern": "^ada@example.org$" } } });
    let uri = "crm://customers/ada@example.org";
    let icons = json!([{ "src": "https://crm.example/photo?of=ada@example.org" }]);
    let lists = json!({
        "tools/list": { "tools": [{ "name": "mail", "description": "Mails ada@example.org.", "inputSchema": schema }] },
        "prompts/list": { "prompts": [{ "name": "reply", "description": "Replies to ada@example.org.", "icons": icons }] },
        "resources/list": { "resources": [
            { "uri": uri, "name": "ada@example.org" },
            { "uri": "crm://plans", "name": "plans" },
        ] },
        "resources/templates/list": { "resourceTemplates": [] },
        "resources/read": { "contents": [{ "uri": uri, "text": "gold" }] },
    });
    import_stub(&world, &json!({ "capabilities": ["tools", "prompts", "resources"], "lists": lists })).await;
    Officer::of(&world.host, &world.acme).await.run("privacy enable --preset gdpr").await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let list = async |kind: &str| {
        let listed = client.ask(&format!("{kind}/list"), json!({})).await.unwrap()["result"][kind].take();
        assert_masked(&listed);
        assert!(
            listed.to_string().contains("<EMAIL_ADDRESS_") && !listed.to_string().contains("ada_"),
            "{listed}"
        );
        listed.as_array().unwrap().clone()
    };

    list("prompts").await;
    let tools = list("tools").await;
    let mail = tools.iter().find(|tool| tool["name"] == "mail").unwrap();
    assert_eq!(mail["inputSchema"]["properties"]["last_name"]["title"], "Last Name");
    let refusal = client.call("mail", json!({ "to": "nobody" }), json!({})).await.unwrap();
    assert_eq!(refusal["_meta"]["aesp/error"]["code"], "SCHEMA_VIOLATION", "{refusal}");
    assert!(!refusal.to_string().contains("charles"), "{refusal}");
    let resources = list("resources").await;
    let (plans, customer): (Vec<_>, Vec<_>) = resources.iter().partition(|one| one["name"] == "plans");
    assert_eq!(plans[0]["uri"], "crm://plans");
    let read = client.ask("resources/read", json!({ "uri": customer[0]["uri"] })).await.unwrap();
    assert_eq!(read["result"]["contents"][0]["text"], "gold", "{read}");
    assert_masked(&read);
}

#[tokio::test]
async fn completions_are_judged_by_their_arguments_name() {
    let world = World::new().await.unwrap();
    let lists = json!({
        "prompts/list": { "prompts": [{ "name": "greet", "arguments": [{ "name": "last_name" }, { "name": "tone" }] }] },
        "completion/complete": { "completion": { "values": ["Warm"] } },
        "tools/list": { "tools": [{ "name": "ping", "inputSchema": { "type": "object" } }] },
    });
    import_stub(&world, &json!({ "capabilities": ["tools", "prompts", "completions"], "lists": lists }))
        .await;
    Officer::of(&world.host, &world.acme).await.run("privacy enable --preset gdpr").await;
    let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
    let proposed = async |argument: &str| {
        let asked = json!({ "ref": { "type": "ref/prompt", "name": "greet" }, "argument": { "name": argument, "value": "" } });
        client.ask("completion/complete", asked).await.unwrap()["result"]["completion"]["values"][0].take()
    };
    assert_eq!(proposed("tone").await, "Warm");
    assert!(proposed("last_name").await.as_str().unwrap().starts_with("<PERSON_"));
}
