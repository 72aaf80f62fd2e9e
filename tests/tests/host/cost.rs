//! Prices, budgets, reports and statements, through the SDK and the command line.

use aesp_sdk::{
    ErrorCode, RuntimeBuilder, ToolFailure,
    v1::{self, Effects, QueryEventsRequest},
};
use aesp_tests::{Contract, HOUR, Tenant, Trio, Worker, World, until};
use anyhow::ensure;
use futures::future::join_all;
use serde_json::{Value, json};

use crate::{
    privacy::{Officer, call},
    support::{fails, refused},
};

const PRICES: &str = "tool,unit,price,per,charge\nllm,token,2,1000,\nflaky,call,0.50,,failed\n";

/// `search` and `pay` cost 1.00 by their contracts; `llm` reports the tokens that it is given.
async fn offer(tenant: &Tenant) {
    let pay = Contract::new("pay").effects(Effects::NonIdempotent);
    for mut contract in [Contract::new("search").effects(Effects::ReadOnly), pay] {
        contract.0.cost_micros = Some(1_000_000);
        tenant.offer(contract).await.unwrap();
    }
    let mut llm = Contract::new("llm").takes(&json!({ "type": "object" }));
    llm.0.tags = vec!["max-units:token=1000".into()];
    tenant.offer(llm).await.unwrap();
    tenant.offer(Contract::new("flaky")).await.unwrap();
}

fn serve(runtime: RuntimeBuilder) -> RuntimeBuilder {
    runtime
        .tool("search", async |_, args| Ok(args))
        .tool("pay", async |_, args| Ok(args))
        .tool("flaky", async |_, _| Err(ToolFailure::of_type("BROKEN", "it broke")))
        .tool("llm", async |context, args| {
            context.report_usage("token", args["tokens"].as_u64().unwrap_or_default());
            Ok(json!({}))
        })
}

fn text() -> Value {
    json!({ "text": "x" })
}

async fn events(tenant: &Tenant, action: &str) -> Vec<v1::AuditEvent> {
    tenant.events(QueryEventsRequest { action: action.into(), ..Default::default() }).await.unwrap()
}

#[tokio::test]
async fn a_hard_budget_is_spent_to_the_last_call_and_no_further_also_after_a_node_has_died() {
    let mut trio = Trio::for_failover(Vec::new()).await.unwrap();
    offer(&trio.acme).await;
    let _workers = trio.workers(serve).await.unwrap();
    let sessions =
        [trio.session(0).await.unwrap(), trio.session(1).await.unwrap(), trio.session(2).await.unwrap()];
    let (dying, living) = trio.nodes.split_at_mut(1);
    let officer = Officer::of(&living[0], &trio.acme).await;
    sessions[0].call("pay", text()).with_invocation_id("first").await.unwrap();
    sessions[1].call("pay", text()).with_invocation_id("second").await.unwrap();
    let set = officer.run("cost budget set all --amount 40 --period quarter --alert 50").await;
    assert_eq!(set["budgets"][0]["spent_micros"], 2_000_000, "the period so far counts");

    let calls = (0..90).map(|at| call(&sessions[at % 3], ["search", "pay"][at % 2], text()));
    let (made, others): (Vec<_>, Vec<_>) = join_all(calls).await.into_iter().partition(Result::is_ok);
    assert_eq!(made.len(), 38, "{others:?}");
    let refusal = refused(call(&sessions[1], "search", text()).await, &[ErrorCode::QuotaExceeded]);
    assert!(
        refusal.message().contains("\"all\" has 0.00 of 40.00 USD")
            && refusal.message().contains("renews at"),
        "{refusal}"
    );
    assert!(sessions[1].call("pay", text()).with_invocation_id("second").await.unwrap().replayed);

    // The node that dies has leased a part of the raise.
    officer.run("cost budget set all --amount 70").await;
    call(&sessions[0], "search", text()).await.unwrap();
    dying[0].process().kill().await.unwrap();
    for _ in 0..29 {
        until("a call is answered", async || Ok(call(&sessions[2], "search", text()).await?)).await.unwrap();
    }
    refused(call(&sessions[2], "search", text()).await, &[ErrorCode::QuotaExceeded]);
    assert_eq!(officer.run("cost report").await["total_micros"], 70_000_000);
    assert_eq!(officer.run("cost budget list").await["budgets"][0]["state"], "EXCEEDED");
}

