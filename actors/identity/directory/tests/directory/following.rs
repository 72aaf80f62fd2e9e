use std::time::Duration;

use aesp_proto::{Clock, SystemClock};

use crate::{
    ldap::{Ldap, PASSWORD, domain_group, domain_user, group, person},
    skip,
    world::{SOON, World},
};

/// What a test does to a directory, whichever it is.
struct Changes {
    join: String,
    leave: String,
    rename: String,
    disable: String,
    enable: String,
    delete: String,
}

const PEOPLE: &str = "ou=people,dc=ex,dc=test";
const GROUPS: &str = "ou=groups,dc=ex,dc=test";
const USERS: &str = "CN=Users,DC=ad,DC=test";

fn member(group: &str, how: &str, member: &str) -> String {
    format!("dn: {group}\nchangetype: modify\n{how}: member\nmember: {member}\n")
}

/// Takes a principal through all that can happen to it, and looks that each is known here in time.
async fn follows(world: &mut World, ldap: &Ldap, changes: Changes) {
    world.follow().await;
    world.until_state("everything is known", |state| state.current_at.0 > 0 && state.users >= 2).await;
    assert!(world.log_in("alice").await.contains("corp:agents"));
    assert!(!world.log_in("bob").await.contains("corp:agents"));

    let in_group =
        |principal: &aesp_identity::Principal| principal.groups().any(|group| group == "corp:agents");
    let mut times = Vec::new();
    ldap.change(&changes.join).await.unwrap();
    times.push(world.until("bob is in the group", "bob", in_group).await);
    ldap.change(&changes.leave).await.unwrap();
    times.push(world.until("alice is not in the group any more", "alice", |one| !in_group(one)).await);
    let lost = world.events("directory.person").await;
    assert!(
        lost.iter().any(|event| event.metadata.get("groups_lost").is_some_and(|lost| lost == "corp:agents")),
        "{lost:?}"
    );

    // Another name, the same person: it keeps what it has.
    ldap.change(&changes.rename).await.unwrap();
    times.push(world.until("bob has another name", "robert", in_group).await);

    // The owner node dies, and changes happen meanwhile.
    world.stop();
    ldap.change(&changes.disable).await.unwrap();
    let before = world.principal("alice").await;
    assert!(before.is_active());
    world.follow().await;
    times.push(world.until("alice is disabled", "alice", |one| !one.is_active()).await);
    assert!(world.principal("alice").await.generation > before.generation, "her tokens have ended");
    ldap.change(&changes.enable).await.unwrap();
    times.push(world.until("alice may come back", "alice", |one| one.is_active()).await);

    ldap.change(&changes.delete).await.unwrap();
    times.push(world.until("alice is gone", "alice", |one| !one.is_active()).await);
    assert!(times.iter().all(|time| *time < SOON), "{times:?}");
}

#[tokio::test]
async fn people_lose_within_seconds_what_openldap_takes_from_them() {
    let entries = [person("alice"), person("bob"), group("agents", &["uid=alice", "uid=other"])];
    let ldap = match Ldap::open(&entries.concat()).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let mut world = World::new().await;
    world.add("corp", &ldap, "").await;
    let alice = format!("uid=alice,{PEOPLE}");
    let lock = |how: &str| format!("dn: {alice}\nchangetype: modify\n{how}\n");
    let changes = Changes {
        join: member(&format!("cn=agents,{GROUPS}"), "add", &format!("uid=bob,{PEOPLE}")),
        leave: member(&format!("cn=agents,{GROUPS}"), "delete", &alice),
        // The server keeps the group's members up to date, and does not report that.
        rename: format!("dn: uid=bob,{PEOPLE}\nchangetype: modrdn\nnewrdn: uid=robert\ndeleteoldrdn: 1\n"),
        disable: lock("add: pwdAccountLockedTime\npwdAccountLockedTime: 000001010000Z"),
        enable: lock("delete: pwdAccountLockedTime"),
        delete: format!("dn: {alice}\nchangetype: delete\n"),
    };
    follows(&mut world, &ldap, changes).await;
    assert_eq!(world.state("corp").await.mode, "syncrepl");
}

