//! Frameworks: the built-in files, and those that operators add.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::LazyLock,
};

use aesp_proto::{Error, ErrorCode, TenantId, v1};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::Value;

use crate::{check::Check, oscal};

const MAX_BYTES: usize = 256 << 10;
const MAX_CONTROLS: usize = 1_500;
const MAX_FRAMEWORKS: usize = 16;
const FILES: [&str; 9] = [
    include_str!("../data/frameworks/soc2.toml"),
    include_str!("../data/frameworks/iso-27001.toml"),
    include_str!("../data/frameworks/gdpr.toml"),
    include_str!("../data/frameworks/hipaa.toml"),
    include_str!("../data/frameworks/pci-dss.toml"),
    include_str!("../data/frameworks/nist-800-53.toml"),
    include_str!("../data/frameworks/fedramp-20x.toml"),
    include_str!("../data/frameworks/eu-ai-act.toml"),
    include_str!("../data/frameworks/iso-42001.toml"),
];

pub(crate) static BUILT_IN: LazyLock<Vec<Framework>> = LazyLock::new(|| {
    FILES.iter().map(|text| Framework::read(text).expect("a test reads the frameworks")).collect()
});

/// The controls of a standard or law, and the checks that bear on each.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Framework {
    /// What commands call it.
    pub id: String,
    pub(crate) name: String,
    #[serde(default)]
    aliases: Vec<String>,
    #[serde(default)]
    pub(crate) source: String,
    /// Its OSCAL catalogue or profile.
    pub(crate) catalog: Option<String>,
    /// Whether its report has a record of processing.
    #[serde(default)]
    pub(crate) processing: bool,
    /// The limits that it states, by check. Release 0.2.0 reads a row only without them.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty", deserialize_with = "texts")]
    pub(crate) limits: BTreeMap<String, String>,
    pub(crate) controls: Vec<Control>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Control {
    pub(crate) id: String,
    pub(crate) title: String,
    pub(crate) responsibility: String,
    #[serde(default)]
    pub(crate) checks: Vec<String>,
    #[serde(default)]
    pub(crate) note: String,
}

impl Row for Framework {
    const KIND: Kind = Kind::COMPLIANCE_FRAMEWORK;
    type Key = Blind;
}

/// Reads a table whose numbers may be written without quotes.
fn texts<'de, D: Deserializer<'de>>(table: D) -> Result<BTreeMap<String, String>, D::Error> {
    let values = BTreeMap::<String, Value>::deserialize(table)?;
    let text = |value: Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    Ok(values.into_iter().map(|(name, value)| (name, text(value))).collect())
}

/// Removes differences of spelling, so that `SOC 2` is `soc2`.
fn plain(name: &str) -> String {
    name.chars().filter(char::is_ascii_alphanumeric).collect::<String>().to_ascii_lowercase()
}

impl Framework {
    /// Reads a framework's file.
    ///
    /// # Errors
    /// `INVALID_REQUEST` with the cause.
    pub fn read(text: &str) -> Result<Self, Error> {
        if text.len() > MAX_BYTES {
            return Err(Error::invalid("a framework's file has at most 256 KiB"));
        }
        let mut framework: Self = toml::from_str(text.trim_start_matches('\u{feff}'))
            .map_err(|error| Error::invalid(format!("it is no framework: {:.500}", error.to_string())))?;
        let is_allowed = |letter: char| letter.is_ascii_alphanumeric() || "-_.".contains(letter);
        if plain(&framework.id).is_empty() || framework.id.len() > 63 || !framework.id.chars().all(is_allowed)
        {
            return Err(Error::invalid(
                "a framework's id has 1 to 63 letters, digits, hyphens, underscores or dots",
            ));
        }
        if framework.name.trim().is_empty() || !(1..=MAX_CONTROLS).contains(&framework.controls.len()) {
            return Err(Error::invalid(format!("a framework has a name, and 1 to {MAX_CONTROLS} controls")));
        }
        let mut ids = BTreeSet::new();
        for control in &mut framework.controls {
            let named = format!("{:.80}", control.id);
            let invalid = |why: &str| Error::invalid(format!("control {named:?}: {why}"));
            if control.id.trim().is_empty() || !ids.insert(oscal::control_id(&control.id)) {
                return Err(invalid("its id is empty, or differs from another only in case or punctuation"));
            }
            control.responsibility = control.responsibility.trim().to_ascii_lowercase();
            match control.responsibility.as_str() {
                "operator" if !control.checks.is_empty() => {
                    return Err(invalid("with checks it is shared, not the operator's"));
                }
                "product" | "shared" | "operator" => {}
                _ => return Err(invalid("responsibility is product, shared or operator")),
            }
            for check in &mut control.checks {
                *check = Check::find(check).map_err(|error| invalid(error.message()))?.id.clone();
            }
        }
        framework.limits = framework.checked_limits()?;
        Ok(framework)
    }

