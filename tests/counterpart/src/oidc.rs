//! An OpenID provider, for tests of identity.

use std::{
    collections::{BTreeMap, HashMap},
    env, fs,
    path::PathBuf,
    sync::Mutex,
};

use anyhow::{Context, bail, ensure};
use reqwest::{
    Client, StatusCode, Url,
    header::{CONTENT_TYPE, COOKIE, LOCATION, SET_COOKIE},
    redirect::Policy,
};
use serde_json::Value;
use tempfile::TempDir;
use tokio::process::Command;

use crate::{DEADLINE, Process, reserve_port};

const FORM: &str = "application/x-www-form-urlencoded";

/// A real OpenID provider on loopback (`tests/peers/oidc-provider.mjs` says what it has). It dies with this value.
pub struct OidcProvider {
    folder: TempDir,
    port: u16,
    settings: Vec<(String, String)>,
    http: Client,
    server: Option<Process>,
    /// What the browser of each person remembers.
    cookies: Mutex<HashMap<String, BTreeMap<String, String>>>,
}

/// Returns the main file of the npm package.
///
/// # Errors
/// When it is not installed.
pub fn package() -> anyhow::Result<PathBuf> {
    let path = match env::var_os("AESP_OIDC_PROVIDER") {
        Some(path) => PathBuf::from(path),
        None => PathBuf::from(env::var_os("HOME").context("HOME is not set")?)
            .join(".cache/aesp/oidc/node_modules/oidc-provider/lib/index.js"),
    };
    ensure!(path.is_file(), "{} is not there: run scripts/install-peers", path.display());
    Ok(path)
}

