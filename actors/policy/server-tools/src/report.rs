//! Takes the list that a bridge reports.

use std::sync::Arc;

use aesp_audit::Event;
use aesp_catalog::{Contract, Proposal, Stage, Target};
use aesp_proto::{
    Error, ErrorCode, TenantId,
    actions::{self, Action},
    v1::{EventType, Outcome},
};
use aesp_servers::Server;
use aesp_storage::Transaction;
use futures::future::join_all;

use crate::{ServerTools, ToolList, choice::Revision, rows, tools::compute};

/// How many drafts are submitted together.
const BATCH: usize = 100;

/// Who reports the tools of which server.
#[derive(Clone, Debug)]
pub struct Report {
    /// The one tenant that the Runtime serves.
    pub tenant: TenantId,
    /// The server's name.
    pub server: String,
    /// The Runtime.
    pub runtime_id: String,
    /// The revision that the Host has assigned to this Runtime, and that it runs; 0 for a server of its own file.
    pub revision: u64,
}

/// What became of a report.
#[derive(Clone, Debug)]
pub struct Reported {
    /// For the bridge's status.
    pub digest: String,
    /// Whether it made drafts, which the nodes should then read.
    pub has_drafts: bool,
}

impl Report {
    /// Refuses a list that is not of the server as it is defined now.
    fn check(&self, server: Option<&Server>) -> Result<(), Error> {
        if Revision::of(server).is_run_by(self.revision) {
            return Ok(());
        }
        let message = format!("the Runtime does not run the current definition of {}", self.server);
        Err(Error::new(ErrorCode::StateConflict, message))
    }

    /// Refuses a write if the server was changed or removed after the report had been checked.
    async fn check_again(&self, tx: &Transaction, before: Option<u64>) -> Result<(), Error> {
        let now = aesp_servers::get(tx, self.tenant, &self.server).await?;
        if before.is_some() && now.is_none() {
            return Err(aesp_servers::Error::NotFound(self.server.clone()).into());
        }
        self.check(now.as_ref())
    }
}

impl ServerTools {
    /// Stores a server's list, and makes drafts of it if the server has a definition and no contracts.
    ///
    /// # Errors
    /// `NOT_FOUND` for a name without a definition or contracts, `STATE_CONFLICT` if the Runtime doesn't run the current definition,
    /// `INVALID_REQUEST` for what is no list. Nothing is stored then.
    pub async fn report(&self, report: Report, bytes: Vec<u8>) -> Result<Reported, Error> {
        let report = Arc::new(report);
        let server = self.find(report.tenant, &report.server).await?;
        report.check(server.as_ref())?;
        let list = Arc::new(compute(move || ToolList::parse(&bytes)).await?);
        self.store_list(&report, server.as_ref(), &list).await?;
        let mut reported = Reported { digest: list.digest().to_owned(), has_drafts: false };
        if let Some(server) = server
            && self.contracts(report.tenant, &report.server).await?.is_empty()
        {
            reported.has_drafts =
                Box::pin(self.draft_all(&report, server, Arc::unwrap_or_clone(list))).await?;
        }
        Ok(reported)
    }

    async fn store_list(
        &self,
        report: &Arc<Report>,
        server: Option<&Server>,
        list: &Arc<ToolList>,
    ) -> Result<(), Error> {
        let revision = Revision::of(server).stored();
        let index = self.index(report.tenant, &report.server).await?;
        if index.with(revision, list.digest()) == index {
            return Ok(());
        }
        let checked = server.map(|server| server.revision);
        let mut event = self.event(report, actions::SERVER_REPORT, aesp_servers::tag(&report.server));
        event.details.fields.push(("tools_digest".into(), list.digest().to_owned()));
        let report = Arc::clone(report);
        let list = Arc::clone(list);
        let stored = self.recorder.record_for(event.tenant, move |tx| {
            let report = Arc::clone(&report);
            let list = Arc::clone(&list);
            let event = event.clone();
            Box::pin(async move {
                report.check_again(tx, checked).await?;
                let is_new = rows::put(tx, report.tenant, &report.server, revision, &list).await?;
                Ok::<_, Error>(((), Vec::from_iter(is_new.then_some(event))))
            })
        });
        stored.await
    }

    /// Returns whether it stored any draft. What the catalogue refuses is left out; an upgrade says why.
    async fn draft_all(&self, report: &Arc<Report>, server: Server, list: ToolList) -> Result<bool, Error> {
        let tenant = report.tenant;
        let revision = server.revision;
        let plan = self.plan(tenant, &report.server, Some(server), list).await?;
        let targets: Vec<_> = plan.steps.into_iter().filter_map(|step| step.target).collect();
        let mut has_drafts = false;
        for batch in targets.chunks(BATCH) {
            let mut drafts = Vec::new();
            for Target { contract, stage } in batch {
                if let Stage::New(proposal) = stage {
                    drafts.push(self.draft(Arc::clone(report), revision, contract.clone(), proposal.clone()));
                }
            }
            for outcome in join_all(drafts).await {
                match outcome {
                    Err(error) if error.is_retryable() => return Err(error),
                    outcome => has_drafts |= outcome.unwrap_or(false),
                }
            }
        }
        if has_drafts {
            self.store.run(move |tx| Box::pin(aesp_catalog::note_import(tx, tenant))).await?;
        }
        Ok(has_drafts)
    }

    async fn draft(
        &self,
        report: Arc<Report>,
        revision: u64,
        contract: Contract,
        proposal: Proposal,
    ) -> Result<bool, Error> {
        let resource = format!("contract:{}@{}", contract.name(), contract.version());
        let event = self.event(&report, actions::CONTRACT_CREATE, resource);
        let contract = Arc::new(contract);
        let stored = self.recorder.record_for(event.tenant, move |tx| {
            let report = Arc::clone(&report);
            let contract = Arc::clone(&contract);
            let proposal = proposal.clone();
            let event = event.clone();
            Box::pin(async move {
                report.check_again(tx, Some(revision)).await?;
                let is_new = aesp_catalog::create_proposed(tx, report.tenant, &contract, &proposal).await?;
                Ok::<_, Error>((is_new, Vec::from_iter(is_new.then_some(event))))
            })
        });
        stored.await
    }

    fn event(&self, report: &Report, action: Action, resource: String) -> Event {
        let kind = EventType::ConfigurationChange;
        let mut event = Event::new(&self.entropy, report.tenant, kind, action, Outcome::Success);
        event.details.resource = resource;
        event.details.fields.push(("runtime_id".into(), report.runtime_id.clone()));
        event.details.fields.push(("server".into(), report.server.clone()));
        event
    }
}
