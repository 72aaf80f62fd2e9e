//! Finds what a toolset offered at an earlier time.
//!
//! It starts from the present and takes back the changes that the log has since then. So it needs no event older than that time, which
//! retention may have erased. The older events that are still readable prove the result.

use std::{borrow::Cow, sync::Arc};

use aesp_audit::{Filter, Query, fields::OTHER_TENANT};
use aesp_catalog::{Rewind, Snapshot};
use aesp_proto::{
    Error, ErrorCode, TenantId, Timestamp,
    v1::{self, AuditEvent, Outcome},
};
use aesp_search::Index;
use aesp_servers::Servers;
use aesp_storage::Store;

use crate::{
    Definition, Offer, Toolsets,
    changes::{DIGEST, DIGEST_BEFORE},
    resource,
    toolset::definition_key,
    toolsets::is_server,
};

const CONTRACT_ACTIONS: [&str; 3] = ["contract.activate", "contract.deprecate", "contract.retire"];
const TOOLSET_ACTIONS: [&str; 3] = ["toolset.create", "toolset.update", "toolset.delete"];
/// Events that are read at once.
const PAGE: usize = 1_000;

/// The parts of a tenant's view that make its offers. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Present {
    /// Whose they are.
    pub tenant: TenantId,
    /// Its stored toolsets.
    pub toolsets: Toolsets,
    /// Its contracts in service.
    pub catalog: Arc<Snapshot>,
    /// Its servers.
    pub servers: Servers,
}

/// Reads what a toolset offered at one time, from the events of the changes.
#[derive(Debug)]
pub struct Past {
    present: Present,
    name: String,
    at: Timestamp,
    /// The tenant's own contracts, and the platform's.
    own: Rewind,
    platform: Rewind,
    /// The last change of the toolset until then, and the first since.
    last_change: Option<AuditEvent>,
    next_change: Option<AuditEvent>,
    /// Events since then that don't say what they changed.
    unreadable: usize,
    /// Events that count as later by their place in the log, although their time is not.
    out_of_order: usize,
}

impl Past {
    /// Begins the question about a toolset. `present` must have every change until `at`.
    #[must_use]
    pub fn new(present: Present, name: &str, at: Timestamp) -> Self {
        Self {
            own: Rewind::new(present.tenant),
            platform: Rewind::new(TenantId::PLATFORM),
            present,
            name: name.to_owned(),
            at,
            last_change: None,
            next_change: None,
            unreadable: 0,
            out_of_order: 0,
        }
    }

    /// Reads the changes in the tenant's log, and in the platform's those of the contracts that it may have offered.
    ///
    /// # Errors
    /// The search's.
    pub async fn read(&mut self, index: &Index) -> Result<(), Error> {
        let tenant = self.present.tenant;
        self.read_log(index, tenant, [CONTRACT_ACTIONS, TOOLSET_ACTIONS].concat()).await?;
        if tenant != TenantId::PLATFORM {
            self.read_log(index, TenantId::PLATFORM, CONTRACT_ACTIONS.to_vec()).await?;
        }
        Ok(())
    }

    async fn read_log(
        &mut self,
        index: &Index,
        owner: TenantId,
        actions: Vec<&'static str>,
    ) -> Result<(), Error> {
        let filter = Filter {
            actions: actions.into_iter().map(str::to_owned).collect(),
            outcomes: vec![Outcome::Success],
            external: Some(false),
            ..Filter::default()
        };
        let mut query = Query { filter, limit: PAGE, ..Query::new(owner) };
        // Clocks differ between nodes, so the order of the log decides.
        let mut is_later = false;
        loop {
            let page = index.search(&query).await?.page;
            for event in page.events {
                is_later |= event.timestamp_ms > self.at.0;
                self.note(owner, event, is_later);
            }
            if page.next_cursor.is_empty() {
                return Ok(());
            }
            query.cursor = page.next_cursor;
        }
    }

    /// Takes in the next change of `owner`'s log.
    pub(crate) fn note(&mut self, owner: TenantId, event: AuditEvent, is_later: bool) {
        if event.metadata.contains_key(OTHER_TENANT) {
            return;
        }
        if is_later && event.timestamp_ms <= self.at.0 {
            self.out_of_order += 1;
        }
        let is_readable = if event.resource == resource(&self.name) {
            if is_later {
                self.next_change.get_or_insert(event);
            } else {
                self.last_change = Some(event);
            }
            true
        } else if event.resource.starts_with("toolset:") {
            true
        } else if owner == self.present.tenant {
            self.own.note(&event, is_later)
        } else {
            self.platform.note(&event, is_later)
        };
        if is_later && !is_readable {
            self.unreadable += 1;
        }
    }

