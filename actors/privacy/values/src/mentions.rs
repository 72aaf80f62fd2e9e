//! Recognises the words of a sentence that only stand beside a person: `ask White`, `Brown called`.

use aesp_records::is_among;

use crate::plausible;

#[rustfmt::skip]
const LEADS: [&str; 16] = [
    "ask", "asked", "tell", "told", "met", "thank", "remind", "reminded", "phoned", "rang", "emailed", "spoke to", "speak to", "spoke with",
    "talked to", "talk to",
];
#[rustfmt::skip]
const VERBS: [&str; 13] =
    ["called", "said", "says", "asked", "wrote", "paid", "rang", "phoned", "replied", "emailed", "complained", "cancelled", "wants"];

/// Returns whether a capitalised word between two texts is the subject or the object of such a verb.
pub fn is_person(before: &str, word: &str, after: &str) -> bool {
    let ends_with = |lead: &str| {
        let start = before.len().saturating_sub(lead.len() + " ".len());
        let tail = before.get(start..).and_then(|tail| tail.strip_suffix(' '));
        tail.is_some_and(|tail| tail.eq_ignore_ascii_case(lead))
            && !before[..start].ends_with(char::is_alphanumeric)
    };
    let next =
        after.strip_prefix(' ').and_then(|rest| rest.split(|sign: char| !sign.is_alphanumeric()).next());
    let is_subject = next.is_some_and(|next| is_among(&VERBS, next));
    // `In May paid orders rose` has a month.
    LEADS.into_iter().any(ends_with) || (is_subject && !plausible::date_part(word))
}
