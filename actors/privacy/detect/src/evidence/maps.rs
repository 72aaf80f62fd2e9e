//! Judges the entries of a map whose key is a plural, such as `passwords`. Their own keys say whose each value is, and not what.
//!
//! A secret's singular key has entries too, if they look random: `db_password: {staging: …}`, `DB_PASSWORD_ROOT`.

use std::sync::Arc;

use aesp_data_types::{
    keys::{Key, Keys},
    rule::{Rule, is_among},
};
use aesp_decode::json::Leaf;
use aesp_records::Form;
use aesp_scan::{Basis, Scan, rule_names};
use aesp_values::{key_words::words, plausible, source_code};

use super::{Evidence, scope::Scope};

/// A key that ends with one of these describes an entry, or configures the map.
#[rustfmt::skip]
const SETTINGS: [&str; 66] = [
    "name", "names", "id", "ids", "uid", "uuid", "label", "title", "description", "type", "kind", "status", "version", "created", "updated",
    "expires", "expire", "expiry", "at", "date", "time", "timeout", "ttl", "throttle", "count", "total", "length", "size", "min", "max",
    "cost", "rounds", "iterations", "algorithm", "encoder", "hasher", "policy", "pattern", "regex", "format", "mode", "provider", "driver",
    "table", "file", "path", "dir", "url", "uri", "host", "region", "endpoint", "source", "target", "environment", "namespace", "ref",
    "scope", "scopes", "model", "prefix", "fingerprint", "etag", "username", "owner", "by",
];
/// These name an entry among passwords, and a part of one among other credentials.
const ACCOUNTS: [&str; 4] = ["user", "login", "account", "project"];

/// The singular keys that can have entries end with one of these. In lower case, a `token` has too many meanings.
const SINGULARS: [&str; 5] = ["password", "passwd", "pwd", "secret", "key"];
/// Beside the settings, these say how one secret is kept or sent.
#[rustfmt::skip]
const HANDLING: [&str; 15] = [
    "encryption",
    "encoding",
    "algo",
    "alg",
    "scheme",
    "method",
    "header",
    "field",
    "env",
    "var",
    "key",
    "hint", "manager", "store", "backend",
];

/// The map around a member.
#[derive(Clone, Copy, Default)]
pub(super) struct Map<'d> {
    /// Empty outside a map.
    rules: &'d [Arc<Rule>],
    /// How many containers down the member is. The map itself has 0.
    depth: u32,
    is_singular: bool,
}

impl<'d> Map<'d> {
    /// Returns the map that a container is, if it is one.
    pub(super) fn of(keys: &'d Keys, key: Key<'d>, name: &str) -> Option<Self> {
        Self::of_plural(key, name).or_else(|| Self::of_singular(|| key, name)).or_else(|| {
            // `[passwords.staging]`
            let outer = &name[..name.bytes().rposition(|byte| byte == b'.')?];
            Self::of_plural(keys.read(outer.as_bytes()), outer)
        })
    }

    /// Returns the map of which a variable is an entry: `PASSWORDS__ADMIN`.
    pub(super) fn of_variable(keys: &'d Keys, name: &str) -> Option<Self> {
        let plural = || {
            let outer = &name[..name.as_bytes().windows(2).rposition(|pair| pair == b"__")?];
            Self::of_plural(keys.read(outer.as_bytes()), outer)
        };
        let outer = name.rsplit_once('_')?.0;
        let outer = outer.strip_suffix("_FOR").or(outer.strip_suffix("_for")).unwrap_or(outer);
        plural().or_else(|| Self::of_singular(|| keys.read(outer.as_bytes()), outer)).map(Self::below)
    }

    fn of_singular(key: impl FnOnce() -> Key<'d>, name: &str) -> Option<Self> {
        let ends_with = |word: &&str| {
            name.as_bytes()[name.len().saturating_sub(word.len())..].eq_ignore_ascii_case(word.as_bytes())
        };
        if !SINGULARS.iter().any(ends_with) && !name.ends_with("TOKEN") {
            return None;
        }
        let rules = key().rules;
        rules.first()?.data_type.is_secret().then_some(Self { rules, depth: 0, is_singular: true })
    }

