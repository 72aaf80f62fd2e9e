//! Errors as the user sees them, with exit codes.

use std::io::{self, Write};

use aesp_proto::{Error, chain, printable, v1};
use serde_json::{Value, json};
use tonic::{Code, Status};

use super::console::Format;

/// Exit codes of sysexits.h where they fit, 1 for a refusal.
const REFUSED: u8 = 1;
const USAGE: u8 = 64;
const UNAVAILABLE: u8 = 69;
const PERMISSION: u8 = 77;

/// What to do about a node that doesn't answer.
pub const REACH_NODE: &str = "check --endpoint and that the node is up: aesp config show";

/// Why a command failed: what happened, a code, what to do next.
#[derive(Debug)]
pub struct Failure {
    message: String,
    code: String,
    next: Option<String>,
    /// The id of the policy decision that refused.
    decision: Option<String>,
    /// The parts of the command that were refused, for JSON. A table shows them as notes.
    refused: Vec<Value>,
    exit: u8,
}

impl Failure {
    /// The command was given something that can't be right.
    pub fn usage(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            code: "USAGE".into(),
            next: Some(next.into()),
            decision: None,
            refused: Vec::new(),
            exit: USAGE,
        }
    }

    /// Something on this machine went wrong.
    pub fn local(message: impl Into<String>, next: impl Into<String>) -> Self {
        Self {
            message: message.into(),
            code: "FAILED".into(),
            next: Some(next.into()),
            decision: None,
            refused: Vec::new(),
            exit: REFUSED,
        }
    }

    /// Standard output can't be written. A reader that has left, as in `aesp … | head`, ends the command without a report.
    pub fn of_output(error: io::Error) -> Self {
        let exit = if error.kind() == io::ErrorKind::BrokenPipe { 0 } else { REFUSED };
        Self { exit, ..error.into() }
    }

    /// Names the file or object that the failure is about.
    pub fn about(self, subject: impl std::fmt::Display) -> Self {
        Self { message: format!("{subject}: {}", self.message), ..self }
    }

    /// Adds the refused servers or tools, each with its reason.
    #[must_use]
    pub fn with_refusals(self, refusals: &[v1::ImportRefusal]) -> Self {
        let refused = refusals.iter().map(|one| json!({ "name": one.name, "reason": one.reason })).collect();
        Self { refused, ..self }
    }

    /// Adds a likely cause to the message.
    pub(crate) fn because(self, cause: &str) -> Self {
        Self { message: format!("{}; {cause}", self.message), ..self }
    }

    /// Replaces what to do about it.
    pub fn with_next(self, next: &str) -> Self {
        Self { next: Some(next.to_owned()), ..self }
    }

    /// Returns whether the Host did not accept the credentials.
    pub(crate) fn is_unauthenticated(&self) -> bool {
        use aesp_proto::ErrorCode::{ComplianceViolation, RetentionPolicyViolation, SecurityThreatDetected};
        let controls = [ComplianceViolation, RetentionPolicyViolation, SecurityThreatDetected];
        self.exit == PERMISSION && !self.is_denial() && !controls.into_iter().any(|code| self.has_code(code))
    }

    /// Returns whether the Host refused with this code.
    pub fn has_code(&self, code: aesp_proto::ErrorCode) -> bool {
        self.code == code.as_str_name()
    }

    /// Returns whether the Host refused because the caller lacks a permission.
    pub fn is_denial(&self) -> bool {
        use aesp_proto::ErrorCode::{AuthorizationDenied, InsufficientPermissions, PermissionDenied};
        [PermissionDenied, AuthorizationDenied, InsufficientPermissions]
            .into_iter()
            .any(|code| self.has_code(code))
    }

    /// Converts the Host's refusal of a request that was made from a file, and names the file if the request was invalid.
    pub fn of_upload(status: Status, file: &std::path::Path) -> Self {
        if status.code() == Code::InvalidArgument {
            Self::from(status).about(file.display())
        } else {
            status.into()
        }
    }

    /// Returns what happened.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Returns what to do about it.
    pub fn next(&self) -> Option<&str> {
        self.next.as_deref()
    }

    /// Returns whether a login, a permission or the Host itself is missing.
    pub fn is_refused_or_unavailable(&self) -> bool {
        matches!(self.exit, PERMISSION | UNAVAILABLE)
    }

    /// Returns the process's exit code.
    pub fn exit_code(&self) -> u8 {
        self.exit
    }

    /// Prints the failure to standard error, in the output format.
    pub fn report(&self, format: Format) {
        let text = match format {
            _ if self.exit == 0 => return,
            Format::Json => {
                let mut error = json!({ "message": self.message, "code": self.code, "next": self.next });
                if let Some(decision) = &self.decision {
                    error["decision_id"] = decision.as_str().into();
                }
                if !self.refused.is_empty() {
                    error["refused"] = self.refused.clone().into();
                }
                json!({ "error": error }).to_string()
            }
            Format::Table => {
                let decision =
                    self.decision.as_deref().map(|id| format!(", decision {id}")).unwrap_or_default();
                let next = self.next.as_deref().map(|next| format!("\nnext:  {next}")).unwrap_or_default();
                format!("error: {}\ncode:  {}{decision}{next}", self.message, self.code)
            }
        };
        // Without standard error there is nowhere left to report to.
        drop(writeln!(io::stderr().lock(), "{}", printable(&text)));
    }
}

