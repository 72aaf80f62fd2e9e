use std::{collections::BTreeMap, fmt, path::PathBuf, str::FromStr, time::Duration};

use aesp_keys::SecretRef;
use ldap3::parse_filter;
use serde::{Deserialize, Serialize};

use crate::Error;

/// What an operator says of a directory. What is absent takes the default of its kind.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Settings {
    /// What it is.
    pub kind: Kind,
    /// Its servers, in the order in which they are asked.
    pub servers: Vec<Server>,
    /// The authorities that their certificates must come from, PEM; absent for those of the system.
    #[serde(default)]
    pub ca: Option<String>,
    /// Lets servers speak TLS 1.2 that can't speak 1.3.
    #[serde(default)]
    pub tls12: bool,
    /// As whom the Host reads: a distinguished name, or `name@domain` for Active Directory.
    #[serde(default)]
    pub bind: Option<String>,
    /// A reference to its password.
    #[serde(default)]
    pub password: Option<SecretRef>,
    /// Instead of these, a client certificate for SASL EXTERNAL: a file on each node, PEM, with the chain.
    #[serde(default)]
    pub certificate: Option<PathBuf>,
    /// Its private key, PEM.
    #[serde(default)]
    pub certificate_key: Option<PathBuf>,
    /// Below which entry everything lies.
    pub base: String,
    /// Below which entry users lie.
    #[serde(default)]
    pub user_base: Option<String>,
    /// Which entries there are users. Whoever does not match any more is gone.
    #[serde(default)]
    pub user_filter: Option<String>,
    /// Below which entry groups lie.
    #[serde(default)]
    pub group_base: Option<String>,
    /// Which entries there are groups. Nobody is in a group by one that does not match.
    #[serde(default)]
    pub group_filter: Option<String>,
    /// What somebody is called here, and types as `alice` or `DOMAIN\alice`.
    #[serde(default)]
    pub name_attribute: Option<String>,
    /// What somebody types as `alice@corp.example`.
    #[serde(default)]
    pub login_attribute: Option<String>,
    /// What a group is called here.
    #[serde(default)]
    pub group_name_attribute: Option<String>,
    /// Whom a group has as members: distinguished names, or names of users where it is `memberUid`.
    #[serde(default)]
    pub member_attribute: Option<String>,
    /// What policies may ask of people, by the name there, and the attribute that has it.
    #[serde(default)]
    pub attributes: BTreeMap<String, String>,
    /// How groups within groups are found when somebody logs in.
    #[serde(default)]
    pub nested: Nested,
    /// Its domain, as people type it: `DOMAIN\alice`.
    #[serde(default)]
    pub domain: Option<String>,
    /// What follows the `@` of its people's logins.
    #[serde(default)]
    pub suffixes: Vec<String>,
    /// Whether people without a domain are looked for here, where the tenant has several directories.
    #[serde(default)]
    pub default: bool,
    /// What becomes of a person whose name another principal has.
    #[serde(default)]
    pub taken_name: TakenName,
    /// How often it is read whole where it can't report changes.
    #[serde(default = "poll_seconds")]
    pub poll_seconds: u32,
    /// How long people stay let in while no server answers.
    #[serde(default = "offline_seconds")]
    pub offline_seconds: u32,
    /// How many of its people may lose something at once, in per cent, before an operator is asked; 100 never asks.
    #[serde(default = "max_removed_percent")]
    pub max_removed_percent: u8,
    /// How long a server may take to answer.
    #[serde(default = "timeout_seconds")]
    pub timeout_seconds: u32,
    /// How many connections a node has to it, and so how many logins wait for it at once.
    #[serde(default = "connections")]
    pub connections: u32,
}

fn poll_seconds() -> u32 {
    60
}

fn offline_seconds() -> u32 {
    8 * 3_600
}

fn max_removed_percent() -> u8 {
    20
}

fn timeout_seconds() -> u32 {
    5
}

fn connections() -> u32 {
    16
}

/// What a directory is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
pub enum Kind {
    /// Microsoft's, or Samba's.
    #[serde(alias = "Active Directory")]
    ActiveDirectory,
    /// Any other: OpenLDAP, 389 Directory Server and the like.
    Ldap,
}
aesp_proto::any_case!(Kind);

impl Kind {
    /// Returns its name in settings.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::ActiveDirectory => "active_directory",
            Self::Ldap => "ldap",
        }
    }
}

/// How groups within groups are found when somebody logs in.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
pub enum Nested {
    /// Not at all.
    Direct,
    /// Level by level.
    #[default]
    Recursive,
    /// By the matching rule of Active Directory, which passes through groups that the filter leaves out.
    InChain,
    /// By `tokenGroups` of Active Directory, which knows security groups only.
    TokenGroups,
}
aesp_proto::any_case!(Nested);

/// What becomes of a person whose name another principal has; see `aesp_identity::OnTakenName`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
pub enum TakenName {
    /// It stays out.
    #[default]
    Refuse,
    /// It is called `NAME.DIRECTORY`.
    Qualify,
    /// It is the person that another system has provisioned.
    Join,
}
aesp_proto::any_case!(TakenName);