impl OidcProvider {
    /// Starts one.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn start() -> anyhow::Result<Self> {
        Self::with(Vec::new()).await
    }

    /// Starts one with variables in its environment.
    ///
    /// # Errors
    /// When it is not installed or does not come up.
    pub async fn with(settings: Vec<(String, String)>) -> anyhow::Result<Self> {
        // Fails only when one is installed, which is then this one.
        drop(rustls::crypto::aws_lc_rs::default_provider().install_default());
        let folder = tempfile::Builder::new().prefix("aesp-oidc-").tempdir()?;
        let port = reserve_port()?;
        let http = Client::builder().redirect(Policy::none()).no_proxy().timeout(DEADLINE).build()?;
        let mut provider = Self { folder, port, settings, http, server: None, cookies: Mutex::default() };
        provider.restart().await?;
        Ok(provider)
    }

    /// Starts it again, at the same address, with new keys and without memory.
    ///
    /// # Errors
    /// When it does not come up.
    pub async fn restart(&mut self) -> anyhow::Result<()> {
        self.kill().await?;
        let script = concat!(env!("AESP_REPOSITORY"), "/tests/peers/oidc-provider.mjs");
        let mut command = Command::new("node");
        command.arg(script).env("OIDC_PROVIDER", package()?).env("PORT", self.port.to_string());
        command.envs(self.settings.clone());
        let server = Process::start(command, &self.folder.path().join("log"))?;
        server.listening(self.port).await?;
        self.server = Some(server);
        Ok(())
    }

    /// Kills it, as a crash would.
    ///
    /// # Errors
    /// When it does not end.
    pub async fn kill(&mut self) -> anyhow::Result<()> {
        if let Some(mut server) = self.server.take() {
            server.kill().await?;
        }
        Ok(())
    }

    /// Returns what it printed.
    #[must_use]
    pub fn log(&self) -> String {
        fs::read_to_string(self.folder.path().join("log")).unwrap_or_default()
    }

    /// Returns its issuer.
    #[must_use]
    pub fn issuer(&self) -> String {
        format!("http://127.0.0.1:{}", self.port)
    }

    /// Posts to a test control route: `/__rotate`, `/__people` with each user's claims, or `/__lie?what=…`.
    ///
    /// # Errors
    /// When the request fails or is refused.
    pub async fn control(&self, path: &str, body: &Value) -> anyhow::Result<()> {
        let answer = self.http.post(format!("{}{path}", self.issuer())).body(body.to_string()).send().await?;
        ensure!(answer.status() == StatusCode::OK, "{}: {}", answer.status(), self.log());
        Ok(())
    }

    /// Returns the access token that a program gets for itself.
    ///
    /// # Errors
    /// When it gets none.
    pub async fn program_token(&self, client: &str) -> anyhow::Result<String> {
        let request = self.http.post(format!("{}/token", self.issuer())).basic_auth(client, Some("s3cret"));
        let request = request.header(CONTENT_TYPE, FORM).body("grant_type=client_credentials&scope=api:read");
        let answer: Value = serde_json::from_slice(&request.send().await?.bytes().await?)?;
        Ok(answer["access_token"].as_str().with_context(|| format!("{answer}"))?.to_owned())
    }

    /// Logs a person out, as if it had asked the provider to.
    ///
    /// # Errors
    /// When the provider does not.
    pub async fn log_out(&self, person: &str) -> anyhow::Result<()> {
        self.browse(&format!("{}/session/end", self.issuer()), person).await.map(drop)
    }

    /// Does what a person does whom a program sends to the provider: logs in, agrees, and follows. Returns where the browser is sent in the
    /// end, or the last page of the provider.
    ///
    /// # Errors
    /// When that leads nowhere.
    pub async fn browse(&self, address: &str, person: &str) -> anyhow::Result<Url> {
        let mut url = Url::parse(address)?;
        url.query_pairs_mut().append_pair("login_hint", person);
        let mut form: Option<String> = None;
        let mut cookies =
            self.cookies.lock().expect("no test panics here").remove(person).unwrap_or_default();
        for _ in 0..20 {
            let request = match form.take() {
                Some(body) => self.http.post(url.clone()).header(CONTENT_TYPE, FORM).body(body),
                None => self.http.get(url.clone()),
            };
            let brought: Vec<_> = cookies.iter().map(|(name, value)| format!("{name}={value}")).collect();
            let answer = request.header(COOKIE, brought.join("; ")).send().await?;
            for cookie in answer.headers().get_all(SET_COOKIE) {
                let pair = cookie.to_str()?.split(';').next().unwrap_or_default();
                let (name, value) = pair.split_once('=').context("a cookie has a value")?;
                cookies.insert(name.to_owned(), value.to_owned());
            }
            if let Some(next) = answer.headers().get(LOCATION) {
                url = url.join(next.to_str()?)?;
                if !url.as_str().starts_with(&self.issuer()) {
                    self.cookies.lock().expect("no test panics here").insert(person.to_owned(), cookies);
                    return Ok(url);
                }
                continue;
            }
            ensure!(answer.status().is_success(), "{url}: {} {}", answer.status(), self.log());
            let page = answer.text().await?;
            let Some(action) = attribute(&page, "action=") else {
                self.cookies.lock().expect("no test panics here").insert(person.to_owned(), cookies);
                return Ok(url);
            };
            url = url.join(&action)?;
            form = Some(hidden_fields(&page));
        }
        bail!("the provider sends people around in circles")
    }
}

/// Returns the fields that a page's form has without anybody's doing, and a yes to what it may ask.
fn hidden_fields(page: &str) -> String {
    let inputs = page.split("<input").skip(1).filter(|input| input.contains("hidden"));
    let pairs = inputs.filter_map(|input| {
        let input = input.split('>').next()?;
        Some(format!("{}={}", attribute(input, "name=")?, attribute(input, "value=").unwrap_or_default()))
    });
    pairs.chain(["confirm=yes".into(), "logout=yes".into()]).collect::<Vec<_>>().join("&")
}

fn attribute(html: &str, name: &str) -> Option<String> {
    let rest = html.split_once(name)?.1;
    Some(rest.strip_prefix('"')?.split('"').next()?.replace("&amp;", "&").replace("&#38;", "&"))
}
