use std::{collections::BTreeSet, fmt, str::FromStr, sync::Arc};

use aesp_proto::v1;
use cedar_policy::{EntityUid, Policy, PolicyId};
use cedar_policy_core::ast;
use serde::{Deserialize, Serialize};

use crate::{
    Error, NameKind, Reference,
    enumerations::canonicalize_resource,
    index::Entry,
    pattern,
    schema::{ActionIndex, Target, Vocabulary, uid, vocabulary},
};

/// How many grants a role may have, and how many actions and resources a grant.
const MAX_GRANTS: usize = 200;
const MAX_ITEMS: usize = 500;
/// How many resources all grants of a role may name: each becomes a policy, while the nodes wait for the change.
const MAX_RESOURCES: usize = 1_000;

/// A role: what its members may do, and the roles whose grants they have as well.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Role {
    /// Unique in the tenant: a letter, then at most 63 letters, digits, `_`, `-` or `.`.
    pub name: String,
    /// For people.
    pub description: String,
    /// The roles that it inherits from.
    pub inherits: Vec<String>,
    /// What it grants itself.
    pub grants: Vec<Grant>,
    /// The resources `tool:PREFIX*` of its grants that match by prefix. Any other was stored when it matched nothing, and still does.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub prefixes: BTreeSet<String>,
    /// Made by the Host; never stored.
    #[serde(skip)]
    pub built_in: bool,
}

/// Every one of the actions on every one of the resources.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Grant {
    /// Action ids, groups (`session.*`, `*.read`) or `*`.
    pub actions: Vec<String>,
    /// `tool:NAME`, `tool:PREFIX*`, `tool:NAME@VERSION` (`1.2.0`, `1.2.*`, `1.*`), `tag:TAG`, `classification:NAME`,
    /// `data:CLASSIFICATION`, `session:own` or `*`.
    pub resources: Vec<String>,
}

/// A resource of a grant, read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Extent {
    All,
    Tool(String),
    /// The tools whose names begin so. Only [`Role::extent`] makes one.
    Prefix(String),
    /// Those versions of a tool that are like a pattern.
    Versions(String, String),
    Data(String),
    Tag(String),
    Classification(String),
    OwnSessions,
}

impl FromStr for Extent {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let refused = |why: &str| Err(Error::Invalid(format!("grant resource {text:?}: {why}")));
        match text.split_once(':') {
            _ if text.len() > 200 => refused("longer than 200 bytes"),
            None if text == "*" => Ok(Self::All),
            Some((_, "")) => refused("has no name"),
            Some(("tool", name)) => match name.split_once('@') {
                Some((name, versions)) => Ok(Self::Versions(name.to_owned(), versions.to_owned())),
                None => Ok(Self::Tool(name.to_owned())),
            },
            Some(("data", name)) => Ok(Self::Data(name.to_owned())),
            Some(("tag", name)) => Ok(Self::Tag(name.to_owned())),
            Some(("classification", name)) => Ok(Self::Classification(name.to_owned())),
            Some(("session", "own")) => Ok(Self::OwnSessions),
            _ => refused(
                "expected tool:NAME[@VERSION], tool:PREFIX*, tag:TAG, classification:NAME, data:CLASS, session:own or *",
            ),
        }
    }
}

impl Extent {
    fn covers(&self, target: Target) -> bool {
        match self {
            Self::All => true,
            Self::Data(_) => target == Target::Data,
            Self::Tool(_) | Self::Prefix(_) | Self::Versions(..) | Self::Tag(_) | Self::Classification(_) => {
                target == Target::Tool
            }
            Self::OwnSessions => target == Target::Session,
        }
    }