impl From<TakenName> for aesp_identity::OnTakenName {
    fn from(taken: TakenName) -> Self {
        match taken {
            TakenName::Refuse => Self::Refuse,
            TakenName::Qualify => Self::Qualify,
            TakenName::Join => Self::Join,
        }
    }
}

/// Where a directory answers: `ldaps://HOST[:PORT]` for TLS at once, `ldap://HOST[:PORT]` for StartTLS. Never without TLS.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "String", into = "String")]
pub struct Server(String);

impl Server {
    /// Returns the address.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.0
    }

    /// Returns where it listens.
    pub(crate) fn host_and_port(&self) -> (&str, u16) {
        let usual = if self.starts_tls() { 389 } else { 636 };
        let address = self.0.split_once("://").map_or(self.0.as_str(), |(_, address)| address);
        match address.split_once(':') {
            Some((host, port)) => (host, port.parse().unwrap_or(usual)),
            None => (address, usual),
        }
    }

    /// Returns whether TLS begins with a request.
    pub(crate) fn starts_tls(&self) -> bool {
        self.0.starts_with("ldap:")
    }
}

impl FromStr for Server {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let address = text.strip_prefix("ldaps://").or_else(|| text.strip_prefix("ldap://"));
        let (host, port) = match address.map(|address| address.split_once(':').ok_or(address)) {
            Some(Ok((host, port))) => (host, port.parse::<u16>().ok().filter(|port| *port > 0)),
            Some(Err(host)) => (host, Some(1)),
            None => ("", None),
        };
        let named = !host.is_empty() && host.bytes().all(|b| b.is_ascii_alphanumeric() || b"-.".contains(&b));
        if named && port.is_some() {
            return Ok(Self(text.to_owned()));
        }
        Err(Error::Invalid(format!(
            "server `{text}`: write ldaps://HOST[:PORT], or ldap://HOST[:PORT] for StartTLS"
        )))
    }
}

impl TryFrom<String> for Server {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        text.parse()
    }
}

impl From<Server> for String {
    fn from(server: Server) -> Self {
        server.0
    }
}

impl fmt::Display for Server {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Settings {
    /// Reads settings as people write them, in TOML. `ca` replaces what they say of it, if there is any.
    ///
    /// # Errors
    /// [`Error::Invalid`] with the first thing that is wrong.
    pub fn parse(text: &str, ca: &str) -> Result<Self, Error> {
        let mut settings: Self = toml::from_str(text).map_err(|error| unreadable(text, &error))?;
        if !ca.is_empty() {
            settings.ca = Some(ca.to_owned());
        }
        settings.check()?;
        Ok(settings)
    }

    fn check(&self) -> Result<(), Error> {
        let refuse = |what: &str| Err(Error::Invalid(what.to_owned()));
        if self.servers.is_empty() || self.servers.len() > 16 {
            return refuse("servers has 1 to 16 addresses");
        }
        let by_password =
            self.bind.as_deref().is_some_and(|name| !name.is_empty()) && self.password.is_some();
        let by_certificate = self.certificate.is_some() && self.certificate_key.is_some();
        let given = [
            self.bind.is_some(),
            self.password.is_some(),
            self.certificate.is_some(),
            self.certificate_key.is_some(),
        ];
        if by_password == by_certificate || given.iter().filter(|given| **given).count() != 2 {
            return refuse("the Host reads by bind and password, or by certificate and certificate_key");
        }
        if self.base.is_empty() {
            return refuse("base names the entry below which everything lies");
        }
        for filter in [self.user_filter(), self.group_filter()] {
            if !filter.starts_with('(') || parse_filter(filter).is_err() {
                return refuse(&format!("`{filter}` is no filter as of RFC 4515, in parentheses"));
            }
        }
        let named = [
            self.name_attribute(),
            self.login_attribute(),
            self.group_name_attribute(),
            self.member_attribute(),
        ];
        for name in named.into_iter().chain(self.attributes.values().map(String::as_str)) {
            let allowed = |b: u8| b.is_ascii_alphanumeric() || b"-;.".contains(&b);
            if name.is_empty() || name.len() > 128 || !name.bytes().all(allowed) {
                return refuse(&format!("`{name}` is no name of an attribute"));
            }
        }
        let named =
            |name: &String| !name.is_empty() && name.len() <= 64 && !name.chars().any(char::is_control);
        if self.attributes.len() > 32 || !self.attributes.keys().all(named) {
            return refuse("attributes has at most 32, with names of at most 64 bytes");
        }
        if self.kind == Kind::Ldap && matches!(self.nested, Nested::InChain | Nested::TokenGroups) {
            return refuse("nested in_chain and token_groups are for Active Directory; use recursive");
        }
        let bounds = [
            ("poll_seconds", self.poll_seconds, 5, 86_400),
            ("offline_seconds", self.offline_seconds, 10, 30 * 86_400),
            ("max_removed_percent", self.max_removed_percent.into(), 1, 100),
            ("timeout_seconds", self.timeout_seconds, 1, 60),
            ("connections", self.connections, 1, 256),
        ];
        for (name, value, least, most) in bounds {
            if !(least..=most).contains(&value) {
                return refuse(&format!("{name} is {least} to {most}"));
            }
        }
        Ok(())
    }