#[tokio::test]
async fn calls_are_charged_as_the_card_says_and_a_rebuild_keeps_what_was_erased() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    let _worker = Worker::start(serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    let agent = &world.agent.principal.name;
    officer.write("prices.csv", PRICES);
    officer.run("cost card add prices.csv").await;
    officer.run(&format!("cost assign {agent} --cost-center =sales --project q4")).await;
    for tokens in [250, 1_000_000] {
        call(&session, "llm", json!({ "tokens": tokens })).await.unwrap();
    }
    call(&session, "flaky", text()).await.unwrap_err();
    for id in ["a", "a", "b"] {
        session.call("search", text()).with_invocation_id(id).await.unwrap();
    }
    let costs = async |by: &str| {
        let report = officer.run(&format!("cost report --by {by}")).await;
        let rows = report["rows"].as_array().unwrap().iter();
        Value::from_iter(rows.map(|row| json!([row[by], row["cost_micros"]])))
    };
    assert_eq!(costs("tool").await, json!([["llm", 2_500_000], ["search", 2_000_000], ["flaky", 500_000]]));
    assert_eq!(costs("cost_center").await, json!([["=sales", 5_000_000]]));
    assert_eq!(costs("principal").await, json!([[agent, 5_000_000]]));
    let advice = officer.run("cost recommend").await;
    let advice = Value::from_iter(
        advice["recommendations"]
            .as_array()
            .unwrap()
            .iter()
            .map(|one| json!([one["kind"], one["at_stake_micros"]])),
    );
    assert_eq!(advice, json!([["repeated_calls", 1_000_000], ["paid_failures", 500_000]]));
    assert!(
        officer.run("cost forecast").await["unavailable"].as_str().unwrap().contains("too little history")
    );

    officer.write("usage.csv", "key,resource,quantity,unit,cost\nk,gpu,1,hour,3\n");
    officer.run("cost record usage.csv").await;
    officer.run(&format!("audit erase --principal {agent} --reason asked")).await;
    officer.run("cost rebuild").await;
    assert_eq!(costs("principal").await, json!([["", 5_000_000], ["officer", 3_000_000]]));
}

#[tokio::test]
async fn a_nested_call_is_charged_to_the_caller_of_the_outer_one_and_to_its_budget() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    world.acme.offer(Contract::new("outer")).await.unwrap();
    let request = v1::BindCertificateRequest {
        tenant_id: world.acme.id().into(),
        principal_id: world.acme.account("worker", &["caller"]).await.unwrap().principal.principal_id,
        certificate_identity: world.certificate.identity.clone(),
    };
    world.administrator.identity().bind_certificate(request).await.unwrap();
    let runtime = serve(world.runtime().unwrap()).tool("outer", async |context, args| {
        let refusal = context.call("search", args).await.err().map(|error| error.code().as_str_name());
        Ok(json!({ "refusal": refusal }))
    });
    let _worker = Worker::start(runtime).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    let agent = &world.agent.principal.name;
    officer.run(&format!("cost assign {agent} --cost-center sales")).await;
    officer.run(&format!("cost budget set own --for principal:{agent} --amount 1")).await;
    for refusal in [None, Some("QUOTA_EXCEEDED")] {
        assert_eq!(call(&session, "outer", text()).await.unwrap(), json!({ "refusal": refusal }));
    }
    let report = officer.run("cost report --by principal,cost-center,tool").await;
    let row = ["principal", "cost_center", "tool"].map(|name| &report["rows"][0][name]);
    assert_eq!(row, [agent.as_str(), "sales", "search"]);
    assert_eq!(report["total_micros"], 1_000_000);
}

