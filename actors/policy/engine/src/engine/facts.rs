//! Converts a request to JSON for CEL and remote decision points, following the Cedar schema as far as JSON allows.

use serde_json::{Map, Value, json};
use time::OffsetDateTime;

use super::Case;
use crate::{History, Resource, Window};

/// The longest arguments. Everything but a loop costs CEL time and memory in proportion to them.
const MAX_ARGUMENT_BYTES: usize = 64 * 1024;

/// The variables with their members; all that a condition may name.
pub(super) const MEMBERS: [(&str, &str); 5] = [
    ("action", ""),
    ("principal", "id kind tenant roles groups attributes"),
    (
        "resource",
        "type id tenant owner name version effects risk classification tags development \
         days toTenant region tool recipient dataType labels direction",
    ),
    (
        "context",
        "now hour weekday environment budget depth sourceIp session onBehalfOf authentication arguments \
         labels dataClassification costCenter project riskScore threatFlags toolset",
    ),
    ("history", "tools tags classifications labels total lastMinute lastHour lastDay last"),
];

/// Returns the variables. What is not known is absent.
pub(super) fn of(case: &Case<'_>) -> Result<Value, String> {
    let request = case.request;
    let given = &case.request.context;
    let arguments =
        given.arguments.into_iter().flatten().map(|(path, value)| (path.clone(), value.to_json()));
    let redacted = case.extracted.into_iter().flat_map(|extracted| extracted.json.clone());
    let arguments = Value::Object(arguments.chain(redacted).collect());
    if arguments.to_string().len() > MAX_ARGUMENT_BYTES {
        return Err(format!(
            "the arguments that policies may read have more than {MAX_ARGUMENT_BYTES} bytes"
        ));
    }
    let subject = case.snapshot.subject(request.principal).cloned().unwrap_or_default();
    let now = OffsetDateTime::from_unix_timestamp(given.now.0.div_euclid(1_000))
        .map_err(|error| error.to_string())?;
    let proof =
        given.authentication.map(|proof| json!({ "at": proof.at.0, "acr": proof.acr, "amr": proof.amr }));
    let (labels, classification) = request.found().unzip();
    Ok(known(json!({
        "action": request.action,
        "principal": {
            "id": request.principal.to_string(),
            "kind": request.principal_kind,
            "tenant": request.tenant.to_string(),
            "roles": case.roles.iter().map(|role| &*role.name).collect::<Vec<_>>(),
            "groups": subject.groups,
            "attributes": subject.attributes,
        },
        "resource": resource(&request.resource),
        "context": {
            "now": given.now.0,
            "hour": now.hour(),
            "weekday": now.weekday().number_from_monday(),
            "environment": case.snapshot.environment(),
            "budget": given.spending.budget_or(case.snapshot.budget()),
            "costCenter": given.spending.cost_center,
            "project": given.spending.project,
            "riskScore": given.risk_score,
            "threatFlags": given.threat_flags,
            "depth": given.depth,
            "sourceIp": given.source_ip,
            "session": given.session.map(|id| id.to_string()),
            "toolset": given.toolset,
            "onBehalfOf": request.on_behalf_of.map(|id| id.to_string()),
            "authentication": proof,
            "arguments": arguments,
            "labels": labels,
            "dataClassification": classification,
        },
        "history": given.history.map(|past| history(past, case)),
    })))
}

pub(super) fn resource(resource: &Resource<'_>) -> Value {
    let (kind, id, mut attributes) = match *resource {
        Resource::Tenant(id) => ("tenant", id.to_string(), json!({})),
        Resource::Session { id, owner, .. } => {
            ("session", id.to_string(), json!({ "owner": owner.to_string() }))
        }
        Resource::Data { data, .. } => ("data", data.classification.clone(), json!(data)),
        Resource::Tool { name, version, effects, risk, classification, tags, development, .. } => {
            let attributes = json!({
                "name": name, "version": version, "effects": effects, "risk": risk,
                "classification": classification, "tags": tags, "development": development,
            });
            ("tool", name.to_owned(), attributes)
        }
    };
    attributes["type"] = kind.into();
    attributes["id"] = id.into();
    attributes["tenant"] = resource.tenant().to_string().into();
    attributes
}

fn history(past: &History, case: &Case<'_>) -> Value {
    let within = |window| past.counts(Some((window, case.request.context.now)));
    json!({
        "tools": past.tools().collect::<Vec<_>>(),
        "tags": past.tags(),
        "classifications": past.classifications(),
        "labels": past.labels(),
        "total": past.counts(None),
        "lastMinute": within(Window::Minute),
        "lastHour": within(Window::Hour),
        "lastDay": within(Window::Day),
        "last": past.last().map(|(tool, at)| json!({ "tool": tool, "at": at.0 })),
    })
}

/// Leaves out the members that are null.
fn known(value: Value) -> Value {
    let Value::Object(members) = value else { return value };
    let members = members.into_iter().filter(|(_, member)| !member.is_null());
    members.map(|(name, member)| (name, known(member))).collect::<Map<_, _>>().into()
}
