//! Turns the Host's definition of a server into options, as far as the bridge's operator allows.
//!
//! A tenant wrote the definition. Nothing in it is expanded from the bridge's environment or read from its files.

use std::{
    collections::{BTreeMap, HashMap},
    path::PathBuf,
    sync::Arc,
};

use aesp_mcp::Abilities;
use aesp_proto::v1;
use reqwest::Url;
use secrecy::{ExposeSecret, SecretString};

use crate::{
    AllowedHosts, BridgeOptions, Confinement, Destinations, Files, Late, Limits, McpCommand, McpEndpoint,
    NamedServer, Selection, Upstream, oauth::Oauth, rest::Rest,
};

/// The operator's rules for the servers that the Host assigns. By default they are remote, at public addresses, with their own secrets.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct HostServers {
    /// Whether a server may be a program. Whoever may add a server can then run code as the bridge's user.
    pub allow_programs: bool,
    /// The secrets that a definition may refer to. Each yields its value under its own name.
    pub secrets: BTreeMap<String, Late>,
    /// Where a remote server may be.
    pub destinations: Destinations,
}

/// Returns whether the Host says how the server is reached. Otherwise the assignment refers to a server of the bridge's file.
pub(crate) fn is_defined(assignment: &v1::ServerAssignment) -> bool {
    let definition = assignment.definition.as_ref();
    definition.is_some_and(|definition| definition.remote.is_some() || definition.program.is_some())
}

impl HostServers {
    /// Returns the server, or why it is refused and what to do.
    pub(crate) async fn admit(&self, assignment: &v1::ServerAssignment) -> Result<NamedServer, String> {
        let definition = assignment.definition.clone().unwrap_or_default();
        if definition.program.is_some() && !self.allow_programs {
            return Err(
                "this bridge runs no programs for the Host; start it with --allow-programs".to_owned()
            );
        }
        let may_ask = Abilities::from_text(&definition.may_ask.join(" "));
        let mut secrets = self.secrets_of(&definition, &assignment.secrets).await?;
        let upstream = match (&definition.remote, &definition.program) {
            (Some(remote), None) => {
                let mut endpoint = self.endpoint(remote, &mut secrets)?;
                endpoint.headers = self.supplied(&definition, &secrets, &remote.headers)?;
                endpoint.may_ask = may_ask;
                Upstream::from(endpoint)
            }
            (None, Some(program)) => {
                let mut command = self.command(program, &mut secrets)?;
                command.secrets = self.supplied(&definition, &secrets, &HashMap::new())?;
                command.may_ask = may_ask;
                Upstream::from(command)
            }
            _ => return Err("a server has either a URL or a command".to_owned()),
        };
        let mut options = BridgeOptions::new(upstream);
        let prefix = definition.prefix.unwrap_or_else(|| default_prefix(&assignment.name));
        options.selection = Selection { prefix, include: definition.include };
        if !definition.credential_in.is_empty() {
            options.shown_in = Some(definition.credential_in);
        }
        let mut server = NamedServer::new(&assignment.name, options);
        server.exclude = definition.exclude;
        server.is_assigned = true;
        server.oauth = Oauth::of(assignment);
        server.rest = Rest::of(assignment).map(Arc::new);
        server.private_folder = definition.program.as_ref().is_some_and(|program| program.private_folder);
        server.hosts = self.hosts(definition.program.as_ref())?;
        Ok(server)
    }

    /// Returns the stored secrets, and the operator's that the URL or an argument needs. Those are read only now.
    async fn secrets_of(
        &self,
        definition: &v1::ServerDefinition,
        stored: &HashMap<String, String>,
    ) -> Result<Secrets, String> {
        let mut all: BTreeMap<_, _> = stored.clone().into_iter().collect();
        let mut texts: Vec<_> = definition.remote.iter().map(|remote| &remote.url).collect();
        texts.extend(definition.program.iter().flat_map(|program| program.command.iter().skip(1)));
        for (name, reference) in &definition.secret_references {
            let placeholder = format!("${{{name}}}");
            if texts.iter().any(|text| text.contains(&placeholder)) {
                let read = self.listed(reference)?.value_of(reference).await;
                let value = read.map_err(|error| format!("{error}; mend that, and restart the server"))?;
                all.insert(name.clone(), value.expose_secret().to_owned());
            }
        }
        Ok(Secrets { all, inserted: BTreeMap::new() })
    }

    fn listed(&self, reference: &str) -> Result<&Late, String> {
        self.secrets.get(reference).ok_or_else(|| {
            format!("this bridge has no secret {reference}; start it with --secret {reference}=file:PATH")
        })
    }

    /// Returns a program's list of hosts. With an empty one it needs no proxy: its confinement allows no socket.
    fn hosts(&self, program: Option<&v1::ProgramServer>) -> Result<Option<AllowedHosts>, String> {
        let network = program.and_then(|program| program.network.as_ref());
        let Some(network) = network.filter(|network| !network.hosts.is_empty()) else { return Ok(None) };
        Ok(Some(AllowedHosts::parse(&network.hosts)?.within(&self.destinations)))
    }

