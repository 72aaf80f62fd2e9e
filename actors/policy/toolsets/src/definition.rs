use std::collections::{BTreeMap, BTreeSet};

use aesp_catalog::Contract;
use aesp_policy::is_tool_name;
use aesp_proto::{Error, is_unprintable, v1};
use aesp_screening::screen;
use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};
use sha2::{Digest as _, Sha256};

use crate::selection::Selection;

const MAX_NAME_BYTES: usize = 64;
/// The most servers, tags and patterns in one list. Each is compared with every contract.
const MAX_COMPARED: usize = 200;
const MAX_DESCRIPTION_BYTES: usize = 16 << 10;
/// The longest definition, as JSON.
const MAX_BYTES: usize = 256 << 10;

/// How MCP clients get a toolset's tools.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Mode {
    /// Every tool is in their list.
    #[default]
    List,
    /// Their list has a few tools, which find and call the others.
    Search,
}

/// What a toolset chooses, and how it shows that. The names of its fields are part of the digest, so a new field must be left out while it
/// has its default.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Definition {
    pub(crate) description: String,
    pub(crate) servers: BTreeSet<String>,
    pub(crate) tags: BTreeSet<String>,
    pub(crate) tools: Selection,
    pub(crate) exclude: Selection,
    pub(crate) exclude_tags: BTreeSet<String>,
    pub(crate) strip_prefixes: bool,
    /// Short names by the names of their contracts. No two are equal.
    pub(crate) names: BTreeMap<String, String>,
    pub(crate) descriptions: BTreeMap<String, String>,
    pub(crate) mode: Mode,
}

/// Checks the name of a toolset that is to be stored.
///
/// # Errors
/// `INVALID_REQUEST`.
pub fn check_name(name: &str) -> Result<(), Error> {
    let begins_well = name.starts_with(|first: char| first.is_ascii_alphanumeric());
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_' || byte == b'-');
    if begins_well && is_plain && name.len() <= MAX_NAME_BYTES {
        return Ok(());
    }
    let problem =
        "a toolset's name is a letter or digit, then at most 63 letters, digits, underscores or hyphens";
    Err(Error::invalid(problem).remedy("choose a short name, such as support"))
}

impl Definition {
    /// Returns that of the toolset that a server is by itself.
    pub(crate) fn of_server(name: &str) -> Self {
        Self { servers: BTreeSet::from([name.to_owned()]), strip_prefixes: true, ..Self::default() }
    }

    /// Checks what an administrator wrote, as far as that needs no catalogue.
    ///
    /// # Errors
    /// `INVALID_REQUEST` with the first thing that is wrong.
    pub fn parse(wire: v1::ToolsetDefinition) -> Result<Self, Error> {
        let mode = match v1::ToolsetMode::try_from(wire.mode) {
            Ok(v1::ToolsetMode::Unspecified | v1::ToolsetMode::List) => Mode::List,
            Ok(v1::ToolsetMode::Search) => Mode::Search,
            Err(_) => return Err(Error::invalid("a toolset's mode is list or search")),
        };
        let definition = Self {
            description: wire.description,
            servers: wire.servers.into_iter().collect(),
            tags: wire.tags.into_iter().collect(),
            tools: wire.tools.into(),
            exclude: wire.exclude.into(),
            exclude_tags: wire.exclude_tags.into_iter().collect(),
            strip_prefixes: wire.strip_prefixes,
            names: wire.names.into_iter().collect(),
            descriptions: wire.descriptions.into_iter().collect(),
            mode,
        };
        definition.check_size()?;
        definition.check_choice()?;
        definition.check_names()?;
        definition.check_descriptions()?;
        Ok(definition)
    }

    /// Returns it as it travels, with its lists sorted.
    #[must_use]
    pub fn to_wire(&self) -> v1::ToolsetDefinition {
        let own = self.clone();
        let mode = match own.mode {
            Mode::List => v1::ToolsetMode::List,
            Mode::Search => v1::ToolsetMode::Search,
        };
        v1::ToolsetDefinition {
            description: own.description,
            servers: own.servers.into_iter().collect(),
            tags: own.tags.into_iter().collect(),
            tools: own.tools.into(),
            exclude: own.exclude.into(),
            exclude_tags: own.exclude_tags.into_iter().collect(),
            strip_prefixes: own.strip_prefixes,
            names: own.names.into_iter().collect(),
            descriptions: own.descriptions.into_iter().collect(),
            mode: mode.into(),
        }
    }

    /// Returns the SHA-256 of its canonical JSON (RFC 8785), in hexadecimal.
    #[must_use]
    pub fn digest(&self) -> String {
        HEXLOWER.encode(&Sha256::digest(self.canonical()))
    }

