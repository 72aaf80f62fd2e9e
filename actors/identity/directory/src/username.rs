use crate::{Refusal, Settings};

const MAX_BYTES: usize = 256;

/// A name as somebody types it: `alice`, `CORP\alice` or `alice@corp.example`. Whether `\` and `@` separate anything depends on the
/// directory: outside Active Directory they are also ordinary characters of a name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Username<'a>(&'a str);

/// What a directory is searched for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Wanted<'a> {
    /// A value of the name attribute.
    Name(&'a str),
    /// A value of the login attribute, or else of the name attribute.
    LoginOrName(&'a str),
}

impl<'a> Username<'a> {
    pub(crate) fn parse(text: &'a str) -> Result<Self, Refusal> {
        if text.is_empty() || text.len() > MAX_BYTES || text.chars().any(char::is_control) {
            return Err(Refusal::Malformed);
        }
        Ok(Self(text))
    }

    /// Returns which directory is meant. No password is tried at another.
    pub(crate) fn choose<D>(
        self,
        directories: &[D],
        settings: impl Fn(&D) -> &Settings,
    ) -> Result<&D, Refusal> {
        let closest = directories.iter().map(|one| self.fit(settings(one))).min();
        let mut meant = directories.iter().filter(|one| Some(self.fit(settings(one))) == closest);
        match (meant.next(), meant.next()) {
            (Some(one), None) if self.can_be_in(settings(one)) => Ok(one),
            _ => Err(Refusal::NoDirectory),
        }
    }

    /// Returns what to search this directory for.
    pub(crate) fn wanted(self, settings: &Settings) -> Wanted<'a> {
        if let Some((_, name)) = self.domain_and_name()
            && (settings.is_active_directory() || self.has_domain_of(settings))
        {
            return Wanted::Name(name);
        }
        if self.may_be_login_at(settings) { Wanted::LoginOrName(self.0) } else { Wanted::Name(self.0) }
    }

    fn fit(self, settings: &Settings) -> Fit {
        if self.has_domain_of(settings) {
            Fit::Domain
        } else if self.has_suffix_of(settings) {
            Fit::Suffix
        } else if self.may_be_login_at(settings) {
            if settings.default { Fit::AnySuffixByDefault } else { Fit::AnySuffix }
        } else if settings.default {
            Fit::Default
        } else {
            Fit::Other
        }
    }

    /// In Active Directory a name with another domain or suffix is a user of another directory.
    fn can_be_in(self, settings: &Settings) -> bool {
        if !settings.is_active_directory() || self.has_domain_of(settings) {
            return true;
        }
        !self.0.contains('\\') && (!self.0.contains('@') || self.may_be_login_at(settings))
    }

    fn has_domain_of(self, settings: &Settings) -> bool {
        let Some((domain, _)) = self.domain_and_name() else { return false };
        settings.domain.as_deref().is_some_and(|own| own.eq_ignore_ascii_case(domain))
    }

    fn has_suffix_of(self, settings: &Settings) -> bool {
        self.suffix()
            .is_some_and(|suffix| settings.suffixes.iter().any(|own| own.eq_ignore_ascii_case(suffix)))
    }

    /// A directory that declares no suffix takes any.
    fn may_be_login_at(self, settings: &Settings) -> bool {
        self.has_suffix_of(settings) || (self.suffix().is_some() && settings.suffixes.is_empty())
    }

    fn domain_and_name(self) -> Option<(&'a str, &'a str)> {
        self.0.split_once('\\').filter(|(_, name)| !name.is_empty())
    }

    fn suffix(self) -> Option<&'a str> {
        self.0.rsplit_once('@').map(|(_, suffix)| suffix).filter(|suffix| !suffix.is_empty())
    }
}

/// Why a name may lead to a directory, the strongest reason first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fit {
    /// It declares the name's domain.
    Domain,
    /// It declares the name's suffix.
    Suffix,
    /// The name has a suffix; the directory declares none, and is the default.
    AnySuffixByDefault,
    /// The name has a suffix, and the directory declares none.
    AnySuffix,
    Default,
    /// Counts if it is the only directory.
    Other,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::{Kind, tests::LDAP};

    fn directory(more: &str) -> Settings {
        Settings::parse(&format!("{more}\n{LDAP}"), "").unwrap()
    }

    fn active_directory(more: &str) -> Settings {
        Settings { kind: Kind::ActiveDirectory, ..directory(more) }
    }

    /// Returns the domain of the directory that a name leads to, and what is searched for there.
    fn route<'a>(text: &'a str, all: &'a [Settings]) -> Result<(&'a str, Wanted<'a>), Refusal> {
        let name = Username::parse(text)?;
        let chosen = name.choose(all, |one| one)?;
        Ok((chosen.domain.as_deref().unwrap_or_default(), name.wanted(chosen)))
    }

    #[test]
    fn a_name_leads_to_one_directory_or_to_none() {
        let corp = active_directory("domain = 'CORP'\nsuffixes = ['corp.example']\ndefault = true");
        let labs = directory("domain = 'LABS'\nsuffixes = ['labs.example']");
        let both = [corp, labs.clone()];
        assert_eq!(route("alice", &both), Ok(("CORP", Wanted::Name("alice"))));
        assert_eq!(route(r"corp\alice", &both), Ok(("CORP", Wanted::Name("alice"))));
        assert_eq!(route(r"labs\alice", &both), Ok(("LABS", Wanted::Name("alice"))));
        assert_eq!(route(r"labs\corp\alice", &both), Ok(("LABS", Wanted::Name(r"corp\alice"))));
        assert_eq!(route("al@LABS.example", &both), Ok(("LABS", Wanted::LoginOrName("al@LABS.example"))));
        for text in ["alice@else.example", r"else\alice", r"else\alice@corp.example", r"CORP\", "alice@"] {
            assert_eq!(route(text, &both), Err(Refusal::NoDirectory), "{text}");
        }
        assert_eq!(route("alice", &both[1..]), Ok(("LABS", Wanted::Name("alice"))), "the only one");
        assert_eq!(route("alice", &[labs.clone(), labs]), Err(Refusal::NoDirectory));
        assert_eq!(route("alice", &[]), Err(Refusal::NoDirectory));
        for text in ["", "a\0b", &"a".repeat(257)] {
            assert_eq!(route(text, &both), Err(Refusal::Malformed), "{text:?}");
        }
    }

    #[test]
    fn a_directory_without_suffixes_takes_any() {
        let all = [directory("domain = 'A'"), directory("domain = 'B'\ndefault = true")];
        assert_eq!(route("al@any", &all[..1]), Ok(("A", Wanted::LoginOrName("al@any"))));
        assert_eq!(route("al@any", &all), Ok(("B", Wanted::LoginOrName("al@any"))));
    }

    #[test]
    fn outside_active_directory_an_undeclared_domain_or_suffix_is_part_of_the_name() {
        let all = [
            active_directory("domain = 'CORP'\nsuffixes = ['corp.example']"),
            directory("suffixes = ['labs.example']\ndefault = true"),
        ];
        for text in [r"lab\ann", r"\ann", r"ann\", r"a\b\c", "ann@lab", "ann@", r"lab\ann@lab"] {
            assert_eq!(route(text, &all), Ok(("", Wanted::Name(text))));
        }
    }
}
