//! Builds the `context` record that policies read.

use std::{
    collections::BTreeMap,
    sync::{Arc, LazyLock},
};

use aesp_proto::Timestamp;
use cedar_policy::{EntityUid, RestrictedExpression};
use cedar_policy_core::{
    ast::{Context, Entity, Value},
    evaluator::RestrictedEvaluator,
    extensions::Extensions,
};

use super::{Fault, Lineage, reference, set};
use crate::{
    History, PolicyValue, Request, Snapshot, Window,
    needs::Needs,
    schema::{Target, uid, vocabulary},
};

/// The fields of `context.arguments`, in the order of the vocabulary's holders.
const HOLDERS: [(&str, Needs); 5] = [
    ("strings", Needs::STRINGS),
    ("longs", Needs::LONGS),
    ("booleans", Needs::BOOLEANS),
    ("decimals", Needs::DECIMALS),
    ("sets", Needs::SETS),
];

/// Returns what is needed of the context, and adds the entities that it refers to.
pub(super) fn of(
    snapshot: &Snapshot,
    request: &Request<'_>,
    target: Target,
    needs: Needs,
    slice: &mut Vec<Entity>,
) -> Result<Context, Fault> {
    let given = &request.context;
    let mut fields = BTreeMap::new();
    let mut put = |name: &str, value: Value| drop(fields.insert(name.into(), value));
    put("depth", i64::from(given.depth).into());
    if needs.contains(Needs::NOW) {
        put("now", datetime(given.now)?);
    }
    if needs.contains(Needs::BUDGET) {
        put("budget", given.spending.budget_or(snapshot.budget()).into());
        for (name, tag) in [("costCenter", given.spending.cost_center), ("project", given.spending.project)] {
            tag.into_iter().for_each(|tag| put(name, tag.into()));
        }
    }
    if needs.contains(Needs::THREAT) {
        put("riskScore", i64::from(given.risk_score).into());
        if target == Target::Tool {
            put("threatFlags", set(given.threat_flags));
        }
    }
    if needs.contains(Needs::ENVIRONMENT) {
        put("environment", snapshot.environment().into());
    }
    if let Some(ip) = given.source_ip
        && needs.contains(Needs::SOURCE_IP)
    {
        put("sourceIp", extension(&RestrictedExpression::new_ip(ip.to_string()))?);
    }
    if let Some(session) = given.session
        && needs.contains(Needs::SESSION)
    {
        put("session", session.to_string().into());
    }
    if let Some(toolset) = given.toolset
        && needs.contains(Needs::TOOLSET)
    {
        put("toolset", toolset.into());
    }
    if let Some(origin) = request.on_behalf_of {
        put("onBehalfOf", reference(&vocabulary().principal, &origin.to_string()));
    }
    if let Some(proof) = given.authentication
        && needs.contains(Needs::AUTHENTICATION)
    {
        let always = [("at", datetime(proof.at)?), ("amr", set(proof.amr))];
        let acr = proof.acr.map(|acr| ("acr", acr.into()));
        put("authentication", Value::record(always.into_iter().chain(acr), None));
    }
    if target == Target::Tool && needs.contains(Needs::ARGUMENTS) {
        put("arguments", arguments(request, needs, slice)?);
    }
    if let Some((labels, classification)) = needs.contains(Needs::LABELS).then(|| request.found()).flatten() {
        put("labels", set(labels));
        put("dataClassification", classification.into());
    }
    if target == Target::Tool && needs.contains(Needs::HISTORY) {
        let known = given.history.ok_or("nothing is known of what the session did before")?;
        put("history", history(known, given.now, slice)?);
    }
    Ok(Context::Value(Arc::new(fields)))
}

/// Returns what a condition needs that reads this argument.
pub(crate) fn need_of(argument: &PolicyValue) -> Needs {
    match argument {
        PolicyValue::String(_) => Needs::STRINGS,
        PolicyValue::Long(_) => Needs::LONGS,
        PolicyValue::Bool(_) => Needs::BOOLEANS,
        PolicyValue::Decimal(_) => Needs::DECIMALS,
        PolicyValue::Set(_) => Needs::SETS,
    }
}

