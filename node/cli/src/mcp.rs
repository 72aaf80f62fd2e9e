//! `aesp mcp`: connects stdio MCP clients to the Host.

use std::path::{Path, PathBuf};

use aesp_node_clients::toolset_url;
use aesp_node_stdio::{Endpoint, Login};
use aesp_sdk::Credentials;
use clap::{Args, Subcommand};
use reqwest::Url;
use tokio::sync::Mutex;

use super::{
    context::{Context, USUAL_CA},
    failure::Failure,
    remembered::Remembered,
};

/// For MCP clients.
#[derive(Subcommand, Debug)]
pub(crate) enum Mcp {
    /// Relay MCP between standard input/output and the Host, for clients that only support stdio or can't be given a CA certificate.
    Stdio(Stdio),
}

#[derive(Args, Debug)]
pub(crate) struct Stdio {
    /// The Host's MCP endpoint; --endpoint is for the other commands and has no effect here [default: /mcp at AESP_REST, or at localhost and the port that aesp init configured, or 8443].
    #[arg(long, value_name = "URL")]
    url: Option<String>,
    /// Offer only the tools of this toolset or server.
    #[arg(long, value_name = "NAME")]
    toolset: Option<String>,
}

impl Mcp {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let Self::Stdio(Stdio { url, toolset }) = self;
        let url =
            address(url, toolset.as_deref(), || Ok(format!("https://localhost:{}", ctx.https_port()?)))?;
        Ok(aesp_node_stdio::serve(endpoint(ctx, url)?).await?)
    }
}

/// Returns the address of the MCP endpoint or of a toolset. The Host is that of `--url`, of `AESP_REST`, or else the `usual` one.
pub(super) fn address(
    url: Option<String>,
    toolset: Option<&str>,
    usual: impl FnOnce() -> Result<String, Failure>,
) -> Result<Url, Failure> {
    let rest = match std::env::var("AESP_REST").ok().filter(|rest| !rest.is_empty()) {
        None if url.is_none() => usual()?,
        rest => rest.unwrap_or_default(),
    };
    let url = aesp_node_stdio::address(url, &rest).ok_or_else(|| {
        Failure::usage(
            "--url or AESP_REST is not an https address without user and password",
            "give the Host's MCP endpoint, for example --url https://localhost:8443/mcp",
        )
    })?;
    match toolset {
        Some(toolset) => toolset_url(&url, toolset).map_err(refused),
        None => Ok(url),
    }
}

/// Returns the HTTPS address of the node that commands connect to, for a client's configuration.
pub(super) fn usual_host(ctx: &Context) -> String {
    let endpoint =
        ctx.endpoints().ok().and_then(|all| all.first().map(ToString::to_string)).unwrap_or_default();
    let host = endpoint.rsplit_once(':').map_or("https://localhost", |(host, _)| host);
    format!("{host}:{}", ctx.https_port_to_show())
}

/// Returns the CA certificate that the relay trusts instead of the system's.
pub(super) fn private_ca(ctx: &Context) -> Option<PathBuf> {
    ctx.profile.ca.clone().or_else(|| Path::new(USUAL_CA).exists().then(|| USUAL_CA.into()))
}

pub(super) fn refused(error: aesp_node_clients::Error) -> Failure {
    Failure::usage(error.to_string(), error.remedy())
}

fn endpoint(ctx: &Context, url: Url) -> Result<Endpoint, Failure> {
    ctx.warn_of_other_host();
    let profile = &ctx.profile;
    let login = match (&profile.token, &profile.login, &ctx.profile_path) {
        (Some(token), ..) => Login::Given(token.trim().into()),
        (None, Some(_), Some(path)) => {
            let renewing = ctx.client_as(Credentials::Anonymous)?;
            Login::Remembered(Mutex::new(Box::new(Remembered::new(path.clone(), renewing))))
        }
        _ => Login::Connection,
    };
    Endpoint::new(url, [private_ca(ctx), profile.client_cert.clone(), profile.client_key.clone()], login)
        .map_err(|why| Failure::usage(why, "check AESP_CA, AESP_CLIENT_CERT and AESP_CLIENT_KEY"))
}
