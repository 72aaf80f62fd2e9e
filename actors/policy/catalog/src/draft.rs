//! Validates an administrator's draft and builds a [`Contract`] from it.

use std::collections::{BTreeSet, HashSet};

use aesp_proto::{TenantId, v1};
use semver::Version;
use serde_json::Value;

use crate::{
    Classification, Contract, Effects, Error, Risk, Traits,
    contract::{Content, PURPOSE_TAG, SUBJECT_TAG, UNITS_TAG},
    document,
    schema::{MAX_SCHEMA_BYTES, Schema},
    visible,
};

/// The longest time that a call may take.
const MAX_TIMEOUT_MS: u32 = 600_000;
const MAX_DESCRIPTION_BYTES: usize = 128 * 1024;
const MAX_LISTED: usize = 50;
/// Canonical JSON, and so the digest, is exact up to 2^53 only.
const MAX_COST_MICROS: u64 = 1_000_000_000_000_000;

impl Contract {
    /// Checks a draft. `offered_to` are the tenants that the draft names, resolved by the caller.
    ///
    /// # Errors
    /// [`Error::InvalidContract`] or [`Error::InvalidSchema`] with the first thing that is wrong.
    pub fn from_draft(draft: &v1::ContractDraft, offered_to: BTreeSet<TenantId>) -> Result<Self, Error> {
        check_name(&draft.name)?;
        if draft.description.len() > MAX_DESCRIPTION_BYTES {
            return invalid("the description is longer than 128 KiB");
        }
        if !(1..=MAX_TIMEOUT_MS).contains(&draft.timeout_ms) {
            return invalid("timeout_ms is from 1 to 600000");
        }
        if draft.cost_micros.is_some_and(|cost| cost > MAX_COST_MICROS) {
            return invalid("cost_micros is at most 10^15");
        }
        if offered_to.len() > 1000 {
            return invalid("a contract is offered to at most 1000 tenants");
        }
        let parameters = read_schema("parameters", &draft.parameters_json)?;
        if parameters.get("type").and_then(Value::as_str) != Some("object") {
            return Err(Error::InvalidSchema {
                which: "parameters",
                reason: "its type must be \"object\"".into(),
            });
        }
        let result = if draft.return_type_json.is_empty() {
            Value::Bool(true)
        } else {
            read_schema("result", &draft.return_type_json)?
        };
        let chunk = match (draft.supports_streaming, draft.chunk_schema_json.is_empty()) {
            (true, false) => Some(read_schema("chunk", &draft.chunk_schema_json)?),
            (false, true) => None,
            (true, true) => return invalid("a contract that supports streaming has a chunk schema"),
            (false, false) => return invalid("a contract with a chunk schema supports streaming"),
        };
        let effects = effects(draft)?;
        check_tags(&draft.tags, &parameters)?;
        Ok(Self::new(Content {
            name: draft.name.clone(),
            version: version(&draft.version)?,
            description: draft.description.clone(),
            result,
            chunk,
            effects,
            risk: risk(draft)?,
            timeout_ms: draft.timeout_ms,
            classification: classification(&draft.security_classification)?,
            required_roles: listed("required_roles", &draft.required_roles)?,
            tags: draft.tags.clone(),
            offered_to,
            policy_visible: visible::read(&draft.policy_visible, &parameters)
                .map_err(Error::InvalidContract)?,
            traits: Traits::parse(draft.traits.as_ref(), &parameters, effects)?,
            cost_micros: draft.cost_micros,
            parameters,
        }))
    }

    /// Checks a tool that a Runtime registers itself, in DEVELOPMENT mode. The contract says so wherever it appears, and is never
    /// stored in a catalogue. Unless it lists visible arguments, it shows the default ones.
    ///
    /// # Errors
    /// As [`from_draft`](Self::from_draft); it can't be offered to anybody either.
    pub fn development(draft: &v1::ContractDraft) -> Result<Self, Error> {
        if !draft.offered_to.is_empty() {
            return invalid("a development contract is for the Runtime's own tenant and can't be offered");
        }
        let mut draft = draft.clone();
        if draft.policy_visible.is_empty() {
            draft.policy_visible.push(visible::default_visible());
        }
        Self::from_draft(&draft, BTreeSet::new()).map(Self::for_development)
    }
}

fn invalid<T>(what: impl Into<String>) -> Result<T, Error> {
    Err(Error::InvalidContract(what.into()))
}

/// Checks the name of a tool.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    if aesp_policy::is_tool_name(name) {
        return Ok(());
    }
    invalid("a name is a letter or underscore, then at most 63 letters, digits, underscores or hyphens")
}

/// Checks a contract's tags, also against its parameters.
pub(crate) fn check_tags(tags: &[String], parameters: &Value) -> Result<(), Error> {
    check_subject(tags, parameters)?;
    check_units(tags)?;
    crate::exposure::check_tags(tags)?;
    listed("tags", tags).map(drop)
}

