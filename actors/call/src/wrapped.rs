//! What the wrappers of a toolset in search mode may call.

use aesp_catalog::{Compiled, Effects};
use aesp_mcp::wrapper::{CALL_READ_ONLY_TOOL, CALL_TOOL, not_found};
use aesp_proto::{Error, ErrorCode, v1::ToolWrapper};
use aesp_toolsets::Mode;

use crate::{Caller, View, request::CallRequest};

impl View {
    /// Returns whether the caller's request came through a toolset in search mode.
    #[must_use]
    pub fn is_searched_by(&self, caller: &Caller) -> bool {
        matches!(self.offer_to(caller), Ok(Some(offer)) if offer.mode() == Mode::Search)
    }

    /// Refuses a tool that this wrapper must not call.
    ///
    /// INVARIANT: a client lets the read-only wrapper run without asking its user. So this is part of each decision on a call, and
    /// a new default version that is not read-only ends a call of the old one.
    pub(crate) fn check_wrapper(&self, wrapper: ToolWrapper, tool: &Compiled) -> Result<(), Error> {
        if wrapper == ToolWrapper::Unspecified {
            return Ok(());
        }
        // A client keeps such a tool from its model only if it sees the tool's own name.
        if !is_for_models(tool) {
            return Err(not_found());
        }
        if wrapper == ToolWrapper::Any {
            return Ok(());
        }
        let only_reads = |one: &Compiled| one.contract().effects() == Effects::ReadOnly;
        let default = self.catalog.find(tool.contract().name(), None);
        if only_reads(tool) && default.is_some_and(|default| only_reads(default)) {
            return Ok(());
        }
        let message = format!("the tool may change something, so {CALL_READ_ONLY_TOOL} doesn't call it");
        Err(Error::new(ErrorCode::AuthorizationDenied, message).remedy(format!("call it with {CALL_TOOL}")))
    }
}

impl CallRequest {
    pub(crate) fn wrapper(&self) -> ToolWrapper {
        self.mcp.as_ref().map(|mcp| mcp.wrapper()).unwrap_or_default()
    }
}

/// Returns whether a tool is meant for models, and not only for its server's apps.
pub(crate) fn is_for_models(tool: &Compiled) -> bool {
    tool.imported().is_none_or(|imported| imported.is_for_models)
}
