use std::collections::BTreeMap;

use aesp_identity::{GroupName, Person, PrincipalName, SourceName};
use aesp_proto::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{
    Settings, dn,
    entry::Entry,
    key::{Key, Keys},
};

/// What is kept of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Record {
    User(User),
    Group(Group),
}

/// Somebody whom a directory knows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct User {
    /// By what groups have it as a member.
    key: Key,
    /// The group that it is in without being one of its members: the primary group of Active Directory.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    primary: Option<Key>,
    name: PrincipalName,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    display_name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    email: Option<String>,
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    attributes: BTreeMap<String, String>,
    standing: AccountState,
}

/// Whether an account may be used, by what stands in its entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum AccountState {
    Good,
    Disabled,
    /// Good until then.
    Until(Timestamp),
}

/// A group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Group {
    /// By what others have it as a member, or as their primary group.
    pub(crate) keys: Keys,
    pub(crate) name: GroupName,
    pub(crate) members: Keys,
}

impl AccountState {
    pub(crate) fn allows(self, now: Timestamp) -> bool {
        match self {
            Self::Good => true,
            Self::Disabled => false,
            Self::Until(end) => now < end,
        }
    }
}

impl User {
    pub(crate) fn name(&self) -> &PrincipalName {
        &self.name
    }

    pub(crate) fn key(&self) -> Key {
        self.key
    }

    pub(crate) fn primary(&self) -> Option<Key> {
        self.primary
    }

    /// Returns when the account ends by itself.
    pub(crate) fn end(&self) -> Option<Timestamp> {
        if let AccountState::Until(end) = self.standing { Some(end) } else { None }
    }

    pub(crate) fn allowed(&self, now: Timestamp) -> bool {
        self.standing.allows(now)
    }

    /// Returns the person, with its groups.
    pub(crate) fn person(
        &self,
        source: &SourceName,
        external_id: &str,
        groups: impl IntoIterator<Item = GroupName>,
        now: Timestamp,
    ) -> Person {
        Person {
            source: source.clone(),
            external_id: external_id.to_owned(),
            name: self.name.clone(),
            display_name: self.display_name.clone(),
            email: self.email.clone(),
            groups: groups.into_iter().collect(),
            attributes: self.attributes.clone(),
            machine: false,
            active: self.allowed(now),
        }
    }
}

/// What Active Directory says of an account: disabled.
const ACCOUNT_DISABLED: i64 = 0x2;
/// Times in it that never come.
const NEVER: [i64; 2] = [0, i64::MAX];
/// From 1601 to 1970.
const EPOCHS_MS: i64 = 11_644_473_600_000;
/// What the password policy of OpenLDAP writes for an account that an administrator locked.
const LOCKED_FOR_EVER: &str = "000001010000Z";

impl Settings {
    /// Returns the attributes that [`user`](Self::user) reads.
    pub(crate) fn user_attributes(&self) -> Vec<String> {
        let own: &[&str] = if self.is_active_directory() {
            &[
                "objectGUID",
                "objectSid",
                "primaryGroupID",
                "userAccountControl",
                "accountExpires",
                "displayName",
                "mail",
            ]
        } else {
            &["entryUUID", "displayName", "cn", "mail", "pwdAccountLockedTime", "nsAccountLock"]
        };
        let named = [self.name_attribute(), self.login_attribute()].into_iter();
        let all = own.iter().copied().chain(named).chain(self.attributes.values().map(String::as_str));
        let mut all: Vec<String> = all.map(str::to_owned).collect();
        all.sort();
        all.dedup();
        all
    }

    /// Returns the attributes that [`group`](Self::group) reads.
    pub(crate) fn group_attributes(&self) -> Vec<String> {
        let own: &[&str] =
            if self.is_active_directory() { &["objectGUID", "objectSid"] } else { &["entryUUID"] };
        let named = [self.group_name_attribute(), self.member_attribute()];
        own.iter().copied().chain(named).map(str::to_owned).collect()
    }

    /// Returns what a directory calls an entry for ever.
    ///
    /// Source: RFC 4530; MS-ADA3 2.44 (objectGUID).
    pub(crate) fn id(&self, entry: &Entry) -> Option<String> {
        if self.is_active_directory() {
            return guid(entry.bytes("objectGUID")?);
        }
        entry.text("entryUUID").filter(|id| !id.is_empty()).map(str::to_ascii_lowercase)
    }

