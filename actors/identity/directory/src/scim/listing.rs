use aesp_proto::{TenantId, Timestamp};
use aesp_scim::{Error as Refusal, Filter, Schema};
use aesp_storage::{Scan, Transaction, encode};
use serde_json::{Value, json};

use super::{
    Answer, GroupRow, MOST, NameRow, Request, ScimId, UserRow, etag, groups::whole, list, users::name_key,
};
use crate::Error;

/// Rows that are read at once.
const ROWS: usize = 1_000;
/// Resources an answer has if nothing is said.
const USUAL: usize = 100;

/// Returns the resources that a search asks for.
pub(super) async fn find(
    tx: &Transaction,
    tenant: TenantId,
    schema: &Schema,
    request: &Request,
) -> Result<Answer, Error> {
    let filter = match request.parameter("filter") {
        "" => None,
        text => Some(Filter::parse(schema, text)?),
    };
    let projection = request.projection(schema)?;
    let number = |name: &str, usual: usize| match request.parameter(name) {
        "" => Ok(usual),
        // Below the first is the first.
        text => text
            .parse::<i64>()
            .map(|number| usize::try_from(number).unwrap_or(0))
            .map_err(|_| Refusal::Value(format!("{name} is a number"))),
    };
    let start = number("startIndex", 1)?.max(1);
    let count = number("count", USUAL)?.min(MOST);
    let mut total = 0;
    let mut page = Vec::new();
    let mut take = |resource: Value| {
        if filter.as_ref().is_none_or(|filter| filter.matches(&resource)) {
            total += 1;
            if total >= start && page.len() < count {
                page.push(projection.apply(&resource));
            }
        }
    };
    // What clients ask for again and again: whether there is somebody of a name.
    let (sort, attribute) =
        if *schema == Schema::USERS { ("user", "userName") } else { ("group", "displayName") };
    if let Some(name) = filter.as_ref().and_then(|filter| filter.exactly(attribute)) {
        let key = name_key(tx, tenant, sort, name).await?;
        if let Some(held) = tx.get::<NameRow>(tenant, &key).await? {
            match one(tx, tenant, schema, &held.id.to_string(), &request.base).await {
                Err(Error::Scim(Refusal::NotFound)) => {}
                found => take(found?),
            }
        }
    } else {
        let mut after = None;
        loop {
            let scan = Scan { after: after.take(), limit: ROWS, ..Scan::default() };
            let mut found: Vec<([u8; 16], Value)> = Vec::new();
            if *schema == Schema::USERS {
                for (id, row) in tx.scan::<UserRow>(tenant, scan).await? {
                    found.push((id, user(tx, tenant, ScimId(id), row, &request.base).await?));
                }
            } else {
                let rows = tx.scan::<GroupRow>(tenant, scan).await?;
                found.extend(rows.into_iter().map(|(id, row)| (id, group(ScimId(id), &row, &request.base))));
            }
            after = if found.len() == ROWS { found.last().map(|(id, _)| encode(id)) } else { None };
            found.into_iter().for_each(|(_, resource)| take(resource));
            if after.is_none() {
                break;
            }
        }
    }
    Ok(Answer { status: 200, body: Some(list(&page, total, start)), ..Answer::default() })
}

/// Returns a resource as clients see it.
pub(super) async fn one(
    tx: &Transaction,
    tenant: TenantId,
    schema: &Schema,
    id: &str,
    base: &str,
) -> Result<Value, Error> {
    let id: ScimId = id.parse()?;
    if *schema == Schema::USERS {
        let row = tx.get::<UserRow>(tenant, &id.0).await?.ok_or(Refusal::NotFound)?;
        return user(tx, tenant, id, row, base).await;
    }
    let row = tx.get::<GroupRow>(tenant, &id.0).await?.ok_or(Refusal::NotFound)?;
    Ok(group(id, &row, base))
}

async fn user(
    tx: &Transaction,
    tenant: TenantId,
    id: ScimId,
    row: UserRow,
    base: &str,
) -> Result<Value, Error> {
    let mut groups = Vec::new();
    for group in &row.groups {
        if let Some(held) = tx.get::<GroupRow>(tenant, &group.0).await? {
            groups.push(json!({
                "value": group.to_string(),
                "$ref": format!("{base}/Groups/{group}"),
                "display": held.resource["displayName"],
            }));
        }
    }
    let mut shown = row.resource;
    if !groups.is_empty() {
        shown["groups"] = groups.into();
    }
    Ok(with_meta(shown, &Schema::USERS, id, row.version, [row.created_at, row.changed_at], base))
}

fn group(id: ScimId, row: &GroupRow, base: &str) -> Value {
    let mut shown = whole(row);
    for member in shown.get_mut("members").and_then(Value::as_array_mut).into_iter().flatten() {
        let address = format!("{base}/Users/{}", member["value"].as_str().unwrap_or_default());
        member["$ref"] = address.into();
    }
    with_meta(shown, &Schema::GROUPS, id, row.version, [row.created_at, row.changed_at], base)
}

/// Source: RFC 7643 §3.1.
fn with_meta(
    mut shown: Value,
    schema: &Schema,
    id: ScimId,
    version: u64,
    at: [Timestamp; 2],
    base: &str,
) -> Value {
    shown["schemas"] = schema.ids(&shown);
    shown["id"] = id.to_string().into();
    shown["meta"] = json!({
        "resourceType": schema.name,
        "created": rfc3339(at[0]),
        "lastModified": rfc3339(at[1]),
        "location": format!("{base}/{}/{id}", schema.endpoint),
        "version": etag(version),
    });
    shown
}

fn rfc3339(at: Timestamp) -> String {
    at.rfc3339().unwrap_or_default()
}
