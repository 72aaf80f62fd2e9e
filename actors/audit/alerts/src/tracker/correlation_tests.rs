//! `distinct` and `sequence` rules against a model that keeps every event, while the tracker is rebuilt from its rows at random.

use aesp_proto::v1::{EventType, Outcome};
use proptest::prelude::*;

use super::{tests::rule, *};

const WINDOW: i64 = 40;

/// An event, and what happens around it.
#[derive(Clone, Debug)]
struct Move {
    pause: i64,
    late: i64,
    group: u8,
    /// Its resource. A step fits if this has the step's letter.
    letters: &'static str,
    count: u64,
    /// Whether another owner takes over after it.
    reload: bool,
}

fn moves() -> impl Strategy<Value = Vec<Move>> {
    let late = prop_oneof![4 => Just(0_i64), 1 => 0..WINDOW + 5];
    let letters = prop::sample::select(vec!["a", "b", "c", "ab", "bc", "abc", ""]);
    let one = (0_i64..9, late, 0_u8..2, letters, prop_oneof![4 => Just(0_u64), 1 => 1_u64..5], any::<bool>());
    let one = one.prop_map(|(pause, late, group, letters, count, reload)| Move {
        pause,
        late,
        group,
        letters,
        count,
        reload,
    });
    prop::collection::vec(one, 0..70)
}

/// When, for which group, and whether an alert began or ended.
type Transitions = Vec<(i64, String, bool)>;

fn play(rule: &Arc<Rule>, moves: &[Move]) -> Transitions {
    let mut ids = |_: Timestamp| AlertId::from_bytes([1; 16]);
    let mut out = Out::new(&mut ids);
    let mut now = 1_000;
    let mut rows = BTreeMap::<Key, String>::new();
    let mut tracker = Tracker::new(Arc::clone(rule), Timestamp(now));
    for one in moves {
        now += one.pause;
        let event = AuditEvent {
            action: "a.hit".into(),
            source_ip: one.group.to_string(),
            resource: one.letters.into(),
            count: one.count,
            ..AuditEvent::default()
        };
        tracker.advance(Timestamp(now), &mut out);
        tracker.observe(Timestamp(now), Timestamp(now - one.late), &event, &mut out);
        for key in std::mem::take(&mut out.touched) {
            match tracker.group(&key) {
                Some(group) => rows.insert(key, serde_json::to_string(group).unwrap()),
                None => rows.remove(&key),
            };
        }
        assert!(rows.values().all(|row| row.len() < 150 + 30 * rule.condition.times()), "{rows:?}");
        if one.reload {
            tracker = Tracker::new(Arc::clone(rule), Timestamp(now));
            for row in rows.values() {
                tracker.restore(serde_json::from_str(row).unwrap(), Timestamp(now));
            }
        }
    }
    tracker.advance(Timestamp(now + 2 * WINDOW), &mut out);
    assert!(tracker.is_empty(), "groups are forgotten");
    let transitions = out.turns.into_iter().map(|(group, turn)| match turn {
        Turn::Fired { at, .. } => (at.0, group.values.concat(), true),
        Turn::Resolved { at, .. } => (at.0, group.values.concat(), false),
    });
    let mut transitions: Transitions = transitions.collect();
    transitions.sort();
    transitions
}

/// Asks `holds` about the events in the window, at every millisecond and after every event.
fn model(moves: &[Move], holds: impl Fn(&[&Move]) -> bool) -> Transitions {
    let mut transitions = Vec::new();
    for group in 0..2 {
        let mut now = 1_000;
        let mut log = Vec::<(i64, &Move)>::new();
        let mut firing = false;
        let mut look = |log: &[(i64, &Move)], t: i64| {
            let within: Vec<_> = log.iter().filter(|(at, _)| *at > t - WINDOW).map(|(_, one)| *one).collect();
            if holds(&within) != firing {
                firing = !firing;
                transitions.push((t, group.to_string(), firing));
            }
        };
        for one in moves {
            (now + 1..=now + one.pause).for_each(|t| look(&log, t));
            now += one.pause;
            log.extend((one.group == group).then_some((now - one.late, one)));
            look(&log, now);
        }
        (now + 1..=now + WINDOW).for_each(|t| look(&log, t));
    }
    transitions.sort();
    transitions
}

