//! Changes that may need an approval first.

use std::sync::Arc;

use aesp_call::Granted;
use aesp_governance::{Artifact, Sort, Status, Wish};
use aesp_proto::{
    ApprovalId, Error, ErrorCode, TenantId, actions,
    v1::{EventType, Outcome},
};
use aesp_storage::Transaction;
use futures::{FutureExt as _, future::BoxFuture};
use serde_json::{Value, json};

use super::{
    Base,
    base::{Body, Fields},
};

/// What may need an approval, each with its content for those who decide.
pub type Wanted = Vec<(Artifact, Value)>;

impl Base {
    /// As [`Base::change`], for what workflows of approval may be demanded for. `wanted` says what that is. Where an approval is
    /// missing it is asked for, and the refusal names the request; the same change succeeds when it is repeated after the approval.
    pub async fn governed<T, W, F>(
        &self,
        granted: &Granted,
        resource: String,
        wanted: W,
        body: F,
    ) -> Result<T, Error>
    where
        T: Send + 'static,
        W: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<Wanted, Error>> + Send + Sync + 'static,
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, Error>> + Send + Sync + 'static,
    {
        let value = self.commit_governed(granted, resource, wanted, body).await?;
        self.propagation.apply(granted.tenant()).await?;
        Ok(value)
    }

    /// As [`Base::governed`], and leaves [`Propagation::apply`](aesp_node_propagation::Propagation::apply) to the caller.
    pub async fn commit_governed<T, W, F>(
        &self,
        granted: &Granted,
        resource: String,
        wanted: W,
        body: F,
    ) -> Result<T, Error>
    where
        T: Send + 'static,
        W: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<Wanted, Error>> + Send + Sync + 'static,
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<T, Error>> + Send + Sync + 'static,
    {
        let committed = self.commit_governed_noting(granted, resource, wanted, move |tx| {
            let done = body(tx);
            Box::pin(async move { Ok((Fields::new(), done.await?)) })
        });
        committed.await
    }

    /// As [`Base::commit_governed`], with fields in the record that only the transaction knows.
    pub async fn commit_governed_noting<T, W, F>(
        &self,
        granted: &Granted,
        resource: String,
        wanted: W,
        body: F,
    ) -> Result<T, Error>
    where
        T: Send + 'static,
        W: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<Wanted, Error>> + Send + Sync + 'static,
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<(Fields, T), Error>> + Send + Sync + 'static,
    {
        let tenant = granted.tenant();
        let now = self.clock.now();
        let wanted = Arc::new(wanted);
        let body = Arc::new(body);
        let within = Arc::clone(&wanted);
        let changed = self.commit_noting(granted, &resource, move |tx| {
            let wanted = Arc::clone(&within);
            let body = Arc::clone(&body);
            Box::pin(async move {
                let mut taken = Vec::<String>::new();
                for (artifact, _) in wanted(tx).await? {
                    if let Some(id) = aesp_governance::require(tx, tenant, &artifact, now).await? {
                        taken.push(id.to_string());
                    }
                }
                let (mut fields, value) = body(tx).await?;
                if !taken.is_empty() {
                    fields.push(("approval_id".to_owned(), taken.join("; ")));
                }
                Ok((fields, value))
            })
        });
        match changed.boxed().await {
            Err(error) if error.code() == ErrorCode::ApprovalRequired => {
                Err(self.ask(granted, wanted).await?)
            }
            changed => changed,
        }
    }