    /// Returns the entity that it lies within, unless that is everything.
    pub(crate) fn entity(&self) -> Option<EntityUid> {
        let names = vocabulary();
        match self {
            Self::All | Self::Prefix(_) | Self::OwnSessions => None,
            Self::Tool(name) | Self::Versions(name, _) => Some(uid(&names.tool, name)),
            Self::Tag(name) => Some(uid(&names.tag, name)),
            Self::Classification(name) => Some(uid(&names.classification, name)),
            Self::Data(name) => Some(uid(&names.data, name)),
        }
    }

    /// Returns what Cedar must find true beside the scope.
    pub(crate) fn condition(&self) -> Option<String> {
        match self {
            Self::OwnSessions => Some("resource.owner == principal".into()),
            Self::Prefix(prefix) if !prefix.is_empty() => Some(format!("resource.name like \"{prefix}*\"")),
            Self::Versions(_, like) => Some(format!("resource.version like \"{}\"", like.escape_default())),
            _ => None,
        }
    }

    /// Returns the policy that permits a role these actions on it. It is built, not parsed: Cedar's lexer rebuilds its automaton
    /// for every text, which costs more than all else that a role does.
    fn permit(&self, id: PolicyId, role: &EntityUid, actions: &[String]) -> Result<Policy, Error> {
        let names = vocabulary();
        let actions = covered(actions, self, names)?;
        let action = if actions.len() == names.actions.len() {
            ast::ActionConstraint::any()
        } else {
            let uids = actions.iter().map(|index| names.actions[usize::from(index.0)].uid.clone());
            ast::ActionConstraint::is_in(uids.map(ast::EntityUID::from))
        };
        let resource = match self.entity() {
            Some(entity) => ast::ResourceConstraint::is_in(Arc::new(entity.into())),
            None => ast::ResourceConstraint::any(),
        };
        let condition = self.condition().as_deref().map(ast::Expr::from_str).transpose();
        let built = ast::StaticPolicy::new(
            id.into(),
            None,
            ast::Annotations::new(),
            ast::Effect::Permit,
            ast::PrincipalConstraint::is_in(Arc::new(role.clone().into())),
            action,
            resource,
            condition.map_err(|error| Error::Invalid(error.to_string()))?,
        );
        built.map(Policy::from).map_err(|error| Error::Invalid(error.to_string()))
    }

    /// Returns action and resource of the Cedar scope that is about these actions on it.
    pub(crate) fn scope(&self, actions: &[String]) -> Result<String, Error> {
        let names = vocabulary();
        let actions = covered(actions, self, names)?;
        let uids: Vec<_> = actions.iter().map(|i| names.actions[usize::from(i.0)].uid.to_string()).collect();
        let action = match uids.as_slice() {
            all if all.len() == names.actions.len() => "action".to_owned(),
            [one] => format!("action == {one}"),
            some => format!("action in [{}]", some.join(", ")),
        };
        let within = self.entity().map(|entity| format!(" in {entity}")).unwrap_or_default();
        Ok(format!("{action}, resource{within}"))
    }
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)
    }
}

/// Checks the name of a role.
pub(crate) fn check_name(name: &str) -> Result<(), Error> {
    let mut bytes = name.bytes();
    let first = bytes.next().is_some_and(|b| b.is_ascii_alphabetic());
    if first && name.len() <= 64 && bytes.all(|b| b.is_ascii_alphanumeric() || b"_-.".contains(&b)) {
        return Ok(());
    }
    let what = "a letter, then at most 63 letters, digits, underscores, hyphens or dots";
    Err(Error::Invalid(format!("a role's name is {what}")))
}

