//! What an agent has read masked doesn't overwrite the real values.

use aesp_sdk::v1::Effects;
use aesp_tests::{Contract, McpClient, Worker, World};
use serde_json::{Value, json};

use super::{Officer, Shop};

const FILE: &str = "DEBUG=false\nADMIN=marit@post.example\nDB_PASSWORD=Wint3r-Otter\npassword=None\n";
const MAIL_GETS_ALL: &str = r#"permit(principal, action == AESP::Action::"data.detokenize", resource)
when { resource has tool && resource.tool == "mail" };"#;

/// `read` returns [`FILE`], `mail` changes things, and `notes` only reads.
struct Office {
    world: World,
    shop: Shop,
    client: McpClient,
    _worker: Worker,
}

impl Office {
    async fn open() -> Self {
        Self::with_file(FILE.to_owned()).await
    }

    async fn with_file(file: String) -> Self {
        let world = World::new().await.unwrap();
        let any = json!({ "type": "object" });
        for (name, effects) in
            [("read", Effects::ReadOnly), ("notes", Effects::ReadOnly), ("mail", Effects::Idempotent)]
        {
            world.acme.offer(Contract::new(name).takes(&any).effects(effects)).await.unwrap();
        }
        world.acme.offer(Contract::new("customers")).await.unwrap();
        let shop = Shop::default();
        let read = move |_, _| std::future::ready(Ok(json!({ "text": file })));
        let runtime = shop.serve(world.runtime().unwrap()).tool("read", read);
        let worker = Worker::start(runtime).await.unwrap();
        let client = McpClient::new(&world.host, Some(&world.agent.api_key), None).unwrap();
        Self { world, shop, client, _worker: worker }
    }

    async fn read(&self) -> String {
        let result = self.client.call("read", json!({}), json!({})).await.unwrap();
        let seen = result["structuredContent"]["text"].as_str().unwrap().to_owned();
        assert!(
            !seen.contains("Otter") && !seen.contains("marit") && seen.contains("password=None"),
            "{seen}"
        );
        seen
    }

    /// Returns the text that the tool got, or the refusal.
    async fn pass(&self, client: &McpClient, tool: &str, text: &str) -> Result<Value, String> {
        let result = client.call(tool, json!({ "text": text }), json!({})).await.unwrap();
        if result["isError"] == true {
            assert_eq!(result["_meta"]["aesp/error"]["code"], "POLICY_VIOLATION", "{result}");
            return Err(result["content"][0]["text"].to_string());
        }
        Ok(self.shop.last_given()["text"].clone())
    }
}

#[tokio::test]
async fn a_tool_that_changes_things_gets_no_placeholder_until_the_rules_let_it() {
    let office = Office::open().await;
    let officer = Officer::of(&office.world.host, &office.world.acme).await;
    let later = office.client.clone().shake_hands().await.unwrap();
    for action in ["redact", "partial", "hash", "tokenize"] {
        officer.write(
            "rules.json",
            &json!({ "rules": [{ "direction": "results", "action": action }] }).to_string(),
        );
        officer.run("privacy enable --file rules.json").await;
        let seen = office.read().await;
        for client in [&office.client, &later] {
            let refusal = office.pass(client, "mail", &seen).await.expect_err(action);
            assert!(refusal.contains("aesp privacy enable --placeholder-tool mail"), "{refusal}");
            assert!(refusal.contains("resource has tool && resource.tool =="), "{refusal}");
        }
        assert_eq!(office.pass(&office.client, "notes", &seen).await.unwrap(), seen);
        assert_eq!(
            office.pass(&office.client, "mail", "[SECTION] DEBUG=true").await.unwrap(),
            "[SECTION] DEBUG=true"
        );
    }
    officer.run("privacy enable --placeholder-tool mail").await;
    let seen = office.read().await;
    assert_eq!(office.pass(&office.client, "mail", &seen).await.unwrap(), seen);
}

#[tokio::test]
async fn an_entitled_tool_gets_the_file_back_and_new_values_as_they_are() {
    let office = Office::open().await;
    let officer = Officer::of(&office.world.host, &office.world.acme).await;
    office.world.acme.policy("mail", MAIL_GETS_ALL).await.unwrap();
    officer.run("privacy enable --preset gdpr").await;
    let refusal = office.pass(&office.client, "mail", &office.read().await).await.unwrap_err();
    assert!(refusal.contains("[PASSWORD]"), "{refusal}");

    officer.write("rules.json", r#"{"rules": [{"action": "tokenize"}]}"#);
    officer.run("privacy enable --file rules.json").await;
    let edit = |text: &str| text.replace("DEBUG=false", "OWNER=ola@post.example");
    assert_eq!(office.pass(&office.client, "mail", &edit(&office.read().await)).await.unwrap(), edit(FILE));
    let flows = officer.run("privacy inventory --tool read").await.to_string();
    assert!(flows.contains("EMAIL_ADDRESS"), "a read-only call without a key is in the inventory: {flows}");
}

#[tokio::test]
async fn a_file_of_thousands_of_rows_is_written_back() {
    let rows = (0..4_000).map(|row| format!("{row},buyer{row}@post.example\n"));
    let file = format!("id,email\n{}", String::from_iter(rows));
    let office = Office::with_file(file.clone()).await;
    let officer = Officer::of(&office.world.host, &office.world.acme).await;
    office.world.acme.policy("mail", MAIL_GETS_ALL).await.unwrap();
    officer.run("privacy enable --preset gdpr").await;
    let result = office.client.call("read", json!({}), json!({})).await.unwrap();
    let seen = result["structuredContent"]["text"].as_str().unwrap();
    assert!(!seen.contains("buyer"));
    assert_eq!(office.pass(&office.client, "mail", seen).await.unwrap(), file);
}
