//! What happens before the first node starts: data directory, certificates, configuration files.

use std::{
    net::{IpAddr, SocketAddr},
    path::{Path, PathBuf},
};

use aesp_tests::{
    Certificate, StoreKind,
    command::{issued, json_of, text},
    foundationdb_flags,
};
use anyhow::{Context, ensure};
use tokio::{process::Command, task::block_in_place};

use super::{
    Database, Shape, Sink, clock_library,
    config::{Base, Listens, Membership},
    disk::Disk,
    network::Network,
    no_failing_syncs,
    node::Node,
    preload::{FakeClock, Syncs, joined},
};
use crate::orders::ORDERS;

/// A data directory and the nodes that will share it.
pub(super) struct Made {
    pub(super) nodes: Vec<Node>,
    pub(super) sinks: Vec<Sink>,
    pub(super) clocks: Vec<FakeClock>,
    pub(super) disk: Option<Disk>,
    pub(super) ca: PathBuf,
    pub(super) api_key: String,
}

/// Makes everything below `folder`.
///
/// # Errors
/// When a step fails, with what the command said.
pub(super) async fn initialise(
    binary: &Path,
    folder: &Path,
    shape: &Shape,
    network: Option<&Network>,
    database: Option<&Database>,
) -> anyhow::Result<Made> {
    let data = folder.join("data");
    let mut init = Command::new(binary);
    init.args(["init", "--output", "json", "--name", "node-1", "--data-dir"]).arg(&data);
    for listener in ["--listen-grpc", "--listen-https", "--listen-metrics"] {
        init.args([listener, "127.0.0.1:0"]);
    }
    for node in
        network.into_iter().flat_map(|network| (0..shape.nodes).map(|node| network.address(Some(node))))
    {
        init.args(["--host", &node.to_string()]);
    }
    if let Some(database) = database {
        init.args(["--store", &database.url()]);
    }
    if shape.store == StoreKind::FoundationDb {
        init.args(foundationdb_flags());
    }
    let made = json_of(init).await?;

    let mut base = Base::read(&data)?;
    base.set("log", "level", "warn,aesp_node=info");
    base.set("limits", "drain_seconds", i64::try_from(shape.drain.as_secs())?);
    if let Some(calls) = shape.calls_in_flight {
        base.set("limits", "calls_in_flight", calls);
    }
    let mut sinks = Vec::new();
    if shape.sinks {
        let entries: Vec<_>;
        (sinks, entries) =
            [Sink::start("siem", folder).await?, Sink::start("soc", folder).await?].into_iter().unzip();
        base.set("audit", "sinks", entries);
    }
    let disk = match shape.disk_mib {
        Some(mib) => Some(block_in_place(|| small_disk(folder, mib, &mut base))?),
        None => None,
    };
    let clocks = match shape.clocks {
        true => (0..shape.nodes)
            .map(|node| Ok(FakeClock::new(clock_library()?, folder.join(format!("clock-{}", node + 1)))?))
            .collect::<anyhow::Result<Vec<_>>>()?,
        false => Vec::new(),
    };
    let mut nodes = Vec::new();
    for (n, (config, addresses)) in
        configurations(binary, folder, shape, network, &base).await?.into_iter().enumerate()
    {
        let name = format!("node-{}", n + 1);
        let orders = shape.faulty.then(|| folder.join(format!("orders-{name}.json")));
        let syncs = match shape.failing_syncs {
            true => Some(
                Syncs::find(folder.join(format!("fiu-{name}")))
                    .context(no_failing_syncs().unwrap_or_default())?,
            ),
            false => None,
        };
        let orders_variable = orders.iter().map(|file| (ORDERS.to_owned(), file.display().to_string()));
        let clock = clocks.get(n).map(FakeClock::variables).unwrap_or_default();
        let variables =
            joined(clock.into_iter().chain(syncs.iter().flat_map(Syncs::variables)).chain(orders_variable));
        nodes.push(Node {
            config,
            addresses,
            prefix: network.map(|network| network.prefix(n)).unwrap_or_default(),
            variables,
            orders,
            syncs,
            drain: shape.drain,
            log: folder.join(format!("{name}.log")),
            name,
            process: None,
        });
    }
    let api_key = text(&made, "administrator_api_key")?;
    Ok(Made { nodes, sinks, clocks, disk, ca: data.join("pki/ca.pem"), api_key })
}

/// Writes a configuration file for each node; returns them with where the nodes are to listen.
async fn configurations(
    binary: &Path,
    folder: &Path,
    shape: &Shape,
    network: Option<&Network>,
    base: &Base,
) -> anyhow::Result<Vec<(PathBuf, [SocketAddr; 3])>> {
    let listens = match network {
        Some(network) => {
            (0..shape.nodes).map(|node| Listens::alone_on(network.address(Some(node)))).collect()
        }
        None => (0..shape.nodes).map(|_| Listens::on_loopback()).collect::<anyhow::Result<Vec<_>>>()?,
    };
    if let [Listens { grpc, https, metrics, .. }] = listens[..] {
        return Ok(vec![(base.lone()?, [grpc, https, metrics])]);
    }
    let seeds: Vec<SocketAddr> = listens.iter().map(|listens| listens.peers).collect();
    let mut files = Vec::new();
    for (n, listens) in listens.into_iter().enumerate() {
        let name = format!("node-{}", n + 1);
        let identity = match n == 0 && base.has_identity() {
            true => None,
            false => Some(node_certificate(binary, folder, &name, listens.peers.ip()).await?),
        };
        let membership = Membership { name: &name, listens, seeds: &seeds, identity, lease: shape.lease };
        files.push((base.member(&membership)?, [listens.grpc, listens.https, listens.metrics]));
    }
    Ok(files)
}

/// Moves the store onto a disk of its own.
fn small_disk(folder: &Path, mib: u32, base: &mut Base) -> anyhow::Result<Disk> {
    let disk = Disk::mount(folder.join("disk"), mib)?;
    let from = folder.join("data/store");
    let to = disk.path().join("store");
    let mut copy = std::process::Command::new("cp");
    let output = copy.args(["-a", "--sparse=always"]).arg(&from).arg(&to).output()?;
    ensure!(output.status.success(), "cp: {}", String::from_utf8_lossy(&output.stderr).trim());
    base.set("store", "path", format!("lmdb:{}", to.display()));
    Ok(disk)
}

/// Has a member's certificate issued; returns it with its key.
async fn node_certificate(
    binary: &Path,
    folder: &Path,
    name: &str,
    address: IpAddr,
) -> anyhow::Result<(PathBuf, PathBuf)> {
    let mut issue = aesp(binary, folder);
    issue.args(["pki", "node", name, "--host", &address.to_string()]);
    let issued = issued(issue).await?;
    Ok((issued.certificate, issued.key))
}

/// Has a Runtime's certificate issued.
///
/// # Errors
/// When the command fails.
pub(super) async fn issue(binary: &Path, folder: &Path, runtime_id: &str) -> anyhow::Result<Certificate> {
    let mut issue = aesp(binary, folder);
    issue.args(["pki", "issue", "--name", runtime_id, "--runtime", runtime_id]);
    issued(issue).await
}

pub(super) fn aesp(binary: &Path, folder: &Path) -> Command {
    let mut command = Command::new(binary);
    command
        .env("AESP_CONFIG", folder.join("data/aesp.toml"))
        .env("AESP_PROFILE", folder.join("no-profile.toml"))
        .env("AESP_OUTPUT", "json");
    command
}
