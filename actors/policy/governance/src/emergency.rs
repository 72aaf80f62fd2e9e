//! Emergency overrides: a named holder may, for some minutes, do what roles and policies deny. No I/O.

use std::{collections::BTreeSet, time::Duration};

use aesp_policy::Resource;
use aesp_proto::{OverrideId, PrincipalId, Timestamp};
use serde::{Deserialize, Serialize};

use crate::Error;

/// The longest that one lasts.
const LONGEST: Duration = Duration::from_secs(3_600);
/// How long its review may wait before it is reported as overdue.
const REVIEWED_WITHIN: Duration = Duration::from_secs(3 * 24 * 3_600);
const MAX_LISTED: usize = 20;

/// What an emergency may allow. Nothing here touches the record, the exceptions themselves, keys, or gives lasting permissions.
const POSSIBLE: [&str; 25] = [
    "config.read",
    "config.write",
    "contract.activate",
    "contract.create",
    "contract.list",
    "contract.read",
    "contract.retire",
    "policy.delete",
    "policy.list",
    "policy.read",
    "role.list",
    "role.revoke",
    "runtime.drain",
    "runtime.list",
    "runtime.revoke",
    "session.create",
    "session.destroy",
    "session.list",
    "session.read",
    "session.renew",
    "tool.cancel",
    "tool.invoke",
    "tool.list",
    "tool.outcome",
    "tool.resolve",
];

/// What an override allows, and nothing else.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scope {
    /// The actions, each by its whole name.
    pub actions: BTreeSet<String>,
    /// The tools that may be called.
    pub tools: BTreeSet<String>,
}

/// An exception from the rules, in force, or over and perhaps reviewed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Override {
    /// Names it.
    pub id: OverrideId,
    /// Who has it. Nobody else.
    pub holder: PrincipalId,
    /// For what.
    pub scope: Scope,
    /// Why.
    pub reason: String,
    /// Where the emergency is dealt with.
    pub ticket: String,
    /// Since when.
    pub from: Timestamp,
    /// Until when, at the latest.
    pub until: Timestamp,
    /// When it ended, and who ended it; nobody if its time was over.
    pub ended: Option<(Timestamp, Option<PrincipalId>)>,
    /// What was found about it afterwards.
    pub review: Option<Review>,
    /// Whether it is on record that the review is late.
    pub(crate) reminded: bool,
}

/// What somebody found who looked at what was done under an override.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Review {
    /// Who looked.
    pub by: PrincipalId,
    /// When.
    pub at: Timestamp,
    /// What was found.
    pub findings: String,
}

impl Scope {
    /// Checks that it is narrow, and of what an emergency may allow.
    ///
    /// # Errors
    /// [`Error::Invalid`].
    pub fn check(&self) -> Result<(), Error> {
        let invalid = |what: String| Err(Error::Invalid(what));
        if self.actions.is_empty() || self.actions.len() > MAX_LISTED || self.tools.len() > MAX_LISTED {
            return invalid("an override names 1 to 20 actions, and at most 20 tools".into());
        }
        if let Some(action) = self.actions.iter().find(|action| !POSSIBLE.contains(&action.as_str())) {
            let action: String = action.chars().take(64).collect();
            return invalid(format!("no emergency allows {action:?}; it may allow {}", POSSIBLE.join(", ")));
        }
        if self.actions.contains("tool.invoke") == self.tools.is_empty() {
            return invalid("tool.invoke and the names of the tools go together".into());
        }
        Ok(())
    }

    fn covers(&self, action: &str, resource: &Resource<'_>) -> bool {
        let tool = match resource {
            Resource::Tool { name, .. } => self.tools.contains(*name),
            Resource::Tenant(_) | Resource::Session { .. } => true,
            // An override can't say which data it is for.
            Resource::Data { .. } => false,
        };
        tool && self.actions.contains(action)
    }
}

impl Override {
    pub(crate) fn begin(
        id: OverrideId,
        holder: PrincipalId,
        scope: Scope,
        reason: &str,
        ticket: &str,
        now: Timestamp,
        lasts: Duration,
    ) -> Result<Self, Error> {
        scope.check()?;
        let invalid = |what: &str| Err(Error::Invalid(what.to_owned()));
        if reason.trim().is_empty() || reason.len() > 2_000 || ticket.trim().is_empty() || ticket.len() > 200
        {
            return invalid("an override has a reason of at most 2000 bytes and a ticket of at most 200");
        }
        if lasts < Duration::from_secs(60) || lasts > LONGEST {
            return invalid("an override lasts 1 to 60 minutes");
        }
        Ok(Self {
            id,
            holder,
            scope,
            reason: reason.to_owned(),
            ticket: ticket.to_owned(),
            from: now,
            until: now.plus(lasts),
            ended: None,
            review: None,
            reminded: false,
        })
    }

    /// Returns whether it is in force.
    #[must_use]
    pub fn holds(&self, now: Timestamp) -> bool {
        self.ended.is_none() && now < self.until
    }

    /// Returns whether it allows this at `now`.
    #[must_use]
    pub fn allows(&self, who: PrincipalId, action: &str, resource: &Resource<'_>, now: Timestamp) -> bool {
        self.holder == who && self.holds(now) && self.scope.covers(action, resource)
    }