#[tokio::test]
async fn people_lose_within_seconds_what_active_directory_takes_from_them() {
    let ldap = match Ldap::active_directory().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let entries = [domain_user("alice"), domain_user("bob"), domain_group("agents", &["alice"])];
    ldap.change(&entries.concat()).await.unwrap();
    let mut world = World::new().await;
    world.add("corp", &ldap, "").await;
    let alice = format!("CN=alice,{USERS}");
    let control = |flags: u32| {
        format!("dn: {alice}\nchangetype: modify\nreplace: userAccountControl\nuserAccountControl: {flags}\n")
    };
    let bob = format!("CN=bob,{USERS}");
    let changes = Changes {
        join: member(&format!("CN=agents,{USERS}"), "add", &bob),
        leave: member(&format!("CN=agents,{USERS}"), "delete", &alice),
        // The group is not touched: its members are known by what they are called for ever.
        rename: format!(
            "dn: {bob}\nchangetype: modrdn\nnewrdn: CN=Robert\ndeleteoldrdn: 1\n\n\
             dn: CN=Robert,{USERS}\nchangetype: modify\nreplace: sAMAccountName\nsAMAccountName: robert\n"
        ),
        disable: control(514),
        enable: control(512),
        delete: format!("dn: {alice}\nchangetype: delete\n"),
    };
    follows(&mut world, &ldap, changes).await;
    assert_eq!(world.state("corp").await.mode, "dirsync");
}

#[tokio::test]
async fn a_slip_that_would_shut_many_out_waits_for_a_word() {
    let people: String = (0..15).map(|n| person(&format!("p{n}"))).collect();
    let ldap = match Ldap::open(&people).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let mut world = World::new().await;
    world.add("corp", &ldap, "").await;
    world.follow().await;
    world.until_state("everything is known", |state| state.users == 15).await;
    for n in 0..15 {
        world.log_in(&format!("p{n}")).await;
    }
    // A filter that nobody matches.
    world.add("corp", &ldap, "user_filter = \"(uid=nobody)\"").await;
    let state = world.until_state("many would be shut out", |state| state.held > 0).await;
    assert_eq!((state.held, state.users), (15, 0));
    assert!(world.principal("p3").await.is_active());
    assert_eq!(world.events("directory.held").await.len(), 1);
    world.ask(true).await;
    world.until("they are shut out", "p3", |one| !one.is_active()).await;
    world.until_state("nothing waits", |state| state.held == 0).await;
}

#[tokio::test]
async fn while_no_server_answers_people_stay_for_the_time_that_is_declared() {
    let mut ldap = match Ldap::open(&person("alice")).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let mut world = World::new().await;
    world.add("corp", &ldap, "offline_seconds = 10\ntimeout_seconds = 1").await;
    world.follow().await;
    world.until_state("everything is known", |state| state.users == 1).await;
    world.log_in("alice").await;
    ldap.kill().await.unwrap();
    world.until_state("it is unavailable", |state| !state.trouble.is_empty()).await;
    assert!(world.principal("alice").await.is_active());
    let stayed = world.until("alice is shut out", "alice", |one| !one.is_active()).await;
    assert!(stayed > Duration::from_secs(5), "{stayed:?}");
    ldap.start().await.unwrap();
    world.until("alice may come back", "alice", |one| one.is_active()).await;
    assert_eq!(world.events("directory.away").await.len(), 1);
    assert_eq!(world.events("directory.back").await.len(), 1);
}

#[tokio::test]
async fn an_account_ends_on_time_though_the_directory_reports_nothing_then() {
    let ldap = match Ldap::active_directory().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    ldap.change(&domain_user("alice")).await.unwrap();
    let mut world = World::new().await;
    world.add("corp", &ldap, "").await;
    world.follow().await;
    world.until_state("everything is known", |state| state.current_at.0 > 0).await;
    world.log_in("alice").await;
    let end = SystemClock.now().plus(Duration::from_secs(4));
    // In tenths of microseconds since 1601.
    let expires = (end.0 + 11_644_473_600_000) * 10_000;
    let change = format!(
        "dn: CN=alice,{USERS}\nchangetype: modify\nreplace: accountExpires\naccountExpires: {expires}\n"
    );
    ldap.change(&change).await.unwrap();
    world.until("alice's time is over", "alice", |one| !one.is_active()).await;
    assert!((end..end.plus(SOON)).contains(&SystemClock.now()));
}

