//! Credits and adjustments, the log's key on statements, and FOCUS's validator on all that an export can have.

use std::{fs, path::Path};

use aesp_sdk::{
    Error, ErrorCode,
    v1::{self, QueryEventsRequest},
};
use aesp_tests::{World, command::json_of, peers};
use serde_json::{Value, json};
use tokio::process::Command;

use crate::{
    privacy::Officer,
    support::{aesp_for, fails, refused},
};

/// What the Host supports, of what FOCUS makes conditional.
const CRITERIA: &str = "ACCOUNT_NAMING_SUPPORTED,BILLING_BASED_ON_PROVISIONED_RESOURCES_SUPPORTED,PUBLIC_PRICE_LIST_SUPPORTED,\
    RESOURCE_TYPE_ASSIGNMENT_SUPPORTED,SUB_ACCOUNT_SUPPORTED,TAGGING_SUPPORTED,UNIT_PRICING_SUPPORTED,USAGE_MEASUREMENT_SUPPORTED";

/// Closes January at 30.00 less a credit of 1.00, and February with late usage, its discount, and two corrections of January.
async fn close_two_months(officer: &Officer<'_>) {
    officer.write("prices.csv", "tool,unit,price,monthly_above\ngpu,hour,2,\ngpu,hour,1,10\n");
    officer.run("cost card add prices.csv --start 2025-01-01").await;
    let record = async |row: &str| {
        officer.write("usage.csv", &format!("key,resource,quantity,unit,time,cost_center\n{row}\n"));
        officer.run("cost record usage.csv").await
    };
    record("a,gpu,20,hour,2025-01-05,eng").await;
    officer.run("cost credit 1 --month 2025-01 --reason welcome").await;
    assert_eq!(officer.run("cost close 2025-01 -f january.json").await["total"], "29.00");

    record("late,gpu,1.5,hour,2025-01-20,eng").await;
    officer.run("cost credit 4 --month 2025-01 --cost-center support --reason =outage:[7]").await;
    officer
        .run("cost adjust -2.50 --month 2025-01 --tool gpu --cost-center eng --reason twice --key T-1")
        .await;
    assert_eq!(officer.run("cost close 2025-02 -f february.json").await["total"], "-5.00");
}

async fn check_exports(world: &World, officer: &Officer<'_>) {
    officer.run("cost export --format journal --month 2025-02 -f costs.journal").await;
    let journal = fs::read_to_string(world.host.folder().join("costs.journal")).unwrap();
    let entry =
        "2025-02-01 Credit for 2025-01 - =outage:[7]\n    expenses:tools:support:corrections  -4.00 USD\n";
    assert!(journal.contains(entry), "{journal}");
    assert_eq!(officer.run("cost export --start 2025-01-01 -f focus.csv").await["total"], "24.00");
    let focus = fs::read_to_string(world.host.folder().join("focus.csv")).unwrap();
    for cells in [
        r#","Credit",,"Credit - welcome","One-Time","#,
        r#","Usage","Correction","Late usage of gpu by hour in 2025-01","Usage-Based","#,
        r#","Credit","Correction","Volume discount on gpu by hour for 2025-01","One-Time","#,
        r#","Credit","Correction","Credit for 2025-01 - =outage:[7]","One-Time","#,
        r#","Adjustment","Correction","Adjustment for 2025-01 - twice","One-Time","#,
    ] {
        assert!(focus.contains(cells), "{cells} is not in {focus}");
    }
    let invoice = format!("\"{}/2025-0", world.acme.id());
    assert!(focus.lines().skip(1).all(|row| row.contains(&invoice)), "a row has no InvoiceId: {focus}");
}

