//! The layout of `--help`: the top-level commands in groups, and no default values that say nothing.

use clap::{Arg, Command};

/// The top-level commands, by the heading under which `aesp --help` lists them.
///
/// `tests/released/surface.py` finds the commands under headings that end in "commands".
pub(crate) const GROUPS: &[(&str, &[&str])] = &[
    ("Common commands", &["dev", "init", "node", "server", "setup", "connect", "tool", "audit"]),
    (
        "Login and identity commands",
        &["login", "logout", "whoami", "account", "identity", "directory", "credential", "connection"],
    ),
    (
        "Tenant and tool commands",
        &["tenant", "toolset", "import", "session", "call", "runtime", "mcp", "export", "apply"],
    ),
    ("Permission commands", &["role", "policy", "access", "approval", "override"]),
    ("Oversight commands", &["alert", "threat", "incident", "privacy", "compliance", "cost", "witness"]),
    (
        "Operations commands",
        &["doctor", "config", "cluster", "backup", "restore", "drill", "store", "key", "pki", "admin"],
    ),
    ("Other commands", &["version", "completions", "man", "help"]),
];

/// Describes `help`, which clap only adds to the commands when it parses.
const HELP_ABOUT: &str = "Print this message or the help of a command";
/// The length of the longest command name.
const NAME_WIDTH: usize = 11;

/// Lists the top-level commands in [`GROUPS`], since clap has only one heading for all commands.
pub(crate) fn group_commands(root: Command) -> Command {
    let header = root.get_styles().get_header();
    let literal = root.get_styles().get_literal();
    let mut lines = vec!["{about-with-newline}".to_owned(), "{usage-heading} {usage}".to_owned()];
    for (heading, names) in GROUPS {
        lines.push(format!("\n{header}{heading}:{header:#}"));
        for name in *names {
            let about = root.find_subcommand(name).and_then(Command::get_about);
            let about = about.map_or_else(|| HELP_ABOUT.to_owned(), ToString::to_string);
            lines.push(format!("  {literal}{name:NAME_WIDTH$}{literal:#}  {about}"));
        }
    }
    lines.push(format!("\n{header}Global options:{header:#}"));
    lines.push("{options}".to_owned());
    root.help_template(lines.join("\n"))
}

/// Omits `[default: ""]` and `[default: 0]` from the help of a command and of all commands below it.
///
/// Both stand for "not given", and the argument's own help says what happens then.
pub(crate) fn hide_placeholder_defaults(command: Command) -> Command {
    let is_placeholder =
        |arg: &Arg| arg.get_default_values().iter().any(|value| value.is_empty() || value == "0");
    command
        .mut_args(|arg| if is_placeholder(&arg) { arg.hide_default_value(true) } else { arg })
        .mut_subcommands(hide_placeholder_defaults)
}
