use proptest::prelude::*;

use super::*;

const KEY: [u8; 32] = [7; 32];
const VALUES: [&str; 4] = ["a", "b", "c", "d"];

fn minute(number: i64) -> Timestamp {
    Timestamp(number * 60_000)
}

fn source(tool: &str) -> Source {
    Source { tool: tool.into(), invocation: "i".into(), event: None }
}

fn mention(value: &str) -> Observation {
    Observation { mentioned: vec![value.into()], source: Some(source("inbox")), ..Observation::default() }
}

fn vouch(value: &str) -> Observation {
    Observation { vouched: vec![value.into()], ..Observation::default() }
}

fn assertion(value: &str) -> Observation {
    Observation { asserted: vec![value.into()], ..Observation::default() }
}

fn flood(name: &str, count: usize) -> Observation {
    let mentioned = Vec::from_iter((0..count).map(|number| format!("{name}{number}")));
    Observation { mentioned, source: Some(source(name)), ..Observation::default() }
}

fn bounded(max_weight: usize) -> State {
    State { max_weight, ..State::new(KEY) }
}

fn news(state: &State, observation: Observation, now: Timestamp) -> Option<Record> {
    state.news(Key(KEY).hash_all(observation), now)
}

#[test]
fn the_first_appearance_decides_and_only_an_assertion_clears_a_mention() {
    let inbox = source("inbox");
    for (steps, expected) in [
        (vec![mention("a"), vouch("a")], Standing::Mentioned(&inbox)),
        (vec![vouch("a"), mention("a")], Standing::Vouched),
        (vec![mention("a"), assertion("a"), mention("a")], Standing::Vouched),
        (vec![Observation { vouched: vec!["a".into()], ..mention("a") }], Standing::Vouched),
        (vec![Observation { source: None, ..mention("a") }, mention("b")], Standing::Unknown),
    ] {
        let mut state = State::new(KEY);
        for step in steps.clone() {
            state.learn(step, minute(0));
        }
        assert_eq!(state.at(minute(0)).standing("a"), expected, "{steps:?}");
    }
}

#[test]
fn a_value_fades_unless_it_is_seen_again_and_keeps_its_standing_when_it_is() {
    let inbox = source("inbox");
    let mut state = State::new(KEY);
    for step in [mention("once"), mention("planted"), vouch("own")] {
        state.learn(step, minute(0));
    }
    for step in [mention("planted"), vouch("planted"), mention("own"), vouch("own")] {
        assert!(news(&state, step, minute(59)).is_none());
    }
    for step in [vouch("planted"), mention("planted"), mention("own")] {
        state.learn(step, minute(200));
    }
    assert_eq!(state.at(minute(239)).standing("once"), Standing::Mentioned(&inbox));

    state.learn(vouch("planted"), minute(240));
    let later = state.at(minute(240));
    assert_eq!(later.standing("once"), Standing::Unknown);
    assert_eq!(later.standing("planted"), Standing::Mentioned(&inbox));
    assert_eq!(later.standing("own"), Standing::Vouched);
    assert_eq!(later.last_untrusted(), Some(&inbox));
    assert_eq!(state.at(minute(440)).last_untrusted(), None);

    state.free_faded(minute(440));
    assert!(state.weight() == 0 && state.vouched.is_empty() && state.mentioned.is_empty());
}

#[test]
fn what_has_held_a_call_is_renewed_with_its_own_source() {
    let mut state = bounded(MAX_WEIGHT);
    state.learn(Observation { source: Some(source("page")), ..mention("held") }, minute(0));
    state.learn(Observation { source: Some(source("mail")), ..mention("other") }, minute(1));
    let rule = |seen: &Seen<'_>| assert_ne!(seen.standing("held"), Standing::Unknown);
    assert!(state.renewal(rule, minute(5)).is_none());
    let renewal = state.renewal(rule, minute(235)).unwrap();
    state.add(RecordId { at: minute(235), random: 0 }, Arc::new(renewal));
    let later = state.at(minute(400));
    assert_eq!(later.standing("held"), Standing::Mentioned(&source("page")));
    assert_eq!(later.standing("other"), Standing::Unknown);
}

