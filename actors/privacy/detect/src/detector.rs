//! The compiled types, and the scans of a whole document or text.

use std::{
    collections::BTreeMap,
    fmt,
    sync::{Arc, LazyLock, OnceLock},
};

use aesp_data_types::{
    keys::Keys,
    literals::Literals,
    rule::{Rule, ascii, list},
    tables,
};
use aesp_decode::json::{Leaf, Visitor, walk};
use aesp_values::{defaults, password_commands};
use regex::bytes::{Regex, RegexSet, RegexSetBuilder};
use serde_json::Value;

use crate::{
    BINARY, DataType, Error, Finding, Hints, Remembered, TOKEN,
    covered::nested,
    evidence::{Evidence, Running},
    locate::{Known, Locate},
    messages, rejected_inputs,
    tenant::Tenant,
    text::Scan,
};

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
pub(crate) struct Builtin {
    types: Vec<Arc<DataType>>,
    pub(crate) keys: Arc<Keys>,
    pub(crate) literals: Literals,
    /// By the index of the literal.
    pub(crate) triggers: Vec<Trigger>,
    /// The rules that are tried at words with a digit.
    pub(crate) alone: Vec<Arc<Rule>>,
    any_alone: OnceLock<Regex>,
    each_alone: OnceLock<RegexSet>,
    pub(crate) token: Arc<DataType>,
    pub(crate) binary: Arc<DataType>,
    pub(crate) mail: Arc<DataType>,
    pub(crate) person: Arc<DataType>,
    pub(crate) location: Arc<DataType>,
    pub(crate) card_expiry: Arc<DataType>,
    pub(crate) card_security_code: Arc<DataType>,
    pub(crate) ip: Arc<DataType>,
    pub(crate) mac: Arc<DataType>,
    pub(crate) password: Arc<DataType>,
    pub(crate) secret: Arc<DataType>,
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

/// Finds the built-in types, and a tenant's own.
#[derive(Clone)]
pub struct Detector {
    pub(crate) builtin: &'static Builtin,
    pub(crate) keys: Arc<Keys>,
    pub(crate) own_types: Arc<[Arc<DataType>]>,
    pub(crate) tenant: Option<Arc<Tenant>>,
    /// With a tenant's types, the detector without their patterns, words and fields.
    pub(crate) base: Option<Arc<Self>>,
    pub(crate) remembered: Option<Arc<Remembered>>,
    /// Whether the documents answer a call whose arguments identify one person.
    pub(crate) is_look_up: bool,
}

impl fmt::Debug for Detector {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.debug_struct("Detector").field("types", &self.types().count()).finish()
    }
}

impl Detector {
    /// Returns the detector of the built-in types.
    #[must_use]
    pub fn builtin() -> Arc<Self> {
        static DETECTOR: LazyLock<Arc<Detector>> = LazyLock::new(|| {
            Arc::new(Detector {
                builtin: &BUILTIN,
                keys: Arc::clone(&BUILTIN.keys),
                own_types: Arc::default(),
                tenant: None,
                base: None,
                remembered: None,
                is_look_up: false,
            })
        });
        Arc::clone(&DETECTOR)
    }

    /// Returns a detector of the built-in types and a tenant's, which are a JSON array as in `docs/reference/data-types.md`.
    ///
    /// # Errors
    /// [`Error::InvalidTypes`], which names the type and the cause.
    pub fn with_types(json: &str) -> Result<Arc<Self>, Error> {
        let builtin = Self::builtin();
        let mut keys = Arc::clone(&builtin.keys);
        let tenant = Tenant::read(json, &builtin, &mut keys).map_err(Error::InvalidTypes)?;
        if tenant.types().next().is_none() {
            return Ok(builtin);
        }
        let base = Self { own_types: tenant.types().cloned().collect(), ..Self::clone(&builtin) };
        let tenant = Some(Arc::new(tenant));
        Ok(Arc::new(Self { keys, tenant, base: Some(Arc::new(base.clone())), ..base }))
    }

    /// Returns a detector for the answer to a call about one person. A lone `name` or `city` in it needs no identifier beside it.
    #[must_use]
    pub fn for_look_up(&self) -> Arc<Self> {
        Arc::new(Self { is_look_up: true, ..self.clone() })
    }

