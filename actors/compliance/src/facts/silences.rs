//! Whether a silence keeps a rule's alerts from everybody.

use std::{cmp::Reverse, time::Duration};

use aesp_alerts::{RuleForm, Silence};
use aesp_proto::{Error, TenantId, Timestamp};

use super::{Reader, routes::severity_of};
use crate::Fact::{self, Is};

/// A silence up to this long is maintenance.
const LONG: Duration = Duration::from_secs(86_400);
/// A silence that begins so soon after one with the same matchers continues it.
const RENEWAL: Duration = Duration::from_secs(900);

/// Returns whether the silence fits the rule's alerts about any principal, session or tool that it doesn't name.
fn covers(silence: &Silence, rule: &RuleForm, tenant: TenantId) -> bool {
    let mut labels = rule.alert_labels();
    for name in &rule.group_by {
        labels.insert(name.trim_start_matches("field:").into(), "any value".into());
    }
    labels.insert("severity".into(), severity_of(rule).name().into());
    labels.insert("tenant".into(), tenant.to_string());
    silence.fits(&labels)
}

/// Returns a fact for each silence that covers the rule. It leaves out the matchers and the reason, which may name people.
pub(super) fn silenced(rule: &RuleForm, silences: &[Silence], tenant: TenantId) -> Vec<Fact> {
    let covering = silences.iter().filter(|silence| covers(silence, rule, tenant));
    let facts = covering.map(|silence| {
        let is_brief = silence.until.since(silence.from) <= LONG;
        let length = if is_brief { "at most" } else { "more than" };
        Is(is_brief, format!("the alert {} is silenced for {length} a day by {}", rule.name, silence.id))
    });
    facts.collect()
}

/// Returns the silences that aren't over, each from the beginning of the first one that it renews.
fn lasting(mut all: Vec<Silence>, now: Timestamp) -> Vec<Silence> {
    all.sort_by_key(|silence| Reverse(silence.until));
    let mut lasting = Vec::from_iter(all.iter().filter(|silence| silence.until > now).cloned());
    for silence in &mut lasting {
        for earlier in &all {
            if earlier.matchers == silence.matchers && earlier.until.plus(RENEWAL) >= silence.from {
                silence.from = silence.from.min(earlier.from);
            }
        }
    }
    lasting
}

impl Reader<'_> {
    pub(super) async fn silences(&self) -> Result<Vec<Silence>, Error> {
        let tenant = self.view.tenant.id();
        let read = self.wiring.store.run(move |tx| {
            Box::pin(async move { Ok::<_, Error>(aesp_alerts::list_silences(tx, tenant, None).await?) })
        });
        Ok(lasting(read.await?, self.now))
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::{PrincipalId, SilenceId};

    use super::*;

    fn hour(number: i64) -> Timestamp {
        Timestamp(number * 3_600_000)
    }

    fn silence(matcher: &str, from: i64, until: i64) -> Silence {
        Silence {
            id: SilenceId::from_bytes([1; 16]),
            matchers: vec![matcher.parse().unwrap()],
            from: hour(from),
            until: hour(until),
            reason: "maintenance".into(),
            author: PrincipalId::from_bytes([2; 16]),
        }
    }

    #[test]
    fn a_silence_that_is_renewed_each_day_is_a_long_one() {
        let rule = RuleForm { name: "break-glass".into(), ..RuleForm::default() };
        let passes = |all: Vec<Silence>| {
            let facts = silenced(&rule, &lasting(all, hour(25)), TenantId::PLATFORM);
            matches!(facts[..], [Is(true, _)])
        };
        let own = "alertname=break-glass";
        assert!(!passes(vec![silence(own, 0, 10), silence(own, 10, 20), silence(own, 19, 30)]));
        assert!(passes(vec![silence(own, 0, 10), silence(own, 19, 30)]));
        assert!(passes(vec![silence("alertname=other", 0, 20), silence(own, 19, 30)]));
    }
}
