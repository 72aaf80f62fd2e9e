//! The certificate of an erasure: what was done, and what remains.

use aesp_proto::Error;
use aesp_storage::Transaction;
use data_encoding::HEXLOWER;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::{
    Erasure, Linked, SubjectName, erasure::EXPIRY, requests::open_exports, subject::normalised, token_in,
};

/// The format of an erasure certificate.
pub const CERTIFICATE: &str = "aesp-erasure-certificate-v1";

/// How many sessions with unlinked tokens a certificate lists.
const MAX_SESSIONS: usize = 100;

/// What no erasure reaches.
const REMAINS: [(&str, &str); 17] = [
    ("tools", "the data that tools and agents hold"),
    (
        "server_logs",
        "what MCP servers wrote to their standard error, in their bridges' logs and in the last lines that aesp server logs shows",
    ),
    ("sinks", "events that sinks and exports have received"),
    ("backups", "the destroyed keys in earlier backups, until these expire"),
    (
        "unscanned_calls",
        "outcomes and captured content of calls that weren't scanned, or in which no identifier was found",
    ),
    (
        "unlinked_values",
        "tokens of values that weren't in the subject's record or in the answer to a call about the subject alone, or that are also in somebody else's record; \
         these include values in a table row's further lines that nothing marks as such, values that a tool derived from the subject's, such as initials, joined values with a part that the session hadn't \
         hidden for the subject first, and other spellings outside the subject's record in the result that first had the value",
    ),
    (
        "tokens",
        "the text of erased tokens, which stands for a value again if a later call of the same session has that value",
    ),
    (
        "arguments",
        "captured arguments that had no identifier or token of the subject, whatever their result had",
    ),
    (
        "earlier_releases",
        "content that releases before 0.3.0 captured, unless the call named the subject, and tokens that they didn't link to the subject",
    ),
    (
        "contracts",
        "values in the contracts of tools, resources and prompts, such as an address in a resource's URI, and in the contracts' names, which \
         audit events keep; retire such a contract",
    ),
    ("cost_corrections", "what somebody wrote as the reason of a credit or an adjustment"),
    (
        "typed_texts",
        "texts that people typed and that are stored outside the audit log, such as the reasons of legal holds, erasures, approvals and access \
         requests, the notes of incidents, and what was written about a consent",
    ),
    (
        "approvals",
        "values that an agent wrote in clear into a call that needed approval, and the parts of values that approvers were shown for its \
         tokens: an e-mail address's first letter and domain, and the last four characters of other values",
    ),
    (
        "other_identifiers",
        "data that the Host holds only under another identifier of the subject, or another form of a phone number, such as the stored outcome or \
         captured content of a call that had only that identifier; a name is no identifier",
    ),
    (
        "audit_skeleton",
        "the ids, time, type, action and outcome of audit events, and each call's own event without its content",
    ),
    (
        "fingerprints",
        "keyed hashes of masked values, which keep them hidden in a session, until 24 hours after it ends",
    ),
    ("pseudonym", "subject_id in the records of requests, holds, erasures and groups of captured content"),
];
const ACCOUNT_REMAINS: (&str, &str) = (
    "account",
    "the account's record, roles, credentials, sessions and approvals, and captured content about other subjects",
);
const OTHER_SPELLING: (&str, &str) = (
    "other_spelling",
    "data that the Host holds under this phone number's other spelling, with or without (0)",
);
const CAPTURED_CONTENT: (&str, &str) = (
    "captured_content",
    "the tenant captures content, and that of calls without the subject's identifier may name the subject in words that weren't found, \
     as after a result that wasn't masked",
);
const NO_SESSION: (&str, &str) = (
    "no_session",
    "all tokens and outcomes, because no stored session had this identifier; tools may know the subject by another",
);
const EARLIER_ERASURE: (&str, &str) = (
    "earlier_erasure",
    "what an earlier certificate counted as still reversible, and tokens that later calls linked to another of the subject's identifiers; \
     this erasure can't tell any more which these are",
);

/// What an erasure takes from other people.
const SHARED: &str = "other people's values that were in a record with the subject or in the answer to a call about the subject, and \
     outcomes and captured content that were also about others, if there were any; the tools keep their own data";

