#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use std::{sync::Arc, time::Duration};

use aesp_directory::{Error, Refusal};
use aesp_proto::ErrorCode;
use futures::future::join_all;
use rustls::{
    ServerConfig,
    crypto::aws_lc_rs,
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
};
use tokio::{net::TcpListener, time::Instant};
use tokio_rustls::TlsAcceptor;

use crate::{
    ldap::{Ldap, PASSWORD, domain_group, domain_user, group, person},
    skip,
    world::World,
};

fn names(groups: &[&str]) -> Vec<String> {
    groups.iter().map(|group| format!("corp:{group}")).collect()
}

/// Three people, and groups within groups that lead back to themselves.
async fn organisation() -> anyhow::Result<Ldap> {
    let entries = [
        person("alice"),
        person("bob"),
        person("star*"),
        group("agents", &["uid=alice", "cn=staff"]),
        group("staff", &["cn=agents", "uid=bob"]),
    ];
    Ldap::open(&entries.concat()).await
}

#[tokio::test]
async fn openldap_says_who_somebody_is_and_in_which_groups() {
    let ldap = match organisation().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let world = World::new().await;
    world.add("corp", &ldap, "domain = \"EX\"\nsuffixes = [\"ex.test\"]").await;
    let all = names(&["agents", "staff"]);
    for username in ["alice", "EX\\alice", "ex\\ALICE", "alice@ex.test"] {
        assert!(world.log_in(username).await.iter().eq(&all), "{username}");
    }
    assert_eq!(world.principal("alice").await.persons[0].email.as_deref(), Some("alice@ex.test"));

    // Everybody who is not let in hears the same, whether there is such a user or not.
    let wrong = [
        ("alice", "wrong", Refusal::WrongPassword),
        ("nobody", PASSWORD, Refusal::Unknown),
        ("alice", "", Refusal::Malformed),
        ("", PASSWORD, Refusal::Malformed),
        ("*", PASSWORD, Refusal::Unknown),
        ("ali*", PASSWORD, Refusal::Unknown),
        ("alice)(objectClass=*", PASSWORD, Refusal::Unknown),
        ("x)(|(uid=alice", PASSWORD, Refusal::Unknown),
        ("OTHER\\alice", PASSWORD, Refusal::Unknown),
        ("alice@other.test", PASSWORD, Refusal::Unknown),
    ];
    let mut heard = Vec::new();
    for (username, password, why) in wrong {
        match world.vouch(username, password).await {
            Err(Error::Refused(refusal)) => assert_eq!(refusal, why, "{username:?}"),
            other => panic!("{username:?}: {other:?}"),
        }
        let error = aesp_proto::Error::from(world.vouch(username, password).await.unwrap_err());
        heard.push((error.code(), error.message().to_owned(), error.remediation().map(str::to_owned)));
    }
    heard.dedup();
    assert_eq!(heard.len(), 1, "{heard:?}");
    assert_eq!(heard[0].0, ErrorCode::InvalidCredentials);
    // What looks like a filter can be a name.
    assert!(world.log_in("star*").await.is_empty());

    // Who guesses does not have the directory lock the account.
    for _ in 0..5 {
        assert!(world.vouch("bob", "wrong").await.is_err());
    }
    for username in ["bob", "EX\\bob"] {
        assert!(matches!(world.vouch(username, PASSWORD).await, Err(Error::Refused(Refusal::Locked))));
    }
    let elsewhere = Some(std::net::Ipv4Addr::LOCALHOST.into());
    world.directories.log_in(world.tenant(), "bob", PASSWORD, elsewhere).await.expect("nor keeps him out");

    // Nor do many who guess, at a node that has never seen the owner.
    let at = |machine: u8| Some(std::net::IpAddr::from([10, 0, 0, machine]));
    world.provide_from(world.vouch("alice", PASSWORD).await.unwrap(), at(1)).await;
    let node = world.another_node();
    let tenant = world.tenant();
    for machine in 10..19 {
        assert!(node.log_in(tenant, "alice", "wrong", at(machine)).await.is_err());
    }
    let from_new_address = node.log_in(tenant, "alice", PASSWORD, at(2)).await;
    assert!(matches!(from_new_address, Err(Error::Refused(Refusal::Locked))));
    node.log_in(tenant, "alice", PASSWORD, at(1)).await.expect("her usual address");
}

