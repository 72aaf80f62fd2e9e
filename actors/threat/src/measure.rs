//! The actions that contain a threat, and the risk scores. One row holds a tenant's, and its view has them for every decision.

use std::{collections::BTreeMap, net::IpAddr, time::Duration};

use aesp_proto::{
    ContainmentId, Error, ErrorCode, IncidentId, PrincipalId, SessionId, TenantId, Timestamp, v1,
};
use aesp_storage::{Kind, Row, Transaction};
use ipnet::IpNet;
use serde::{Deserialize, Serialize};

pub(crate) const LONGEST: Duration = Duration::from_secs(30 * 86_400);
/// A finding fades from a risk score within this time.
const FADES: Duration = Duration::from_secs(86_400);
/// The same finding doesn't renew a score sooner, since every change reloads the view.
const RENEWS: Duration = Duration::from_secs(600);
const MAX_RISKS: usize = 1_000;

/// What can be done about a threat.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "snake_case")]
pub enum Action {
    /// Refuses everything in a session.
    EndSession,
    /// Makes a principal log in again.
    RevokeTokens,
    /// Refuses everything of a principal.
    Suspend,
    /// Limits a principal's calls.
    Throttle,
    /// Holds each of a principal's calls.
    RequireApproval,
    /// Refuses the calls of a tool.
    QuarantineTool,
    /// Gives a Runtime none of the tenant's calls.
    QuarantineRuntime,
    /// Refuses everything from an address or network.
    BlockAddress,
    /// Keeps the content of a principal's calls in the audit log.
    Capture,
    /// Keeps a principal's events from retention and erasure.
    LegalHold,
    /// Notifies a receiver.
    Webhook,
    /// Names an [`Allowance`](crate::Allowance) where actions are listed and undone. Nobody can order it.
    #[serde(skip_deserializing)]
    AllowTarget,
}
aesp_proto::any_case!(Action);

impl Action {
    /// Reads its name, with `-` or `_`.
    ///
    /// # Errors
    /// `INVALID_REQUEST`, with the names.
    pub fn parse(name: &str) -> Result<Self, Error> {
        serde_json::from_value(name.into()).map_err(|error| Error::invalid(format!("action: {error}")))
    }

    /// Returns its name in settings and records.
    #[must_use]
    pub fn name(self) -> String {
        serde_json::json!(self).as_str().unwrap_or_default().to_owned()
    }

    /// Returns whether its target is a principal.
    #[must_use]
    pub fn is_of_principal(self) -> bool {
        matches!(
            self,
            Self::RevokeTokens
                | Self::Suspend
                | Self::Throttle
                | Self::RequireApproval
                | Self::Capture
                | Self::LegalHold
        )
    }

    /// Returns the label of an alert that a playbook takes as its target. A webhook needs none.
    pub(crate) fn target_label(self) -> Option<&'static str> {
        match self {
            Self::Webhook => None,
            Self::BlockAddress => Some("source_ip"),
            Self::QuarantineRuntime => Some("runtime"),
            Self::EndSession => Some("session"),
            Self::QuarantineTool => Some("tool"),
            _ => Some("principal"),
        }
    }

    pub(crate) fn expires(self) -> bool {
        !matches!(self, Self::RevokeTokens | Self::LegalHold | Self::Webhook)
    }

    pub(crate) fn check(self, lasts: Option<Duration>, calls_per_minute: u32) -> Result<(), String> {
        if (self == Self::Throttle) != (calls_per_minute > 0) {
            return Err("throttle needs calls_per_minute above 0, and no other action takes it".into());
        }
        match lasts {
            Some(_) if !self.expires() => Err(format!("{} takes no duration", self.name())),
            Some(lasts) if lasts > LONGEST => Err("an action lasts at most 30d".into()),
            _ => Ok(()),
        }
    }
}

/// An action that was taken.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measure {
    /// Names it.
    pub id: ContainmentId,
    /// What is done.
    pub action: Action,
    /// To what.
    pub target: String,
    /// Since when.
    pub at: Timestamp,
    /// Until when, if it expires.
    pub until: Option<Timestamp>,
    /// On whose timeline it is.
    pub incident: Option<IncidentId>,
    /// A principal's id, or `playbook:NAME`.
    pub by: String,
    /// Of a throttle.
    pub calls_per_minute: u32,
}

impl Measure {
    pub(crate) fn holds(&self, now: Timestamp) -> bool {
        self.until.is_none_or(|until| now < until)
    }