#[test]
fn only_a_vouch_and_a_known_exposure_are_final() {
    let mut state = State::new(KEY);
    let unexposed = state.at(minute(0));
    assert!(unexposed.is_final());
    assert!(unexposed.last_untrusted().is_none() && !unexposed.is_final());

    state.learn(vouch("own"), minute(0));
    state.learn(mention("planted"), minute(0));
    for (value, is_final) in [("own", true), ("planted", false), ("other", false)] {
        let seen = state.at(minute(0));
        assert!(seen.last_untrusted().is_some());
        assert_eq!(seen.standing(value) == Standing::Vouched, is_final);
        assert_eq!(seen.is_final(), is_final, "{value}");
    }
}

#[test]
fn a_result_with_too_many_values_overflows_until_it_fades() {
    let mut state = State::new(KEY);
    state.learn(flood("page", MAX_RECORD_VALUES + 1), minute(0));
    assert_eq!(state.weight(), RECORD_WEIGHT + MAX_RECORD_VALUES);
    assert_eq!(state.at(minute(239)).overflow(), Some(&source("page")));
    assert!(news(&state, vouch("other"), minute(239)).is_none(), "it may have been mentioned");
    assert_eq!(state.at(minute(240)).overflow(), None);
    assert!(news(&state, vouch("other"), minute(240)).is_some());
}

#[test]
fn the_oldest_values_go_first_and_one_that_is_seen_again_is_not_old() {
    let inbox = source("inbox");
    let mut state = bounded(500);
    state.learn(mention("once"), minute(0));
    for name in ["a", "b", "c", "d", "e"] {
        state.learn(mention("again"), minute(1));
        state.learn(flood(name, 100), minute(1));
    }
    let seen = state.at(minute(1));
    assert!(state.weight() <= 500);
    assert_eq!([seen.standing("once"), seen.standing("a0")], [Standing::Unknown; 2]);
    assert_eq!(seen.standing("b0"), Standing::Mentioned(&source("b")));
    assert_eq!(seen.standing("again"), Standing::Mentioned(&inbox));
    assert_eq!(seen.overflow(), None);
}

/// One call on one of two nodes.
#[derive(Clone, Debug)]
struct Step {
    node: usize,
    minutes_later: i64,
    /// Whether the node has read the other's records. If not, their calls ran at the same time.
    is_current: bool,
    observation: Observation,
}

fn step() -> impl Strategy<Value = Step> {
    let values = || prop::sample::subsequence(VALUES.map(String::from).to_vec(), 0..=2);
    let observation = (values(), values(), values(), prop::option::of("[xy]")).prop_map(
        |(mentioned, vouched, asserted, tool)| Observation {
            aliases: BTreeMap::new(),
            mentioned,
            vouched,
            asserted,
            source: tool.as_deref().map(source),
        },
    );
    let parts = (0..2_usize, 0..100_i64, any::<bool>(), observation);
    parts.prop_map(|(node, minutes_later, is_current, observation)| Step {
        node,
        minutes_later,
        is_current,
        observation,
    })
}

proptest! {
    #[test]
    fn nodes_agree_whatever_order_the_records_come_in_and_after_the_faded_are_deleted(
        steps in prop::collection::vec(step(), 1..40),
        max_weight in 20..200_usize,
    ) {
        let mut nodes = [bounded(max_weight), bounded(max_weight)];
        let mut records: Vec<(RecordId, Arc<Record>)> = Vec::new();
        let mut minutes = 0;
        for step in steps {
            minutes += step.minutes_later;
            let node = &mut nodes[step.node];
            if step.is_current {
                records.iter().for_each(|(id, record)| node.add(*id, Arc::clone(record)));
                node.free_faded(minute(minutes));
            }
            let Some(record) = news(node, step.observation, minute(minutes)) else { continue };
            let id = RecordId { at: minute(minutes), random: records.len() as u64 };
            let record = Arc::new(record);
            node.add(id, Arc::clone(&record));
            records.push((id, record));
        }

        let now = minute(minutes);
        let mut rebuilt = bounded(max_weight);
        for (id, record) in records.iter().filter(|(id, _)| !id.has_faded(now)) {
            rebuilt.add(*id, Arc::clone(record));
        }
        for node in &mut nodes {
            records.iter().rev().for_each(|(id, record)| node.add(*id, Arc::clone(record)));
            prop_assert!(node.weight() <= max_weight);
            for later in [now, minute(minutes + 100), minute(minutes + 200)] {
                prop_assert_eq!(node.at(later).last_untrusted(), rebuilt.at(later).last_untrusted());
                for value in VALUES {
                    prop_assert_eq!(node.at(later).standing(value), rebuilt.at(later).standing(value));
                }
            }
        }
    }
}