    /// Returns the sensitive columns that a query of SQL renames, by their new names.
    #[must_use]
    pub fn aliases_in(&self, query: &str) -> BTreeMap<String, String> {
        self.keys.aliases_in(query)
    }

    /// Returns a detector for the answer to a query with these aliases.
    #[must_use]
    pub fn with_aliases(&self, aliases: &BTreeMap<String, String>) -> Arc<Self> {
        let keys = Arc::new(self.keys.with_aliases(aliases.clone()));
        Arc::new(Self { keys, ..self.clone() })
    }

    /// Returns the built-in types, then the tenant's.
    pub fn types(&self) -> impl Iterator<Item = &Arc<DataType>> {
        self.builtin.types.iter().chain(self.own_types.iter())
    }

    pub(crate) fn is_own(&self, data_type: &Arc<DataType>) -> bool {
        self.own_types.iter().any(|own| Arc::ptr_eq(own, data_type))
    }

    /// Returns the type of a name.
    #[must_use]
    pub fn data_type(&self, name: &str) -> Option<&Arc<DataType>> {
        self.types().find(|data_type| data_type.name == name)
    }

    /// Returns the findings of a JSON document, sorted by span and without overlaps. Empty input has none.
    ///
    /// # Errors
    /// If the JSON is malformed or exceeds a limit.
    pub fn scan(&self, json: &[u8], hints: &Hints<'_>) -> Result<Vec<Finding>, Error> {
        Ok(nested(self.document(json, hints.schema, &Known::new(hints.known), false)?.0))
    }

    /// Returns the findings of plain text. Spans are bytes of `text`, and pointers are empty.
    ///
    /// # Errors
    /// If the text exceeds a limit.
    pub fn scan_text(&self, text: &str, hints: &Hints<'_>) -> Result<Vec<Finding>, Error> {
        self.plain(text, hints.schema, &Known::new(hints.known)).map(nested)
    }

    /// Returns the types of the credentials in a text whose format leaves no doubt, each once. It has no limits, and is faster than a scan.
    #[must_use]
    pub fn certain_credentials(&self, text: &str) -> Vec<&Arc<DataType>> {
        let mut hits = Vec::new();
        Scan::new(self, text, &mut hits).credentials();
        hits.retain(|hit| hit.confidence >= tables::CERTAIN);
        let is_found =
            |data_type: &&Arc<DataType>| hits.iter().any(|hit| Arc::ptr_eq(hit.data_type, data_type));
        self.types().filter(is_found).collect()
    }

    /// Scans a document. The running text of a stream's chunk is returned instead of being scanned. Each finding is followed by
    /// those that it covers.
    pub(crate) fn document(
        &self,
        json: &[u8],
        schema: Option<&Value>,
        known: &Known,
        is_chunk: bool,
    ) -> Result<(Vec<Finding>, Vec<Running>), Error> {
        let mut evidence = Evidence::of_document(self, json, schema, is_chunk)?;
        let base = self
            .base
            .as_deref()
            .map(|base| Evidence::of_document(base, json, schema, is_chunk))
            .transpose()?;
        let opened = evidence.opened.clone();
        let json = opened.as_ref().map_or(json, |opened| &opened.json);
        let mut locate = Locate::new(self, &evidence, base.as_ref(), known);
        if locate.may_find() {
            walk(json, &mut locate, &mut ())?;
        }
        let mut findings = locate.findings;
        let running = evidence.running.take().unwrap_or_default();
        evidence.assign(base, json.len(), &mut findings);
        Ok((findings, running))
    }

    /// Scans plain text. Each finding is followed by those that it covers.
    pub(crate) fn plain(
        &self,
        text: &str,
        schema: Option<&Value>,
        known: &Known,
    ) -> Result<Vec<Finding>, Error> {
        let evidence = Evidence::of_text(self, text, schema)?;
        let base = self.base.as_deref().map(|base| Evidence::of_text(base, text, schema)).transpose()?;
        let mut locate = Locate::new(self, &evidence, base.as_ref(), known);
        locate.leaf(&mut (), &Leaf::plain(text))?;
        let mut findings = locate.findings;
        evidence.assign(base, text.len(), &mut findings);
        Ok(findings)
    }
}