    /// Asks for every approval that is missing, on record. Returns the refusal that names the requests.
    async fn ask(&self, granted: &Granted, wanted: Arc<Body<Wanted>>) -> Result<Error, Error> {
        let tenant = granted.tenant();
        let now = self.clock.now();
        let requester = granted.caller().principal_id();
        let wish = Wish { on_behalf_of: granted.caller().on_behalf_of(), ..Wish::default() };
        let mut event = granted.event(EventType::ConfigurationChange, Outcome::Success, "");
        event.action = actions::APPROVAL_REQUEST.into();
        let entropy = self.entropy.clone();
        let asked = self.recorder.record_for(tenant, move |tx| {
            let wanted = Arc::clone(&wanted);
            let event = event.clone();
            let entropy = entropy.clone();
            let wish = wish.clone();
            Box::pin(async move {
                let mut missing = Vec::new();
                let mut events = Vec::new();
                for (artifact, content) in wanted(tx).await? {
                    let id = ApprovalId::timed(now, &entropy);
                    let new = aesp_governance::NewRequest {
                        id,
                        artifact: &artifact,
                        content: &content,
                        requester,
                        wish: &wish,
                    };
                    let approval = aesp_governance::request_demanded(tx, tenant, new, now).await?;
                    let Some(approval) = approval.filter(|one| one.status(now) == Status::Pending) else {
                        continue;
                    };
                    let mut event = event.clone();
                    event.id = aesp_audit::Event::new_id(&entropy);
                    event.details.resource = format!("approval:{}", approval.id);
                    event.details.fields.push((artifact.sort.to_string(), artifact.id));
                    events.push(event);
                    missing.push(approval.id.to_string());
                }
                Ok::<_, Error>((missing, events))
            })
        });
        let missing = asked.await?;
        let Some(first) = missing.first() else {
            let error = Error::new(ErrorCode::StateConflict, "the request has just been approved");
            return Ok(error.remedy("repeat the same request"));
        };
        let ids = missing.join(", ");
        Ok(Error::new(ErrorCode::ApprovalRequired, format!("this needs approval first: {ids}"))
            .detail("approval_id", first)
            .remedy("repeat the same request once it is approved: aesp approval list shows who decides"))
    }
}

/// Returns the roles that an account or a group is to get, each with all that it inherits: what is demanded for a role is demanded
/// under whatever name somebody gets it.
pub async fn roles(
    tx: &Transaction,
    tenant: TenantId,
    account: &str,
    roles: &[String],
    expires_at_ms: i64,
    condition: &str,
) -> Result<Wanted, Error> {
    let mut wanted = Wanted::new();
    for role in roles {
        for included in &aesp_policy::with_inherited(tx, tenant, vec![role.clone()]).await? {
            let mut content = json!({ "account": account, "role": role, "expires_at_ms": expires_at_ms });
            if !condition.is_empty() {
                content["condition"] = condition.into();
            }
            let mut id = format!("{account} {role}");
            if included != role {
                content["includes"] = included.as_str().into();
                id = format!("{id} ({included})");
            }
            wanted.push(change(Sort::Role, included, id, content));
        }
    }
    Ok(wanted)
}

/// Says for [`Base::governed`] what is to hold of one thing, where that is known beforehand.
pub fn known(
    sort: Sort,
    name: &str,
    content: Value,
) -> impl for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<Wanted, Error>> + Send + Sync + 'static {
    let wanted = change(sort, name, name.to_owned(), content);
    move |_| {
        let wanted = wanted.clone();
        Box::pin(async move { Ok(vec![wanted]) })
    }
}

/// Returns a change whose content may be shown to those who decide.
pub fn change(sort: Sort, name: &str, id: String, content: Value) -> (Artifact, Value) {
    (Artifact::change(sort, name, id, content.to_string().as_bytes()), content)
}

/// Returns what approvers see of the message `aesp.v1.NAME`, and what its approval is for.
pub fn content(name: &str, message: &impl prost::Message) -> Result<Value, Error> {
    let descriptor = aesp_proto::descriptors().get_message_by_name(&format!("aesp.v1.{name}"));
    let descriptor = descriptor.ok_or_else(|| Error::internal("the message is unknown"))?;
    let dynamic = prost_reflect::DynamicMessage::decode(descriptor, &*message.encode_to_vec())
        .map_err(Error::internal)?;
    let options = prost_reflect::SerializeOptions::new().use_proto_field_name(true);
    let mut value =
        dynamic.serialize_with_options(serde_json::value::Serializer, &options).map_err(Error::internal)?;
    value.sort_all_objects();
    Ok(value)
}

/// Makes a change that weakens a compliance profile need an approval even without a workflow, and shows its approvers why.
pub fn weakening(mut artifact: Artifact, mut content: Value, profile: Option<&str>) -> (Artifact, Value) {
    if let Some(profile) = profile {
        artifact.always = true;
        content["weakens_profile"] = profile.into();
    }
    (artifact, content)
}

/// Returns a draft of a contract that is to go into service; what is in service needs nothing.
pub async fn contract(tx: &Transaction, owner: TenantId, name: &str, version: &str) -> Result<Wanted, Error> {
    let found = aesp_governance::contract(tx, owner, name, version).await?;
    Ok(found.map(|contract| (Artifact::contract(&contract), contract.document())).into_iter().collect())
}
