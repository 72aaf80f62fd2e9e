//! A tenant's settings: whether calls are masked, and which data how.

mod allow;

use std::sync::{Arc, LazyLock};

use aesp_detect::{AllowList, BINARY, DataType, Detector, TOKEN};
use aesp_proto::{Error, ErrorCode, choice, nearest};
use quick_cache::sync::Cache;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use self::allow::Allowed;

const MAX_TEXT_BYTES: usize = 1 << 20;
const MAX_RULES: usize = 500;

/// Settings are read again with each of a tenant's views, and its patterns take long to compile.
static COMPILED: LazyLock<Cache<String, Arc<Rules>>> = LazyLock::new(|| Cache::new(1_024));

/// What happens to a value. The order is that of strictness.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum Action {
    /// It passes, and only its labels are recorded.
    Allow,
    /// It passes, and its type and place are recorded.
    Record,
    /// A part stays readable.
    Partial,
    /// It becomes a keyed hash, which is the same throughout the tenant.
    Hash,
    /// It becomes a token, for which an entitled tool gets the value.
    #[serde(alias = "tokenise")]
    Tokenize,
    /// Only its type is left.
    Redact,
    /// The call is refused, or its result withheld.
    Refuse,
}
aesp_proto::any_case!(Action);

/// Where in a call data are.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum Direction {
    /// On their way to the tool.
    Arguments,
    /// On their way to the caller.
    #[serde(alias = "result")]
    Results,
}
aesp_proto::any_case!(Direction);

/// Whether a tenant's calls are scanned and masked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Mode {
    /// Only where a policy or a contract needs that.
    #[default]
    Off,
    /// What would happen is recorded.
    Shadow,
    /// It happens.
    Enforce,
}

/// A tenant's mode and rules.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// The mode.
    pub mode: Mode,
    rules: Option<Result<Arc<Rules>, String>>,
}

/// Which data get which action, and the detector with the tenant's own types.
#[derive(Debug)]
pub struct Rules {
    presets: Vec<Preset>,
    rules: Vec<Rule>,
    name_tools: Vec<String>,
    placeholder_tools: Vec<String>,
    allowed: Vec<Allowed>,
    detector: Arc<Detector>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Written {
    presets: Vec<Preset>,
    #[serde(alias = "rule")]
    rules: Vec<Rule>,
    #[serde(alias = "type")]
    types: Vec<Value>,
    name_tools: Vec<String>,
    placeholder_tools: Vec<String>,
    allow: Vec<allow::Entry>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
enum Preset {
    Gdpr,
    Hipaa,
    #[serde(alias = "pci-dss")]
    Pci,
}
aesp_proto::any_case!(Preset);

/// An empty list matches everything.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Rule {
    #[serde(default)]
    types: Vec<String>,
    #[serde(default)]
    labels: Vec<String>,
    #[serde(default)]
    tools: Vec<String>,
    direction: Option<Direction>,
    action: Action,
}

impl Action {
    const ALL: [Self; 7] =
        [Self::Allow, Self::Record, Self::Partial, Self::Hash, Self::Tokenize, Self::Redact, Self::Refuse];

    /// Returns the name in rules and records.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Allow => "allow",
            Self::Record => "record",
            Self::Partial => "partial",
            Self::Hash => "hash",
            Self::Tokenize => "tokenize",
            Self::Redact => "redact",
            Self::Refuse => "refuse",
        }
    }

    /// Reads the obligation of a permit for `data.disclose`, in any letter case: `mask:ACTION`, or the action alone. A misspelt one
    /// refuses, because its permit wasn't meant to disclose the value. Any other text asks for no action.
    #[must_use]
    pub fn of_obligation(text: &str) -> Option<Self> {
        Self::asked_by(text).or_else(|| Self::is_about_masking(text).then_some(Self::Refuse))
    }

    fn is_about_masking(obligation: &str) -> bool {
        let text = obligation.trim().to_lowercase();
        let ends_in_mask =
            |(_, name): (&str, &str)| Self::asked_by(name).is_some_and(|action| !action.passes());
        text.starts_with("mask")
            || (!text.starts_with("audit:") && text.split_once(':').is_some_and(ends_in_mask))
    }

    /// Returns the warning for an obligation that names no action. `audit:NOTE` is meant to name none.
    #[must_use]
    pub fn obligation_warning(text: &str) -> Option<String> {
        if Self::asked_by(text).is_some() || after_verb(text, "audit").is_some() {
            return None;
        }
        let names = Self::ALL.map(Self::as_str);
        let last_word = text.trim().rsplit(|letter: char| !letter.is_alphabetic()).next().unwrap_or(text);
        // `mask` could be taken for a typo of `hash`.
        let meant = if choice::matches(last_word, "mask") { None } else { nearest(last_word, &names) };
        let remedy = match meant {
            Some(name) => format!("did you mean \"mask:{name}\"?"),
            None => format!("write mask:ACTION with one of {}", names.join(", ")),
        };
        let effect = if Self::is_about_masking(text) { "are refused" } else { "pass unmasked" };
        Some(format!(
            "the obligation {text:?} names no action, so the data that it applies to {effect}; {remedy}"
        ))
    }

    fn asked_by(obligation: &str) -> Option<Self> {
        let name = after_verb(obligation, "mask").unwrap_or(obligation);
        serde_json::from_value(name.trim().to_lowercase().into()).ok()
    }

    /// Returns whether the value passes unchanged.
    #[must_use]
    pub fn passes(self) -> bool {
        self <= Self::Record
    }
}