#[tokio::test]
async fn corrections_reach_the_next_statement_which_verifies_with_the_log_key_across_a_rotation() {
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let operate = async |arguments: &[&str]| {
        let mut command = world.host.command();
        command
            .env("AESP_API_KEY", world.host.administrator_key())
            .args(["--output", "json"])
            .args(arguments);
        json_of(command).await.unwrap()
    };
    close_two_months(&officer).await;
    let repeat = "cost adjust -2.50 --month 2025-01 --tool gpu --cost-center eng --reason twice --key T-1";
    let repeated = officer.run(repeat).await;
    assert_eq!(json!([repeated["replayed"], repeated["period"]]), json!([true, "2025-02"]));
    assert!(
        fails(officer.command("cost adjust 9 --reason other --key T-1")).await.contains("another correction")
    );
    assert!(fails(officer.command("cost credit -4 --reason sign")).await.contains("no sign"));

    check_exports(&world, &officer).await;

    operate(&["audit", "key", "rotate"]).await;
    officer.run("audit export -f log.jsonl").await;
    let status = operate(&["audit", "key", "status"]).await;
    let keys = status["keys"].as_array().unwrap();
    assert_eq!(keys.len(), 2);
    let verify = |key: &str| officer.command(&format!("cost verify february.json log.jsonl --log-key {key}"));
    for key in keys {
        let verified = json_of(verify(key["public_key"].as_str().unwrap())).await.unwrap();
        assert_eq!(json!([verified["trusted"], verified["corrections"]]), json!([true, 2]));
    }
    assert!(fails(verify(&"11".repeat(32))).await.contains("trusted"));
    let statement = officer.run("cost statement 2025-01").await;
    let signer = statement["key"].as_str().unwrap();
    assert_eq!(
        officer.run(&format!("cost verify january.json log.jsonl --key {signer}")).await["trusted"],
        true
    );

    // The books outlive their keeper's events.
    json_of(aesp_for(&world, &["audit", "erase", "--principal", "officer", "--reason", "left"]))
        .await
        .unwrap();
    json_of(aesp_for(&world, &["cost", "rebuild"])).await.unwrap();
    let report = aesp_for(&world, &["cost", "report", "--month", "2025-02", "--by", "category,reason"]);
    let report = json_of(report).await.unwrap();
    let rows = report["rows"].as_array().unwrap().iter();
    let rows = Value::from_iter(rows.map(|row| json!([row["category"], row["reason"], row["cost_micros"]])));
    let expected = json!([
        ["usage", "", 3_000_000],
        ["discount", "", -1_500_000],
        ["adjustment", "twice", -2_500_000],
        ["credit", "=outage:[7]", -4_000_000],
    ]);
    assert_eq!(rows, expected);
}

#[tokio::test]
async fn a_correction_needs_its_permission_and_its_approval_once() {
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let tenant_id = world.acme.id().to_owned();
    let workflow = Some(v1::ApprovalWorkflow {
        name: "money".into(),
        artifact_types: vec!["budget".into()],
        when: Some(v1::ApprovalCondition { min_cost_micros: 1_000_000, ..Default::default() }),
        stages: vec![v1::ApprovalStage { approvers: vec!["role:tenant-admin".into()], ..Default::default() }],
        ..Default::default()
    });
    let request = v1::CreateApprovalWorkflowRequest { tenant_id: tenant_id.clone(), workflow };
    world.administrator.governance().create_approval_workflow(request).await.unwrap();
    let correction = Some(v1::CostCorrection {
        category: "credit".into(),
        cost_micros: -1_000_000,
        reason: "an outage".into(),
        period: "2025-01".into(),
        ..Default::default()
    });
    let request = v1::CreateCostCorrectionRequest { tenant_id, correction, ..Default::default() };
    let credit = async |client: &aesp_sdk::Client| {
        let answer = client.costs().create_cost_correction(request.clone()).await;
        answer.map(|answer| answer.into_inner().replayed).map_err(|status| Error::from_status(&status))
    };

    refused(credit(&world.agent.client(&world.host).unwrap()).await, &[ErrorCode::InsufficientPermissions]);
    let pending = refused(credit(&world.administrator).await, &[ErrorCode::ApprovalRequired]);
    officer.run(&format!("approval approve {}", pending.told("approval_id").unwrap())).await;
    assert!(!credit(&world.administrator).await.unwrap());
    assert!(credit(&world.administrator).await.unwrap());

    let query = QueryEventsRequest { action: "cost.correct".into(), ..Default::default() };
    let mut events = world.acme.events(query).await.unwrap();
    events.retain(|event| event.metadata.contains_key("correction"));
    assert_eq!(events.len(), 1, "{events:?}");
    assert!(
        events[0].metadata["correction"].contains("an outage")
            && events[0].metadata.contains_key("approval_id")
    );
    // Below the threshold, no approval is needed.
    officer.run("cost credit 0.99 --reason small").await;
}

