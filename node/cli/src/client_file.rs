//! Parses the JSON file in which a desktop client lists its MCP servers: `mcpServers` for Claude, Cursor, Windsurf and Gemini CLI, and
//! `servers` for VS Code.

use std::{collections::BTreeMap, path::Path};

use aesp_bridge::{BridgeOptions, McpCommand, McpEndpoint, Selection, Upstream};
use aesp_proto::v1;
use jsonc_parser::ParseOptions;
use serde_json::{Map, Value};

use super::{
    bridge::late,
    failure::Failure,
    file,
    servers::{Server, Servers},
};

/// The longest name of a server: with `server:` it is a tag.
const NAME_BYTES: usize = 48;

/// Reads a variable of the environment.
type Environment<'a> = &'a dyn Fn(&str) -> Option<String>;

/// Reads JSON that may have comments and trailing commas.
pub(super) fn lenient_json(text: &str) -> Result<Value, String> {
    // With these, `C:\Users` would lose its backslash and `NaN` would become `null`, without a word.
    let options = ParseOptions {
        allow_extended_string_escapes: false,
        allow_non_finite_numbers: false,
        ..ParseOptions::default()
    };
    jsonc_parser::parse_to_serde_value(text, &options).map_err(|error| error.to_string())
}

/// Reads the file's text.
pub(super) fn parse(text: &str, path: &Path, environment: Environment<'_>) -> Result<Servers, Failure> {
    let wrong = |what: String| {
        let next =
            r#"write {"mcpServers": {"NAME": {"command": "…", "args": […]}}}; see docs/guides/bridge.md"#;
        Failure::usage(format!("{} {what}", path.display()), next)
    };
    let file = lenient_json(text).map_err(|error| wrong(format!("is not JSON: {error}")))?;
    let sections = [&file["mcpServers"], &file["servers"], &file["mcp"]["servers"]];
    let entries = sections.into_iter().filter_map(Value::as_object).flatten();
    let folder = std::path::absolute(path)?.parent().map(Path::to_owned).unwrap_or_default();
    let in_settings = folder.ends_with(".vscode") || folder.ends_with(".cursor");
    let workspace = if in_settings { folder.parent().unwrap_or(&folder) } else { &folder };
    let mut servers = Servers::default();
    for (given, entry) in entries {
        let name: String = given
            .chars()
            .map(|c| if c.is_ascii_alphanumeric() || c == '-' { c } else { '_' })
            .take(NAME_BYTES)
            .collect();
        let mut entry =
            Entry { members: entry.as_object().cloned().unwrap_or_default(), workspace, environment };
        let taken = servers.usable.iter().any(|server| server.name.as_ref() == Some(&name));
        match entry.server(&name) {
            Ok(None) => servers.notes.push(format!("skipped: {name}: it is disabled, or is the Host itself")),
            Ok(Some(server)) if !taken => {
                servers.usable.push(server);
                servers.notes.extend(
                    entry.members.keys().map(|key| format!("ignored: {name}: {key:?} has no effect here")),
                );
            }
            Ok(Some(_)) => {
                let reason = format!(
                    "another server has the name {name} too; rename one, with letters, digits and hyphens"
                );
                servers.refused.push(v1::ImportRefusal { name: given.clone(), reason });
            }
            Err(reason) => servers.refused.push(v1::ImportRefusal { name: given.clone(), reason }),
        }
    }
    if servers.usable.is_empty() && servers.refused.is_empty() {
        return Err(wrong("names no enabled server under mcpServers or servers".to_owned()));
    }
    Ok(servers)
}

/// One server's entry. Members are removed as they are read.
struct Entry<'a> {
    members: Map<String, Value>,
    workspace: &'a Path,
    environment: Environment<'a>,
}

