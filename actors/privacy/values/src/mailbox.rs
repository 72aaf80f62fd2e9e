//! What an e-mail address says about whose it is.

use aesp_records::is_among;

use crate::given_names::letters;

/// A shorter word begins or ends an address by chance.
const MIN_LETTERS: usize = 3;
/// The addresses of a function, which stand beside companies, offices and products.
#[rustfmt::skip]
const ROLES: [&str; 22] = [
    "info", "sales", "support", "contact", "office", "billing", "order", "orders", "hello", "help", "admin", "service", "team", "legal", "hr",
    "press", "marketing", "finance", "noreply", "security", "jobs", "shop",
];

/// What people type for an `@`.
const AT_SIGNS: [&str; 5] = ["(at)", "[at]", " at ", "#", "@@"];
const PROVIDERS: [&str; 7] = ["gmail.", "hotmail.", "outlook.", "yahoo.", "icloud.", "gmx.", "example."];

/// A mail address, in lower case.
pub struct Mailbox {
    /// The letters before its `@`.
    local: String,
    domain: String,
}

/// Returns whether an e-mail address is that of a function, such as `support@`.
#[must_use]
pub fn is_role_address(address: &str) -> bool {
    Mailbox::of(address).is_some_and(|mailbox| mailbox.is_role())
}

/// Returns whether a value is an address with a mistake: `ada(at)example.org`, `ada @example.org`, `ada.gmail.com`.
pub fn is_mistyped(value: &str) -> bool {
    let is_written = |sign: char| sign.is_alphanumeric() || " .,_-+@#()[]".contains(sign);
    let has_sign = value.contains('@') || AT_SIGNS.iter().any(|sign| value.contains(sign));
    let is_server =
        ["smtp.", "imap.", "pop.", "mail.", "mx.", "www."].iter().any(|host| value.starts_with(host));
    let has_provider = PROVIDERS.iter().any(|name| value.find(name).is_some_and(|at| at > 0)) && !is_server;
    let has_domain = value
        .rsplit_once(['.', ','])
        .is_some_and(|(_, last)| last.len() > 1 && last.chars().all(char::is_alphabetic));
    value.starts_with(char::is_alphanumeric)
        && value.chars().all(is_written)
        && value.matches(' ').count() <= 2
        && has_domain
        && (has_sign || has_provider)
}

/// Returns the address that a mistyped one was meant to be.
pub fn corrected(value: &str) -> Option<String> {
    let is_usual = |byte: u8| byte.is_ascii_alphanumeric() || b"._-+@".contains(&byte);
    if (value.bytes().all(is_usual) && value.matches('@').count() == 1) || !is_mistyped(value) {
        return None;
    }
    let mut address = value.replace(',', ".");
    for sign in AT_SIGNS {
        address = address.replace(sign, "@");
    }
    address.retain(|sign| sign != ' ');
    if !address.contains('@') {
        let (local, domain) = address.split_at(PROVIDERS.iter().find_map(|name| address.rfind(name))?);
        address = format!("{}@{domain}", local.trim_end_matches('.'));
    }
    Some(address).filter(|address| address != value)
}

impl Mailbox {
    /// Reads an address, if it has an `@`.
    pub fn of(address: &str) -> Option<Self> {
        let (local, domain) = address.split_once('@')?;
        Some(Self { local: letters(local), domain: domain.to_ascii_lowercase() })
    }

    /// Returns whether it is that of a function.
    pub fn is_role(&self) -> bool {
        is_among(&ROLES, &self.local)
    }

    /// Returns the other letters, if a word of a name begins or ends the local part. A company's name is in the domain too.
    pub fn beside(&self, name: &str) -> Option<&str> {
        let mut words = name.split([' ', '-', ',']).map(letters).filter(|word| word.len() >= MIN_LETTERS);
        words.find_map(|word| {
            let rest = self.local.strip_prefix(&word).or_else(|| self.local.strip_suffix(&word))?;
            (!self.is_role() && !self.domain.contains(&word)).then_some(rest)
        })
    }
}