fn check_units(tags: &[String]) -> Result<(), Error> {
    let mut units = BTreeSet::new();
    for cap in tags.iter().filter_map(|tag| tag.strip_prefix(UNITS_TAG)) {
        let is_valid = cap.split_once('=').is_some_and(|(unit, most)| {
            !["", "call", "second"].contains(&unit)
                && unit.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'))
                && most.parse().is_ok_and(|most: u64| most <= MAX_COST_MICROS)
                && units.insert(unit)
        });
        if !is_valid {
            return invalid(format!(
                "max-units:{cap}: give each reported unit once, in lower case, with at most 10^15, as in max-units:token=4000"
            ));
        }
    }
    Ok(())
}

/// Refuses tags about data subjects under which no call could succeed.
fn check_subject(tags: &[String], parameters: &Value) -> Result<(), Error> {
    let with = |prefix| tags.iter().filter_map(move |tag| tag.strip_prefix(prefix));
    if with(PURPOSE_TAG).next().is_some() && with(SUBJECT_TAG).next().is_none() {
        return invalid(
            "a contract with a data-purpose tag names its subject too, as in data-subject:/customer_id",
        );
    }
    if let Some(Err(error)) = with(PURPOSE_TAG).map(aesp_privacy::purpose).find(Result::is_err) {
        return invalid(format!("data-purpose: {}", error.message()));
    }
    let is_argument = |pointer: &str| {
        let first = pointer.strip_prefix('/').and_then(|rest| rest.split('/').next());
        // Without `properties`, the arguments are declared behind a reference, or not at all.
        first.is_some_and(|name| {
            parameters.get("properties").is_none_or(|all| all.pointer(&format!("/{name}")).is_some())
        })
    };
    match with(SUBJECT_TAG).find(|pointer| !is_argument(pointer)) {
        Some(pointer) => invalid(format!(
            "data-subject:{pointer} is not the JSON pointer of an argument, such as /customer_id"
        )),
        None => Ok(()),
    }
}

fn version(text: &str) -> Result<Version, Error> {
    let parsed = if text.len() <= 64 { Version::parse(text).ok() } else { None };
    parsed.ok_or_else(|| {
        Error::InvalidContract("version is a semantic version of at most 64 characters, such as 1.0.0".into())
    })
}

fn read_schema(which: &'static str, json: &[u8]) -> Result<Value, Error> {
    let refused = |reason| Error::InvalidSchema { which, reason };
    let value = document::parse(json, MAX_SCHEMA_BYTES).map_err(refused)?;
    Schema::new(&value).map_err(refused)?;
    Ok(value)
}

fn effects(draft: &v1::ContractDraft) -> Result<Effects, Error> {
    match v1::Effects::try_from(draft.effects) {
        Ok(v1::Effects::ReadOnly) => Ok(Effects::ReadOnly),
        Ok(v1::Effects::Idempotent) => Ok(Effects::Idempotent),
        Ok(v1::Effects::NonIdempotent) => Ok(Effects::NonIdempotent),
        Ok(v1::Effects::Unspecified) | Err(_) => {
            invalid("effects is READ_ONLY, IDEMPOTENT or NON_IDEMPOTENT")
        }
    }
}

fn risk(draft: &v1::ContractDraft) -> Result<Risk, Error> {
    match v1::Risk::try_from(draft.risk) {
        Ok(v1::Risk::Low) => Ok(Risk::Low),
        Ok(v1::Risk::Medium) => Ok(Risk::Medium),
        Ok(v1::Risk::High) => Ok(Risk::High),
        Ok(v1::Risk::Unspecified) | Err(_) => invalid("risk is LOW, MEDIUM or HIGH"),
    }
}

fn classification(text: &str) -> Result<Classification, Error> {
    let all = [
        Classification::Public,
        Classification::Internal,
        Classification::Confidential,
        Classification::Restricted,
    ];
    let found =
        all.into_iter().find(|classification| aesp_proto::choice::matches(text, classification.as_str()));
    found.ok_or_else(|| {
        Error::InvalidContract(
            "security_classification is PUBLIC, INTERNAL, CONFIDENTIAL or RESTRICTED".into(),
        )
    })
}

fn listed(what: &str, texts: &[String]) -> Result<Vec<String>, Error> {
    let wellformed = |text: &String| (1..=64).contains(&text.len()) && !text.chars().any(char::is_control);
    let distinct: HashSet<_> = texts.iter().collect();
    if texts.len() > MAX_LISTED || distinct.len() != texts.len() || !texts.iter().all(wellformed) {
        return invalid(format!("{what} are at most {MAX_LISTED} different texts of 1 to 64 bytes"));
    }
    Ok(texts.to_vec())
}
