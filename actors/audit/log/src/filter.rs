use std::{
    borrow::Cow,
    collections::{BTreeMap, BTreeSet},
};

use aesp_proto::{
    DecisionId, PrincipalId, SessionId,
    v1::{AuditEvent, AuditLeaf, EventType, Outcome},
};

use crate::{fields, view};

/// The most words of one event that can be found.
const WORDS: usize = 128;
/// Bytes of a word that count; the rest of a longer one is left out.
const WORD_BYTES: usize = 64;

/// Which events are wanted. An empty list lets everything pass; of a list with several entries one must fit; all lists must.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Filter {
    /// What sort of thing happened.
    pub kinds: Vec<EventType>,
    /// Who did it, or on whose behalf a Runtime did it.
    pub principals: Vec<PrincipalId>,
    /// Within which session.
    pub sessions: Vec<SessionId>,
    /// The decision that allowed or refused it.
    pub decisions: Vec<DecisionId>,
    /// How it ended.
    pub outcomes: Vec<Outcome>,
    /// The operation, for example `tool.invoke`.
    pub actions: Vec<String>,
    /// What it was done to, exactly as recorded.
    pub resources: Vec<String>,
    /// The name of the tool that it was done to, in any version.
    pub tools: Vec<String>,
    /// The client's address, or the network for refusals that are counted together, exactly as recorded.
    pub source_ips: Vec<String>,
    /// What joins a client's report with the Host's records.
    pub correlation_ids: Vec<String>,
    /// The client's own name for the call.
    pub invocation_ids: Vec<String>,
    /// The trace that the request was part of.
    pub trace_ids: Vec<String>,
    /// A policy that decided; see [`policies_of`].
    pub policies: Vec<String>,
    /// At least this risk, above 0 and up to 1.
    pub min_risk: Option<f64>,
    /// Whether it was reported from outside the Host.
    pub external: Option<bool>,
    /// Words that all stand in the resource, the reason or the values of the fields; see [`words`].
    pub words: BTreeSet<String>,
    /// The words of some principals' names. They count as words of the events that [`Filter::principals`] would find for each, and of
    /// those that mention its id.
    pub names: BTreeMap<PrincipalId, BTreeSet<String>>,
    /// The words of some policies' names, by what [`policies_of`] calls each. They count as words of the events that it decided.
    pub policy_names: BTreeMap<String, BTreeSet<String>>,
    /// Leaves out the reads by which the console fills its pages.
    pub hide_console_reads: bool,
}

impl Filter {
    /// Returns whether everything passes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Returns whether something is asked that stands in the sealed part of an event.
    #[must_use]
    pub fn looks_inside(&self) -> bool {
        let lists = [
            &self.resources,
            &self.tools,
            &self.source_ips,
            &self.correlation_ids,
            &self.invocation_ids,
            &self.trace_ids,
            &self.policies,
        ];
        lists.iter().any(|list| !list.is_empty())
            || self.min_risk.is_some()
            || !self.words.is_empty()
            || self.hide_console_reads
    }

    /// Returns whether [`Filter::admits_inside`] also reads the open part of the event.
    pub(crate) fn needs_whole_event(&self) -> bool {
        !self.names.is_empty() || self.hide_console_reads
    }

    /// Returns whether the open part of an event fits.
    #[must_use]
    pub fn admits_leaf(&self, leaf: &AuditLeaf) -> bool {
        let id = |wanted: &[u8; 16]| leaf.principal_id == wanted || leaf.on_behalf_of == wanted;
        (self.kinds.is_empty() || self.kinds.contains(&leaf.event_type()))
            && (self.principals.is_empty() || self.principals.iter().any(|one| id(one.as_bytes())))
            && (self.sessions.is_empty() || self.sessions.iter().any(|one| leaf.session_id == one.as_bytes()))
            && (self.decisions.is_empty()
                || self.decisions.iter().any(|one| leaf.decision_id == one.as_bytes()))
            && (self.outcomes.is_empty() || self.outcomes.contains(&leaf.outcome()))
            && (self.actions.is_empty() || self.actions.contains(&leaf.action))
            && self.external.is_none_or(|external| leaf.external == external)
    }

