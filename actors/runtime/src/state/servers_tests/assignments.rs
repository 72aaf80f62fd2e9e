//! Which definitions a bridge is sent.

use proptest::prelude::*;

use super::*;

#[test]
fn a_change_to_one_of_many_servers_sends_only_that_one() {
    let servers = (0..200).map(|n| server(&format!("s{n}"), 1, ServerKind::Remote, None)).collect();
    let mut bench = Bench::new(bridge(None), servers);
    bench.answer_reads();
    assert_eq!(std::mem::take(&mut bench.sent).len(), 200);
    bench.apply(|inner| inner.servers.as_mut().unwrap()[7].revision = 2);
    bench.answer_reads();
    assert_eq!(bench.sent, ["s7"]);
}

#[test]
fn only_a_bridge_that_runs_rest_apis_gets_one() {
    let servers =
        vec![server("shop", 1, ServerKind::Rest, None), server("wiki", 1, ServerKind::Remote, None)];
    let mut earlier = Bench::with_features(bridge(None), servers.clone(), &["servers"]);
    earlier.answer_reads();
    assert_eq!(earlier.sent, ["wiki"]);
    let mut current = Bench::with_features(bridge(None), servers, &["servers", "openapi"]);
    current.answer_reads();
    assert_eq!(current.sent, ["shop", "wiki"]);
}

#[test]
fn a_call_of_a_rest_api_has_its_contracts_fingerprints() {
    for (kind, expected) in [(ServerKind::Rest, 1), (ServerKind::Remote, 0)] {
        let servers = vec![server("git", 1, kind, None)];
        let mut bench = Bench::with_features(bridge(None), servers, &["servers", "openapi"]);
        bench.answer_reads();
        bench.offer(&["git_log", "pay"]);
        bench.call(None);
        assert_eq!(bench.pinned_calls, expected);
    }
}

#[test]
fn what_was_read_before_a_revocation_is_not_sent() {
    let changes: [fn(&mut Inner); 6] = [
        |inner| inner.registration = None,
        |inner| inner.registration = Some(bridge(None)),
        |inner| inner.registration.as_mut().unwrap().bridge = None,
        |inner| inner.registration.as_mut().unwrap().quarantined = vec![format!("{}/*", tenant(1))],
        |inner| inner.servers = Some(Vec::new()),
        |inner| inner.servers = None,
    ];
    for change in changes {
        let mut bench = Bench::new(bridge(Some("a")), vec![server("wiki", 1, ServerKind::Remote, Some("a"))]);
        assert!(bench.reading.is_some());
        bench.change(change);
        bench.answer_reads();
        assert!(bench.sent.is_empty());
    }
}

#[test]
fn a_choice_of_tools_is_sent_before_the_files_server_is_reported() {
    let narrowed =
        ServerOutline { exclude: vec!["drop".to_owned()], ..server("db", 3, ServerKind::File, None) };
    let bench = Bench::new(bridge(None), vec![narrowed, server("file", 1, ServerKind::File, None)]);
    assert_eq!(bench.sent, ["db"]);
    assert!(bench.statuses.is_empty());
}

#[derive(Clone, Debug)]
enum Step {
    Put(u8, Option<&'static str>),
    Delete(u8),
    Register(Option<&'static str>),
    Answer,
    Fail,
    Wait,
}

fn steps() -> impl Strategy<Value = Vec<Step>> {
    let zone = || prop::sample::select(vec![None, Some("a"), Some("b")]);
    let step = prop_oneof![
        4 => (0..12_u8, zone()).prop_map(|(n, zone)| Step::Put(n, zone)),
        1 => (0..12_u8).prop_map(Step::Delete),
        1 => zone().prop_map(Step::Register),
        2 => Just(Step::Answer),
        1 => Just(Step::Fail),
        1 => Just(Step::Wait),
    ];
    prop::collection::vec(step, 0..80)
}

proptest! {
    #[test]
    fn a_bridge_never_has_a_server_that_is_not_for_it_and_gets_all_that_are(steps in steps()) {
        let mut registration = bridge(None);
        let mut bench = Bench::new(registration.clone(), Vec::new());
        let mut servers = BTreeMap::new();
        let mut wanted = BTreeMap::new();
        for (revision, step) in (1..).zip(steps) {
            match step {
                Step::Put(n, zone) => drop(servers.insert(n, server(&format!("s{n}"), revision, ServerKind::Remote, zone))),
                Step::Delete(n) => drop(servers.remove(&n)),
                Step::Register(zone) => registration = bridge(zone),
                Step::Answer => bench.answer_read(),
                Step::Fail if bench.reading.take().is_some() => bench.step(Event::Servers(ServerEvent::Read(None))),
                Step::Fail | Step::Wait => bench.pass(1),
            }
            bench.apply(|inner| {
                inner.registration = Some(registration.clone());
                inner.servers = Some(servers.values().cloned().collect());
            });
            let own = servers.values().filter(|server| server.is_for(&registration));
            wanted = own.map(|server| (server.name.clone(), server.revision)).collect();
            prop_assert!(bench.running.keys().all(|name| wanted.contains_key(name)));
            prop_assert!(bench.statuses.keys().eq(wanted.keys()));
        }
        bench.pass(1);
        bench.answer_reads();
        prop_assert_eq!(bench.running, wanted);
    }
}