impl Role {
    /// Checks everything that can be checked without the other roles of the tenant.
    ///
    /// # Errors
    /// [`Error::Invalid`] with the first thing that is wrong.
    pub fn check(&self) -> Result<(), Error> {
        check_name(&self.name)?;
        if self.description.len() > 1000 {
            return Err(Error::Invalid("a role's description is at most 1000 bytes".into()));
        }
        if self.inherits.len() > 50 || self.grants.len() > MAX_GRANTS {
            return Err(Error::Invalid(format!(
                "a role inherits at most 50 roles and has at most {MAX_GRANTS} grants"
            )));
        }
        if self.rules() > MAX_RESOURCES {
            return Err(Error::Invalid(format!("a role names at most {MAX_RESOURCES} resources: use tags")));
        }
        self.inherits.iter().try_for_each(|parent| check_name(parent))?;
        for grant in &self.grants {
            if grant.actions.is_empty() || grant.resources.is_empty() {
                return Err(Error::Invalid("a grant names at least one action and one resource".into()));
            }
            if grant.actions.len() > MAX_ITEMS || grant.resources.len() > MAX_ITEMS {
                return Err(Error::Invalid(format!(
                    "a grant names at most {MAX_ITEMS} actions and resources"
                )));
            }
            for resource in &grant.resources {
                covered(&grant.actions, &resource.parse()?, vocabulary())?;
            }
        }
        Ok(())
    }

    /// Checks that every resource can match something, except those that the role had `before`.
    ///
    /// # Errors
    /// [`Error::Invalid`] with the first that can't.
    pub(crate) fn check_patterns(&self, before: Option<&Self>) -> Result<(), Error> {
        let kept: BTreeSet<&String> = before.into_iter().flat_map(Self::resources).collect();
        for resource in self.resources().filter(|resource| !kept.contains(resource)) {
            if let Some(why) = pattern::fault(&self.extent(resource)?) {
                return Err(Error::Invalid(format!("grant resource {resource:?} can never match: {why}")));
            }
        }
        Ok(())
    }

    /// Returns the role with each of its resources `tool:PREFIX*` matching by prefix.
    #[must_use]
    pub fn with_prefixes(mut self) -> Self {
        self.prefixes = self.resources().filter(|one| pattern::prefix(one).is_some()).cloned().collect();
        self
    }

    /// Returns the role with its classifications in capitals. Those that it had `before` stay as they are: in another letter case they
    /// granted nothing, and must not begin to.
    #[must_use]
    pub fn canonical(mut self, before: Option<&Self>) -> Self {
        let kept: BTreeSet<&String> = before.into_iter().flat_map(Self::resources).collect();
        for resource in self.grants.iter_mut().flat_map(|grant| &mut grant.resources) {
            if !kept.contains(&*resource) {
                canonicalize_resource(resource);
            }
        }
        self
    }

    /// Returns the resources that match nothing, whatever tools there are. They were stored before that was refused.
    #[must_use]
    pub fn inert(&self) -> BTreeSet<&str> {
        self.resources().filter(|resource| self.is_inert(resource)).map(String::as_str).collect()
    }

    /// Returns the tools, versions and tags that its grants name. Resources that can match nothing are left out.
    #[must_use]
    pub fn references(&self) -> BTreeSet<Reference> {
        let mut references = BTreeSet::new();
        for resource in self.resources().filter(|resource| !self.is_inert(resource)) {
            match resource.parse::<Extent>() {
                Ok(Extent::Tool(name)) => references.insert(Reference { kind: NameKind::Tool, name }),
                Ok(Extent::Tag(name)) => references.insert(Reference { kind: NameKind::Tag, name }),
                Ok(Extent::Versions(name, like)) => {
                    // A reference ends at its first `*`.
                    let versions = like.find('*').map_or(like.as_str(), |star| &like[..=star]);
                    references.insert(Reference::new(NameKind::ToolVersion, &format!("{name}@{versions}")));
                    references.insert(Reference { kind: NameKind::Tool, name })
                }
                _ => false,
            };
        }
        references
    }

    fn is_inert(&self, resource: &str) -> bool {
        match self.extent(resource) {
            // A tag or a label of data may have a literal `*`.
            Ok(Extent::Tag(_) | Extent::Data(_)) | Err(_) => false,
            Ok(extent) => pattern::fault(&extent).is_some(),
        }
    }

    fn resources(&self) -> impl Iterator<Item = &String> {
        self.grants.iter().flat_map(|grant| &grant.resources)
    }