impl From<Error> for Failure {
    fn from(error: Error) -> Self {
        let code = error.code().as_str_name().to_owned();
        let message = error.message().to_owned();
        let decision = error.decision_id().map(str::to_owned);
        let wait = error.retry_delay().map(|delay| format!("try again in {} ms", delay.as_millis()));
        let next = remedy(&error).map(str::to_owned).or(wait);
        let (exit, usual) = match Status::from(error).code() {
            Code::Unauthenticated => {
                (PERMISSION, Some("log in: aesp login, or give --token or AESP_API_KEY"))
            }
            Code::PermissionDenied => (PERMISSION, Some("ask an administrator for a role that allows it")),
            Code::Unavailable if code == "TRANSPORT_ERROR" => (UNAVAILABLE, Some(REACH_NODE)),
            // The node itself has said so.
            Code::Unavailable => {
                (UNAVAILABLE, Some("read the node's log, and find what it lacks: aesp doctor"))
            }
            _ if code == "CONFIGURATION_ERROR" => (USAGE, None),
            _ => (REFUSED, None),
        };
        Self {
            message,
            code,
            next: next.or_else(|| usual.map(str::to_owned)),
            decision,
            refused: Vec::new(),
            exit,
        }
    }
}

/// Returns the Host's remedy, unless that is a command which fails in the same way: without its keys a node authenticates nobody.
fn remedy(error: &Error) -> Option<&str> {
    let remedy = error.remediation()?;
    if error.message().starts_with("the key provider does not return the keys") {
        return Some(
            "restore the node's access to its key provider, whose answer is in the node's log, then: aesp doctor",
        );
    }
    Some(remedy)
}

impl From<Status> for Failure {
    fn from(status: Status) -> Self {
        Error::from_status(&status).into()
    }
}

impl From<aesp_node_config::Error> for Failure {
    fn from(error: aesp_node_config::Error) -> Self {
        let next = "correct it, then: aesp config check".to_owned();
        Self {
            message: chain(&error),
            code: "CONFIGURATION_ERROR".into(),
            next: Some(next),
            decision: None,
            refused: Vec::new(),
            exit: USAGE,
        }
    }
}

impl From<aesp_node_tls::Error> for Failure {
    fn from(error: aesp_node_tls::Error) -> Self {
        let next =
            "correct the [tls] section or the file; aesp init makes a development authority".to_owned();
        Self {
            message: chain(&error),
            code: "CONFIGURATION_ERROR".into(),
            next: Some(next),
            decision: None,
            refused: Vec::new(),
            exit: USAGE,
        }
    }
}

