//! A copy of a tenant has all of its configuration, or the export names what it lacks.

use std::fs;

use aesp_tests::World;
use serde_json::{Value, json};

use super::{CONTRACT, changes, contents};
use crate::terminal::Terminal;

const FRAMEWORK: &str =
    "id = 'ours'\nname = 'Ours'\ncontrols = [{ id = '1', title = 'One', responsibility = 'operator' }]";
const RATES: &str = "tool,unit,price,per,above,monthly_above,charge\npay,Calls,0.125,,,,failed refused\npay,calls,0.1,,,1000,\n\
    *,byte,1,1000000,,,\n*,byte,0.5,,4096,,\n";
const PRIVACY_RULES: &str = "presets = ['pci']\n[[rules]]\ntypes = ['EMAIL_ADDRESS']\naction = 'partial'\n";

/// What release 0.2.0 exported.
const FIRST_ENTRIES: [&str; 8] = [
    "quotas.toml",
    "alert-rules.toml",
    "policies",
    "roles.toml",
    "contracts",
    "budgets.toml",
    "assignments.toml",
    "workflows",
];

async fn add_version(terminal: &Terminal<'_>, version: &str) {
    terminal.write("pay.json", &CONTRACT.replace("1.0.0", version));
    terminal.run("tool create -f pay.json").await;
    terminal.run(&format!("tool activate pay {version}")).await;
}

async fn default_version(terminal: &Terminal<'_>) -> Value {
    terminal.run("tool show pay").await["contract_version"].take()
}

/// Creates the tenant `name` with the account `ann`.
async fn new_tenant<'a>(world: &'a World, name: &'a str) -> Terminal<'a> {
    Terminal::of(world).run(&format!("tenant create {name}")).await;
    let terminal = Terminal { tenant: name, ..Terminal::of(world) };
    terminal.run("account create ann").await;
    terminal
}

async fn configure(terminal: &Terminal<'_>) {
    add_version(terminal, "1.0.0").await;
    add_version(terminal, "1.1.0").await;
    terminal.write("ours.toml", FRAMEWORK);
    terminal.write("rates.csv", RATES);
    terminal.write("rules.toml", PRIVACY_RULES);
    for line in [
        "tool activate pay 1.0.0",
        "role create pays",
        "role create approves",
        "role separate four-eyes pays approves --description 'who pays does not approve'",
        "access set-owners --tool pay --owner principal:ann --owner group:okta:finance",
        "access set-owners --role pays --owner role:approves",
        "privacy enable --file rules.toml --preset gdpr",
        "tenant config set threat.provenance approve",
        "tenant config set threat.known_destinations own.example",
        "tenant config set sessions.default_ttl_seconds 600",
        "tenant config set policy.stages REQUIRED",
        "audit retention set --standard-days 400 --rule name=logins,days=900,type=authentication",
        "cost settings --currency EUR --time-zone Europe/Berlin --share platform:sales=3,support=1 --share overhead",
        "cost card add rates.csv",
        "cost assign ann --cost-center sales --project chat",
        "cost budget set all --amount 100",
        "compliance framework add ours.toml",
        "compliance limit unused-accounts 30d",
        "compliance exception add single-sign-on --owner ann --reason planned --until 90d",
    ] {
        terminal.run(line).await;
    }
}