impl Direction {
    /// Returns the name in rules, policies and records.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Arguments => "arguments",
            Self::Results => "results",
        }
    }
}

impl Settings {
    /// Reads the tenant's values of `privacy.mode` and `privacy.rules`.
    #[must_use]
    pub fn new(mode: Option<&str>, rules: Option<&str>) -> Self {
        let mode = match mode {
            Some("SHADOW") => Mode::Shadow,
            Some("ENFORCE") => Mode::Enforce,
            _ => Mode::Off,
        };
        Self { mode, rules: rules.map(Rules::read) }
    }

    /// Returns the rules.
    ///
    /// # Errors
    /// `CONFIGURATION_ERROR` if another release has stored rules that this one can't read.
    pub fn rules(&self) -> Result<Arc<Rules>, Error> {
        self.rules.clone().unwrap_or_else(|| Rules::read("{}")).map_err(|why| {
            Error::new(
                ErrorCode::ConfigurationError,
                format!("the tenant's privacy.rules can't be read: {why}"),
            )
            .remedy("ask an administrator of the tenant to set them again")
        })
    }
}

impl Rules {
    /// Reads rules from JSON. The same text gives the same `Arc` for as long as it is cached.
    ///
    /// # Errors
    /// What is wrong, and in which rule or type.
    pub fn read(text: &str) -> Result<Arc<Self>, String> {
        COMPILED.get_or_insert_with(text, || Self::compile(text).map(Arc::new))
    }

    pub(crate) fn compile(text: &str) -> Result<Self, String> {
        if text.len() > MAX_TEXT_BYTES {
            return Err("it is longer than 1 MiB".into());
        }
        let Written { presets, mut rules, types, name_tools, placeholder_tools, allow } =
            serde_json::from_str(text).map_err(|error| error.to_string())?;
        if rules.len() > MAX_RULES {
            return Err(format!("it has more than {MAX_RULES} rules"));
        }
        let detector =
            Detector::with_types(&Value::from(types).to_string()).map_err(|error| error.to_string())?;
        for (number, rule) in (1..).zip(&mut rules) {
            rule.resolve(&detector).map_err(|why| format!("rule {number}: {why}"))?;
        }
        check_tools(&name_tools).map_err(|why| format!("name_tools: {why}"))?;
        check_tools(&placeholder_tools).map_err(|why| format!("placeholder_tools: {why}"))?;
        let allowed = allow::compile(allow, &detector)?;
        Ok(Self { presets, rules, name_tools, placeholder_tools, allowed, detector })
    }

    /// Returns the detector.
    #[must_use]
    pub fn detector(&self) -> &Arc<Detector> {
        &self.detector
    }

    /// Returns the action of the first rule that matches, or else the strictest of the presets, or else [`Action::Record`].
    #[must_use]
    pub fn action(&self, data: &DataType, direction: Direction, tool: &str) -> Action {
        let presets = if direction == Direction::Results { self.presets.as_slice() } else { &[] };
        let preset = presets
            .iter()
            .flat_map(|preset| data.labels.iter().filter_map(|label| preset.action(label)))
            .max();
        self.action_of_rule(data, direction, tool).or(preset).unwrap_or(Action::Record)
    }

    /// Returns the action of the first rule that matches. No preset changes that.
    #[must_use]
    pub fn action_of_rule(&self, data: &DataType, direction: Direction, tool: &str) -> Option<Action> {
        let matches = |rule: &&Rule| {
            rule.covers(data)
                && rule.direction.is_none_or(|only| only == direction)
                && (rule.tools.is_empty() || names(&rule.tools, tool))
        };
        self.rules.iter().find(matches).map(|rule| rule.action)
    }

    /// Returns whether a tool's calls would be masked less under a new name.
    #[must_use]
    pub fn weaken_on_rename(&self, old: &str, new: &str) -> bool {
        let weakens = |data: &DataType, direction| {
            let before = self.action(data, direction, old);
            !before.passes() && self.action(data, direction, new) < before
        };
        (self.finds_names(old) && !self.finds_names(new))
            || self
                .detector
                .types()
                .any(|data| weakens(data, Direction::Results) || weakens(data, Direction::Arguments))
    }

