use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use aesp_node_ops::init::{Authority, Error, Subject};
use aesp_proto::{Clock, Entropy, SystemClock, v1};
use clap::{Subcommand, builder::NonEmptyStringValueParser};
use serde_json::{Value, json};

use super::{config, context::Context, failure::Failure, keep::Keep};

/// Certificates: which there are, and those of the development authority that `aesp init` made.
#[derive(Subcommand, Debug)]
pub enum Pki {
    /// Show the certificates and revocation lists of all nodes and Runtimes, with their expiry, renewal source and errors.
    #[command(visible_alias = "show", visible_alias = "list")]
    Status,
    /// Renew node certificates now, with new keys, on nodes that have automatic renewal.
    Renew {
        /// Only this node.
        #[arg(long, value_parser = NonEmptyStringValueParser::new())]
        node: Option<String>,
    },
    /// Get a client or Runtime certificate from Vault, OpenBao or an ACME server, and keep renewing it until stopped.
    Keep(Keep),
    /// Issue a client certificate.
    Issue {
        /// The name of the output files and, unless --runtime is given, the certificate's identity.
        #[arg(long, value_parser = name)]
        name: String,
        /// Issue the certificate for the Runtime with this id.
        #[arg(long, value_name = "ID", value_parser = name)]
        runtime: Option<String>,
        /// The Runtime's security zone.
        #[arg(long, requires = "runtime", value_parser = name)]
        zone: Option<String>,
        /// How many days the certificate is valid.
        #[arg(long, default_value_t = 365, value_parser = clap::value_parser!(u32).range(1..=3_650))]
        days: u32,
        /// The output directory [default: the CA's directory].
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
    /// Issue a node certificate, for serving clients and connecting to other nodes.
    Node {
        /// The node's name, as in `node.name` of its configuration.
        #[arg(value_parser = name)]
        name: String,
        /// An additional host name or address at which clients reach the node; may be repeated.
        #[arg(long = "host", value_name = "NAME")]
        hosts: Vec<String>,
        /// How many days the certificate is valid.
        #[arg(long, default_value_t = 397, value_parser = clap::value_parser!(u32).range(1..=3_650))]
        days: u32,
        /// The output directory [default: the CA's directory].
        #[arg(long, value_name = "DIR")]
        out: Option<PathBuf>,
    },
    /// Add a certificate to the revocation list. Nodes close its connections.
    Revoke {
        /// The serial number, from `aesp pki issue`.
        #[arg(long)]
        serial: String,
    },
}

fn name(text: &str) -> Result<String, String> {
    let ordinary = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '_' | '.');
    if (1..=63).contains(&text.len()) && text.chars().all(ordinary) && !text.starts_with('.') {
        return Ok(text.to_owned());
    }
    Err("use 1 to 63 letters, digits, `-`, `_` or `.`".into())
}

const COLUMNS: &[&str] =
    &["node", "purpose", "name", "state", "not_after_ms", "renews_at_ms", "renewed_by", "issuer", "trouble"];

/// Puts certificates and lists of all nodes below each other, and then those of Runtimes.
fn lines(status: &Value) -> Vec<Value> {
    let list = |value: &Value| value.as_array().cloned().unwrap_or_default();
    let mut lines = Vec::new();
    for node in list(&status["nodes"]) {
        for mut one in list(&node["certificates"]) {
            let named = one["names"][0].as_str().or(one["subject"].as_str()).unwrap_or_default().to_owned();
            one["name"] = named.into();
            one["node"] = node["node"].clone();
            lines.push(one);
        }
        for mut one in list(&node["revocation"]) {
            one["name"] = one["source"].clone();
            one["purpose"] = one["kind"].clone();
            one["not_after_ms"] = one["next_update_ms"].clone();
            one["node"] = node["node"].clone();
            lines.push(one);
        }
    }
    for mut one in list(&status["runtimes"]) {
        one["name"] = one["identity"].clone();
        one["purpose"] = "runtime".into();
        lines.push(one);
    }
    lines
}

impl Pki {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self {
            Self::Status => {
                let answer = ctx.client()?.pki().get_pki_status(v1::GetPkiStatusRequest {}).await?;
                ctx.console.rows("PkiStatus", answer.get_ref(), lines, COLUMNS)
            }
            Self::Renew { node } => {
                let request = v1::RenewNodeCertificatesRequest { node: node.unwrap_or_default() };
                let answer = ctx.client()?.pki().renew_node_certificates(request).await?;
                ctx.show("RenewNodeCertificatesResponse", answer)?;
                ctx.console.note("Within seconds:  aesp pki status")
            }
            Self::Keep(keep) => Box::pin(keep.run(ctx)).await,
            here => here.by_the_authority(ctx),
        }
    }

    /// Does what the development authority does, in its folder.
    fn by_the_authority(self, ctx: &Context) -> Result<(), Failure> {
        let folder = config::load(ctx, Vec::new())?.authority();
        let now = SystemClock.now();
        let entropy = Entropy::from_system();
        let authority = Authority::open(&folder, &entropy).map_err(explain)?;
        match self {
            Self::Issue { name, runtime, zone, days, out } => {
                let subject = match runtime {
                    Some(id) => Subject::Runtime { id, zone },
                    None => Subject::Administrator(name.clone()),
                };
                issue(ctx, &authority, &subject, &name, &out.unwrap_or(folder), days)
            }
            Self::Node { name, hosts, days, out } => {
                let subject = Subject::node(&name, &hosts);
                issue(ctx, &authority, &subject, &name, &out.unwrap_or(folder), days)
            }
            Self::Revoke { serial } => {
                let added = authority.revoke(&serial, now).map_err(explain)?;
                ctx.console.value(&json!({ "serial": serial, "newly_revoked": added }))
            }
            Self::Status | Self::Renew { .. } | Self::Keep(_) => unreachable!("asked of others"),
        }
    }
}

fn issue(
    ctx: &Context,
    authority: &Authority,
    subject: &Subject,
    name: &str,
    out: &Path,
    days: u32,
) -> Result<(), Failure> {
    let life = Duration::from_secs(u64::from(days) * 86_400);
    std::fs::create_dir_all(out)?;
    let issued = authority.issue(subject, name, out, SystemClock.now(), life).map_err(explain)?;
    ctx.console.value(&json!({
        "certificate": issued.certificate,
        "key": issued.key,
        "serial": issued.serial,
        "identity": issued.identity,
    }))
}

fn explain(error: Error) -> Failure {
    match error {
        Error::Files { ref source, .. } if source.kind() == std::io::ErrorKind::AlreadyExists => {
            Failure::local(error.to_string(), "choose another --name, or --out another folder")
        }
        Error::Serial(_) => Failure::usage(error.to_string(), "take it from aesp pki issue"),
        _ => Failure::local(
            error.to_string(),
            "name the node's configuration with --config; aesp init makes an authority",
        ),
    }
}
