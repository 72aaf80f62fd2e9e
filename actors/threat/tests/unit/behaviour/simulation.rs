//! Fifteen days of learning and thirty of ordinary traffic, with each behaviour planted once. `AESP_SEED` chooses other traffic.

use std::collections::BTreeMap;

use super::traffic::{AGENTS, CITIES, JOBS, Traffic, at, principal, role, source};
use crate::behaviour::{
    DAY_MS, HOUR_MS,
    activity::{Activity, Call, Key},
    finding::{FINDINGS, Finding},
    state::State,
};

const STRANGE_NETWORK: u32 = 777_777;

/// Adds a behaviour to an ordinary call of its victim, and returns whom it should be found of, and from when on.
fn plant(traffic: &mut Traffic, finding: Finding) -> (Key, i64) {
    let who = match finding {
        Finding::BulkRead => 1,
        Finding::Probing => 2,
        Finding::TwoPlaces => 44,
        Finding::ImpossibleTravel => 45,
        Finding::NewTools => 3,
        Finding::NewDestinations => 5,
        Finding::Dormant => 6,
        Finding::NewNetwork => JOBS.start,
        Finding::Loop => AGENTS.start,
        Finding::Rate => 7,
        Finding::RuntimeNetwork | Finding::AnswerSize => JOBS.start + 1,
    };
    let victim = Some(principal(who));
    let fresh = traffic.below(u32::MAX / 2);
    let day = if finding == Finding::Dormant { 42 } else { 15 + i64::from(traffic.below(10)) };
    let later = traffic.log.iter().find(|a| a.principal == victim && a.at_ms > at(day, 0) && !a.is_denied);
    let usual = later.unwrap().clone();
    let (calls, pause_ms) = match finding {
        Finding::BulkRead => (200, 5_000),
        Finding::Probing => (80, 2_000),
        Finding::Loop => (600, 2_000),
        Finding::Rate => (2_000, 500),
        Finding::NewTools => (16, 5_000),
        Finding::NewDestinations => (80, 5_000),
        Finding::TwoPlaces => (8, 20_000),
        _ => (1, 600_000),
    };
    for n in 1..=calls {
        let mut planted =
            Activity { at_ms: usual.at_ms + i64::from(n) * pause_ms, request: fresh + n, ..usual.clone() };
        let call = planted.call.insert(Call { result_bytes: 1_000, ..usual.call.clone().unwrap() });
        match finding {
            Finding::BulkRead => (call.result_bytes, planted.runtime) = (500_000, None),
            Finding::Probing => planted.is_denied = true,
            Finding::Loop => planted.request = fresh + n % 2,
            Finding::NewTools => call.tool = fresh + n,
            Finding::NewDestinations => call.destinations = vec![fresh + n],
            Finding::TwoPlaces if n % 2 == 0 => {}
            Finding::TwoPlaces | Finding::NewNetwork => {
                planted.source.as_mut().unwrap().network = STRANGE_NETWORK
            }
            Finding::ImpossibleTravel => planted.source = Some(source(STRANGE_NETWORK, CITIES[6])),
            Finding::AnswerSize => call.result_bytes = 3_000 * (1_000 << (call.tool % 8)),
            Finding::Dormant => {
                traffic.log.retain(|a| a.principal != victim || !(at(5, 0)..usual.at_ms).contains(&a.at_ms))
            }
            Finding::RuntimeNetwork => {
                traffic.connect(0, usual.at_ms, STRANGE_NETWORK);
                return ([1; 16], usual.at_ms);
            }
            Finding::Rate => {}
        }
        traffic.log.push(planted);
    }
    (*principal(who).as_bytes(), usual.at_ms)
}

#[test]
fn planted_behaviour_is_found_among_ordinary_traffic_with_few_false_findings() {
    let seed = std::env::var("AESP_SEED").map_or(1, |seed| seed.parse().unwrap());
    let mut traffic = Traffic::ordinary(seed);
    let mut planted = BTreeMap::from(FINDINGS.map(|(finding, ..)| (finding, plant(&mut traffic, finding))));
    let attacks = Vec::from_iter(planted.values().copied());
    traffic.log.sort_by_key(|activity| activity.at_ms);

    let mut state = State::default();
    let mut wrong = Vec::new();
    for activity in &traffic.log {
        let who = activity.principal.map(|id| *id.as_bytes()).or(activity.runtime).unwrap();
        let role = [100 + role(u128::from_be_bytes(who) as u32) as u8; 16];
        let is_attack =
            |&(victim, from): &(Key, i64)| victim == who && (from..from + HOUR_MS).contains(&activity.at_ms);
        for (finding, reason) in state.observe(activity, &[role]) {
            if planted.get(&finding).is_some_and(is_attack) {
                planted.remove(&finding);
            } else if !attacks.iter().any(is_attack) {
                let day = (activity.at_ms - at(0, 0)) / DAY_MS;
                wrong.push(format!("day {day}, {}: {}: {reason}", who[15], finding.name()));
            }
        }
    }
    let events = traffic.log.len();
    let missed = Vec::from_iter(planted.keys());
    println!(
        "AESP_SEED={seed}: {events} events, {} false findings, missed {missed:?}\n{}",
        wrong.len(),
        wrong.join("\n")
    );
    assert!(missed.is_empty() && wrong.len() <= 30);
}
