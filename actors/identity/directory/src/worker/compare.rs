//! Updates principals to match the mirror. Only those whose entry, groups or row changed are compared.

use std::{
    collections::{BTreeSet, HashMap, HashSet},
    sync::Arc,
    time::Duration,
};

use aesp_audit::Event;
use aesp_identity::{Change, OnTakenName, Person};
use aesp_proto::{
    Entropy, TenantId, Timestamp, actions,
    v1::{EventType, Outcome},
};
use aesp_storage::Transaction;
use tokio::task::yield_now;
use tracing::{info, warn};

use super::{Rows, Worker};
use crate::{Error, Nested};

/// People whom one transaction changes, and who are compared before others get their turn on the thread.
const PEOPLE: usize = 100;
/// Groups that a person may have.
const GROUPS: usize = 1_000;
/// Groups that an event names.
const GROUPS_NAMED: usize = 50;
/// How often everybody is compared though nothing has changed.
const EVERYBODY: Duration = Duration::from_secs(60);

/// What the comparisons so far have left.
#[derive(Default)]
pub(super) struct Compared {
    /// Users whose comparison waits until the groups have been read again.
    pub(super) put_off: HashSet<String>,
    /// What people would become who wait for the brake.
    losses: HashMap<String, Person>,
    /// When everybody is compared next: at the latest when the first account ends by itself.
    good_until: Timestamp,
    /// Whether the directory counted as unavailable.
    unavailable: bool,
}

impl Worker {
    /// Brings the principals that come from the directory up to date with it.
    pub(super) async fn compare(&mut self) -> Result<(), Error> {
        let now = self.now();
        let stay = Duration::from_secs(self.directory.settings.offline_seconds.into());
        let seen = self.state.current_at.max(self.directory.applied_at);
        let unavailable = !self.current && now.since(seen) >= stay;
        if !self.current && !unavailable {
            return Ok(());
        }
        let mut changes = Vec::new();
        for (number, id) in self.due(unavailable, now).await?.into_iter().enumerate() {
            if number % PEOPLE == PEOPLE - 1 {
                yield_now().await;
            }
            changes.extend(self.compare_one(id, unavailable, now));
        }
        if !unavailable {
            changes.extend(self.joining(now));
        }
        let accepted = self.directory.accepted_at > self.state.accepted_at;
        let losses = &mut self.compared.losses;
        let people = self.people.known.len();
        if accepted || self.brake.lets(losses.len(), people, now) {
            changes.extend(std::mem::take(losses).into_values());
        }
        let held = losses.len() as u64;
        for some in changes.chunks(PEOPLE) {
            self.provide(some.to_vec()).await?;
        }
        if held != self.state.held || accepted {
            if held > 0 && self.state.held == 0 {
                let why = format!("{held} of {people} people would lose something at once");
                self.say(actions::DIRECTORY_HELD, Outcome::Failure, why).await?;
            }
            self.state.held = held;
            self.state.accepted_at = self.directory.accepted_at;
            self.keep(Rows::default(), true).await?;
        }
        Ok(())
    }

    /// Returns the ids of those who may not be what the directory says.
    async fn due(&mut self, unavailable: bool, now: Timestamp) -> Result<HashSet<String>, Error> {
        let written =
            self.people.catch_up(&self.work.wiring.store, self.tenant, &self.directory.name).await?;
        self.state.people = self.people.known.len() as u64;
        let mut due = self.mirror.take_touched();
        self.people.unmatched |= due.iter().any(|id| !self.people.known.contains_key(id));
        due.extend(written.into_iter().chain(self.compared.put_off.drain()));
        if unavailable != self.compared.unavailable || now >= self.compared.good_until {
            self.compared.unavailable = unavailable;
            self.compared.good_until = now.plus(EVERYBODY);
            due.extend(self.people.known.keys().cloned());
        }
        Ok(due)
    }

    /// Returns the entries of people who came in by another system. They may never bring a password, and must leave all the same.
    fn joining(&mut self, now: Timestamp) -> Vec<Person> {
        let on_taken: OnTakenName = self.directory.settings.taken_name.into();
        let unmatched = std::mem::take(&mut self.people.unmatched);
        if on_taken != OnTakenName::Join || !unmatched || self.people.others.is_empty() {
            return Vec::new();
        }
        let nested = self.directory.settings.nested != Nested::Direct;
        let ids = self.mirror.called(&self.people.others.values().collect());
        let new = ids.into_iter().filter(|id| !self.people.known.contains_key(*id));
        new.filter_map(|id| self.mirror.person(&self.directory.name, id, nested, now)).map(bounded).collect()
    }

