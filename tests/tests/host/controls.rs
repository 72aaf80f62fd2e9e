//! Every control on every path of a call.
//!
//! A row is a [`Control`]. A [`Column`] is an endpoint, a kind of contract and a node. Each row runs twice, each time in a tenant of its
//! own: with only its control turned on, and with all of them. The rows share one cluster and one MCP server, and run side by side.

mod answer;
mod cell;
mod client;
mod column;
mod control;
mod coverage;
mod rows;
mod run;
mod server;

use aesp_tests::Trio;
use futures::{StreamExt, future::try_join_all, stream};

use self::{
    column::Column,
    control::Control,
    run::{Enabled, Run},
    server::Server,
};

#[tokio::test]
async fn every_control_holds_on_every_path() {
    let cluster = Trio::new().await.unwrap();
    let server = Server::new().unwrap();
    let mut runs = Vec::new();
    for control in Control::ALL {
        for enabled in [Enabled::Alone, Enabled::WithAll] {
            runs.push(Box::pin(Run::prepare(&cluster, &server, control, enabled)).await.unwrap());
        }
    }
    let tenants = Vec::from_iter(runs.iter().map(|run| &run.tenant));
    let _bridge = server.bridge(&cluster.nodes[0], &tenants).await.unwrap();
    try_join_all(runs.iter().map(Run::wait_for_tools)).await.unwrap();

    // A run's cells go one after another, because they share its tenant's quota.
    let cells = runs.iter().map(|run| stream::iter(Column::all()).then(move |column| run.check(column)));
    let mut cells = stream::select_all(cells.map(Box::pin));
    let mut failed = 0;
    while let Some(outcome) = cells.next().await {
        if let Err(error) = outcome {
            eprintln!("{error:#}");
            failed += 1;
        }
    }
    assert_eq!(failed, 0, "{failed} of {} cells failed", runs.len() * Column::all().len());
}
