//! `aesp runtime register`.

use aesp_node_servers::{label, stored_registration};
use aesp_proto::v1;
use clap::Args;

use crate::{
    context::Context,
    failure::Failure,
    update::{readable, replace_list},
};

#[derive(Args, Debug)]
pub(crate) struct Register {
    /// The Runtime's id.
    runtime_id: String,
    /// The SPIFFE id or DNS name in its certificate.
    #[arg(long)]
    identity: String,
    /// A tenant that the Runtime may serve; may be repeated.
    #[arg(long = "serves", value_name = "TENANT", required = true)]
    tenant_ids: Vec<String>,
    /// A contract's name, or `*`; may be repeated [default: *].
    #[arg(long = "contract")]
    contracts: Vec<String>,
    /// A security zone that the Runtime may claim; may be repeated.
    #[arg(long = "zone")]
    security_zones: Vec<String>,
    /// The base64 SHA-256 of a public key that its certificates may have; may be repeated. Replaces all earlier pins. Without a pin, any key is accepted.
    #[arg(long = "key-pin", value_name = "BASE64")]
    key_pins: Vec<String>,
    /// Make it a bridge, to which the Host gives its tenant's servers with their secrets.
    #[arg(long)]
    bridge: bool,
    /// A label of the bridge, which runs the servers whose labels it all has; may be repeated. Replaces all earlier labels.
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = label, requires = "bridge")]
    labels: Vec<(String, String)>,
    /// Give omitted options their defaults: every contract, no zones, no pins, and no bridge.
    #[arg(long)]
    replace: bool,
}

impl Register {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut request = v1::RegisterRuntimeRequest {
            runtime_id: self.runtime_id,
            certificate_identity: self.identity,
            tenant_ids: self.tenant_ids,
            contracts: vec!["*".into()],
            ..Default::default()
        };
        let mut stored = None;
        if !self.replace {
            let read = registered(ctx, &request.runtime_id).await;
            stored = readable(ctx, read, "the contracts, zones and pins of a Runtime")?;
        }
        if let Some(stored) = stored {
            request.contracts = stored.contracts;
            request.security_zones = stored.security_zones;
            request.key_pins = stored.key_pins;
            request.bridge = stored.bridge;
        }
        if self.bridge {
            let bridge = request.bridge.get_or_insert_default();
            if !self.labels.is_empty() {
                bridge.labels = self.labels.into_iter().collect();
            }
        }
        replace_list(&mut request.contracts, self.contracts);
        replace_list(&mut request.security_zones, self.security_zones);
        replace_list(&mut request.key_pins, self.key_pins);
        ctx.show("RuntimeRegistration", ctx.client()?.runtimes().register_runtime(request).await?)
    }
}

async fn registered(ctx: &Context, runtime_id: &str) -> Result<Option<v1::RuntimeRegistration>, Failure> {
    Ok(stored_registration(&ctx.client()?, runtime_id).await?.filter(|stored| !stored.revoked))
}
