//! An agent in a loop hits its session's budget.

use aesp_tests::command::json_of;
use anyhow::{Context, ensure};
use serde_json::json;

use crate::stage::Stage;

pub(crate) async fn stopped(stage: &Stage) -> anyhow::Result<Vec<String>> {
    let (host, acme) = (&stage.host, stage.acme.through(stage.host.administrator()?));
    acme.role("looper", &["tool:db_read_query"]).await?;
    let agent = acme.account("looping-agent", &["looper"]).await?.client(host)?;
    let finance = acme.account("finance", &["tenant-admin"]).await?;
    let aesp = async |line: &str| {
        let mut command = host.command();
        command
            .env("AESP_API_KEY", &finance.api_key)
            .current_dir(host.folder())
            .args(["--output", "json", "cost"]);
        command.args(line.split(' '));
        json_of(command).await
    };
    std::fs::write(host.folder().join("prices.csv"), "tool,unit,price\ndb_read_query,call,0.02\n")?;
    aesp("card add prices.csv").await?;
    aesp("budget set runaway --for session --amount 1").await?;

    let (session, mut calls) = (agent.session(aesp_tests::HOUR).await?, 0);
    let refusal = loop {
        match session.call("db_read_query", json!({ "query": "SELECT count(*) FROM books" })).await {
            Ok(_) if calls < 1_000 => calls += 1,
            outcome => break outcome.err().context("the budget did not stop the agent")?,
        }
    };
    let spent = aesp("report").await?["total_micros"].clone();
    ensure!(calls == 50 && spent == 1_000_000, "{calls} calls cost {spent} micro-units, and then: {refusal}");
    let advice = aesp("recommend").await?["recommendations"][0]["evidence"].clone();
    // Whoever tries the demo's Host afterwards has no limit.
    aesp("budget delete runaway").await?;
    Ok(vec![
        "aesp cost card add: a query costs 0.02 USD; aesp cost budget set runaway --for session --amount 1"
            .into(),
        format!("after {calls} queries: {}", refusal.message()),
        format!("aesp cost recommend: {}", advice.as_str().context("there is no recommendation")?),
    ])
}