impl From<aesp_node_ops::cluster::Error> for Failure {
    fn from(error: aesp_node_ops::cluster::Error) -> Self {
        let next = "correct the [cluster] section or the file; aesp config default explains both".to_owned();
        Self {
            message: chain(&error),
            code: "CONFIGURATION_ERROR".into(),
            next: Some(next),
            decision: None,
            refused: Vec::new(),
            exit: USAGE,
        }
    }
}

impl From<aesp_backup::ops::Error> for Failure {
    fn from(error: aesp_backup::ops::Error) -> Self {
        use aesp_backup::ops::Error as Backup;
        let next = match &error {
            Backup::Store(store) | Backup::Archive(aesp_backup::Error::Store(store)) => {
                Some(store_remedy(store))
            }
            other => other.next().map(str::to_owned),
        };
        let code = error.code();
        let exit = match code {
            aesp_proto::ErrorCode::ConfigurationError => USAGE,
            aesp_proto::ErrorCode::ServiceUnavailable => UNAVAILABLE,
            _ => REFUSED,
        };
        Self {
            message: chain(&error),
            code: code.as_str_name().into(),
            next,
            decision: None,
            refused: Vec::new(),
            exit,
        }
    }
}

impl From<aesp_backup::logical::Error> for Failure {
    fn from(error: aesp_backup::logical::Error) -> Self {
        use aesp_backup::logical::Error as Export;
        let next = match &error {
            Export::Store(store) => store_remedy(store),
            Export::NewerFormat { .. } => "use the release that wrote it, or a newer one".into(),
            Export::OtherKey { .. } => {
                "configure that key, or export again with --for-key of this store's".into()
            }
            Export::NotEmpty => "name another store in store.path; remove a partial import first".into(),
            Export::OneTenant(tenant) => format!("stop the nodes, and name it: --tenant {tenant}"),
            Export::WholeStore => "leave --tenant out, and name an empty store in store.path".into(),
            Export::TenantExists(_) => {
                "a tenant id can't be reused, even after deletion: import into another cluster".into()
            }
            Export::Adopt(error) if error.code() == aesp_proto::ErrorCode::StateConflict => {
                "give it another name: --rename".into()
            }
            Export::RestoreEpoch(aesp_backup::restore_epoch::Error::Serving) => {
                "stop all nodes of this store first".into()
            }
            Export::RestoreEpoch(aesp_backup::restore_epoch::Error::Arriving { tenant }) => {
                format!("aesp store import --tenant {tenant} -f the same file")
            }
            Export::Changed => "stop the nodes, or export a restored copy".into(),
            Export::RestoreEpoch(_) => "remove the store and import again".into(),
            _ => "copy the file again, or export again".into(),
        };
        let exit =
            if matches!(error.code(), aesp_proto::ErrorCode::ConfigurationError) { USAGE } else { REFUSED };
        Self {
            message: chain(&error),
            code: error.code().as_str_name().into(),
            next: Some(next),
            decision: None,
            refused: Vec::new(),
            exit,
        }
    }
}

impl From<io::Error> for Failure {
    fn from(error: io::Error) -> Self {
        Self {
            message: error.to_string(),
            code: "FAILED".into(),
            next: None,
            decision: None,
            refused: Vec::new(),
            exit: REFUSED,
        }
    }
}

