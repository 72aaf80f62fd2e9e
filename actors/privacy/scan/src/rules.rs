//! The compiled types.

use std::sync::{Arc, LazyLock, OnceLock};

use aesp_data_types::{
    BINARY, DataType, TOKEN,
    keys::Keys,
    literals::Literals,
    rule::{Rule, ascii, list},
    tables,
};
use aesp_values::{defaults, password_commands};
use regex::bytes::{Regex, RegexSet, RegexSetBuilder};

use crate::{messages, rejected_inputs, tenant::Tenant};

/// What a scan looks for.
#[derive(Clone)]
pub struct Rules {
    /// The built-in types.
    pub builtin: &'static Builtin,
    /// The keys of all types.
    pub keys: Arc<Keys>,
    /// A tenant's own types.
    pub tenant: Option<Arc<Tenant>>,
}

impl Default for Rules {
    /// Returns the rules of the built-in types.
    fn default() -> Self {
        Self { builtin: &BUILTIN, keys: Arc::clone(&BUILTIN.keys), tenant: None }
    }
}

/// What a literal in the text calls for.
pub(crate) enum Trigger {
    Prefix(Arc<Rule>),
    Context(Arc<Rule>),
    /// It begins a reference that may have a default.
    Reference,
    /// It is a part of a command that may be given a password.
    Command,
    /// It stands before the input that a validator has rejected.
    RejectedInput,
    /// A part of a message that names a field and its value.
    Message,
}

/// The built-in types, which all detectors share.
pub struct Builtin {
    /// All of them, in the order of their tables.
    pub types: Vec<Arc<DataType>>,
    /// Their keys.
    pub keys: Arc<Keys>,
    pub(crate) literals: Literals,
    /// By the index of the literal.
    pub(crate) triggers: Vec<Trigger>,
    /// The rules that are tried at words with a digit.
    pub(crate) alone: Vec<Arc<Rule>>,
    any_alone: OnceLock<Regex>,
    each_alone: OnceLock<RegexSet>,
    /// One of the Host's tokens.
    pub token: Arc<DataType>,
    /// Content that can't be read.
    pub binary: Arc<DataType>,
    /// An e-mail address.
    pub mail: Arc<DataType>,
    /// A person's name.
    pub person: Arc<DataType>,
    /// A postal address or a part of one.
    pub location: Arc<DataType>,
    /// A card's date of expiry.
    pub card_expiry: Arc<DataType>,
    /// A card's security code.
    pub card_security_code: Arc<DataType>,
    pub(crate) ip: Arc<DataType>,
    pub(crate) mac: Arc<DataType>,
    /// A password.
    pub password: Arc<DataType>,
    /// A credential of no known format.
    pub secret: Arc<DataType>,
}

static BUILTIN: LazyLock<Builtin> = LazyLock::new(Builtin::new);

impl Builtin {
    fn new() -> Self {
        let mut types = Vec::<Arc<DataType>>::new();
        let mut keys = Keys::default();
        let mut literals = Vec::new();
        let mut triggers = Vec::new();
        let mut alone = Vec::new();
        for row in tables::rows() {
            if types.last().is_none_or(|last| last.name != row.name) {
                let (labels, classification, identifies) = row.kind;
                let labels = labels.iter().map(|label| (*label).into()).collect();
                let name = row.name.into();
                let description = row.description.into();
                types.push(Arc::new(DataType { name, description, labels, classification, identifies }));
            }
            let rule = Arc::new(Rule::new(row, Arc::clone(&types[types.len() - 1])));
            list(row.fields).for_each(|name| keys.field(name).rules.push(Arc::clone(&rule)));
            list(row.weak_fields).for_each(|name| keys.field(name).weak = Some(Arc::clone(&rule)));
            literals.extend(list(row.prefixes).chain(list(row.context)));
            triggers.extend(list(row.prefixes).map(|_| Trigger::Prefix(Arc::clone(&rule))));
            triggers.extend(list(row.context).map(|_| Trigger::Context(Arc::clone(&rule))));
            if row.prefixes.is_empty() && !row.alone.is_empty() {
                alone.push(rule);
            }
        }
        literals.extend(defaults::OPENERS);
        triggers.extend(defaults::OPENERS.map(|_| Trigger::Reference));
        literals.extend(password_commands::SIGNS);
        triggers.extend(password_commands::SIGNS.map(|_| Trigger::Command));
        literals.extend(messages::SIGNS);
        triggers.extend(messages::SIGNS.map(|_| Trigger::Message));
        literals.push(rejected_inputs::SIGN);
        triggers.push(Trigger::RejectedInput);
        tables::add_words(&mut keys);
        let named = |name| Arc::clone(types.iter().find(|one| one.name == name).expect("in the tables"));
        Self {
            keys: Arc::new(keys),
            literals: Literals::new(literals),
            triggers,
            alone,
            any_alone: OnceLock::new(),
            each_alone: OnceLock::new(),
            token: named(TOKEN),
            binary: named(BINARY),
            mail: named("EMAIL_ADDRESS"),
            person: named("PERSON"),
            location: named("LOCATION"),
            card_expiry: named("CARD_EXPIRY"),
            card_security_code: named("CARD_SECURITY_CODE"),
            ip: named("IP_ADDRESS"),
            mac: named("MAC_ADDRESS"),
            password: named("PASSWORD"),
            secret: named("SECRET"),
            types,
        }
    }

    /// Returns one pattern for all of `alone`, which refuses most words faster than the set does.
    pub(crate) fn any_alone(&self) -> &Regex {
        self.any_alone.get_or_init(|| {
            let patterns: Vec<_> = self.alone.iter().map(|rule| rule.row.alone).collect();
            ascii(&format!(r"^(?:{})(?:\b|_)", patterns.join("|")))
        })
    }

    pub(crate) fn each_alone(&self) -> &RegexSet {
        self.each_alone.get_or_init(|| {
            let patterns = self.alone.iter().map(|rule| format!(r"^(?:{})(?:\b|_)", rule.row.alone));
            RegexSetBuilder::new(patterns).unicode(false).build().expect("literals, which a test compiles")
        })
    }
}
