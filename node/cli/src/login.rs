use std::{
    net::{Ipv4Addr, SocketAddr},
    time::Duration,
};

use aesp_federation::{code_challenge, code_verifier};
use aesp_node_command::browser::{open, prompt};
use aesp_proto::{
    Entropy,
    v1::{
        AuthenticateServiceAccountRequest, AuthenticateUserRequest, BeginLoginRequest, BeginLoginResponse,
        CodeLogin, FinishLoginRequest, TokenResponse, authenticate_user_request::Method,
    },
};
use aesp_sdk::Credentials;
use axum::{Router, extract::Query, response::Html, routing::get};
use clap::Args;
use serde::Deserialize;
use serde_json::json;
use tokio::{net::TcpListener, sync::mpsc, time::timeout};

use super::{
    context::Context,
    failure::Failure,
    profile::{Login as Remembered, Profile},
};

/// How long a person may take at the provider.
const LOGIN_TIMEOUT: Duration = Duration::from_secs(600);
const ARRIVED: &str =
    "<!doctype html><title>aesp</title><p>You may close this window and go back to the terminal.";

/// Logs in at an identity provider of the tenant (--tenant) with a browser, or, where an API key or a certificate is given (--token,
/// AESP_API_KEY, --client-cert), tries that. Remembers the login, and --endpoint, --ca and --tenant with it.
#[derive(Args, Debug)]
pub(crate) struct Login {
    /// The identity provider; required only if the tenant has several.
    #[arg(long, value_name = "NAME")]
    provider: Option<String>,
    /// Show a code to enter on another device. Use this on a machine without a browser.
    #[arg(long)]
    device: bool,
    /// The local port for the browser redirect, if the provider requires a fixed one [default: any free port].
    #[arg(long, default_value_t = 0, value_name = "PORT")]
    port: u16,
    /// The code that the Host showed after a login that started at the provider (IdP-initiated).
    #[arg(long, value_name = "CODE", requires = "provider", conflicts_with = "device")]
    arrived: Option<String>,
    /// A one-time code, if the account requires one.
    #[arg(long, value_name = "DIGITS", conflicts_with_all = ["provider", "device"])]
    code: Option<String>,
    /// Delete the saved profile instead of logging in.
    #[arg(long, conflicts_with_all = ["provider", "device"])]
    forget: bool,
}

/// What a browser brings back (RFC 6749 §4.1.2).
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct Answer {
    code: String,
    state: String,
    iss: String,
    error: String,
    error_description: String,
}

