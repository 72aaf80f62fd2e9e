use proptest::prelude::*;

use super::*;
use crate::Past;

const NAMES: [&str; 3] = ["pay", "refund", "report"];
const VERSIONS: [&str; 2] = ["1.0.0", "2.0.0"];
const TAGS: [&str; 2] = ["a", "b"];

#[derive(Clone, Copy, Debug)]
enum Step {
    Activate { name: usize, version: usize },
    Retire { name: usize, version: usize },
    Choose { tag: usize },
    Delete,
}

fn step() -> impl Strategy<Value = Step> {
    prop_oneof![
        5 => (0..NAMES.len(), 0..VERSIONS.len()).prop_map(|(name, version)| Step::Activate { name, version }),
        2 => (0..NAMES.len(), 0..VERSIONS.len()).prop_map(|(name, version)| Step::Retire { name, version }),
        3 => (0..TAGS.len()).prop_map(|tag| Step::Choose { tag }),
        1 => Just(Step::Delete),
    ]
}

impl World {
    /// Makes a world in which some versions of a name have different tags.
    async fn with_drafts() -> Self {
        let world = Self::new().await;
        for (number, name) in NAMES.into_iter().enumerate() {
            world.draft(&tagged(name, VERSIONS[0], TAGS[0])).await;
            world.draft(&tagged(name, VERSIONS[1], TAGS[number % 2])).await;
        }
        world
    }

    async fn take(&mut self, step: Step) -> Result<(), Error> {
        match step {
            Step::Activate { name, version } => {
                self.set_in_service(NAMES[name], VERSIONS[version], true).await
            }
            Step::Retire { name, version } => {
                self.set_in_service(NAMES[name], VERSIONS[version], false).await
            }
            Step::Choose { tag } => self.put("set", of_tags(&[TAGS[tag]]), true).await,
            Step::Delete => self.delete("set").await,
        }
    }

    /// Returns what was offered after `count` events, from the log as it is now.
    async fn offered_after(&self, count: usize) -> Option<v1::ToolsetOffer> {
        let mut past = Past::new(self.present().await, "set", Timestamp(count.try_into().unwrap()));
        for (number, event) in self.log.iter().enumerate() {
            past.note(ACME, event.clone(), number >= count);
        }
        past.page(&self.store, String::new()).await.ok()
    }

    fn erase(&mut self, number: usize) {
        let timestamp_ms = self.log[number].timestamp_ms;
        self.log[number] = v1::AuditEvent { timestamp_ms, ..Default::default() };
    }
}

fn without_proof(mut offer: v1::ToolsetOffer) -> v1::ToolsetOffer {
    offer.definition_event_id.clear();
    offer.contracts.iter_mut().for_each(|one| one.event_id.clear());
    offer.warnings.clear();
    offer
}

async fn replay(steps: Vec<Step>) {
    let mut world = World::with_drafts().await;
    let mut offered = vec![None];
    for step in steps {
        if world.take(step).await.is_ok() {
            offered.push(world.present().await.page("set", "").ok());
        }
    }
    for (count, then) in offered.iter().enumerate() {
        let found = world.offered_after(count).await;
        assert!(found.as_ref().is_none_or(|found| found.warnings.is_empty()), "{found:?}");
        assert_eq!(found.map(without_proof), *then, "after {count} events");
    }
    // Retention takes the oldest events first.
    for (count, then) in offered.iter().enumerate().skip(1) {
        world.erase(count - 1);
        assert_eq!(world.offered_after(count).await.map(without_proof), *then, "without {count} events");
    }
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn the_log_gives_what_was_offered_after_every_change(steps in proptest::collection::vec(step(), 1..14)) {
        tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap().block_on(replay(steps));
    }
}

#[tokio::test]
async fn what_the_log_does_not_prove_is_said() {
    let mut world = World::with_drafts().await;
    let pay = Step::Activate { name: 0, version: 0 };
    for step in [pay, Step::Choose { tag: 0 }, Step::Retire { name: 0, version: 0 }] {
        world.take(step).await.unwrap();
    }
    let proven = world.offered_after(2).await.unwrap();
    assert_eq!(
        (proven.contracts[0].event_id.as_str(), proven.definition_event_id.as_str()),
        ("event-0", "event-1")
    );

    world.erase(2);
    let warnings = world.offered_after(2).await.unwrap().warnings;
    assert!(warnings[0].contains("1 of the later changes are erased"), "{warnings:?}");
    assert!(warnings[1].contains("the log has pay@1.0.0 in service"), "{warnings:?}");

    world.take(Step::Activate { name: 1, version: 0 }).await.unwrap();
    world.erase(3);
    let warnings = world.offered_after(4).await.unwrap().warnings;
    assert!(warnings[0].contains("no readable event until then has the digest of 1"), "{warnings:?}");
}

#[tokio::test]
async fn a_change_that_the_log_has_out_of_order_is_not_left_out_silently() {
    let mut world = World::with_drafts().await;
    for step in [Step::Choose { tag: 0 }, Step::Choose { tag: 1 }, Step::Choose { tag: 0 }] {
        world.take(step).await.unwrap();
    }
    world.log[2].timestamp_ms = 1;
    let warnings = world.offered_after(1).await.unwrap().warnings;
    assert_eq!(
        warnings,
        ["1 of the changes until that time follow a later one in the log, and are left out"]
    );
}
