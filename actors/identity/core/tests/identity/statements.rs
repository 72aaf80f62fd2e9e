//! Id tokens and access tokens of one user, which do not say the same.

use std::time::Duration;

use aesp_identity::{
    Error, OnTakenName, Person, Refusal, Statement,
    TokenKind::{self, Access, Id},
};

use crate::{
    persons::person,
    world::{START, World, name},
};

const HOUR: Duration = Duration::from_secs(3_600);

/// Logs in by a token made at this hour, with or without a groups claim. Returns the person, and the hour until which it borrows.
async fn log_in(
    world: &World,
    kind: TokenKind,
    hour: u32,
    groups: Option<&[&str]>,
) -> Result<(Person, Option<u64>), Error> {
    let at = START.plus(HOUR * hour);
    let statement =
        Statement { at, reusable: true, kind, has_groups: groups.is_some(), shared_for: HOUR * 12 };
    let mut stated = person("okta", "00u1", groups.unwrap_or_default());
    if kind == Access {
        stated.name = name("only-an-id");
    }
    let tenant = world.acme;
    let weighed = world.in_tx(move |tx, _| Box::pin(statement.weigh(tx, tenant, stated.clone(), at)));
    let (person, until) = weighed.await?;
    drop(world.provision(tenant, &person, OnTakenName::Refuse).await?);
    Ok((person, until.map(|until| until.since(START).as_secs().div_ceil(3_600))))
}

async fn groups(world: &World, kind: TokenKind, hour: u32, claim: Option<&[&str]>) -> (usize, Option<u64>) {
    let (person, until) = log_in(world, kind, hour, claim).await.unwrap();
    (person.groups.len(), until)
}

#[tokio::test]
async fn a_kind_of_token_that_never_has_groups_keeps_those_of_the_other_for_a_session() {
    for (with, without) in [(Id, Access), (Access, Id)] {
        let world = World::new().await;
        assert_eq!(groups(&world, without, 2, None).await, (0, None));
        assert_eq!(groups(&world, with, 1, Some(&["eng"])).await, (1, None), "older, and no contradiction");
        assert_eq!(groups(&world, without, 0, None).await, (1, Some(13)));
        assert_eq!(groups(&world, without, 12, None).await, (1, Some(13)));
        assert_eq!(groups(&world, without, 13, None).await, (0, None), "she may have left the group since");
    }
}

#[tokio::test]
async fn a_kind_of_token_that_had_groups_takes_them_by_leaving_the_claim_out() {
    let world = World::new().await;
    assert_eq!(groups(&world, Id, 0, Some(&["eng"])).await, (1, None));
    assert_eq!(groups(&world, Id, 1, None).await, (0, None));
    let (ann, _) = log_in(&world, Access, 2, None).await.unwrap();
    assert_eq!(
        (ann.groups.len(), ann.name.as_str()),
        (0, "ann@example.com"),
        "an access token does not rename her"
    );
    let older = log_in(&world, Id, 0, Some(&["eng"])).await;
    assert!(matches!(older, Err(Error::Credentials(Refusal::Superseded))), "{older:?}");
}
