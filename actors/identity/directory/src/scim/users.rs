use std::collections::{BTreeMap, BTreeSet};

use aesp_identity::{
    Change as Provided, GroupName, OnTakenName, Person, PrincipalName, provision, release_name,
};
use aesp_scim::{ENTERPRISE, Error as Refusal, Schema};
use aesp_storage::{Blind, Kind};
use serde_json::Value;

use super::{Change, GroupRow, NameRow, ScimId, UserRow, source};
use crate::Error;

/// What policies may ask of people, and where it stands.
const ATTRIBUTES: [(&str, &str); 3] =
    [("title", "/title"), ("user_type", "/userType"), ("locale", "/locale")];
const OF_ENTERPRISES: [&str; 5] = ["employeeNumber", "costCenter", "organization", "division", "department"];

impl Change<'_> {
    pub(super) async fn add_user(&mut self, resource: Value) -> Result<ScimId, Error> {
        let id = self.claim("user", &resource, "userName", None).await?;
        let row = UserRow {
            resource,
            version: 1,
            created_at: self.now,
            changed_at: self.now,
            groups: BTreeSet::new(),
            stays_disabled: false,
        };
        self.keep_user(id, &row, true).await?;
        Ok(id)
    }

    pub(super) async fn change_user(&mut self, id: ScimId) -> Result<(), Error> {
        let mut row = self.user(id).await?;
        self.request.check(row.version)?;
        let mut resource = self.changed(&Schema::USERS, &row.resource)?;
        // Only `active: true` lets a disabled user in again.
        let was_disabled = row.is_disabled();
        if was_disabled && resource.get("active").is_none() && self.request.method == "PUT" {
            resource["active"] = false.into();
        }
        if resource == row.resource {
            return Ok(());
        }
        self.claim("user", &resource, "userName", Some((id, &row.resource))).await?;
        row.stays_disabled = was_disabled && resource.get("active").is_none();
        row.resource = resource;
        row.version += 1;
        row.changed_at = self.now;
        self.keep_user(id, &row, true).await
    }

    pub(super) async fn remove_user(&mut self, id: ScimId) -> Result<(), Error> {
        self.tx.use_reserve();
        let row = self.user(id).await?;
        self.request.check(row.version)?;
        for group in &row.groups {
            if let Some(mut held) = self.tx.get::<GroupRow>(self.tenant, &group.0).await? {
                held.members.remove(&id);
                held.version += 1;
                self.tx.put(self.tenant, &group.0, &held).await?;
            }
        }
        self.provide(id, &UserRow { groups: BTreeSet::new(), ..row }, false).await?;
        Ok(self.tx.delete::<UserRow>(self.tenant, &id.0).await?)
    }

    pub(super) async fn user(&self, id: ScimId) -> Result<UserRow, Error> {
        let row = self.tx.get::<UserRow>(self.tenant, &id.0).await?;
        row.ok_or_else(|| Refusal::NotFound.into())
    }

    /// Keeps a user, and brings its principal up to date.
    pub(super) async fn keep_user(&mut self, id: ScimId, row: &UserRow, known: bool) -> Result<(), Error> {
        self.tx.put(self.tenant, &id.0, row).await?;
        self.provide(id, row, known).await
    }

    async fn provide(&mut self, id: ScimId, row: &UserRow, known: bool) -> Result<(), Error> {
        let mut groups = BTreeSet::new();
        for group in &row.groups {
            if let Some(held) = self.tx.get::<GroupRow>(self.tenant, &group.0).await? {
                groups.extend(group_name(&held.resource));
            }
        }
        let person = person(id, &row.resource, groups, known && !row.is_disabled());
        let joined = OnTakenName::Join;
        match provision(self.tx, self.tenant, &person, joined, self.entropy, self.now).await {
            Ok(provided) => {
                if provided.change() == Provided::Disabled {
                    self.lost_access.push(provided.principal().id);
                }
                Ok(())
            }
            Err(aesp_identity::Error::NameOfAnother) => Err(Refusal::Uniqueness("userName".into()).into()),
            Err(aesp_identity::Error::InvalidPerson(why)) => Err(Refusal::Value(why.into()).into()),
            Err(error) => Err(error.into()),
        }
    }

    /// Takes the name of a new or changed resource, if nobody has it; returns whose it is.
    pub(super) async fn claim(
        &self,
        sort: &str,
        resource: &Value,
        attribute: &str,
        own: Option<(ScimId, &Value)>,
    ) -> Result<ScimId, Error> {
        let text = |value: &Value, name: &str| value[name].as_str().map(str::to_owned);
        let name = text(resource, attribute).unwrap_or_default();
        let key = name_key(self.tx, self.tenant, sort, &name).await?;
        let external_id = text(resource, "externalId");
        let id = match (self.tx.get::<NameRow>(self.tenant, &key).await?, own) {
            (Some(held), Some((id, _))) if held.id == id => id,
            (None, Some((id, _))) => id,
            (None, None) => ScimId::random(self.entropy),
            (Some(held), own) => {
                let lives = self.tx.get::<UserRow>(self.tenant, &held.id.0).await?.is_some()
                    || self.tx.get::<GroupRow>(self.tenant, &held.id.0).await?.is_some();
                if lives {
                    return Err(Refusal::Uniqueness(attribute.into()).into());
                }
                if own.is_none() && held.external_id == external_id {
                    // Whoever was removed comes back as itself.
                    held.id
                } else {
                    release_name(self.tx, self.tenant, &source(), &held.id.to_string()).await?;
                    own.map_or_else(|| ScimId::random(self.entropy), |(id, _)| id)
                }
            }
        };
        if let Some((_, before)) = own
            && let Some(before) = text(before, attribute).filter(|before| !before.eq_ignore_ascii_case(&name))
        {
            let old = name_key(self.tx, self.tenant, sort, &before).await?;
            self.tx.delete::<NameRow>(self.tenant, &old).await?;
        }
        self.tx.put(self.tenant, &key, &NameRow { id, external_id }).await?;
        Ok(id)
    }
}

