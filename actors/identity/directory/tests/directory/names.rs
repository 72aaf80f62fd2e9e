//! Names with characters that mean something in a login name, a filter or a distinguished name.

use aesp_directory::{Error, Refusal};
use aesp_identity::PrincipalName;
use data_encoding::BASE64;
use ldap3::dn_escape;

use crate::{
    ldap::{Ldap, PASSWORD, domain_user, person},
    skip,
    world::World,
};

const NAMES: [&str; 18] = [
    "O'Brien",
    "José Müller",
    "ann(ext)*",
    "4711",
    "ann@lab",
    "ann@",
    "@ann",
    "Doe, Jo+e",
    r"lab\ann",
    r"lab\ann@lab",
    r"a\b\c",
    r"\ann",
    r"ann\",
    r"\61nn",
    "#ann",
    "a=b;c",
    "<\"ann\">",
    "x)(uid=ann",
];

/// Returns a line of LDIF that can hold any value.
fn line(attribute: &str, value: &str) -> String {
    format!("{attribute}:: {}\n", BASE64.encode(value.as_bytes()))
}

fn dn_of(name: &str) -> String {
    format!("uid={},ou=people,dc=ex,dc=test", dn_escape(name))
}

/// Everybody of [`NAMES`] is in the group `all`. The user `ann`, whom a wrong split or escape would find, is not.
async fn open_ldap() -> anyhow::Result<Ldap> {
    let mut entries = person("ann");
    let mut group = "dn: cn=all,ou=groups,dc=ex,dc=test\nobjectClass: groupOfNames\n".to_owned();
    for name in NAMES {
        entries += &line("dn", &dn_of(name));
        entries += &line("uid", name);
        entries += &format!("objectClass: inetOrgPerson\ncn: x\nsn: x\nuserPassword: {PASSWORD}\n\n");
        group += &line("member", &dn_of(name));
    }
    Ldap::open(&format!("{entries}{group}\n")).await
}

#[tokio::test]
async fn users_of_openldap_log_in_under_any_name() {
    let ldap = match open_ldap().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let world = World::new().await;
    for settings in ["", "domain = 'EX'\nsuffixes = ['ex.test']"] {
        world.add("corp", &ldap, settings).await;
        for name in NAMES {
            let vouched = world.vouch(name, PASSWORD).await;
            let vouched = vouched.unwrap_or_else(|error| panic!("{name} with {settings:?}: {error}"));
            assert!(world.provide(vouched).await.contains("corp:all"), "{name}");
            assert!(world.principal(name).await.is_active(), "{name}");
            let wrong = world.vouch(name, "wrong").await;
            assert!(matches!(wrong, Err(Error::Refused(Refusal::WrongPassword))), "{name}: {wrong:?}");
        }
        for name in [r"other\ann", "ann@other", "an*", r"a\6en"] {
            let unknown = world.vouch(name, PASSWORD).await;
            assert!(matches!(unknown, Err(Error::Refused(Refusal::Unknown))), "{name}: {unknown:?}");
        }
    }
    assert!(world.log_in(r"EX\lab\ann").await.contains("corp:all"), "a declared domain is split off");
    assert!(world.log_in(r"EX\ann").await.is_empty());
}

#[tokio::test]
async fn sync_finds_the_groups_of_any_name() {
    let ldap = match open_ldap().await {
        Ok(ldap) => ldap,
        Err(error) => return skip(&error.to_string()),
    };
    let mut world = World::new().await;
    world.add("corp", &ldap, "").await;
    for name in NAMES {
        world.log_in(name).await;
    }
    world.follow().await;
    let members: String = NAMES.iter().map(|name| line("member", &dn_of(name))).collect();
    ldap.change(&format!("dn: cn=new,ou=groups,dc=ex,dc=test\nobjectClass: groupOfNames\n{members}\n"))
        .await
        .unwrap();
    for name in NAMES {
        let principal = PrincipalName::of_person(name);
        world.until(name, principal.as_str(), |user| user.groups().eq(["corp:all", "corp:new"])).await;
    }
}

#[tokio::test]
async fn active_directory_splits_at_its_domain_beside_an_openldap_that_does_not() {
    let Ok(samba) = Ldap::active_directory().await else {
        return skip("OpenLDAP or Samba is not installed");
    };
    let Ok(open) = open_ldap().await else {
        return skip("OpenLDAP or Samba is not installed");
    };
    let name = "o'neil (ext) #1";
    let dn = r"CN=O'Neil\, Jo (ext) \\ \#1,CN=Users,DC=ad,DC=test";
    let user = domain_user(name).replace(&format!("CN={name},CN=Users,DC=ad,DC=test"), dn);
    let group = format!(
        "dn: CN=agents,CN=Users,DC=ad,DC=test\nobjectClass: group\nsAMAccountName: agents\nmember: {dn}\n"
    );
    samba.change(&format!("{user}{group}")).await.unwrap();

    let world = World::new().await;
    let own = "domain = 'ADTEST'\nsuffixes = ['ad.test']";
    for nested in ["recursive", "in_chain", "token_groups"] {
        world.add("ad", &samba, &format!("{own}\nnested = '{nested}'")).await;
        for typed in [name.to_owned(), format!(r"adtest\{name}"), format!("{name}@ad.test")] {
            assert!(world.log_in(&typed).await.contains("ad:agents"), "{nested}: {typed}");
        }
    }
    let foreign = world.vouch(&format!(r"OTHER\{name}"), PASSWORD).await;
    assert!(matches!(foreign, Err(Error::Refused(Refusal::NoDirectory))), "{foreign:?}");

    world.add("corp", &open, "default = true").await;
    assert!(world.log_in(r"lab\ann").await.contains("corp:all"));
    assert!(world.log_in(&format!(r"ADTEST\{name}")).await.contains("ad:agents"));
}
