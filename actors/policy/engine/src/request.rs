use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use aesp_proto::{OverrideId, PrincipalId, SessionId, TenantId, Timestamp};
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};

use crate::{CallArguments, Demand, History, Remote};

/// What the authoriser is asked: may `principal` do `action` to `resource`?
#[derive(Clone, Debug)]
pub struct Request<'a> {
    /// Who asks.
    pub principal: PrincipalId,
    /// `USER`, `SERVICE_ACCOUNT` or `SYSTEM_ACCOUNT`.
    pub principal_kind: &'a str,
    /// The tenant of the principal, whose snapshot decides.
    pub tenant: TenantId,
    /// For a Runtime that calls on behalf of the caller of the dispatch it works on: that caller. See
    /// [`authorize_both`](crate::authorize_both), which asks for both.
    pub on_behalf_of: Option<PrincipalId>,
    /// The action id, as the service descriptors declare it.
    pub action: &'a str,
    /// What it is done to.
    pub resource: Resource<'a>,
    /// The circumstances.
    pub context: Context<'a>,
}

/// What an action is done to. The published schema says which actions apply to which kind.
#[derive(Clone, Debug, Hash)]
pub enum Resource<'a> {
    /// A tenant: every operation that is not about a session or a tool.
    Tenant(TenantId),
    /// A session.
    Session {
        /// Its id.
        id: SessionId,
        /// The principal that it is bound to.
        owner: PrincipalId,
        /// The tenant that it is bound to.
        tenant: TenantId,
    },
    /// A tool, as its contract describes it, in the tenant of the call.
    Tool {
        /// The tenant of the call.
        tenant: TenantId,
        /// The contract's name.
        name: &'a str,
        /// The contract's version.
        version: &'a str,
        /// `READ_ONLY`, `IDEMPOTENT` or `NON_IDEMPOTENT`.
        effects: &'a str,
        /// `LOW`, `MEDIUM` or `HIGH`.
        risk: &'a str,
        /// `PUBLIC`, `INTERNAL`, `CONFIDENTIAL` or `RESTRICTED`.
        classification: &'a str,
        /// The contract's tags.
        tags: &'a [String],
        /// Roles of which the principal must have every one.
        required_roles: &'a [String],
        /// Registered by a Runtime itself, for one session.
        development: bool,
    },
    /// Data of a classification.
    Data {
        /// Whose they are.
        tenant: TenantId,
        /// What they are, and what is to become of them.
        data: &'a Data,
    },
}

/// Data as policies see them: what `data.access`, `data.retain` and `data.share` are about.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields, rename_all = "camelCase")]
pub struct Data {
    /// Their label, such as `RESTRICTED`.
    pub classification: String,
    /// How long they are to be kept.
    pub days: Option<u32>,
    /// The tenant that they go to.
    pub to_tenant: Option<String>,
    /// The region that they go to.
    pub region: Option<String>,
    /// The tool that gets them.
    pub tool: Option<String>,
    /// Who gets them.
    pub recipient: Option<String>,
    /// Their type, such as `EMAIL_ADDRESS`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub data_type: Option<String>,
    /// Their labels, such as `pii`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub labels: Option<Vec<String>>,
    /// Where in a call they are: `arguments` or `results`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub direction: Option<String>,
}

/// What the Host found in a call's arguments or results.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
pub struct Found {
    /// Such as `pii`.
    pub labels: BTreeSet<String>,
    /// The data's classification, where it is above the contract's.
    pub classification: Option<String>,
}

impl Request<'_> {
    /// Returns the labels and the classification of a tool call's arguments.
    pub(crate) fn found(&self) -> Option<(Vec<&str>, &str)> {
        let Resource::Tool { classification, .. } = self.resource else { return None };
        let found = self.context.found;
        let labels = found.into_iter().flat_map(|found| &found.labels).map(String::as_str).collect();
        Some((labels, found.and_then(|found| found.classification.as_deref()).unwrap_or(classification)))
    }
}

impl Resource<'_> {
    /// Returns the tenant that the resource lies in.
    #[must_use]
    pub fn tenant(&self) -> TenantId {
        match self {
            Self::Tenant(tenant)
            | Self::Session { tenant, .. }
            | Self::Tool { tenant, .. }
            | Self::Data { tenant, .. } => *tenant,
        }
    }
}

