//! Names tools and arguments with the characters that models' APIs take.

use std::collections::HashMap;

use data_encoding::HEXLOWER;
use sha2::{Digest as _, Sha256};

use super::Entry;

const MAX_NAME: usize = 64;
/// An underscore and eight digits.
const SUFFIX: usize = 9;

/// Returns a text with one underscore for each run of other characters than letters, digits, `_` and `also`, and none for a run at an end.
pub(super) fn plain(text: &str, also: &str) -> String {
    let is_other =
        |character: char| !character.is_ascii_alphanumeric() && character != '_' && !also.contains(character);
    text.split(is_other).filter(|word| !word.is_empty()).collect::<Vec<_>>().join("_")
}

/// Returns a plain name that ends in a digest of `identity`.
pub(crate) fn with_digest(name: &str, identity: &str) -> String {
    let start = &name[..name.floor_char_boundary(MAX_NAME - SUFFIX)];
    format!("{start}_{}", HEXLOWER.encode(&Sha256::digest(identity)[..4]))
}

/// Returns a plain name as it is if it is short enough.
pub(super) fn shortened(name: String, identity: &str) -> String {
    if name.len() <= MAX_NAME { name } else { with_digest(&name, identity) }
}

/// Names the tools. Operations that want the same name all get a digest of their method and path, so their order doesn't matter. Only one
/// whose id is exactly that name keeps it, if no other's is.
pub(super) fn name_tools(entries: &mut [Entry<'_>]) {
    let mut claims: HashMap<String, Claims> = HashMap::new();
    for entry in entries.iter_mut() {
        entry.name = wanted(entry);
        let claims = claims.entry(entry.name.clone()).or_default();
        claims.all += 1;
        claims.exact += usize::from(entry.name == entry.id);
    }
    for entry in entries {
        let claims = &claims[&entry.name];
        let keeps = claims.all == 1 || (claims.exact == 1 && entry.name == entry.id);
        if !keeps {
            entry.name = with_digest(&entry.name, &entry.route());
        }
    }
}

#[derive(Default)]
struct Claims {
    all: usize,
    exact: usize,
}

fn wanted(entry: &Entry<'_>) -> String {
    let of_id = plain(&entry.id, "-");
    if of_id.is_empty() {
        let words = format!("{} {}", entry.method.to_ascii_lowercase(), entry.path.replace('{', " by "));
        return shortened(plain(&words, "-"), &entry.route());
    }
    let begins_well = of_id.starts_with(|first: char| first.is_ascii_alphabetic() || first == '_');
    shortened(if begins_well { of_id } else { format!("_{of_id}") }, &entry.id)
}
