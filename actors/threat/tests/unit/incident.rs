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

/// An event of Ada's, whose id is its time.
fn event(at: i64, action: &str, fields: &[(&str, &str)]) -> AuditEvent {
    AuditEvent {
        event_id: format!("evt_{at}"),
        timestamp_ms: at,
        action: action.into(),
        principal_id: "ada".into(),
        resource: "tool:send".into(),
        metadata: fields.iter().map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect(),
        ..AuditEvent::default()
    }
}

fn held(at: i64) -> AuditEvent {
    let fields = [("finding", "destination"), ("destination", "eve@evil.example"), ("approval", "apr_1")];
    event(at, "threat.provenance", &fields)
}

#[test]
fn its_findings_are_its_subject_s_but_for_destructive() {
    let events = [
        held(1),
        event(2, "threat.provenance", &[("finding", "destructive")]),
        AuditEvent { principal_id: "bob".into(), ..held(3) },
        event(4, "threat.indicator", &[("indicator", "bad.example")]),
    ];
    let line = |one: &v1::IncidentFinding| {
        format!("{} {} {} {} {}", one.event_id, one.finding, one.tool, one.target, one.approval_id)
    };
    assert_eq!(
        Vec::from_iter(opened().findings_among(&events).iter().map(line)),
        ["evt_1 destination send eve@evil.example apr_1", "evt_4 indicator send bad.example "]
    );
}

#[test]
fn findings_of_the_previous_incident_are_left_out_unless_an_alert_names_them() {
    let mut incident = Incident { previous_closed_at: Some(Timestamp(10)), ..opened() };
    incident.add(entry("alert", "evt_9"));
    let found = incident.findings_among(&[8, 9, 11].map(held));
    assert_eq!(Vec::from_iter(found.into_iter().map(|one| one.event_id)), ["evt_9", "evt_11"]);
}

#[test]
fn an_erased_finding_says_so_and_names_nothing() {
    let sealed = event(1, "threat.provenance", &[(aesp_audit::SEALED_BECAUSE, "erased: on request")]);
    let found = opened().findings_among(&[AuditEvent { resource: String::new(), ..sealed }]);
    let shown = [&found[0].finding, &found[0].reason, &found[0].tool, &found[0].target].map(String::as_str);
    assert_eq!(shown, ["provenance", "erased: on request", "", ""]);
}

#[test]
fn a_withheld_target_says_why() {
    let fields = [("finding", "destination"), (crate::DESTINATION_WITHHELD, "it may be personal data")];
    let found = opened().findings_among(&[event(1, "threat.provenance", &fields)]);
    assert_eq!(found[0].target, "[withheld: it may be personal data]");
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

#[tokio::test]
async fn closed_incidents_take_no_room_on_a_page_of_open_ones() {
    const TENANT: TenantId = TenantId::from_bytes([7; 16]);
    let id = |number: u128| IncidentId::from_bytes(number.to_be_bytes());
    let store = aesp_storage::Store::for_tests();
    store.run(|tx| Box::pin(tx.create_tenant_keys(TENANT))).await.unwrap();
    let written = store.run(move |tx| {
        Box::pin(async move {
            for number in 1..=600 {
                let state = if [5, 9].contains(&number) { "open" } else { CLOSED };
                let incident = Incident { id: id(number), state: state.into(), ..opened() };
                tx.put(TENANT, &incident.id, &incident).await?;
            }
            Ok::<_, Error>(())
        })
    });
    written.await.unwrap();
    for (closed, before, limit, listed, cursor) in [
        (false, None, 100, vec![9, 5], None),
        (false, None, 2, vec![9, 5], None),
        (false, None, 1, vec![9], Some(9)),
        (false, Some(9), 1, vec![5], None),
        (true, None, 2, vec![600, 599], Some(599)),
        (true, Some(3), 2, vec![2, 1], None),
    ] {
        let before = before.map(id);
        let page = store.run(move |tx| Box::pin(incidents(tx, TENANT, closed, before, limit))).await.unwrap();
        let shown = |number| id(number).to_string();
        let ids = Vec::from_iter(page.incidents.into_iter().map(|one| one.incident_id));
        assert_eq!(ids, Vec::from_iter(listed.into_iter().map(shown)));
        assert_eq!(page.next_cursor, cursor.map(shown).unwrap_or_default());
    }
}

#[test]
fn an_alert_that_fires_after_an_outage_opens_it_at_the_time_of_its_cause() {
    let cause = EventId::timed(Timestamp(1_700_000_000_000), &aesp_proto::Entropy::from_seed(1));
    let alert = Entry { at: Timestamp(1_700_014_400_000), ..entry("alert", &cause.to_string()) };
    let incident = Incident::open(IncidentId::from_bytes([1; 16]), "principal:ada".into(), &alert, None);
    assert_eq!(incident.to_wire().opened_at_ms, 1_700_000_000_000);
}

#[tokio::test]
async fn it_is_reopened_only_until_another_has_followed_it() {
    const TENANT: TenantId = TenantId::from_bytes([7; 16]);
    let id = |number: u128| IncidentId::from_bytes(number.to_be_bytes());
    let store = aesp_storage::Store::for_tests();
    store.run(|tx| Box::pin(tx.create_tenant_keys(TENANT))).await.unwrap();
    let checked = store.run(move |tx| {
        Box::pin(async move {
            let alert = || FiredAlert {
                subject: "principal:ada".into(),
                rule: None,
                severity: Severity::High,
                entry: entry("alert", "evt_alert"),
            };
            Incident::add_alert(tx, TENANT, id(1), alert()).await?;
            let first = Incident { state: CLOSED.into(), ..Incident::load(tx, TENANT, id(1)).await? };
            tx.put(TENANT, &first.id, &first).await?;
            first.check_is_latest(tx, TENANT).await?;
            Incident::add_alert(tx, TENANT, id(2), alert()).await?;
            Ok::<_, Error>(first.check_is_latest(tx, TENANT).await)
        })
    });
    let refusal = checked.await.unwrap().unwrap_err();
    assert!(refusal.to_string().contains(&id(2).to_string()), "{refusal}");
}
