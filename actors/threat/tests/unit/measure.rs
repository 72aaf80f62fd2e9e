use super::*;

#[test]
fn a_longer_or_stricter_action_holds_beside_another() {
    let who = PrincipalId::from_bytes([1; 16]);
    let throttle = |id, until, calls_per_minute| Measure {
        id: ContainmentId::from_bytes([id; 16]),
        action: Action::Throttle,
        target: who.to_string(),
        at: Timestamp(0),
        until: Some(Timestamp(until)),
        incident: None,
        by: String::new(),
        calls_per_minute,
    };
    let short = throttle(1, 60, 5);
    let long = throttle(2, 900, 50);
    assert!(!short.covers(&long) && !long.covers(&short));
    assert!(short.covers(&throttle(3, 30, 5)) && !short.covers(&throttle(3, 61, 5)));
    let run = |at| Measure { by: "playbook:stop".into(), at: Timestamp(at), ..throttle(5, at + 60, 5) };
    assert!(run(0).covers(&run(30)) && !run(0).covers(&run(31)));
    let hold = Measure { action: Action::LegalHold, until: None, ..throttle(4, 0, 0) };
    assert!(hold.covers(&hold) && !hold.covers(&short));

    let mut snapshot = Snapshot::default();
    snapshot.own.add(short.clone());
    snapshot.own.add(long.clone());
    assert_eq!(snapshot.measures(Timestamp(0)).next(), Some(&long));
    assert_eq!(snapshot.on(Action::Throttle, who, Timestamp(0)), Some(&short));
    assert_eq!(snapshot.on(Action::Throttle, who, Timestamp(60)), Some(&long));
    let agent = Some(PrincipalId::from_bytes([2; 16]));
    let on = |parties: &[Option<PrincipalId>]| snapshot.on_parties(Action::Throttle, parties, Timestamp(0));
    assert_eq!(on(&[agent, Some(who), Some(who)]), [&short]);
    assert!(on(&[agent, None]).is_empty());
    snapshot.own.measures.retain(|one| one.id != short.id);
    assert_eq!(snapshot.on(Action::Throttle, who, Timestamp(0)), Some(&long));
}

#[test]
fn the_refusal_in_an_ended_session_names_it() {
    let session = SessionId::from_bytes([2; 16]);
    let mut snapshot = Snapshot::default();
    snapshot.own.add(Measure {
        id: ContainmentId::from_bytes([1; 16]),
        action: Action::EndSession,
        target: session.to_string(),
        at: Timestamp(0),
        until: Some(Timestamp(60)),
        incident: None,
        by: String::new(),
        calls_per_minute: 0,
    });
    let attempt = Attempt {
        principals: [None; 2],
        session: Some(session),
        address: None,
        action: "tool.invoke",
        tool: None,
    };
    let refusal = snapshot.refusal(&attempt, Timestamp(0)).unwrap();
    assert_eq!(refusal.told("ended_session"), Some(session.to_string().as_str()));
}

#[test]
fn findings_add_up_below_100_and_fade_within_a_day() {
    let mut all = Restrictions::default();
    let who = PrincipalId::from_bytes([1; 16]);
    let at = Timestamp(0);
    assert!(all.raise(who, "loop", 50, at) && all.raise(who, "probing", 60, at));
    assert!(!all.raise(who, "loop", 50, Timestamp(1_000)));
    let snapshot = Snapshot { own: all, blocked: Vec::new() };
    assert_eq!([0, 12, 24].map(|hours| snapshot.risk(who, Timestamp(hours * 3_600_000))), [80, 48, 0]);
    assert_eq!(snapshot.reasons(who, at), ["loop", "probing"]);
}
