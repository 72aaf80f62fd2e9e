//! Gives a caller the reviewed instructions of the MCP servers that it may use.

use std::sync::Arc;

use aesp_catalog::{Compiled, Role, ServerKey};
use aesp_policy::Resource;
use aesp_proto::{
    Error, SessionId, actions,
    v1::{EventType, Outcome},
};
use aesp_toolsets::Offer;

use crate::{Caller, Calls, View, access::event_of, screened::ToolOutput};

/// The most text that one caller gets.
const MAX_BYTES: usize = 4 << 20;

impl Calls {
    /// Returns a section of text for each such server, screened and masked. `session` is the caller's own.
    ///
    /// # Errors
    /// The refusal of `tool.list`; those of the view and the audit log.
    pub async fn instructions(&self, caller: &Caller, session: SessionId) -> Result<Vec<String>, Error> {
        let tenant = caller.tenant();
        let view = self.views().get(tenant).await?;
        let all: Vec<_> = view.catalog.with_role(Role::Instructions).cloned().collect();
        let offered = self.of_usable_servers(&view, caller, all).await?;
        if offered.is_empty() {
            return Ok(Vec::new());
        }
        let resource = Resource::Session { id: session, owner: caller.principal_id(), tenant };
        let granted = self.access().permit(caller, &actions::TOOL_LIST, tenant, resource).await?;
        let mut shown = Vec::new();
        let mut bytes = 0;
        for one in offered {
            if bytes + one.contract().description().len() <= MAX_BYTES
                && !self.is_withheld(caller, &one).await?
                && let Some(entry) = self.entry(&granted, &view, session, &one).await?
            {
                bytes += entry.description.len();
                shown.push((one, entry.description));
            }
        }
        self.recorder()
            .append(vec![granted.event(EventType::DataAccess, Outcome::Success, "instructions")])
            .await?;
        self.access().still(&granted).await?;
        // INVARIANT R1: permissions may have changed meanwhile.
        let current = self.views().get(tenant).await?;
        if !current.same_revisions(&view) {
            let all = current.catalog.with_role(Role::Instructions).cloned().collect();
            let still = self.of_usable_servers(&current, caller, all).await?;
            shown.retain(|(one, _)| still.iter().any(|other| Arc::ptr_eq(one, other)));
        }
        let offer = view.offer_to(caller)?;
        Ok(shown.iter().map(|(one, text)| section(one, text, offer.as_ref())).collect())
    }

    /// Keeps the instructions of servers of which the caller may call anything. They need no grant of their own, unless they require roles.
    async fn of_usable_servers(
        &self,
        view: &View,
        caller: &Caller,
        all: Vec<Arc<Compiled>>,
    ) -> Result<Vec<Arc<Compiled>>, Error> {
        let offer = view.offer_to(caller)?;
        let mut kept = Vec::new();
        for one in all {
            if offer.as_ref().is_some_and(|offer| !offer.has(&one)) {
                continue;
            }
            let entries = view.catalog.siblings(&one, Role::Entry);
            if self.usable(view, caller, &entries, 1).await?.is_empty() {
                continue;
            }
            let is_open = one.contract().required_roles().is_empty();
            if is_open || !self.usable(view, caller, std::slice::from_ref(&one), 1).await?.is_empty() {
                kept.push(one);
            }
        }
        Ok(kept)
    }

    async fn is_withheld(&self, caller: &Caller, instructions: &Compiled) -> Result<bool, Error> {
        let contract = instructions.contract();
        let Some(said) = ToolOutput::in_instructions(contract) else { return Ok(false) };
        let screened = self.screen(contract, said, |kind, action, outcome| {
            let mut event = event_of(&self.access().entropy, caller, caller.tenant(), kind, &action, outcome);
            event.details.resource = format!("tool:{}@{}", contract.name(), contract.version());
            event
        });
        Ok(screened.await?.is_some())
    }
}

/// Puts a heading above a server's text, which calls its tools by their own names.
fn section(instructions: &Compiled, text: &str, offer: Option<&Offer<'_>>) -> String {
    let mut heading = match instructions.server() {
        Some(ServerKey::Name(name)) => format!("# Instructions of the server {name}"),
        _ => "# Instructions of a server".to_owned(),
    };
    let prefix = instructions.imported().and_then(|imported| imported.prefix.as_deref());
    let is_stripped = offer.is_some_and(|offer| offer.strips_prefix_of(instructions));
    if let Some(prefix) = prefix.filter(|prefix| !prefix.is_empty() && !is_stripped) {
        heading.extend([", whose tools have the prefix ", prefix]);
    }
    format!("{heading}\n\n{text}")
}
