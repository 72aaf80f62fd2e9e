use aesp_tests::ldap::{group, person};
use anyhow::ensure;
use serde::Serialize;

/// The people whose entries are changed, beside the numbered ones, and the groups that let them call.
pub(crate) const WATCHED: [&str; 5] = ["ada", "bob", "cyd", "dan", "eve"];
pub(crate) const CALLERS: [&str; 2] = ["few", "many"];

/// How large the directory is.
#[derive(clap::Args, Debug, Serialize)]
pub(crate) struct Sizes {
    /// Users; each is in three groups.
    #[arg(long, default_value_t = 100_000)]
    pub(crate) users: usize,
    /// Groups; each but the first hundred lies within one of these.
    #[arg(long, default_value_t = 10_000)]
    pub(crate) groups: usize,
    /// Members of one more group. Those who log in are not among them: OpenLDAP would read it whole at each login.
    #[arg(long, default_value_t = 100_000)]
    members: usize,
    /// How many of the users log in, and so become principals.
    #[arg(long, default_value_t = 5_000)]
    pub(crate) people: usize,
}

impl Sizes {
    /// Returns all entries, LDIF.
    pub(crate) fn entries(&self) -> anyhow::Result<String> {
        ensure!((3..=self.users).contains(&self.groups), "--groups is from 3 to --users");
        ensure!((1..=self.users).contains(&self.people), "--people is from 1 to --users");
        let mut text = WATCHED.map(person).concat();
        let mut groups = vec![Vec::new(); self.groups];
        for user in 0..self.users {
            text += &person(&format!("u{user}"));
            for next in 0..3 {
                groups[(user + next) % self.groups].push(format!("uid=u{user}"));
            }
        }
        for inner in 100..self.groups {
            groups[inner % 100].push(format!("cn=g{inner}"));
        }
        let many = (1..self.members).map(|number| format!("uid=u{}", self.people + number));
        let many = ("many".to_owned(), many.chain(["uid=bob".into(), "uid=eve".into()]).collect());
        let numbered =
            groups.into_iter().enumerate().map(|(number, members)| (format!("g{number}"), members));
        for (name, members) in numbered.chain([many]) {
            text += &group(&name, &members.iter().map(String::as_str).collect::<Vec<_>>());
        }
        Ok(text + &group("few", &["uid=ada", "uid=cyd", "uid=dan"]))
    }
}

/// Returns changes that take the right to call: what each is, whom it hits, and its LDIF.
pub(crate) fn changes() -> [(&'static str, &'static str, String); 4] {
    let dn = |name: &str| format!("uid={name},ou=people,dc=ex,dc=test");
    let leave = |group: &str, name| {
        format!(
            "dn: cn={group},ou=groups,dc=ex,dc=test\nchangetype: modify\ndelete: member\nmember: {}\n",
            dn(name)
        )
    };
    let disable = format!(
        "dn: {}\nchangetype: modify\nadd: pwdAccountLockedTime\npwdAccountLockedTime: 000001010000Z\n",
        dn("cyd")
    );
    // After a new name all groups are read again.
    let rename = format!("dn: {}\nchangetype: modrdn\nnewrdn: uid=daniel\ndeleteoldrdn: 1\n", dn("dan"));
    [
        ("refused after leaving a small group", "ada", leave("few", "ada")),
        ("refused after leaving the large group", "bob", leave("many", "bob")),
        ("refused after being disabled", "cyd", disable),
        (
            "refused after leaving a group and being renamed",
            "dan",
            format!("{}\n{rename}", leave("few", "dan")),
        ),
    ]
}