    /// Ends it, by somebody, or because its time is over.
    ///
    /// # Errors
    /// [`Error::Over`] if it has ended.
    pub(crate) fn end(&mut self, by: Option<PrincipalId>, now: Timestamp) -> Result<(), Error> {
        if self.ended.is_some() {
            return Err(Error::Over);
        }
        self.ended = Some((now, by));
        Ok(())
    }

    /// Closes its review.
    ///
    /// # Errors
    /// [`Error::OwnRequest`] for its holder, [`Error::Invalid`] while it is in force, was reviewed, or nothing is said.
    pub(crate) fn close(&mut self, by: PrincipalId, findings: &str, now: Timestamp) -> Result<(), Error> {
        let invalid = |what: &str| Err(Error::Invalid(what.to_owned()));
        if by == self.holder {
            return Err(Error::OwnRequest);
        }
        if self.ended.is_none() {
            return invalid("the override is in force: end it first");
        }
        if self.review.is_some() {
            return invalid("the override was reviewed already");
        }
        if findings.trim().is_empty() || findings.len() > 4_096 {
            return invalid("findings say what was found, in at most 4096 bytes");
        }
        self.review = Some(Review { by, at: now, findings: findings.to_owned() });
        Ok(())
    }

    /// Notes that nobody has reviewed it in time. Returns whether that is news.
    pub(crate) fn remind(&mut self, now: Timestamp) -> bool {
        let late = self.ended.is_some_and(|(ended, _)| ended.plus(REVIEWED_WITHIN) <= now);
        let news = late && self.review.is_none() && !self.reminded;
        self.reminded |= news;
        news
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::{Operations, TenantId};
    use proptest::prelude::*;

    use super::*;

    const MINUTE: i64 = 60_000;

    fn person(number: u8) -> PrincipalId {
        PrincipalId::from_bytes([number; 16])
    }

    fn scope(actions: &[&str], tools: &[&str]) -> Scope {
        let texts = |texts: &[&str]| texts.iter().map(|text| (*text).to_owned()).collect();
        Scope { actions: texts(actions), tools: texts(tools) }
    }

    fn begun() -> Override {
        let scope = scope(&["config.write", "tool.invoke"], &["restart"]);
        let lasts = Duration::from_secs(600);
        Override::begin(
            OverrideId::from_bytes([1; 16]),
            person(1),
            scope,
            "fire",
            "INC-1",
            Timestamp(0),
            lasts,
        )
        .unwrap()
    }

    fn tool(name: &str) -> Resource<'_> {
        Resource::Tool {
            tenant: TenantId::PLATFORM,
            name,
            version: "1.0.0",
            effects: "READ_ONLY",
            risk: "HIGH",
            classification: "INTERNAL",
            tags: &[],
            required_roles: &[],
            development: false,
        }
    }

    #[test]
    fn a_scope_is_narrow_and_never_touches_the_record() {
        for (actions, tools) in [
            (&[][..], &[][..]),
            (&["*"], &[]),
            (&["audit.operate"], &[]),
            (&["retention.erase"], &[]),
            (&["override.begin"], &[]),
            (&["role.assign"], &[]),
            (&["tool.invoke"], &[]),
            (&["config.write"], &["restart"]),
        ] {
            assert!(scope(actions, tools).check().is_err(), "{actions:?} {tools:?}");
        }
        scope(&["role.revoke", "policy.delete"], &[]).check().unwrap();
        let operations = Operations::load();
        let is_declared = |action: &&str| operations.iter().any(|(_, declared)| declared.action == **action);
        assert!(POSSIBLE.iter().all(is_declared), "each is an operation");
    }

    #[test]
    fn it_is_for_its_holder_and_what_it_names() {
        let own = begun();
        let now = Timestamp(MINUTE);
        assert!(own.allows(person(1), "tool.invoke", &tool("restart"), now));
        assert!(own.allows(person(1), "config.write", &Resource::Tenant(TenantId::PLATFORM), now));
        assert!(!own.allows(person(2), "tool.invoke", &tool("restart"), now));
        assert!(!own.allows(person(1), "tool.invoke", &tool("pay"), now));
        assert!(!own.allows(person(1), "policy.delete", &Resource::Tenant(TenantId::PLATFORM), now));
        assert!(!own.allows(person(1), "tool.invoke", &tool("restart"), Timestamp(10 * MINUTE)));
    }

    proptest! {
        #[test]
        fn what_is_over_allows_nothing_and_is_reviewed_once_by_another(
            steps in proptest::collection::vec((0_i64..3 * MINUTE, 0_u8..3, 1_u8..3), 1..20),
        ) {
            let mut own = begun();
            let mut now = 0;
            for (passed, what, by) in steps {
                now += passed;
                let before = own.clone();
                let at = Timestamp(now);
                match what {
                    0 => prop_assert_eq!(own.end(Some(person(by)), at).is_ok(), before.ended.is_none()),
                    1 => {
                        let may = by != 1 && before.ended.is_some() && before.review.is_none();
                        prop_assert_eq!(own.close(person(by), "fine", at).is_ok(), may);
                    }
                    _ => prop_assert_eq!(own.remind(at), false, "within days"),
                }
                let holds = own.allows(person(1), "tool.invoke", &tool("restart"), at);
                prop_assert_eq!(holds, own.ended.is_none() && now < 10 * MINUTE);
            }
        }
    }
}