#[tokio::test]
async fn one_search_confirms_the_last_groups_and_misses_no_change() {
    let ldap = match organisation().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let world = World::new().await;
    world.add("corp", &ldap, "").await;
    world.log_in("alice").await;
    // The least of several: on a slow machine a connection may be greeted in between.
    let mut least = u64::MAX;
    for _ in 0..3 {
        let before = ldap.searches().await.unwrap();
        assert_eq!(world.log_in("alice").await.len(), 2);
        least = least.min(ldap.searches().await.unwrap() - before - 1);
    }
    assert_eq!(least, 2, "one for her, one for her groups");

    let change =
        |name: &str, how: &str| format!("dn: cn={name},ou=groups,dc=ex,dc=test\nchangetype: {how}\n");
    let leave = |name: &str, member: &str| {
        change(name, &format!("modify\ndelete: member\nmember: {member},dc=ex,dc=test"))
    };
    let steps = [
        (group("top", &["cn=staff", "cn=top"]), names(&["agents", "staff", "top"])),
        // It is still a member of itself.
        (leave("top", "cn=staff,ou=groups"), names(&["agents", "staff"])),
        (group("own", &["uid=alice"]), names(&["agents", "own", "staff"])),
        (change("own", "modrdn\nnewrdn: cn=hers\ndeleteoldrdn: 1"), names(&["agents", "hers", "staff"])),
        (change("hers", "delete"), names(&["agents", "staff"])),
        // The two are still members of each other.
        (leave("agents", "uid=alice,ou=people"), names(&[])),
    ];
    for (step, groups) in steps {
        ldap.change(&step).await.unwrap();
        assert_eq!(Vec::from_iter(world.log_in("alice").await), groups, "{step}");
    }
}

/// Returns an address that speaks TLS as the server does and then hangs up, like a proxy with nothing behind it.
async fn hollow(ldap: &Ldap) -> String {
    let certificate = CertificateDer::from_pem_file(ldap.ca().with_file_name("srv.crt")).unwrap();
    let key = PrivateKeyDer::from_pem_file(ldap.ca().with_file_name("srv.key")).unwrap();
    let config = ServerConfig::builder_with_provider(Arc::new(aws_lc_rs::default_provider()))
        .with_safe_default_protocol_versions()
        .unwrap()
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key);
    let acceptor = TlsAcceptor::from(Arc::new(config.unwrap()));
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("ldaps://{}", listener.local_addr().unwrap());
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            drop(acceptor.accept(stream).await);
        }
    });
    url
}

#[tokio::test]
async fn servers_are_reached_in_each_way_and_stand_in_for_each_other() {
    let ldap = match organisation().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let world = World::new().await;
    let dead = "ldaps://127.0.0.1:1";
    let hollow = hollow(&ldap).await;
    let [certificate, key] = ldap.client_certificate();
    let usual = ldap.settings().unwrap();
    let external = format!(
        "kind = \"ldap\"\nservers = [\"{}\"]\nbase = \"dc=ex,dc=test\"\ncertificate = \"{}\"\ncertificate_key = \"{}\"",
        ldap.url(),
        certificate.display(),
        key.display()
    );
    let ways = [
        usual.replace(&ldap.url(), &ldap.starttls()),
        usual.replace("servers = [", &format!("servers = [\"{dead}\", \"{hollow}\", ")),
        external,
    ];
    for settings in &ways {
        world.apply("corp", &ldap, settings).await;
        assert_eq!(world.log_in("alice").await.len(), 2, "{settings}");
    }
    let report = world.directories.test(world.tenant(), &"corp".parse().unwrap(), "alice").await.unwrap();
    assert!(report.servers[0].1.is_none() && report.person.is_some_and(|person| person.groups.len() == 2));

    // A certificate of another authority, and an account that it does not know.
    let other = Ldap::open("").await.unwrap();
    world.add("corp", &other, "").await;
    world.apply("corp", &other, &usual).await;
    let error = world.vouch("alice", PASSWORD).await.unwrap_err();
    assert!(matches!(&error, Error::Unavailable(why) if why.why.contains("certificate")), "{error:?}");
    world.apply("corp", &ldap, &usual.replace("cn=admin", "cn=other")).await;
    let error = world.vouch("alice", PASSWORD).await.unwrap_err();
    assert!(matches!(&error, Error::Unavailable(why) if why.why.contains("own account")), "{error:?}");
    let heard = aesp_proto::Error::from(error);
    assert!(!heard.message().contains("account") && heard.is_retryable(), "{heard:?}");
}

