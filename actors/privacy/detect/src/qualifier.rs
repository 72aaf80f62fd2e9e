//! What the words of a key say about which of a record's people a value belongs to: `sender_iban`, `recipient_name`.

use std::{cmp::Reverse, ops::Range, sync::LazyLock};

use aesp_data_types::{
    keys::{MAX_KEY_BYTES, trie::Trie},
    rule::is_among,
};
use aesp_values::key_words::next_word;

use crate::{Finding, staff};

/// The words for each role. Of several in one key, the one that is listed first counts, so `ship_to` is not `to`.
#[rustfmt::skip]
const ROLES: [&[&str]; 16] = [
    &["sender", "from", "originator", "remitter", "absender", "afzender", "expediteur", "remitente"],
    &["ship", "shipping", "shipto", "delivery", "deliver", "consignee"],
    &["buyer", "purchaser", "bill", "sold"],
    &["seller"],
    &["payer", "debtor"],
    &["payee", "creditor"],
    &["beneficiary"],
    &["counterparty"],
    &["partner"],
    &["caller"],
    &["callee"],
    &["landlord"],
    &["reply"],
    &["cc"],
    &["bcc"],
    &["recipient", "recipients", "receiver", "to", "addressee", "empfaenger", "ontvanger", "destinataire", "destinatario"],
];
const SHIPPING: usize = 1;
const BUYER: usize = 2;
const PREPOSITIONS: [&str; 2] = ["to", "from"];
/// A key with more words is a phrase.
const MAX_WORDS: usize = 3;

/// The number of a word is its role's, counted from 1.
static ROLE_TRIE: LazyLock<Trie> = LazyLock::new(|| {
    let mut trie = Trie::default();
    for (words, number) in ROLES.iter().zip(1..) {
        words.iter().for_each(|word| *trie.entry(word.as_bytes()) = number);
    }
    trie
});

/// First words that tell one person's values apart.
#[rustfmt::skip]
const OWN: [&str; 44] = [
    "first", "last", "middle", "full", "given", "family", "maiden", "birth", "display", "legal", "preferred", "nick", "home", "work", "office",
    "business", "personal", "private", "mobile", "cell", "fax", "phone", "telephone", "email", "mail", "e", "day", "evening", "primary",
    "secondary", "alt", "alternate", "alternative", "other", "backup", "recovery", "old", "new", "previous", "current", "name", "date",
    "unconfirmed", "pending",
];

/// What a value's key says about whose it is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum Qualifier {
    /// Nothing.
    #[default]
    None,
    /// A role such as the sender's or the payee's. Synonyms have the same number.
    Role(usize),
    /// Where goods go, which is often the buyer's own address.
    Shipping,
    /// Another first word, which may name a person: `guest_email`.
    Prefix {
        /// A hash of that word.
        word: u32,
        /// A hash of the other words.
        rest: u32,
    },
}

impl Qualifier {
    /// Returns whether it is the buyer's, to whom an order's plain `email` belongs.
    #[must_use]
    pub fn is_of_buyer(self) -> bool {
        match self {
            Self::Role(number) => number == BUYER,
            Self::Prefix { word, .. } => ["billing", "customer"].into_iter().any(|buyer| hash(buyer) == word),
            Self::None | Self::Shipping => false,
        }
    }

    /// Reads a member's name.
    pub(crate) fn of(name: &str) -> Self {
        if name.len() > MAX_KEY_BYTES {
            return Self::None;
        }
        let Some((first, after_first)) = next_word(name) else { return Self::None };
        let words = std::iter::successors(Some((first, after_first)), |(_, rest)| next_word(rest));
        let words = words.map(|(word, _)| word);
        // In a form's question these are prepositions: `Best number to reach you`.
        let is_question = words.clone().nth(MAX_WORDS).is_some() && !is_among(&PREPOSITIONS, first);
        let role =
            words.filter(|word| !(is_question && is_among(&PREPOSITIONS, word))).filter_map(role_of).min();
        match role {
            Some(SHIPPING) => Self::Shipping,
            Some(number) => Self::Role(number),
            None if is_among(&OWN, first) => Self::None,
            None if next_word(after_first).is_none() && !staff::is_word(first) => Self::None,
            None => Self::Prefix { word: hash(first), rest: hash(after_first) },
        }
    }
}

fn role_of(word: &str) -> Option<usize> {
    let mut role = None;
    ROLE_TRIE.endings(word.as_bytes(), |number, start| role = (start == 0).then_some(number - 1));
    role
}

/// FNV-1a of the letters, in lower case.
pub(crate) fn hash(text: &str) -> u32 {
    let letters = text.chars().filter(|letter| letter.is_alphabetic());
    letters.fold(0x811c_9dc5, |hash: u32, letter| {
        (hash ^ u32::from(letter.to_ascii_lowercase())).wrapping_mul(0x0100_0193)
    })
}

/// A member whose name has a qualifier.
pub(crate) struct Qualified {
    /// Its value's bytes in the input.
    pub(crate) span: Range<usize>,
    pub(crate) qualifier: Qualifier,
}

/// Gives each finding the innermost role around it, or else the prefix of its own key.
pub(crate) fn assign(mut members: Vec<Qualified>, findings: &mut [Finding]) {
    members.sort_by_key(|member| (member.span.start, Reverse(member.span.end)));
    let mut members = members.into_iter().peekable();
    let mut open = Vec::<Qualified>::new();
    for finding in findings {
        let start = finding.span.start;
        while open.last().is_some_and(|member| member.span.end <= start) {
            open.pop();
        }
        while let Some(member) = members.next_if(|member| member.span.start <= start) {
            let is_prefix = matches!(member.qualifier, Qualifier::Prefix { .. });
            let is_in_role =
                open.last().is_some_and(|outer| !matches!(outer.qualifier, Qualifier::Prefix { .. }));
            if member.span.end > start && !(is_prefix && is_in_role) {
                open.push(member);
            }
        }
        finding.qualifier = open.last().map_or(Qualifier::None, |member| member.qualifier);
    }
}

#[cfg(test)]
mod tests {
    use super::Qualifier;

    #[test]
    fn a_role_is_read_in_any_spelling_and_place() {
        let of = |name: &str| Qualifier::of(name);
        for name in ["senderIban", "Sender Name", "FROM_EMAIL", "email_from", "ship_from_name"] {
            assert_eq!(of(name), Qualifier::Role(0), "{name}");
        }
        assert_eq!(of("shipToName"), Qualifier::Shipping);
        for name in ["email", "first_name", "workPhone", "total", "address1", "", "Phone (ok to text)"] {
            assert_eq!(of(name), Qualifier::None, "{name}");
        }
        assert_eq!(of("guest_email"), of("GuestEmail"));
        assert_ne!(of("guest_email"), of("host_email"));
    }
}
