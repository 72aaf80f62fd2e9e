//! Data protection, through the SDK, MCP and the command line.

mod edited_file;
mod hidden;
mod lists;
mod masking;
mod mixed_files;
mod records;
mod subjects;
mod write_back;

use std::{
    io::Write,
    sync::{Arc, Mutex},
};

use aesp_bridge::{BridgeOptions, McpCommand, Upstream};
use aesp_sdk::{Error, RuntimeBuilder, Session, v1::Effects};
use aesp_tests::{Account, Contract, Host, Tenant, World, command::json_of, object, soon, until};
use anyhow::ensure;
use serde_json::{Value, json};

use crate::{
    mcp_servers::{adopt, bridge},
    support::aesp,
};

const CARD: &str = "4111 1111 1111 1111";
const MAIL_MAY_HAVE_ADDRESSES: &str = r#"
permit(principal, action == AESP::Action::"data.detokenize", resource)
when { resource has tool && resource.tool == "mail" && resource has dataType && ["EMAIL_ADDRESS", "PERSON"].contains(resource.dataType) };"#;

fn customers() -> Value {
    json!({ "customers": [
        { "last_name": "Lovelace", "email": "ada@example.org", "card": CARD, "plan": "gold" },
        { "last_name": "Babbage", "email": "charles@example.org", "plan": "basic" },
    ] })
}

/// The tools `customers`, `mail` and `notes`, and what the last two were given.
#[derive(Clone, Default)]
struct Shop(Arc<Mutex<Vec<Value>>>);

impl Shop {
    async fn open(tenant: &Tenant, mail_tags: &[&str]) -> Self {
        let mut listing = Contract::new("customers");
        let customer = json!({ "properties": { "email": { "type": "string", "format": "email", "pattern": "^[a-z]+@" } } });
        listing.0.return_type_json =
            object(&json!({ "customers": { "items": customer } })).to_string().into();
        let to = json!({ "to": { "type": "string", "pattern": "^[a-z]+@example\\.org$" }, "text": { "type": "string" } });
        let mut mail = Contract::new("mail").takes(&object(&to)).effects(Effects::NonIdempotent);
        mail.0.tags = mail_tags.iter().map(|tag| (*tag).to_owned()).collect();
        for contract in [listing, mail, Contract::new("notes")] {
            tenant.offer(contract).await.unwrap();
        }
        tenant.policy("mail", MAIL_MAY_HAVE_ADDRESSES).await.unwrap();
        Self::default()
    }

    fn serve(&self, runtime: RuntimeBuilder) -> RuntimeBuilder {
        let runtime = runtime.tool("customers", async |_, _| Ok(customers()));
        ["mail", "notes"].into_iter().fold(runtime, |runtime, tool| {
            let given = Arc::clone(&self.0);
            runtime.tool(tool, move |_, args| {
                given.lock().unwrap().push(args.clone());
                async move { Ok(json!({ "done": args })) }
            })
        })
    }

    fn last_given(&self) -> Value {
        self.0.lock().unwrap().last().cloned().unwrap_or_default()
    }
}

/// The tenant's administrator at one node's command line.
pub(crate) struct Officer<'a>(&'a Host, Account);

impl<'a> Officer<'a> {
    pub(crate) async fn of(host: &'a Host, tenant: &Tenant) -> Self {
        Self(host, tenant.account("officer", &["tenant-admin"]).await.unwrap())
    }

    pub(crate) fn command(&self, line: &str) -> tokio::process::Command {
        let mut command = aesp(self.0, &self.1, &Vec::from_iter(line.split(' ')));
        command.current_dir(self.0.folder());
        command
    }

    pub(crate) async fn run(&self, line: &str) -> Value {
        json_of(self.command(line)).await.unwrap()
    }

    pub(crate) fn write(&self, name: &str, text: &str) {
        std::fs::File::create(self.0.folder().join(name)).unwrap().write_all(text.as_bytes()).unwrap();
    }
}

pub(crate) async fn call(session: &Session, tool: &str, args: Value) -> Result<Value, Error> {
    soon("the call is answered", session.call(tool, args).send()).await.unwrap()?.into_content()
}

/// Imports a server with the defaults, and bridges it until the test ends.
async fn import(world: &World, server: McpCommand) {
    let upstream = Upstream::from(server);
    adopt(world, &upstream, "1.0.0", "").await;
    drop(bridge(world, vec![BridgeOptions::new(upstream)]).await);
    let session = world.session().await.unwrap();
    let offered = until("the bridge offers its tools", async || {
        ensure!(session.list_tools().await?.iter().any(|tool| tool.available));
        Ok(())
    });
    offered.await.unwrap();
}

/// Returns the command of `tests/peers/mcp_stub.py` with these lists and results.
fn stub(host: &Host, spec: &Value) -> McpCommand {
    let file = host.folder().join("stub.json");
    std::fs::write(&file, spec.to_string()).unwrap();
    let script = concat!(env!("AESP_REPOSITORY"), "/tests/peers/mcp_stub.py");
    McpCommand::new(["python3", script, file.to_str().unwrap()]).unwrap()
}

async fn import_stub(world: &World, spec: &Value) {
    import(world, stub(&world.host, spec)).await;
}

#[track_caller]
fn assert_masked(what: &impl std::fmt::Debug) {
    let text = format!("{what:?}");
    for value in ["Lovelace", "ada@example.org", "charles@example.org", CARD] {
        assert!(!text.contains(value), "{value} is in {text}");
    }
}
