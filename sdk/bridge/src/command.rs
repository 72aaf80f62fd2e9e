use std::{collections::BTreeMap, env, ffi::OsString, path::PathBuf};

use aesp_mcp::Abilities;
use aesp_proto::Redactor;
use process_wrap::tokio::{CommandWrap, KillOnDrop, ProcessSession};
use rustix::process::{Pid, Resource, Rlimit, prlimit};
use secrecy::{ExposeSecret, SecretString};
use tokio::process::Command;

use crate::{Confinement, Error, Late};

/// The variables that a child always inherits; no other one unless it is named.
const INHERITED: [&str; 4] = ["PATH", "HOME", "LANG", "TZ"];
/// A variable or option holds a secret if its name has one of these.
const SECRET_WORDS: [&str; 8] = ["key", "token", "secret", "pass", "pwd", "auth", "credential", "header"];

/// How a stdio MCP server is started.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct McpCommand {
    /// The program.
    pub program: String,
    /// Its arguments.
    pub args: Vec<String>,
    /// Variables of its environment, beside `PATH`, `HOME`, `LANG` and `TZ`; the rest of ours stays hidden.
    pub env: BTreeMap<String, String>,
    /// Further variables that it inherits.
    pub inherit: Vec<String>,
    /// Variables whose values are secrets.
    pub secrets: Late,
    /// The folder that it starts in; ours unless said otherwise.
    pub folder: Option<PathBuf>,
    /// What it may take of the machine.
    pub limits: Limits,
    /// What it may reach of it.
    pub confinement: Confinement,
    /// What it may ask of its callers, as far as the contracts let it, too.
    pub may_ask: Abilities,
}

/// What a program and those that it starts may take, each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Limits {
    /// Memory in bytes, all that it maps. What it can't have, it hears of.
    pub memory_bytes: Option<u64>,
    /// Files and connections that are open at once.
    pub open_files: Option<u64>,
    /// Processor time in seconds, from the start on. Who has used it up is ended, and started again.
    pub processor_seconds: Option<u64>,
}

impl Limits {
    /// Sets them for a process that runs.
    pub(crate) fn apply(self, pid: u32) -> std::io::Result<()> {
        let pid = i32::try_from(pid).ok().and_then(Pid::from_raw);
        let all = [
            (Resource::As, self.memory_bytes),
            (Resource::Nofile, self.open_files),
            (Resource::Cpu, self.processor_seconds),
        ];
        for (resource, most) in all {
            if most.is_some() {
                prlimit(pid, resource, Rlimit { current: most, maximum: most })?;
            }
        }
        Ok(())
    }
}

impl McpCommand {
    /// Takes a program and its arguments.
    ///
    /// # Errors
    /// [`Error::NoCommand`] if there is none.
    pub fn new(line: impl IntoIterator<Item = impl Into<String>>) -> Result<Self, Error> {
        let mut line = line.into_iter().map(Into::into);
        let program = line.next().filter(|program| !program.is_empty()).ok_or(Error::NoCommand)?;
        Ok(Self { program, args: line.collect(), ..Self::default() })
    }

    /// Returns what logs and errors call it. A client's file may have a whole command line, with its secrets, in the program's place.
    pub(crate) fn name(&self) -> &str {
        if self.program.split(' ').next().is_some_and(|program| program.contains("://")) {
            return "a URL given as a command";
        }
        let is_command_line = self.program.contains(['"', '\'']);
        if is_command_line { self.program.split(' ').next().unwrap_or_default() } else { &self.program }
    }

    /// Returns a redactor for `secrets`, and for the variables and arguments that are URLs or are named like secrets.
    pub(crate) fn redactor(&self, secrets: &BTreeMap<String, SecretString>) -> Redactor {
        let mut redactor = Redactor::default();
        self.secrets.add_hidden_to(&mut redactor);
        for secret in secrets.values() {
            redactor.add(secret.expose_secret());
        }
        for (name, value) in &self.env {
            add_if_secret(&mut redactor, name, value);
        }
        for name in &self.inherit {
            add_if_secret(&mut redactor, name, &env::var(name).unwrap_or_default());
        }
        let mut option = "";
        for argument in &self.args {
            add_if_secret(&mut redactor, option, argument);
            // `--token=…`, `TOKEN=…`, or `Authorization: …`.
            if let Some((name, value)) = argument.split_once(['=', ':']) {
                add_if_secret(&mut redactor, name, value);
            }
            let takes_value = argument.starts_with('-') && !argument.contains('=');
            option = if takes_value { argument } else { "" };
        }
        redactor
    }

