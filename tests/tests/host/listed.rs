//! List equals call: under roles and policies drawn at random, the catalogue shows exactly what can be called.

use aesp_proto::Entropy;
use aesp_sdk::{ErrorCode, v1::DeletePolicyRequest};
use aesp_tests::{Contract, HttpsClient, Worker, World};
use serde_json::json;

const TOOLS: [&str; 6] = ["t0", "t1", "t2", "t3", "t4", "t5"];
const GRANTS: [&str; 7] =
    ["*", "tool:t0", "tool:t1@1.*", "tool:t2@2.*", "tag:g0", "tag:g1", "classification:RESTRICTED"];
const POLICIES: [&str; 7] = [
    r#"permit(principal, action, resource in AESP::Tag::"g2");"#,
    r#"forbid(principal, action, resource in AESP::Classification::"RESTRICTED");"#,
    r#"@approval("owner") forbid(principal, action, resource in AESP::Tag::"g2");"#,
    r#"@step_up("otp") forbid(principal, action, resource == AESP::Tool::"t1");"#,
    r#"forbid(principal, action, resource == AESP::Tool::"t3") when { context.history.tools.contains("t0") };"#,
    r#"{"applies_to": ["tag:g0"], "rule": {"condition": "resource.name < 't2'", "effect": "DENY", "actions": ["tool.invoke"]}}"#,
    r#"{"applies_to": ["tool:t4"], "rule": {"decision_point": "nobody", "effect": "DENY", "actions": ["tool.invoke"]}}"#,
];

#[tokio::test]
async fn what_is_listed_can_be_called_and_what_can_be_called_is_listed() {
    let seed = std::env::var("AESP_SEED")
        .map_or_else(|_| Entropy::from_system().below(1_000_000), |seed| seed.parse().unwrap());
    println!("AESP_SEED={seed}");
    let entropy = Entropy::from_seed(seed);
    let some = |of: [&'static str; 7]| of.into_iter().filter(|_| entropy.below(3) == 0).collect::<Vec<_>>();
    let world = World::new().await.unwrap();
    let mut runtime = world.runtime().unwrap();
    for (number, name) in TOOLS.into_iter().enumerate() {
        let mut contract = Contract::new(name);
        contract.0.tags = vec![format!("g{}", number % 3)];
        contract.0.security_classification = ["INTERNAL", "RESTRICTED"][number % 2].into();
        contract.0.required_roles.extend((name == "t5").then(|| "r0".to_owned()));
        world.acme.offer(contract).await.unwrap();
        runtime = runtime.tool(name, async |_, args| Ok(args));
    }
    let _worker = Worker::start(runtime).await.unwrap();

    let mut seen = [0; 2];
    // Every policy alone at every endpoint, whatever is drawn.
    let alone = POLICIES
        .into_iter()
        .flat_map(|text| HttpsClient::ALL.map(|endpoint| (endpoint, vec!["*"], vec![text])));
    let drawn = HttpsClient::ALL
        .into_iter()
        .cycle()
        .take(24)
        .map(|endpoint| (endpoint, some(GRANTS), some(POLICIES)));
    for (round, (endpoint, grants, policies)) in alone.chain(drawn).enumerate() {
        let name = format!("r{round}");
        world.acme.role(&name, &grants).await.unwrap();
        for (number, text) in policies.iter().enumerate() {
            world.acme.policy(&format!("p{number}"), text).await.unwrap();
        }
        let account = world.acme.account(&name, &[&name]).await.unwrap();
        let guest = endpoint.enter(&world.host, &account).await.unwrap();
        for tool in TOOLS {
            let listed = guest.tools().await.unwrap().iter().any(|listed| listed == tool);
            let refusal = guest.call(tool, &json!({}), tool).await.err().map(|error| error.code());
            let callable = matches!(refusal, None | Some(ErrorCode::ApprovalRequired));
            assert_eq!(
                listed, callable,
                "{tool} at {endpoint:?}: {refusal:?} under {grants:?} and {policies:?}"
            );
            seen[usize::from(listed)] += 1;
        }
        for number in 0..policies.len() {
            let request = DeletePolicyRequest {
                tenant_id: world.acme.id().into(),
                policy_id: format!("p{number}"),
                even_if_locked_out: false,
            };
            world.administrator.policies().delete_policy(request).await.unwrap();
        }
    }
    assert!(seen.iter().all(|count| *count > 5), "both directions were tried: {seen:?}");
}