/// Returns the record of holders; those that are read and hold something become entities.
fn arguments(request: &Request<'_>, needs: Needs, slice: &mut Vec<Entity>) -> Result<Value, Fault> {
    static RECORD: LazyLock<Value> = LazyLock::new(|| {
        let fields = HOLDERS.iter().zip(&vocabulary().holders);
        Value::record(fields.map(|((field, _), kind)| (*field, reference(kind, ""))), None)
    });
    let holders = HOLDERS.into_iter().zip(&vocabulary().holders);
    for ((_, need), kind) in holders.filter(|((_, need), _)| needs.contains(*need)) {
        let mut tags = Vec::new();
        let given = request.context.arguments.into_iter().flatten();
        for (path, value) in given.filter(|(_, value)| need_of(value) == need) {
            let value = match value {
                PolicyValue::String(text) => text.as_str().into(),
                PolicyValue::Long(number) => (*number).into(),
                PolicyValue::Bool(truth) => (*truth).into(),
                PolicyValue::Decimal(units) => {
                    extension(&RestrictedExpression::new_decimal(decimal(*units)))?
                }
                PolicyValue::Set(texts) => set(texts),
            };
            tags.push((path.as_str(), value));
        }
        if !tags.is_empty() {
            slice.push(holder(uid(kind, ""), tags));
        }
    }
    Ok(RECORD.clone())
}

/// Returns what a session did, with the entities that hold its counts.
fn history(known: &History, now: Timestamp, slice: &mut Vec<Entity>) -> Result<Value, Fault> {
    let mut fields = vec![
        ("tools", set(known.tools())),
        ("tags", set(known.tags())),
        ("classifications", set(known.classifications())),
        ("labels", set(known.labels())),
    ];
    for (field, window) in [
        ("total", None),
        ("lastMinute", Some(Window::Minute)),
        ("lastHour", Some(Window::Hour)),
        ("lastDay", Some(Window::Day)),
    ] {
        let counts = known.counts(window.map(|window| (window, now)));
        let tags =
            counts.iter().map(|(of, count)| (of.as_str(), i64::try_from(*count).unwrap_or(i64::MAX).into()));
        slice.push(holder(uid(&vocabulary().counts, field), tags));
        fields.push((field, reference(&vocabulary().counts, field)));
    }
    if let Some((tool, at)) = known.last() {
        fields.push(("last", Value::record([("tool", tool.into()), ("at", datetime(at)?)], None)));
    }
    Ok(Value::record(fields, None))
}

/// Returns an entity that is nothing but a map: Cedar has no other.
fn holder<'a>(name: EntityUid, tags: impl IntoIterator<Item = (&'a str, Value)>) -> Entity {
    Lineage::from(name).into_entity(Needs::empty(), [], tags)
}

fn datetime(at: Timestamp) -> Result<Value, Fault> {
    extension(&RestrictedExpression::new_datetime(rfc3339(at)))
}

/// Returns the value of a time, an address or a decimal, which only Cedar can make.
fn extension(call: &RestrictedExpression) -> Result<Value, Fault> {
    Ok(RestrictedEvaluator::new(Extensions::all_available()).interpret(call.as_ref().as_borrowed())?)
}

/// Writes ten-thousandths as Cedar reads them.
fn decimal(units: i64) -> String {
    let sign = if units < 0 { "-" } else { "" };
    let magnitude = units.unsigned_abs();
    format!("{sign}{}.{:04}", magnitude / 10_000, magnitude % 10_000)
}

/// Writes a time as Cedar reads it; times outside the years 0 to 9999 become the epoch, long past.
fn rfc3339(at: Timestamp) -> String {
    at.rfc3339_millis().unwrap_or_else(|| "1970-01-01T00:00:00.000Z".to_owned())
}
