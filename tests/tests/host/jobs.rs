//! Background jobs as an operator sees them.

use aesp_tests::{Trio, command::json_of, scrape, until};
use anyhow::ensure;

#[tokio::test]
async fn the_status_shows_every_nodes_jobs_also_while_one_node_is_dead() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    let status = |trio: &Trio, arguments: &[&str]| {
        let mut command = trio.nodes[0].command();
        command.env("AESP_API_KEY", trio.nodes[0].administrator_key());
        command.args(["cluster", "status"]).args(arguments);
        command
    };
    let reporting = async |trio: &Trio, count: usize| {
        let shown = json_of(status(trio, &[])).await?;
        let jobs = shown["nodes"]
            .as_array()
            .into_iter()
            .flatten()
            .flat_map(|node| node["jobs"].as_array())
            .flatten();
        let working = jobs.filter(|job| job["name"] == "tls-reload" && job["last_success_at_ms"] != 0);
        ensure!(working.count() == count, "{shown}");
        Ok(())
    };
    until("all nodes report", async || reporting(&trio, 3).await).await.unwrap();
    let table = status(&trio, &["--jobs", "--output", "table"]).output().await.unwrap();
    let table = String::from_utf8(table.stdout).unwrap();
    assert!(
        table.contains("LAST SUCCESS AT") && table.matches("certificate-renewal").count() == 3,
        "{table}"
    );
    let succeeded = scrape(&trio.nodes[1], "aesp_job_last_success_timestamp_seconds{name=\"tls-reload\"}");
    assert!(succeeded.await.unwrap() > 0.0);

    trio.nodes[2].process().kill().await.unwrap();
    until("the others still report", async || reporting(&trio, 2).await).await.unwrap();
}
