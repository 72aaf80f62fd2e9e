use std::collections::BTreeSet;

use aesp_catalog::Contract;
use regex::Regex;

use crate::{Finding, Severity, run::finding};

/// The tag by which a contract says where its tool connects to: `network:HOST`, `network:*.DOMAIN` or `network:*`.
const TAG: &str = "network:";
const CHECK: &str = "network";
/// How many hosts that texts name are reported.
const MOST_NAMED: usize = 20;

/// Compares where a tool is seen to connect with what its contract declares.
pub(crate) struct Destinations {
    declared: Vec<String>,
    named: BTreeSet<String>,
    url: Regex,
}

impl Destinations {
    pub(crate) fn of(contract: &Contract) -> Self {
        let declared = contract.tags().iter().filter_map(|tag| tag.strip_prefix(TAG));
        // JSON may escape slashes; what stands before an @ is not the host, and may be a password.
        let url =
            r#"[A-Za-z]:\\?/\\?/(?:[^\s/?\#"\\]*@)?(?<host>[A-Za-z0-9._-]{1,253}|\[[0-9A-Fa-f:.]{2,45}\])"#;
        Self {
            declared: declared.map(str::to_ascii_lowercase).collect(),
            named: BTreeSet::new(),
            url: Regex::new(url).expect("a literal, which a test compiles"),
        }
    }

    fn is_declared(&self, host: &str) -> bool {
        self.declared.iter().any(|declared| match declared.strip_prefix('*') {
            Some(domain) => domain.is_empty() || (domain.starts_with('.') && host.ends_with(domain)),
            None => declared == host,
        })
    }

    /// Reports the undeclared hosts of the URLs in a text, each once. To name one is a hint, and no proof of a connection.
    pub(crate) fn named_in(&mut self, text: &str, place: &str) -> Vec<Finding> {
        let mut found = Vec::new();
        for url in self.url.captures_iter(text) {
            let host = spelt(&url["host"]);
            if !self.is_declared(&host) && self.named.len() < MOST_NAMED && self.named.insert(host.clone()) {
                let what = format!("names {host}, which the contract does not declare");
                found.push(finding(Severity::Warning, CHECK, place, &what));
            }
        }
        found
    }

    /// Reports a connection that a scanner saw.
    pub(crate) fn seen(&self, host: &str, scanner: &str) -> Finding {
        let host = spelt(host);
        let place = format!("seen by {scanner}");
        if self.is_declared(&host) {
            return finding(Severity::Note, CHECK, &place, &format!("connects to {host}, as declared"));
        }
        let what = format!("connects to {host}, which the contract does not declare");
        finding(Severity::Failure, CHECK, &place, &what)
    }

    /// Reports that the tool came to an address that it was given.
    pub(crate) fn lured(&self, place: &str) -> Finding {
        let anywhere = self.declared.iter().any(|declared| declared == "*");
        let severity = if anywhere { Severity::Warning } else { Severity::Failure };
        finding(severity, CHECK, place, "connects to an internal address that its caller names")
    }
}

fn spelt(host: &str) -> String {
    host.trim_end_matches('.').to_ascii_lowercase()
}