/// What an erasure did.
#[derive(Clone, Debug)]
pub struct Erased {
    /// As whom the subject was named.
    pub name: SubjectName,
    /// Whether the subject is an account.
    pub is_account: bool,
    /// Whether the Host held more than the records of the subject's requests.
    pub has_data: bool,
    /// Whether it also has data under the phone number's spelling with or without `(0)`.
    pub has_other_spelling: bool,
    /// Whether the tenant captures the content of any tool's calls.
    pub captures_content: bool,
    /// What went beside the subject's keys.
    pub linked: Linked,
    /// Random bytes for the hashes of the name.
    pub salt: [u8; 16],
}

/// Returns what a certificate states. It names the subject by a salted hash, so it shows whom it is about only to those who know the
/// identifier. `keys` is how many of the subject's keys this transaction has destroyed.
///
/// # Errors
/// The store's.
pub async fn certificate(
    tx: &Transaction,
    erasure: &Erasure,
    erased: &Erased,
    keys: usize,
) -> Result<Value, Error> {
    let tenant = erasure.holds.tenant;
    let subject = erasure.holds.subject;
    let mut destroyed = Vec::new();
    for (key, row) in tx.destroyed_subjects(tenant, subject).await? {
        let key_id = HEXLOWER.encode(&key.to_bytes());
        destroyed.push(json!({ "key_id": key_id, "destroyed_at": row.at.rfc3339(), "by": row.by }));
    }
    let result = if erased.has_data {
        "erased"
    } else if destroyed.len() <= keys {
        "nothing_found"
    } else {
        "already_erased"
    };
    let mut remains = serde_json::Map::new();
    // An earlier erasure has taken her from her sessions.
    let is_repeated = destroyed.len() > keys;
    let is_in_no_call = erased.linked.is_in_no_session && erased.linked.capture_keys == 0 && !is_repeated;
    let further = [
        erased.is_account.then_some(ACCOUNT_REMAINS),
        erased.has_other_spelling.then_some(OTHER_SPELLING),
        (erased.captures_content && erased.has_data && !erased.is_account).then_some(CAPTURED_CONTENT),
        is_repeated.then_some(EARLIER_ERASURE),
        (erased.has_data && is_in_no_call && !erased.is_account).then_some(NO_SESSION),
    ];
    for (name, what) in REMAINS.into_iter().chain(further.into_iter().flatten()) {
        remains.insert(name.to_owned(), what.into());
    }
    let salt = HEXLOWER.encode(&erased.salt);
    let mut statement = json!({
        "tenant_id": tenant,
        "subject_id": subject,
        "subject_sha256": salted(&salt, &erased.name.identifier),
        "salt": salt,
        "issued_at": erasure.at.rfc3339(),
        "result": result,
        "destroyed_keys": destroyed,
        "destroyed_capture_keys": erased.linked.capture_keys,
        "removed_token_copies": erased.linked.token_copies,
        "still_reversible": erased.linked.still_reversible,
        "remains": remains,
    });
    if erased.has_data {
        statement["also_erased"] = SHARED.into();
    }
    if !erasure.holds.kept.hold_ids.is_empty() {
        statement["kept_for_holds"] = json!(erasure.holds.kept);
    }
    let sessions = &erased.linked.unlinked_sessions;
    if !sessions.is_empty() {
        let ids = Vec::from_iter(sessions.iter().take(MAX_SESSIONS).map(ToString::to_string));
        statement["unlinked_tokens"] =
            json!({ "expire": EXPIRY, "sessions": sessions.len(), "session_ids": ids });
    }
    let exports = open_exports(tx, tenant, subject).await?;
    if !exports.is_empty() {
        statement["open_export_requests"] = exports.into();
    }
    if let Some(token) = &erased.name.token {
        statement["token_sha256"] = salted(&salt, token).into();
    }
    Ok(statement)
}

/// Returns whether a certificate's statement is about the subject with this identifier, or with the token that named it in the erasure.
#[must_use]
pub fn is_certificate_of(statement: &Value, named: &str) -> bool {
    let Some(salt) = statement["salt"].as_str() else { return statement["subject_id"] == named };
    statement["subject_id"] == named
        || statement["subject_sha256"] == salted(salt, named)
        || statement["subject_sha256"] == salted(salt, &crate::pasted::plain(named))
        || token_in(named).is_some_and(|token| statement["token_sha256"] == salted(salt, &token))
}

fn salted(salt: &str, identifier: &str) -> String {
    HEXLOWER.encode(&Sha256::digest(format!("{salt}{}", normalised(identifier))))
}
