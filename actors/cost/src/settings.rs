//! A tenant's currency, time zone and shared costs, and its principals' cost centres.

use aesp_proto::{Error, ErrorCode, PrincipalId, TenantId, v1};
use aesp_storage::{Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{
    Zone,
    allocation::{self, Shared},
    closings::Closings,
    ledger::Ledger,
    money,
};

/// The entries of a session's metadata that name its cost centre and its project.
pub const TAGS: [&str; 2] = ["aesp.cost_center", "aesp.project"];
pub(crate) const LABEL_CHARS: usize = 128;

/// What holds for all of a tenant's costs.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Settings {
    currency: Option<String>,
    pub(crate) zone: Zone,
    pub(crate) shared: Shared,
}

impl Row for Settings {
    const KIND: Kind = Kind::COST_SETTINGS;
    const TRACKED: bool = true;
    type Key = ();
}

/// A principal's cost centre and project.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Assignment(pub(crate) [String; 2]);

impl Row for Assignment {
    const KIND: Kind = Kind::COST_ASSIGNMENT;
    const TRACKED: bool = true;
    type Key = PrincipalId;
}

impl Assignment {
    pub(crate) fn to_wire(&self, principal: PrincipalId) -> v1::CostAssignment {
        let [cost_center, project] = self.0.clone();
        v1::CostAssignment { principal_id: principal.to_string(), cost_center, project }
    }
}

impl Settings {
    pub(crate) async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        Ok(tx.get(tenant, &()).await?.unwrap_or_default())
    }

    /// Returns the ISO 4217 code.
    #[must_use]
    pub fn currency(&self) -> &str {
        self.currency.as_deref().unwrap_or("USD")
    }

    /// Refuses a currency that is given and is not the tenant's.
    pub(crate) fn check_currency(&self, given: &str) -> Result<(), Error> {
        if given.is_empty() || money::currency(given)? == self.currency() {
            return Ok(());
        }
        Err(Error::invalid(format!(
            "the tenant's currency is {}, and the Host converts none",
            self.currency()
        ))
        .remedy("give the amount in that currency, or choose the currency first: aesp cost settings --help"))
    }

    /// Returns the settings as the wire has them.
    #[must_use]
    pub fn to_wire(&self) -> v1::CostSettings {
        let rule = |(cost_center, weights): (&String, &allocation::Weights)| v1::SharedCost {
            cost_center: cost_center.clone(),
            weights: weights.clone().into_iter().collect(),
        };
        v1::CostSettings {
            currency: self.currency().to_owned(),
            time_zone: self.zone.name().to_owned(),
            shared: self.shared.iter().map(rule).collect(),
        }
    }
}

/// Checks the name of a cost centre, a project or a resource.
///
/// # Errors
/// `INVALID_REQUEST` if it is too long or has control characters.
pub fn label(what: &str, text: &str) -> Result<String, Error> {
    if text.trim().chars().count() > LABEL_CHARS || text.trim().contains(char::is_control) {
        return Err(Error::invalid(format!("{what} has at most {LABEL_CHARS} characters, on one line")));
    }
    Ok(text.trim().to_owned())
}

/// Replaces the settings.
///
/// # Errors
/// `STATE_CONFLICT` for a change that would give recorded amounts or closed months another meaning; `INVALID_REQUEST`.
pub async fn set_settings(
    tx: &Transaction,
    tenant: TenantId,
    wanted: &v1::CostSettings,
) -> Result<v1::CostSettings, Error> {
    let mut settings = Settings::load(tx, tenant).await?;
    let has_closed = tx.get::<Closings>(tenant, &()).await?.is_some();
    let fixed = |message: String| {
        Error::new(ErrorCode::StateConflict, message).remedy("keep it, or use another tenant for the new one")
    };
    if !wanted.currency.is_empty() {
        let currency = money::currency(&wanted.currency)?;
        // Whoever tries a few calls first may still choose.
        let is_chosen = has_closed || settings.currency.is_some();
        if is_chosen && currency != settings.currency() && tx.get::<Ledger>(tenant, &()).await?.is_some() {
            return Err(fixed(format!(
                "the currency stays {}: there are charges in it",
                settings.currency()
            )));
        }
        settings.currency = Some(currency);
    }
    if !wanted.time_zone.is_empty() {
        let zone = Zone::named(&wanted.time_zone)?;
        if has_closed && zone.name() != settings.zone.name() {
            return Err(fixed(format!(
                "the time zone stays {}: months were closed in it",
                settings.zone.name()
            )));
        }
        settings.zone = zone;
    }
    settings.shared = allocation::read(&wanted.shared)?;
    tx.put(tenant, &(), &settings).await?;
    tx.bump_revision(tenant).await?;
    Ok(settings.to_wire())
}

/// Sets a principal's cost centre and project, or removes them if both are empty.
///
/// # Errors
/// `INVALID_REQUEST`; the store's.
pub async fn assign(
    tx: &Transaction,
    tenant: TenantId,
    principal: PrincipalId,
    wanted: &v1::CostAssignment,
) -> Result<v1::CostAssignment, Error> {
    let cost_center = label("cost_center", &wanted.cost_center)?;
    let project = label("project", &wanted.project)?;
    if cost_center.is_empty() && project.is_empty() {
        tx.delete::<Assignment>(tenant, &principal).await?;
    } else {
        tx.put(tenant, &principal, &Assignment([cost_center.clone(), project.clone()])).await?;
    }
    tx.bump_revision(tenant).await?;
    Ok(v1::CostAssignment { principal_id: principal.to_string(), cost_center, project })
}