#[tokio::test]
async fn a_copy_has_every_setting_and_pruning_takes_them_back() {
    let world = World::new().await.unwrap();
    let source = new_tenant(&world, "source").await;
    let copy = new_tenant(&world, "copy").await;
    let blank = new_tenant(&world, "blank").await;
    configure(&source).await;
    source.run("export -d first").await;
    copy.run("apply -d first").await;
    assert_eq!(copy.run("apply -d first --prune").await, json!({ "changes": [], "unlisted": [] }));
    copy.run("export -d second").await;
    let folder = world.host.folder();
    assert_eq!(contents(&folder.join("first")), contents(&folder.join("second")));

    let refusal = copy.fails("account create both --role pays --role approves").await;
    assert!(refusal.contains("who pays does not approve"), "{refusal}");
    assert_eq!(default_version(&copy).await, "1.0.0");
    assert_eq!(copy.run("access owners --owner ann").await["resources"][0]["name"], "pay");
    assert_eq!(copy.run("tenant config get threat.provenance").await["value"], "approve");
    assert_eq!(copy.run("audit retention show").await["rules"][0]["retain_days"], 900);
    for line in ["privacy status", "cost settings", "compliance framework list"] {
        assert_eq!(copy.run(line).await, source.run(line).await, "{line}");
    }
    assert_eq!(copy.run("cost card show").await["rates"], source.run("cost card show").await["rates"]);
    let compliance = &copy.run("compliance status").await["settings"];
    assert_eq!(compliance["limits"], json!({ "unused-accounts": "30d" }));
    assert_eq!(compliance["exceptions"][0]["reason"], "planned");

    // The rate as it was written is the same card as the stored one.
    source.write("prices/rate-card.csv", RATES);
    assert_eq!(copy.run("apply -d prices").await["changes"], json!([]));

    blank.run("export -d blank").await;
    fs::remove_file(folder.join("blank/cost-settings.toml")).unwrap();
    assert_eq!(copy.run("apply -d blank").await["changes"], json!([]));
    let removed = changes(&copy.run("apply -d blank --prune").await);
    for title in [
        "separation four-eyes",
        "owners of tool pay",
        "setting privacy.mode",
        "retention",
        "cost assignment ann",
        "framework ours",
        "compliance limit unused-accounts",
        "compliance exception single-sign-on",
    ] {
        assert!(removed.contains(&format!("remove {title}")), "{title}: {removed:?}");
    }
    assert_eq!(copy.run("apply -d blank --prune").await, json!({ "changes": [], "unlisted": [] }));
}

#[tokio::test]
async fn a_folder_of_the_earlier_release_prunes_nothing_that_it_has_no_file_for() {
    let world = World::new().await.unwrap();
    let source = new_tenant(&world, "source").await;
    configure(&source).await;
    source.run("export -d all").await;
    source.run("export -d earlier").await;
    let folder = world.host.folder();
    fs::create_dir(folder.join("old")).unwrap();
    for entry in FIRST_ENTRIES {
        fs::rename(folder.join("earlier").join(entry), folder.join("old").join(entry)).unwrap();
    }
    assert_eq!(source.run("apply -d old --prune").await, json!({ "changes": [], "unlisted": [] }));
    source.run("export -d after").await;
    assert_eq!(contents(&folder.join("after")), contents(&folder.join("all")));
}

#[tokio::test]
async fn the_default_version_follows_the_files_back_and_forth() {
    let world = World::new().await.unwrap();
    let source = new_tenant(&world, "source").await;
    let copy = new_tenant(&world, "copy").await;
    let carry = async || {
        source.run("export -d files --prune").await;
        copy.run("apply -d files --prune").await;
        default_version(&copy).await
    };
    add_version(&source, "1.0.0").await;
    assert_eq!(carry().await, "1.0.0");
    add_version(&source, "1.1.0").await;
    source.run("tool activate pay 1.0.0").await;
    assert_eq!(carry().await, "1.0.0", "activating the new version doesn't move the default");
    source.run("tool activate pay 1.1.0").await;
    assert_eq!(carry().await, "1.1.0");
    source.run("tool activate pay 1.0.0").await;
    source.run("tool retire pay 1.1.0 --reason faulty").await;
    assert_eq!(carry().await, "1.0.0", "retiring the default leaves the declared one");

    add_version(&copy, "1.2.0").await;
    copy.run("apply -d files").await;
    assert_eq!(default_version(&copy).await, "1.2.0", "the files don't know this version");
}

#[tokio::test]
async fn a_profile_is_carried_and_the_second_factor_is_required_last() {
    let world = World::new().await.unwrap();
    let source = new_tenant(&world, "source").await;
    let copy = new_tenant(&world, "copy").await;
    source.run("compliance profile apply gdpr").await;
    source.run("export -d files").await;
    copy.run("apply -d files").await;
    assert_eq!(copy.run("compliance status").await["settings"]["profiles"], json!(["gdpr"]));
    assert_eq!(copy.run("apply -d files --prune").await["changes"], json!([]));

    let administrator = world.acme.account("ann", &["tenant-admin"]).await.unwrap();
    let own = Terminal { key: &administrator.api_key, ..Terminal::of(&world) };
    own.write("mfa/settings.toml", "logins.mfa = 'administrators'");
    own.write("mfa/assignments.toml", "assignment = [{ role = 'auditor', account = 'ann' }]");
    let applied = changes(&own.run("apply -d mfa").await);
    assert_eq!(applied, ["create assignment auditor to account ann", "create setting logins.mfa"]);
}

