//! Lets a search name policies. Events have only their ids.

use aesp_audit::Filter;
use aesp_call::Granted;
use aesp_policy::Policy;
use aesp_proto::{Error, TenantId, TokenId, actions};

use super::{Audit, names::best_names};

/// Policies that one transaction reads, each with its text.
const PAGE: usize = 100;

impl Audit {
    /// Adds what events call each policy that the filter asks for by name. Returns a warning for each name that it doesn't find.
    pub(super) async fn resolve_policies(
        &self,
        granted: &Granted,
        filter: &mut Filter,
    ) -> Result<Vec<String>, Error> {
        let names = Vec::from_iter(filter.policies.iter().filter(|entry| may_be_name(entry)).cloned());
        let mut warnings = Vec::new();
        if names.is_empty() {
            return Ok(warnings);
        }
        let policies = self.readable_policies(granted).await?;
        for name in names {
            let Some(policy) = policies.iter().find(|policy| policy.name == name) else {
                warnings.push(format!("no policy that you may read is named {name}; give a deleted policy's id, and a role as role:NAME"));
                continue;
            };
            let sources = self.sources_of(granted.tenant(), policy.clone()).await?;
            filter.policies.extend(sources);
        }
        Ok(warnings)
    }

    /// Adds the policies whose names fit the filter's words.
    pub(super) async fn match_policy_names(
        &self,
        granted: &Granted,
        filter: &mut Filter,
    ) -> Result<(), Error> {
        let policies = self.readable_policies(granted).await?;
        let names = policies.iter().map(|policy| (policy.id, policy.name.as_str()));
        let fitting = best_names(names, &filter.words);
        for policy in policies {
            let Some(shared) = fitting.get(&policy.id) else { continue };
            for source in self.sources_of(granted.tenant(), policy).await? {
                filter.policy_names.insert(source, shared.clone());
            }
        }
        Ok(())
    }

    /// Returns the tenant's policies, disabled ones too. Returns none to a caller who may not read them: a search would show their names.
    async fn readable_policies(&self, granted: &Granted) -> Result<Vec<Policy>, Error> {
        let tenant = granted.tenant();
        let mut all: Vec<Policy> = Vec::new();
        if !self.base.may_read(granted.caller(), &actions::POLICY_READ, tenant).await {
            return Ok(all);
        }
        loop {
            let after = all.last().map(|policy| policy.id);
            let read = self.base.store.run(move |tx| {
                Box::pin(
                    async move { Ok::<_, Error>(aesp_policy::list_policies(tx, tenant, after, PAGE).await?) },
                )
            });
            let page = read.await?;
            let is_last = page.len() < PAGE;
            all.extend(page);
            if is_last {
                return Ok(all);
            }
        }
    }

    /// Returns what events can call a policy: its id, and `ID@VERSION` for a version that decided as a canary.
    async fn sources_of(&self, tenant: TenantId, policy: Policy) -> Result<Vec<String>, Error> {
        let id = policy.id;
        let prefix = if policy.guard_rail { "platform:" } else { "" };
        let read = self.base.store.run(move |tx| {
            let policy = policy.clone();
            Box::pin(async move { Ok::<_, Error>(aesp_policy::list_versions(tx, tenant, &policy).await?) })
        });
        let versions = read.await?;
        let mut sources = vec![format!("{prefix}{id}")];
        sources.extend(versions.iter().map(|one| format!("{prefix}{id}@{}", one.version)));
        Ok(sources)
    }
}

/// Returns false for what events themselves call a role, a guard-rail, an override, a policy or a canary.
fn may_be_name(entry: &str) -> bool {
    let has_prefix = ["role:", "platform:", "override:"].into_iter().any(|prefix| entry.starts_with(prefix));
    let id = entry.split_once('@').map_or(entry, |(id, _)| id);
    !has_prefix && id.parse::<TokenId>().is_err()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_events_record_is_not_looked_up() {
        let id = TokenId::from_bytes([1; 16]);
        for entry in [id.to_string(), format!("{id}@1.1.0"), format!("platform:{id}"), "role:agent".into()] {
            assert!(!may_be_name(&entry), "{entry}");
        }
        assert!(may_be_name("blocked-tools"));
    }
}
