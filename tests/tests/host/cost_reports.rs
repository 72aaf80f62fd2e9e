//! Filters in cost reports, and the platform's report across tenants.

use aesp_tests::{World, command::json_of, platform};
use serde_json::{Value, json};

use crate::{
    privacy::Officer,
    support::{aesp, aesp_for, fails},
};

const USAGE: &str = "key,resource,quantity,unit,cost,cost_center,project
a,gpu,1,hour,1,labs,apollo
b,disk,1,day,2,sales,apollo
c,gpu,1,hour,3,platform,gemini
";

/// Returns what a command writes, without the quotes around its cells.
async fn unquoted(mut command: tokio::process::Command) -> String {
    String::from_utf8(command.output().await.unwrap().stdout).unwrap().replace('"', "")
}

#[tokio::test]
async fn reports_are_filtered_and_only_the_platform_sees_all_tenants() {
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.run("cost settings --currency EUR --time-zone Europe/Berlin --share platform").await;
    officer.write("usage.csv", USAGE);
    officer.run("cost record usage.csv").await;
    let again = officer.command("cost record usage.csv").output().await.unwrap();
    assert!(String::from_utf8_lossy(&again.stderr).contains("give them new keys"), "{again:?}");

    let set = officer.run("cost budget set launch --for project:apollo --period year --amount 3").await;
    assert_eq!(set["budgets"][0]["spent_micros"], 3_000_000, "the year so far counts");
    assert_eq!(officer.run("cost forecast").await["budgets"][0]["left_micros"], 0);

    let filtered = officer.run("cost report --principal officer --project apollo --tool gpu,di*").await;
    assert_eq!(filtered["total_micros"], 3_000_000);
    let csv = unquoted(officer.command("cost report --unit hour --by project --csv")).await;
    assert_eq!(csv, "project,charges,cost,currency\r\ngemini,1,3.00,EUR\r\napollo,1,1.00,EUR\r\n");
    let labs = officer.run("cost report --chargeback --cost-center labs").await;
    assert_eq!(labs["total_micros"], 2_000_000, "its own, and a third of the shared");
    assert!(fails(officer.command("cost report --project apolo")).await.contains("did you mean"));
    assert!(fails(officer.command("cost report --chargeback --tool gpu")).await.contains("only filter"));

    let globex = platform::create_tenant(&world.administrator, "globex").await.unwrap();
    let other = Officer::of(&world.host, &globex).await;
    other.write("usage.csv", "key,resource,quantity,unit,cost\na,gpu,1,hour,5\n");
    other.run("cost record usage.csv").await;
    let refusal = fails(other.command("cost report --project apolo")).await;
    assert!(!refusal.contains("apollo"), "{refusal}");

    let across = ["cost", "report", "--all-tenants"];
    let all = json_of(aesp_for(&world, &across)).await.unwrap();
    let totals = json!([{ "currency": "EUR", "total_micros": 6_000_000 }, { "currency": "USD", "total_micros": 5_000_000 }]);
    assert_eq!(all["totals"], totals);
    let names = Value::from_iter(all["tenants"].as_array().unwrap().iter().map(|one| one["tenant"].clone()));
    assert_eq!(names, json!(["acme", "globex"]));
    let csv = unquoted(aesp_for(&world, &["cost", "report", "--all-tenants", "--csv"])).await;
    assert_eq!(csv, "tenant,charges,cost,currency\r\nacme,3,6.00,EUR\r\nglobex,1,5.00,USD\r\n");

    other.write("prices.csv", "tool,unit,price,monthly_above\ngpu,hour,2,\ngpu,hour,1,10\n");
    other.run("cost card add prices.csv --start 2025-01-01").await;
    let mut dated = aesp_for(&world, &["cost", "report", "--all-tenants", "--start", "2025-01-01"]);
    let warnings = String::from_utf8(dated.output().await.unwrap().stderr).unwrap();
    assert!(warnings.contains("other time zones: acme;"), "{warnings}");
    assert!(warnings.contains("volume discounts of: globex\n"), "{warnings}");

    let boss = globex.account("boss", &["tenant-admin", "auditor"]).await.unwrap();
    let refusal = fails(aesp(&world.host, &boss, &across)).await;
    assert!(refusal.contains("TENANT_ACCESS_DENIED") && !refusal.contains("acme"), "{refusal}");
}