/// Returns what the validator says of a file.
async fn validate(validator: &Path, file: &Path) -> String {
    // It looks for its list of currencies below the working directory.
    let lib = validator.parent().unwrap().with_file_name("lib");
    let packages = fs::read_dir(lib).unwrap().next().unwrap().unwrap().path().join("site-packages");
    let mut command = Command::new(validator);
    command.current_dir(packages).env("PYTHONUTF8", "1").arg("--data-file").arg(file);
    command.args(["--validate-version", "1.2", "--block-download", "--applicability-criteria", CRITERIA]);
    let output = command.output().await.unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}

#[tokio::test]
async fn the_focus_validator_accepts_usage_discounts_and_corrections() {
    let validator = match peers::focus_validator() {
        Ok(validator) => validator,
        Err(error) => return peers::skip(&error.to_string()),
    };
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    close_two_months(&officer).await;
    officer.run("cost export --start 2025-01-01 -f focus.csv").await;
    let file = world.host.folder().join("focus.csv");

    // It exits with 0 whatever it finds. It applies both InvoiceId-C-004-C (null without an invoice) and InvoiceId-C-005-C (not null with
    // one) to every row, so no file passes both.
    let said = validate(&validator, &file).await;
    assert!(
        said.contains("ChargeClass-C-005-C: PASS") && said.contains("ConsumedQuantity-C-004-C: PASS"),
        "{said}"
    );
    let failed = said.lines().filter(|line| line.contains(": FAIL") && !line.contains(" InvoiceId-C-"));
    assert_eq!(Vec::from_iter(failed), Vec::<&str>::new());
}

#[tokio::test]
async fn refused_rows_mistyped_names_and_usage_at_an_old_price_are_reported() {
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let rows = "a,zz,1,call,2025-01-05,,\nb,vm,1,hour,2025-01-05,7,support\nc,yy,1,call,2025-01-05,,\n";
    officer.write("usage.csv", &format!("key,resource,quantity,unit,time,cost,cost_center\n{rows}"));
    officer.write("prices.csv", "tool,unit,price\n*,call,1\n");
    let head = "key,resource,quantity,unit,time,cost,cost_center";
    officer.write("near.csv", &format!("{head}\nd,VM,1,hour,2024-06-05,1,Helpdesk\n"));
    officer.write("dated.csv", &format!("{head}\ne,vm,1,hour,2024-06-05,1,\n"));
    officer.run("cost assign officer --cost-center helpdesk").await;
    let typo = "cost credit 2 --month 2025-01 --cost-center suport --reason outage";
    for (command, expected) in [
        ("cost record usage.csv", ["1 recorded for 7.00 USD", "2 refused", "yy"]),
        (typo, ["suport", r#"did you mean "support"?"#, "aesp cost adjust 2.00 --month 2025-01"]),
        (
            "cost credit 2 --month 2015-01 --tool wm --reason outage",
            ["has no charges", "wm", r#"mean "vm"?"#],
        ),
        ("cost record near.csv", ["Helpdesk", r#"did you mean "helpdesk"?"#, r#"did you mean "vm"?"#]),
        ("cost assign officer --cost-center sales", ["until now stays", "helpdesk", "cost adjust"]),
        ("cost record dated.csv", ["earlier usage", "present cost centre", "sales"]),
        ("cost settings --time-zone America/New_York", ["first of a month", "UTC", "to undo it"]),
        ("cost settings --time-zone UTC", ["first of a month", "America/New_York", "to undo it"]),
        ("cost settings --share labs:suppport=1", ["labs", "suppport", r#"did you mean "support"?"#]),
        ("cost card add prices.csv --start 2025-01-01", ["old price", "7.00 USD in 1 charge", "cost adjust"]),
        ("cost budget set life --period never --amount 5", ["counts from now", "dated earlier", "--start"]),
    ] {
        let output = officer.command(command).output().await.unwrap();
        let said = String::from_utf8_lossy(&output.stderr);
        assert_eq!(output.status.success(), command != "cost record usage.csv", "{said}");
        assert!(expected.iter().all(|part| said.contains(part)), "{command}: {said}");
    }
}
