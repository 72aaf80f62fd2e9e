use std::collections::{BTreeMap, BTreeSet};

use aesp_identity::{
    Change, Error, Group, OnTakenName, Person, PrincipalName, Proof, Refusal, SourceName, TokenStyle,
};
use aesp_proto::{TenantId, v1::PrincipalStatus};

use crate::world::{START, World, granted, name};

pub(crate) fn person(source: &str, id: &str, groups: &[&str]) -> Person {
    Person {
        source: source.parse().unwrap(),
        external_id: id.into(),
        name: PrincipalName::of_person("Ann@Example.com"),
        display_name: Some("Ann Lee".into()),
        email: None,
        groups: groups.iter().map(|group| group.parse().unwrap()).collect(),
        attributes: BTreeMap::from([("department".into(), "finance".into())]),
        machine: false,
        active: true,
    }
}

fn proof() -> Proof {
    Proof { at: START, acr: Some("urn:mfa".into()), amr: vec!["pwd".into(), "otp".into()] }
}

#[test]
fn people_keep_their_names_where_they_can() {
    for (text, kept) in [("Ann@Example.com", "ann@example.com"), ("j.doe", "j.doe"), ("DOE_J-2", "doe_j-2")] {
        assert_eq!(PrincipalName::of_person(text).as_str(), kept);
    }
    let odd =
        ["Jörg Müller", "Jürg Müller", "4711", "", "ann+x@example.com", &"x".repeat(80), &"x".repeat(81)];
    let names: BTreeSet<_> = odd.iter().map(|text| PrincipalName::of_person(text)).collect();
    assert_eq!(names.len(), odd.len(), "nobody is mistaken for another: {names:?}");
    assert!(names.iter().all(|name| name.as_str().parse::<PrincipalName>().is_ok()));
    let long = name(&"y".repeat(63)).qualified(&"okta".parse().unwrap());
    assert!(long.as_str().starts_with("yyy") && long.as_str().len() <= 63);
}

#[test]
fn sources_and_groups_follow_their_rules() {
    let group: Group = "corp:CN=Eng:1,DC=ad".parse().unwrap();
    assert_eq!((group.source.as_str(), group.name.as_str()), ("corp", "CN=Eng:1,DC=ad"));
    assert_eq!(group.to_string(), "corp:CN=Eng:1,DC=ad");
    for bad in ["", "corp", "corp:", ":eng", "Corp:eng", "corp:a\nb", &format!("corp:{}", "x".repeat(257))] {
        assert!(bad.parse::<Group>().is_err(), "{bad:?}");
    }
    assert!("a".repeat(33).parse::<SourceName>().is_err());
}

#[tokio::test]
async fn a_person_becomes_one_user_and_stays_it() {
    let world = World::new().await;
    let ann = person("okta", "00u1", &["eng"]);
    let first = world.provision(world.acme, &ann, OnTakenName::Refuse).await.unwrap();
    assert_eq!(first.change(), Change::Created);
    let revision = world.revision(world.acme).await;
    let again = world.provision(world.acme, &ann, OnTakenName::Refuse).await.unwrap();
    assert_eq!((again.change(), again.principal()), (Change::None, first.principal()));
    assert_eq!(world.revision(world.acme).await, revision, "logins without news cost no reload");

    let married = Person { name: name("ann.smith"), groups: BTreeSet::new(), ..ann.clone() };
    let renamed = world.provision(world.acme, &married, OnTakenName::Refuse).await.unwrap();
    assert_eq!(renamed.change(), Change::Updated);
    assert_eq!(renamed.principal().id, first.principal().id);
    assert_eq!(renamed.principal().groups().count(), 0);
    assert!(world.revision(world.acme).await > revision);
    for called in ["ann.smith", "ann@example.com"] {
        assert_eq!(world.find(world.acme, called).await.unwrap().id, first.principal().id, "{called}");
    }
    // The former name is free: who comes with it is not joined to her.
    let namesake = world.provision(world.acme, &person("entra", "7", &[]), OnTakenName::Join).await.unwrap();
    assert_eq!(namesake.change(), Change::Created);
    assert_eq!(world.find(world.acme, "Ann@Example.com").await.unwrap().id, namesake.principal().id);

    let acme = world.acme;
    let okta = ann.source.clone();
    let found = async |tenant: TenantId| {
        let okta = okta.clone();
        let found = world.in_tx(move |tx, _| {
            let okta = okta.clone();
            Box::pin(async move { aesp_identity::find_person(tx, tenant, &okta, "00u1").await })
        });
        found.await.unwrap().map(|principal| principal.id)
    };
    assert_eq!(found(acme).await, Some(first.principal().id));
    assert_eq!(found(world.globex).await, None);
}