    fn endpoint(&self, remote: &v1::RemoteServer, secrets: &mut Secrets) -> Result<McpEndpoint, String> {
        let url = secrets.insert_into(&remote.url, percent_encoded);
        // A changed secret keeps the other secrets, so it must not choose where they go.
        let origin = |url: &str| Url::parse(url).map(|url| url.origin());
        if origin(&url) != origin(&secrets.insert_into(&remote.url, |_| "0".to_owned())) {
            return Err("a secret can't be part of the URL's host or port; write those in the URL".to_owned());
        }
        let endpoint = McpEndpoint::within(&url, &self.destinations).map_err(|error| error.to_string())?;
        Ok(endpoint.with_ca_pem(&remote.ca_pem))
    }

    fn command(&self, program: &v1::ProgramServer, secrets: &mut Secrets) -> Result<McpCommand, String> {
        let mut command = McpCommand::new(&program.command).map_err(|error| error.to_string())?;
        for argument in &mut command.args {
            *argument = secrets.insert_into(argument, str::to_owned);
        }
        command.env = program.env.clone().into_iter().collect();
        command.folder = (!program.folder.is_empty()).then(|| PathBuf::from(&program.folder));
        let limit = |value: u64| (value > 0).then_some(value);
        command.limits = Limits {
            memory_bytes: limit(program.memory_mib.saturating_mul(1 << 20)),
            open_files: limit(program.open_files),
            processor_seconds: limit(program.processor_seconds),
        };
        let paths = |paths: &[String]| paths.iter().map(PathBuf::from).collect();
        let files = |files: &v1::ProgramFiles| Files { read: paths(&files.read), write: paths(&files.write) };
        command.confinement =
            Confinement { files: program.files.as_ref().map(files), no_network: program.network.is_some() };
        Ok(command)
    }

    /// Returns the headers or variables: the plain ones, the stored secrets that the URL and arguments left, and the operator's.
    fn supplied(
        &self,
        definition: &v1::ServerDefinition,
        secrets: &Secrets,
        plain: &HashMap<String, String>,
    ) -> Result<Late, String> {
        if secrets.inserted.contains_key(&definition.credential_in) {
            let name = &definition.credential_in;
            return Err(format!(
                "every caller's instance would get the shared value of ${{{name}}}; remove it"
            ));
        }
        let is_left = |name: &String| !secrets.inserted.contains_key(name);
        let mut known: BTreeMap<_, _> = plain.clone().into_iter().collect();
        known.extend(secrets.all.clone().into_iter().filter(|(name, _)| is_left(name)));
        let mut references: BTreeMap<_, _> = definition.secret_references.clone().into_iter().collect();
        references.retain(|name, _| is_left(name));
        let identity = format!("{known:?} {references:?}");
        let mut listed = Vec::new();
        for (name, reference) in references {
            listed.push(Reference { name, source: self.listed(&reference)?.clone(), reference });
        }
        let late = Late::new(move || {
            let mut values: BTreeMap<String, SecretString> =
                known.iter().map(|(name, value)| (name.clone(), value.as_str().into())).collect();
            let listed = listed.clone();
            async move {
                for Reference { name, source, reference } in listed {
                    values.insert(name, source.value_of(&reference).await?);
                }
                Ok(values)
            }
        });
        Ok(late.identified_by(&identity).hiding(secrets.inserted.values().cloned().collect()))
    }
}

/// A header or variable whose value is one of the operator's secrets.
#[derive(Clone)]
struct Reference {
    name: String,
    source: Late,
    /// The secret's name in the operator's list.
    reference: String,
}

/// A contract's name has no dot, and doesn't begin with a digit or a hyphen.
fn default_prefix(name: &str) -> String {
    let start = if name.starts_with(|first: char| first.is_ascii_digit() || first == '-') { "_" } else { "" };
    format!("{start}{}_", name.replace('.', "_"))
}

/// The secrets that may take the place of a `${NAME}`.
struct Secrets {
    all: BTreeMap<String, String>,
    /// Those that took the place of a `${NAME}`.
    inserted: BTreeMap<String, SecretString>,
}

impl Secrets {
    /// Replaces each `${NAME}` that names a secret. Any other is for a shell, and stays.
    fn insert_into(&mut self, mut text: &str, written: fn(&str) -> String) -> String {
        let mut out = String::new();
        while let Some((before, after)) = text.split_once("${") {
            out.push_str(before);
            let (name, rest) = after.split_once('}').unwrap_or_default();
            if let Some(value) = self.all.get(name) {
                out.push_str(&written(value));
                self.inserted.insert(name.to_owned(), value.as_str().into());
                text = rest;
            } else {
                out.push_str("${");
                text = after;
            }
        }
        out + text
    }
}

