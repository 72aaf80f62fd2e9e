//! Makes the question that a policy's test describes.

use aesp_proto::{PrincipalId, SessionId, Timestamp};
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use toml::Value;

use super::{Case, EPOCH, TENANT, internal};
use crate::{
    Act, CallName, Data, Error, Found, Full, History, OwnedResource, PolicyArguments, PolicyValue, Question,
    Tool, risk_score,
    schema::{Target, vocabulary},
    threat_flags,
};

impl Case {
    fn history(&self, now: Timestamp) -> Result<History, Full> {
        let mut earlier: Vec<_> = self.history.iter().collect();
        earlier.sort_by_key(|earlier| std::cmp::Reverse(earlier.seconds_ago));
        let calls = earlier.into_iter().flat_map(|earlier| (0..earlier.times).map(move |_| earlier));
        calls.enumerate().try_fold(History::default(), |history, (number, earlier)| {
            let act = Act {
                name: CallName::new(&number.to_string(), &[0; 32]),
                tool: earlier.tool.clone(),
                classification: earlier.classification.clone(),
                tags: earlier.tags.clone(),
            };
            let history = history.with(&act, Timestamp(now.0 - i64::from(earlier.seconds_ago) * 1_000))?;
            let read = Found { labels: earlier.labels.clone(), classification: None };
            Ok(history.having_read(&read).unwrap_or(history))
        })
    }

    pub(super) fn question(&self, number: u32) -> Result<Question, Error> {
        let wrong = |why: String| Error::Invalid(format!("test {:?}: {why}", self.name));
        let Some((_, action)) = vocabulary().action(&self.action) else {
            return Err(wrong(format!("there is no action {:?}", self.action)));
        };
        let mut id = [2; 16];
        id[..4].copy_from_slice(&number.to_be_bytes());
        let principal = PrincipalId::from_bytes(id);
        let now = match &self.now {
            None => EPOCH,
            Some(text) => {
                let at = OffsetDateTime::parse(text, &Rfc3339)
                    .map_err(|_| wrong("now is written as 2026-01-31T09:00:00Z".into()))?;
                Timestamp(i64::try_from(at.unix_timestamp_nanos() / 1_000_000).unwrap_or_default())
            }
        };
        let resource = match action.target {
            Target::Tenant => OwnedResource::Tenant(TENANT),
            Target::Data => OwnedResource::Data(
                TENANT,
                Data {
                    classification: self.classification.clone().unwrap_or_else(internal),
                    ..self.data.clone()
                },
            ),
            Target::Session => {
                let owner = if self.own_session { principal } else { PrincipalId::from_bytes([3; 16]) };
                OwnedResource::Session { id: SessionId::from_bytes([4; 16]), owner, tenant: TENANT }
            }
            Target::Tool => OwnedResource::Tool(Tool {
                tenant: TENANT,
                name: self.tool.clone(),
                version: self.version.as_deref().unwrap_or("1.0.0").to_owned(),
                effects: self.effects.as_deref().unwrap_or("READ_ONLY").to_owned(),
                risk: self.risk.as_deref().unwrap_or("LOW").to_owned(),
                classification: self.classification.clone().unwrap_or_else(internal),
                tags: self.tags.clone(),
                required_roles: Vec::new(),
                development: false,
            }),
        };
        let arguments = self.arguments.iter().map(|(path, value)| Some((path.clone(), argument(value)?)));
        let arguments: Option<PolicyArguments> = arguments.collect();
        let arguments = arguments.ok_or_else(|| {
            wrong("an argument is a text, a number, true or false, or a list of texts".into())
        })?;
        let flags = threat_flags(self.threat_flags.iter().map(String::as_str)).map_err(wrong)?;
        if !flags.is_empty() && action.target != Target::Tool {
            return Err(wrong("threat_flags go with an action on a tool".into()));
        }
        let score = risk_score(self.risk_score).ok_or_else(|| wrong("risk_score is from 0 to 100".into()))?;
        Ok(Question {
            principal,
            principal_kind: self.principal_kind.clone(),
            tenant: TENANT,
            on_behalf_of: None,
            action: self.action.clone(),
            resource,
            now,
            source_ip: self.source_ip,
            session: Some(SessionId::from_bytes([4; 16])),
            toolset: self.toolset.clone(),
            depth: self.depth,
            arguments: Some(arguments),
            history: Some(self.history(now).map_err(|full| wrong(full.to_string()))?),
            found: Found { labels: self.labels.clone(), classification: self.data_classification.clone() },
            threat_flags: flags,
            risk_score: score,
            authentication: None,
        })
    }
}

/// Reads an argument; one with a point is a decimal.
fn argument(value: &Value) -> Option<PolicyValue> {
    Some(match value {
        Value::String(text) => PolicyValue::String(text.clone()),
        Value::Integer(number) => PolicyValue::Long(*number),
        Value::Boolean(truth) => PolicyValue::Bool(*truth),
        Value::Float(number) => PolicyValue::Decimal((number * 10_000.0).round() as i64),
        Value::Array(items) => {
            let texts = items.iter().map(|item| item.as_str().map(str::to_owned));
            PolicyValue::Set(texts.collect::<Option<_>>()?)
        }
        Value::Datetime(_) | Value::Table(_) => return None,
    })
}
