//! The entities that a decision sees: the principal, the resource, the action, and any others that the request names.
//!
//! They are built directly from the evaluator's value types. Cedar's public interface takes expressions and evaluates them first, which
//! costs several times as much as the decision.

mod context;

use std::collections::HashSet;

use aesp_proto::{PrincipalId, TenantId};
use cedar_policy::{EntityTypeName, EntityUid};
use cedar_policy_core::{
    ast::{self, Entity, EntityUID, EntityUIDEntry, Value},
    entities::{Entities, NoEntitiesSchema, TCComputation},
    evaluator::Evaluator,
    extensions::Extensions,
};

pub(crate) use self::context::need_of;
use crate::{
    Request, Resource, Snapshot, Subject,
    needs::Needs,
    schema::{Action, uid, vocabulary},
    snapshot::RoleName,
};

/// An entity with all of its ancestors: what a policy's scope may name for the entity to be within it.
pub(crate) struct Lineage {
    own: EntityUid,
    ancestors: Vec<EntityUid>,
}

impl Lineage {
    fn of_principal(snapshot: &Snapshot, who: PrincipalId, roles: &[&RoleName]) -> Self {
        let ancestors = roles.iter().map(|role| role.uid.clone()).chain(snapshot.groups_of(who)).collect();
        Self { own: uid(&vocabulary().principal, who.to_string()), ancestors }
    }

