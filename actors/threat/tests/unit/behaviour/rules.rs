use proptest::prelude::*;

use super::traffic::{CITIES, principal, source};
use crate::behaviour::{
    DAY_MS, HOUR_MS,
    activity::{Activity, Call, Key},
    finding::{Explained, FINDINGS, Finding},
    state::State,
    weight,
};

const ROLE: &[Key] = &[[1; 16]];

fn call(who: u32, at_ms: i64, result_bytes: u64) -> Activity {
    let call = Some(Call { result_bytes, ..Call::default() });
    Activity { at_ms, principal: Some(principal(who)), request: at_ms as u32, call, ..Activity::default() }
}

/// Principal 1 has read 5 MB at noon on eight days.
fn learned() -> State {
    let mut state = State::default();
    (1..=8).for_each(|day| assert_eq!(read(&mut state, 1, day, 5), []));
    state
}

fn read(state: &mut State, who: u32, day: i64, megabytes: u64) -> Vec<Explained> {
    state.observe(&call(who, day * DAY_MS + 12 * HOUR_MS, megabytes * 1_000_000), ROLE)
}

#[test]
fn every_finding_has_its_name_and_a_weight() {
    for (finding, name, _) in FINDINGS {
        assert_eq!((finding.name(), serde_json::to_value(finding).unwrap()), (name, name.into()));
        assert!((1..=100).contains(&weight(name)));
    }
    assert_eq!(weight("other"), 0);
}

#[test]
fn nothing_is_found_before_a_week_and_five_active_days() {
    for (days, then) in [(vec![1, 2, 3, 4, 5, 6], 7), (vec![1, 10, 20, 30], 90)] {
        let mut state = State::default();
        days.into_iter().for_each(|day| assert_eq!(read(&mut state, 1, day, 1), []));
        for at in 0..1_000 {
            let wild = Activity { is_denied: at % 2 == 0, ..call(1, then * DAY_MS + at, 1 << 30) };
            assert_eq!(state.observe(&wild, ROLE), []);
        }
    }
}

#[test]
fn a_newcomer_is_judged_by_its_role() {
    let mut state = learned();
    let reason = "26000000 bytes of results within an hour; its role's usual peak is 5000000, and the threshold 25000000.";
    assert_eq!(read(&mut state, 2, 9, 26), [(Finding::BulkRead, reason.to_owned())]);
    assert_eq!(read(&mut state, 3, 9, 24), []);
    assert_eq!(state.observe(&call(4, 9 * DAY_MS, 1 << 30), &[[2; 16]]), []);
}

#[test]
fn an_episode_is_reported_once_and_is_not_learned() {
    let mut state = learned();
    let reported = [9, 9, 10, 11, 13].map(|day| read(&mut state, 1, day, 26).len());
    assert_eq!(reported, [1, 0, 0, 0, 1]);
    assert_eq!(read(&mut state, 2, 14, 26).len(), 1, "nor has the role learned it");
}

#[test]
fn a_change_that_lasts_is_learned() {
    let mut state = learned();
    let reported: usize = (9..25).map(|day| read(&mut state, 1, day, 100).len()).sum();
    assert_eq!((reported, read(&mut state, 1, 40, 100)), (1, vec![]));
}

#[test]
fn a_ramp_is_found_although_each_hour_is_close_to_the_last() {
    let mut state = learned();
    let hours = (0..8).map(|hour| call(1, 9 * DAY_MS + hour * HOUR_MS, 5_000_000 << hour));
    assert_eq!(hours.map(|hour| state.observe(&hour, ROLE).len()).position(|found| found > 0), Some(3));
}

#[test]
fn a_device_that_moves_or_has_two_stacks_is_not_in_two_places() {
    let found = |networks: &[(u32, bool)]| {
        let mut state = learned();
        let uses = networks.iter().zip(0..).map(|(&(network, is_ipv6), second)| {
            let mut source = source(network, CITIES[0]);
            source.is_ipv6 = is_ipv6;
            Activity { source: Some(source), credential: Some(7), ..call(1, 9 * DAY_MS + second * 1_000, 0) }
        });
        Vec::from_iter(uses.flat_map(|used| state.observe(&used, ROLE)).map(|(finding, _)| finding))
    };
    assert_eq!(found(&[(1, false), (2, false), (2, false), (1, false)]), []);
    assert_eq!(found(&[(1, false), (2, true)].repeat(9)), []);
    assert_eq!(found(&[(1, false), (2, false)].repeat(9)), [Finding::TwoPlaces]);
}

#[test]
fn a_baseline_stays_small_whatever_it_sees() {
    let mut state = State::default();
    for n in 0..4_000_u32 {
        let random = n.wrapping_mul(0x9e37_79b1);
        let destinations = vec![random, !random];
        let call = Some(Call { tool: random, session: n / 3, result_bytes: 1, destinations });
        let source = Some(source(random, CITIES[n as usize % 6]));
        let credential = Some(n / 9);
        let who = self::call(1, DAY_MS + i64::from(n) * 60_000, 0);
        state.observe(&Activity { call, source, credential, runtime: Some([9; 16]), ..who }, ROLE);
    }
    for baseline in state.baselines.values() {
        assert!(serde_json::to_vec(baseline).unwrap().len() < 22_000);
    }
    assert!(serde_json::to_vec(&state.roles[&ROLE[0]]).unwrap().len() < 60_000);
}

/// Bursts of activity: the pause before, who, what sort, how many, and whether the state is reloaded in it.
fn bursts() -> impl Strategy<Value = Vec<(i64, u32, u32, u32, bool)>> {
    let pause = prop_oneof![4 => -HOUR_MS..HOUR_MS, 8 => 0..2 * DAY_MS, 1 => 0..50 * DAY_MS];
    let count = prop_oneof![6 => 1..5_u32, 1 => 1..400_u32];
    prop::collection::vec((pause, 1..4_u32, any::<u32>(), count, any::<bool>()), 60..100)
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(24))]

    #[test]
    fn findings_are_the_same_whenever_the_state_is_reloaded(bursts in bursts()) {
        let mut kept = State::default();
        let mut reloaded = State::default();
        let mut at_ms = DAY_MS;
        let mut findings = 0;
        for (pause, who, sort, count, reloads) in bursts {
            at_ms += pause;
            for n in 0..count {
                let varied = |bit: u32| if sort >> bit & 1 == 0 { 0 } else { sort.wrapping_add(n) };
                let call = Call { tool: varied(0), session: varied(1) % 20, result_bytes: 1 << (sort >> 27), destinations: vec![varied(2)] };
                at_ms += 1_000;
                let activity = Activity {
                    at_ms,
                    principal: Some(principal(who)),
                    runtime: Some([9; 16]),
                    source: Some(source(varied(3) % 3, CITIES[varied(4) as usize % 6])),
                    credential: Some(varied(5) % 2),
                    request: varied(6),
                    is_denied: sort % 7 == 0,
                    is_held: false,
                    call: Some(call),
                };
                if reloads && n == sort % count {
                    reloaded.baselines.values_mut().for_each(reload);
                    reloaded.roles.values_mut().for_each(reload);
                }
                let found = kept.observe(&activity, ROLE);
                findings += found.len();
                prop_assert_eq!(found, reloaded.observe(&activity, ROLE));
            }
        }
        prop_assert_eq!(kept, reloaded);
        prop_assume!(findings > 0);
    }
}

fn reload<R: aesp_storage::Row>(row: &mut R) {
    *row = serde_json::from_slice(&serde_json::to_vec(row).unwrap()).unwrap();
}
