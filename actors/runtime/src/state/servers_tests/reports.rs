//! What the Host accepts of a bridge's reports.

use super::*;

#[test]
fn any_runtime_of_one_tenant_reports_its_files_servers_but_no_revision_of_the_hosts() {
    let servers =
        vec![server("wiki", 1, ServerKind::Remote, None), server("file", 4, ServerKind::File, None)];
    let mut bench = Bench::new(Registration { bridge: None, ..bridge(None) }, servers.clone());
    let part = |name, bytes: &[u8], tools_complete| ServerReport {
        tools_part: bytes.to_vec(),
        tools_complete,
        ..report(name, 0, ServerState::Serving)
    };
    bench.report(ServerReport {
        status: report("wiki", 1, ServerState::Serving).status,
        ..part("wiki", b"[]", true)
    });
    bench.report(part("file", b"[", false));
    bench.report(part("file", b"]", true));
    assert_eq!(bench.lists, [ToolList { server: "file".to_owned(), revision: 0, bytes: b"[]".to_vec() }]);
    assert_eq!(bench.running, [("file".to_owned(), 4)].into());
    assert!(!bench.statuses["file"].tools_reported);
    bench
        .step(Event::Servers(ServerEvent::Stored { server: "file".to_owned(), outcome: Ok("d".to_owned()) }));
    assert!(bench.statuses["file"].tools_reported);

    let shared = Registration { bridge: None, tenants: vec![tenant(1), tenant(2)], ..bridge(None) };
    let mut bench = Bench::new(shared, servers);
    bench.report(part("file", b"[]", true));
    assert!(bench.statuses.is_empty() && bench.lists.is_empty());
}

#[test]
fn reports_are_bounded_in_size_count_and_rate() {
    let mut bench = Bench::new(bridge(None), Vec::new());
    let mut large = report("file", 0, ServerState::Failing);
    let status = large.status.as_mut().unwrap();
    status.cause = "\x1b[2J".repeat(10_000);
    status.log_lines = vec!["x".repeat(1_024); 1_000];
    status.tools_reported = true;
    bench.report(large);
    let kept = &bench.statuses["file"];
    assert_eq!((kept.cause.len(), kept.log_lines.len(), kept.tools_reported), (2_048, 16, false));
    assert!(!kept.cause.contains('\x1b'));

    let tools_part = vec![b' '; 33 << 20];
    bench.report(ServerReport {
        tools_part,
        tools_complete: true,
        ..report("file", 0, ServerState::Serving)
    });
    assert!(bench.lists.is_empty() && bench.statuses["file"].cause.contains("larger than 32 MiB"));

    (0..2_510).for_each(|n| bench.report(report(&format!("s{n}"), 0, ServerState::Serving)));
    assert_eq!((bench.statuses.len(), bench.state.phase()), (2_500, Phase::Serving));
    (0..60_000).for_each(|_| bench.report(report("file", 0, ServerState::Serving)));
    assert_eq!(bench.state.phase(), Phase::Closed);
}

#[test]
fn a_server_that_flaps_is_recorded_at_a_bounded_pace_and_its_last_state_always() {
    let mut bench = Bench::new(bridge(None), Vec::new());
    for _ in 0..100 {
        bench.report(report("file", 0, ServerState::Serving));
        bench.report(report("file", 0, ServerState::Failing));
    }
    assert_eq!(bench.health.len(), 10);
    assert_eq!(bench.state.next_wake(), Some(bench.now + Duration::from_secs(30)));
    bench.pass(30);
    assert!(matches!(bench.health[10..], [Health::Failed(_)]));
    bench.step(Event::Disconnected);
    assert!(matches!(bench.health[11..], [Health::Gone(_)]));
}

#[test]
fn a_bridge_claims_instances_only_of_servers_that_it_runs() {
    let servers = vec![
        server("own", 1, ServerKind::Remote, None),
        server("file", 2, ServerKind::File, None),
        server("far", 3, ServerKind::Remote, Some("west")),
    ];
    let mut bench = Bench::new(bridge(None), servers);
    for (name, revision, is_taken) in
        [("own", 1, true), ("file", 0, true), ("far", 0, false), ("far", 3, false), ("none", 0, false)]
    {
        let report = ServerReport {
            instance_keys: vec!["key".to_owned()],
            ..report(name, revision, ServerState::Serving)
        };
        let effects = bench.state.step(bench.now, Event::Frame(Frame::ServerReport(report)));
        let has_claim =
            effects.into_iter().any(|effect| matches!(effect, Effect::Servers(ServerEffect::Claim { .. })));
        assert_eq!(has_claim, is_taken, "{name} at {revision}");
    }
}
