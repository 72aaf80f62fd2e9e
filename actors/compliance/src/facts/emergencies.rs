//! Emergency overrides: whether a second person approved them, and whether another reviewed them in time.

use std::time::Duration;

use aesp_governance::Override;
use aesp_proto::{Error, Timestamp};

use super::{
    PAGE, Reader, accounts::Credentials, authority::owners_at, logged::lapse, page, pages,
    workflows::Coverage,
};
use crate::{
    Fact::{self, Is, Lapse, Unknown},
    Facts, Settings,
    check::Check,
};

impl Reader<'_> {
    pub(super) async fn emergencies(
        &self,
        coverage: &Coverage,
        settings: &Settings,
        credentials: &Credentials,
    ) -> Result<Facts, Error> {
        let tenant = self.view.tenant.id();
        let overrides = pages(&self.wiring.store, move |tx, cursor| {
            Box::pin(async move {
                let rows = aesp_governance::list_overrides(tx, tenant, cursor.parse().ok(), PAGE).await?;
                Ok(page(rows, |one| one.id.to_string()))
            })
        });
        let overrides = overrides.await?;
        let mut second_person = coverage.overrides.clone();
        second_person.extend(self.begun_alone(&overrides, credentials).await?);
        second_person.extend(Box::pin(self.last_approved("override.begin", credentials)).await?);
        let within = Duration::from_millis(settings.limit(Check::find("overrides-reviewed")?));
        let mut reviews =
            Vec::from_iter(overrides.iter().filter_map(|one| self.review_of(one, within, credentials)));
        // A lapse is ignored once it is on record, so it can't be the only fact.
        if overrides.iter().all(|one| one.review.is_some()) {
            reviews.push(Is(true, "no override waits for its review".into()));
        }
        Ok(Facts::from([("emergency-second-person", second_person), ("overrides-reviewed", reviews)]))
    }

    /// Returns the overrides without a second person: those in force, and those that began since the last results.
    async fn begun_alone(
        &self,
        overrides: &[Override],
        credentials: &Credentials,
    ) -> Result<Vec<Fact>, Error> {
        let in_force = Vec::from_iter(overrides.iter().filter(|one| one.holds(self.now)));
        // The log's clock may be another node's.
        let start =
            in_force.iter().map(|one| Timestamp(one.from.0 - 60_000)).fold(self.since, Timestamp::min);
        let changes = self.changes(&["override.begin"], start).await?;
        let mut facts = self.doubts(&changes, credentials);
        facts.extend(changes.logged.lapses(|event| {
            let fault = changes.fault(event)?;
            let id = event.resource.strip_prefix("override:")?;
            if in_force.iter().any(|one| one.id.to_string() == id) {
                return Some(Is(false, format!("{id}: is in force {fault}")));
            }
            (event.timestamp_ms >= self.since.0).then(|| lapse(event, format!("{id}: was begun {fault}")))
        }));
        Ok(facts)
    }

    /// A review can't be repeated, so one that came late or was not independent is a lapse.
    fn review_of(&self, emergency: &Override, within: Duration, credentials: &Credentials) -> Option<Fact> {
        let id = emergency.id;
        let ended = emergency.ended.map_or(emergency.until, |(at, _)| at.min(emergency.until));
        let Some(review) = &emergency.review else {
            return Some(Fact::age(format!("{id} awaits its review"), Some(ended), self.now));
        };
        if review.at < self.since {
            return None;
        }
        if owners_at(&self.view.identity, review.by, review.at).contains(&emergency.holder) {
            return Some(Lapse(review.at, format!("{id}: was reviewed by its holder's own account")));
        }
        if review.at.since(ended) > within {
            return Some(Lapse(review.at, format!("{id}: was reviewed late")));
        }
        let is_doubtful = self.is_same_person(review.by, emergency.holder, review.at, credentials);
        is_doubtful.then(|| Unknown(format!("{id}: was reviewed by the person who answers for its holder")))
    }
}
