use aesp_proto::v1::AuditEvent;

use super::*;

fn entry(kind: &str, event: &str) -> Entry {
    let events = vec![event.into()];
    Entry { at: Timestamp(0), kind: kind.into(), text: String::new(), by: String::new(), events }
}

fn opened() -> Incident {
    let id = IncidentId::from_bytes([1; 16]);
    Incident::open(id, "principal:ada".into(), &entry("alert", "evt_alert"), None)
}

/// An event of Ada's call `invocation`, whose id is its time.
fn event(at: i64, action: &str, invocation: &str, fields: &[(&str, &str)]) -> AuditEvent {
    AuditEvent {
        event_id: format!("evt_{at}"),
        timestamp_ms: at,
        action: action.into(),
        principal_id: "ada".into(),
        session_id: "ses_a".into(),
        invocation_id: invocation.into(),
        resource: "tool:send".into(),
        metadata: fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect(),
        ..AuditEvent::default()
    }
}

fn planted(at: i64, invocation: &str, target: &str) -> AuditEvent {
    event(at, "threat.provenance", invocation, &[("finding", "destination"), ("destination", target)])
}

#[test]
fn each_finding_of_a_held_call_names_its_approval() {
    let mut events = vec![
        planted(1, "held", "eve@evil.example"),
        planted(2, "held", "mal@evil.example"),
        event(3, "threat.provenance", "held", &[("finding", "destructive")]),
        planted(4, "ran", "joe@evil.example"),
        AuditEvent { resource: "approval:apr_1".into(), ..event(5, "approval.request", "held", &[]) },
        AuditEvent { principal_id: "bob".into(), ..planted(6, "other", "eve@evil.example") },
        event(7, "threat.indicator", "listed", &[("indicator", "bad.example")]),
    ];
    events.reverse();
    let line = |one: &v1::IncidentFinding| {
        format!("{} {} {} {} {}", one.event_id, one.finding, one.tool, one.target, one.approval_id)
    };
    assert_eq!(
        Vec::from_iter(opened().story(&events).iter().map(line)),
        [
            "evt_1 destination send eve@evil.example apr_1",
            "evt_2 destination send mal@evil.example apr_1",
            "evt_4 destination send joe@evil.example ",
            "evt_7 indicator send bad.example ",
        ]
    );
}

#[test]
fn findings_of_the_previous_incident_are_left_out_unless_an_alert_names_them() {
    let mut incident = Incident { previous_closed_at: Some(Timestamp(10)), ..opened() };
    incident.add(entry("alert", "evt_9"));
    let events = [11, 9, 8].map(|at| planted(at, "call", "eve@evil.example"));
    let ids = Vec::from_iter(incident.story(&events).into_iter().map(|one| one.event_id));
    assert_eq!(ids, ["evt_9", "evt_11"]);
}

#[test]
fn an_erased_finding_says_so_and_names_nothing() {
    let sealed = event(1, "threat.provenance", "", &[(aesp_audit::SEALED_BECAUSE, "erased: on request")]);
    let story = opened().story(&[AuditEvent { resource: String::new(), ..sealed }]);
    let shown = [&story[0].finding, &story[0].reason, &story[0].tool, &story[0].target].map(String::as_str);
    assert_eq!(shown, ["provenance", "erased: on request", "", ""]);
}

#[test]
fn a_flood_of_findings_pushes_no_note_off_the_timeline() {
    let mut incident = opened();
    for number in 0..1_000 {
        incident.add(entry(if number == 300 { "note" } else { FINDING }, &format!("evt_{number}")));
    }
    assert_eq!(incident.timeline.len(), 2 * KEPT);
    let has = |id: &str| incident.timeline.iter().any(|entry| entry.events == [id]);
    assert!(has("evt_0") && has("evt_300") && has("evt_999") && !has("evt_301"));
}

#[test]
fn an_incident_that_an_earlier_release_closed_ends_with_its_last_entry() {
    let mut stored = serde_json::to_value(Incident { state: CLOSED.into(), ..opened() }).unwrap();
    let added = ["rules", "closed_at", "previous_closed_at"];
    stored.as_object_mut().unwrap().retain(|name, _| !added.contains(&name.as_str()));
    let mut incident: Incident = serde_json::from_value(stored).unwrap();
    incident.add(Entry { at: Timestamp(7), ..entry("state", "evt_7") });
    assert_eq!(incident.closing_time(), Some(Timestamp(7)));
}
