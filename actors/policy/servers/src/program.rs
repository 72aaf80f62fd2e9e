//! Checks the definition of a server that a bridge starts. Whether a bridge may run it is that bridge's decision.

use aesp_egress::HostPattern;
use aesp_proto::v1;

use crate::{
    Error,
    definition::{check_distinct, check_plain, supplies},
    error::invalid,
    secret_text::{has_secret, is_secret, is_secret_name, placeholders},
    secrets::Secrets,
};

/// In bytes, a limit of memory still fits 64 bits.
const MAX_MEMORY_MIB: u64 = 1 << 30;

pub(crate) fn check(
    program: &v1::ProgramServer,
    definition: &v1::ServerDefinition,
    secrets: &Secrets,
) -> Result<(), Error> {
    check_command(&program.command)?;
    check_variables(program, definition, secrets)?;
    check_limits(program)
}

fn check_command(command: &[String]) -> Result<(), Error> {
    let Some(program) = command.first().filter(|program| !program.trim().is_empty()) else {
        return invalid("the command names no program", "give the program and its arguments");
    };
    if command.iter().any(|word| word.contains('\0')) {
        return invalid("the command has a NUL character", "leave it out");
    }
    if placeholders(program).next().is_some() {
        return invalid(
            "${NAME} is replaced only in arguments, not in the program",
            "write the program's path out",
        );
    }
    let mut option = "";
    for (position, word) in command.iter().enumerate() {
        if is_secret_argument(option, word) {
            let problem =
                format!("argument {position} of the command looks like a secret, and could be read back");
            return invalid(problem, "write ${NAME} in its place, and give the value as the secret NAME");
        }
        let takes_value = word.starts_with('-') && !word.contains('=') && !word.starts_with("--no-");
        option = if takes_value { word.as_str() } else { "" };
    }
    Ok(())
}

/// Returns whether an argument holds a secret: by itself, as the value of the `option` before it, or as `NAME=value` or `Name: value`.
fn is_secret_argument(option: &str, word: &str) -> bool {
    if has_secret(word) || (!word.starts_with('-') && is_secret(option, word)) {
        return true;
    }
    // `--env=API_KEY=value` has two names.
    let mut rest = word;
    for _ in 0..2 {
        let Some((name, value)) = rest.split_once(['=', ':']) else { break };
        // An image's tag follows a colon too: `example/auth:latest`.
        if !name.contains('/') && is_secret(name, value) {
            return true;
        }
        rest = value;
    }
    false
}

fn check_variables(
    program: &v1::ProgramServer,
    definition: &v1::ServerDefinition,
    secrets: &Secrets,
) -> Result<(), Error> {
    let given = program.env.keys().chain(secrets.values.keys()).chain(definition.secret_references.keys());
    let names: Vec<&String> = given.collect();
    let own = &definition.credential_in;
    if !names.iter().all(|name| is_variable_name(name)) || (!own.is_empty() && !is_variable_name(own)) {
        let problem = "the name of a variable or secret consists of letters, digits, _, - and dots";
        return invalid(problem, "name a variable, such as API_KEY, and give its value separately");
    }
    check_distinct("variable", names.iter().copied().cloned())?;
    if !names.contains(&own)
        && let Some(name) = names.iter().find(|name| name.eq_ignore_ascii_case(own))
    {
        return invalid(
            format!("credential_in and the variable {name} differ in letter case"),
            format!("write {name}"),
        );
    }
    if let Some((name, _)) = program.env.iter().chain(&secrets.values).find(|(_, value)| value.contains('\0'))
    {
        return invalid(
            format!("the value of {name} has a NUL character"),
            "encode it, for example in base64",
        );
    }
    check_plain("variable", &program.env, definition, secrets)
}

fn is_variable_name(name: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'_' | b'-' | b'.');
    (1..=256).contains(&name.len()) && name.bytes().all(is_plain)
}

fn check_limits(program: &v1::ProgramServer) -> Result<(), Error> {
    if program.memory_mib > MAX_MEMORY_MIB {
        return invalid(
            "memory_mib is larger than any machine's memory",
            "give it in MiB, or 0 for no limit",
        );
    }
    let mut paths = program.files.iter().flat_map(|files| files.read.iter().chain(&files.write));
    if program.folder.contains('\0') || paths.any(|path| path.is_empty() || path.contains('\0')) {
        return invalid(
            "a path is empty or has a NUL character",
            "name a file or folder on the bridge's machine",
        );
    }
    for host in program.network.iter().flat_map(|network| &network.hosts) {
        if let Err(expected) = host.parse::<HostPattern>() {
            return invalid("a host that the program may reach is malformed", format!("write {expected}"));
        }
    }
    Ok(())
}

/// Checks the `${NAME}` in the arguments. One that stands for no secret is left to the program, which may be a shell.
pub(crate) fn check_placeholders(
    program: &v1::ProgramServer,
    definition: &v1::ServerDefinition,
    secrets: &Secrets,
    stored: &Secrets,
) -> Result<(), Error> {
    for name in program.command.iter().flat_map(|word| placeholders(word)) {
        let is_supplied = supplies(definition, secrets, name);
        let is_callers = name == definition.credential_in;
        if is_supplied && is_callers {
            let problem = format!("the arguments would have the shared value of {name} for every caller");
            return invalid(
                problem,
                format!("let the server read the variable, or start it with sh -c and ${name}"),
            );
        }
        let has_value = is_supplied || is_callers || program.env.contains_key(name);
        if !has_value && (stored.has(name) || is_secret_name(name)) {
            let problem = format!("an argument has ${{{name}}}, but the server would have no such secret");
            return invalid(
                problem,
                format!("give the secret {name}; a changed command drops the stored secrets"),
            );
        }
    }
    Ok(())
}
