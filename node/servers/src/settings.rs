//! The options that `add` and `set` share.

use std::path::{Path, PathBuf};

use aesp_node_command::{failure::Failure, file};
use aesp_proto::{parse_duration, v1};
use clap::{Args, ValueEnum};

use crate::{Entry, label, oauth::OauthSettings};

const REMOTE: &str = "Remote servers";
const PROGRAMS: &str = "Programs";

/// Values are split here and not by clap, whose errors would repeat a secret.
#[derive(Args, Debug)]
#[command(about = None, long_about = None)]
pub(crate) struct Settings {
    /// Which callers share a process or an upstream session [default: user].
    #[arg(long, value_enum)]
    isolation: Option<Isolation>,
    /// A label that a bridge must have to run the server; may be repeated.
    #[arg(long = "label", value_name = "KEY=VALUE", value_parser = label)]
    labels: Vec<(String, String)>,
    /// A secret header or variable, or the value of ${NAME} in the URL or an argument; may be repeated. VALUE may be env:VARIABLE, file:PATH, or - for standard input.
    #[arg(long = "secret", value_name = "NAME=VALUE")]
    secrets: Vec<String>,
    /// A header or variable whose value is a secret that the bridge's operator lists; may be repeated.
    #[arg(long = "secret-ref", value_name = "NAME=SECRET")]
    secret_references: Vec<String>,
    /// A prefix for each tool's name [default: the server's name and an underscore].
    #[arg(long)]
    prefix: Option<String>,
    /// Only this tool of the server; may be repeated.
    #[arg(long, value_name = "TOOL")]
    include: Vec<String>,
    /// A tool to leave out, by its name without the prefix; may be repeated.
    #[arg(long, value_name = "TOOL")]
    exclude: Vec<String>,
    /// A kind of request that the server may send to its callers; may be repeated.
    #[arg(long, value_name = "KIND", value_parser = ["elicitation", "sampling", "roots"])]
    may_ask: Vec<String>,
    /// The header or variable that gets each caller's own credential.
    #[arg(long, value_name = "NAME")]
    credential_in: Option<String>,
    /// The name under which callers store that credential [default: the server's name].
    #[arg(long, value_name = "NAME")]
    credential: Option<String>,
    /// The call timeout, up to 10m [default: 5m].
    #[arg(long, value_name = "DURATION", value_parser = timeout_ms)]
    timeout: Option<u32>,
    #[command(flatten)]
    remote: RemoteSettings,
    #[command(flatten)]
    oauth: OauthSettings,
    #[command(flatten)]
    program: ProgramSettings,
}

#[derive(Args, Debug, Default, PartialEq)]
struct RemoteSettings {
    /// The server's URL: streamable HTTP, or the older HTTP+SSE. Of a REST API, the base URL [default: the document's].
    #[arg(long, conflicts_with = "command", help_heading = REMOTE)]
    url: Option<String>,
    /// A header, as "Name: value"; may be repeated. A value of the form env:VARIABLE or file:PATH is read from there, and is a secret.
    #[arg(long = "header", value_name = "HEADER", help_heading = REMOTE)]
    headers: Vec<String>,
    /// The CA certificate for verifying the server, PEM [default: the bridge's system CAs].
    #[arg(long, value_name = "FILE", help_heading = REMOTE)]
    server_ca: Option<PathBuf>,
}