/// Returns where the owner of a name stands; names differ by more than case.
pub(super) async fn name_key(
    tx: &aesp_storage::Transaction,
    tenant: aesp_proto::TenantId,
    sort: &str,
    name: &str,
) -> Result<Blind, aesp_storage::Error> {
    tx.blind(tenant, Kind::SCIM_NAME, &format!("{sort}:{}", name.to_lowercase())).await
}

pub(super) fn group_name(resource: &Value) -> Option<GroupName> {
    resource["displayName"].as_str()?.parse().ok()
}

/// Returns the person whom a resource is about.
fn person(id: ScimId, resource: &Value, groups: BTreeSet<GroupName>, active: bool) -> Person {
    const BYTES: usize = 256;
    let text = |value: Option<&Value>| {
        let text = value?.as_str()?;
        Some(text[..text.floor_char_boundary(BYTES)].to_owned())
    };
    let emails = resource["emails"].as_array();
    let email = emails.and_then(|all| all.iter().find(|one| one["primary"] == true).or_else(|| all.first()));
    let own =
        ATTRIBUTES.iter().filter_map(|(name, at)| Some(((*name).to_owned(), text(resource.pointer(at))?)));
    let more = resource.get(ENTERPRISE);
    let more = OF_ENTERPRISES.iter().filter_map(|name| Some(((*name).to_owned(), text(more?.get(*name))?)));
    let attributes: BTreeMap<String, String> = own.chain(more).collect();
    Person {
        source: source(),
        external_id: id.to_string(),
        name: PrincipalName::of_person(resource["userName"].as_str().unwrap_or_default()),
        display_name: text(resource.get("displayName")).or_else(|| text(resource.pointer("/name/formatted"))),
        email: email.and_then(|email| text(email.get("value"))),
        groups,
        attributes,
        machine: false,
        active,
    }
}