    /// Returns a page of the offer: the contracts whose names come after `cursor`.
    ///
    /// # Errors
    /// `NOT_FOUND` if there was no such toolset; the store's.
    pub async fn page(self, store: &Store, cursor: String) -> Result<v1::ToolsetOffer, Error> {
        let stored = self.stored_definition(store).await?;
        let catalog = self.own.apply(store, &self.present.catalog).await?;
        let catalog = self.platform.apply(store, &catalog).await?;
        let page = tokio::task::spawn_blocking(move || self.describe(stored, &catalog, &cursor));
        page.await.map_err(Error::internal)?
    }

    /// Returns the digest of the definition that was stored under the name.
    fn digest(&self) -> Option<&String> {
        match &self.next_change {
            Some(event) => event.metadata.get(DIGEST_BEFORE),
            None => self.present.toolsets.get(&self.name).map(|toolset| &toolset.digest),
        }
    }

    async fn stored_definition(&self, store: &Store) -> Result<Option<Definition>, Error> {
        let Some(digest) = self.digest() else { return Ok(None) };
        let tenant = self.present.tenant;
        let found = store.run_borrowing(|tx| {
            Box::pin(async move {
                let key = definition_key(tx, tenant, digest).await?;
                Ok::<_, Error>(tx.get::<Definition>(tenant, &key).await?)
            })
        });
        match found.await? {
            Some(definition) if definition.digest() == *digest => Ok(Some(definition)),
            _ => Err(Error::internal("the store lacks a definition of a toolset that the log names")),
        }
    }

    fn describe(
        &self,
        stored: Option<Definition>,
        catalog: &Snapshot,
        cursor: &str,
    ) -> Result<v1::ToolsetOffer, Error> {
        let servers = &self.present.servers;
        let definition = match stored {
            Some(definition) => definition,
            None if is_server(&self.name, catalog, servers) => Definition::of_server(&self.name),
            None => return Err(self.not_found()),
        };
        let mut page = Offer::new(Cow::Owned(definition), catalog, servers).page(&self.name, cursor);
        page.definition_digest = self.digest().cloned().unwrap_or_default();
        let proof = self.last_change.as_ref().filter(|event| event.metadata.get(DIGEST) == self.digest());
        page.definition_event_id = proof.map(|event| event.event_id.clone()).unwrap_or_default();
        for offered in &mut page.contracts {
            let proof = self.own.proof(offered).or_else(|| self.platform.proof(offered));
            offered.event_id = proof.unwrap_or_default().to_owned();
        }
        page.warnings = self.warnings(&page, catalog);
        Ok(page)
    }

    fn warnings(&self, page: &v1::ToolsetOffer, catalog: &Snapshot) -> Vec<String> {
        let mut warnings = Vec::new();
        if self.unreadable > 0 {
            warnings.push(format!(
                "{} of the later changes are erased or were recorded without digests, so the offer may have differed",
                self.unreadable
            ));
        }
        if self.out_of_order > 0 {
            warnings.push(format!(
                "{} of the changes until that time follow a later one in the log, and are left out",
                self.out_of_order
            ));
        }
        if !page.definition_digest.is_empty() && page.definition_event_id.is_empty() {
            warnings.push("the event that put this definition in force is no longer readable".to_owned());
        }
        let unproven = page.contracts.iter().filter(|offered| offered.event_id.is_empty()).count();
        if unproven > 0 {
            warnings.push(format!(
                "no readable event until then has the digest of {unproven} of these contracts; their digests are the catalogue's"
            ));
        }
        if let Some(missing) = self.own.missing_from(catalog) {
            warnings
                .push(format!("the log has {missing} in service at that time, and the catalogue does not"));
        }
        warnings
    }

    fn not_found(&self) -> Error {
        let message = if self.unreadable > 0 || self.out_of_order > 0 {
            "the log has no such toolset at that time, but some changes are unreadable or out of order"
        } else {
            "there was no such toolset at that time"
        };
        Error::new(ErrorCode::NotFound, message)
            .remedy("see when it changed: aesp audit search --resource toolset:NAME")
    }
}