    /// Reads somebody out of an entry; nothing if it lacks what everybody has.
    pub(crate) fn user(&self, entry: &Entry) -> Option<(String, User)> {
        let id = self.id(entry)?;
        let called = entry.text(self.name_attribute()).filter(|name| !name.is_empty())?;
        let short = |text: &str| (!text.is_empty()).then(|| cut(text));
        let key = if self.is_active_directory() {
            Key::of(&id)
        } else if self.members_are_names() {
            Key::of(&called.to_lowercase())
        } else {
            Key::of(&dn::normalized(&entry.dn))
        };
        let attributes =
            self.attributes.iter().filter_map(|(name, there)| Some((name.clone(), cut(entry.text(there)?))));
        let user = User {
            key,
            primary: primary_group(entry).map(|sid| Key::of(&sid)),
            name: PrincipalName::of_person(called),
            display_name: entry.text("displayName").or_else(|| entry.text("cn")).and_then(short),
            email: entry.text("mail").and_then(short),
            attributes: attributes.collect(),
            standing: self.standing(entry),
        };
        Some((id, user))
    }

    /// Reads a group out of an entry; nothing if it lacks what every group has, or is called what can't be a name.
    pub(crate) fn group(&self, entry: &Entry) -> Option<(String, Group)> {
        let id = self.id(entry)?;
        let name = entry.text(self.group_name_attribute())?.parse().ok()?;
        let members = entry.texts(self.member_attribute());
        let (keys, members) = if self.is_active_directory() {
            let sid = entry.bytes("objectSid").and_then(sid);
            let keys = [Some(Key::of(&id)), sid.map(|sid| Key::of(&sid))];
            (
                keys.into_iter().flatten().collect(),
                members.filter_map(|name| Some(Key::of(named_id(name)?))).collect(),
            )
        } else if self.members_are_names() {
            (Keys::default(), members.map(|name| Key::of(&name.to_lowercase())).collect())
        } else {
            let keys = [Key::of(&dn::normalized(&entry.dn))];
            (keys.into_iter().collect(), members.map(|name| Key::of(&dn::normalized(name))).collect())
        };
        Some((id, Group { keys, name, members }))
    }

    /// Sources: MS-ADTS 2.2.16 (userAccountControl), MS-ADA1 2.1 (accountExpires); slapo-ppolicy(5); 389 Directory Server (nsAccountLock).
    fn standing(&self, entry: &Entry) -> AccountState {
        if !self.is_active_directory() {
            let locked = entry.text("pwdAccountLockedTime") == Some(LOCKED_FOR_EVER)
                || entry.text("nsAccountLock").is_some_and(|locked| locked.eq_ignore_ascii_case("true"));
            return if locked { AccountState::Disabled } else { AccountState::Good };
        }
        // What does not say that it is good is not.
        if entry.number("userAccountControl").is_none_or(|flags| flags & ACCOUNT_DISABLED != 0) {
            return AccountState::Disabled;
        }
        match entry.number("accountExpires") {
            Some(at) if !NEVER.contains(&at) => AccountState::Until(Timestamp(at / 10_000 - EPOCHS_MS)),
            _ => AccountState::Good,
        }
    }
}

/// Cuts a text to the length allowed for a user's attribute, without control characters.
fn cut(text: &str) -> String {
    const BYTES: usize = 256;
    let clean: String = text.chars().filter(|c| !c.is_control()).collect();
    clean[..clean.floor_char_boundary(BYTES)].to_owned()
}

/// Returns an id as Active Directory writes it.
///
/// Source: MS-DTYP 2.3.4.
pub(crate) fn guid(bytes: &[u8]) -> Option<String> {
    let [a, b, c, d, e, f, g, h, rest @ ..] = <[u8; 16]>::try_from(bytes).ok()?;
    let start = [d, c, b, a, f, e, h, g];
    Some(uuid(&[start.as_slice(), rest.as_slice()].concat()))
}

/// Returns 16 bytes as an id is written.
///
/// Source: RFC 9562 §4.
pub(crate) fn uuid(bytes: &[u8]) -> String {
    let mut text = data_encoding::HEXLOWER.encode(bytes);
    for at in [8, 13, 18, 23] {
        if at < text.len() {
            text.insert(at, '-');
        }
    }
    text
}

/// Returns a security identifier as it is written.
///
/// Source: MS-DTYP 2.4.2.
pub(crate) fn sid(bytes: &[u8]) -> Option<String> {
    let (head, parts) = bytes.split_first_chunk::<8>()?;
    let authority = head[2..].iter().fold(0_u64, |value, byte| (value << 8) | u64::from(*byte));
    let (parts, rest) = parts.as_chunks::<4>();
    if !rest.is_empty() || parts.len() != usize::from(head[1]) {
        return None;
    }
    let parts = parts.iter().map(|part| format!("-{}", u32::from_le_bytes(*part)));
    Some(format!("S-{}-{authority}{}", head[0], parts.collect::<String>()))
}

