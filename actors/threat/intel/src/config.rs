//! The configuration of one feed.

use std::{path::PathBuf, time::Duration};

use aesp_keys::SecretRef;
use aesp_outbound::Endpoint;
use serde::{Deserialize, Serialize};

/// For a whole document, or one page of a collection.
const TIMEOUT: Duration = Duration::from_secs(120);

/// A source of indicators. The same on every node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct FeedConfig {
    /// Its format.
    pub kind: FeedKind,
    /// Where it is fetched. TAXII: the address of the collection. MISP: that of the feed's folder, or of one document.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub url: Option<String>,
    /// Where it is read, instead of `url`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<PathBuf>,
    /// Which column of a table, or key of JSON records, holds the indicators; absent to infer it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub column: Option<Column>,
    /// The fewest indicators that a refresh may bring; absent to compare with the last good set.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub min_indicators: Option<usize>,
    /// A reference to a bearer token, to MISP's API key, or to the password of `user`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub secret: Option<SecretRef>,
    /// The user, for HTTP Basic authentication.
    pub user: String,
    /// The authorities that the server's certificate must come from, PEM; absent for those of the system.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ca: Option<PathBuf>,
    /// This node's client certificate, PEM, with the chain.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate: Option<PathBuf>,
    /// Its private key, PEM.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_key: Option<PathBuf>,
    /// Whether the server may speak TLS 1.2 as well as 1.3.
    pub tls12: bool,
    /// The time between refreshes.
    pub interval_seconds: u32,
}

/// The format of a feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum FeedKind {
    /// Text with one indicator a line, a table, or JSON records.
    #[default]
    List,
    /// A STIX 2.0 or 2.1 bundle.
    Stix,
    /// A TAXII 2.1 collection.
    Taxii,
    /// A MISP feed, event or search result.
    Misp,
}
aesp_proto::any_case!(FeedKind);

/// A column of a table, or a key of JSON records.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged, expecting = "expected a heading, or a column's number from 1")]
pub enum Column {
    /// Its position, from 1.
    Number(usize),
    /// Its heading or key. Only letters and digits are compared, in any case. A nested key is a dotted path or a JSON pointer.
    Heading(String),
}

impl Default for FeedConfig {
    fn default() -> Self {
        Self {
            kind: FeedKind::List,
            url: None,
            file: None,
            column: None,
            min_indicators: None,
            secret: None,
            user: String::new(),
            ca: None,
            certificate: None,
            certificate_key: None,
            tls12: false,
            interval_seconds: 3_600,
        }
    }
}

impl FeedConfig {
    /// Checks what can be checked without fetching.
    ///
    /// # Errors
    /// The key that is wrong, and what would be right there.
    pub fn check(&self) -> Result<(), (&'static str, &'static str)> {
        let is_file = self.file.is_some();
        let is_column_blank = match &self.column {
            Some(Column::Number(number)) => *number == 0,
            Some(Column::Heading(heading)) => !heading.contains(char::is_alphanumeric),
            None => false,
        };
        let faults = [
            (self.url.is_some() == is_file, "url", "given, or else `file`, but not both"),
            (
                self.url.as_ref().is_some_and(|url| aesp_outbound::operator_url(url).is_none()),
                "url",
                "an `https://` or `http://` address without user",
            ),
            (is_file && self.kind == FeedKind::Taxii, "file", "left out: a TAXII collection needs `url`"),
            (
                self.column.is_some() && self.kind != FeedKind::List,
                "column",
                "left out: only a feed of the kind `list` has columns",
            ),
            (is_column_blank, "column", "a heading, or a column's number from 1"),
            (is_file && self.secret.is_some(), "secret", "left out: a file needs none"),
            (
                !self.user.is_empty() && self.secret.is_none(),
                "secret",
                "a reference to the password of `user`",
            ),
            (
                self.certificate.is_some() != self.certificate_key.is_some(),
                "certificate",
                "given together with `certificate_key`, or both left out",
            ),
            (!(1..=604_800).contains(&self.interval_seconds), "interval_seconds", "from 1 to 604800"),
        ];
        faults.into_iter().find(|fault| fault.0).map_or(Ok(()), |(_, key, expected)| Err((key, expected)))
    }

    pub(super) fn interval(&self) -> Duration {
        Duration::from_secs(self.interval_seconds.into())
    }

    pub(super) fn endpoint(&self, name: &str) -> Option<Endpoint> {
        Some(Endpoint {
            ca: self.ca.clone(),
            certificate: self.certificate.clone(),
            certificate_key: self.certificate_key.clone(),
            tls12: self.tls12,
            ..Endpoint::new(name, self.url.as_ref()?, TIMEOUT)
        })
    }
}
