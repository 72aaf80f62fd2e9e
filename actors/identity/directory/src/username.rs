use crate::{Refusal, Settings};

const MAX_BYTES: usize = 256;

/// A name as somebody types it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Username<'a> {
    /// `alice`
    Plain(&'a str),
    /// `CORP\alice`
    InDomain { domain: &'a str, name: &'a str },
    /// `alice@corp.example`
    Login { whole: &'a str, suffix: &'a str },
}

impl<'a> Username<'a> {
    pub(crate) fn parse(text: &'a str) -> Result<Self, Refusal> {
        if text.is_empty() || text.len() > MAX_BYTES || text.chars().any(char::is_control) {
            return Err(Refusal::Malformed);
        }
        let parsed = match (text.split_once('\\'), text.rsplit_once('@')) {
            (Some((domain, name)), _) => Self::InDomain { domain, name },
            (None, Some((_, suffix))) => Self::Login { whole: text, suffix },
            (None, None) => Self::Plain(text),
        };
        match parsed {
            Self::InDomain { name: "", .. } | Self::Login { suffix: "", .. } => Err(Refusal::Malformed),
            parsed => Ok(parsed),
        }
    }

    /// Returns which directory is meant: the one that declares the domain or what follows the `@`; without a domain the only one, or the one
    /// that is the default. No password is tried at another.
    pub(crate) fn choose<D>(
        self,
        directories: &[D],
        settings: impl Fn(&D) -> &Settings,
    ) -> Result<&D, Refusal> {
        let mut meant: Vec<&D> = directories.iter().filter(|one| self.fits(settings(one))).collect();
        if meant.is_empty() && !matches!(self, Self::InDomain { .. }) {
            // Whoever declares nothing takes everybody.
            meant = directories
                .iter()
                .filter(|one| settings(one).suffixes.is_empty() || matches!(self, Self::Plain(_)))
                .collect();
        }
        match meant.as_slice() {
            [one] => Ok(one),
            _ => Err(Refusal::NoDirectory),
        }
    }

    fn fits(self, settings: &Settings) -> bool {
        match self {
            Self::Plain(_) => settings.default,
            Self::InDomain { domain, .. } => {
                settings.domain.as_deref().is_some_and(|own| own.eq_ignore_ascii_case(domain))
            }
            Self::Login { suffix, .. } => {
                settings.suffixes.iter().any(|own| own.eq_ignore_ascii_case(suffix))
            }
        }
    }

    /// Returns the attribute that the name is looked for in, and what it must be.
    pub(crate) fn wanted(self, settings: &Settings) -> (&str, &'a str) {
        match self {
            Self::Plain(name) | Self::InDomain { name, .. } => (settings.name_attribute(), name),
            Self::Login { whole, .. } => (settings.login_attribute(), whole),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::tests::LDAP;

    fn directory(more: &str) -> Settings {
        Settings::parse(&format!("{more}\n{LDAP}"), "").unwrap()
    }

    #[test]
    fn a_name_leads_to_one_directory_or_to_none() {
        let corp = directory("domain = \"CORP\"\nsuffixes = [\"corp.example\"]\ndefault = true");
        let labs = directory("domain = \"LABS\"\nsuffixes = [\"labs.example\"]");
        let both = [corp.clone(), labs.clone()];
        let choose = |text: &str, all: &[Settings]| {
            let name = Username::parse(text)?;
            name.choose(all, |one| one).map(|one| one.domain.clone().unwrap())
        };
        assert_eq!(choose("alice", &both).unwrap(), "CORP");
        assert_eq!(choose("labs\\alice", &both).unwrap(), "LABS");
        assert_eq!(choose("alice@LABS.example", &both).unwrap(), "LABS");
        assert_eq!(choose("alice@else.example", &both), Err(Refusal::NoDirectory));
        assert_eq!(choose("else\\alice", &both), Err(Refusal::NoDirectory));
        assert_eq!(choose("alice", std::slice::from_ref(&labs)).unwrap(), "LABS", "the only one");
        assert_eq!(choose("alice", &[labs.clone(), labs]), Err(Refusal::NoDirectory));
        assert_eq!(choose("alice", &[]), Err(Refusal::NoDirectory));
        for text in ["", "CORP\\", "alice@", "a\0b", &"a".repeat(257)] {
            assert_eq!(choose(text, &both), Err(Refusal::Malformed), "{text:?}");
        }
        assert_eq!(choose("alice@anything", &[directory("domain = \"D\"")]).unwrap(), "D");
    }
}
