//! A real SQLite server returns customers, the agent sees tokens and mails one by its token, and the subject is erased.

use std::sync::{Arc, OnceLock};

use aesp_sdk::v1::Effects;
use aesp_tests::{Contract, Worker, command::json_of, object, platform};
use anyhow::{Context, ensure};
use serde_json::json;

use crate::stage::Stage;

const ADA: &str = "ada@example.org";
const MAIL_MAY_HAVE_ADDRESSES: &str = r#"permit(principal, action == AESP::Action::"data.detokenize", resource)
when { resource has tool && resource.tool == "send_mail" && resource has dataType && resource.dataType == "EMAIL_ADDRESS" };"#;

pub(crate) async fn protected(stage: &Stage) -> anyhow::Result<Vec<String>> {
    let (host, acme) = (&stage.host, stage.acme.through(stage.host.administrator()?));
    let mut contract = Contract::new("send_mail")
        .takes(&object(&json!({ "to": { "type": "string", "pattern": "@" } })))
        .effects(Effects::NonIdempotent);
    contract.0.tags = vec!["data-purpose:newsletter".into(), "data-subject:/to".into()];
    acme.offer(contract).await?;
    acme.policy("mail-gets-addresses", MAIL_MAY_HAVE_ADDRESSES).await?;
    acme.role("mailer", &["tool:send_mail", "tool:db_read_query"]).await?;
    let session =
        acme.account("marketing", &["mailer"]).await?.client(host)?.session(aesp_tests::HOUR).await?;
    let (given, certificate) =
        (Arc::new(OnceLock::new()), platform::register(host, "mail-1", &[&acme]).await?);
    let inside = Arc::clone(&given);
    let _worker =
        Worker::start(Worker::builder(host, "mail-1", &certificate)?.tool("send_mail", move |_, args| {
            inside.get_or_init(|| args["to"].clone());
            async { Ok(json!({ "sent": true })) }
        }))
        .await?;
    let officer = acme.account("privacy-officer", &["tenant-admin"]).await?;
    let aesp = async |line: &str| {
        let mut command = host.command();
        command
            .env("AESP_API_KEY", &officer.api_key)
            .current_dir(host.folder())
            .args(["--output", "json", "privacy"]);
        command.args(line.split(' '));
        json_of(command).await
    };

    aesp("enable --preset gdpr").await?;
    aesp(&format!("consent give --subject {ADA} --purpose newsletter")).await?;
    let query = json!({ "query": "SELECT name, email, card_number FROM customers LIMIT 1" });
    let read = session.call("db_read_query", query).await?.into_content()?;
    let text = read["content"][0]["text"].as_str().context("the query gave no text")?;
    ensure!(!["Lovelace", ADA, "4111"].iter().any(|value| text.contains(value)), "the agent saw {text}");
    let token =
        text.split('\'').find(|part| part.starts_with("<EMAIL_ADDRESS_")).context("there is no token")?;
    session.call("send_mail", json!({ "to": token })).await?.into_content()?;
    ensure!(given.get() == Some(&json!(ADA)), "the tool got {given:?}");

    let exported = aesp(&format!("export --subject {ADA} --file ada.json")).await?;
    aesp(&format!("erase --subject {ADA} --file erased.json")).await?;
    aesp(&format!("verify erased.json --subject {ADA}")).await?;
    let refusal =
        session.call("send_mail", json!({ "to": token })).await.err().context("the token still works")?;
    Ok(vec![
        format!("aesp privacy enable --preset gdpr; SQLite's customers reach the agent as {text}"),
        format!("the agent mails {token}, and the entitled tool gets {ADA}"),
        format!(
            "aesp privacy export: {} values, {} consent, {} events",
            exported["values"], exported["consents"], exported["events"]
        ),
        format!("aesp privacy erase gives a certificate that verifies; now {}", refusal.message()),
    ])
}