    /// Returns what somebody becomes at once; a loss is noted for the brake instead.
    fn compare_one(&mut self, id: String, unavailable: bool, now: Timestamp) -> Option<Person> {
        self.compared.losses.remove(&id);
        let known = self.people.known.get(&id)?;
        if let Some(end) = self.mirror.end_of(&id).filter(|end| now < *end) {
            self.compared.good_until = self.compared.good_until.min(end);
        }
        let nested = self.directory.settings.nested != Nested::Direct;
        let reported = self.mirror.person(&self.directory.name, &id, nested, now);
        // Which groups it is in is known only after they have been read again.
        if !unavailable && self.moved.contains(&id) && reported.as_ref().is_some_and(|person| person.active) {
            return None;
        }
        let vanished = reported.is_none();
        let wanted = match reported {
            Some(person) if !unavailable => bounded(person),
            // What it was in says nothing about who may come back.
            _ => Person { active: false, ..known.clone() },
        };
        if wanted == *known {
            return None;
        }
        if !unavailable && (vanished || (wanted.active && !known.groups.is_subset(&wanted.groups))) {
            self.compared.losses.insert(id, wanted);
            return None;
        }
        Some(wanted)
    }

    /// Has principals become what their directory says, with the events that say so, and makes that hold.
    async fn provide(&self, people: Vec<Person>) -> Result<(), Error> {
        let tenant = self.tenant;
        let fence = self.fence;
        let now = self.now();
        let entropy = self.work.wiring.entropy.clone();
        let people = Arc::new(people);
        let on_taken: OnTakenName = self.directory.settings.taken_name.into();
        let provided = self.work.wiring.recorder.record_for(tenant, move |tx| {
            let entropy = entropy.clone();
            let people = Arc::clone(&people);
            Box::pin(async move {
                fence.check(tx).await?;
                let mut deactivated = Vec::new();
                let mut events = Vec::new();
                for person in people.iter() {
                    let Some((change, event)) =
                        provide_one(tx, tenant, person, on_taken, &entropy, now).await?
                    else {
                        continue;
                    };
                    if change == Change::Disabled {
                        deactivated.extend(event.principal);
                    }
                    events.push(event);
                }
                Ok::<_, Error>(((events.len(), deactivated), events))
            })
        });
        let (changed, deactivated) = provided.await?;
        self.work.wiring.metrics.people.inc_by(changed as u64);
        info!(tenant = %self.tenant, directory = %self.directory.name, changed, "updated principals from directory");
        if changed > 0
            && let Err(error) = self.settle.settle(tenant, deactivated).await
        {
            // The permissions are revoked anyway: every node applies the change by itself, or stops serving.
            warn!(%tenant, %error, "failed to apply directory changes on every node");
        }
        Ok(())
    }
}

/// With more groups than a person may have here, nobody can say which count.
fn bounded(person: Person) -> Person {
    if person.groups.len() <= GROUPS {
        person
    } else {
        Person { active: false, groups: BTreeSet::new(), ..person }
    }
}

/// Has a principal become what its directory says.
async fn provide_one(
    tx: &Transaction,
    tenant: TenantId,
    person: &Person,
    on_taken: OnTakenName,
    entropy: &Entropy,
    now: Timestamp,
) -> Result<Option<(Change, Event)>, Error> {
    let before = aesp_identity::find_person(tx, tenant, &person.source, &person.external_id).await?;
    if before.is_none() && on_taken != OnTakenName::Join {
        return Ok(None);
    }
    let provided = match aesp_identity::provision(tx, tenant, person, on_taken, entropy, now).await {
        // One who can't be joined must not hold up the others.
        Err(aesp_identity::Error::NameOfAnother) => return Ok(None),
        provided => provided?,
    };
    let principal = provided.principal();
    let after: BTreeSet<String> = principal.groups().collect();
    let before: BTreeSet<String> = match before {
        Some(before) => before.groups().collect(),
        None => after.difference(&person.groups().collect()).cloned().collect(),
    };
    let mut event = Event::new(
        entropy,
        tenant,
        EventType::ConfigurationChange,
        actions::DIRECTORY_PERSON,
        Outcome::Success,
    );
    event.principal = Some(principal.id);
    event.details.resource = format!("principal:{}", principal.name);
    event.details.reason = match provided.change() {
        Change::None => return Ok(None),
        Change::Disabled => "its directory does not let it in any more".into(),
        Change::Created | Change::Updated => "its directory says something else of it".into(),
    };
    for (name, groups) in
        [("groups_lost", before.difference(&after)), ("groups_gained", after.difference(&before))]
    {
        let groups: Vec<&str> = groups.map(String::as_str).take(GROUPS_NAMED).collect();
        if !groups.is_empty() {
            event.details.fields.push((name.into(), groups.join(", ")));
        }
    }
    Ok(Some((provided.change(), event)))
}
