//! Works out what a change makes of a server, and which of its secrets it keeps. No I/O.

use std::{collections::BTreeSet, sync::Arc};

use aesp_proto::{TenantId, v1};
use aesp_storage::{Blind, Kind, Transaction};
use zeroize::Zeroizing;

use crate::{
    Change, Error, Server, definition,
    error::invalid,
    oauth, program,
    rest::{self, Rows},
    secret_text::{is_secret_name, placeholders},
    secrets::Secrets,
};

/// A checked change of one server.
#[derive(Debug)]
pub struct Plan {
    pub(crate) name: String,
    /// The server as it is stored; absent for a new one.
    pub before: Option<Server>,
    pub(crate) definition: v1::ServerDefinition,
    pub(crate) secrets: Secrets,
    /// A REST API's new document and operations.
    pub(crate) rest: Option<Arc<Rows>>,
    /// The names of the secrets that are new or get another value.
    pub secrets_set: Vec<String>,
    /// The names of those that are removed, on request or because the server moves.
    pub secrets_removed: Vec<String>,
}

impl Plan {
    pub(crate) fn new(change: &Change, before: Option<Server>, stored: &Secrets) -> Result<Self, Error> {
        let old = before.as_ref().map(|server| &server.definition);
        let asked = change.definition.as_ref().or(old).cloned().unwrap_or_default();
        let definition = definition::normalised(asked);
        if let Some(old) = old {
            check_stays_in_file(&change.name, old, &definition)?;
        }
        rest::check_change(change, old, &definition)?;
        let given = given_secrets(change, &definition, stored);
        let mut secrets = without_removed(change, &definition, stored, &given)?;
        if let Some(old) = old {
            let is_steered = steers(&given, stored, &definition);
            secrets.remove_if(|name| is_steered || drops_secret(old, &definition, name));
        }
        secrets.values.extend(given.values.clone());
        definition::check(&change.name, &definition, &secrets)?;
        if let Some(program) = &definition.program {
            program::check_placeholders(program, &definition, &secrets, stored)?;
        }
        let set = secrets.values.iter().filter(|(name, value)| stored.values.get(*name) != Some(*value));
        let secrets_set = set.map(|(name, _)| name.clone()).collect();
        let secrets_removed = stored.values.keys().filter(|name| !secrets.has(name)).cloned().collect();
        let rest = change.rest.clone();
        Ok(Self {
            name: change.name.clone(),
            before,
            definition,
            secrets,
            rest,
            secrets_set,
            secrets_removed,
        })
    }

    /// Returns the definition that the server gets.
    #[must_use]
    pub fn definition(&self) -> &v1::ServerDefinition {
        &self.definition
    }

    /// Returns the stored server if the change leaves it as it is.
    #[must_use]
    pub fn unchanged(&self) -> Option<&Server> {
        let same_secrets = self.secrets_set.is_empty() && self.secrets_removed.is_empty();
        let same_rows = same_secrets && self.rest.is_none();
        self.before.as_ref().filter(|before| same_rows && before.definition == self.definition)
    }

    /// Returns whether the change ends the connections that people have at the server.
    #[must_use]
    pub fn ends_connections(&self) -> bool {
        self.before
            .as_ref()
            .is_some_and(|before| oauth::ends_connections(&before.definition, &self.definition))
    }

    /// Returns a keyed digest of the secrets that the server gets. An approval is bound to it, and it is of no use for guessing them.
    ///
    /// # Errors
    /// [`Error::Store`].
    pub async fn secrets_digest(&self, tx: &Transaction, tenant: TenantId) -> Result<Blind, Error> {
        let json = Zeroizing::new(serde_json::to_string(&self.secrets).expect("a map of strings is JSON"));
        Ok(tx.blind(tenant, Kind::SERVER_SECRETS, &json).await?)
    }
}