/// Returns the security identifier of the group that somebody is in without being a member.
pub(crate) fn primary_group(entry: &Entry) -> Option<String> {
    let own = sid(entry.bytes("objectSid")?)?;
    let (domain, _) = own.rsplit_once('-')?;
    Some(format!("{domain}-{}", entry.number("primaryGroupID")?))
}

/// Returns the id in a name that comes with one: `<GUID=…>;<SID=…>;CN=…`.
///
/// Source: MS-ADTS 3.1.1.3.4.1.5.
fn named_id(name: &str) -> Option<&str> {
    name.strip_prefix("<GUID=")?.split_once('>').map(|(id, _)| id)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::tests::LDAP;

    const GUID: [u8; 16] =
        [0x65, 0xf3, 0xf2, 0x43, 0x8d, 0x37, 0x62, 0x4d, 0xaa, 0x61, 0x56, 0x99, 0x81, 0x66, 0x3e, 0xb5];
    const SID: [u8; 28] = [
        1, 5, 0, 0, 0, 0, 0, 5, 21, 0, 0, 0, 0x6e, 0x65, 0xfe, 0x10, 0x94, 0xba, 0x57, 0x1b, 0xfa, 0x8c,
        0xda, 0x18, 0x4e, 4, 0, 0,
    ];

    fn active_directory() -> Settings {
        Settings::parse(&LDAP.replace("\"ldap\"", "\"active_directory\""), "").unwrap()
    }

    #[test]
    fn ids_are_written_as_their_directories_write_them() {
        assert_eq!(guid(&GUID).unwrap(), "43f2f365-378d-4d62-aa61-569981663eb5");
        assert_eq!(sid(&SID).unwrap(), "S-1-5-21-285107566-458734228-416976122-1102");
        assert_eq!((guid(&GUID[1..]), sid(&SID[1..]), sid(&[])), (None, None, None));
        assert_eq!(uuid(&[0x32; 16]), "32323232-3232-3232-3232-323232323232");
    }

    #[test]
    fn an_account_of_active_directory_is_good_only_if_it_says_so() {
        let settings = active_directory();
        let now = Timestamp(1_800_000_000_000);
        let allowed = |control: &str, expires: &str| {
            let entry = Entry::of(
                "CN=Alice",
                &[
                    ("objectGUID", &[&GUID]),
                    ("sAMAccountName", &[b"Alice"]),
                    ("userAccountControl", &[control.as_bytes()]),
                    ("accountExpires", &[expires.as_bytes()]),
                ],
            );
            settings.user(&entry).unwrap().1.allowed(now)
        };
        assert!(allowed("512", "0") && allowed("512", "9223372036854775807"));
        assert!(!allowed("514", "0") && !allowed("", "0"));
        let ends = |at: i64| ((at + EPOCHS_MS) * 10_000).to_string();
        assert!(allowed("512", &ends(now.0 + 1_000)) && !allowed("512", &ends(now.0)));
    }

    #[test]
    fn members_are_known_by_what_their_directory_calls_them() {
        let ad = active_directory();
        let member = format!("<GUID={}>;<SID=S-1-5-21-1-2-3-1102>;CN=Alice", guid(&GUID).unwrap());
        let group = Entry::of(
            "CN=g",
            &[("objectGUID", &[&[7; 16]]), ("sAMAccountName", &[b"g"]), ("member", &[member.as_bytes()])],
        );
        let alice = Entry::of("CN=Renamed", &[("objectGUID", &[&GUID]), ("sAMAccountName", &[b"alice"])]);
        let group = ad.group(&group).unwrap().1;
        let alice = ad.user(&alice).unwrap().1;
        assert!(group.members.iter().eq([&alice.key()]));

        let ldap = Settings::parse(LDAP, "").unwrap();
        let id: (&str, &[&[u8]]) = ("entryUUID", &[b"3222eacc-8f64-1041-8293-bfa0bd82b162"]);
        let group = Entry::of("cn=g,dc=x", &[id, ("cn", &[b"g"]), ("member", &[b"UID=alice, dc=x"])]);
        let alice = Entry::of("uid=Alice,dc=x", &[id, ("uid", &[b"alice"])]);
        let group = ldap.group(&group).unwrap().1;
        let alice = ldap.user(&alice).unwrap().1;
        assert!(group.members.iter().eq([&alice.key()]));
        // Without what everybody has it is nobody.
        assert!(ldap.user(&Entry::of("uid=x", &[("uid", &[b"x"])])).is_none());
    }
}