    /// Enters a map. A plural one around it reaches further than a singular one.
    pub(super) fn enter(&mut self, inner: Self) {
        if !inner.is_singular || !self.is_some() || self.is_singular {
            *self = inner;
        }
    }

    fn of_plural(key: Key<'d>, name: &str) -> Option<Self> {
        let rule = key.rules.first()?;
        let is_plural = name.ends_with(['s', 'S']) && !name.ends_with("ss") && !name.ends_with("SS");
        let has_entries = rule.data_type.is_secret()
            || matches!(rule.row.name, "PHONE_NUMBER" | "DATE_OF_BIRTH" | "LOCATION");
        (is_plural && has_entries && rule.row.parts.is_none()).then_some(Self {
            rules: key.rules,
            depth: 0,
            is_singular: false,
        })
    }

    #[inline]
    pub(super) fn below(self) -> Self {
        Self { depth: self.depth + 1, ..self }
    }

    #[inline]
    pub(super) fn is_some(self) -> bool {
        !self.rules.is_empty()
    }

    fn has_entry(self, name: &str, value: &str) -> bool {
        let Some(rule) = self.rules.first() else { return false };
        let last = words(name).last().unwrap_or_default();
        let is_direct = self.depth == 1;
        match rule.row.name {
            _ if is_among(&SETTINGS, last) => false,
            _ if self.is_singular => {
                let is_entry = is_direct && !is_among(&HANDLING, last) && !is_among(&ACCOUNTS, last);
                is_entry && value.len() >= 8 && plausible::has_digit(value) && is_random(value)
            }
            "PASSWORD" if is_direct => is_password(value),
            _ if rule.data_type.is_secret() => !is_among(&ACCOUNTS, last) && is_random(value),
            "LOCATION" => is_direct && plausible::has_digit(value) && value.contains(' '),
            "PHONE_NUMBER" => is_direct && plausible::phone(value),
            _ => is_direct,
        }
    }
}

/// Translations keep their messages under `passwords`, and settings their limits.
fn is_password(value: &str) -> bool {
    let is_message = value.contains(' ') && !value.starts_with(char::is_lowercase);
    let is_limit = value.len() < 4 && value.parse::<u16>().is_ok();
    !is_message && !is_limit && (value.is_ascii() || plausible::password_not_word(value))
}

fn is_random(value: &str) -> bool {
    let is_path = value.starts_with(['/', '.', '~']) || value.contains('/');
    let is_date = value.get(.."2000-01-01".len()).is_some_and(plausible::is_date);
    plausible::secret_not_name(value)
        && value.is_ascii()
        && value.contains(char::is_alphabetic)
        && !is_date
        && (!is_path || value.contains(char::is_uppercase))
}

impl<'d> Evidence<'d> {
    /// Adds what the map around a value gives.
    pub(super) fn map_entry(&mut self, scope: &Scope<'d>, leaf: &Leaf<'_>) {
        let name = leaf.name();
        // A secret's own key has judged it already.
        let is_judged = scope.key.rules.iter().any(|rule| rule.data_type.is_secret());
        // Programs keep all kinds of tables under such names, as a lexer does its `tokens`.
        let is_in_table = match leaf.form() {
            Form::Literal => scope.map.depth > 1 || scope.map.is_singular || name.is_empty(),
            Form::Data | Form::Prose => scope.map.depth > 2 && name.is_empty(),
        };
        if is_judged
            || is_in_table
            || !scope.map.has_entry(name, leaf.text)
            || leaf.written.is_some_and(|written| source_code::is_name(name, leaf.text, written.form))
        {
            return;
        }
        let mut scan = Scan::new(&self.detector.rules, leaf.text, &mut self.scratch);
        for rule in scope.map.rules {
            scan.value(rule, 0, leaf.text.len(), Basis::Surroundings);
        }
        for hit in &mut self.scratch {
            hit.rule = rule_names::KEY;
        }
    }
}
