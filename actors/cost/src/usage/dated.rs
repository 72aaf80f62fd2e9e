//! Whom and which month usage is charged to if it is dated in the past.

use aesp_proto::{Error, Timestamp, v1};

use crate::{
    Attribution, Costs, Snapshot,
    calendar::{self, DAY_MS},
    closings::Closings,
    moves::Moves,
};

/// The name and the column of each label.
const LABELS: [[&str; 2]; 2] = [["cost centre", "cost_center"], ["project", "project"]];

impl Costs {
    /// Gives `to` the cost centre and the project that its principal, called `name`, had at the time of the usage. Returns warnings,
    /// which are the same for like usage.
    ///
    /// # Errors
    /// `INVALID_REQUEST`; the store's.
    pub async fn backdate(
        &self,
        costs: &Snapshot,
        usage: &v1::AccountingEvent,
        name: &str,
        to: &mut Attribution,
    ) -> Result<Vec<String>, Error> {
        let Some(at) = calendar::given("timestamp_ms", usage.timestamp_ms)? else { return Ok(Vec::new()) };
        let tenant = costs.tenant;
        let principal = to.principal;
        let read = self.0.store.run(move |tx| {
            Box::pin(futures::future::try_join(
                Moves::load(tx, tenant, principal),
                Closings::load(tx, tenant),
            ))
        });
        let (moves, closings) = read.await?;
        let mut warnings = Vec::from_iter(closings.until().and_then(|open| booked_later(costs, at, open)));
        let is_old = self.0.clock.now().0 - at.0 > DAY_MS;
        let assigned = costs.labels_of(principal, std::iter::empty());
        let given = [&usage.cost_center, &usage.project_id];
        for (place, label) in [&mut to.cost_center, &mut to.project].into_iter().enumerate() {
            let [kind, column] = LABELS[place];
            let then = moves.labels_at(at).map(|labels| &labels[place]);
            if !given[place].trim().is_empty() || then == Some(&*label) {
                continue;
            }
            // A directory's changes are not noted, nor are those under an earlier release.
            let is_noted = !moves.is_empty() && !assigned[place].is_empty();
            let is_unknown = then.is_some() || (is_old && !is_noted);
            if let Some(then) = then.filter(|then| !then.is_empty()) {
                warnings.push(format!(
                    "earlier usage of {name:?} goes to the {kind} {then:?}, which it had at that time; for another, give the usage a {column}"
                ));
                label.clone_from(then);
            } else if is_unknown && !label.is_empty() {
                warnings.push(format!(
                    "earlier usage of {name:?} goes to its present {kind} {label:?}, because none is known for that time; for another, give the usage a {column}"
                ));
            }
        }
        Ok(warnings)
    }
}

fn booked_later(costs: &Snapshot, at: Timestamp, open: Timestamp) -> Option<String> {
    let zone = &costs.settings().zone;
    (at < open).then(|| {
        format!(
            "{} is closed, so its late usage is on the statement of {}, and changes no proportions of shared costs",
            zone.format("%Y-%m", at),
            zone.format("%Y-%m", open)
        )
    })
}