impl Entry<'_> {
    fn server(&mut self, name: &str) -> Result<Option<Server>, String> {
        let disabled = self.take(&["disabled"]);
        let enabled = self.take(&["enabled"]);
        if !matches!((&disabled, &enabled), (Value::Null | Value::Bool(_), Value::Null | Value::Bool(_))) {
            return Err("disabled and enabled are true or false".to_owned());
        }
        if disabled == true || enabled == false {
            return Ok(None);
        }
        self.check_caller_credential()?;
        // The transport is found by asking the server.
        self.take(&["type", "transport", "transportType"]);
        let upstream = match (self.text(&["command"])?, self.text(&["url", "httpUrl", "serverUrl"])?) {
            (Some(program), None) => {
                let command = self.command(program)?;
                if command.program.ends_with("aesp")
                    && command.args.starts_with(&["mcp".into(), "stdio".into()])
                {
                    return Ok(None);
                }
                Upstream::from(command)
            }
            (None, Some(url)) => {
                let mut endpoint = McpEndpoint::new(&url).map_err(|error| error.to_string())?;
                endpoint.headers = late(BTreeMap::new(), self.map("headers")?);
                endpoint.ca = self.text(&["ca"])?.map(|ca| self.workspace.join(ca));
                Upstream::from(endpoint)
            }
            _ => return Err("a server has either a command or a url".to_owned()),
        };
        let prefix = self.text(&["prefix"])?.unwrap_or_else(|| {
            format!(
                "{}{name}_",
                if name.starts_with(|first: char| first.is_ascii_digit() || first == '-') { "_" } else { "" }
            )
        });
        let include = match self.list(&["include", "includeTools", "tools"])? {
            Some(none) if none.is_empty() => return Ok(None),
            Some(some) if some != ["*"] => some,
            _ => Vec::new(),
        };
        let mut options = BridgeOptions::new(upstream);
        options.selection = Selection { prefix, include };
        let exclude = self.list(&["excludeTools", "disabledTools"])?.unwrap_or_default();
        let mut server = Server { name: Some(name.to_owned()), options, exclude, credential: None };
        server.set_credential(self.text(&["credential_in"])?, self.text(&["credential"])?)?;
        Ok(Some(server))
    }

    /// Refuses arguments that expand the variable of `credential_in`: every caller's instance would get the shared value there.
    fn check_caller_credential(&self) -> Result<(), String> {
        let Some(Value::String(name)) = self.members.get("credential_in") else { return Ok(()) };
        let members = ["command", "args"].into_iter().filter_map(|member| self.members.get(member));
        let line: String = members.map(Value::to_string).collect();
        let uses = [format!("${{{name}}}"), format!("${{env:{name}}}"), format!("${{{name}:-")];
        if uses.iter().any(|variable| line.contains(variable)) {
            return Err(format!(
                "its arguments would have the shared value of {name} for every caller; let the server read the variable, or start it with sh -c and ${name}"
            ));
        }
        Ok(())
    }

    fn command(&mut self, program: String) -> Result<McpCommand, String> {
        let line: Vec<String> = match self.list(&["args"])? {
            // Cursor takes a whole command line.
            None if !Path::new(&program).exists() && !program.contains(['"', '\'']) => {
                program.split_whitespace().map(str::to_owned).collect()
            }
            args => [program].into_iter().chain(args.unwrap_or_default()).collect(),
        };
        let mut command = McpCommand::new(line).map_err(|error| error.to_string())?;
        if let Some(path) = self.text(&["envFile"])? {
            let path = self.workspace.join(path);
            let text = std::fs::read(&path).ok().and_then(|bytes| file::decoded(&bytes));
            command.env = dotenv(&text.ok_or_else(|| format!("envFile {path:?} can't be read"))?)?;
        }
        command.env.extend(self.map("env")?);
        command.folder = self.text(&["cwd"])?.map(|folder| self.workspace.join(folder));
        Ok(command)
    }

    /// Takes the first of these members that is there.
    fn take(&mut self, names: &[&str]) -> Value {
        names.iter().find_map(|name| self.members.remove(*name)).unwrap_or_default()
    }

    fn text(&mut self, names: &[&str]) -> Result<Option<String>, String> {
        let value = self.take(names);
        (!value.is_null()).then(|| self.scalar(names[0], &value)).transpose()
    }

    fn list(&mut self, names: &[&str]) -> Result<Option<Vec<String>>, String> {
        match self.take(names) {
            Value::Null => Ok(None),
            Value::Array(items) => {
                items.iter().map(|item| self.scalar(names[0], item)).collect::<Result<_, _>>().map(Some)
            }
            _ => Err(format!("{} is an array of strings", names[0])),
        }
    }

    fn map(&mut self, name: &str) -> Result<BTreeMap<String, String>, String> {
        match self.take(&[name]) {
            Value::Null => Ok(BTreeMap::new()),
            Value::Object(members) => {
                let given = members.into_iter().filter(|(_, value)| !value.is_null());
                given.map(|(key, value)| Ok((key, self.scalar(name, &value)?))).collect()
            }
            _ => Err(format!("{name} is an object of strings")),
        }
    }

    fn scalar(&self, member: &str, value: &Value) -> Result<String, String> {
        match value {
            Value::String(text) => self.expanded(text),
            Value::Number(_) | Value::Bool(_) => Ok(value.to_string()),
            _ => Err(format!("{member} holds something that is not a string")),
        }
    }

    /// Replaces the variables that clients know. Other text in `${…}` is for a shell, and stays.
    fn expanded(&self, mut text: &str) -> Result<String, String> {
        let mut out = String::new();
        while let Some((before, after)) = text.split_once("${")
            && let Some((variable, rest)) = after.split_once('}')
        {
            let read = |name: &str| {
                (self.environment)(name).ok_or_else(|| {
                    format!("it uses ${{{}}}; set the variable {name}", variable.escape_debug())
                })
            };
            let is_name = |name: &str| {
                name.starts_with(|first: char| !first.is_ascii_digit())
                    && name.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
            };
            out.push_str(before);
            out.push_str(&match variable.split_once(':').unwrap_or((variable, "")) {
                ("workspaceFolder" | "workspaceRoot", "") => self.workspace.display().to_string(),
                ("workspaceFolderBasename", "") => {
                    self.workspace.file_name().unwrap_or_default().display().to_string()
                }
                ("pathSeparator" | "/", "") => "/".to_owned(),
                ("userHome", "") => read("HOME")?,
                ("env", name) if is_name(name) => read(name)?,
                // VS Code asks its user for these.
                ("input", id) => read(&id.to_uppercase().replace(|c: char| !c.is_ascii_alphanumeric(), "_"))?,
                ("config" | "command" | "workspaceFolder", _) => {
                    return Err(format!(
                        "only the editor knows ${{{}}}; write its value",
                        variable.escape_debug()
                    ));
                }
                (name, "") if is_name(name) => read(name)?,
                (name, default) if is_name(name) && default.starts_with('-') => read(name)
                    .ok()
                    .filter(|value| !value.is_empty())
                    .unwrap_or_else(|| default[1..].to_owned()),
                _ => format!("${{{variable}}}"),
            });
            text = rest;
        }
        Ok(out + text)
    }
}

