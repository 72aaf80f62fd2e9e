//! What the records of a policy's life say beside its name.

use aesp_call::Granted;
use aesp_policy::{Canary, Version};
use aesp_proto::{Error, TokenId};
use aesp_storage::Transaction;
use futures::future::BoxFuture;
use serde_json::{Value, json};

use super::Policies;

type Fields = Vec<(String, String)>;

/// Names the policy as decisions do, the version concerned, and whom that is tried with.
pub(super) fn fields(id: TokenId, version: Option<&Version>, canary: Option<&Canary>) -> Fields {
    let mut fields = vec![("policy_id".to_owned(), id.to_string())];
    fields.extend(version.map(|version| ("version".to_owned(), version.to_string())));
    fields.extend(canary.map(|canary| ("canary".to_owned(), tried_with(canary).to_string())));
    fields
}

/// Says whom a version is tried with.
pub(super) fn tried_with(canary: &Canary) -> Value {
    json!({ "percent": canary.percent, "principals": canary.principals, "shadow": canary.shadow })
}

impl Policies {
    /// Commits a change with its record, where only the transaction knows which version it is about.
    pub(super) async fn commit<T, F>(&self, granted: &Granted, resource: &str, body: F) -> Result<T, Error>
    where
        T: Send + 'static,
        F: for<'t> Fn(&'t Transaction) -> BoxFuture<'t, Result<(Fields, T), Error>> + Send + Sync + 'static,
    {
        let events = granted.changed(resource);
        let recorded = self.0.recorder.record(move |tx| {
            let (mut events, done) = (events.clone(), body(tx));
            Box::pin(async move {
                let (fields, value) = done.await?;
                for event in &mut events {
                    event.details.fields.extend_from_slice(&fields);
                }
                Ok::<_, Error>((value, events))
            })
        });
        self.0.checked(granted, resource, recorded.await).await
    }
}