/// Source: RFC 3986 §2.3.
pub(crate) fn percent_encoded(value: &str) -> String {
    let written = |byte: u8| match byte.is_ascii_alphanumeric() || b"-._~".contains(&byte) {
        true => char::from(byte).to_string(),
        false => format!("%{byte:02X}"),
    };
    value.bytes().map(written).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn map(pairs: &[(&str, &str)]) -> HashMap<String, String> {
        pairs.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect()
    }

    fn assignment(definition: v1::ServerDefinition, secrets: &[(&str, &str)]) -> v1::ServerAssignment {
        v1::ServerAssignment {
            name: "wiki".into(),
            revision: 1,
            definition: Some(definition),
            secrets: map(secrets),
            ..Default::default()
        }
    }

    fn remote(url: &str) -> v1::ServerDefinition {
        let remote = v1::RemoteServer { url: url.into(), ..Default::default() };
        v1::ServerDefinition { remote: Some(remote), ..Default::default() }
    }

    fn program(line: &[&str]) -> v1::ServerDefinition {
        let command = line.iter().map(|word| (*word).to_owned()).collect();
        v1::ServerDefinition {
            program: Some(v1::ProgramServer { command, ..Default::default() }),
            ..Default::default()
        }
    }

    fn with_programs() -> HostServers {
        HostServers { allow_programs: true, ..HostServers::default() }
    }

    async fn values(late: &Late) -> Vec<String> {
        late.read()
            .await
            .unwrap()
            .iter()
            .map(|(name, value)| format!("{name}={}", value.expose_secret()))
            .collect()
    }

    #[tokio::test]
    async fn what_the_operator_has_not_allowed_is_refused_with_the_flag() {
        let mut refers = remote("https://wiki.example/mcp");
        refers.secret_references = map(&[("Authorization", "file:/etc/passwd")]);
        for (definition, remedy) in [
            (program(&["server"]), "--allow-programs"),
            (remote("https://10.0.0.1/mcp"), "--private-network 10.0.0.1"),
            (remote("http://wiki.example/mcp"), "--plain-http-host"),
            (remote("https://${KEY}.example/mcp"), "host or port"),
            (refers, "--secret"),
        ] {
            let refusal = HostServers::default()
                .admit(&assignment(definition, &[("KEY", "canary")]))
                .await
                .unwrap_err();
            assert!(refusal.contains(remedy) && !refusal.contains("canary"), "{refusal}");
        }
    }

    #[tokio::test]
    async fn a_secret_goes_to_its_place_and_nothing_of_the_bridge_is_expanded() {
        let definition = program(&["server", "${FIRST}", "${HOME}", "${X:-${FIRST}}", "${"]);
        let secrets = [("FIRST", "canary ${TOKEN}"), ("TOKEN", "env:HOME")];
        let server = with_programs().admit(&assignment(definition, &secrets)).await.unwrap();
        let Upstream::Command(command) = &server.options.upstream else { panic!("{server:?}") };
        assert_eq!(command.args, ["canary ${TOKEN}", "${HOME}", "${X:-canary ${TOKEN}}", "${"]);
        assert_eq!(values(&command.secrets).await, ["TOKEN=env:HOME"]);
        assert_eq!(command.redactor(&BTreeMap::new()).redact("got canary ${TOKEN}"), "got [redacted]");
    }

    #[tokio::test]
    async fn a_remote_server_gets_stored_and_listed_secrets() {
        let mut rules = HostServers::default();
        let listed = Late::new(|| async { Ok(BTreeMap::from([("team".to_owned(), "listed".into())])) });
        rules.secrets.insert("team".into(), listed);
        let mut definition = remote("https://wiki.example/${TEAM}?key=${KEY}");
        definition.secret_references = map(&[("X-Team", "team"), ("TEAM", "team")]);
        let server =
            rules.admit(&assignment(definition, &[("KEY", "a&b#c"), ("X-Key", "stored")])).await.unwrap();
        let Upstream::Http(endpoint) = &server.options.upstream else { panic!("{server:?}") };
        assert_eq!(endpoint.url().as_str(), "https://wiki.example/listed?key=a%26b%23c");
        assert_eq!(values(&endpoint.headers).await, ["X-Key=stored", "X-Team=listed"]);
        assert_eq!(server.options.selection.prefix, "wiki_");
    }

    #[tokio::test]
    async fn only_a_change_that_the_server_would_notice_is_one() {
        let admit = async |definition, secret: &str| {
            with_programs().admit(&assignment(definition, &[("TOKEN", secret)])).await.unwrap()
        };
        let first = admit(program(&["server"]), "one").await;
        let labelled =
            v1::ServerDefinition { labels: map(&[("zone", "a")]), timeout_ms: 5, ..program(&["server"]) };
        assert!(first.runs_like(&admit(labelled, "one").await));
        assert!(!first.runs_like(&admit(program(&["server"]), "two").await));
        assert!(!first.runs_like(&admit(program(&["server", "-v"]), "one").await));
    }
}
