//! Every background job survives a panic.

use std::{
    collections::BTreeSet,
    sync::{Arc, Mutex},
};

use aesp_counterpart::until;
use aesp_node::{Build, TestBuild};
use anyhow::ensure;

use crate::world::World;

const PAGE: &str = include_str!("../../../docs/operations/jobs.md");

#[tokio::test(flavor = "multi_thread")]
async fn each_job_panics_once_and_works_again() {
    let doomed = Arc::new(Mutex::new(BTreeSet::<&str>::new()));
    let planted = Arc::clone(&doomed);
    let build = Build::test(TestBuild {
        version: "test",
        store: Arc::new(|store| store),
        before_message: Arc::new(move |actor| {
            let panics = planted.lock().unwrap().remove(actor);
            assert!(!panics, "planted");
        }),
    });
    let world = World::with(&build, 60_000).await;
    let jobs = &world.host.jobs;
    let clock = &world.node.base.clock;
    let names: Vec<_> = jobs.status().iter().map(|job| job.name).collect();
    assert!(
        names.len() > 20 && names.contains(&"certificate-renewal") && names.contains(&"review-expiry"),
        "{names:?}"
    );
    for name in &names {
        assert!(PAGE.contains(&format!("`{name}`")), "{name} is missing in docs/operations/jobs.md");
    }

    doomed.lock().unwrap().extend(&names);
    let crashed = until("every job has crashed", async || {
        names.iter().for_each(|name| jobs.run_now(name));
        let spared: Vec<_> = jobs.status().into_iter().filter(|job| job.failures == 0).collect();
        ensure!(spared.is_empty() && doomed.lock().unwrap().is_empty(), "{spared:?}");
        Ok(clock.now())
    });
    let crashed = crashed.await.unwrap();
    let recovered = until("every job has succeeded since", async || {
        for job in jobs.status() {
            jobs.run_now(job.name);
        }
        let behind: Vec<_> =
            jobs.status().into_iter().filter(|job| job.last_success <= Some(crashed)).collect();
        ensure!(behind.is_empty(), "{behind:?}");
        Ok(())
    });
    recovered.await.unwrap();

    assert!((world.host.ready)().iter().all(|component| component.state.is_ok()));
    let metrics = prometheus::TextEncoder::new().encode_to_string(&world.host.registry.gather()).unwrap();
    for name in names {
        assert!(metrics.contains(&format!("aesp_actor_panics_total{{actor=\"{name}\"}} 1\n")), "{name}");
        assert!(metrics.contains(&format!("aesp_job_failures_total{{name=\"{name}\"}} 1\n")), "{name}");
        assert!(metrics.contains(&format!("aesp_job_lag_seconds{{name=\"{name}\"}}")), "{name}");
    }
    // The audit writers were among them.
    world.tenant().await;
}