    /// Returns whether its servers, tags or tools choose a contract of this server.
    pub(crate) fn chooses(&self, server: Option<&str>, contract: &Contract) -> bool {
        self.chooses_named(server, contract.name(), contract.tags())
    }

    pub(crate) fn chooses_named(&self, server: Option<&str>, name: &str, tags: &[String]) -> bool {
        server.is_some_and(|server| self.servers.contains(server))
            || self.tools.has(name)
            || tags.iter().any(|tag| self.tags.contains(tag))
    }

    pub(crate) fn excludes(&self, contract: &Contract) -> bool {
        self.exclude.has(contract.name()) || contract.tags().iter().any(|tag| self.exclude_tags.contains(tag))
    }

    fn canonical(&self) -> Vec<u8> {
        serde_jcs::to_vec(self).expect("strings, and maps with text keys, serialise")
    }

    fn check_size(&self) -> Result<(), Error> {
        let lists =
            [&self.servers, &self.tags, &self.exclude_tags, &self.tools.prefixes, &self.exclude.prefixes];
        if lists.iter().any(|list| list.len() > MAX_COMPARED) {
            let problem = format!("a list of a toolset has at most {MAX_COMPARED} servers, tags or patterns");
            return Err(Error::invalid(problem).remedy("give the contracts a common tag, and choose that"));
        }
        if self.canonical().len() > MAX_BYTES {
            return Err(Error::invalid("a toolset's definition is longer than 256 KiB").remedy(
                "choose servers, tags or patterns instead of single tools, or write shorter descriptions",
            ));
        }
        Ok(())
    }

    fn check_choice(&self) -> Result<(), Error> {
        if self.servers.is_empty() && self.tags.is_empty() && self.tools.is_empty() {
            return Err(Error::invalid("the toolset chooses nothing").remedy("name servers, tags or tools"));
        }
        if self.strip_prefixes && self.servers.is_empty() {
            return Err(Error::invalid("strip_prefixes applies to a toolset's servers, and it names none")
                .remedy("name the servers, or give single tools their short names"));
        }
        for server in &self.servers {
            aesp_servers::check_name(server)?;
        }
        if self
            .tags
            .iter()
            .chain(&self.exclude_tags)
            .any(|tag| tag.is_empty() || tag.contains(is_unprintable))
        {
            return Err(Error::invalid("a tag is printable text, and not empty"));
        }
        for selection in [&self.tools, &self.exclude] {
            let prefixes = selection.prefixes.iter().filter(|prefix| !prefix.is_empty());
            selection.names.iter().chain(prefixes).try_for_each(|name| check_contract_name(name))?;
        }
        Ok(())
    }

    fn check_names(&self) -> Result<(), Error> {
        let mut taken = BTreeMap::new();
        for (contract, short) in &self.names {
            check_contract_name(contract)?;
            if !is_tool_name(short) {
                return Err(Error::invalid(format!(
                    "the short name of {contract} must be a letter or underscore, then at most 63 letters, digits, underscores or hyphens"
                )));
            }
            if let Some(other) = taken.insert(short, contract) {
                return Err(Error::invalid(format!("{other} and {contract} would both be named {short}"))
                    .remedy("give one of them another name"));
            }
            // A model reads a name's words as it reads a description.
            check_text(&format!("the short name of {contract}"), &short.replace(['_', '-'], " "))?;
        }
        Ok(())
    }

    fn check_descriptions(&self) -> Result<(), Error> {
        check_text("the toolset's description", &self.description)?;
        for (contract, description) in &self.descriptions {
            check_contract_name(contract)?;
            check_text(&format!("the description of {contract}"), description)?;
        }
        Ok(())
    }
}

fn check_contract_name(name: &str) -> Result<(), Error> {
    if is_tool_name(name) {
        return Ok(());
    }
    let name: String = name.chars().take(MAX_NAME_BYTES + 1).collect();
    Err(Error::invalid(format!("{name:?} is not the name of a contract"))
        .remedy("use the names that aesp tool list shows; in tools and exclude, a `*` may end one"))
}

/// Refuses what would fail a contract's security tests, and credentials. The error doesn't quote the text.
fn check_text(what: &str, text: &str) -> Result<(), Error> {
    if text.len() > MAX_DESCRIPTION_BYTES {
        return Err(Error::invalid(format!("{what} is longer than 16 KiB")));
    }
    let screened = screen(text, false);
    let findings = [screened.certain, screened.suspected].concat();
    if findings.is_empty() {
        return Ok(());
    }
    Err(Error::invalid(format!("{what} {}", findings.join(" and "))).remedy("say only what the tool does"))
}