/// What an operator does about a store that can't be used.
fn store_remedy(error: &aesp_storage::Error) -> String {
    use aesp_storage::Error as Store;
    match error {
        Store::Damaged { remedy, .. } => remedy.clone(),
        Store::WrongMasterKey => {
            "name in [keys] the master key that the store was created with: its provider, location and name".into()
        }
        Store::KeyProvider(text) if text.starts_with("master key file") => {
            "name in keys.master_key_file the file that aesp init made, mode 0600".into()
        }
        Store::KeyProvider(_) => "correct the [keys] section or what the message names; docs/operations/keys.md explains both".into(),
        Store::KeyProviderUnavailable(_) => {
            "check that the key manager runs, is unsealed and can be reached from here, then start the node again".into()
        }
        Store::KeyProviderThrottled { .. } => "try again later; if it lasts, raise the key manager's rate limit".into(),
        Store::KeyProviderDenied(_) => {
            "give the node a login that is valid and may use the key; docs/operations/keys.md lists the permissions it needs".into()
        }
        Store::MasterKeyGone(_) => {
            "bring that version of the master key back in the key manager (in transit: lower min_decryption_version); \
             without it the store can't be read"
                .into()
        }
        Store::Full => "make room on the store's disk, or on LMDB raise store.map_size_gib".into(),
        Store::CommitUnknown => {
            "check the store's server, and on PostgreSQL its synchronous standbys; the change may have been made".into()
        }
        // The text of what can't be reached ends with what to do.
        Store::Unavailable(reason) if reason.contains("FoundationDB") => {
            "do what the message says; docs/operations/foundationdb.md explains each setting of store.fdb".into()
        }
        Store::Unavailable(reason) if reason.contains("PostgreSQL") => {
            "do what the message says; docs/operations/postgresql.md explains the URL and the server's settings".into()
        }
        _ => "check store.path, and that nothing else holds the store: aesp config show".into(),
    }
}

/// What an operator does about a cluster that does not take a node.
fn join_remedy(error: &aesp_cluster::JoinError) -> String {
    use aesp_cluster::JoinError as Join;
    match error {
        Join::Store(error) => store_remedy(error),
        Join::ClockSkewed { .. } => "synchronise the clock, then start the node again".into(),
        _ => "see who uses the store: aesp cluster status; correct node.name, [cluster] or store.path".into(),
    }
}

impl From<anyhow::Error> for Failure {
    fn from(error: anyhow::Error) -> Self {
        if let Some(store) = error.downcast_ref::<aesp_storage::Error>() {
            let next = Some(store_remedy(store));
            return Self {
                message: format!("{error:#}"),
                code: "STORE_UNUSABLE".into(),
                next,
                decision: None,
                refused: Vec::new(),
                exit: REFUSED,
            };
        }
        if let Some(join) = error.downcast_ref::<aesp_cluster::JoinError>() {
            let code = join.code().as_str_name().to_owned();
            return Self {
                message: format!("{error:#}"),
                code,
                next: Some(join_remedy(join)),
                decision: None,
                refused: Vec::new(),
                exit: REFUSED,
            };
        }
        let error = match error.downcast::<aesp_node_tls::Error>() {
            Ok(tls) => return tls.into(),
            Err(other) => other,
        };
        let error = match error.downcast::<aesp_node_ops::cluster::Error>() {
            Ok(cluster) => return cluster.into(),
            Err(other) => other,
        };
        match error.downcast::<Error>() {
            Ok(refusal) => refusal.into(),
            Err(other) => Self {
                message: format!("{other:#}"),
                code: "FAILED".into(),
                next: None,
                decision: None,
                refused: Vec::new(),
                exit: REFUSED,
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_node_that_does_not_answer_is_looked_for_elsewhere() {
        use aesp_proto::ErrorCode::{ServiceUnavailable, TransportError};
        assert_eq!(Failure::from(Error::new(TransportError, "refused")).next(), Some(REACH_NODE));
        assert_ne!(Failure::from(Error::new(ServiceUnavailable, "no store")).next(), Some(REACH_NODE));
    }

    #[test]
    fn a_refusing_key_provider_gets_a_remedy_that_needs_no_keys() {
        let refusal = Error::from(aesp_storage::Error::KeyProviderDenied("permission denied".into()));
        let failure = Failure::from(refusal);
        assert!(failure.next().unwrap().ends_with("then: aesp doctor"), "{:?}", failure.next());
    }
}