    pub(crate) fn is_active_directory(&self) -> bool {
        self.kind == Kind::ActiveDirectory
    }

    pub(crate) fn user_base(&self) -> &str {
        self.user_base.as_deref().unwrap_or(&self.base)
    }

    pub(crate) fn group_base(&self) -> &str {
        self.group_base.as_deref().unwrap_or(&self.base)
    }

    pub(crate) fn user_filter(&self) -> &str {
        // Computers are users to Active Directory.
        let usual = ["(&(objectClass=user)(!(objectClass=computer)))", "(objectClass=inetOrgPerson)"];
        self.or(&self.user_filter, usual)
    }

    pub(crate) fn group_filter(&self) -> &str {
        self.or(&self.group_filter, ["(objectClass=group)", "(objectClass=groupOfNames)"])
    }

    pub(crate) fn name_attribute(&self) -> &str {
        self.or(&self.name_attribute, ["sAMAccountName", "uid"])
    }

    pub(crate) fn login_attribute(&self) -> &str {
        self.or(&self.login_attribute, ["userPrincipalName", "mail"])
    }

    pub(crate) fn group_name_attribute(&self) -> &str {
        self.or(&self.group_name_attribute, ["sAMAccountName", "cn"])
    }

    pub(crate) fn member_attribute(&self) -> &str {
        self.or(&self.member_attribute, ["member", "member"])
    }

    /// Returns whether groups know their members by name only.
    pub(crate) fn members_are_names(&self) -> bool {
        self.member_attribute().eq_ignore_ascii_case("memberUid")
    }

    pub(crate) fn timeout(&self) -> Duration {
        Duration::from_secs(self.timeout_seconds.into())
    }

    /// Returns what is said, or what is usual for Active Directory or another.
    fn or<'a>(&self, said: &'a Option<String>, usual: [&'a str; 2]) -> &'a str {
        said.as_deref().unwrap_or(usual[usize::from(self.kind == Kind::Ldap)])
    }
}

/// Says what can't be read and where, without the line itself: it may hold a secret.
fn unreadable(text: &str, error: &toml::de::Error) -> Error {
    let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
    Error::Invalid(format!("line {}: {}", before.matches('\n').count() + 1, error.message()))
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;

    pub(crate) const LDAP: &str = "kind = \"ldap\"\nservers = [\"ldaps://ldap.ex.test\"]\nbase = \"dc=ex,dc=test\"\n\
        bind = \"cn=reader,dc=ex,dc=test\"\npassword = \"file:/run/secrets/ldap\"\n";

    #[test]
    fn little_must_be_said() {
        let ldap = Settings::parse(LDAP, "").unwrap();
        assert_eq!((ldap.name_attribute(), ldap.user_base()), ("uid", "dc=ex,dc=test"));
        let ad = Settings::parse(&LDAP.replace("\"ldap\"", "\"active_directory\""), "PEM").unwrap();
        assert_eq!((ad.login_attribute(), ad.ca.as_deref()), ("userPrincipalName", Some("PEM")));
    }

    #[test]
    fn what_can_not_be_is_refused_with_a_reason() {
        let wrong = [
            ("ldaps://ldap.ex.test", "http://ldap.ex.test", "ldaps://HOST"),
            ("ldaps://ldap.ex.test", "ldaps://x:y@ldap.ex.test", "ldaps://HOST"),
            ("file:/run/secrets/ldap", "hunter2", "reference to a secret"),
            ("password", "pass_word", "unknown field"),
            ("dc=ex,dc=test\"\nbind", "\"\nbind", "base names"),
            ("kind = \"ldap\"", "kind = \"ldap\"\nuser_filter = \"(uid=*\"", "no filter"),
            ("kind = \"ldap\"", "kind = \"ldap\"\nname_attribute = \"uid)(x=*\"", "no name of an attribute"),
            ("kind = \"ldap\"", "kind = \"ldap\"\ncertificate = \"a.pem\"", "or by certificate"),
            ("kind = \"ldap\"", "kind = \"ldap\"\nnested = \"in_chain\"", "Active Directory"),
            ("kind = \"ldap\"", "kind = \"ldap\"\ntimeout_seconds = 0", "1 to 60"),
        ];
        for (from, to, why) in wrong {
            let text = LDAP.replacen(from, to, 1);
            assert_ne!(text, LDAP, "{from}");
            let refused = Settings::parse(&text, "").unwrap_err().to_string();
            assert!(refused.contains(why), "{to}: {refused}");
            assert!(!refused.contains("hunter2") || to != "hunter2", "{refused}");
        }
    }
}