    pub(crate) fn of_resource(resource: &Resource<'_>) -> Self {
        let names = vocabulary();
        let tenant = uid(&names.tenant, resource.tenant().to_string());
        let (own, ancestors) = match resource {
            Resource::Tenant(_) => (tenant, Vec::new()),
            Resource::Session { id, .. } => (uid(&names.session, id.to_string()), vec![tenant]),
            Resource::Data { data, .. } => (uid(&names.data, &data.classification), vec![tenant]),
            Resource::Tool { name, classification, tags, .. } => {
                let mut ancestors = Vec::with_capacity(tags.len() + 2);
                ancestors.extend(tags.iter().map(|tag| uid(&names.tag, tag)));
                ancestors.sort_unstable();
                ancestors.dedup();
                ancestors.extend([uid(&names.classification, classification), tenant]);
                (uid(&names.tool, name), ancestors)
            }
        };
        Self { own, ancestors }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &EntityUid> {
        self.ancestors.iter().chain([&self.own])
    }

    fn into_entity<'a>(
        self,
        needs: Needs,
        attributes: impl IntoIterator<Item = (&'a str, Value)>,
        tags: impl IntoIterator<Item = (&'a str, Value)>,
    ) -> Entity {
        let ancestors = if needs.contains(Needs::HIERARCHY) { self.ancestors } else { Vec::new() };
        let known = |(name, value): (&str, Value)| (name.into(), value.into());
        Entity::new_with_attr_partial_value(
            self.own.into(),
            attributes.into_iter().map(known),
            HashSet::new(),
            ancestors.into_iter().map(Into::into).collect(),
            tags.into_iter().map(known),
        )
    }
}

impl From<EntityUid> for Lineage {
    fn from(own: EntityUid) -> Self {
        Self { own, ancestors: Vec::new() }
    }
}

/// The entities that a request is about.
pub(crate) struct Parties {
    pub(crate) principal: Lineage,
    pub(crate) resource: Lineage,
}

impl Parties {
    pub(crate) fn of(snapshot: &Snapshot, request: &Request<'_>, roles: &[&RoleName]) -> Self {
        let principal = Lineage::of_principal(snapshot, request.principal, roles);
        Self { principal, resource: Lineage::of_resource(&request.resource) }
    }
}

/// A request in Cedar's terms, with what the candidates read.
pub(crate) struct Slice {
    pub(crate) request: ast::Request,
    pub(crate) entities: Entities,
}

/// What can't be said in Cedar's terms; the decision is a denial.
pub(crate) type Fault = Box<dyn std::error::Error + Send + Sync>;

impl Slice {
    pub(crate) fn new(
        snapshot: &Snapshot,
        request: &Request<'_>,
        action: &Action,
        Parties { principal, resource }: Parties,
        needs: Needs,
    ) -> Result<Self, Fault> {
        let [who, what, which] = [&principal.own, &action.uid, &resource.own]
            .map(|party| EntityUIDEntry::known(party.clone().into(), None));
        let mut slice = Vec::new();
        if needs.contains(Needs::HIERARCHY) {
            slice.push(action.entity.as_ref().clone());
        }
        if needs.contains(Needs::PRINCIPALS) {
            let subject = snapshot.subject(request.principal);
            slice.push(person(principal, request.principal_kind, request.tenant, subject, needs));
            slice.extend(
                other_principals(request)
                    .into_iter()
                    .map(|(who, tenant)| other_principal(snapshot, request, who, tenant, needs)),
            );
        }
        if needs.contains(Needs::RESOURCE) {
            slice.push(resource.into_entity(needs, attributes(&request.resource, needs), []));
        }
        let context = context::of(snapshot, request, action.target, needs, &mut slice)?;
        // Each entity lists all of its ancestors.
        let closure = TCComputation::AssumeAlreadyComputed;
        let entities =
            Entities::from_entities(slice, None::<&NoEntitiesSchema>, closure, Extensions::all_available())?;
        Ok(Self { request: ast::Request::new_unchecked(who, what, which, Some(context)), entities })
    }

    /// Returns a slice in which nothing but the resource is known.
    pub(crate) fn of_resource(resource: &Resource<'_>) -> Result<Self, Fault> {
        let lineage = Lineage::of_resource(resource);
        let party = || EntityUIDEntry::known(lineage.own.clone().into(), None);
        let request = ast::Request::new_unchecked(party(), party(), party(), Some(ast::Context::empty()));
        let entity = lineage.into_entity(Needs::all(), attributes(resource, Needs::all()), []);
        let closure = TCComputation::AssumeAlreadyComputed;
        let entities = Entities::from_entities(
            [entity],
            None::<&NoEntitiesSchema>,
            closure,
            Extensions::all_available(),
        )?;
        Ok(Self { request, entities })
    }

    pub(crate) fn evaluator(&self) -> Evaluator<'_> {
        Evaluator::new(self.request.clone(), &self.entities, Extensions::all_available())
    }
}

/// Returns the principals that the request names beside the one that asks.
pub(crate) fn other_principals(request: &Request<'_>) -> HashSet<(PrincipalId, TenantId)> {
    let mut found = HashSet::new();
    if let Resource::Session { owner, tenant, .. } = &request.resource {
        found.insert((*owner, *tenant));
    }
    if let Some(origin) = request.on_behalf_of {
        found.insert((origin, request.resource.tenant()));
    }
    found.retain(|(who, _)| *who != request.principal);
    found
}

fn person(who: Lineage, kind: &str, tenant: TenantId, subject: Option<&Subject>, needs: Needs) -> Entity {
    let attributes =
        [("kind", kind.into()), ("tenant", reference(&vocabulary().tenant, &tenant.to_string()))];
    let tags = subject.into_iter().flat_map(|subject| &subject.attributes);
    who.into_entity(needs, attributes, tags.map(|(name, value)| (name.as_str(), value.as_str().into())))
}

/// Returns a principal that the request names but that does not ask. Its roles and groups are known only if it is of the same tenant.
fn other_principal(
    snapshot: &Snapshot,
    request: &Request<'_>,
    who: PrincipalId,
    tenant: TenantId,
    needs: Needs,
) -> Entity {
    let (lineage, subject) = if tenant == snapshot.tenant() {
        let roles = snapshot.closure_of(who, request.context.now);
        (Lineage::of_principal(snapshot, who, &roles), snapshot.subject(who))
    } else {
        (uid(&vocabulary().principal, who.to_string()).into(), None)
    };
    person(lineage, "UNSPECIFIED", tenant, subject, needs)
}

fn attributes(resource: &Resource<'_>, needs: Needs) -> Vec<(&'static str, Value)> {
    match resource {
        Resource::Tenant(_) => Vec::new(),
        Resource::Session { owner, .. } => {
            vec![("owner", reference(&vocabulary().principal, &owner.to_string()))]
        }
        Resource::Data { data, .. } => {
            let said = [
                ("toTenant", &data.to_tenant),
                ("region", &data.region),
                ("tool", &data.tool),
                ("recipient", &data.recipient),
                ("dataType", &data.data_type),
                ("direction", &data.direction),
            ];
            let said = said.into_iter().filter_map(|(name, value)| Some((name, value.as_deref()?.into())));
            let days = data.days.map(|days| ("days", i64::from(days).into()));
            let labels = data.labels.as_ref().map(|labels| ("labels", set(labels)));
            said.chain(days)
                .chain(labels)
                .chain([("classification", data.classification.as_str().into())])
                .collect()
        }
        Resource::Tool { name, version, effects, risk, classification, tags, development, .. } => {
            let texts = [
                (Needs::NAME, "name", *name),
                (Needs::VERSION, "version", version),
                (Needs::EFFECTS, "effects", effects),
                (Needs::RISK, "risk", risk),
                (Needs::CLASSIFICATION, "classification", classification),
            ];
            let needed = texts.into_iter().filter(|(need, ..)| needs.contains(*need));
            let mut found: Vec<_> = needed.map(|(_, name, text)| (name, text.into())).collect();
            found.extend(needs.contains(Needs::TAGS).then(|| ("tags", set(*tags))));
            found.extend(needs.contains(Needs::DEVELOPMENT).then(|| ("development", (*development).into())));
            found
        }
    }
}

fn reference(kind: &EntityTypeName, name: &str) -> Value {
    EntityUID::from(uid(kind, name)).into()
}

fn set(texts: impl IntoIterator<Item = impl AsRef<str>>) -> Value {
    Value::set_of_lits(texts.into_iter().map(|text| text.as_ref().into()), None)
}
