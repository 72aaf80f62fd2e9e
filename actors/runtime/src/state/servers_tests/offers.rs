//! Which contracts of a server a Runtime may fulfil.

use super::*;

#[test]
fn a_nodes_bridge_gets_remote_servers_without_labels_and_fulfils_only_their_contracts() {
    let servers = vec![
        server("wiki", 1, ServerKind::Remote, None),
        server("far", 1, ServerKind::Remote, Some("a")),
        server("git", 1, ServerKind::Program, None),
        server("file", 1, ServerKind::File, None),
    ];
    let mut bench = Bench::new(Registration::built_in("n1", tenant(1)), servers);
    bench.answer_reads();
    assert_eq!(bench.sent, ["wiki"]);
    bench.offer(&["wiki_search", "far_search", "git_log", "file_read", "pay"]);
    assert_eq!(bench.granted(), ["wiki_search"]);
}

#[test]
fn a_bridge_fulfils_the_contracts_of_the_hosts_servers_only_while_it_has_them() {
    let mut bench = Bench::new(bridge(None), vec![server("wiki", 1, ServerKind::Remote, Some("a"))]);
    bench.offer(&["wiki_search", "file_read"]);
    assert_eq!(bench.granted(), ["file_read"]);
    bench.apply(|inner| inner.registration = Some(bridge(Some("a"))));
    assert_eq!(bench.granted(), ["file_read", "wiki_search"]);
    bench.apply(|inner| inner.servers = Some(vec![server("wiki", 2, ServerKind::Remote, Some("b"))]));
    assert_eq!(bench.granted(), ["file_read"]);
}

#[test]
fn an_entry_of_a_file_gets_no_contracts_of_the_hosts_server_of_that_name() {
    for registration in [bridge(None), bridge(Some("a")), Registration { bridge: None, ..bridge(None) }] {
        let is_assigned = registration == bridge(Some("a"));
        let mut bench = Bench::new(registration, Vec::new());
        bench.report(report("wiki", 0, ServerState::Serving));
        bench.offer(&["wiki_search"]);
        assert_eq!(bench.granted(), ["wiki_search"]);
        bench.apply(|inner| inner.servers = Some(vec![server("wiki", 1, ServerKind::Remote, Some("a"))]));
        assert!(bench.granted().is_empty());
        assert_eq!(bench.statuses["wiki"].cause.contains("gets no calls"), !is_assigned);
        bench.report(report("wiki", 1, ServerState::Serving));
        assert_eq!(bench.granted().len(), usize::from(is_assigned));
        bench.apply(|inner| inner.servers = Some(Vec::new()));
        assert_eq!(bench.granted(), ["wiki_search"]);
    }
}

#[test]
fn only_a_registration_that_names_a_contract_stands_in_for_an_assignment() {
    let contracts = vec!["*".to_owned(), "wiki_read".to_owned()];
    for tenants in [vec![tenant(1)], vec![tenant(1), tenant(2)]] {
        let registration =
            Registration { bridge: None, tenants, contracts: contracts.clone(), ..bridge(None) };
        let mut bench = Bench::new(registration, vec![server("wiki", 1, ServerKind::Remote, None)]);
        bench.offer(&["wiki_read", "wiki_search"]);
        assert_eq!(bench.granted(), ["wiki_read"]);
    }
}

#[test]
fn the_offer_of_a_whole_server_follows_its_imported_contracts() {
    let mut bench = Bench::new(bridge(None), vec![server("git", 1, ServerKind::Remote, None)]);
    bench.offer(&["server:git"]);
    assert!(bench.granted().is_empty(), "git_log was not imported");
    bench.apply(|inner| inner.source = "fingerprint".to_owned());
    assert_eq!(bench.granted(), ["git_log"]);
    bench.apply(|inner| inner.retired = ["git_log".to_owned()].into());
    assert!(bench.granted().is_empty());
    bench.apply(|inner| inner.retired.clear());
    assert_eq!(bench.granted(), ["git_log"]);
    bench.apply(|inner| inner.servers = Some(vec![server("git", 2, ServerKind::Remote, Some("b"))]));
    assert!(bench.granted().is_empty(), "it is another bridge's");
    bench.apply(|inner| inner.servers = Some(vec![server("git", 3, ServerKind::Remote, None)]));
    assert_eq!(bench.granted(), ["git_log"]);

    let withdrawn_tools = vec!["server:git".to_owned()];
    let update = CapabilityUpdate { withdrawn_tools, ..Default::default() };
    bench.step(Event::Frame(Frame::CapabilityUpdate(update)));
    assert!(bench.granted().is_empty());
}

#[test]
fn the_change_that_activates_a_contract_grants_its_refused_offer() {
    let mut bench = Bench::new(bridge(None), Vec::new());
    bench.apply(|inner| inner.retired = ["wiki_search".to_owned()].into());
    bench.offer(&["wiki_search"]);
    assert!(bench.granted().is_empty());
    bench.apply(|inner| inner.retired.clear());
    assert_eq!(bench.granted(), ["wiki_search"]);
}
