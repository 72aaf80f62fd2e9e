//! Checks the parts of a definition that every kind of server has. Refusals never quote a value, nor a name that is malformed: either
//! may be a secret in the wrong place.

use std::collections::{BTreeSet, HashMap};

use aesp_proto::v1;
use prost::Message;

use crate::{
    Error,
    error::invalid,
    oauth, program, remote, rest,
    secret_text::{is_secret, placeholders},
    secrets::Secrets,
};

/// With `server:`, a name is a tag of at most 64 bytes.
const MAX_NAME_BYTES: usize = 57;
const MAX_PREFIX_BYTES: usize = 63;
const MAX_DEFINITION_BYTES: usize = 256 << 10;
/// Of all secrets of a server, with their names.
const MAX_SECRETS_BYTES: usize = 256 << 10;
const MAX_SECRETS: usize = 200;
const MAX_LABELS: usize = 64;
const MAX_LABEL_BYTES: usize = 128;
const MAX_TIMEOUT_MS: u32 = 600_000;
const REQUESTS: [&str; 3] = ["elicitation", "sampling", "roots"];

/// Checks that a server could have this name. That is any text that fits a tag, as in a bridge's own file.
///
/// # Errors
/// [`Error::Invalid`].
pub fn check_name(name: &str) -> Result<(), Error> {
    let fits = (1..=MAX_NAME_BYTES).contains(&name.len());
    if !fits || name.contains(char::is_control) || name.contains("://") {
        let problem = format!("a server's name has 1 to {MAX_NAME_BYTES} bytes, and is not its URL");
        return invalid(problem, "choose a short name, such as github");
    }
    Ok(())
}

/// Returns the definition as it is stored.
#[must_use]
pub fn normalised(mut definition: v1::ServerDefinition) -> v1::ServerDefinition {
    if definition.isolation == i32::from(v1::ServerIsolation::Unspecified) {
        let is_rest = rest::openapi_of(&definition).is_some();
        definition.set_isolation(if is_rest {
            v1::ServerIsolation::Shared
        } else {
            v1::ServerIsolation::User
        });
    }
    for request in &mut definition.may_ask {
        request.make_ascii_lowercase();
    }
    if let Some(remote) = &mut definition.remote {
        remote.url = remote.url.trim().to_owned();
        if let Some(settings) = &mut remote.oauth {
            oauth::normalise(settings);
        }
    }
    definition
}

/// Checks a definition together with all the secrets that the server would have.
pub(crate) fn check(name: &str, definition: &v1::ServerDefinition, secrets: &Secrets) -> Result<(), Error> {
    check_sizes(definition, secrets)?;
    check_settings(definition)?;
    oauth::check(definition, secrets)?;
    rest::check(definition)?;
    match (&definition.remote, &definition.program) {
        (Some(_), Some(_)) => {
            return invalid("a server has either a URL or a command", "add two servers, or leave one out");
        }
        (None, None) => return check_in_file(definition, secrets),
        (Some(remote), None) => remote::check(remote, definition, secrets)?,
        (None, Some(program)) => program::check(program, definition, secrets)?,
    }
    check_names(name, definition)?;
    check_labels(&definition.labels)?;
    check_secrets(definition, secrets)
}

fn check_sizes(definition: &v1::ServerDefinition, secrets: &Secrets) -> Result<(), Error> {
    if definition.encoded_len() > MAX_DEFINITION_BYTES {
        let problem = format!("a server's definition has at most {} KiB", MAX_DEFINITION_BYTES >> 10);
        return invalid(problem, "shorten its lists, or give only the certificates that it needs");
    }
    let bytes: usize = secrets.values.iter().map(|(name, value)| name.len() + value.len()).sum();
    if secrets.values.len() > MAX_SECRETS || bytes > MAX_SECRETS_BYTES {
        let problem =
            format!("a server has at most {MAX_SECRETS} secrets, of {} KiB in all", MAX_SECRETS_BYTES >> 10);
        return invalid(problem, "let the server read large secrets from a file on its machine");
    }
    Ok(())
}

fn check_settings(definition: &v1::ServerDefinition) -> Result<(), Error> {
    if v1::ServerIsolation::try_from(definition.isolation).is_err() {
        return invalid("the isolation is unknown", "choose user, session or shared");
    }
    if definition.timeout_ms > MAX_TIMEOUT_MS {
        return invalid("a call's timeout is at most ten minutes", "choose a shorter one");
    }
    if definition.may_ask.iter().any(|request| !REQUESTS.contains(&request.as_str())) {
        return invalid("may_ask names an unknown request", format!("choose from {}", REQUESTS.join(", ")));
    }
    if definition.include.iter().chain(&definition.exclude).any(String::is_empty) {
        return invalid("include or exclude has an empty name", "name a tool as the server does");
    }
    let excluded: BTreeSet<&String> = definition.exclude.iter().collect();
    if !definition.include.is_empty() && definition.include.iter().all(|tool| excluded.contains(tool)) {
        return invalid("every included tool is also excluded", "take a tool out of exclude");
    }
    let credential = &definition.credential;
    let is_plain = |byte: u8| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'-' | b'_');
    if !credential.starts_with("audience:") && (credential.len() > 64 || !credential.bytes().all(is_plain)) {
        let problem = "credential is a name of up to 64 of a-z, 0-9, - and _, or audience:NAME";
        return invalid(
            problem,
            "name the credential; each caller stores its value with aesp credential set",
        );
    }
    Ok(())
}