    fn is_like(&self, other: &Self) -> bool {
        self.action == other.action && self.target == other.target
    }

    /// Returns whether `other` would add nothing to it: it does the same, for at least as long and at least as strictly.
    ///
    /// A playbook renews its own action only after half of its time, or one agent's retries would use up its runs.
    pub(crate) fn covers(&self, other: &Self) -> bool {
        let is_repeat = self.by == other.by
            && self.by.starts_with("playbook:")
            && self.calls_per_minute == other.calls_per_minute;
        let needed =
            other.until.map(|until| if is_repeat { other.at.plus(until.since(other.at) / 2) } else { until });
        let lasts = self.until.is_none_or(|until| needed.is_some_and(|needed| needed <= until));
        self.is_like(other) && lasts && self.calls_per_minute <= other.calls_per_minute
    }

    /// Returns it for a response.
    #[must_use]
    pub fn to_wire(&self) -> v1::ResponseAction {
        v1::ResponseAction {
            action_id: self.id.to_string(),
            action: self.action.name(),
            target: self.target.clone(),
            at_ms: self.at.0,
            until_ms: self.until.unwrap_or_default().0,
            incident_id: self.incident.map(|id| id.to_string()).unwrap_or_default(),
            by: self.by.clone(),
            calls_per_minute: self.calls_per_minute,
            dry_run: false,
        }
    }

    fn refusal(&self, what: &str) -> Error {
        let until = self.until.and_then(Timestamp::rfc3339).unwrap_or_default();
        Error::new(
            ErrorCode::SecurityThreatDetected,
            format!("{what} until {until}, in response to a threat"),
        )
        .detail("action_id", self.id)
        .remedy(format!("an administrator can end this: aesp threat undo {}", self.id))
    }
}

/// Reads an address or a network.
pub(crate) fn network(text: &str) -> Option<IpNet> {
    text.parse().ok().or_else(|| Some(text.parse::<IpAddr>().ok()?.to_canonical().into()))
}

/// A principal's findings: the weight and time of the last one of each kind.
type Findings = BTreeMap<String, (u8, Timestamp)>;

/// Each finding takes its share of what is left to 100, and fades evenly.
fn score(findings: &Findings, now: Timestamp) -> u8 {
    let left = findings.values().fold(10_000, |left, (weight, at)| {
        let fresh = FADES.saturating_sub(now.since(*at)).as_secs();
        left - left * u64::from(*weight).min(100) * fresh / (100 * FADES.as_secs())
    });
    u8::try_from((10_050 - left) / 100).unwrap_or(100)
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct Restrictions {
    pub(crate) measures: Vec<Measure>,
    risks: BTreeMap<PrincipalId, Findings>,
}

impl Row for Restrictions {
    const KIND: Kind = Kind::THREAT_RESTRICTIONS;
    type Key = ();
}

impl Restrictions {
    pub(crate) async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, aesp_storage::Error> {
        Ok(tx.get(tenant, &()).await?.unwrap_or_default())
    }

    pub(crate) async fn store(&self, tx: &Transaction, tenant: TenantId) -> Result<(), aesp_storage::Error> {
        tx.put(tenant, &(), self).await?;
        tx.bump_revision(tenant).await.map(drop)
    }

    /// Adds a measure before the shorter ones of its kind, so that a refusal names the one that ends last.
    pub(crate) fn add(&mut self, measure: Measure) {
        let shorter = self.measures.iter().position(|one| one.is_like(&measure) && one.until < measure.until);
        self.measures.insert(shorter.unwrap_or(self.measures.len()), measure);
    }

    /// Adds a finding to a principal's score. Returns whether anything has changed.
    pub(crate) fn raise(&mut self, principal: PrincipalId, finding: &str, weight: u8, at: Timestamp) -> bool {
        let findings = self.risks.entry(principal).or_default();
        if findings.get(finding).is_some_and(|(_, last)| at.since(*last) < RENEWS) {
            return false;
        }
        findings.insert(finding.to_owned(), (weight, at));
        self.risks.retain(|_, findings| score(findings, at) > 0);
        if self.risks.len() > MAX_RISKS
            && let Some((&least, _)) = self.risks.iter().min_by_key(|(_, findings)| score(findings, at))
        {
            self.risks.remove(&least);
        }
        true
    }
}

/// What restricts a tenant's requests, at one revision.
#[derive(Debug, Default)]
pub struct Snapshot {
    own: Restrictions,
    /// The tenant's and the platform's.
    blocked: Vec<(IpNet, Measure)>,
}

/// A request, as far as measures look at it.
#[derive(Debug)]
pub struct Attempt<'a> {
    /// Who asks, and for whom.
    pub principals: [Option<PrincipalId>; 2],
    /// In which session.
    pub session: Option<SessionId>,
    /// From where.
    pub address: Option<IpAddr>,
    /// For what.
    pub action: &'a str,
    /// The tool, if it is a call.
    pub tool: Option<&'a str>,
}

