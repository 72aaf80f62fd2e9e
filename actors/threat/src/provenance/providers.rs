//! Mail providers at which anybody can have an address. They are known by a list, so one that it lacks passes for an organisation.

use std::{collections::HashSet, sync::LazyLock};

use super::words::Vocabulary;

const LIST: &str = include_str!("../../data/mail-providers.txt");

static PROVIDERS: LazyLock<HashSet<&str>> = LazyLock::new(|| entries().collect());
static GENERIC_ENDINGS: Vocabulary = Vocabulary::new("com net org");
/// Labels under which countries register domains, as in `co.uk`.
static REGISTRIES: Vocabulary = Vocabulary::new("co com ne net or org");

/// Returns whether the list has this domain, or its brand with any ending.
pub(super) fn has(domain: &str) -> bool {
    let Some((brand, ending)) = domain.split_once('.') else { return false };
    PROVIDERS.contains(domain) || (is_ending(ending) && PROVIDERS.contains(format!("{brand}.*").as_str()))
}

fn entries() -> impl Iterator<Item = &'static str> {
    LIST.lines().filter(|line| !line.starts_with('#')).flat_map(str::split_whitespace)
}

fn is_ending(ending: &str) -> bool {
    match ending.split_once('.') {
        Some((registry, country)) => REGISTRIES.has(registry) && country.len() == 2,
        None => ending.len() == 2 || GENERIC_ENDINGS.has(ending),
    }
}

#[cfg(test)]
mod tests {
    use aesp_destination::Destination;

    use super::*;

    #[test]
    fn each_entry_is_spelled_as_an_address_has_it_and_comes_once() {
        for entry in entries() {
            let domain = entry.replace(".*", ".com");
            let address = Destination::parse(&format!("jo@{domain}")).expect(entry);
            assert_eq!(address.host(), Some(domain.as_str()));
            assert!(has(&domain), "{entry}");
        }
        assert_eq!(entries().count(), PROVIDERS.len());
    }
}
