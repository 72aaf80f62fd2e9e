//! `aesp mcp`: connects stdio MCP clients to the Host.

use std::path::Path;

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
    /// The Host's MCP endpoint [default: /mcp at AESP_REST, or at localhost and the port that aesp init configured, or 8443].
    #[arg(long, value_name = "URL")]
    url: Option<String>,
}

impl Mcp {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let Self::Stdio(Stdio { url }) = self;
        let rest = std::env::var("AESP_REST").ok().filter(|rest| !rest.is_empty());
        let rest = match rest {
            None if url.is_none() => format!("https://localhost:{}", ctx.https_port()?),
            rest => rest.unwrap_or_default(),
        };
        let url = aesp_node_stdio::address(url, &rest).ok_or_else(|| {
            Failure::usage(
                "--url or AESP_REST is not an https address without user and password",
                "give the Host's MCP endpoint, for example --url https://localhost:8443/mcp",
            )
        })?;
        Ok(aesp_node_stdio::serve(endpoint(ctx, url)?).await?)
    }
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
    let ca = profile.ca.clone().or_else(|| Path::new(USUAL_CA).exists().then(|| USUAL_CA.into()));
    Endpoint::new(url, [ca, profile.client_cert.clone(), profile.client_key.clone()], login)
        .map_err(|why| Failure::usage(why, "check AESP_CA, AESP_CLIENT_CERT and AESP_CLIENT_KEY"))
}
