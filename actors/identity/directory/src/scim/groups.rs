use std::collections::BTreeSet;

use aesp_scim::{Error as Refusal, Schema};
use futures::future::{join, join_all};
use serde_json::{Map, Value, json};

use super::{
    Change, GroupRow, NameRow, ScimId, UserRow, source,
    users::{group_name, name_key},
};
use crate::Error;

/// People whose membership one request changes.
const MOST: usize = 2_000;

impl Change<'_> {
    pub(super) async fn add_group(&mut self, mut resource: Value) -> Result<ScimId, Error> {
        let members = members(&mut resource)?;
        let id = self.claim("group", &resource, "displayName", None).await?;
        let row = GroupRow { resource, version: 1, created_at: self.now, changed_at: self.now, members };
        self.keep_group(id, row, None).await?;
        Ok(id)
    }

    pub(super) async fn change_group(&mut self, id: ScimId) -> Result<(), Error> {
        let before = self.group(id).await?;
        self.request.check(before.version)?;
        let mut resource = self.changed(&Schema::GROUPS, &whole(&before))?;
        let members = members(&mut resource)?;
        if resource == before.resource && members == before.members {
            return Ok(());
        }
        self.claim("group", &resource, "displayName", Some((id, &before.resource))).await?;
        let row = GroupRow {
            resource,
            version: before.version + 1,
            changed_at: self.now,
            members,
            ..before.clone()
        };
        self.keep_group(id, row, Some(before)).await
    }

    pub(super) async fn remove_group(&mut self, id: ScimId) -> Result<(), Error> {
        self.tx.use_reserve();
        let before = self.group(id).await?;
        self.request.check(before.version)?;
        let name = before.resource["displayName"].as_str().unwrap_or_default().to_owned();
        let nobody = GroupRow { members: BTreeSet::new(), ..before.clone() };
        self.keep_group(id, nobody, Some(before)).await?;
        let key = name_key(self.tx, self.tenant, "group", &name).await?;
        self.tx.delete::<NameRow>(self.tenant, &key).await?;
        Ok(self.tx.delete::<GroupRow>(self.tenant, &id.0).await?)
    }

    async fn group(&self, id: ScimId) -> Result<GroupRow, Error> {
        let row = self.tx.get::<GroupRow>(self.tenant, &id.0).await?;
        row.ok_or_else(|| Refusal::NotFound.into())
    }

    /// Has the transaction remember a member's rows: thousands of round trips in turn would outlast it.
    async fn read_ahead(&self, member: ScimId) {
        let source = source();
        let id = member.to_string();
        let person = aesp_identity::find_person(self.tx, self.tenant, &source, &id);
        // What fails here is reported when it is read again.
        drop(join(self.user(member), person).await);
    }

    /// Keeps a group, and brings everybody up to date who came, left, or is in a group that has another name.
    async fn keep_group(&mut self, id: ScimId, row: GroupRow, before: Option<GroupRow>) -> Result<(), Error> {
        if group_name(&row.resource).is_none() {
            return Err(Refusal::Value("displayName can't be the name of a group".into()).into());
        }
        let renamed =
            before.as_ref().is_some_and(|before| group_name(&before.resource) != group_name(&row.resource));
        let before = before.map(|before| before.members).unwrap_or_default();
        let concerned: Vec<ScimId> = if renamed {
            before.union(&row.members).copied().collect()
        } else {
            before.symmetric_difference(&row.members).copied().collect()
        };
        if concerned.len() > MOST {
            let why =
                format!("a request changes the groups of at most {MOST} users; change members in batches");
            return Err(Refusal::TooMany(why).into());
        }
        self.tx.put(self.tenant, &id.0, &row).await?;
        let reads: Vec<_> = concerned.iter().map(|member| self.read_ahead(*member)).collect();
        join_all(reads).await;
        for member in concerned {
            let Some(mut user) = self.tx.get::<UserRow>(self.tenant, &member.0).await? else {
                return Err(Refusal::Value(format!("there is no user {member}")).into());
            };
            if row.members.contains(&member) {
                user.groups.insert(id)
            } else {
                user.groups.remove(&id)
            };
            self.keep_user(member, &user, true).await?;
        }
        Ok(())
    }
}

/// Takes the members out of what a client sent.
fn members(resource: &mut Value) -> Result<BTreeSet<ScimId>, Refusal> {
    let members =
        resource.as_object_mut().and_then(|resource| resource.remove("members")).unwrap_or_default();
    let member = |one: &Value| {
        let id = one["value"].as_str().unwrap_or_default();
        id.parse().map_err(|_| Refusal::Value(format!("there is no user `{id}`")))
    };
    members.as_array().into_iter().flatten().map(member).collect()
}

/// Returns a group with its members, as changes are about it.
pub(super) fn whole(row: &GroupRow) -> Value {
    let mut whole: Map<String, Value> = row.resource.as_object().cloned().unwrap_or_default();
    if !row.members.is_empty() {
        let members = row.members.iter().map(|id| json!({ "value": id.to_string(), "type": "User" }));
        whole.insert("members".into(), members.collect());
    }
    whole.into()
}