/// Refuses what only the bridge's own file can say of its servers.
fn check_in_file(definition: &v1::ServerDefinition, secrets: &Secrets) -> Result<(), Error> {
    let effective = v1::ServerDefinition {
        isolation: definition.isolation,
        include: definition.include.clone(),
        exclude: definition.exclude.clone(),
        timeout_ms: definition.timeout_ms,
        ..Default::default()
    };
    if *definition == effective && secrets.values.is_empty() {
        return Ok(());
    }
    let settings = [
        ("a secret", !secrets.values.is_empty() || !definition.secret_references.is_empty()),
        ("prefix", definition.prefix.is_some()),
        ("may_ask", !definition.may_ask.is_empty()),
        ("credential_in", !definition.credential_in.is_empty()),
        ("credential", !definition.credential.is_empty()),
        ("a label", !definition.labels.is_empty()),
    ];
    let given = settings.into_iter().find(|(_, is_given)| *is_given);
    let setting = given.map_or("a setting besides isolation, include, exclude and timeout", |(name, _)| name);
    let problem = format!(
        "{setting} has no effect on a server without a URL or a command, which a bridge's file defines"
    );
    if !definition.labels.is_empty() {
        return invalid(problem, "give its URL or command; otherwise the bridges whose files have it run it");
    }
    invalid(
        problem,
        "write it in the server's entry in that file and run aesp server upgrade, or add the server anew with its URL or command",
    )
}

/// Checks the name and prefix of a server that the Host gives to bridges.
fn check_names(name: &str, definition: &v1::ServerDefinition) -> Result<(), Error> {
    let in_tool_name = |c: char| c.is_ascii_alphanumeric() || c == '_' || c == '-';
    if name.starts_with('.') || !name.chars().all(|c| in_tool_name(c) || c == '.') {
        let problem =
            "a server's name consists of letters, digits, -, _ and dots, and doesn't begin with a dot";
        let plain = name.replace(|c: char| !in_tool_name(c), "_");
        return invalid(problem, format!("choose a name such as {plain}"));
    }
    let prefix = definition.prefix.as_deref().unwrap_or_default();
    let begins_well = !prefix.starts_with(|first: char| first.is_ascii_digit() || first == '-');
    if prefix.len() > MAX_PREFIX_BYTES || !begins_well || !prefix.chars().all(in_tool_name) {
        let problem = format!(
            "a prefix has up to {MAX_PREFIX_BYTES} letters, digits, - and _, and begins with a letter or _"
        );
        return invalid(problem, "choose a short one, such as git_: a tool's whole name has 64 characters");
    }
    Ok(())
}

/// Refuses labels that no bridge could have.
fn check_labels(labels: &HashMap<String, String>) -> Result<(), Error> {
    let fits = |text: &str| text.len() <= MAX_LABEL_BYTES && text.bytes().all(|byte| byte.is_ascii_graphic());
    let are_wellformed = labels.iter().all(|(label, value)| !label.is_empty() && fits(label) && fits(value));
    if labels.len() > MAX_LABELS || !are_wellformed {
        let problem = format!(
            "a server has at most {MAX_LABELS} labels, with names and values of at most {MAX_LABEL_BYTES} visible ASCII characters"
        );
        return invalid(problem, "write them as the bridge's registration does");
    }
    Ok(())
}

fn check_secrets(definition: &v1::ServerDefinition, secrets: &Secrets) -> Result<(), Error> {
    if !definition.credential.is_empty() && definition.credential_in.is_empty() {
        let remedy = "name the header or variable that gets it in credential_in";
        return invalid("credential has no effect without credential_in", remedy);
    }
    if let Some((name, _)) = secrets.values.iter().find(|(_, value)| value.is_empty()) {
        return invalid(format!("the secret {name} is empty"), "give its value, or remove it");
    }
    for (name, reference) in &definition.secret_references {
        let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_' | b'.');
        if !(1..=128).contains(&reference.len()) || !reference.bytes().all(is_plain) {
            let problem = format!("the reference of {name} is not a name; file: and env: are not read");
            return invalid(
                problem,
                "name a secret that the bridge's operator lists, or store the value as a secret",
            );
        }
    }
    Ok(())
}

/// Returns whether the server gets a secret of this name, from the Host or from its bridge.
pub(crate) fn supplies(definition: &v1::ServerDefinition, secrets: &Secrets, name: &str) -> bool {
    secrets.has(name) || definition.secret_references.contains_key(name)
}

/// Refuses a plain header or variable (`what`) that holds a secret, or that expects one to be filled in.
pub(crate) fn check_plain(
    what: &str,
    plain: &HashMap<String, String>,
    definition: &v1::ServerDefinition,
    secrets: &Secrets,
) -> Result<(), Error> {
    for (name, value) in plain {
        let remedy = format!("give its whole value as the secret {name}");
        if is_secret(name, value) {
            return invalid(format!("the {what} {name} looks like a secret, and could be read back"), remedy);
        }
        let is_meant = |used: &str| supplies(definition, secrets, used) || is_secret(name, used);
        if let Some(used) = placeholders(value).find(|used| is_meant(used)) {
            let problem =
                format!("${{{used}}} is replaced only in a URL or an argument, not in the {what} {name}");
            return invalid(problem, remedy);
        }
    }
    Ok(())
}

/// Refuses a header or variable (`what`) that has two values.
pub(crate) fn check_distinct(what: &str, names: impl Iterator<Item = String>) -> Result<(), Error> {
    let mut seen = BTreeSet::new();
    for name in names {
        if let Some(name) = seen.replace(name) {
            let remedy = "give it once: as a plain value, a secret or a reference. Remove a stored secret to replace it";
            return invalid(format!("the {what} {name} is given twice"), remedy);
        }
    }
    Ok(())
}
