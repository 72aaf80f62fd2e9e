//! The servers that the Host defines, and the bridge that runs them.

use std::{fs, path::Path};

use aesp_sdk::v1::ListRuntimesRequest;
use aesp_tests::{Process, peers, until};
use anyhow::ensure;
use futures::future::try_join_all;

use crate::{person::Person, stage::Stage};

const BRIDGE: &str = "office-bridge";
const LABEL: &str = "zone=office";

/// Registers and starts a bridge that runs programs and reaches the intranet.
pub(crate) async fn start_bridge(stage: &Stage) -> anyhow::Result<Process> {
    let certificate = stage.host.issue(BRIDGE).await?;
    let identity = &certificate.identity;
    let register =
        format!("runtime register {BRIDGE} --identity {identity} --serves acme --bridge --label {LABEL}");
    Person::operator(stage).aesp(&register).await?;
    let mut command = stage.host.command();
    command.env("AESP_CLIENT_CERT", &certificate.certificate).env("AESP_CLIENT_KEY", &certificate.key);
    command.args([
        "runtime",
        "mcp",
        "--runtime-id",
        BRIDGE,
        "--allow-programs",
        "--private-network",
        "127.0.0.1",
    ]);
    let process = Process::start(command, &stage.host.folder().join(format!("{BRIDGE}.log")))?;
    let administrator = stage.host.administrator()?;
    let connected = async || {
        let request = ListRuntimesRequest { tenant_id: stage.acme.id().to_owned() };
        let runtimes = administrator.runtimes().list_runtimes(request).await?.into_inner().runtimes;
        ensure!(runtimes.iter().any(|runtime| runtime.runtime_id == BRIDGE), "it is not connected");
        Ok(())
    };
    until(BRIDGE, connected).await?;
    Ok(process)
}

fn quoted(path: &Path) -> String {
    format!("'{}'", path.display())
}

/// Adds the servers side by side. The tools of `files` stay drafts.
pub(super) async fn add(stage: &Stage, owner: &Person<'_>) -> anyhow::Result<()> {
    let documents = stage.host.folder().join("documents");
    fs::create_dir_all(&documents)?;
    let filesystem = peers::filesystem(&documents)?.program;
    let filesystem = Path::new(&filesystem);
    let files = [filesystem, documents.as_path()].map(quoted).join(" ");
    let time = quoted(&peers::server("mcp-server-time")?);
    let sqlite = quoted(&peers::sqlite()?);
    let database = quoted(&stage.host.folder().join("library.db"));
    let shop = quoted(Path::new(concat!(env!("AESP_REPOSITORY"), "/tests/peers/shop.yaml")));
    let intranet = stage.intranet.url().await?;
    let servers = [
        format!("files --isolation shared -- {files}"),
        format!("time --activate --isolation shared -- {time} --local-timezone UTC"),
        format!("crm --activate --isolation shared -- {sqlite} --db-path {database}"),
        format!("wiki {intranet}/mcp --activate --secret X-Api-Key=made-up-value"),
        format!("shop --activate --openapi {shop} --url {intranet}/shop"),
        format!(
            "my-orders --activate --openapi {shop} --url {intranet}/shop --method GET --credential-in Authorization"
        ),
    ];
    let lines = servers.map(|server| format!("server add --label {LABEL} {server}"));
    try_join_all(lines.iter().map(|line| owner.aesp(line))).await?;
    Ok(())
}
