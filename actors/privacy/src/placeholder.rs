//! Recognises placeholders that come back in a call's arguments, so that they don't overwrite the values that they stand for.
//!
//! Tokens and hashes are known by their shape. `[PASSWORD]` or `****` may as well be ordinary text, so these count only if the Host has
//! given the account one of that form. The account is the scope, because an agent outlives its sessions.

use std::{collections::BTreeSet, sync::LazyLock};

use aesp_detect::{Detector, TOKEN};
use aesp_proto::{Error, PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row, Scan, Transaction, encode};
use futures::future::try_join_all;
use regex::bytes::{Captures, Regex};
use serde::{Deserialize, Serialize};

use crate::{CallData, Privacy, inventory::DAY_MS, rows::ROWS_AT_ONCE};

const KEPT_DAYS: i64 = 30;
const PAGE: usize = 1_000;
/// So many characters after its stars distinguish one partial mask from another.
const TAIL_BYTES: usize = 4;
/// A mask of stars alone has four to eight, and Markdown's emphasis may add six.
const STARS_ALONE: std::ops::RangeInclusive<usize> = 4..=14;

/// A token or a hash, also with its brackets escaped or dropped, or miscopied with up to two digits more or less.
static KEYED: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?<name>[A-Z][A-Z0-9_]*)(?<separator>[_:])[0-9a-f]{14,18}(?-u:\b)"));
static REDACTED: LazyLock<Regex> = LazyLock::new(|| pattern(r"\[(?<name>[A-Z][A-Z0-9_]*)\]"));
static MARKDOWN_ESCAPE: LazyLock<Regex> = LazyLock::new(|| pattern(r"\\+([_*\[\]])"));
static TOKEN_IN_ANY_CASE: LazyLock<Regex> =
    LazyLock::new(|| pattern(r"(?i-u)<(?<name>[a-z][a-z0-9_]*_)(?<digits>[0-9a-f]{16})>"));
static STARS: LazyLock<Regex> = LazyLock::new(|| pattern(r"\*{3,}"));

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the pattern is a constant")
}

/// That an account was given a placeholder of one form.
#[derive(Serialize, Deserialize)]
pub(crate) struct PlaceholderRow {
    pub(crate) last_day: i64,
}

impl Row for PlaceholderRow {
    const KIND: Kind = Kind::PLACEHOLDER;
    type Key = (PrincipalId, Blind);
}

impl PlaceholderRow {
    pub(crate) fn key(data: &CallData, form: &str) -> <Self as Row>::Key {
        (data.scope.account, data.keys.blind(Kind::PLACEHOLDER, form))
    }

    fn is_current(&self, now: Timestamp) -> bool {
        now.0 / DAY_MS <= self.last_day + KEPT_DAYS
    }
}

/// A placeholder in a call's arguments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Placeholder {
    /// A token that wasn't reversed, with the name of its type.
    Token(String),
    /// A mask, as far as it is needed to find it. Its value can't be put back.
    Mask(String),
}

/// Returns the form by which a partial mask is remembered: its first stars, and the characters after them.
pub(crate) fn form_of_partial(mask: &str) -> String {
    let stars = STARS.find(mask.as_bytes()).map_or(0, |stars| stars.end());
    let tail = &mask[stars..];
    format!("***{}", &tail[..tail.len().min(TAIL_BYTES)])
}

/// Returns the forms of all that may be a redaction or a partial mask.
fn possible_forms(json: &[u8], detector: &Detector) -> BTreeSet<String> {
    let mut forms = BTreeSet::new();
    for found in REDACTED.captures_iter(json) {
        let name = String::from_utf8_lossy(&found["name"]);
        if detector.data_type(&name).is_some() {
            forms.insert(format!("[{name}]"));
        }
    }
    for stars in STARS.find_iter(json) {
        if STARS_ALONE.contains(&stars.len()) {
            forms.insert("***".to_owned());
        }
        let is_shown = |byte: &&u8| byte.is_ascii_alphanumeric() || b"@.-*".contains(byte);
        let mut form = "***".to_owned();
        for byte in json[stars.end()..].iter().take(TAIL_BYTES).take_while(is_shown) {
            form.push(char::from(*byte));
            forms.insert(form.clone());
        }
    }
    forms
}