impl Login {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let path = ctx.profile_path.as_deref().ok_or_else(|| {
            Failure::usage("there is no home directory to save the profile in", "give --profile FILE")
        })?;
        if self.forget {
            return match std::fs::remove_file(path) {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => Err(error.into()),
                _ => Ok(()),
            };
        }
        let mut profile = ctx.profile_to_save()?;
        // Seen from anywhere later on.
        for file in [&mut profile.ca, &mut profile.client_cert, &mut profile.client_key].into_iter().flatten()
        {
            *file = std::path::absolute(&*file)?;
        }
        let mut shown = json!({ "profile": path, "endpoint": profile.endpoint });
        let at_provider = self.provider.is_some() || self.device;
        let credentials = profile.token.is_some() || profile.client_cert.is_some();
        if at_provider || !credentials {
            let tokens = self.at_provider(ctx).await?;
            shown["principal_id"] = tokens.principal_id.clone().into();
            shown["tenant_id"] = tokens.tenant_id.clone().into();
            profile = Profile { token: None, login: Some(Remembered::new(tokens)), ..profile };
        } else if let Some(api_key) = profile.token.clone().filter(|token| token.starts_with("aesp_")) {
            let mut authentication = ctx.client_as(Credentials::Anonymous)?.authentication();
            let answer = match self.code {
                None => {
                    let request = AuthenticateServiceAccountRequest { api_key };
                    profile.login = None;
                    authentication.authenticate_service_account(request).await?.into_inner()
                }
                // The key alone is good for nothing: what is remembered is the login.
                Some(code) => {
                    let method = Some(Method::ApiKeyWithCode(CodeLogin { api_key, code }));
                    let request = AuthenticateUserRequest { method, ..Default::default() };
                    let tokens = authentication.authenticate_user(request).await?.into_inner();
                    profile =
                        Profile { token: None, login: Some(Remembered::new(tokens.clone())), ..profile };
                    tokens
                }
            };
            shown["principal_id"] = answer.principal_id.into();
            shown["tenant_id"] = answer.tenant_id.into();
        } else {
            // Fails here rather than later when files or addresses are wrong.
            ctx.client()?;
            profile.login = None;
        }
        if !ctx.tenant().is_empty() {
            shown["selected_tenant"] = ctx.tenant().into();
        }
        profile.write(path)?;
        ctx.console.value(&shown)
    }

    async fn at_provider(&self, ctx: &Context) -> Result<TokenResponse, Failure> {
        if ctx.tenant().is_empty() {
            return Err(Failure::usage(
                "an identity provider belongs to a tenant",
                "name the tenant: aesp login --tenant NAME; or give an API key: --token, AESP_API_KEY",
            ));
        }
        if let Some(code) = &self.arrived {
            let provider = self.provider.clone().unwrap_or_default();
            let request = FinishLoginRequest {
                tenant_id: ctx.tenant(),
                provider,
                code: code.clone(),
                ..FinishLoginRequest::default()
            };
            return self.finish(ctx, request).await?.ok_or_else(|| {
                Failure::local("the login did not complete", "begin it again at the identity provider")
            });
        }
        if self.device { self.on_another_device(ctx).await } else { self.in_a_browser(ctx).await }
    }

    async fn begin(
        &self,
        ctx: &Context,
        redirect_uri: String,
        code_challenge: String,
    ) -> Result<BeginLoginResponse, Failure> {
        let provider = self.provider.clone().unwrap_or_default();
        let request = BeginLoginRequest { tenant_id: ctx.tenant(), provider, redirect_uri, code_challenge };
        let mut authentication = ctx.client_as(Credentials::Anonymous)?.authentication();
        Ok(authentication.begin_login(request).await?.into_inner())
    }

    #[expect(clippy::disallowed_methods, reason = "the task ends with the command")]
    async fn in_a_browser(&self, ctx: &Context) -> Result<TokenResponse, Failure> {
        let listener = TcpListener::bind(SocketAddr::from((Ipv4Addr::LOCALHOST, self.port))).await?;
        let redirect_uri = format!("http://127.0.0.1:{}/callback", listener.local_addr()?.port());
        let code_verifier = code_verifier(&Entropy::from_system());
        let begun = self.begin(ctx, redirect_uri.clone(), code_challenge(&code_verifier)).await?;
        let (sender, mut answers) = mpsc::channel(1);
        let arrive = move |Query(answer): Query<Answer>| {
            let sender = sender.clone();
            async move {
                // One is enough; who comes later finds nobody waiting.
                drop(sender.try_send(answer));
                Html(ARRIVED)
            }
        };
        let server = tokio::spawn(async move {
            drop(axum::serve(listener, Router::new().route("/callback", get(arrive))).await);
        });
        prompt(&format!("Log in at {} with this address:\n{}", begun.provider, begun.authorization_url))?;
        open(&begun.authorization_url);
        let answered = timeout(LOGIN_TIMEOUT, async {
            // What was not begun here is somebody else's.
            while let Some(answer) = answers.recv().await {
                if answer.state == begun.state {
                    return Some(answer);
                }
            }
            None
        });
        let answer = answered.await.ok().flatten();
        let answer = answer.ok_or_else(|| Failure::local("the login timed out", "try again: aesp login"))?;
        if !answer.error.is_empty() {
            let said = format!("the identity provider says {}: {}", answer.error, answer.error_description);
            server.abort();
            return Err(Failure::local(
                said.trim_end_matches([':', ' ']).to_owned(),
                "try again: aesp login",
            ));
        }
        let request = FinishLoginRequest {
            tenant_id: ctx.tenant(),
            provider: begun.provider,
            redirect_uri,
            state: answer.state,
            code: answer.code,
            issuer: answer.iss,
            device_code: String::new(),
            code_verifier,
        };
        let finished = self.finish(ctx, request).await;
        server.abort();
        finished?.ok_or_else(|| Failure::local("the login did not complete", "try again: aesp login"))
    }

    async fn on_another_device(&self, ctx: &Context) -> Result<TokenResponse, Failure> {
        let begun = self.begin(ctx, String::new(), String::new()).await?;
        let address = Some(&begun.verification_uri_complete).filter(|address| !address.is_empty());
        let address = address.unwrap_or(&begun.verification_uri);
        prompt(&format!("Log in at {address} with the code {}", begun.user_code))?;
        let request = FinishLoginRequest {
            tenant_id: ctx.tenant(),
            provider: begun.provider,
            device_code: begun.device_code,
            ..FinishLoginRequest::default()
        };
        let pause = Duration::from_secs(begun.interval_seconds.max(1).into());
        let polled = timeout(Duration::from_secs(begun.expires_in_seconds.into()), async {
            loop {
                tokio::time::sleep(pause).await;
                if let Some(tokens) = self.finish(ctx, request.clone()).await? {
                    return Ok(tokens);
                }
            }
        });
        polled
            .await
            .unwrap_or_else(|_| Err(Failure::local("the login timed out", "try again: aesp login --device")))
    }

    async fn finish(
        &self,
        ctx: &Context,
        request: FinishLoginRequest,
    ) -> Result<Option<TokenResponse>, Failure> {
        let mut authentication = ctx.client_as(Credentials::Anonymous)?.authentication();
        Ok(authentication.finish_login(request).await?.into_inner().tokens)
    }
}