    /// Returns whether a readable event fits.
    #[must_use]
    pub fn admits(&self, event: &AuditEvent) -> bool {
        let id = |wanted: &PrincipalId, is: &str| is.parse::<PrincipalId>().is_ok_and(|is| is == *wanted);
        let by = |one: &PrincipalId| id(one, &event.principal_id) || id(one, &event.on_behalf_of);
        let within = |one: &SessionId| event.session_id.parse::<SessionId>().is_ok_and(|is| is == *one);
        (self.kinds.is_empty() || self.kinds.contains(&event.event_type()))
            && (self.principals.is_empty() || self.principals.iter().any(by))
            && (self.sessions.is_empty() || self.sessions.iter().any(within))
            && (self.decisions.is_empty()
                || event.decision_id.parse().is_ok_and(|decision| self.decisions.contains(&decision)))
            && (self.outcomes.is_empty() || self.outcomes.contains(&event.outcome()))
            && (self.actions.is_empty() || self.actions.contains(&event.action))
            && self.external.is_none_or(|external| event.external == external)
            && self.admits_inside(event)
    }

    /// Returns whether the sealed part of an event, opened, fits. What can't be opened any more fits nothing that is asked of it.
    #[must_use]
    pub fn admits_inside(&self, event: &AuditEvent) -> bool {
        let one_of = |wanted: &[String], is: &str| wanted.is_empty() || wanted.iter().any(|one| one == is);
        one_of(&self.resources, &event.resource)
            && (self.tools.is_empty() || one_of(&self.tools, tool(&event.resource).unwrap_or_default()))
            && one_of(&self.source_ips, &event.source_ip)
            && one_of(&self.correlation_ids, &event.correlation_id)
            && one_of(&self.invocation_ids, &event.invocation_id)
            && (self.trace_ids.is_empty()
                || event.metadata.get(fields::TRACE_ID).is_some_and(|id| self.trace_ids.contains(id)))
            && (self.policies.is_empty() || policies_of(event).any(|policy| one_of(&self.policies, policy)))
            && self.min_risk.is_none_or(|least| event.risk_score >= least)
            && (self.words.is_empty() || self.has_words(event))
            && !(self.hide_console_reads && fields::is_console_read(event))
    }

    fn has_words(&self, event: &AuditEvent) -> bool {
        let found = words_of(event);
        let actors = [&event.principal_id, &event.on_behalf_of].map(|id| id.parse::<PrincipalId>().ok());
        let is_involved =
            |id: PrincipalId| actors.contains(&Some(id)) || found.contains(id_word(id).as_str());
        let is_in_a_name =
            |word: &String| self.names.iter().any(|(id, name)| name.contains(word) && is_involved(*id));
        let deciding = || policies_of(event).filter_map(|policy| self.policy_names.get(policy));
        let is_in_a_policy = |word: &String| deciding().any(|name| name.contains(word));
        self.words
            .iter()
            .all(|word| found.contains(word.as_str()) || is_in_a_name(word) || is_in_a_policy(word))
    }
}

/// Returns what decided: the policies that were violated, and the roles and policies that permitted it.
pub fn policies_of(event: &AuditEvent) -> impl Iterator<Item = &str> {
    let permitting =
        event.metadata.get(fields::PERMITTED_BY).into_iter().flat_map(|list| list.split(fields::BETWEEN));
    event.policy_violations.iter().map(String::as_str).chain(permitting)
}

/// Returns the tool that a resource names: `tool:NAME@VERSION`, or `tool:NAME` of a call that did not find it.
#[must_use]
pub fn tool(resource: &str) -> Option<&str> {
    let named = resource.strip_prefix("tool:")?;
    Some(named.split_once('@').map_or(named, |(name, _)| name)).filter(|name| !name.is_empty())
}

/// Returns the word by which a principal's id is found in a text: what follows its prefix.
#[must_use]
pub fn id_word(id: PrincipalId) -> String {
    id.to_string().rsplit('_').next().unwrap_or_default().to_owned()
}

/// Returns the words of a text: runs of letters and digits in lower case, without what is beyond 64 bytes of each.
#[must_use]
pub fn words(text: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    collect(text, &mut found);
    found.into_iter().map(Cow::into_owned).collect()
}

/// Returns the words by which an event can be found: those of its resource, its reason and the values of its fields, at most
/// 128 in all. It also has an [`unmasked_word`](fields::unmasked_word) for each such label, however many others there are.
#[must_use]
pub fn words_of(event: &AuditEvent) -> BTreeSet<Cow<'_, str>> {
    let mut found = BTreeSet::new();
    collect(&event.resource, &mut found);
    collect(&event.reason, &mut found);
    // In the order of their names, so that the same event has the same words each time.
    let mut fields: Vec<_> = event
        .metadata
        .iter()
        .filter(|(name, _)| fields::has_words(name) && !view::made_by_view(name))
        .collect();
    fields.sort();
    for (_, value) in fields {
        collect(value, &mut found);
    }
    if let Some(labels) = event.metadata.get(fields::UNMASKED_LABELS) {
        found.extend(labels.split(fields::BETWEEN).map(|label| Cow::Owned(fields::unmasked_word(label))));
    }
    found
}