/// Reads lines of `NAME=value`, with comments, `export` and quotes.
fn dotenv(text: &str) -> Result<BTreeMap<String, String>, String> {
    let lines =
        (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    let variable = |(number, line): (u32, &str)| {
        let wrong = || format!("line {number} of envFile is not NAME=value on one line");
        let (name, value) = line.trim_start_matches("export ").split_once('=').ok_or_else(wrong)?;
        let value = value.trim();
        let value = match value.chars().next() {
            Some(quote @ ('"' | '\'')) => {
                let (inside, after) = value[1..].split_once(quote).ok_or_else(wrong)?;
                if !after.is_empty() && !after.trim_start().starts_with('#') {
                    return Err(wrong());
                }
                if quote == '"' { inside.replace("\\n", "\n") } else { inside.to_owned() }
            }
            _ => value.split(" #").next().unwrap_or_default().trim_end().to_owned(),
        };
        Ok((name.trim().to_owned(), value))
    };
    lines.map(variable).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str, path: &Path) -> Servers {
        let environment = |name: &str| ["GH_TOKEN", "HOME"].contains(&name).then(|| format!("<{name}>"));
        parse(text, path, &environment).unwrap()
    }

    fn command(server: &Server) -> &McpCommand {
        let Upstream::Command(command) = &server.options.upstream else { panic!("{server:?}") };
        command
    }

    #[test]
    fn a_shared_credential_does_not_reach_a_caller_by_another_way() {
        for (entry, reason) in [
            (
                r#""args": ["--header", "Authorization:${GH_TOKEN}"], "credential_in": "GH_TOKEN""#,
                "shared value",
            ),
            (r#""env": {"GH_TOKEN": "shared"}, "credential_in": "gh_token""#, "letter case"),
        ] {
            let text = format!(r#"{{"mcpServers": {{"hub": {{"command": "gh", {entry}}}}}}}"#);
            let servers = read(&text, Path::new("mcp.json"));
            assert!(servers.usable.is_empty() && servers.refused[0].reason.contains(reason), "{servers:?}");
        }
    }

    #[test]
    fn a_file_of_vs_code_is_read_with_its_comments_and_variables() {
        let folder = tempfile::tempdir().unwrap();
        std::fs::write(
            folder.path().join(".env"),
            "# keys\r\nexport A=\"1 # 2\"\r\nB = x=y # why\r\nPORT=1\r\n",
        )
        .unwrap();
        let text = r#"// ours
            {"inputs": [], "servers": {"git hub": {"type": "stdio", "command": "gh", "envFile": ".env",
                "args": ["${workspaceFolder}/a", "${userHome}", "${X:-d}", "${1}", 7,],
                "env": {"T": "${input:gh-token}", "U": "${env:GH_TOKEN}${GH_TOKEN}", "PORT": 80, "V": null}}}}"#;
        let servers = read(text, &folder.path().join(".vscode/mcp.json"));
        let [server] = &servers.usable[..] else { panic!("{servers:?}") };
        assert_eq!(
            (server.name.as_deref(), &*server.options.selection.prefix),
            (Some("git_hub"), "git_hub_")
        );
        let within = format!("{}/a", folder.path().display());
        assert_eq!(command(server).args, [&within, "<HOME>", "d", "${1}", "7"]);
        let env: Vec<_> = command(server).env.iter().map(|(name, value)| format!("{name}={value}")).collect();
        assert_eq!(env, ["A=1 # 2", "B=x=y", "PORT=80", "T=<GH_TOKEN>", "U=<GH_TOKEN><GH_TOKEN>"]);
        assert_eq!(servers.notes, [""; 0]);
    }

    #[test]
    fn a_bad_entry_loses_only_itself() {
        let text = r#"{"globalShortcut": "", "mcpServers": {
            "1p": {"command": "npx -y server", "autoApprove": [], "disabledTools": ["rm"]},
            "web": {"serverUrl": "https://tools.example/sse", "headers": {"X-Key": "k"}, "prefix": "", "tools": ["a"]},
            "off": {"command": "x", "disabled": true},
            "aesp": {"command": "/usr/bin/aesp", "args": ["mcp", "stdio"]},
            "secret": {"command": "x", "env": {"K": "${UNSET}"}},
            "clear": {"url": "http://tools.example/mcp"},
            "empty": {}}}"#;
        let servers = read(text, Path::new("mcp.json"));
        let [first, web] = &servers.usable[..] else { panic!("{servers:?}") };
        assert_eq!((&*command(first).program, &*first.options.selection.prefix), ("npx", "_1p_"));
        assert_eq!(
            (&first.exclude[..], &web.options.selection.include[..]),
            (&["rm".to_owned()][..], &["a".to_owned()][..])
        );
        let refused: Vec<_> = servers.refused.iter().map(|one| one.name.as_str()).collect();
        assert_eq!(refused, ["secret", "clear", "empty"]);
        assert!(servers.refused[0].reason.contains("set the variable UNSET"));
        assert_eq!(servers.notes.len(), 3, "{:?}", servers.notes);
    }

    #[test]
    fn a_file_that_can_not_be_meant_is_refused() {
        for text in
            ["{}", "{", r#"{"mcpServers": []}"#, r#"{"mcpServers": {"a": {"command": "C:\Users\x"}}}"#]
        {
            assert!(parse(text, Path::new("mcp.json"), &|_| None).is_err(), "{text}");
        }
    }
}
