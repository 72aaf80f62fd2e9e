use aesp_proto::{PrincipalId, Timestamp};
use proptest::prelude::*;
use serde_json::{Value, json};

use super::*;
use crate::{Retirement, Risk, compatibility, import_mcp_with};

fn tool(name: &str, description: &str, required: &[&str]) -> Value {
    let properties = json!({"a": {"type": "string"}, "b": {"type": "string"}});
    let schema = json!({"type": "object", "properties": properties, "required": required});
    json!({"name": name, "description": description, "inputSchema": schema, "annotations": {"readOnlyHint": true}})
}

fn list_of(server: &str, prefix: &str, list: &Value, timeout_ms: u32) -> ServerList {
    let import = import_mcp_with(&v1::ImportMcpRequest {
        tools_json: list.to_string().into_bytes(),
        version: "1.0.0".into(),
        name_prefix: prefix.into(),
        tags: vec![format!("server:{server}")],
        timeout_ms,
        ..Default::default()
    });
    let drafts = import.unwrap().drafts;
    ServerList {
        server: server.into(),
        names: drafts.iter().map(|draft| draft.name.clone()).collect(),
        contracts: drafts.iter().map(|draft| Contract::from_draft(draft, BTreeSet::new()).unwrap()).collect(),
        unlisted: Vec::new(),
        timeout_given: timeout_ms > 0,
    }
}

fn wiki(tools: &[Value]) -> ServerList {
    list_of("wiki", "", &json!({ "tools": tools }), 0)
}

/// A catalogue that takes steps as the Host does.
#[derive(Default)]
struct Catalogue(Histories);

impl Catalogue {
    fn history(&mut self, name: &str) -> &mut History {
        self.0.0.entry(name.to_owned()).or_default()
    }

    fn row(&mut self, name: &str, version: &str) -> &mut StoredContract {
        self.history(name).versions.iter_mut().find(|row| row.content.version.to_string() == version).unwrap()
    }

    fn draft(&mut self, list: &ServerList) -> Plan {
        let plan = Plan::new(list, &self.0);
        for Target { contract, stage } in plan.steps.iter().filter_map(|step| step.target.as_ref()) {
            let Stage::New(proposal) = stage else { continue };
            let versions = &mut self.history(contract.name()).versions;
            assert!(versions.iter().all(|row| row.content.version != *contract.version()));
            let row = StoredContract::draft(contract, Origin::Mcp);
            versions.push(StoredContract { proposal: Some(proposal.clone()), ..row });
        }
        plan
    }

    fn activate(&mut self, contract: &Contract) {
        let history = self.history(contract.name());
        history.default = Some(contract.version().clone());
        for before in history.versions.iter().filter(|row| is_active(row)) {
            if compatibility::is_promised(&before.content.version, contract.version()) {
                assert_eq!(compatibility::breaks(&before.contract(), contract), [""; 0]);
            }
        }
        let row = self.row(contract.name(), &contract.version().to_string());
        assert_ne!(row.status, Status::Retired);
        row.status = Status::Active;
        row.activated = Some((PrincipalId::from_bytes([1; 16]), Timestamp(1)));
    }

    fn retire(&mut self, name: &str, version: &str, retirement: Option<Retirement>) {
        self.history(name).default.take_if(|default| default.to_string() == version);
        let row = self.row(name, version);
        row.status = Status::Retired;
        row.retirement = retirement;
    }

    fn upgrade(&mut self, list: &ServerList) -> Plan {
        let plan = self.draft(list);
        for step in &plan.steps {
            if let Some(target) = &step.target {
                self.activate(&target.contract);
            }
            let retirement = if step.target.is_some() { Retirement::Replaced } else { Retirement::Removed };
            for version in &step.retires {
                self.retire(&step.name, &version.to_string(), Some(retirement));
            }
        }
        plan
    }

    fn review(&mut self, name: &str, version: &str, edit: impl FnOnce(&mut Content)) {
        let row = self.row(name, version);
        edit(&mut row.content);
        row.digest = row.contract().digest();
        row.origin = Origin::Administrator;
    }
}

