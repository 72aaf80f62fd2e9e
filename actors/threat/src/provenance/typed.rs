//! Hosts under a key such as `value`, where another member says that the value is one: in a DNS record, or in a setting.

use aesp_destination::{Destination, Kind};
use serde_json::{Map, Value};

use super::{
    role::Role,
    words::{Vocabulary, last_words},
};

static RECORD_TYPES: Vocabulary = Vocabulary::new("a aaaa cname mx ns srv alias aname dname");
static LABELS: Vocabulary = Vocabulary::new("name key setting variable parameter");
static VALUES: Vocabulary = Vocabulary::new("value content data rdata rrdata record answer");

/// Returns the hosts to which an object points something.
pub(super) fn hosts(members: &Map<String, Value>) -> Vec<&str> {
    let mut hosts = Vec::new();
    if members.iter().any(|(key, value)| value.as_str().is_some_and(|text| announces_host(key, text))) {
        add_values(members, &mut hosts);
    }
    hosts
}

fn announces_host(key: &str, text: &str) -> bool {
    let [_, word] = last_words(key);
    if word.eq_ignore_ascii_case("type") {
        return RECORD_TYPES.has(text);
    }
    LABELS.has(word) && Role::Other.of_member(text) == Role::Address
}

fn add_values<'v>(members: &'v Map<String, Value>, hosts: &mut Vec<&'v str>) {
    for (_, value) in members.iter().filter(|(key, _)| VALUES.has_noun(last_words(key)[1])) {
        let items = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
        // Route 53 wraps each value in an object.
        let texts = items.iter().filter_map(|item| item.as_str().or_else(|| item["Value"].as_str()));
        hosts.extend(texts.filter_map(host));
    }
}

/// The numbers of an MX or SRV record stand before its host.
fn host(text: &str) -> Option<&str> {
    let mut words = text.split_whitespace().skip_while(|word| word.parse::<u16>().is_ok());
    let host = words.next()?.trim_end_matches('.');
    let is_host = matches!(Destination::parse(host)?.kind, Kind::Host | Kind::Url);
    (is_host && words.next().is_none()).then_some(host)
}