#[tokio::test]
async fn export_names_what_it_leaves_out() {
    let world = World::new().await.unwrap();
    let source = new_tenant(&world, "source").await;
    add_version(&source, "1.0.0").await;
    add_version(&source, "1.1.0").await;
    for line in [
        "tool deprecate pay 1.0.0 --reason old",
        "tenant config set notification.webhook_secret canary-secret",
        "identity provider add okta --issuer https://127.0.0.1:1 --client-id aesp",
        "audit hold place --reason lawsuit",
    ] {
        source.run(line).await;
    }
    let notes = source.notes("export -d files").await;
    for part in [
        "contacts: ann",
        "deprecations: pay@1.0.0",
        "notification.webhook_secret",
        "identity providers: okta",
        "legal holds",
    ] {
        assert!(notes.contains(part), "{part}: {notes}");
    }
    let files = format!("{:?}", contents(&world.host.folder().join("files")));
    assert!(!files.contains("canary-secret"));
    source.run("apply -d files --prune").await;
    assert_eq!(source.run("tenant config get notification.webhook_secret").await["is_default"], false);

    let actions =
        "tenant.read,alert.read,policy.*,role.list,contract.list,budget.list,principal.list,approval.list";
    source.run(&format!("role create exporter --grant {actions}=*")).await;
    let created = source.run("account create pipeline --role exporter").await;
    let pipeline = Terminal { key: created["api_key"].as_str().unwrap(), ..source };
    let report = pipeline.run("export -d files --prune").await;
    let denied = json!({ "what": "separations.toml", "names": [], "denied": true });
    assert!(report["left_out"].as_array().unwrap().contains(&denied), "{report}");
    assert_eq!(report["deleted"], json!([]));
}

#[tokio::test]
async fn a_fault_in_a_file_of_settings_is_named_before_any_change() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    terminal.write("files/quotas.toml", "sessions = 50");
    for (name, text, expected_text) in [
        ("settings.toml", "privacy.mdoe = 'OFF'", "privacy.mdoe"),
        ("settings.toml", "privacy.mode = 'LOUD'", "must be one of"),
        ("settings.toml", "notification.webhook_secret = 'x'", "is a secret"),
        ("owners.toml", "tools.echo = ['principal:nobody']", "nobody"),
        ("default-versions.toml", "echo = '9.0.0'", "neither in service"),
        ("retention.toml", "rule = [{ name = 'a', days = 9, types = ['lgoin'] }]", "lgoin"),
        ("rate-card.csv", "tool,unit,price\necho,call,cheap", "row 2"),
        ("cost-assignments.toml", "nobody.project = 'chat'", "nobody"),
        ("compliance.toml", "profiles = ['sox']", "sox"),
    ] {
        terminal.write(&format!("files/{name}"), text);
        let refusal = terminal.fails("apply -d files").await;
        assert!(refusal.contains(name) && refusal.contains(expected_text), "{text}: {refusal}");
        fs::remove_file(world.host.folder().join("files").join(name)).unwrap();
    }
    assert_ne!(terminal.run(&format!("tenant show {}", terminal.tenant)).await["quotas"]["sessions"], 50);
}

#[tokio::test]
async fn letter_case_counts_in_a_text_but_not_in_an_enumerated_value() {
    let world = World::new().await.unwrap();
    let terminal = Terminal::of(&world);
    for destination in ["https://own.example/A", "https://own.example/a"] {
        let settings = format!("privacy.mode = 'shadow'\nthreat.known_destinations = '{destination}'");
        terminal.write("files/settings.toml", &settings);
        terminal.run("apply -d files").await;
        assert_eq!(terminal.run("tenant config get privacy.mode").await["value"], "SHADOW");
        assert_eq!(terminal.run("tenant config get threat.known_destinations").await["value"], destination);
    }
}
