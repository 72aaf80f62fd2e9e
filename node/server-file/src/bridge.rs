use std::{collections::BTreeMap, path::PathBuf};

use aesp_bridge::{Abilities, BridgeOptions, Exchange, Files, Late, Limits, McpCommand, Selection, Upstream};
use aesp_keys::{SecretRef, Secrets};
use aesp_proto::{Error, ErrorCode};
use clap::ValueEnum;
use serde::Deserialize;

use super::{
    failure::Failure,
    file,
    servers::{self, Network, Purpose},
};

/// The MCP servers of a bridge, as a TOML file names them: docs/guides/bridge.md.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct BridgeFile {
    servers: Vec<Server>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Server {
    name: Option<String>,
    #[serde(default)]
    command: Vec<String>,
    url: Option<String>,
    ca: Option<PathBuf>,
    #[serde(default)]
    plain_http: bool,
    #[serde(default)]
    tls12: bool,
    #[serde(default)]
    headers: BTreeMap<String, SecretRef>,
    #[serde(default)]
    prefix: String,
    #[serde(default)]
    include: Vec<String>,
    #[serde(default)]
    inherit: Vec<String>,
    #[serde(default)]
    env: BTreeMap<String, String>,
    #[serde(default)]
    secrets: BTreeMap<String, SecretRef>,
    folder: Option<PathBuf>,
    memory_mib: Option<u64>,
    open_files: Option<u64>,
    processor_seconds: Option<u64>,
    files: Option<Reach>,
    network: Option<Network>,
    isolation: Option<String>,
    #[serde(default)]
    private_folder: bool,
    credential_in: Option<String>,
    credential: Option<String>,
    exchange: Option<TokenEndpoint>,
    #[serde(default)]
    may_ask: Vec<Asking>,
}

/// What a server may ask of its callers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, Deserialize, ValueEnum)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub(crate) enum Asking {
    /// Input from the user.
    Elicitation,
    /// A completion from the caller's model.
    Sampling,
    /// The directories in which the caller works.
    Roots,
}
aesp_proto::any_case!(Asking);

impl Asking {
    pub(crate) fn abilities(all: &[Self]) -> Abilities {
        Abilities {
            elicitation: all.contains(&Self::Elicitation),
            sampling: all.contains(&Self::Sampling),
            roots: all.contains(&Self::Roots),
        }
    }
}

/// The files that a program may reach.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Reach {
    #[serde(default)]
    read: Vec<PathBuf>,
    #[serde(default)]
    write: Vec<PathBuf>,
}

/// Where callers' credentials are exchanged.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct TokenEndpoint {
    url: String,
    ca: Option<PathBuf>,
    #[serde(default)]
    plain_http: bool,
    #[serde(default)]
    tls12: bool,
    #[serde(default)]
    headers: BTreeMap<String, SecretRef>,
    #[serde(default)]
    parameters: BTreeMap<String, String>,
    #[serde(default)]
    secrets: BTreeMap<String, SecretRef>,
}

impl TokenEndpoint {
    fn into_exchange(self) -> Result<Exchange, Error> {
        let mut endpoint = Purpose::Bridge.endpoint(&self.url, self.plain_http, self.tls12)?;
        endpoint.ca = self.ca;
        endpoint.headers = late(self.headers, BTreeMap::new());
        Ok(Exchange { endpoint, parameters: self.parameters, secrets: late(self.secrets, BTreeMap::new()) })
    }
}

impl BridgeFile {
    pub(crate) fn parse(text: &str) -> Result<Self, Failure> {
        toml::from_str(text).map_err(|error| {
            Failure::usage(
                file::toml_fault(text, &error),
                "see docs/guides/bridge.md for the settings of a server",
            )
        })
    }

    pub(crate) fn into_servers(self, purpose: Purpose) -> Result<Vec<servers::Server>, Failure> {
        if self.servers.is_empty() && purpose != Purpose::Reread {
            return Err(Failure::usage("the file names no server", "add a section [[servers]]"));
        }
        self.servers.into_iter().map(|server| server.into_server(purpose)).collect()
    }
}

impl Server {
    fn into_server(mut self, purpose: Purpose) -> Result<servers::Server, Failure> {
        let wrong = |fault: String| Failure::usage(fault, "see docs/guides/bridge.md");
        if self.url.is_none() && (self.plain_http || self.tls12) {
            return Err(wrong("plain_http and tls12 have no effect without a url".to_owned()));
        }
        let name = self.name.take();
        let credential = self.credential.take();
        let credential_in = self.credential_in.clone();
        let isolation = self.isolation.take();
        let private_folder = self.private_folder;
        let network = self.network.take().unwrap_or(Network::AllOrNone(true));
        let mut server = servers::Server::new(name, self.into_options(purpose)?);
        server.set_credential(credential_in, credential).map_err(wrong)?;
        server.set_isolation(isolation.as_deref(), private_folder).map_err(wrong)?;
        server.set_network(network).map_err(wrong)?;
        Ok(server)
    }