#[tokio::test]
async fn a_disabled_person_loses_everything_and_may_come_back() {
    let world = World::new().await;
    let tokens = world.tokens().await;
    let ann = person("okta", "00u1", &["eng"]);
    let grant = world.login_person(world.acme, &ann, proof()).await.unwrap();
    let access = tokens.issue_for(&grant, &TokenStyle::default(), &world.entropy, world.now()).unwrap();
    let claims = tokens.verify(access.reveal(), world.now()).unwrap();
    assert_eq!(claims.proof, Some(proof()), "policies learn how it logged in");
    assert!(world.snapshot(world.acme).await.check(&claims).is_ok());

    let gone = Person { active: false, ..ann.clone() };
    let disabled = world.provision(world.acme, &gone, OnTakenName::Refuse).await.unwrap();
    assert_eq!(disabled.change(), Change::Disabled);
    assert_eq!(disabled.principal().status, PrincipalStatus::PrincipalDisabled);
    let snapshot = world.snapshot(world.acme).await;
    assert!(matches!(snapshot.check(&claims), Err(Error::Token(Refusal::PrincipalDisabled))));
    let refused = |error| matches!(error, Error::Credentials(Refusal::PrincipalDisabled));
    assert!(refused(world.refresh(&grant.refresh_token).await.unwrap_err()));
    assert!(refused(world.login_person(world.acme, &gone, proof()).await.unwrap_err()));

    let back = world.login_person(world.acme, &ann, proof()).await.unwrap();
    let snapshot = world.snapshot(world.acme).await;
    assert!(matches!(snapshot.check(&claims), Err(Error::Token(Refusal::Revoked))), "old tokens stay dead");
    assert!(matches!(world.refresh(&grant.refresh_token).await, Err(Error::Credentials(Refusal::Revoked))));
    let next = granted(world.refresh(&back.refresh_token).await.unwrap());
    assert_eq!(next.proof, Some(proof()), "a refresh is not a new authentication");

    world.revoke(world.acme, back.principal.id).await.unwrap();
    let error = world.login_person(world.acme, &ann, proof()).await.unwrap_err();
    assert!(matches!(error, Error::Credentials(Refusal::PrincipalRevoked)), "its systems can't undo that");
}

#[tokio::test]
async fn what_a_taken_name_means_is_the_administrators_choice() {
    let world = World::new().await;
    let okta = person("okta", "00u1", &["eng"]);
    let corp = person("corp", "guid-1", &["staff"]);
    let first = world.provision(world.acme, &okta, OnTakenName::Refuse).await.unwrap();
    let refused = world.provision(world.acme, &corp, OnTakenName::Refuse).await;
    assert!(matches!(refused, Err(Error::NameOfAnother)));
    let qualified = world.provision(world.acme, &corp, OnTakenName::Qualify).await.unwrap();
    assert_eq!(qualified.principal().name.as_str(), "ann@example.com.corp");
    assert_ne!(qualified.principal().id, first.principal().id);

    let ldap = person("ldap", "uuid-1", &["staff"]);
    let joined = world.provision(world.acme, &ldap, OnTakenName::Join).await.unwrap();
    assert_eq!((joined.principal().id, joined.change()), (first.principal().id, Change::Updated));
    assert_eq!(joined.principal().groups().collect::<Vec<_>>(), ["okta:eng", "ldap:staff"]);
    let twin = person("ldap", "uuid-2", &[]);
    let refused = world.provision(world.acme, &twin, OnTakenName::Join).await;
    assert!(matches!(refused, Err(Error::NameOfAnother)), "one system has two of them");

    // A user whom any one of its systems deactivates is locked out.
    let gone = Person { active: false, ..ldap };
    let out = world.provision(world.acme, &gone, OnTakenName::Join).await.unwrap();
    assert_eq!(out.change(), Change::Disabled);
    let error = world.login_person(world.acme, &okta, proof()).await.unwrap_err();
    assert!(matches!(error, Error::Credentials(Refusal::PrincipalDisabled)));
}