#[derive(Args, Debug, Default, PartialEq)]
struct ProgramSettings {
    /// An environment variable; may be repeated.
    #[arg(long, value_name = "NAME=VALUE", help_heading = PROGRAMS)]
    env: Vec<String>,
    /// The working directory, on the bridge's machine.
    #[arg(long, value_name = "DIR", help_heading = PROGRAMS)]
    folder: Option<String>,
    /// Give each instance an empty folder of its own as HOME, TMPDIR and working directory.
    #[arg(long, help_heading = PROGRAMS)]
    private_folder: bool,
    /// A path that it may read, besides the system's folders and none other; may be repeated.
    #[arg(long, value_name = "PATH", help_heading = PROGRAMS)]
    allow_read: Vec<String>,
    /// A path that it may read and write; may be repeated.
    #[arg(long, value_name = "PATH", help_heading = PROGRAMS)]
    allow_write: Vec<String>,
    /// A host that it may reach, and none other; may be repeated.
    #[arg(long, value_name = "HOST", help_heading = PROGRAMS)]
    allow_host: Vec<String>,
    /// Let it reach no host.
    #[arg(long, conflicts_with = "allow_host", help_heading = PROGRAMS)]
    no_network: bool,
    /// The memory that each process may map; 0 for no limit.
    #[arg(long, value_name = "MIB", help_heading = PROGRAMS)]
    memory_mib: Option<u64>,
    /// The files that each process may have open; 0 for no limit.
    #[arg(long, value_name = "COUNT", help_heading = PROGRAMS)]
    open_files: Option<u64>,
    /// The CPU time that each process may use; 0 for no limit.
    #[arg(long, value_name = "SECONDS", help_heading = PROGRAMS)]
    processor_seconds: Option<u64>,
    /// The server's command line, on the bridge's machine.
    #[arg(last = true)]
    command: Vec<String>,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Isolation {
    /// Each account has its own instance.
    User,
    /// Each session has its own instance.
    Session,
    /// All callers share one instance, and see each other's state.
    Shared,
}

impl Settings {
    /// Returns whether a URL or a command is given.
    pub(crate) fn has_target(&self) -> bool {
        self.remote.url.is_some() || !self.program.command.is_empty()
    }

    /// Returns whether an option of OAuth is given.
    pub(crate) fn has_oauth(&self) -> bool {
        self.oauth.is_given()
    }

    /// Returns the URL of `--url`.
    pub(crate) fn url(&self) -> Option<&str> {
        self.remote.url.as_deref()
    }

    /// Returns the text of `--server-ca`, or nothing.
    pub(crate) fn ca_pem(&self) -> Result<String, Failure> {
        Ok(self.remote.server_ca.as_deref().map(file::text).transpose()?.unwrap_or_default())
    }

    /// Returns whether an option is given that can be meant for one server only.
    pub(crate) fn is_for_one_server(&self) -> bool {
        let lists =
            [&self.secrets, &self.secret_references, &self.remote.headers, &self.program.env, &self.include];
        lists.iter().any(|list| !list.is_empty())
            || self.prefix.is_some()
            || self.credential.is_some()
            || self.oauth.is_given()
    }

    /// Changes what the options name. Headers, variables and secrets are set by name, and other lists are replaced.
    pub(crate) fn apply(&self, entry: &mut Entry) -> Result<(), Failure> {
        self.apply_common(&mut entry.definition);
        if self.remote.url.is_some() {
            entry.definition.program = None;
            entry.definition.remote.get_or_insert_default();
        }
        if !self.program.command.is_empty() {
            entry.definition.remote = None;
            entry.definition.program.get_or_insert_default();
        }
        self.remote.apply(entry)?;
        self.oauth.apply(entry)?;
        self.program.apply(entry)?;
        for reference in &self.secret_references {
            let (name, listed) = split(reference, &['='], "--secret-ref is NAME=SECRET")?;
            entry.unset(name);
            entry.definition.secret_references.insert(name.to_owned(), listed.to_owned());
        }
        for secret in &self.secrets {
            let (name, given) = split(secret, &['='], "--secret is NAME=VALUE")?;
            entry.set_secret(name, secret_value(given)?)?;
        }
        Ok(())
    }

