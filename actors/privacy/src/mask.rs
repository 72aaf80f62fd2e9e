//! The texts that replace values. They are printable ASCII without quotes or backslashes, so JSON stays valid at any depth.

use aesp_detect::{BINARY, Finding, Place, TOKEN, splice};

/// A value shows a part of itself only if it has so many letters and digits.
const PARTIAL_FROM: usize = 9;
const SHOWN: usize = 4;
/// How many times longer than its base64 the text of a blob can be, with its escapes.
const BLOB_GROWTH: usize = 6;

/// Returns the replacement that the place of a finding dictates, whatever the action.
pub(crate) fn dictated(finding: &Finding) -> Option<&'static str> {
    match finding.place {
        Place::Number => Some("0"),
        Place::Continuation => Some(""),
        Place::Text | Place::Name => (finding.data_type.name == BINARY).then_some(""),
    }
}

/// Returns a document with every value replaced by its type, for the audit log. Tokens stay.
#[must_use]
pub fn redacted(raw: &[u8], findings: &[Finding]) -> Vec<u8> {
    splice(raw, findings, |finding| {
        let name = &finding.data_type.name;
        (name != TOKEN).then(|| dictated(finding).map_or_else(|| format!("[{name}]"), str::to_owned))
    })
}

/// Returns how many bytes of a document become the first `limit` bytes of its [`redacted`] copy, rounded up.
pub(crate) fn bytes_behind(findings: &[Finding], limit: usize) -> usize {
    let has_blobs = findings.first().is_some_and(|finding| finding.opened.is_some());
    let mut end = if has_blobs { limit * BLOB_GROWTH } else { limit };
    for finding in findings {
        if finding.span.start >= end {
            break;
        }
        let name = &finding.data_type.name;
        let mask_bytes = dictated(finding).map_or(name.len() + "[]".len(), str::len);
        end = (end + finding.span.len()).saturating_sub(mask_bytes).max(finding.span.end);
    }
    end
}

/// Returns an e-mail address with its first letter and domain, and of another value the last four letters or digits, if it is long.
#[must_use]
pub fn partial(type_name: &str, value: &str) -> String {
    let safe =
        |letter: char| if letter.is_ascii_alphanumeric() || ".-".contains(letter) { letter } else { '*' };
    if type_name == "EMAIL_ADDRESS"
        && let Some((local, domain)) = value.rsplit_once('@')
    {
        let [first, domain] = [local.get(..1).unwrap_or_default(), domain].map(|part| part.chars().map(safe));
        return first.chain("***@".chars()).chain(domain).collect();
    }
    let letters: Vec<char> = value.chars().filter(|letter| letter.is_alphanumeric()).collect();
    let shown = if letters.len() >= PARTIAL_FROM { SHOWN } else { 0 };
    let hidden = letters.len() - shown;
    std::iter::repeat_n('*', hidden.clamp(SHOWN, 12))
        .chain(letters[hidden..].iter().copied().map(safe))
        .collect()
}