#[tokio::test]
async fn nobody_becomes_an_account_of_the_hosts_own() {
    let world = World::new().await;
    world.user(world.acme, "ann@example.com").await.unwrap();
    let refused = world.provision(world.acme, &person("okta", "1", &[]), OnTakenName::Join).await;
    assert!(matches!(refused, Err(Error::NameOfAnother)));
}

#[tokio::test]
async fn what_a_system_says_is_bounded() {
    let world = World::new().await;
    let good = person("okta", "1", &[]);
    let many = |count: usize| (0..count).map(|i| (i.to_string(), "x".to_owned())).collect();
    let bad = [
        Person { external_id: String::new(), ..good.clone() },
        Person { external_id: "x".repeat(257), ..good.clone() },
        Person { email: Some("a\nb".into()), ..good.clone() },
        Person { attributes: many(33), ..good.clone() },
        Person { groups: (0..1_001).map(|i| format!("g{i}").parse().unwrap()).collect(), ..good.clone() },
    ];
    for person in bad {
        let refused = world.provision(world.acme, &person, OnTakenName::Refuse).await;
        assert!(matches!(refused, Err(Error::InvalidPerson(_))), "{refused:?}");
    }
    let _ = world
        .provision(world.acme, &Person { attributes: many(32), ..good }, OnTakenName::Refuse)
        .await
        .unwrap();
}

#[tokio::test]
async fn who_acts_for_another_does_so_as_long_as_both_may() {
    let world = World::new().await;
    let tokens = world.tokens().await;
    let (agent, _) = world.account(world.acme, "agent").await.unwrap();
    let ann = person("okta", "00u1", &[]);
    let login = async || {
        let grant = world.login_person(world.acme, &ann, proof()).await.unwrap();
        tokens.issue_for(&grant, &TokenStyle::default(), &world.entropy, world.now()).unwrap()
    };
    let own = login().await;
    let delegated = tokens
        .issue_delegated(&own.claims, &agent, None, &TokenStyle::default(), &world.entropy, world.now())
        .unwrap();
    let claims = tokens.verify(delegated.reveal(), world.now()).unwrap();
    assert_eq!(*claims, *delegated.claims);
    assert_eq!(claims.principal, agent.id);
    assert_eq!(claims.on_behalf_of.unwrap().principal, own.claims.principal);
    assert_eq!(claims.proof, Some(proof()));
    let checked = async |claims| world.snapshot(world.acme).await.check(claims).map(|p| p.id);
    assert_eq!(checked(&claims).await.unwrap(), agent.id);

    let again =
        tokens.issue_delegated(&claims, &agent, None, &TokenStyle::default(), &world.entropy, world.now());
    assert!(matches!(again, Err(Error::Token(Refusal::Type))), "no chains");
    let (of_other_tenant, _) = world.account(world.globex, "agent").await.unwrap();
    let across = tokens.issue_delegated(
        &own.claims,
        &of_other_tenant,
        None,
        &TokenStyle::default(),
        &world.entropy,
        world.now(),
    );
    assert!(matches!(across, Err(Error::Token(Refusal::Tenant))));

    let gone = Person { active: false, ..ann.clone() };
    let _ = world.provision(world.acme, &gone, OnTakenName::Refuse).await.unwrap();
    assert!(matches!(checked(&claims).await, Err(Error::Token(Refusal::PrincipalDisabled))));
    let _ = world.provision(world.acme, &ann, OnTakenName::Refuse).await.unwrap();
    assert!(matches!(checked(&claims).await, Err(Error::Token(Refusal::Revoked))));

    let own = login().await;
    let delegated = tokens
        .issue_delegated(&own.claims, &agent, None, &TokenStyle::default(), &world.entropy, world.now())
        .unwrap();
    world.revoke_all(&agent).await.unwrap();
    assert!(matches!(checked(&delegated.claims).await, Err(Error::Token(Refusal::Revoked))));
}
