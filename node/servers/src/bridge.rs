//! `aesp server bridge`: registers a bridge, and prints the command that enrols and starts it.

use std::collections::BTreeMap;

use aesp_node_command::{console::Format, context::Context, failure::Failure, page};
use aesp_node_tls::ca::TRUST_DOMAIN;
use aesp_proto::v1;
use aesp_sdk::Client;
use aesp_servers::quoted;
use clap::Args;
use serde_json::json;

use crate::Scope;

/// How long the printed command can enrol a bridge.
const TOKEN_MINUTES: u32 = 15;

#[derive(Args, Debug)]
pub(crate) struct Bridge {
    /// The bridge's Runtime id.
    name: String,
    /// A label of the bridge, which runs the servers whose labels it all has; may be repeated.
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = label)]
    labels: Vec<(String, String)>,
    /// Let the bridge run the tenant's programs. Whoever may add a server can then run code on its machine.
    #[arg(long)]
    allow_programs: bool,
}

impl Bridge {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let scope = Scope::prepare(ctx).await?;
        Box::pin(self.register(&scope)).await?;
        let request =
            v1::CreateRuntimeTokenRequest { runtime_id: self.name.clone(), ttl_seconds: TOKEN_MINUTES * 60 };
        let token = scope.client.pki().create_runtime_token(request).await?.into_inner();
        let command = self.command(ctx, &token)?;
        if ctx.console.format == Format::Json {
            let expires_at_ms = token.token.map(|token| token.expires_at_ms);
            let shown =
                json!({ "runtime_id": self.name, "command": command, "expires_at_ms": expires_at_ms });
            return ctx.console.value(&shown);
        }
        ctx.console.note(&format!(
            "Run this on the bridge's machine within {TOKEN_MINUTES} minutes. Later, the same command starts it again.\n"
        ))?;
        ctx.console.line(&command.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" "))
    }

    /// Registers the bridge unless it is registered. Registering it again would lift a revocation, quarantines and key pins.
    async fn register(&self, scope: &Scope<'_>) -> Result<(), Failure> {
        let labels: BTreeMap<_, _> = self.labels.iter().cloned().collect();
        let request = v1::GetTenantRequest { tenant_id: scope.tenant.clone() };
        let tenant = scope.client.tenants().get_tenant(request).await?.into_inner();
        let Some(stored) = stored_registration(&scope.client, &self.name).await? else {
            let bridge = Some(v1::BridgeRegistration { labels: labels.into_iter().collect() });
            let request =
                v1::RegisterRuntimeRequest { bridge, ..registration(&self.name, &tenant.tenant_id) };
            scope.client.runtimes().register_runtime(request).await?;
            return Ok(());
        };
        let stored_labels = stored.bridge.map(|bridge| bridge.labels.into_iter().collect::<BTreeMap<_, _>>());
        let difference = match stored_labels {
            _ if stored.revoked => "is revoked",
            _ if stored.tenant_ids != [tenant.tenant_id] => "serves other tenants",
            None => "is not registered as a bridge",
            Some(other) if !labels.is_empty() && other != labels => "has other labels",
            Some(_) => return Ok(()),
        };
        let name = &self.name;
        let identity = stored.certificate_identity;
        let labels: String = labels.iter().map(|(key, value)| format!(" --label {key}={value}")).collect();
        Err(Failure::local(
            format!("the Runtime {name} {difference}"),
            format!(
                "choose another name, or register it again: aesp runtime register {name} --identity {identity} --serves {} --bridge{labels}",
                tenant.name
            ),
        ))
    }

    fn command(&self, ctx: &Context, token: &v1::CreateRuntimeTokenResponse) -> Result<Vec<String>, Failure> {
        let mut command = Vec::from(["aesp", "runtime", "mcp"].map(str::to_owned));
        for (flag, value) in [
            ("--endpoint", ctx.endpoint_or("localhost")?),
            ("--enrolled", format!("aesp-bridge-{}", self.name)),
            ("--ca-fingerprint", token.ca_fingerprint.clone()),
            ("--token", token.join_token.clone()),
        ] {
            command.extend([flag.to_owned(), value]);
        }
        // The bridge would otherwise ask to serve the saved login's tenant.
        if let Some(tenant) = &ctx.named_tenant {
            command.extend(["--tenant".to_owned(), tenant.clone()]);
        }
        if self.allow_programs {
            command.push("--allow-programs".to_owned());
        }
        Ok(command)
    }
}

/// Returns the registration of a Runtime that may fulfil every contract of a tenant, under the identity that `aesp pki issue` gives it.
#[must_use]
pub fn registration(runtime_id: &str, tenant: &str) -> v1::RegisterRuntimeRequest {
    v1::RegisterRuntimeRequest {
        runtime_id: runtime_id.into(),
        certificate_identity: format!("spiffe://{TRUST_DOMAIN}/runtime/{runtime_id}"),
        tenant_ids: vec![tenant.into()],
        contracts: vec!["*".into()],
        ..Default::default()
    }
}

/// Reads a Runtime's registration, also a revoked one.
pub async fn stored_registration(
    client: &Client,
    runtime_id: &str,
) -> Result<Option<v1::RuntimeRegistration>, Failure> {
    let all = page::all(async |page| {
        let request = v1::ListRuntimeRegistrationsRequest { page };
        let listed = client.runtimes().list_runtime_registrations(request).await?.into_inner();
        Ok((listed.registrations, listed.next_cursor))
    });
    Ok(all.await?.into_iter().find(|stored| stored.runtime_id == runtime_id))
}

/// Parses the value of `--label`.
pub fn label(text: &str) -> Result<(String, String), &'static str> {
    match text.split_once('=') {
        Some((key, value)) if !key.is_empty() => Ok((key.to_owned(), value.to_owned())),
        _ => Err("write it as KEY=VALUE"),
    }
}