impl Snapshot {
    /// Reads it.
    ///
    /// # Errors
    /// The store's.
    pub async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, aesp_storage::Error> {
        let loaded = (Restrictions::load(tx, tenant), Restrictions::load(tx, TenantId::PLATFORM));
        let (own, platform) = futures::future::try_join(loaded.0, loaded.1).await?;
        let blocks =
            own.measures.iter().chain(&platform.measures).filter(|one| one.action == Action::BlockAddress);
        Ok(Self {
            blocked: blocks.filter_map(|one| Some((network(&one.target)?, one.clone()))).collect(),
            own,
        })
    }

    /// Returns the measures in force.
    pub fn measures(&self, now: Timestamp) -> impl Iterator<Item = &Measure> {
        self.own.measures.iter().filter(move |one| one.holds(now))
    }

    /// Returns the measure of this action on a principal, if one is in force. Of several throttles, that is the strictest.
    #[must_use]
    pub fn on(&self, action: Action, principal: PrincipalId, now: Timestamp) -> Option<&Measure> {
        let all =
            self.measures(now).filter(|one| one.action == action && one.target.parse() == Ok(principal));
        all.min_by_key(|one| one.calls_per_minute)
    }

    /// As [`Snapshot::on`] for each party to a request: who asks, and for whom. No measure comes twice.
    #[must_use]
    pub fn on_parties(
        &self,
        action: Action,
        parties: &[Option<PrincipalId>],
        now: Timestamp,
    ) -> Vec<&Measure> {
        let mut found = Vec::new();
        for measure in parties.iter().flatten().filter_map(|party| self.on(action, *party, now)) {
            if !found.contains(&measure) {
                found.push(measure);
            }
        }
        found
    }

    /// Returns the refusal of a request that a measure forbids.
    #[must_use]
    pub fn refusal(&self, attempt: &Attempt<'_>, now: Timestamp) -> Option<Error> {
        // So that an administrator who shares the address can lift the block.
        let address = if attempt.action.starts_with("incident.") { None } else { attempt.address };
        let is_blocked =
            |network: &IpNet| address.is_some_and(|address| network.contains(&address.to_canonical()));
        if let Some((_, block)) =
            self.blocked.iter().find(|(network, one)| one.holds(now) && is_blocked(network))
        {
            return Some(block.refusal("this address is blocked"));
        }
        self.measures(now).find_map(|one| match one.action {
            Action::Suspend if attempt.principals.contains(&Some(one.target.parse().ok()?)) => {
                Some(one.refusal("the account is suspended"))
            }
            Action::EndSession if attempt.session? == one.target.parse().ok()? => {
                // By this detail the MCP endpoint knows to replace a default session.
                let refusal = one.refusal("the session takes no calls").detail("ended_session", &one.target);
                Some(
                    refusal.remedy(
                        "open a new session; a client without sessions gets one with its next request",
                    ),
                )
            }
            Action::QuarantineTool if attempt.tool? == one.target => {
                Some(one.refusal("the tool is in quarantine"))
            }
            _ => None,
        })
    }

    /// Returns a principal's risk score, 0 to 100.
    #[must_use]
    pub fn risk(&self, principal: PrincipalId, now: Timestamp) -> u8 {
        self.own.risks.get(&principal).map_or(0, |findings| score(findings, now))
    }

    /// Returns the findings that the score comes from.
    #[must_use]
    pub fn reasons(&self, principal: PrincipalId, now: Timestamp) -> Vec<String> {
        let findings = self.own.risks.get(&principal).into_iter().flatten();
        findings.filter(|(_, (_, at))| now.since(*at) < FADES).map(|(finding, _)| finding.clone()).collect()
    }

    /// Returns the principals that have had a finding lately.
    pub fn risky(&self) -> impl Iterator<Item = PrincipalId> {
        self.own.risks.keys().copied()
    }
}

#[cfg(test)]
#[path = "../tests/unit/measure.rs"]
mod tests;
