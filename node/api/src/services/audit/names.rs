//! Lets the text of a search match the names of principals and policies. Events have only their ids.

use std::collections::{BTreeMap, BTreeSet};

use aesp_audit::{Filter, words};
use aesp_call::Granted;
use aesp_proto::{Error, PrincipalId, actions, v1::AuditFilter};

use super::Audit;

/// Each name is one more term to look up in the index.
const MAX_NAMES: usize = 100;

impl Audit {
    /// Adds the ids of the policies that the filter names and, if the request asks for that, the names that fit its words.
    /// Returns warnings about names that it doesn't know.
    pub(super) async fn match_names(
        &self,
        granted: &Granted,
        asked: Option<&AuditFilter>,
        filter: &mut Filter,
    ) -> Result<Vec<String>, Error> {
        let warnings = Box::pin(self.resolve_policies(granted, filter)).await?;
        let Some(asked) = asked.filter(|asked| asked.text_matches_names) else { return Ok(warnings) };
        if filter.words.is_empty() {
            return Ok(warnings);
        }
        let tenant = granted.tenant();
        // The results would show whose name a word is in.
        Box::pin(self.base.access.permit_tenant(granted.caller(), &actions::PRINCIPAL_READ, tenant)).await?;
        let view = self.base.views.get(tenant).await?;
        let names = view.identity.principals().map(|principal| (principal.id, principal.name.as_str()));
        filter.names = id_as_name(&asked.text).unwrap_or_else(|| best_names(names, &filter.words));
        Box::pin(self.match_policy_names(granted, filter)).await?;
        Ok(warnings)
    }
}

/// Treats a principal's id as its name, so that it finds what the principal did as well as the events that mention it.
fn id_as_name(text: &str) -> Option<BTreeMap<PrincipalId, BTreeSet<String>>> {
    let id = text.trim().parse::<PrincipalId>().ok()?;
    Some(BTreeMap::from([(id, words(text))]))
}

/// Returns the wanted words of each name that has some. Names with more of them come first, and then those with fewer other words.
pub(super) fn best_names<'a, Id: Ord>(
    names: impl Iterator<Item = (Id, &'a str)>,
    wanted: &BTreeSet<String>,
) -> BTreeMap<Id, BTreeSet<String>> {
    let mut found = Vec::new();
    for (id, name) in names {
        let lower = name.to_lowercase();
        if !wanted.iter().any(|word| lower.contains(word.as_str())) {
            continue;
        }
        let own = words(name);
        let shared = &own & wanted;
        if !shared.is_empty() {
            let missing = wanted.len() - shared.len();
            found.push((missing, own.len(), id, shared));
        }
    }
    found.sort_unstable();
    found.into_iter().take(MAX_NAMES).map(|(_, _, id, shared)| (id, shared)).collect()
}

#[cfg(test)]
mod tests {
    use aesp_proto::v1::AuditEvent;

    use super::*;

    #[test]
    fn an_id_or_a_name_finds_what_its_principal_did_and_what_was_done_to_it() {
        let bob = PrincipalId::from_bytes([1; 16]).to_string();
        let admin = PrincipalId::from_bytes([2; 16]).to_string();
        let filter = Filter { words: words(&bob), names: id_as_name(&bob).unwrap(), ..Filter::default() };
        let event = |actor: &str, subject: &str| AuditEvent {
            principal_id: actor.to_owned(),
            resource: format!("principal:{subject}"),
            ..AuditEvent::default()
        };

        assert!(filter.admits(&event(&bob, &admin)));
        assert!(filter.admits(&event(&admin, &bob)));
        assert!(!filter.admits(&event(&admin, &admin)));
        assert!(id_as_name("bob").is_none());

        let names = BTreeMap::from([(bob.parse().unwrap(), words("bob"))]);
        let by_name = Filter { words: words("bob"), names, ..Filter::default() };
        assert!(by_name.admits(&event(&admin, &bob)));
        assert!(!by_name.admits(&event(&admin, &admin)));
    }

    #[test]
    fn a_whole_name_is_found_among_many_that_share_its_words() {
        let id = |number: u8| PrincipalId::from_bytes([number; 16]);
        let mut all =
            Vec::from_iter((0..200).map(|number| (id(number), format!("ann.n{number}@example.com"))));
        all.extend([(id(200), "ann@example.com".to_owned()), (id(201), "joanna".to_owned())]);
        let search = |text: &str| best_names(all.iter().map(|(id, name)| (*id, name.as_str())), &words(text));

        let found = search("Ann@Example.com echo");
        assert_eq!(found.len(), MAX_NAMES);
        assert_eq!(found[&id(200)], words("ann example com"));
        assert_eq!(search("joanna"), BTreeMap::from([(id(201), words("joanna"))]));
        assert!(search("anna").is_empty());
    }

    #[test]
    fn a_name_with_capitals_is_found() {
        let found = best_names([(1, "Blocked-Tools"), (2, "other")].into_iter(), &words("blocked"));
        assert_eq!(found, BTreeMap::from([(1, words("blocked"))]));
    }
}