#[tokio::test]
async fn a_directory_that_hangs_holds_up_few_and_not_for_long() {
    let ldap = match organisation().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let world = World::new().await;
    world.add("corp", &ldap, "timeout_seconds = 1\nconnections = 1").await;
    world.log_in("alice").await;
    ldap.freeze();
    let began = Instant::now();
    let storm = join_all((0..200).map(|_| world.vouch("alice", PASSWORD))).await;
    assert!(storm.iter().all(|one| matches!(one, Err(Error::Busy | Error::Unavailable(_)))), "{storm:?}");
    assert!(storm.iter().any(|one| matches!(one, Err(Error::Busy))));
    assert!(began.elapsed() < Duration::from_secs(10), "{:?}", began.elapsed());
    ldap.thaw();
    world.log_in("alice").await;
}

#[tokio::test]
async fn active_directory_says_who_somebody_is_and_why_not() {
    let ldap = match Ldap::active_directory().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let entries = [
        domain_user("alice"),
        domain_user("bob"),
        domain_group("agents", &["alice"]),
        domain_group("staff", &["agents"]),
    ];
    ldap.change(&entries.concat()).await.unwrap();
    let world = World::new().await;
    let own = "domain = \"ADTEST\"\nsuffixes = [\"ad.test\"]";
    for nested in ["recursive", "in_chain", "token_groups"] {
        world.add("corp", &ldap, &format!("{own}\nnested = \"{nested}\"")).await;
        for username in ["alice", "ADTEST\\alice", "alice@ad.test"] {
            let groups = world.log_in(username).await;
            // The last is the primary group, which has no member that says so, and what that is in.
            for group in names(&["agents", "staff", "Domain Users", "Users"]) {
                assert!(groups.contains(&group), "{nested}: {username}: {groups:?}");
            }
        }
    }
    let set = |name: &str, attribute: &str, value: &str| {
        format!(
            "dn: CN={name},CN=Users,DC=ad,DC=test\nchangetype: modify\nreplace: {attribute}\n{attribute}: {value}\n"
        )
    };
    let refusal = async |password: &str| match world.vouch("bob", password).await {
        Err(Error::Refused(refusal)) => refusal,
        other => panic!("{other:?}"),
    };
    ldap.change(&set("bob", "userAccountControl", "514")).await.unwrap();
    assert_eq!(refusal(PASSWORD).await, Refusal::Disabled);
    assert_eq!(refusal("wrong").await, Refusal::WrongPassword, "only who has the password learns more");
    ldap.change(&set("bob", "userAccountControl", "512")).await.unwrap();
    ldap.change(&set("bob", "pwdLastSet", "0")).await.unwrap();
    assert_eq!(refusal(PASSWORD).await, Refusal::PasswordExpired);
    let code = aesp_proto::Error::from(world.vouch("bob", PASSWORD).await.unwrap_err()).code();
    assert_eq!(code, ErrorCode::PasswordExpired);
}

/// Samba maps no certificates to accounts, so OpenLDAP, where anybody may read, stands in for a domain controller that has bound by one.
#[tokio::test]
async fn over_ldaps_active_directory_is_not_asked_for_an_external_bind() {
    let Ok(open) = Ldap::open("").await else {
        return skip("OpenLDAP or Samba is not installed");
    };
    let Ok(samba) = Ldap::active_directory().await else {
        return skip("OpenLDAP or Samba is not installed");
    };
    // A certificate of an authority that neither knows: EXTERNAL would be refused.
    let settings = |ldap: &Ldap, other: &Ldap, base: &str| {
        let [certificate, key] = other.client_certificate().map(|path| path.display().to_string());
        let url = ldap.url();
        format!(
            "kind = 'active_directory'\nservers = ['{url}']\nbase = '{base}'\ncertificate = '{certificate}'\ncertificate_key = '{key}'"
        )
    };
    let world = World::new().await;
    world.apply("corp", &open, &settings(&open, &samba, "dc=ex,dc=test")).await;
    let unknown = world.vouch("nobody", PASSWORD).await;
    assert!(matches!(unknown, Err(Error::Refused(Refusal::Unknown))), "{unknown:?}");
    let world = World::new().await;
    world.apply("corp", &samba, &settings(&samba, &samba, "DC=ad,DC=test")).await;
    let anonymous = world.vouch("nobody", PASSWORD).await.unwrap_err().to_string();
    assert!(anonymous.contains("map the client certificate"), "{anonymous}");
}
