use std::{collections::BTreeMap, path::PathBuf};

use super::InvalidUrl;

pub(super) const SET_SCHEMA: &str = "remove it, and name the schema in store.postgres.schema";

const KNOWN: [&str; 30] = [
    "application_name",
    "channel_binding",
    "client_encoding",
    "connect_timeout",
    "dbname",
    "fallback_application_name",
    "gssencmode",
    "host",
    "hostaddr",
    "keepalives",
    "keepalives_count",
    "keepalives_idle",
    "keepalives_interval",
    "load_balance_hosts",
    "options",
    "password",
    "port",
    "ssl",
    "ssl_min_protocol_version",
    "sslcert",
    "sslcompression",
    "sslkey",
    "sslmode",
    "sslnegotiation",
    "sslrootcert",
    "sslsni",
    // A label that Supabase's integrations append. It configures nothing.
    "supa",
    "target_session_attrs",
    "tcp_user_timeout",
    "user",
];

/// Returns the name, if it is that of a supported parameter.
pub(super) fn known(name: &str) -> Option<&'static str> {
    KNOWN.into_iter().find(|known| *known == name)
}

/// Returns why a parameter is refused. `may_repeat` is false if its name may be a piece of a password.
pub(super) fn refusal(name: &str, may_repeat: bool) -> InvalidUrl {
    let remedy = match name {
        "pgbouncer" => "it marks a pooler in transaction mode, so use the direct or the session-mode URL",
        "schema" | "search_path" | "currentSchema" => SET_SCHEMA,
        "passfile" => "name the password's file in store.postgres.password",
        "service" => "put the service's settings into the URL",
        "sslcrl" | "sslcrldir" => "the server's certificate is not checked for revocation, so remove it",
        "sslpassword" => "use a key file that is not encrypted",
        "require_auth" => "channel_binding=require demands SCRAM",
        _ if !may_repeat => {
            return InvalidUrl::new(
                "it has an unknown parameter: remove it, or percent-encode the special characters of the password",
            );
        }
        _ => {
            let hint = match aesp_proto::nearest(name, &KNOWN) {
                Some(meant) => format!("did you mean {meant}?"),
                None => "remove it".to_owned(),
            };
            let name = aesp_proto::printable_line(name);
            return InvalidUrl::new(format!("the parameter {name} is not supported: {hint}"));
        }
    };
    InvalidUrl::new(format!("the parameter {name} is not supported: {remedy}"))
}

/// A URL's parts under libpq's key words, percent-decoded. No value is empty.
#[derive(Clone, Default, PartialEq, Eq)]
pub(super) struct Parameters(BTreeMap<&'static str, String>);

impl Parameters {
    /// Sets a parameter. As in libpq, the last value wins and an empty one stands for the default.
    pub(super) fn set(&mut self, name: &'static str, value: String) {
        if value.is_empty() {
            self.0.remove(name);
        } else {
            self.0.insert(name, value);
        }
    }

    pub(super) fn take(&mut self, name: &str) -> Option<String> {
        self.0.remove(name)
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = (&'static str, &str)> {
        self.0.iter().map(|(name, value)| (*name, value.as_str()))
    }

    pub(super) fn file(&self, name: &str) -> Option<PathBuf> {
        match self.get(name)? {
            "system" if name == "sslrootcert" => None,
            path => Some(path.into()),
        }
    }

    /// Returns which of the allowed values a parameter has, whatever its letter case.
    pub(super) fn choice(
        &self,
        name: &str,
        allowed: &[&'static str],
    ) -> Result<Option<&'static str>, InvalidUrl> {
        let Some(value) = self.get(name) else { return Ok(None) };
        match allowed.iter().copied().find(|one| one.eq_ignore_ascii_case(value)) {
            Some(one) => Ok(Some(one)),
            None => Err(InvalidUrl::new(format!("{name} must be one of {}", allowed.join(", ")))),
        }
    }

    /// Returns a parameter's number. Zero stands for the default.
    pub(super) fn number(&self, name: &str, max: u32) -> Result<Option<u32>, InvalidUrl> {
        match self.get(name).map(str::parse::<u32>) {
            None | Some(Ok(0)) => Ok(None),
            Some(Ok(number)) if number <= max => Ok(Some(number)),
            Some(_) => Err(InvalidUrl::new(format!("{name} must be a number from 0 to {max}"))),
        }
    }
}
