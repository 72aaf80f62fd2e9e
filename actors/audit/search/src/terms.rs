//! The index terms of events and queries. A term is a one-letter kind followed by the value.

use std::fmt::Write as _;

use aesp_audit::{Filter, fields, policies_of, tool, words_of};
use aesp_proto::v1::{AuditEvent, AuditLeaf};
use aesp_storage::TenantKeys;
use ahash::HashMap;
use data_encoding::HEXLOWER;

use crate::bucket::Term;

const RISK_BANDS: f64 = 10.0;

/// Gathers which events of a segment have which term. Each term is blinded once: the same ones come again and again.
#[derive(Default)]
pub(crate) struct Terms {
    events: HashMap<String, (Term, Vec<u16>)>,
    text: String,
}

impl Terms {
    /// Adds the next event, of which only the sealed part need be given beside its leaf.
    pub(crate) fn add(&mut self, keys: &TenantKeys, ordinal: u16, leaf: &AuditLeaf, event: &AuditEvent) {
        let mut put = |sort: char, value: &str| {
            if !value.is_empty() {
                self.put(keys, ordinal, sort, value);
            }
        };
        put('t', &leaf.event_type.to_string());
        put('o', &leaf.outcome.to_string());
        put('a', &leaf.action);
        put('p', &HEXLOWER.encode(&leaf.principal_id));
        put('p', &HEXLOWER.encode(&leaf.on_behalf_of));
        put('s', &HEXLOWER.encode(&leaf.session_id));
        put('d', &HEXLOWER.encode(&leaf.decision_id));
        if leaf.external {
            put('e', "1");
        }
        put('r', &event.resource);
        put('f', tool(&event.resource).unwrap_or_default());
        put('i', &event.source_ip);
        put('c', &event.correlation_id);
        put('v', &event.invocation_id);
        put('g', event.metadata.get(fields::TRACE_ID).map_or("", String::as_str));
        policies_of(event).for_each(|policy| put('x', policy));
        if let Some(band) = band(event.risk_score) {
            put('k', &band.to_string());
        }
        words_of(event).iter().for_each(|word| put('w', word));
    }

    fn put(&mut self, keys: &TenantKeys, ordinal: u16, sort: char, value: &str) {
        self.text.clear();
        self.text.push(sort);
        self.text.push_str(value);
        match self.events.get_mut(&self.text) {
            Some((_, events)) if events.last() == Some(&ordinal) => {}
            Some((_, events)) => events.push(ordinal),
            None => {
                self.events.insert(self.text.clone(), (Term::new(keys, &self.text), vec![ordinal]));
            }
        }
    }

    /// Returns each term with its events; two that are blinded alike stay two.
    pub(crate) fn finish(self) -> Vec<(Term, Vec<u16>)> {
        self.events.into_values().collect()
    }
}

/// Returns which tenth of the risks a risk is in; none for no risk.
fn band(risk: f64) -> Option<u8> {
    // NaN is no risk.
    if risk > 0.0 { Some((risk.min(1.0) * RISK_BANDS).floor() as u8) } else { None }
}

/// Returns what a search looks for: an event must have one term of each list. What is most likely rare comes first. Empty if the
/// index can't help.
pub(crate) fn wanted(keys: &TenantKeys, filter: &Filter) -> Vec<Vec<Term>> {
    let mut out = Vec::new();
    let mut any_of = |sort: char, values: &mut dyn Iterator<Item = String>| {
        let mut text = String::new();
        let mut terms = Vec::new();
        for value in values {
            text.clear();
            // Writing into a string does not fail.
            let _ = write!(text, "{sort}{value}");
            terms.push(Term::new(keys, &text));
        }
        if !terms.is_empty() {
            out.push(terms);
        }
    };
    any_of('d', &mut filter.decisions.iter().map(|id| HEXLOWER.encode(id.as_bytes())));
    let mut texts = |sort: char, values: &[String]| any_of(sort, &mut values.iter().cloned());
    texts('v', &filter.invocation_ids);
    texts('g', &filter.trace_ids);
    texts('c', &filter.correlation_ids);
    any_of('s', &mut filter.sessions.iter().map(|id| HEXLOWER.encode(id.as_bytes())));
    let mut texts = |sort: char, values: &[String]| any_of(sort, &mut values.iter().cloned());
    texts('i', &filter.source_ips);
    texts('r', &filter.resources);
    texts('x', &filter.policies);
    let names = || filter.names.values().chain(filter.policy_names.values());
    let is_in_a_name = |word: &&String| names().any(|name| name.contains(*word));
    let (of_names, plain): (Vec<&String>, Vec<&String>) = filter.words.iter().partition(is_in_a_name);
    for word in plain {
        any_of('w', &mut std::iter::once(word.clone()));
    }
    any_of('p', &mut filter.principals.iter().map(|id| HEXLOWER.encode(id.as_bytes())));
    if let Some(least) = filter.min_risk.and_then(band) {
        any_of('k', &mut (least..=RISK_BANDS as u8).map(|band| band.to_string()));
    }
    let mut texts = |sort: char, values: &[String]| any_of(sort, &mut values.iter().cloned());
    texts('f', &filter.tools);
    texts('a', &filter.actions);
    any_of('t', &mut filter.kinds.iter().map(|kind| i32::from(*kind).to_string()));
    any_of('o', &mut filter.outcomes.iter().map(|outcome| i32::from(*outcome).to_string()));
    if filter.external == Some(true) {
        any_of('e', &mut std::iter::once("1".to_owned()));
    }
    out.extend(of_names.into_iter().map(|word| word_or_named(keys, filter, word)));
    out
}

/// Returns the terms of a word, and of those whose names have it: principals, as actors and as mentioned, and policies.
fn word_or_named(keys: &TenantKeys, filter: &Filter, word: &str) -> Vec<Term> {
    let named = filter.names.iter().filter(|(_, name)| name.contains(word));
    let principals = named.flat_map(|(id, _)| {
        [format!("p{}", HEXLOWER.encode(id.as_bytes())), format!("w{}", aesp_audit::id_word(*id))]
    });
    let deciding = filter.policy_names.iter().filter(|(_, name)| name.contains(word));
    let policies = deciding.map(|(policy, _)| format!("x{policy}"));
    principals.chain(policies).chain([format!("w{word}")]).map(|text| Term::new(keys, &text)).collect()
}