    /// Reads a resource of one of its grants.
    fn extent(&self, resource: &str) -> Result<Extent, Error> {
        let extent = resource.parse()?;
        let prefix = if self.prefixes.contains(resource) { pattern::prefix(resource) } else { None };
        Ok(prefix.map_or(extent, |prefix| Extent::Prefix(prefix.to_owned())))
    }

    /// Returns how many Cedar policies the grants amount to.
    pub(crate) fn rules(&self) -> usize {
        self.grants.iter().map(|grant| grant.resources.len()).sum()
    }

    /// Returns the Cedar policies that the grants amount to, one a grant and resource.
    pub(crate) fn compile(&self) -> Result<Vec<Entry>, Error> {
        let names = vocabulary();
        let source: Arc<str> = format!("role:{}", self.name).into();
        let role = uid(&names.role, &self.name);
        let mut entries = Vec::new();
        for grant in &self.grants {
            for resource in &grant.resources {
                let extent = self.extent(resource)?;
                let id = PolicyId::new(format!("{source}#{}", entries.len()));
                entries.push(Entry::new(extent.permit(id, &role, &grant.actions)?, source.clone()));
            }
        }
        Ok(entries)
    }

    /// Returns what the role grants itself, action by action. Resources that match nothing are left out.
    #[must_use]
    pub fn permissions(&self) -> Vec<v1::EffectivePermission> {
        let names = vocabulary();
        let mut found = Vec::new();
        for grant in &self.grants {
            for resource in grant.resources.iter().filter(|resource| !self.is_inert(resource)) {
                let actions = self
                    .extent(resource)
                    .and_then(|extent| covered(&grant.actions, &extent, names))
                    .unwrap_or_default();
                found.extend(actions.into_iter().map(|index| v1::EffectivePermission {
                    action: names.actions[usize::from(index.0)].name.clone(),
                    resource: resource.clone(),
                    role: self.name.clone(),
                    group: String::new(),
                    condition: String::new(),
                }));
            }
        }
        found
    }
}

/// Returns the actions of the grant that can be done to the resource.
fn covered(named: &[String], extent: &Extent, names: &Vocabulary) -> Result<BTreeSet<ActionIndex>, Error> {
    let mut actions = BTreeSet::new();
    for action in named {
        let members: Vec<_> = if action == "*" { names.all().collect() } else { names.members(action) };
        if members.is_empty() {
            return Err(Error::Invalid(format!("grant action {action:?}: there is no such action or group")));
        }
        let before = members.into_iter();
        let mut applying =
            before.filter(|index| extent.covers(names.actions[usize::from(index.0)].target)).peekable();
        if applying.peek().is_none() {
            let what = format!("grant action {action:?} does not apply to the grant's resource");
            return Err(Error::Invalid(what));
        }
        actions.extend(applying);
    }
    Ok(actions)
}

impl From<v1::Role> for Role {
    fn from(role: v1::Role) -> Self {
        let grants = role.grants.into_iter().map(|g| Grant { actions: g.actions, resources: g.resources });
        Self {
            name: role.name,
            description: role.description,
            inherits: role.inherits,
            grants: grants.collect(),
            prefixes: BTreeSet::new(),
            built_in: false,
        }
        .with_prefixes()
    }
}

impl Role {
    /// Returns the role as it travels.
    #[must_use]
    pub fn to_wire(&self, tenant: aesp_proto::TenantId) -> v1::Role {
        let grants = self.grants.iter();
        v1::Role {
            name: self.name.clone(),
            tenant_id: tenant.to_string(),
            description: self.description.clone(),
            inherits: self.inherits.clone(),
            grants: grants
                .map(|g| v1::Grant { actions: g.actions.clone(), resources: g.resources.clone() })
                .collect(),
            built_in: self.built_in,
            inert_resources: self.inert().into_iter().map(str::to_owned).collect(),
        }
    }
}
