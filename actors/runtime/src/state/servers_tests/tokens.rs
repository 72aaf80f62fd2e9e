//! Which bridges get a person's access token.

use super::*;

fn with_oauth(name: &str) -> ServerOutline {
    ServerOutline { has_oauth: true, ..server(name, 1, ServerKind::Remote, None) }
}

#[test]
fn only_a_bridge_that_runs_the_hosts_definition_gets_a_token() {
    let all = ["servers", "connections"];
    let mut with_own_file = Bench::new(bridge(None), Vec::new());
    with_own_file.report(report("git", 0, ServerState::Serving));
    let named = Registration { bridge: None, contracts: vec!["*".into(), "git_log".into()], ..bridge(None) };
    let shared = Registration { tenants: vec![tenant(1), tenant(2)], ..bridge(None) };
    let benches = [
        (Bench::new(bridge(None), Vec::new()), true),
        (with_own_file, false),
        (Bench::with_features(bridge(None), Vec::new(), &["servers"]), false),
        (Bench::with_features(named.clone(), Vec::new(), &[]), false),
        (Bench::with_features(named, Vec::new(), &all), false),
        (Bench::with_features(shared, Vec::new(), &all), false),
    ];
    for (number, (mut bench, is_fit)) in benches.into_iter().enumerate() {
        bench.offer(&["git_log", "pay"]);
        // The view has the server, and the connection has not heard of it yet.
        bench.change(|inner| inner.servers = Some(vec![with_oauth("git")]));
        bench.call_with_token();
        assert!(bench.tokens.is_empty(), "{number}");

        bench.step(Event::Recheck);
        let expected = if is_fit { &["git_log", "pay"][..] } else { &["pay"] };
        assert_eq!(bench.granted(), expected, "{number}");
        bench.call_with_token();
        bench.list(1);
        bench.list(2);
        assert_eq!(bench.tokens.len(), if is_fit { 2 } else { 0 }, "{number}");

        bench.apply(|inner| inner.servers = Some(Vec::new()));
        assert_eq!(bench.granted(), ["git_log", "pay"], "{number}");
    }
}