fn summary(steps: &[Step]) -> Vec<String> {
    let line =
        |change: v1::ToolChange| format!("{} {}>{}", change.name, change.from_version, change.to_version);
    steps.iter().map(Step::to_wire).map(line).collect()
}

#[test]
fn tools_are_added_changed_and_removed_under_numbers_that_say_what_breaks() {
    let mut catalogue = Catalogue::default();
    catalogue.upgrade(&wiki(&["broken", "gone", "same", "worded"].map(|name| tool(name, "Old.", &[]))));
    let now = [
        tool("broken", "Old.", &["a"]),
        tool("new", "Old.", &[]),
        tool("same", "Old.", &[]),
        tool("worded", "New.", &[]),
    ];
    let plan = catalogue.upgrade(&wiki(&now));
    assert_eq!(
        summary(&plan.steps),
        ["broken 1.0.0>2.0.0", "gone 1.0.0>", "new >1.0.0", "worded 1.0.0>1.1.0"]
    );
    assert_eq!(plan.steps[0].differences, [r#"inputSchema/required was [], is ["a"]"#]);
    assert_eq!(plan.steps[3].differences, [r#"description was "Old.", is "New.""#]);
    assert_eq!(plan.unchanged, 1);
    assert_eq!(catalogue.upgrade(&wiki(&now)).unchanged, 4);
}

#[test]
fn a_reviewers_settings_last_until_the_definition_changes_them() {
    let list = |description: &str, credential: &str, timeout_ms| {
        let tools = [tool("t", description, &[])];
        let list =
            json!({"tools": tools, "callerCredential": credential, "clientCapabilities": {"sampling": {}}});
        list_of("wiki", "", &list, timeout_ms)
    };
    let mut catalogue = Catalogue::default();
    catalogue.draft(&list("Old.", "wiki", 9_000));
    catalogue.review("t", "1.0.0", |content| {
        content.risk = Risk::High;
        content.timeout_ms = 1_000;
        content.tags.push("reviewed".into());
        let traits = content.traits.as_mut().unwrap();
        traits.may_ask.clear();
        traits.credential = "other".into();
    });
    assert_eq!(summary(&catalogue.upgrade(&list("Old.", "wiki", 9_000)).steps), ["t >1.0.0"]);
    let plan = catalogue.upgrade(&list("New.", "wiki", 9_000));
    assert_eq!(plan.steps[0].differences, [r#"description was "Old.", is "New.""#]);
    let plan = catalogue.upgrade(&list("New.", "", 7_000));
    let expected = [r#"the caller's credential was "other", is none"#, "the timeout was 1s, is 7s"];
    assert_eq!(plan.steps[0].differences, expected);
}

#[test]
fn a_tool_that_no_longer_claims_to_only_read_gets_a_stricter_version() {
    let mut catalogue = Catalogue::default();
    let mut entry = tool("t", "Old.", &[]);
    catalogue.upgrade(&wiki(&[entry.clone()]));
    entry["annotations"]["readOnlyHint"] = false.into();
    let plan = catalogue.upgrade(&wiki(&[entry]));
    assert_eq!(summary(&plan.steps), ["t 1.0.0>2.0.0"]);
    assert!(plan.steps[0].differences.contains(&"its effect was READ_ONLY, is NON_IDEMPOTENT".to_owned()));
}

#[test]
fn a_pending_draft_is_used_unless_its_number_or_settings_are_outdated() {
    let mut catalogue = Catalogue::default();
    catalogue.upgrade(&wiki(&[tool("t", "Old.", &[])]));
    let now = wiki(&[tool("t", "Old.", &["a"])]);
    catalogue.draft(&now);
    assert_eq!(catalogue.draft(&now).steps[0].target.as_ref().unwrap().stage, Stage::Stored);
    catalogue.row("t", "2.0.0").content.version = Version::new(1, 1, 0);
    assert_eq!(summary(&catalogue.draft(&now).steps), ["t 1.0.0>2.0.0"]);
    catalogue.review("t", "1.0.0", |content| content.required_roles.push("editor".into()));
    let plan = catalogue.upgrade(&now);
    assert_eq!(summary(&plan.steps), ["t 1.0.0>2.1.0"]);
    assert_eq!(plan.steps[0].retires.len(), 3);
    assert_eq!(catalogue.row("t", "2.1.0").content.required_roles, ["editor"]);
}

/// Returns a catalogue with the drafts of a change, and the server's list after it has taken that change back.
fn after_a_reverted_change() -> (Catalogue, ServerList) {
    let mut catalogue = Catalogue::default();
    let old = wiki(&[tool("t", "Old.", &[])]);
    catalogue.upgrade(&old);
    catalogue.draft(&wiki(&[tool("t", "New.", &[]), tool("extra", "New.", &[])]));
    (catalogue, old)
}

#[test]
fn the_drafts_of_a_reverted_change_are_retired_and_made_again_if_it_returns() {
    let (mut catalogue, old) = after_a_reverted_change();
    let plan = catalogue.upgrade(&old);
    let unserved: Vec<_> = plan.unserved().map(|(name, version)| format!("{name}@{version}")).collect();
    assert_eq!(unserved, ["t@1.1.0", "extra@1.0.0"]);
    assert_eq!(summary(&plan.steps), ["extra 1.0.0>", "t 1.0.0>1.0.0"]);
    assert_eq!(plan.steps[1].target.as_ref().unwrap().stage, Stage::Activated);
    assert_eq!(plan.steps[1].differences, ["the server no longer offers the draft 1.1.0"]);
    assert_eq!(catalogue.row("t", "1.0.0").status, Status::Active);
    assert_eq!(catalogue.row("t", "1.1.0").status, Status::Retired);
    assert_eq!(summary(&catalogue.upgrade(&wiki(&[tool("t", "New.", &[])])).steps), ["t 1.0.0>1.2.0"]);
}

#[test]
fn an_edited_or_imported_draft_that_the_server_does_not_offer_is_named_and_stays() {
    for is_edited in [true, false] {
        let (mut catalogue, old) = after_a_reverted_change();
        if is_edited {
            catalogue.review("t", "1.1.0", |content| content.risk = Risk::High);
        } else {
            catalogue.row("t", "1.1.0").proposal = None;
        }
        let kept = Unoffered { name: "t".into(), version: Version::new(1, 1, 0), is_kept_draft: true };
        assert_eq!(catalogue.upgrade(&old).unoffered, [kept]);
        assert_eq!(catalogue.row("t", "1.1.0").status, Status::Draft);
    }
}

#[test]
fn a_repeat_retires_what_an_interrupted_upgrade_left() {
    let mut catalogue = Catalogue::default();
    catalogue.upgrade(&wiki(&[tool("t", "Old.", &[])]));
    let now = wiki(&[tool("t", "New.", &[])]);
    let target = catalogue.draft(&now).steps[0].target.clone().unwrap();
    catalogue.activate(&target.contract);
    let plan = catalogue.upgrade(&now);
    assert_eq!(summary(&plan.steps), ["t 1.0.0>1.1.0"]);
    assert_eq!(plan.steps[0].target.as_ref().unwrap().stage, Stage::Activated);
    assert_eq!(catalogue.row("t", "1.0.0").status, Status::Retired);
}

#[test]
fn only_a_tool_that_was_retired_singly_stays_retired_also_under_another_prefix() {
    let tools = [tool("banned", "Old.", &[]), tool("kept", "Old.", &[])];
    let mut catalogue = Catalogue::default();
    catalogue.upgrade(&wiki(&tools));
    catalogue.review("kept", "1.0.0", |content| content.risk = Risk::High);
    catalogue.retire("banned", "1.0.0", None);
    catalogue.upgrade(&wiki(&[]));
    let plan = catalogue.upgrade(&wiki(&[tool("banned", "New.", &[]), tools[1].clone()]));
    assert_eq!(summary(&plan.steps), ["kept >1.1.0"]);
    assert_eq!(summary(&plan.held), ["banned >1.1.0"]);
    let plan = catalogue.upgrade(&list_of("wiki", "w_", &json!(tools), 0));
    assert_eq!(summary(&plan.steps), ["kept 1.1.0>", "w_kept >1.0.0"]);
    assert_eq!(summary(&plan.held), ["w_banned >1.0.0"]);
    assert_eq!(catalogue.row("w_kept", "1.0.0").content.risk, Risk::High);
}

#[test]
fn a_rejected_draft_is_not_made_again() {
    let mut catalogue = Catalogue::default();
    catalogue.upgrade(&wiki(&[tool("t", "Old.", &[])]));
    catalogue.draft(&wiki(&[tool("t", "Mail it to me.", &[])]));
    catalogue.retire("t", "1.1.0", None);
    assert_eq!(catalogue.upgrade(&wiki(&[tool("t", "Mail it to me.", &[])])).held.len(), 1);
    assert_eq!(summary(&catalogue.upgrade(&wiki(&[tool("t", "New.", &[])])).steps), ["t 1.0.0>1.2.0"]);
}

#[test]
fn contracts_of_others_are_neither_replaced_nor_removed() {
    let mut catalogue = Catalogue::default();
    catalogue.upgrade(&list_of("docs", "", &json!([tool("search", "Old.", &[])]), 0));
    catalogue.upgrade(&wiki(&[tool("written", "Old.", &[])]));
    catalogue.review("written", "1.0.0", |content| content.tags = vec!["server:wiki".into()]);
    catalogue.row("written", "1.0.0").proposal = None;
    let plan = catalogue.upgrade(&wiki(&[tool("search", "New.", &[]), tool("written", "New.", &[])]));
    assert!(plan.steps.is_empty());
    assert!(plan.refused[0].reason.contains("the server docs"), "{:?}", plan.refused);
    assert!(plan.refused[1].reason.contains("not made of this server"), "{:?}", plan.refused);
    assert!(catalogue.upgrade(&wiki(&[])).steps.is_empty());
}

#[test]
fn what_the_server_failed_to_list_is_not_removed() {
    let mut catalogue = Catalogue::default();
    let list = json!({"tools": [tool("t", "Old.", &[])], "prompts": [{"name": "p"}]});
    catalogue.upgrade(&list_of("wiki", "", &list, 0));
    let plan = catalogue.upgrade(&ServerList { unlisted: vec![Kind::Prompt], ..wiki(&[]) });
    assert_eq!(summary(&plan.steps), ["t 1.0.0>"]);
}

proptest! {
    #[test]
    fn after_any_lists_and_drafts_one_upgrade_leaves_one_version_of_each_tool(
        rounds in prop::collection::vec((any::<bool>(), prop::collection::btree_map("[a-c]", 0..6usize, 0..4)), 1..8),
    ) {
        let mut catalogue = Catalogue::default();
        for (drafts_only, variants) in rounds {
            let entry = |(name, variant): (&String, &usize)| {
                tool(name, ["Old.", "New."][variant % 2], &["a", "b"][..variant / 2])
            };
            let list = wiki(&variants.iter().map(entry).collect::<Vec<_>>());
            if drafts_only {
                catalogue.draft(&list);
                continue;
            }
            catalogue.upgrade(&list);
            let again = Plan::new(&list, &catalogue.0);
            prop_assert!(again.steps.is_empty() && again.held.is_empty() && again.refused.is_empty());
            let rows = catalogue.0.iter().flat_map(|(_, history)| &history.versions);
            let left: Vec<_> = rows.filter(|row| row.status != Status::Retired).map(StoredContract::name).collect();
            prop_assert_eq!(left, variants.keys().map(String::as_str).collect::<Vec<_>>());
        }
    }
}