    /// Returns the command in a session and process group of its own: it has no terminal to read or to type into, Ctrl-C reaches us only,
    /// and what a wrapper script started is signalled with it.
    pub(crate) fn to_group(&self, secrets: &BTreeMap<String, SecretString>) -> CommandWrap {
        let mut command = self.to_command();
        command.envs(secrets.iter().map(|(name, value)| (name, value.expose_secret())));
        let mut group = CommandWrap::from(command);
        group.wrap(ProcessSession).wrap(KillOnDrop);
        group
    }

    fn to_command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.args(&self.args).env_clear();
        let inherited = INHERITED.into_iter().chain(self.inherit.iter().map(String::as_str));
        command.envs(inherited.filter_map(|name| Some((name, env::var_os(name)?))));
        command.envs(self.env.iter().map(|(name, value)| (name, OsString::from(value))));
        if let Some(folder) = &self.folder {
            command.current_dir(folder);
        }
        command
    }
}

fn add_if_secret(redactor: &mut Redactor, name: &str, value: &str) {
    let name = name.to_ascii_lowercase();
    if SECRET_WORDS.iter().any(|word| name.contains(word)) {
        redactor.add(value);
    } else if value.contains("://") {
        redactor.add_url(value);
    }
    if let Some(password) = connection_password(value) {
        redactor.add(password);
    }
}

/// Returns the password of `[SCHEME://]USER:PASSWORD@…`. People leave `#` and `/` unescaped in it, so the text may be no valid URL.
fn connection_password(text: &str) -> Option<&str> {
    let (before_host, _) = text.rsplit_once('@')?;
    let user_part = before_host.split_once("://").map_or(before_host, |(_, rest)| rest);
    let (_, password) = user_part.split_once(':')?;
    Some(password)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_in_place_of_a_program_is_not_shown() {
        let command = McpCommand::new(["https://tools.example/mcp?key=canary"]).unwrap();
        assert!(!command.name().contains("canary"));
    }

    #[test]
    fn a_connection_string_loses_its_whole_password() {
        for value in [
            "postgres://app:canary#99@db/app",
            "postgres://app:canary/99@db",
            "app:canary99@tcp(db:3306)/app",
        ] {
            let mut command = McpCommand::new(["server"]).unwrap();
            command.env.insert("DB".into(), value.into());
            let shown = command.redactor(&BTreeMap::new()).redact(&format!("no answer from {value}"));
            assert!(!shown.contains("canary") && !shown.contains("99"), "{shown}");
        }
    }

    #[test]
    fn the_secrets_of_a_command_are_known_and_its_other_settings_are_not() {
        let line = [
            "server",
            "--token",
            "canary-1",
            "/srv/files",
            "--api-key=canary-2",
            "--db=postgres://app:canary-3@db",
            "--header",
            "Authorization: Bearer canary-4",
        ];
        let mut command = McpCommand::new(line).unwrap();
        command.env.insert("GITHUB_TOKEN".into(), "canary-5".into());
        command.env.insert("REGION".into(), "eu-central".into());
        let redactor = command.redactor(&BTreeMap::from([("ANY".to_owned(), "canary-6".into())]));
        let redacted =
            redactor.redact("canary-1 canary-2 canary-3 canary-4 canary-5 canary-6 /srv/files eu-central");
        assert_eq!(redacted, "[redacted] ".repeat(6) + "/srv/files eu-central");
    }

    #[tokio::test]
    async fn a_program_leads_a_session_without_a_terminal() {
        let leads = "read -r pid _ _ _ _ session terminal _ < /proc/$$/stat; [ $session = $pid ] && [ $terminal = 0 ]";
        let mut group = McpCommand::new(["sh", "-c", leads]).unwrap().to_group(&BTreeMap::new());
        assert!(group.spawn().unwrap().wait().await.unwrap().success());
    }

    #[test]
    fn only_allowed_variables_pass() {
        let mut command = McpCommand::new(["true"]).expect("has a program");
        command.inherit = vec!["CARGO_MANIFEST_DIR".to_owned(), "AESP_SURELY_UNSET".to_owned()];
        command.env.insert("GIVEN".to_owned(), "1".to_owned());
        let built = command.to_command();
        let names: Vec<_> =
            built.as_std().get_envs().map(|(name, _)| name.to_str().unwrap().to_owned()).collect();
        for name in &names {
            let allowed =
                INHERITED.contains(&name.as_str()) || name == "GIVEN" || name == "CARGO_MANIFEST_DIR";
            assert!(allowed, "{name} passes");
        }
        for name in ["PATH", "GIVEN", "CARGO_MANIFEST_DIR"] {
            assert!(names.iter().any(|n| n == name), "{name} is missing");
        }
        assert!(matches!(McpCommand::new([""]), Err(Error::NoCommand)));
    }
}
