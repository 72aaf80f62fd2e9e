//! Fills in a client's entry for the Host.

use std::path::Path;

use serde::Serialize;
use serde_json::{Value, json};
use url::Url;

use crate::{
    Client, Error,
    address::entry_name,
    client::{File, Format, Variables},
};

/// The variable in which the relay expects its API key.
const RELAY_KEY: &str = "AESP_API_KEY";

/// How a client is to reach the Host. Its paths must be absolute, since a desktop client has another working directory and `PATH`.
#[derive(Clone, Copy)]
pub struct Wanted<'a> {
    /// The MCP endpoint, or a toolset's.
    pub url: &'a Url,
    /// The Host's CA certificate, if the system may not trust it.
    pub ca: Option<&'a Path>,
    /// Present if the client starts `aesp mcp stdio`; otherwise it speaks HTTP itself.
    pub relay: Option<Relay<'a>>,
    /// How it authenticates.
    pub credentials: Credentials<'a>,
}

/// How a client starts the relay.
#[derive(Clone, Copy, Debug)]
pub struct Relay<'a> {
    /// The `aesp` program.
    pub program: &'a Path,
    /// The file in which `aesp login` saves its credentials.
    pub profile: Option<&'a Path>,
}

/// How a client authenticates.
#[derive(Clone, Copy)]
pub enum Credentials<'a> {
    /// Its user logs in: by OAuth over HTTP, and with `aesp login` for the relay.
    Login,
    /// With the API key in the environment variable of this name.
    Variable(&'a str),
    /// With this API key, which then stands in the file.
    Key(&'a str),
}

/// What to put into a client's file, and what else its user must do. It has no `Debug`, because it may hold an API key.
#[derive(Serialize)]
pub struct Configuration {
    client: &'static str,
    /// The name of the entry.
    name: String,
    url: String,
    files: &'static [File],
    format: Format,
    /// The file's content as data.
    pub document: Value,
    /// The same in the file's format.
    pub text: String,
    /// The user's steps, as sentences.
    pub steps: Vec<String>,
}

impl Client {
    /// Returns the client's configuration.
    ///
    /// # Errors
    /// If a variable's name is none, or the client's file can't say what is wanted.
    pub fn configure(&self, wanted: &Wanted<'_>) -> Result<Configuration, Error> {
        if let Credentials::Variable(variable) = wanted.credentials {
            check_variable(variable)?;
        }
        let name = entry_name(wanted.url);
        let entry = match wanted.relay {
            Some(relay) => self.relay_entry(wanted, relay)?,
            None => self.http_entry(wanted)?,
        };
        let mut document = json!({});
        document[self.servers_key][name.as_str()] = entry;
        let text = match self.format {
            Format::Json => format!("{document:#}"),
            Format::Toml => toml::to_string(&document).expect("TOML can write tables, arrays and strings"),
        };
        Ok(Configuration {
            client: self.name,
            url: wanted.url.to_string(),
            files: self.files,
            format: self.format,
            document,
            text,
            steps: self.steps(wanted, &name),
            name,
        })
    }

    fn http_entry(&self, wanted: &Wanted<'_>) -> Result<Value, Error> {
        let http = self.http.as_ref().ok_or(Error::NeedsRelay(self.title))?;
        let mut entry = typed(http.entry_type);
        entry[http.url_key] = wanted.url.as_str().into();
        let bearer = |token: &str| json!({ "Authorization": format!("Bearer {token}") });
        match (wanted.credentials, self.variables) {
            (Credentials::Login, _) => {}
            (Credentials::Variable(name), Variables::Expanded(form)) => {
                entry["headers"] = bearer(&form.replace("NAME", name))
            }
            (Credentials::Variable(name), Variables::Named) => entry["bearer_token_env_var"] = name.into(),
            (Credentials::Variable(_), Variables::Unsupported) => return Err(Error::NoVariables(self.title)),
            (Credentials::Key(key), Variables::Named) => entry["http_headers"] = bearer(key),
            (Credentials::Key(key), _) => entry["headers"] = bearer(key),
        }
        Ok(entry)
    }

    fn relay_entry(&self, wanted: &Wanted<'_>, relay: Relay<'_>) -> Result<Value, Error> {
        let mut entry = typed(self.stdio_type);
        entry["command"] = relay.program.to_string_lossy().into();
        entry["args"] = json!(["mcp", "stdio", "--url", wanted.url.as_str()]);
        if let Some(ca) = wanted.ca {
            entry["env"]["AESP_CA"] = ca.to_string_lossy().into();
        }
        match (wanted.credentials, self.variables) {
            (Credentials::Login, _) => {
                if let Some(profile) = relay.profile {
                    entry["env"]["AESP_PROFILE"] = profile.to_string_lossy().into();
                }
            }
            (Credentials::Variable(name), Variables::Expanded(form)) => {
                entry["env"][RELAY_KEY] = form.replace("NAME", name).into()
            }
            (Credentials::Variable(RELAY_KEY), Variables::Named) => entry["env_vars"] = json!([RELAY_KEY]),
            (Credentials::Variable(_), Variables::Named) => return Err(Error::NoRenaming(self.title)),
            (Credentials::Variable(_), Variables::Unsupported) => return Err(Error::NoVariables(self.title)),
            (Credentials::Key(key), _) => entry["env"][RELAY_KEY] = key.into(),
        }
        Ok(entry)
    }

    fn steps(&self, wanted: &Wanted<'_>, name: &str) -> Vec<String> {
        let title = self.title;
        let files = Vec::from_iter(self.files.iter().map(|file| format!("{} ({})", file.path, file.scope)));
        let mut steps = vec![format!("Merge the entry into {}.", files.join(" or "))];
        let http = if wanted.relay.is_some() { None } else { self.http.as_ref() };
        if let Some(http) = http
            && let Some(ca) = wanted.ca
        {
            let trust = match http.ca_variable {
                Some(variable) => format!("set {variable} to {} where {title} starts", ca.display()),
                None => format!("add {} to the system's authorities", ca.display()),
            };
            steps.push(format!(
                "If the Host's certificate is from a private CA, {trust}, or use the relay (--stdio)."
            ));
        }
        match (wanted.credentials, http) {
            (Credentials::Login, Some(http)) => {
                steps.push(format!("To log in, {}.", http.login.replace("NAME", name)))
            }
            (Credentials::Login, None) => {
                steps.push(format!("{title} acts as the account that aesp login has saved. Don't leave that an administrator's."));
            }
            (Credentials::Variable(variable), _) => {
                steps.push(format!("Set {variable} to the agent's API key where {title} starts."));
            }
            (Credentials::Key(_), _) => {}
        }
        steps
    }
}

/// Begins an entry.
fn typed(entry_type: Option<&str>) -> Value {
    entry_type.map_or_else(|| json!({}), |name| json!({ "type": name }))
}

/// Refuses what is no variable's name, and an API key that a shell has put in its place.
fn check_variable(name: &str) -> Result<(), Error> {
    let begins_well = name.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
    if begins_well && is_plain && !name.starts_with("aesp_") { Ok(()) } else { Err(Error::VariableName) }
}
