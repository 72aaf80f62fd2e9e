//! Emergency overrides that one person began, or reviewed, alone.

use aesp_tests::World;

use super::approvals::give_person;
use crate::compliance::Operator;

const BEGIN: &str = "override begin --action role.list --reason outage --ticket T-1";
const SECOND_PERSON: &str = "emergency-second-person";

/// Begins an override while no second person is required, and returns its id.
async fn begin_alone(operator: &Operator<'_>, holder: &Operator<'_>) -> String {
    operator.run("tenant config set emergency.second_person NOT_REQUIRED").await;
    let begun = holder.run(BEGIN).await;
    operator.run("tenant config set emergency.second_person REQUIRED").await;
    begun["override_id"].as_str().unwrap().to_owned()
}

#[tokio::test]
async fn an_override_needs_another_person_before_and_after() {
    let world = World::new().await.unwrap();
    let operator = Operator::of(&world.host, "acme");
    let oncall = world.acme.account("oncall", &["emergency"]).await.unwrap();
    let oncall = operator.with_key(&oncall.api_key);
    world.acme.account("ann", &["agent"]).await.unwrap();
    operator.passing(SECOND_PERSON).await;

    let first = begin_alone(&operator, &oncall).await;
    oncall.run("role list").await;
    let remedy = operator.failing(SECOND_PERSON, "is in force without approval").await;
    operator.run(&remedy.command(0, &[("OVERRIDE", first.as_str())])).await;
    oncall.is_refused("role list", "INSUFFICIENT_PERMISSIONS").await;
    operator.passing(SECOND_PERSON).await;

    let deputy = operator.run("account create deputy --role tenant-admin --owner oncall").await;
    let deputy = operator.with_key(deputy["api_key"].as_str().unwrap());
    deputy.run(&format!("override review {first} --findings fine")).await;
    let remedy = operator.lapsed("overrides-reviewed", "by its holder's own account").await;
    assert_eq!(operator.run(&remedy.command(0, &[])).await["events"][0]["metadata"]["override"], first);
    let remedy = operator.failing(SECOND_PERSON, "oncall: can approve alone, as the owner of deputy").await;
    operator.run(&remedy.command(0, &[("ACCOUNT", "deputy"), ("OWNER", "ann")])).await;
    operator.passing(SECOND_PERSON).await;

    let second = begin_alone(&operator, &oncall).await;
    oncall.run(&format!("override end {second}")).await;
    operator.run("compliance limit overrides-reviewed 1ms").await;
    let remedy = operator.failing("overrides-reviewed", "awaits its review").await;
    let reviewed = deputy.run(&remedy.command(0, &[("OVERRIDE", second.as_str()), ("TEXT", "fine")])).await;
    assert_eq!(reviewed["status"], "reviewed");
    operator.lapsed("overrides-reviewed", "was reviewed late").await;
    operator.passing("overrides-reviewed").await;

    operator.run("compliance limit overrides-reviewed 3d").await;
    give_person(&world, &operator, "oncall", "olga").await;
    operator.run("account update deputy --owner olga").await;
    let third = begin_alone(&operator, &oncall).await;
    oncall.run(&format!("override end {third}")).await;
    deputy.run(&format!("override review {third} --findings fine")).await;
    operator.showing("overrides-reviewed", "not_assessed", "the person who answers for its holder").await;
}
