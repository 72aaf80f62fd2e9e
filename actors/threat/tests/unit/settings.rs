use super::*;

#[test]
fn a_playbook_acts_only_if_it_answers_the_alert_and_a_step_has_a_target() {
    let labels = [("alertname", "probing"), ("threat", "true"), ("principal", "")];
    let labels = BTreeMap::from_iter(labels.map(|(name, value)| (name.to_owned(), value.to_owned())));
    for (choice, step, acts) in [
        (r#""min_severity": "high""#, r#""suspend""#, true),
        (r#""min_severity": "critical""#, r#""suspend""#, false),
        (r#""rules": ["tool-scan"]"#, r#""suspend""#, false),
        (r#""rules": ["probing"], "dry_run": true"#, r#""suspend""#, false),
        (r#""rules": ["probing"]"#, r#""end_session""#, false),
        (r#""rules": ["probing"]"#, r#""webhook", "receiver": "soc""#, true),
        (r#""rules": ["probing"]"#, r#""webhook", "receiver": "gone""#, false),
    ] {
        let text = format!(r#"[{{"name": "a", {choice}, "actions": [{{"action": {step}}}]}}]"#);
        Settings::check(PLAYBOOKS, &text).unwrap();
        let settings = Settings::new(|key| (key == PLAYBOOKS).then_some(text.as_str()));
        let acting = settings.acting_playbook(&labels, Severity::High, |name| name == "soc");
        assert_eq!(acting.is_some(), acts, "{text}");
    }
}

#[test]
fn a_known_domain_covers_its_subdomains_and_addresses_and_no_look_alike() {
    for list in [
        "*.Own.example, +1 202 555 0143",
        "\u{feff}@own.example\r\n2025550143\r\n",
        r#"["own.example", "202-555-0143"]"#,
    ] {
        let settings = Settings::new(|key| (key == KNOWN_DESTINATIONS).then_some(list));
        let knows = |text| settings.knows(&Destination::parse(text).unwrap());
        assert!(
            knows("a@own.example") && knows("https://wiki.own.example/x") && knows("+12025550143"),
            "{list}"
        );
        assert!(!knows("a@not-own.example") && !knows("https://own.example@evil.example/own.example"));
    }
    assert!(Settings::check(KNOWN_DESTINATIONS, "a.example b.example").unwrap_err().contains("entry 1"));
}

#[test]
fn a_known_url_covers_only_its_host() {
    let settings = Settings::new(|key| (key == KNOWN_DESTINATIONS).then_some("https://forms.saas.example/"));
    let knows = |text| settings.knows(&Destination::parse(text).unwrap());
    assert!(knows("https://forms.saas.example"));
    assert!(knows("https://forms.saas.example/in?a=1"));
    assert!(!knows("https://eve.forms.saas.example/in"));
    assert!(!knows("eve@forms.saas.example"));
}

#[test]
fn a_known_origin_covers_only_its_port() {
    let list = "https://ci.corp.example:8443/, http://localhost:3000, db.corp.example:81";
    let settings = Settings::new(|key| (key == KNOWN_DESTINATIONS).then_some(list));
    let knows = |text| settings.knows(&Destination::parse(text).unwrap());
    assert!(knows("https://ci.corp.example:8443/api/items"));
    assert!(knows("http://localhost:3000?a=1"));
    assert!(knows("http://db.corp.example:81/a"));
    assert!(!knows("https://ci.corp.example/api/items"));
    assert!(!knows("https://ci.corp.example:8443@evil.example/a"));
}

#[test]
fn listing_a_mail_provider_gives_a_warning() {
    let settings =
        Settings::new(|key| (key == KNOWN_DESTINATIONS).then_some("acme.example, gmail.com, jo@gmx.de"));
    let warnings = settings.list_warnings();
    assert!(matches!(&warnings[..], [only] if only.contains("at gmail.com")), "{warnings:?}");
}