    /// Returns whether they have a preset.
    #[must_use]
    pub fn has_preset(&self) -> bool {
        !self.presets.is_empty()
    }

    /// Returns the entries of the allow-list that apply to a tool. An empty name gets those that apply to all.
    #[must_use]
    pub fn allow_list(&self, tool: &str) -> AllowList {
        let applying =
            self.allowed.iter().filter(|entry| entry.tools.is_empty() || names(&entry.tools, tool));
        applying.map(|entry| Arc::clone(&entry.allowance)).collect()
    }

    /// Returns whether a model looks for names in this tool's calls.
    #[must_use]
    pub fn finds_names(&self, tool: &str) -> bool {
        names(&self.name_tools, tool)
    }

    /// Returns whether the tool may get tokens and masks as they are, although it changes things.
    #[must_use]
    pub fn takes_placeholders(&self, tool: &str) -> bool {
        names(&self.placeholder_tools, tool)
    }

    /// Returns the tools that the rules mention: names, and prefixes that end in `*`.
    pub fn named_tools(&self) -> impl Iterator<Item = &str> {
        let of_rules = self.rules.iter().flat_map(|rule| &rule.tools);
        let of_allow_list = self.allowed.iter().flat_map(|entry| &entry.tools);
        of_rules
            .chain(of_allow_list)
            .chain(&self.name_tools)
            .chain(&self.placeholder_tools)
            .map(String::as_str)
    }
}

impl Preset {
    fn action(self, label: &str) -> Option<Action> {
        match (self, label) {
            (_, "secret") => Some(Action::Redact),
            (Self::Gdpr, "pii") | (Self::Hipaa, "pii" | "phi") | (Self::Pci, "pci") => Some(Action::Tokenize),
            (Self::Hipaa, "binary") => Some(Action::Refuse),
            _ => None,
        }
    }
}

impl Rule {
    /// A rule that names neither types nor labels is about text: binary content has to be named.
    fn covers(&self, data: &DataType) -> bool {
        if self.types.is_empty() && self.labels.is_empty() {
            return data.name != BINARY;
        }
        self.types.contains(&data.name) || data.labels.iter().any(|label| self.labels.contains(label))
    }

    /// Checks its names, and spells its types and labels as the detector does.
    fn resolve(&mut self, detector: &Detector) -> Result<(), String> {
        resolve_types(&mut self.types, detector)?;
        let labels: Vec<&str> = detector.types().flat_map(|data| &data.labels).map(String::as_str).collect();
        for label in &mut self.labels {
            *label = spelling(label, &labels)
                .map_err(|remedy| format!("no type has the label {label:?}; {remedy}"))?;
        }
        check_tools(&self.tools)
    }
}

/// Spells the names of types as the detector does.
fn resolve_types(names: &mut [String], detector: &Detector) -> Result<(), String> {
    let types: Vec<&str> =
        detector.types().map(|data| data.name.as_str()).filter(|name| *name != TOKEN).collect();
    for name in names {
        *name = spelling(name, &types).map_err(|remedy| format!("there is no type {name:?}; {remedy}"))?;
    }
    Ok(())
}

/// Returns the one of `known` that `name` spells, or else the remedy.
fn spelling(name: &str, known: &[&str]) -> Result<String, String> {
    let exact = known.iter().copied().find(|one| *one == name);
    if let Some(found) = exact.or_else(|| choice::find(name, known)) {
        return Ok(found.to_owned());
    }
    let has_as_word = |one: &&str| one.split('_').any(|word| choice::matches(name, word));
    Err(match nearest(name, known).or_else(|| known.iter().copied().find(has_as_word)) {
        Some(meant) => format!("did you mean {meant:?}?"),
        None => "aesp privacy types lists them".to_owned(),
    })
}

/// Returns what follows `VERB:` in an obligation.
fn after_verb<'a>(obligation: &'a str, verb: &str) -> Option<&'a str> {
    let (first, rest) = obligation.split_once(':')?;
    choice::matches(first.trim(), verb).then_some(rest)
}

fn names(patterns: &[String], tool: &str) -> bool {
    patterns.iter().any(|one| one.strip_suffix('*').map_or(one == tool, |prefix| tool.starts_with(prefix)))
}

fn check_tools(patterns: &[String]) -> Result<(), String> {
    let is_name = |pattern: &str| {
        let name = pattern.strip_suffix('*').unwrap_or(pattern);
        !pattern.is_empty() && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-".contains(&byte))
    };
    match patterns.iter().find(|pattern| !is_name(pattern)) {
        Some(pattern) => Err(format!("{pattern:?} is neither a tool's name nor a prefix that ends in *")),
        None => Ok(()),
    }
}
