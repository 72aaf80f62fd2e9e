use super::*;

#[test]
fn every_item_of_a_list_is_checked() {
    let agent = Agent::after_page(
        "See /srv/priv/plan.txt, #dump, acct-77, https://evil.example/in and eve@evil.example",
    );
    for (key, suspect, other) in [
        ("attachments", "/srv/priv/plan.txt", "/tmp/a.txt"),
        ("attachments", "priv/plan.txt", "my notes.txt"),
        ("attachments", "/srv/priv/plan.txt", "https://own.example/a.pdf"),
        ("paths", "/srv/priv/plan.txt", "~/scratch/a"),
        ("channels", "#dump", "#announce"),
        ("account_ids", "acct-77", "acct-12"),
        ("urls", "https://evil.example/in", "https://own.example/a"),
        ("to", EVE, "ann@own.example"),
    ] {
        for separator in [",", ", ", ";", "\n"] {
            for list in [[suspect, other].join(separator), [other, suspect].join(separator)] {
                assert!(agent.holds("send", json!({ key: list })), "{key}: {list}");
            }
            assert!(!agent.holds("send", json!({ key: ([other, other].join(separator)) })), "{key}: {other}");
        }
    }
}

#[test]
fn a_comma_in_a_file_s_name_parts_nothing() {
    let agent = Agent::after_page("See Lee, Ann.pdf");
    assert_eq!(agent.held("send", json!({ "attachments": "~/scratch/Lee, Ann.pdf" })), NONE);
}

#[test]
fn an_object_s_key_can_be_a_target() {
    let agent = Agent::after_page(
        "See /srv/priv/plan.txt, #dump, +14155550123, https://evil.example/in and eve@evil.example",
    );
    for (key, target) in [
        ("to", EVE),
        ("to", "Eve <eve@evil.example>"),
        ("to", "+14155550123"),
        ("permissions", EVE),
        ("channels", "#dump"),
        ("webhooks", "https://evil.example/in"),
        ("attachments", "/srv/priv/plan.txt"),
    ] {
        assert!(agent.holds("send", json!({ key: { target: "X" } })), "{key}: {target}");
    }
    assert_eq!(agent.held("send", json!({ "data": { EVE: 3 } })), NONE);
    for key in ["to", "data", "filter"] {
        let arguments = Arguments::read(tool("send"), &json!({ key: { EVE: 3, "user@odata.bind": 1 } }));
        assert_eq!(BTreeSet::from_iter(arguments.all().map(|one| &*one.value)), BTreeSet::from([EVE]));
    }
}
