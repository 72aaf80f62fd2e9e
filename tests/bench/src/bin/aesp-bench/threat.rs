//! Calls a second with all of threat detection and a million indicators, against a second node with none of it.

use std::{fmt::Write as _, time::Duration};

use aesp_sdk::{
    Session,
    v1::{GetThreatStatusRequest, SetConfigValueRequest},
};
use aesp_tests::{Host, HostOptions, Worker, echo, platform, until};
use anyhow::ensure;
use serde_json::{Value, json};

use crate::{cost, governed::HOUR, load};

const INDICATORS: u64 = 1_000_000;

/// With `all_controls`, the first node also masks personal data and has a hard budget.
pub(crate) async fn measure(length: Duration, rounds: usize, all_controls: bool) -> anyhow::Result<Value> {
    let mut list = String::new();
    for number in 0..INDICATORS {
        writeln!(list, "host-{number}.bad.example")?;
    }
    let feed = tempfile::NamedTempFile::new()?;
    std::fs::write(&feed, list)?;
    let (_off, _idle, without) = start(Vec::new(), ["off", "off"], false).await?;
    let (_on, _busy, with) = start(
        vec![format!("threat.feeds.bench.file={}", feed.path().display())],
        ["on", "record"],
        all_controls,
    )
    .await?;
    let what = if all_controls { "masking, a hard budget and threat detection" } else { "threat detection" };
    let args = json!({ "text": format!("https://docs.example/{}", "x".repeat(224)) });
    Ok(load::compare([without, with], &args, length, rounds, what).await?.1)
}

/// The tool is untrusted and acts, so that each call is checked and each result is learned.
async fn start(
    settings: Vec<String>,
    [behaviour, provenance]: [&str; 2],
    all_controls: bool,
) -> anyhow::Result<(Host, Worker, Session)> {
    let host = Host::with(HostOptions { set: settings, ..HostOptions::default() }).await?;
    let administrator = host.administrator()?;
    let tenant = platform::create_tenant(&administrator, "acme").await?;
    let mut chosen = vec![("threat.behaviour", behaviour), ("threat.provenance", provenance)];
    if all_controls {
        chosen.push(("privacy.mode", "ENFORCE"));
        cost::charge(&administrator, tenant.id()).await?;
    }
    for (key, value) in chosen {
        let tenant_id = tenant.id().into();
        let key = key.into();
        let value = value.into();
        administrator
            .configuration()
            .set_config_value(SetConfigValueRequest { tenant_id, key, value, ..Default::default() })
            .await?;
    }
    until("the feed is read", async || {
        let status = administrator.threats().get_threat_status(GetThreatStatusRequest::default()).await?;
        ensure!(status.get_ref().feeds.iter().all(|feed| feed.indicators == INDICATORS), "{status:?}");
        Ok(())
    })
    .await?;
    let mut contract = echo();
    contract.0.tags = vec!["results:untrusted".into(), "acts:outside".into()];
    tenant.offer(contract).await?;
    tenant.role("caller", &["*"]).await?;
    let session = tenant.account("load", &["caller"]).await?.client(&host)?.session(HOUR).await?;
    let runtime = Worker::builder(&host, "worker", &platform::register(&host, "worker", &[&tenant]).await?)?;
    let worker = Worker::start(runtime.concurrency(4_096).tool("echo", async |_, args| Ok(args))).await?;
    Ok((host, worker, session))
}