    /// Returns the limits in the spelling in which they are stored.
    fn checked_limits(&self) -> Result<BTreeMap<String, String>, Error> {
        let invalid = |why: &str| Error::invalid(format!("limits: {why}"));
        let mut limits = BTreeMap::new();
        for (id, text) in &self.limits {
            let check = Check::find(id).map_err(|error| invalid(error.message()))?;
            let limit = check.read(text).map_err(|error| invalid(error.message()))?;
            let id = &check.id;
            if !self.uses(id) {
                return Err(invalid(&format!("no control has the check {id}")));
            }
            if let Some(key) = &check.setting
                && !check.accepts(&check.of_setting(&check.wanted(limit)), limit)
            {
                return Err(invalid(&format!("no value of {key} is within {}", check.show(limit))));
            }
            if limits.insert(id.clone(), check.show(limit)).is_some() {
                return Err(invalid(&format!("{id} is named twice")));
            }
        }
        Ok(limits)
    }

    /// Returns the limit that it states for a check.
    pub(crate) fn limit(&self, check: &Check) -> Option<u64> {
        check.read(self.limits.get(&check.id)?).ok()
    }

    fn is_called(&self, name: &str) -> bool {
        self.aliases.iter().chain([&self.id]).any(|own| plain(own) == plain(name))
    }

    pub(crate) fn uses(&self, check: &str) -> bool {
        self.controls.iter().any(|control| control.checks.iter().any(|own| own == check))
    }

    /// Returns its line in a list. `owner` has added it, if anybody has.
    #[must_use]
    pub fn to_wire(&self, owner: Option<TenantId>) -> v1::ComplianceFramework {
        let origin =
            owner.map_or("built-in", |owner| if owner == TenantId::PLATFORM { "platform" } else { "tenant" });
        let controls = self.controls.len().try_into().unwrap_or(u32::MAX);
        v1::ComplianceFramework {
            id: self.id.clone(),
            name: self.name.clone(),
            controls,
            origin: origin.into(),
            toml: String::new(),
        }
    }

    /// Returns a file that [`Framework::read`] reads as this framework.
    #[must_use]
    pub fn to_toml(&self) -> String {
        toml::to_string(self).expect("strings, lists and tables all have a form in TOML")
    }
}

/// Returns the tenant's own frameworks, the platform's and the built-in ones, each with who has added it.
///
/// # Errors
/// The store's.
pub async fn frameworks(
    tx: &Transaction,
    tenant: TenantId,
) -> Result<Vec<(Option<TenantId>, Framework)>, Error> {
    let mut all = Vec::new();
    for owner in [tenant].into_iter().chain((tenant != TenantId::PLATFORM).then_some(TenantId::PLATFORM)) {
        all.extend(
            tx.scan_all::<Framework>(owner, Vec::new()).await?.into_iter().map(|one| (Some(owner), one)),
        );
    }
    all.extend(BUILT_IN.iter().map(|one| (None, one.clone())));
    Ok(all)
}

/// Finds a framework by its id or an alias.
///
/// # Errors
/// `NOT_FOUND`; the store's.
pub async fn framework(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Framework, Error> {
    let all = frameworks(tx, tenant).await?;
    let ids = Vec::from_iter(all.iter().map(|(_, one)| one.id.as_str())).join(", ");
    all.into_iter().map(|(_, one)| one).find(|one| one.is_called(name)).ok_or_else(|| {
        Error::new(ErrorCode::NotFound, format!("there is no framework {name:.80?}"))
            .remedy(format!("name one of {ids}"))
    })
}

/// Adds a framework, or replaces the tenant's own of that id.
///
/// # Errors
/// `STATE_CONFLICT` if another has one of its names, or there are too many; the store's.
pub async fn put_framework(tx: &Transaction, tenant: TenantId, new: &Framework) -> Result<(), Error> {
    let mut others = frameworks(tx, tenant).await?;
    others.retain(|(owner, one)| *owner != Some(tenant) || plain(&one.id) != plain(&new.id));
    let conflict = |why: String| Err(Error::new(ErrorCode::StateConflict, why));
    let mut names = new.aliases.iter().chain([&new.id]);
    if let Some(name) = names.find(|name| others.iter().any(|(_, one)| one.is_called(name))) {
        return conflict(format!("another framework is called {name:.80}"));
    }
    if others.iter().filter(|(owner, _)| *owner == Some(tenant)).count() >= MAX_FRAMEWORKS {
        return conflict(format!("a tenant adds at most {MAX_FRAMEWORKS} frameworks"));
    }
    Ok(tx.put(tenant, &tx.blind(tenant, Framework::KIND, &plain(&new.id)).await?, new).await?)
}

/// Removes a framework that the tenant has added.
///
/// # Errors
/// `NOT_FOUND`; the store's.
pub async fn delete_framework(tx: &Transaction, tenant: TenantId, id: &str) -> Result<Framework, Error> {
    let key = tx.blind(tenant, Framework::KIND, &plain(id)).await?;
    let found = tx.get::<Framework>(tenant, &key).await?;
    let found = found
        .ok_or_else(|| Error::new(ErrorCode::NotFound, "the tenant has added no framework of this id"))?;
    tx.delete::<Framework>(tenant, &key).await?;
    Ok(found)
}
