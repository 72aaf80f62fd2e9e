//! Access as people ask for it, give it and review it: by the command line.

use std::fs;

use aesp_tests::{
    Account, Contract, HOUR, Worker, World,
    command::{json_of, text},
};
use serde_json::{Value, json};

use crate::support::{DENIALS, aesp, aesp_for, fails, refused};

#[tokio::test]
async fn an_owner_gives_a_tool_to_a_program_and_a_reviewer_takes_it_back() {
    let world = World::new().await.unwrap();
    world.acme.offer(Contract::new("pay")).await.unwrap();
    let runtime = world.runtime().unwrap().tool("pay", async |_, args| Ok(args));
    let _worker = Worker::start(runtime).await.unwrap();
    let account = async |name: &str, roles: &[&str]| world.acme.account(name, roles).await.unwrap();
    let ada = account("ada", &["approver"]).await;
    let bo = account("bo", &["agent", "approver"]).await;
    let cy = account("cy", &["agent"]).await;
    let run =
        async |by: &Account, arguments: &[&str]| json_of(aesp(&world.host, by, arguments)).await.unwrap();
    let failure_of = async |by: &Account, arguments: &[&str]| fails(aesp(&world.host, by, arguments)).await;
    let bot = aesp_for(&world, &["account", "create", "bot", "--role", "agent", "--owner", "bo"]);
    let bot = json_of(bot).await.unwrap();
    let bot = Account { principal: Default::default(), api_key: text(&bot, "api_key").unwrap() };

    let orphaned = ["access", "owners", "--orphaned", "--kind", "tool"];
    let names = |listed: &Value| -> Vec<String> {
        let all = listed["resources"].as_array().into_iter().flatten();
        all.map(|one| one["name"].as_str().unwrap().to_owned()).collect()
    };
    assert_eq!(names(&json_of(aesp_for(&world, &orphaned)).await.unwrap()), ["echo", "pay"]);
    let own =
        ["access", "set-owners", "--tool", "pay", "--owner", "principal:ada", "--owner", "principal:bo"];
    json_of(aesp_for(&world, &own)).await.unwrap();
    assert_eq!(names(&json_of(aesp_for(&world, &orphaned)).await.unwrap()), ["echo"]);

    // For a program of one's own only; and nobody agrees to that, owner or not.
    let ask =
        ["access", "request", "--tool", "pay", "--to", "bot", "--justification", "invoices", "--for", "90d"];
    assert!(failure_of(&cy, &ask).await.contains("accounts that you own"));
    let asked = run(&bo, &ask).await;
    let request = text(&asked, "request_id").unwrap();
    failure_of(&bo, &["approval", "approve", &request]).await;
    let session = bot.client(&world.host).unwrap().session(HOUR).await.unwrap();
    let pays = async || session.call("pay", json!({ "text": "x" })).await;
    refused(pays().await, &DENIALS);
    run(&ada, &["approval", "approve", &request, "--comment", "until spring"]).await;
    pays().await.unwrap();
    assert_eq!(run(&bo, &["access", "show", &request]).await["status"], "GRANTED");
    let holders = json_of(aesp_for(&world, &["access", "holders", "--tool", "pay"])).await.unwrap();
    let bots = holders["holders"].as_array().unwrap().iter().find(|one| one["principal_name"] == "bot");
    assert_eq!(bots.unwrap()["request_id"], request.as_str(), "{holders}");

    let begin = ["access", "review", "begin", "--tool", "pay", "--reviewer", "principal:ada", "--for", "14d"];
    let review = text(&json_of(aesp_for(&world, &begin)).await.unwrap(), "review_id").unwrap();
    let open = run(&ada, &["access", "review", "show", &review, "--open"]).await;
    let item = |name: &str| {
        let found = open["items"].as_array().unwrap().iter().find(|one| one["principal_name"] == name);
        found.unwrap_or_else(|| panic!("{name}: {open}"))["item_id"].as_str().unwrap().to_owned()
    };
    let program = item("bot");
    let caller = item("assistant");
    // Who is no reviewer decides nothing, and nobody without a reason.
    failure_of(&bo, &["access", "review", "revoke", &review, &program, "--reason", "x"]).await;
    failure_of(&ada, &["access", "review", "revoke", &review, &program, "--reason", " "]).await;
    run(&ada, &["access", "review", "revoke", &review, &program, "--reason", "nobody knows it"]).await;
    refused(pays().await, &DENIALS);
    assert_eq!(run(&bo, &["access", "show", &request]).await["status"], "TAKEN_BACK");
    run(&ada, &["access", "review", "confirm", &review, &caller, "--reason", "is needed"]).await;
    let ended = run(&ada, &["access", "review", "show", &review]).await;
    assert_eq!(ended["review"]["status"], "ENDED", "the last answer ends it: {ended}");

    let file = world.host.folder().join("review.csv").display().to_string();
    let mut report =
        aesp(&world.host, &ada, &["access", "review", "report", &review, "--format", "csv", "-f", &file]);
    assert!(report.output().await.unwrap().status.success());
    let report = fs::read_to_string(&file).unwrap();
    assert!(report.contains("\"nobody knows it\"") && report.contains("\"is needed\""), "{report}");
}