fn collect<'t>(text: &'t str, found: &mut BTreeSet<Cow<'t, str>>) {
    for word in text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()) {
        if found.len() >= WORDS {
            return;
        }
        if word.bytes().all(|byte| byte.is_ascii_lowercase() || byte.is_ascii_digit()) {
            found.insert(word[..word.len().min(WORD_BYTES)].into());
            continue;
        }
        let mut word = word.to_lowercase();
        word.truncate(word.floor_char_boundary(WORD_BYTES));
        found.insert(word.into());
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn set(words: &[&str]) -> BTreeSet<String> {
        words.iter().map(|word| (*word).to_owned()).collect()
    }

    #[test]
    fn words_are_lower_case_bounded_and_of_values_only() {
        assert_eq!(words("Über-Größe: a_b 42!"), set(&["über", "größe", "a", "b", "42"]));
        let mut event = AuditEvent { reason: "too MANY".into(), ..AuditEvent::default() };
        event.metadata.insert("name".into(), "value".into());
        event.metadata.insert("arguments_digest".into(), "00ff".into());
        assert_eq!(Vec::from_iter(words_of(&event)), ["many", "too", "value"]);
        event.reason = (0..1_000).map(|n| format!("w{n} ")).collect();
        assert_eq!(words_of(&event).len(), WORDS);
        event.metadata.insert(fields::UNMASKED_LABELS.into(), "pci; pii".into());
        assert!(words_of(&event).contains(fields::unmasked_word("pii").as_str()));
        assert!(words(&"ü".repeat(1_000)).iter().all(|word| word.len() <= WORD_BYTES));
    }

    #[test]
    fn tools_are_named_without_their_version() {
        assert_eq!(tool("tool:git_log@1.0.0"), Some("git_log"));
        assert_eq!(tool("tool:git_log"), Some("git_log"));
        assert_eq!((tool("tool:@1"), tool("session:x")), (None, None));
    }

    #[test]
    fn a_readable_event_fits_as_its_leaf_does() {
        let who = PrincipalId::from_bytes([1; 16]);
        let other = PrincipalId::from_bytes([2; 16]);
        let session = SessionId::from_bytes([3; 16]);
        let event = AuditEvent {
            event_type: EventType::ToolInvocation.into(),
            outcome: Outcome::Denied.into(),
            action: "tool.invoke".into(),
            principal_id: who.to_string(),
            session_id: session.to_string(),
            ..AuditEvent::default()
        };
        let leaf = AuditLeaf {
            event_type: event.event_type,
            outcome: event.outcome,
            action: event.action.clone(),
            principal_id: who.as_bytes().to_vec(),
            session_id: session.as_bytes().to_vec(),
            ..AuditLeaf::default()
        };
        let none = Filter::default;
        for (filter, fits) in [
            (none(), true),
            (Filter { kinds: vec![EventType::ToolInvocation], ..none() }, true),
            (Filter { kinds: vec![EventType::Authentication], ..none() }, false),
            (Filter { principals: vec![other, who], ..none() }, true),
            (Filter { principals: vec![other], ..none() }, false),
            (Filter { sessions: vec![session], ..none() }, true),
            (Filter { sessions: vec![SessionId::from_bytes([4; 16])], ..none() }, false),
            (Filter { outcomes: vec![Outcome::Success], ..none() }, false),
            (Filter { actions: vec!["tool.invoke".into()], ..none() }, true),
            (Filter { external: Some(true), ..none() }, false),
        ] {
            assert_eq!((filter.admits(&event), filter.admits_leaf(&leaf)), (fits, fits), "{filter:?}");
        }
        assert!(!Filter { words: words("echo"), ..none() }.admits(&event));
    }

    #[test]
    fn a_name_counts_as_words_of_its_principals_events() {
        let clerk = PrincipalId::from_bytes([1; 16]);
        let names = BTreeMap::from([(clerk, words("mail-clerk"))]);
        let search = |text: &str| Filter { words: words(text), names: names.clone(), ..Filter::default() };
        let others = AuditEvent { resource: "tool:echo@1.0.0".into(), ..AuditEvent::default() };
        let own = AuditEvent { principal_id: clerk.to_string(), ..others.clone() };
        let delegated = AuditEvent { on_behalf_of: clerk.to_string(), ..others.clone() };
        assert!(search("Clerk").admits(&own) && search("mail-clerk echo").admits(&delegated));
        assert!(!search("clerk").admits(&others) && !search("clerk print").admits(&own));
        assert!(search("echo").admits(&others));
    }

    #[test]
    fn the_consoles_mark_hides_only_routine_reads() {
        let filter = Filter { hide_console_reads: true, ..Filter::default() };
        let read = AuditEvent {
            event_type: EventType::DataAccess.into(),
            outcome: Outcome::Success.into(),
            action: "incident.read".into(),
            metadata: [(fields::VIA.to_owned(), fields::CONSOLE.to_owned())].into(),
            ..AuditEvent::default()
        };
        assert!(!filter.admits(&read) && Filter::default().admits(&read));
        let mut unmarked = read.clone();
        unmarked.metadata.clear();
        let preview = AuditEvent { action: "server.upgrade".into(), ..read.clone() };
        assert!(!filter.admits(&preview));
        let requests = AuditEvent { action: "access.request".into(), ..read.clone() };
        assert!(!filter.admits(&requests));
        let check = AuditEvent { action: "authorization.check".into(), ..read.clone() };
        assert!(!filter.admits(&check));
        let mut shown = vec![
            unmarked,
            AuditEvent { event_type: EventType::ConfigurationChange.into(), ..requests },
            AuditEvent { event_type: EventType::ConfigurationChange.into(), ..preview },
            AuditEvent { event_type: EventType::ConfigurationChange.into(), ..read.clone() },
            AuditEvent { outcome: Outcome::Denied.into(), ..read.clone() },
            AuditEvent { outcome: Outcome::Failure.into(), ..read.clone() },
            AuditEvent { external: true, ..read.clone() },
            AuditEvent { on_behalf_of: PrincipalId::from_bytes([1; 16]).to_string(), ..read.clone() },
        ];
        for action in ["audit.export", "consent.read", "privacy.access", "privacy.export", "tool.list"] {
            shown.push(AuditEvent { action: action.into(), ..read.clone() });
        }
        for event in shown {
            assert!(filter.admits(&event), "{event:?}");
        }
    }

    #[test]
    fn what_permitted_and_what_forbade_both_decided() {
        let mut event = AuditEvent { policy_violations: vec!["p1".into()], ..AuditEvent::default() };
        event.metadata.insert(fields::PERMITTED_BY.into(), "role:a; p2".into());
        for (policy, fits) in [("p1", true), ("role:a", true), ("p2", true), ("a", false)] {
            let filter = Filter { policies: vec![policy.into()], ..Filter::default() };
            assert_eq!(filter.admits(&event), fits, "{policy}");
        }
    }

    #[test]
    fn a_policys_name_counts_among_the_words_of_what_it_decided() {
        let refused_by = |policy: &str| AuditEvent {
            resource: "tool:echo@1.0.0".into(),
            policy_violations: vec![policy.into()],
            ..AuditEvent::default()
        };
        let policy_names = BTreeMap::from([("p1".to_owned(), words("blocked-tools"))]);
        let filter = Filter { words: words("blocked-tools echo"), policy_names, ..Filter::default() };
        assert!(filter.admits(&refused_by("p1")));
        assert!(!filter.admits(&refused_by("p2")));
    }

    #[test]
    fn all_that_is_asked_must_fit() {
        let event = AuditEvent {
            resource: "tool:echo@1.0.0".into(),
            source_ip: "192.0.2.1".into(),
            risk_score: 0.5,
            policy_violations: vec!["p1".into()],
            ..AuditEvent::default()
        };
        let mut filter = Filter { tools: vec!["x".into(), "echo".into()], ..Filter::default() };
        assert!(filter.looks_inside() && filter.admits_inside(&event));
        filter.min_risk = Some(0.5);
        filter.policies = vec!["p1".into()];
        filter.words = words("Echo tool");
        assert!(filter.admits_inside(&event));
        filter.source_ips = vec!["192.0.2.2".into()];
        assert!(!filter.admits_inside(&event));
        // What can't be opened is not found by what was in it.
        assert!(
            !Filter { tools: vec!["echo".into()], ..Filter::default() }.admits_inside(&AuditEvent::default())
        );
    }
}