#[tokio::test]
async fn a_budget_warns_policies_and_people_and_beyond_it_a_call_needs_approval() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    let _worker = Worker::start(serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    let session = world.session().await.unwrap();
    officer.run("cost budget set run --for session --amount 2 --mode approval --alert 50").await;
    let careful = r#"forbid(principal, action == AESP::Action::"tool.invoke", resource) when { resource.name == "pay" && context.budget != "WITHIN" };"#;
    world.acme.policy("careful", careful).await.unwrap();
    call(&session, "pay", text()).await.unwrap();
    refused(call(&session, "pay", text()).await, &[ErrorCode::PolicyViolation]);
    call(&session, "search", text()).await.unwrap();

    let beyond = async || session.call("search", text()).with_invocation_id("beyond").await;
    let pending = refused(beyond().await, &[ErrorCode::ApprovalRequired]);
    let shown = officer.run(&format!("approval show {}", pending.told("approval_id").unwrap())).await;
    let why = shown["metadata"]["held_because"].as_str().unwrap();
    assert!(why.starts_with(r#"A budget requires approval: the budget "run" has "#), "{why}");
    officer.run(&format!("approval approve {}", pending.told("approval_id").unwrap())).await;
    beyond().await.unwrap();
    refused(call(&session, "search", text()).await, &[ErrorCode::ApprovalRequired]);
    call(&world.session().await.unwrap(), "pay", text()).await.unwrap();
    until("both sessions have reached the threshold, and one its end", async || {
        let warned = events(&world.acme, "budget.threshold").await;
        let ended = events(&world.acme, "budget.exhausted").await;
        ensure!((warned.len(), ended.len()) == (2, 1));
        Ok(())
    })
    .await
    .unwrap();

    // A session chooses its cost centre only where policy lets it.
    let client = world.agent.client(&world.host).unwrap();
    let metadata = [("aesp.cost_center".into(), "labs".into())].into();
    let request =
        v1::CreateSessionRequest { metadata, ttl_seconds: HOUR.as_secs() as u32, ..Default::default() };
    let tagged = client.agent().create_session(request).await.unwrap().into_inner().session_id;
    let tagged = client.resume(&tagged).await.unwrap();
    assert!(call(&tagged, "search", text()).await.unwrap_err().message().contains("cost.tag"));
    let may = r#"permit(principal, action == AESP::Action::"cost.tag", resource) when { context has costCenter && context.costCenter == "labs" };"#;
    world.acme.policy("labs", may).await.unwrap();
    call(&tagged, "search", text()).await.unwrap();
    assert_eq!(officer.run("cost report --by cost-center").await["rows"][1]["cost_center"], "labs");
}

#[tokio::test]
async fn a_closed_month_never_changes_and_its_statement_verifies_offline() {
    let world = World::new().await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.run("cost settings --currency eur --time-zone Asia/Kolkata --share platform").await;
    officer.write("prices.csv", "tool;unit;price;monthly_above\ngpu;hour;2,00 €;\ngpu;hour;1,00 €;10\n");
    officer.run("cost card add prices.csv --start 2025-01-01").await;
    let record = async |rows: &str| {
        officer.write("usage.csv", &format!("key,resource,quantity,unit,time,cost_center\n{rows}"));
        officer.run("cost record usage.csv").await
    };
    // The last is in February, in Kolkata.
    let january = "a,gpu,10,hour,2025-01-05,eng\nb,gpu,5,hour,2025-01-06,sales\nc,gpu,5,hour,2025-01-31T18:29Z,platform\nd,gpu,1,hour,2025-01-31T18:30Z,eng\n";
    assert_eq!(record(january).await["cost"], "42.00");
    assert_eq!(record(january).await["recorded_before"], 4);
    assert_eq!(officer.run("cost close 2025-01 -f january.json").await["total"], "30.00");
    let statement = officer.run("cost statement 2025-01").await;
    let totals = Vec::from_iter(
        statement["statement"]["chargeback"].as_array().unwrap().iter().map(|row| &row["total"]),
    );
    assert_eq!(totals, ["20.00", "0.00", "10.00"]);

    record("late,gpu,3,hour,2025-01-20,eng\n").await;
    assert!(fails(officer.command("cost close 2025-03")).await.contains("in order"));
    assert_eq!(officer.run("cost close 2025-02 -f february.json").await["total"], "5.00");
    officer.run("cost rebuild").await;
    officer.run("cost settings --unshare platform").await;
    assert_eq!(officer.run("cost report --month 2025-01").await["total_micros"], 30_000_000);
    let chargeback = officer.run("cost report --month 2025-01 --chargeback").await;
    assert_eq!(chargeback["cost_centers"][0]["total_micros"], 20_000_000);
    assert_eq!(officer.run("cost close 2025-01").await, statement);
    assert_eq!(officer.run("cost export --start 2025-01-01 -f focus.csv").await["total"], "35.00");

    officer.run("audit export -f log.jsonl").await;
    for (month, charges) in [("january", 3), ("february", 2)] {
        assert_eq!(officer.run(&format!("cost verify {month}.json log.jsonl")).await["charges"], charges);
    }
    officer.write("changed.json", &statement.to_string().replace("30.00", "29.00"));
    assert!(fails(officer.command("cost verify changed.json log.jsonl")).await.contains("signature"));
}

#[tokio::test]
async fn small_prices_and_fractions_reach_reports_statements_and_exports() {
    let world = World::new().await.unwrap();
    offer(&world.acme).await;
    let _worker = Worker::start(serve(world.runtime().unwrap())).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.write("typed.csv", "tool,unit,price,per\nsearch,call,0,05,\n");
    assert!(fails(officer.command("cost card add typed.csv")).await.contains("5 cells"));
    officer.write("prices.csv", "tool,unit,price\nsearch,call,0.0000004\ngpu,GPU-Hours,2.50\n");
    officer.run("cost card add prices.csv --start 2025-01-01").await;
    let session = world.session().await.unwrap();
    for _ in 0..10 {
        call(&session, "search", text()).await.unwrap();
    }
    assert_eq!(officer.run("cost report").await["total_micros"], 4);

    officer.write("usage.csv", "key,resource,quantity,unit,time\na,gpu,1.5,GPU-Hours,2025-01-05\n");
    assert_eq!(officer.run("cost record usage.csv").await["cost"], "3.75");
    let report = officer.run("cost report --month 2025-01 --by unit").await;
    assert_eq!(report["rows"][0]["quantity_decimal"], "1.5");
    officer.run("cost close 2025-01 -f january.json").await;
    let statement = officer.run("cost statement 2025-01").await;
    assert_eq!(statement["statement"]["lines"][0]["quantity"], "1.5");
    assert_eq!(statement["statement"]["terms"]["distinct_accounts"], true);
    officer.run("audit export -f log.jsonl").await;
    assert_eq!(officer.run("cost verify january.json log.jsonl").await["total"], "3.75");
    officer.run("cost export --month 2025-01 -f focus.csv").await;
    let focus = std::fs::read_to_string(world.host.folder().join("focus.csv")).unwrap();
    assert!(focus.contains(",1.5,\"GPU-Hours\",3.75,2.500000000000000,"), "{focus}");

    let before = officer.run("cost export --start 2025-01-01 --end 2025-01-05T00:05 -f before.csv").await;
    let after = officer.run("cost export --start 2025-01-05T00:05 --end 2025-02-01 -f after.csv").await;
    assert_eq!([&before["total"], &after["total"]], ["0.00", "3.75"]);
    assert_eq!(before["end_ms"].as_i64().unwrap(), after["start_ms"].as_i64().unwrap());
    let rounded = officer.command("cost report --end 2025-01-05T00:05 --csv").output().await.unwrap();
    assert!(String::from_utf8_lossy(&rounded.stderr).contains("ends at 2025-01-05T00:00:00Z"), "{rounded:?}");
    assert_eq!(officer.run("cost report --end now").await["total_micros"], 4);
}

#[tokio::test]
async fn a_stream_that_is_cancelled_pays_for_the_units_that_it_delivered() {
    let world = World::new().await.unwrap();
    let mut runtime = world.runtime().unwrap();
    for (name, effects) in [("reads", Effects::ReadOnly), ("writes", Effects::NonIdempotent)] {
        let mut contract = Contract::new(name).streams(&json!({ "type": "object" })).effects(effects);
        contract.0.tags = vec!["max-units:token=1000".into()];
        world.acme.offer(contract).await.unwrap();
        runtime = runtime.streaming_tool(name, async |context, _, mut chunks| {
            for _ in 0..3 {
                context.report_usage("token", 100);
                chunks.send(&text()).await?;
            }
            std::future::pending().await
        });
    }
    let _worker = Worker::start(runtime).await.unwrap();
    let officer = Officer::of(&world.host, &world.acme).await;
    officer.write("prices.csv", "tool,unit,price\nreads,token,0.01\nreads,call,5\nwrites,token,0.02\n");
    officer.run("cost card add prices.csv").await;
    let session = world.session().await.unwrap();

    for (tool, total) in [("reads", 3_000_000), ("writes", 9_000_000)] {
        let mut parts = session.call_stream(tool, text()).await.unwrap();
        for _ in 0..3 {
            parts.next().await.unwrap().expect("a chunk");
        }
        drop(parts);
        let charged = until("the stream is charged", async || {
            let spent = officer.run("cost report").await["total_micros"].clone();
            ensure!(spent == total, "{tool}: {spent}");
            Ok(())
        });
        charged.await.unwrap();
    }
}