    fn apply_common(&self, definition: &mut v1::ServerDefinition) {
        match self.isolation {
            Some(Isolation::User) => definition.set_isolation(v1::ServerIsolation::User),
            Some(Isolation::Session) => definition.set_isolation(v1::ServerIsolation::Session),
            Some(Isolation::Shared) => definition.set_isolation(v1::ServerIsolation::Shared),
            None => {}
        }
        if !self.labels.is_empty() {
            definition.labels = self.labels.iter().cloned().collect();
        }
        if self.prefix.is_some() {
            definition.prefix.clone_from(&self.prefix);
        }
        replace_list(&mut definition.include, &self.include);
        replace_list(&mut definition.exclude, &self.exclude);
        let may_ask: Vec<_> = self.may_ask.iter().map(|kind| kind.to_ascii_lowercase()).collect();
        replace_list(&mut definition.may_ask, &may_ask);
        replace(&mut definition.credential_in, self.credential_in.clone());
        replace(&mut definition.credential, self.credential.clone());
        replace(&mut definition.timeout_ms, self.timeout);
    }
}

impl RemoteSettings {
    fn apply(&self, entry: &mut Entry) -> Result<(), Failure> {
        if *self == Self::default() {
            return Ok(());
        }
        let Some(remote) = &mut entry.definition.remote else {
            let message = format!("{} has no URL, so --header and --server-ca have no effect", entry.name);
            return Err(Failure::usage(message, "leave them out; a program takes --env and --secret"));
        };
        replace(&mut remote.url, self.url.clone());
        if let Some(openapi) = &mut remote.openapi {
            openapi.follows_document &= self.url.is_none();
        }
        replace(&mut remote.ca_pem, self.server_ca.as_deref().map(file::text).transpose()?);
        for header in &self.headers {
            let (name, given) = split(header, &[':', '='], "--header is \"Name: value\"")?;
            match referenced(given.trim())? {
                Some(secret) => entry.set_secret(name, secret)?,
                None => entry.set_plain(name, given.trim()),
            }
        }
        Ok(())
    }
}

impl ProgramSettings {
    fn apply(&self, entry: &mut Entry) -> Result<(), Failure> {
        if *self == Self::default() {
            return Ok(());
        }
        let Some(program) = &mut entry.definition.program else {
            let message = format!("{} has no command, so the options of programs have no effect", entry.name);
            return Err(Failure::usage(
                message,
                "leave them out; a remote server takes --header and --secret",
            ));
        };
        replace_list(&mut program.command, &self.command);
        replace(&mut program.folder, self.folder.clone());
        program.private_folder |= self.private_folder;
        replace(&mut program.memory_mib, self.memory_mib);
        replace(&mut program.open_files, self.open_files);
        replace(&mut program.processor_seconds, self.processor_seconds);
        if !self.allow_read.is_empty() || !self.allow_write.is_empty() {
            let files = program.files.get_or_insert_default();
            replace_list(&mut files.read, &self.allow_read);
            replace_list(&mut files.write, &self.allow_write);
        }
        if self.no_network || !self.allow_host.is_empty() {
            program.network = Some(v1::ProgramNetwork { hosts: self.allow_host.clone() });
        }
        for variable in &self.env {
            let (name, value) = split(variable, &['='], "--env is NAME=VALUE")?;
            entry.set_plain(name, value);
        }
        Ok(())
    }
}

pub(crate) fn replace<T>(stored: &mut T, given: Option<T>) {
    if let Some(given) = given {
        *stored = given;
    }
}

pub(crate) fn replace_list(stored: &mut Vec<String>, given: &[String]) {
    if !given.is_empty() {
        *stored = given.to_vec();
    }
}

/// Splits a name from its value. The failure doesn't repeat the text.
pub(crate) fn split<'a>(
    text: &'a str,
    separators: &[char],
    form: &str,
) -> Result<(&'a str, &'a str), Failure> {
    match text.split_once(separators) {
        Some((name, value)) if !name.trim().is_empty() => Ok((name.trim(), value)),
        _ => Err(Failure::usage("an option's value has no name", form)),
    }
}

/// Returns a secret that is given as `env:VARIABLE`, `file:PATH`, `-` or its value.
pub(crate) fn secret_value(given: &str) -> Result<String, Failure> {
    if given == "-" {
        return trimmed(Path::new(given));
    }
    Ok(referenced(given)?.unwrap_or_else(|| given.to_owned()))
}

/// Reads the value of `env:VARIABLE` or `file:PATH` on this machine. Returns nothing for any other text.
fn referenced(given: &str) -> Result<Option<String>, Failure> {
    match given.split_once(':') {
        Some(("env", name)) => std::env::var(name).map(Some).map_err(|_| {
            Failure::usage(format!("the variable {name} is not set"), "export it, and repeat the command")
        }),
        Some(("file", path)) => trimmed(Path::new(path)).map(Some),
        _ => Ok(None),
    }
}

fn trimmed(path: &Path) -> Result<String, Failure> {
    Ok(file::text(path)?.trim().to_owned())
}

fn timeout_ms(text: &str) -> Result<u32, &'static str> {
    match parse_duration(text).ok().and_then(|timeout| u32::try_from(timeout.as_millis()).ok()) {
        Some(timeout_ms @ 1..=600_000) => Ok(timeout_ms),
        _ => Err("use a time such as 90s or 5m, up to 10m"),
    }
}
