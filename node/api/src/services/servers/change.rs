//! Creates and updates a server, under approval workflows and on record.

use std::sync::Arc;

use aesp_call::Granted;
use aesp_governance::{Artifact, Sort};
use aesp_proto::{Error, ErrorCode, TenantId, redact_url};
use aesp_servers::{Change, Plan, Server};
use aesp_storage::Transaction;
use serde_json::json;

use super::{Servers, resource};
use crate::services::{
    base::Fields,
    governed::{Wanted, content},
};

/// A change, and the snapshot from which its transaction catches up.
struct Asked {
    tenant: TenantId,
    change: Change,
    known: aesp_servers::Servers,
}

impl Servers {
    /// Stores a server. When this returns, every node's view has it.
    pub(super) async fn store(&self, granted: &Granted, change: Change) -> Result<Server, Error> {
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let resource = resource(change.name());
        let change = Box::pin(self.base.server_tools.with_operations(tenant, change)).await;
        let change = self.base.checked(granted, &resource, change).await?;
        let known = self.base.views.get(tenant).await?.servers.clone();
        let asked = Arc::new(Asked { tenant, change, known });
        let to_approve = Arc::clone(&asked);
        let stored = self.base.commit_governed_noting(
            granted,
            resource,
            move |tx| {
                let asked = Arc::clone(&to_approve);
                Box::pin(async move { asked.wanted(tx).await })
            },
            move |tx| {
                let asked = Arc::clone(&asked);
                Box::pin(async move {
                    let plan = asked.plan(tx).await?;
                    Ok((fields(&plan), plan.store(tx, tenant, now).await?))
                })
            },
        );
        let server = stored.await?;
        self.base.propagation.apply(tenant).await?;
        Ok(server)
    }

    /// Refuses a server that is listed, but has no definition to change.
    pub(super) async fn check_defined(&self, granted: &Granted, name: &str) -> Result<(), Error> {
        let tenant = granted.tenant();
        let is_defined = self.base.views.get(tenant).await?.servers.get(name).is_some();
        if is_defined || !self.is_tagged(tenant, name).await? {
            return Ok(());
        }
        let refusal = Error::new(ErrorCode::NotFound, format!("the Host has only the contracts of {name:?}"))
            .remedy("define the server with aesp server add or aesp setup, which keep its contracts");
        self.base.checked(granted, &resource(name), Err(refusal)).await
    }
}

impl Asked {
    async fn plan(&self, tx: &Transaction) -> Result<Plan, Error> {
        Ok(self.change.plan(tx, self.tenant, &self.known).await?)
    }

    /// Returns what approvers decide on. They see the names of the secrets, and the artifact's digest binds the values.
    async fn wanted(&self, tx: &Transaction) -> Result<Wanted, Error> {
        let plan = self.plan(tx).await?;
        if plan.unchanged().is_some() {
            return Ok(Wanted::new());
        }
        let name = self.change.name();
        let mut shown = json!({
            "server": name,
            "definition": content("ServerDefinition", plan.definition())?,
            "secrets_set": plan.secrets_set,
            "secrets_removed": plan.secrets_removed,
        });
        if let Some(before) = &plan.before {
            shown["before"] = content("ServerDefinition", &before.definition())?;
        }
        if plan.ends_connections() {
            shown["ends_connections"] = true.into();
        }
        let mut bound = shown.to_string().into_bytes();
        bound.extend(plan.secrets_digest(tx, self.tenant).await?.0);
        Ok(vec![(Artifact::change(Sort::Server, name, name, &bound), shown)])
    }
}

/// Returns what the audit event says of a change. A path or an argument may hold a secret that nothing recognised, so it has neither.
fn fields(plan: &Plan) -> Fields {
    if plan.unchanged().is_some() {
        return vec![("unchanged".to_owned(), "true".to_owned())];
    }
    let definition = plan.definition();
    let url = definition.remote.as_ref().map(|remote| redact_url(&remote.url));
    let program = definition.program.as_ref().and_then(|program| program.command.first());
    let isolation = definition.isolation().as_str_name().trim_start_matches("SERVER_ISOLATION_");
    let mut references: Vec<String> = definition.secret_references.values().cloned().collect();
    references.sort();
    let oauth = definition.remote.as_ref().and_then(|remote| remote.oauth.as_ref());
    let grant = oauth.map(|oauth| oauth.grant().as_str_name().trim_start_matches("OAUTH_GRANT_"));
    let provider = oauth
        .and_then(|oauth| [&oauth.token_endpoint, &oauth.issuer].into_iter().find(|url| !url.is_empty()));
    let document = aesp_servers::openapi_of(definition).map(|openapi| openapi.document_digest.clone());
    let all = [
        ("url", url.unwrap_or_default()),
        ("openapi_document", document.unwrap_or_default()),
        ("program", program.cloned().unwrap_or_default()),
        ("isolation", isolation.to_ascii_lowercase()),
        ("oauth", grant.unwrap_or_default().to_ascii_lowercase()),
        ("oauth_provider", provider.map(|url| redact_url(url)).unwrap_or_default()),
        ("ends_connections", if plan.ends_connections() { "true" } else { "" }.to_owned()),
        ("secrets_set", plan.secrets_set.join(", ")),
        ("secrets_removed", plan.secrets_removed.join(", ")),
        ("secret_references", references.join(", ")),
    ];
    let given = all.into_iter().filter(|(_, value)| !value.is_empty());
    given.map(|(name, value)| (name.to_owned(), value)).collect()
}
