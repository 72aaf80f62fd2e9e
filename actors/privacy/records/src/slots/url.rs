//! Recognises a value in a URL.

use std::ops::Range;

use super::Slot;

/// How far before a value its URL begins at most.
const URL_BYTES: usize = 512;

fn ends_url(sign: char) -> bool {
    sign <= ' ' || "\"'`<>()|,;".contains(sign)
}

pub(super) fn slot(text: &str, span: Range<usize>) -> Option<Slot> {
    let before = &text[text.ceil_char_boundary(span.start.saturating_sub(URL_BYTES))..span.start];
    let before = before.rsplit(ends_url).next()?;
    if let Some((_, rest)) = before.rsplit_once("://") {
        let after = &text[span.end..text.floor_char_boundary(span.end + URL_BYTES)];
        let authority = after.split(|sign| ends_url(sign) || sign == '/').next()?;
        let is_login = !rest.contains(['/', '?', '@']) && authority.contains('@');
        return Some(if is_login { Slot::UrlLogin } else { Slot::Url });
    }
    let is_query = before.split_once(['?', '&']).is_some_and(|(_, query)| query.contains('='));
    (is_query || before.contains("mailto:")).then_some(Slot::Url)
}
