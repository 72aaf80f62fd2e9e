//! Drops the repeated and remembered values that a field of another meaning has by chance: the `country` France, the `order_id` 10002.
//!
//! Such a mask spoils the data, and its neighbours tell what the token stands for.

use aesp_data_types::{keys::Keys, rule::is_among};
use aesp_decode::json::Leaf;
use aesp_records::{Event, Vocabulary};
use aesp_scan::{Basis, Hit};
use aesp_values::{key_words::words, plausible};
use ahash::AHashSet;

const REGIONS: [&str; 9] = [
    "country",
    "state",
    "province",
    "region",
    "nationality",
    "bundesland",
    "destination",
    "resort",
    "airport",
];
#[rustfmt::skip]
const FIGURES: [&str; 14] =
    ["id", "order", "invoice", "sku", "total", "amount", "price", "cents", "cost", "revenue", "balance", "count", "quantity", "qty"];
/// A longer number is seldom equal to another by chance.
const MAX_POSTCODE_DIGITS: usize = 5;

/// Removes them from a leaf's hits.
#[inline]
pub(crate) fn drop_from(keys: &Keys, leaf: &Leaf<'_>, hits: &mut Vec<Hit<'_>>) {
    let text = leaf.text;
    let excuses = |key: &str, hit: &Hit<'_>| {
        excusing_words(text, hit).is_some_and(|list| ends_with_any(key, list)) && !keys.knows(key)
    };
    match &hits[..] {
        [hit] if hit.end - hit.start == text.len() => hits.retain(|hit| !excuses(leaf.name(), hit)),
        _ if may_have_such_field(text, hits) => {
            let records = aesp_records::read(text, &WithImpersonal(keys));
            let excused = records.events().iter().filter_map(|event| {
                let Event::Value(value) = event else { return None };
                let hit = &hits[hits.binary_search_by_key(&value.span.start, |hit| hit.start).ok()?];
                (hit.end == value.span.end && excuses(value.key.as_deref()?, hit)).then_some(hit.start)
            });
            let excused = AHashSet::from_iter(excused);
            hits.retain(|hit| !excused.contains(&hit.start));
        }
        _ => {}
    }
}

/// Returns the words of the keys under which a hit is a coincidence, if there are any.
#[inline]
fn excusing_words(text: &str, hit: &Hit<'_>) -> Option<&'static [&'static str]> {
    if !matches!(hit.basis, Basis::Repeated | Basis::Remembered) {
        return None;
    }
    let value = &text[hit.start..hit.end];
    if hit.is_location() && value.len() <= MAX_POSTCODE_DIGITS && plausible::is_digits(value) {
        Some(&FIGURES)
    } else {
        (hit.data_type.name == "PERSON" && !value.contains(' ')).then_some(&REGIONS)
    }
}

/// Spares most texts a second reading.
fn may_have_such_field(text: &str, hits: &[Hit<'_>]) -> bool {
    let ends_field = |hit: &&Hit<'_>| !matches!(text.as_bytes()[hit.end..], [b' ', b'A'..=b'Z' | b'a'..=b'z', ..] | [b'.' | b'_' | b'@', ..]);
    let mut lists =
        Vec::from_iter(hits.iter().filter(ends_field).filter_map(|hit| excusing_words(text, hit)));
    if lists.is_empty() {
        return false;
    }
    lists.sort_unstable();
    lists.dedup();
    let lower = text.to_ascii_lowercase();
    lists.into_iter().flatten().any(|word| lower.contains(word))
}

/// A `region_manager` is no region, but a `country_name` is.
fn ends_with_any(key: &str, list: &[&str]) -> bool {
    let last = words(key).filter(|word| !is_among(&["name", "code", "no", "number"], word)).last();
    last.is_some_and(|word| is_among(list, word))
}

/// The readers leave out the values of keys that they don't know.
struct WithImpersonal<'k>(&'k Keys);

impl Vocabulary for WithImpersonal<'_> {
    fn knows(&self, key: &str) -> bool {
        self.0.knows(key) || ends_with_any(key, &REGIONS) || ends_with_any(key, &FIGURES)
    }
}
