//! Servers that are REST APIs: their settings, and the document and operations that are stored beside them.

mod rows;

use std::sync::Arc;

use aesp_openapi_server::{Access, Api, Operations, compress_document, document_digest, document_text};
use aesp_proto::{TenantId, v1};
use aesp_storage::Transaction;

pub use self::rows::document;
pub(crate) use self::rows::{Rows, delete, operations};
use crate::{Change, Error, Plan, Server, check_name, error::invalid, server::key};

const SEND_DOCUMENT: &str = "send it as openapi_document, as aesp server add --openapi does";

/// Returns a definition's choice of operations, if it is that of a REST API.
#[must_use]
pub fn openapi_of(definition: &v1::ServerDefinition) -> Option<&v1::ServerOpenapi> {
    definition.remote.as_ref()?.openapi.as_ref()
}

/// A REST API's server with its document and operations, all of one snapshot. Cheap to clone.
#[derive(Clone, Debug)]
pub struct RestApi {
    /// Its server.
    pub server: Arc<Server>,
    rows: Arc<Rows>,
}

impl RestApi {
    /// Returns nothing if no REST API has this name.
    ///
    /// # Errors
    /// [`Error::Invalid`] for what is no name; [`Error::Store`].
    pub async fn read(tx: &Transaction, tenant: TenantId, name: &str) -> Result<Option<Self>, Error> {
        check_name(name)?;
        let key = key(tx, tenant, name).await?;
        let Some(server) = tx.get::<Server>(tenant, &key).await?.filter(Server::is_rest) else {
            return Ok(None);
        };
        let rows = Rows::read(tx, tenant, &key).await?;
        Ok(Some(Self { server: Arc::new(server), rows: Arc::new(rows) }))
    }

    /// Returns it as it would be after a change.
    #[must_use]
    pub fn after(self, plan: Plan) -> Self {
        let server = Server {
            secret_names: plan.secrets.values.keys().cloned().collect(),
            definition: plan.definition,
            ..Arc::unwrap_or_clone(self.server)
        };
        Self { server: Arc::new(server), rows: plan.rest.unwrap_or(self.rows) }
    }

    /// Returns what its bridges serve. Not for an async thread.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if a later release has stored it.
    pub fn served(&self) -> Result<Api, aesp_proto::Error> {
        let access = Access::new(&self.server.definition, &self.server.secret_names);
        Api::new(Operations::unpack(&self.rows.operations.0)?, &access)
    }
}

impl Change {
    /// Returns whether it needs [`with_operations`](Self::with_operations) before it is planned.
    #[must_use]
    pub fn is_of_rest_api(&self) -> bool {
        self.definition.as_ref().and_then(openapi_of).is_some()
    }

    /// Reads the chosen operations of the change's document, or else of the stored one. Not for an async thread.
    ///
    /// # Errors
    /// `INVALID_REQUEST` if there is no document, it can't be read, or the choice gives no tool or too many.
    pub fn with_operations(mut self, stored: Option<&RestApi>) -> Result<Self, aesp_proto::Error> {
        let Some(definition) = &mut self.definition else { return Ok(self) };
        let Some(mut choice) = openapi_of(definition).cloned() else { return Ok(self) };
        let held = stored.and_then(|stored| openapi_of(&stored.server.definition));
        let sent = std::mem::take(&mut self.document);
        if sent.is_empty() && choice.document_digest.is_empty() {
            choice.document_digest = held.map(|held| held.document_digest.clone()).unwrap_or_default();
        }
        let has_document = held.is_some_and(|held| held.document_digest == choice.document_digest);
        let is_stored =
            |choice: &v1::ServerOpenapi| held.is_some_and(|held| has_same_operations(held, choice));
        let text = match stored {
            _ if !sent.is_empty() => Some(document_text(&sent)?),
            Some(stored) if has_document && !is_stored(&choice) => {
                Some(document_text(&stored.rows.document.0)?)
            }
            // The stored rows stay, or the plan refuses the change.
            _ => None,
        };
        if let Some(text) = text {
            choice.document_digest = document_digest(&text);
            let access = Access::new(definition, self.secrets.values.keys());
            let rows = draft(&text, &choice, held, &access, stored)?;
            let is_same =
                is_stored(&choice) && stored.is_some_and(|stored| stored.rows.operations == rows.operations);
            self.rest = (!is_same).then(|| Arc::new(rows));
        }
        definition.remote.get_or_insert_default().openapi = Some(choice);
        Ok(self)
    }
}

fn draft(
    text: &str,
    choice: &v1::ServerOpenapi,
    held: Option<&v1::ServerOpenapi>,
    access: &Access,
    stored: Option<&RestApi>,
) -> Result<Rows, aesp_proto::Error> {
    let document = compress_document(text)?;
    let earlier = stored.map(|stored| Operations::unpack(&stored.rows.operations.0)).transpose()?;
    let operations = Operations::draft(text, choice, held, &earlier.unwrap_or_default())?;
    let packed = operations.pack()?;
    Api::new(operations, access)?.checked_list()?;
    Ok(Rows::new(document, packed))
}

fn has_same_operations(one: &v1::ServerOpenapi, other: &v1::ServerOpenapi) -> bool {
    *one == v1::ServerOpenapi { follows_document: one.follows_document, ..other.clone() }
}

/// Refuses a change after which the definition and the stored operations wouldn't belong together.
pub(crate) fn check_change(
    change: &Change,
    old: Option<&v1::ServerDefinition>,
    new: &v1::ServerDefinition,
) -> Result<(), Error> {
    if old.is_some_and(|old| openapi_of(old).is_some() != openapi_of(new).is_some()) {
        let remedy = format!("run aesp server remove {}, and add it again", change.name);
        return invalid("a server can't change between MCP and a REST API", remedy);
    }
    if !change.document.is_empty() {
        return invalid(
            "openapi_document has no effect without a definition that has remote.openapi",
            "send both",
        );
    }
    let Some(choice) = openapi_of(new) else { return Ok(()) };
    let is_stored = old.and_then(openapi_of).is_some_and(|held| has_same_operations(held, choice));
    if change.rest.is_none() && !is_stored {
        return invalid("the Host doesn't have this REST API's OpenAPI document", SEND_DOCUMENT);
    }
    Ok(())
}

/// Refuses the settings that have no effect on a REST API.
pub(crate) fn check(definition: &v1::ServerDefinition) -> Result<(), Error> {
    if openapi_of(definition).is_none() {
        return Ok(());
    }
    if definition.isolation() != v1::ServerIsolation::Shared {
        let problem =
            "isolation has no effect on a REST API: the bridge keeps no session or cookie between two calls";
        return invalid(problem, "leave it out; for each caller's own account, use oauth or credential_in");
    }
    if !definition.may_ask.is_empty() {
        return invalid("may_ask has no effect on a REST API, which can't ask its callers", "leave it out");
    }
    Ok(())
}