    fn into_options(self, purpose: Purpose) -> Result<BridgeOptions, Failure> {
        let may_ask = Asking::abilities(&self.may_ask);
        let upstream = match (&self.url, self.command.is_empty()) {
            (Some(url), true) => {
                let mut endpoint = purpose.endpoint(url, self.plain_http, self.tls12).map_err(Error::from)?;
                endpoint.ca = self.ca;
                endpoint.headers = late(self.headers, BTreeMap::new());
                endpoint.may_ask = may_ask;
                Upstream::from(endpoint)
            }
            (None, false) => {
                let mut command = McpCommand::new(self.command).map_err(Error::from)?;
                command.inherit = self.inherit;
                command.env = self.env;
                command.secrets = late(self.secrets, BTreeMap::new());
                command.folder = self.folder;
                command.may_ask = may_ask;
                command.limits = Limits {
                    memory_bytes: self.memory_mib.map(|mebibytes| mebibytes << 20),
                    open_files: self.open_files,
                    processor_seconds: self.processor_seconds,
                };
                command.confinement.files = self.files.map(|Reach { read, write }| Files { read, write });
                Upstream::from(command)
            }
            _ => {
                return Err(Failure::usage(
                    "a server has either a command or a url",
                    "see docs/guides/bridge.md",
                ));
            }
        };
        let mut options = BridgeOptions::new(upstream);
        options.selection = Selection { prefix: self.prefix, include: self.include };
        if self.exchange.is_some() && self.credential_in.is_none() {
            return Err(Failure::usage(
                "the exchanged token would not be sent anywhere",
                "add credential_in",
            ));
        }
        options.exchange = self.exchange.map(TokenEndpoint::into_exchange).transpose()?;
        Ok(options)
    }
}

/// Reads secrets of this machine when a server is started, and adds those that are `known`.
pub fn late(references: BTreeMap<String, SecretRef>, known: BTreeMap<String, String>) -> Late {
    if references.is_empty() && known.is_empty() {
        return Late::default();
    }
    let sources = format!("{references:?} {known:?}");
    let late = Late::new(move || {
        let references = references.clone();
        let mut values: BTreeMap<_, _> =
            known.iter().map(|(name, value)| (name.clone(), value.as_str().into())).collect();
        async move {
            let places = Secrets::new(Vec::new());
            for (name, reference) in references {
                let read = places.read(&reference).await;
                let read =
                    read.map_err(|error| Error::new(ErrorCode::ConfigurationError, error.to_string()))?;
                values.insert(name, read.expose().to_owned().into());
            }
            Ok(values)
        }
    });
    late.identified_by(&sources)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn options(text: &str) -> Vec<BridgeOptions> {
        BridgeFile::parse(text)
            .unwrap()
            .into_servers(Purpose::Bridge)
            .unwrap()
            .into_iter()
            .map(|server| server.options)
            .collect()
    }

    fn refused(text: &str) -> bool {
        BridgeFile::parse(text).and_then(|file| file.into_servers(Purpose::Bridge)).is_err()
    }

    #[test]
    fn a_server_is_a_command_or_an_address() {
        let text = r#"
            [[servers]]
            command = ["mcp-server-git"]
            prefix = "git_"
            secrets = { TOKEN = "env:GIT_TOKEN" }
            memory_mib = 512

            [[servers]]
            url = "https://tools.example/mcp"
            headers = { authorization = "file:/run/secrets/tools" }
        "#;
        let options = options(text);
        assert!(
            matches!(&options[0].upstream, Upstream::Command(git) if git.limits.memory_bytes == Some(512 << 20))
        );
        assert!(matches!(&options[1].upstream, Upstream::Http(_)));
        for wrong in [
            "",
            "servers = []",
            "[[servers]]\nprefix = \"x\"",
            "[[servers]]\ncommand = [\"a\"]\nurl = \"https://b\"",
            "[[servers]]\nurl = \"http://elsewhere.example\"",
            "[[servers]]\ncommand = [\"a\"]\nsecrets = { TOKEN = \"s3cr3t\" }",
            "[[servers]]\ncommand = [\"a\"]\nmemory = 1",
            "[[servers]]\ncommand = [\"a\"]\ntls12 = true",
            "[[servers]]\ncommand = [\"a\"]\nisolation = \"user\"",
            "[[servers]]\ncommand = [\"a\"]\nnetwork = \"a.example\"",
            "[[servers]]\nurl = \"https://b\"\nnetwork = []",
            "[[servers]]\ncommand = [\"a\"]\ncredential = \"a\"",
            "[[servers]]\ncommand = [\"a\"]\ncredential_in = \"\"",
            "[[servers]]\ncommand = [\"a\"]\ncredential_in = \"TOKEN\"\ncredential = \"A b\"",
            "[[servers]]\ncommand = [\"a\"]\nexchange = { url = \"https://b\" }",
        ] {
            assert!(refused(wrong), "{wrong}");
        }
    }

    #[test]
    fn the_documented_file_says_all_that_it_seems_to() {
        let documented = include_str!("../../../docs/guides/bridge.md");
        let (_, file) = documented.split_once("```toml\n").unwrap();
        let options = options(file.split_once("```").unwrap().0);
        let [git, tools] = options.as_slice() else { panic!("{options:?}") };
        let Upstream::Command(command) = &git.upstream else { panic!("{git:?}") };
        assert_eq!(command.limits.processor_seconds, Some(3_600));
        assert!(command.confinement.no_network && command.confinement.files.is_some());
        assert!(command.may_ask.elicitation && !command.may_ask.sampling);
        assert_eq!(git.shown_in.as_deref(), Some("GIT_TOKEN"));
        assert_eq!(tools.exchange.as_ref().unwrap().parameters["client_id"], "aesp-bridge");
        assert!(matches!(&tools.upstream, Upstream::Http(endpoint) if endpoint.ca.is_some()));
    }
}