/// The circumstances of a request.
#[derive(Clone, Debug)]
pub struct Context<'a> {
    /// The time: assignments that have ended do not count.
    pub now: Timestamp,
    /// Where the request came from, when that is known.
    pub source_ip: Option<IpAddr>,
    /// The session that it came in.
    pub session: Option<SessionId>,
    /// The toolset that it came through.
    pub toolset: Option<&'a str>,
    /// The [recorded](CallArguments::recorded) arguments; for `tool.invoke` only.
    pub arguments: Option<&'a PolicyArguments>,
    /// All arguments of the call, from which policies get the redacted ones that they read.
    pub call: Option<CallArguments<'a>>,
    /// What the session did before; for `tool.invoke`, and asked for only if [`Snapshot::looks_back`](crate::Snapshot::looks_back). A
    /// condition on what is not known denies.
    pub history: Option<&'a History>,
    /// What is in the arguments; for `tool.invoke` only.
    pub found: Option<&'a Found>,
    /// What the Host knows of the call's cost.
    pub spending: Spending<'a>,
    /// What threat detection has flagged the call for.
    pub threat_flags: &'a [&'static str],
    /// The principal's, 0 to 100.
    pub risk_score: u8,
    /// 0 for an agent's own call, more for calls that a Runtime makes on behalf of one.
    pub depth: u32,
    /// How the principal proved who it is, when an identity provider said so.
    pub authentication: Option<Authentication<'a>>,
    /// What somebody has approved of this very request.
    pub approved: &'a [Demand],
    /// The emergency override that allows this very request, whatever roles and policies say.
    pub emergency: Option<OverrideId>,
    /// What remote decision points say.
    pub remote: Remote<'a>,
}

/// What policies may know of a call's cost.
#[derive(Clone, Copy, Debug, Default, Hash)]
pub struct Spending<'a> {
    /// How the worst of the budgets that apply stands.
    pub budget: Option<&'a str>,
    /// The cost centre that the session's tags name; for `cost.tag` only.
    pub cost_center: Option<&'a str>,
    /// The project, likewise.
    pub project: Option<&'a str>,
}

impl<'a> Spending<'a> {
    /// Returns `context.budget`: the worse of this and the tenant's setting.
    pub(crate) fn budget_or(self, setting: &'a str) -> &'a str {
        match self.budget {
            Some(state @ "EXCEEDED") => state,
            Some(state) if setting == "WITHIN" => state,
            _ => setting,
        }
    }
}

/// How and when a principal proved who it is.
///
/// Source: RFC 8176 (`amr`), RFC 9470 (step-up).
#[derive(Clone, Copy, Debug, Hash)]
pub struct Authentication<'a> {
    /// When.
    pub at: Timestamp,
    /// The class of the authentication.
    pub acr: Option<&'a str>,
    /// The methods: `pwd`, `otp`, `hwk` and the like.
    pub amr: &'a [String],
}

impl Context<'_> {
    /// Returns the circumstances of which only the time is known.
    #[must_use]
    pub fn at(now: Timestamp) -> Self {
        Self {
            now,
            source_ip: None,
            session: None,
            toolset: None,
            arguments: None,
            call: None,
            history: None,
            found: None,
            spending: Spending::default(),
            threat_flags: &[],
            risk_score: 0,
            depth: 0,
            authentication: None,
            approved: &[],
            emergency: None,
            remote: Remote::Unasked,
        }
    }
}

/// The arguments that policies may read, by the JSON pointer that the contract declares.
pub type PolicyArguments = BTreeMap<String, PolicyValue>;

/// A typed argument.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum PolicyValue {
    /// Cedar `String`.
    String(String),
    /// Cedar `Long`.
    Long(i64),
    /// Cedar `Bool`.
    Bool(bool),
    /// Cedar `decimal`, in ten-thousandths.
    Decimal(i64),
    /// Cedar `Set<String>`.
    Set(BTreeSet<String>),
}

impl PolicyValue {
    /// Returns the value as CEL and decision points get it.
    pub(crate) fn to_json(&self) -> Value {
        match self {
            Self::String(text) => json!(text),
            Self::Long(number) => json!(number),
            Self::Bool(truth) => json!(truth),
            Self::Decimal(units) => json!(*units as f64 / 10_000.0),
            Self::Set(texts) => json!(texts),
        }
    }
}
