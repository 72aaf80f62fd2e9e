//! Every control on every path of a call.
//!
//! A row is a [`Control`]. A [`Column`] is an endpoint, a kind of contract and a node. Each row runs four times, each time in a tenant of
//! its own: on an imported server with only its control turned on, then with all of them, with all of them on a server from
//! `aesp server add`, and on one that uses OAuth. The rows share one cluster on PostgreSQL and one MCP server, and run side by side.

mod answer;
mod cell;
mod client;
mod column;
mod control;
mod coverage;
mod rows;
mod run;
pub(crate) mod server;

use aesp_tests::{StoreKind, Trio};
use futures::{StreamExt, future::try_join_all, stream};

use self::{
    control::Control,
    run::{Enabled, Run},
    server::Server,
};

/// Enough to fill the waits of cells. More only make each call slower on two processors.
const RUNS_AT_ONCE: usize = 16;

#[tokio::test]
async fn every_control_holds_on_every_path() {
    let settings = ["bridge.private_networks=127.0.0.1", "bridge.plain_http_hosts=127.0.0.1"];
    let cluster = Trio::with_store(StoreKind::Postgres, settings.map(str::to_owned).to_vec()).await.unwrap();
    let server = Server::new().await.unwrap();
    let mut runs = Vec::new();
    for control in Control::ALL {
        let prepared = Enabled::of(control)
            .iter()
            .map(|&enabled| Box::pin(Run::prepare(&cluster, &server, control, enabled)));
        runs.extend(try_join_all(prepared).await.unwrap());
    }
    let imported = runs.iter().filter(|run| run.enabled.is_imported());
    let tenants = Vec::from_iter(imported.map(|run| &run.tenant));
    let _bridge = server.bridge(&cluster.nodes[0], &tenants).await.unwrap();
    try_join_all(runs.iter().map(Run::wait_for_tools)).await.unwrap();

    // A run's cells go one after another, because they share its tenant's quota.
    let cells = runs.iter().map(|run| stream::iter(run.columns()).then(move |column| run.check(column)));
    let mut cells = stream::iter(cells.map(Box::pin)).flatten_unordered(RUNS_AT_ONCE);
    let mut failed = 0;
    while let Some(outcome) = cells.next().await {
        if let Err(error) = outcome {
            eprintln!("{error:#}");
            failed += 1;
        }
    }
    assert_eq!(
        failed,
        0,
        "{failed} of {} cells failed",
        runs.iter().map(|run| run.columns().len()).sum::<usize>()
    );
}