/// Takes events until the step has its count.
fn completes(events: &mut std::slice::Iter<'_, &Move>, letter: char, count: u64) -> bool {
    let mut sum = 0;
    events.filter(|one| one.letters.contains(letter)).any(|one| {
        sum += one.count.max(1);
        sum >= count
    })
}

proptest! {
    #[test]
    fn distinct_counts_are_those_of_the_model(moves in moves(), count in 1_usize..6) {
        let rule = rule(&format!(
            "kind = \"distinct\"\ndistinct = \"resource\"\ncount = {count}\nwindow = \"{WINDOW}ms\"\ngroup_by = [\"source_ip\"]"
        ));
        let holds = |events: &[&Move]| {
            events.iter().map(|one| one.letters).filter(|value| !value.is_empty()).collect::<BTreeSet<_>>().len() >= count
        };
        prop_assert_eq!(play(&rule, &moves), model(&moves, holds));
    }

    #[test]
    fn sequences_are_those_of_the_model(
        moves in moves(),
        steps in prop::collection::vec((prop::char::range('a', 'c'), 1_u64..4), 1..4),
        any_order: bool,
    ) {
        let written: Vec<_> = steps
            .iter()
            .map(|(letter, count)| format!("{{ events = {{ regex = {{ resource = \"{letter}\" }} }}, count = {count} }}"))
            .collect();
        let rule = rule(&format!(
            "kind = \"sequence\"\nsteps = [{}]\nany_order = {any_order}\nwindow = \"{WINDOW}ms\"\ngroup_by = [\"source_ip\"]",
            written.join(", ")
        ));
        let holds = |events: &[&Move]| {
            let mut rest = events.iter();
            steps.iter().all(|&(letter, count)| {
                if any_order { completes(&mut events.iter(), letter, count) } else { completes(&mut rest, letter, count) }
            })
        };
        prop_assert_eq!(play(&rule, &moves), model(&moves, holds));
    }
}

#[test]
fn an_alert_is_authenticated_only_if_every_event_in_its_window_is() {
    let rule = rule("count = 3\nwindow = \"20ms\"");
    let own = AuditEvent {
        action: "a.hit".into(),
        principal_id: "prn_a".into(),
        outcome: Outcome::Denied.into(),
        ..AuditEvent::default()
    };
    let anonymous = AuditEvent { principal_id: String::new(), ..own.clone() };
    let login = AuditEvent { event_type: EventType::Authentication.into(), ..own.clone() };
    let reported = AuditEvent { external: true, ..own.clone() };
    // A row of an earlier release, with two events of unknown origin.
    let released = r#"{"values":[],"hits":[[1000,2]],"last":1000,"phase":"Quiet"}"#;
    for (row, events, expected) in [
        (None, vec![(0, &own), (1, &own), (2, &own)], true),
        (None, vec![(0, &anonymous), (1, &own), (2, &own)], false),
        (None, vec![(0, &own), (1, &login), (2, &own)], false),
        (None, vec![(0, &own), (1, &own), (2, &reported)], false),
        (None, vec![(0, &login), (15, &own), (20, &own), (21, &own)], true),
        (Some(released), vec![(1, &own)], false),
    ] {
        let mut tracker = Tracker::new(Arc::clone(&rule), Timestamp(1_000));
        if let Some(row) = row {
            tracker.restore(serde_json::from_str(row).unwrap(), Timestamp(1_000));
        }
        let mut ids = |_: Timestamp| AlertId::from_bytes([1; 16]);
        let mut out = Out::new(&mut ids);
        for (at, event) in &events {
            let at = Timestamp(1_000 + at);
            tracker.advance(at, &mut out);
            tracker.observe(at, at, event, &mut out);
        }
        let [(group, Turn::Fired { at, .. })] = &out.turns[..] else { panic!("{:?}", out.turns) };
        assert_eq!(group.is_authenticated(&rule, *at), expected, "{events:?}");
    }
}