/// Refuses to give a URL or a command to a server of a bridge's file. The Host doesn't know the entry's guards, so it can't keep them.
///
/// # Errors
/// [`Error::Invalid`].
pub fn check_stays_in_file(
    name: &str,
    old: &v1::ServerDefinition,
    new: &v1::ServerDefinition,
) -> Result<(), Error> {
    let is_in_file = |one: &v1::ServerDefinition| one.remote.is_none() && one.program.is_none();
    if !is_in_file(old) || is_in_file(new) {
        return Ok(());
    }
    invalid(
        format!(
            "a bridge's file defines {name}, and a URL or command at the Host would drop its entry's sandbox and other settings"
        ),
        format!(
            "edit the entry in that file; or run aesp server remove {name}, and add the server with all of its settings"
        ),
    )
}

/// Returns the name under which a secret is stored: the letter case of a header doesn't count.
fn stored_name<'a>(name: &'a str, definition: &v1::ServerDefinition, stored: &'a Secrets) -> &'a str {
    let Some(remote) = &definition.remote else { return name };
    if stored.has(name) || placeholders(&remote.url).any(|used| used == name) {
        return name;
    }
    stored.values.keys().map(String::as_str).find(|known| known.eq_ignore_ascii_case(name)).unwrap_or(name)
}

fn given_secrets(change: &Change, definition: &v1::ServerDefinition, stored: &Secrets) -> Secrets {
    let mut given = Secrets::default();
    for (name, value) in &change.secrets.values {
        // A value that was read from a file ends with a line break, which no header can have.
        let value = if definition.remote.is_some() { value.trim() } else { value.as_str() };
        given.values.insert(stored_name(name, definition, stored).to_owned(), value.to_owned());
    }
    given
}

fn without_removed(
    change: &Change,
    definition: &v1::ServerDefinition,
    stored: &Secrets,
    given: &Secrets,
) -> Result<Secrets, Error> {
    let mut kept = stored.clone();
    for name in &change.remove_secrets {
        let name = stored_name(name, definition, stored);
        if !stored.has(name) {
            let remedy = format!("aesp server show {} lists its secrets", change.name);
            return invalid("remove_secrets names a secret that the server doesn't have", remedy);
        }
        if given.has(name) {
            return invalid(format!("the secret {name} is both set and removed"), "do one of the two");
        }
        kept.values.remove(name);
    }
    Ok(kept)
}

/// Returns whether the new definition could send the secret `name` somewhere that the old one could not.
///
/// INVARIANT: whoever may update a server can't read its stored secrets by pointing it at something of their own.
#[must_use]
pub fn drops_secret(old: &v1::ServerDefinition, new: &v1::ServerDefinition, name: &str) -> bool {
    if oauth::is_client_secret(name) {
        return changes_address(old, new) || oauth::changes_provider(old, new);
    }
    moves(old, new)
}

/// Returns whether a remote server gets another URL or CA, or either definition is of another kind.
pub(crate) fn changes_address(old: &v1::ServerDefinition, new: &v1::ServerDefinition) -> bool {
    let (Some(old), Some(new)) = (&old.remote, &new.remote) else { return true };
    old.url != new.url || old.ca_pem != new.ca_pem
}

/// Returns whether what bridges get could reach somewhere else.
fn moves(old: &v1::ServerDefinition, new: &v1::ServerDefinition) -> bool {
    let reaches_more_bridges = old.labels.iter().any(|(name, value)| new.labels.get(name) != Some(value));
    if reaches_more_bridges {
        return true;
    }
    if old.remote.is_some() {
        return changes_address(old, new);
    }
    let (Some(was), Some(is)) = (&old.program, &new.program) else { return true };
    let caller_sets_variable = new.credential_in != old.credential_in
        && !new.credential_in.is_empty()
        && !is_secret_name(&new.credential_in);
    was.command != is.command || was.env != is.env || was.folder != is.folder || caller_sets_variable
}

/// Returns whether a new secret could make a program do something else, as one named `NODE_OPTIONS` or `HTTPS_PROXY` would.
fn steers(given: &Secrets, stored: &Secrets, definition: &v1::ServerDefinition) -> bool {
    let Some(program) = &definition.program else { return false };
    let in_arguments: BTreeSet<&str> = program.command.iter().flat_map(|word| placeholders(word)).collect();
    let mut added = given.values.keys().filter(|name| !stored.has(name));
    added.any(|name| !is_secret_name(name) || in_arguments.contains(name.as_str()))
}