#[tokio::test]
async fn a_group_of_a_hundred_thousand_is_kept_and_who_leaves_it_is_found() {
    let others: Vec<String> = (0..100_000).map(|n| format!("uid=p{n}")).collect();
    let members: Vec<&str> = others.iter().map(String::as_str).chain(["uid=alice", "uid=bob"]).collect();
    let ldap = match Ldap::open(&[person("alice"), person("bob"), group("all", &members)].concat()).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let mut world = World::new().await;
    world.add("corp", &ldap, "").await;
    world.follow().await;
    world.until_state("everything is known", |state| state.current_at.0 > 0).await;
    for name in ["alice", "bob"] {
        assert!(world.log_in(name).await.contains("corp:all"));
    }
    // Another owner node reads it from its row.
    world.follow().await;
    ldap.change(&member(&format!("cn=all,{GROUPS}"), "delete", &format!("uid=alice,{PEOPLE}")))
        .await
        .unwrap();
    world.until("alice is out", "alice", |one| one.groups().count() == 0).await;
    assert_eq!(world.principal("bob").await.groups().count(), 1);
}

#[tokio::test]
async fn a_part_is_not_taken_for_the_whole_and_who_can_only_read_pages_polls() {
    let ldap = match Ldap::open(&["limited", "paging", "bob", "alice"].map(person).concat()).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let settings = ldap.settings().unwrap() + "poll_seconds = 5";
    std::fs::write(ldap.ca().with_file_name("password"), PASSWORD).unwrap();
    let read_as = |name: &str| settings.replace("cn=admin", &format!("uid={name},ou=people"));
    let mut world = World::new().await;
    world.apply("corp", &ldap, &read_as("limited")).await;
    world.log_in("alice").await;
    world.follow().await;
    let state = world.until_state("it is cut short", |state| !state.trouble.is_empty()).await;
    assert!(state.current_at.0 == 0 && world.principal("alice").await.is_active(), "{state:?}");

    world.apply("corp", &ldap, &read_as("paging")).await;
    let state = world.until_state("everything is known", |state| state.current_at.0 > 0).await;
    assert_eq!((state.mode.as_str(), state.users), ("poll", 4));
    ldap.change(&format!("dn: uid=alice,{PEOPLE}\nchangetype: delete\n")).await.unwrap();
    world.until("alice is gone", "alice", |one| !one.is_active()).await;
}

#[tokio::test]
async fn who_only_comes_by_a_provider_follows_a_directory_that_joins() {
    let ldap = match Ldap::open(&person("alice")).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let mut world = World::new().await;
    world.add("corp", &ldap, "taken_name = 'join'").await;
    world.follow().await;
    let mut vouched = world.vouch("alice", PASSWORD).await.unwrap();
    vouched.person.source = "okta".parse().unwrap();
    world.provide(vouched).await;
    world.until("her entry is found", "alice", |one| one.persons.len() == 2 && one.is_active()).await;
    let lock = "add: pwdAccountLockedTime\npwdAccountLockedTime: 000001010000Z";
    ldap.change(&format!("dn: uid=alice,{PEOPLE}\nchangetype: modify\n{lock}\n")).await.unwrap();
    assert!(world.until("she is disabled", "alice", |one| !one.is_active()).await < SOON);
}