/// Undoes what agents do to a placeholder: Markdown's escapes, and a change of letter case.
fn as_given(json: &[u8]) -> Vec<u8> {
    let unescaped = MARKDOWN_ESCAPE.replace_all(json, b"$1");
    let recase = |token: &Captures<'_>| {
        [token["name"].to_ascii_uppercase(), token["digits"].to_ascii_lowercase()].concat()
    };
    TOKEN_IN_ANY_CASE.replace_all(&unescaped, recase).into_owned()
}

/// Returns a token or hash that the caller sent and the tool would get.
fn passed_on(sent: &[u8], outgoing: &[u8], detector: &Detector) -> Option<Placeholder> {
    let sent: BTreeSet<_> = KEYED.find_iter(sent).map(|found| found.as_bytes()).collect();
    if sent.is_empty() {
        return None;
    }
    KEYED.captures_iter(outgoing).filter(|found| sent.contains(&found[0])).find_map(|found| {
        // An escaped bracket may end in a capital, as `%3C` does.
        let types = detector
            .types()
            .filter(|data| data.name != TOKEN && found["name"].ends_with(data.name.as_bytes()));
        let name = &types.max_by_key(|data| data.name.len())?.name;
        Some(match &found["separator"] {
            b"_" => Placeholder::Token(name.clone()),
            _ => Placeholder::Mask(format!("[{name}:…]")),
        })
    })
}

impl Privacy {
    /// Returns a placeholder in the arguments that the caller `sent`, if one is left in those that the tool would get.
    ///
    /// # Errors
    /// The store's.
    pub async fn returned_placeholder(
        &self,
        data: &CallData,
        sent: &[u8],
        outgoing: &[u8],
    ) -> Result<Option<Placeholder>, Error> {
        let sent = as_given(sent);
        let outgoing = as_given(outgoing);
        if let Some(placeholder) = passed_on(&sent, &outgoing, &data.detector) {
            return Ok(Some(placeholder));
        }
        let tenant = data.scope.tenant;
        let now = self.0.clock.now();
        let forms = Vec::from_iter(possible_forms(&sent, &data.detector));
        for some in forms.chunks(ROWS_AT_ONCE) {
            let keys = Vec::from_iter(some.iter().map(|form| PlaceholderRow::key(data, form)));
            let rows = self.0.store.run_borrowing(|tx| {
                Box::pin(try_join_all(keys.iter().map(|key| tx.get::<PlaceholderRow>(tenant, key))))
            });
            for (form, row) in some.iter().zip(rows.await?) {
                if row.is_some_and(|row| row.is_current(now)) {
                    let shown = if form.starts_with('*') { "***" } else { form };
                    return Ok(Some(Placeholder::Mask(shown.to_owned())));
                }
            }
        }
        Ok(None)
    }
}

/// Removes the old rows of one page, and returns where the next page begins.
pub(crate) async fn expire(
    tx: &Transaction,
    tenant: TenantId,
    after: Option<Vec<u8>>,
    now: Timestamp,
) -> Result<Option<Vec<u8>>, Error> {
    let rows = tx.scan::<PlaceholderRow>(tenant, Scan { after, limit: PAGE, ..Scan::default() }).await?;
    for (key, _) in rows.iter().filter(|(_, row)| !row.is_current(now)) {
        tx.delete::<PlaceholderRow>(tenant, key).await?;
    }
    if rows.len() < PAGE {
        return Ok(None);
    }
    Ok(rows.last().map(|(key, _)| encode(key)))
}
