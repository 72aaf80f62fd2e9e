//! Users and groups that an identity provider pushes over SCIM 2.0. Each user is a principal from creation. Roles and policies refer to the
//! groups as `scim:NAME`.
//!
//! This module reads and writes the resources; `aesp_scim` implements the protocol's rules.

mod groups;
mod listing;
mod rows;
mod users;

use aesp_identity::SourceName;
use aesp_proto::{Entropy, PrincipalId, TenantId, Timestamp};
use aesp_scim::{Error as Refusal, Projection, Schema, resource_types, schemas, service_provider_config};
use aesp_storage::Transaction;
use serde_json::{Value, json};

pub(crate) use rows::{GroupRow, NameRow, ScimId, UserRow};

use crate::Error;

/// The source of all users that SCIM provisions.
pub const SOURCE: &str = "scim";
/// Resources that one answer has.
const MOST: usize = 500;

/// A request, as it came over HTTP.
#[derive(Clone, Debug, Default)]
pub struct Request {
    /// `GET`, `POST`, `PUT`, `PATCH`, `DELETE`.
    pub method: String,
    /// What follows the base: `Users`, `Groups/ID`.
    pub path: String,
    /// The parameters, decoded.
    pub parameters: Vec<(String, String)>,
    /// The content.
    pub body: Vec<u8>,
    /// Only if it is still so.
    pub if_match: String,
    /// Only if it is not so any more.
    pub if_none_match: String,
    /// Where the client finds everything: `https://HOST/scim/v2`.
    pub base: String,
}

/// What is answered.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Answer {
    /// The status over HTTP.
    pub status: u16,
    /// The content, if there is any.
    pub body: Option<Value>,
    /// The version of the resource.
    pub etag: String,
    /// Where a new resource is.
    pub location: String,
}

impl Answer {
    fn of(status: u16, body: Value) -> Self {
        let text = |name: &str| body.pointer(name).and_then(Value::as_str).unwrap_or_default().to_owned();
        Self { status, etag: text("/meta/version"), location: text("/meta/location"), body: Some(body) }
    }
}

impl Request {
    fn parameter(&self, name: &str) -> &str {
        let found = self.parameters.iter().find(|(key, _)| key.eq_ignore_ascii_case(name));
        found.map(|(_, value)| value.as_str()).unwrap_or_default()
    }

    fn json(&self) -> Result<Value, Refusal> {
        serde_json::from_slice(&self.body)
            .map_err(|error| Refusal::Syntax(format!("the body is no JSON: {error}")))
    }

    fn projection(&self, schema: &Schema) -> Result<Projection, Refusal> {
        Projection::parse(schema, self.parameter("attributes"), self.parameter("excludedAttributes"))
    }

    /// Checks that a resource is as the client knows it.
    ///
    /// Source: RFC 7644 §3.14.
    fn check(&self, version: u64) -> Result<(), Refusal> {
        let etag = etag(version);
        let named = self.if_match.split(',').map(str::trim).any(|one| one == "*" || one == etag);
        if self.if_match.is_empty() || named { Ok(()) } else { Err(Refusal::Changed) }
    }

    /// Puts the parameters of a search in a body where those of an address are.
    ///
    /// Source: RFC 7644 §3.4.3.
    fn searching(&self) -> Result<Self, Refusal> {
        let body = self.json()?;
        let text = |value: &Value| match value {
            Value::String(text) => text.clone(),
            Value::Array(all) => all.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(","),
            other => other.to_string(),
        };
        let parameters =
            body.as_object().into_iter().flatten().map(|(name, value)| (name.clone(), text(value)));
        Ok(Self { parameters: parameters.collect(), ..self.clone() })
    }
}

fn etag(version: u64) -> String {
    format!("W/\"{version}\"")
}

/// Where an address leads to.
enum Collection<'a> {
    All(Schema),
    One(Schema, &'a str),
    Search(Schema),
    Described(Value),
}

fn place<'a>(path: &'a str, base: &str) -> Result<Collection<'a>, Refusal> {
    let (first, rest) = path.split_once('/').map_or((path, None), |(first, rest)| (first, Some(rest)));
    let listed = |all: Vec<Value>| match rest {
        None => Ok(Collection::Described(list(&all, all.len(), 1))),
        Some(id) => {
            all.into_iter().find(|one| one["id"] == id).map(Collection::Described).ok_or(Refusal::NotFound)
        }
    };
    let schema = match first {
        "Users" => Schema::USERS,
        "Groups" => Schema::GROUPS,
        "ServiceProviderConfig" if rest.is_none() => {
            return Ok(Collection::Described(service_provider_config(base, MOST)));
        }
        "ResourceTypes" => return listed(resource_types(base)),
        "Schemas" => return listed(schemas(base)),
        "Bulk" => return Err(Refusal::NotImplemented("the Host takes one change a request")),
        "Me" => return Err(Refusal::NotImplemented("the Host answers for whom a token is with aesp whoami")),
        ".search" => return Err(Refusal::NotImplemented("the Host searches users or groups: Users/.search")),
        _ => return Err(Refusal::NotFound),
    };
    Ok(match rest {
        None | Some("") => Collection::All(schema),
        Some(".search") => Collection::Search(schema),
        Some(id) => Collection::One(schema, id),
    })
}