#[tokio::test]
async fn attributes_are_followed_and_referrals_are_not() {
    let elsewhere = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    elsewhere.set_nonblocking(true).unwrap();
    let referral = format!(
        "dn: ou=far,{PEOPLE}\nobjectClass: referral\nobjectClass: extensibleObject\nou: far\nref: ldap://{}/dc=far\n\n",
        elsewhere.local_addr().unwrap()
    );
    let ldap = match Ldap::open(&person("alice")).await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    ldap.change(&referral).await.unwrap();
    let mut world = World::new().await;
    world.add("corp", &ldap, "attributes = { family = 'sn' }").await;
    world.log_in("alice").await;
    assert_eq!(world.principal("alice").await.persons[0].attributes["family"], "x");
    world.follow().await;
    world.until_state("everything is known", |state| state.users == 1).await;
    ldap.change(&format!("dn: uid=alice,{PEOPLE}\nchangetype: modify\nreplace: sn\nsn: Lee\n"))
        .await
        .unwrap();
    world.until("she has married", "alice", |one| one.persons[0].attributes["family"] == "Lee").await;
    assert!(elsewhere.accept().is_err(), "somebody followed the referral");
}

/// Follows a directory whose users `alice` and `bob` are in, makes a change, and sees alice alone shut out.
async fn shuts_alice_out(ldap: &Ldap, settings: &str, change: &str, back: &str) {
    let mut world = World::new().await;
    world.add("corp", ldap, settings).await;
    world.follow().await;
    world.until_state("everything is known", |state| state.current_at.0 > 0 && state.users >= 2).await;
    for name in ["alice", "bob"] {
        world.log_in(name).await;
    }
    ldap.change(change).await.unwrap();
    world.until(change, "alice", |one| !one.is_active()).await;
    assert!(world.principal("bob").await.is_active());
    ldap.change(back).await.unwrap();
    world.until(back, "alice", |one| one.is_active()).await;
}

#[tokio::test]
async fn what_dirsync_does_not_report_shuts_people_out_too() {
    let ldap = match Ldap::active_directory().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let staff = "OU=Staff,DC=ad,DC=test";
    let team = "OU=Team,OU=Staff,DC=ad,DC=test";
    let unit = |dn: &str| format!("dn: {dn}\nobjectClass: organizationalUnit\n\n");
    let alice = format!("CN=alice,{team}");
    let group = format!("CN=agents,{USERS}");
    let entries = [
        unit(staff),
        unit(team),
        domain_user("alice").replace(USERS, team),
        domain_user("bob").replace(USERS, staff),
        domain_group("agents", &[]),
        member(&group, "add", &format!("{alice}\nmember: CN=bob,{staff}")),
    ];
    ldap.change(&entries.concat()).await.unwrap();

    let by_group = format!("user_filter = '(&(objectClass=user)(memberOf={group}))'");
    shuts_alice_out(&ldap, &by_group, &member(&group, "delete", &alice), &member(&group, "add", &alice))
        .await;

    let by_type = "user_filter = '(&(objectClass=user)(!(employeeType=left)))'";
    let kind = |kind: &str| {
        format!("dn: {alice}\nchangetype: modify\nreplace: employeeType\nemployeeType: {kind}\n")
    };
    shuts_alice_out(&ldap, by_type, &kind("left"), &kind("staff")).await;

    let moved = |dn: &str, to: &str| {
        format!("dn: {dn}\nchangetype: modrdn\nnewrdn: OU=Team\ndeleteoldrdn: 1\nnewsuperior: {to}\n")
    };
    let out = moved(team, "DC=ad,DC=test");
    let back = moved("OU=Team,DC=ad,DC=test", staff);
    shuts_alice_out(&ldap, &format!("user_base = '{staff}'"), &out, &back).await;
}

#[tokio::test]
async fn a_filter_on_member_of_is_followed_at_openldap() {
    let ldap = match Ldap::open_with(&[person("alice"), person("bob")].concat(), "overlay memberof").await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    ldap.change(&group("agents", &["uid=alice", "uid=bob"])).await.unwrap();
    let agents = format!("cn=agents,{GROUPS}");
    let alice = format!("uid=alice,{PEOPLE}");
    let by_group = format!("user_filter = '(memberOf={agents})'");
    shuts_alice_out(&ldap, &by_group, &member(&agents, "delete", &alice), &member(&agents, "add", &alice))
        .await;
}