fn list(resources: &[Value], total: usize, start: usize) -> Value {
    json!({
        "schemas": ["urn:ietf:params:scim:api:messages:2.0:ListResponse"],
        "totalResults": total,
        "startIndex": start,
        "itemsPerPage": resources.len(),
        "Resources": resources,
    })
}

/// Answers what changes nothing.
///
/// # Errors
/// [`Error::Scim`]; the store's.
pub async fn read(tx: &Transaction, tenant: TenantId, request: &Request) -> Result<Answer, Error> {
    match (request.method.as_str(), place(&request.path, &request.base)?) {
        ("GET", Collection::Described(described)) => {
            Ok(Answer { status: 200, body: Some(described), ..Answer::default() })
        }
        ("GET", Collection::All(schema)) => listing::find(tx, tenant, &schema, request).await,
        ("POST", Collection::Search(schema)) => {
            listing::find(tx, tenant, &schema, &request.searching()?).await
        }
        ("GET", Collection::One(schema, id)) => {
            let projection = request.projection(&schema)?;
            let resource = listing::one(tx, tenant, &schema, id, &request.base).await?;
            let answer = Answer::of(200, resource);
            if request.if_none_match.split(',').any(|known| known.trim() == answer.etag) {
                return Ok(Answer { status: 304, body: None, ..answer });
            }
            Ok(Answer { body: answer.body.map(|body| projection.apply(&body)), ..answer })
        }
        _ => Err(Refusal::Method.into()),
    }
}

/// Makes, changes or removes a user or group, and updates the affected permissions.
///
/// # Errors
/// [`Error::Scim`]; the store's. Nothing has changed then.
pub async fn write(
    tx: &Transaction,
    tenant: TenantId,
    request: &Request,
    entropy: &Entropy,
    now: Timestamp,
) -> Result<Written, Error> {
    let mut change = Change { tx, tenant, entropy, now, request, lost_access: Vec::new() };
    let place = place(&request.path, &request.base)?;
    let (schema, id, status) = match (request.method.as_str(), place) {
        ("POST", Collection::All(schema)) => {
            let sent = schema.accept(&request.json()?)?;
            let id = if schema == Schema::USERS {
                change.add_user(sent).await?
            } else {
                change.add_group(sent).await?
            };
            (schema, id, 201)
        }
        ("PUT" | "PATCH", Collection::One(schema, id)) => {
            let id: ScimId = id.parse()?;
            if schema == Schema::USERS {
                change.change_user(id).await?
            } else {
                change.change_group(id).await?
            }
            (schema, id, 200)
        }
        ("DELETE", Collection::One(schema, id)) => {
            let id: ScimId = id.parse()?;
            if schema == Schema::USERS {
                change.remove_user(id).await?
            } else {
                change.remove_group(id).await?
            }
            let answer = Answer { status: 204, ..Answer::default() };
            return Ok(Written { answer, lost_access: change.lost_access });
        }
        _ => return Err(Refusal::Method.into()),
    };
    let projection = request.projection(&schema)?;
    let answer = Answer::of(status, listing::one(tx, tenant, &schema, &id.to_string(), &request.base).await?);
    let answer = Answer { body: answer.body.map(|body| projection.apply(&body)), ..answer };
    Ok(Written { answer, lost_access: change.lost_access })
}

/// What a change led to.
#[derive(Clone, Debug)]
#[must_use = "a permission change must be applied on every node"]
pub struct Written {
    /// For the client.
    pub answer: Answer,
    /// The principals that can no longer log in.
    pub lost_access: Vec<PrincipalId>,
}

/// A change that is under way.
struct Change<'a> {
    tx: &'a Transaction,
    tenant: TenantId,
    entropy: &'a Entropy,
    now: Timestamp,
    request: &'a Request,
    lost_access: Vec<PrincipalId>,
}

impl Change<'_> {
    /// Returns what a resource is to be after a replacement or a change of parts.
    fn changed(&self, schema: &Schema, before: &Value) -> Result<Value, Refusal> {
        let sent = self.request.json()?;
        if self.request.method == "PUT" {
            schema.accept(&sent)
        } else {
            aesp_scim::patch(schema, before, &sent)
        }
    }
}

fn source() -> SourceName {
    SOURCE.parse().expect("is a name")
}
