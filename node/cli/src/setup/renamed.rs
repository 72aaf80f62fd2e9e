//! Recognises a server that was imported before under another name, so that renaming it lifts no restriction.

use std::collections::{BTreeSet, HashSet};

use aesp_proto::v1;

use super::{
    access::Access,
    tools::{Contract, History, SERVER_TAG, VERSION, is_of_server, refused_tool},
};

/// Begin the tags with a contract's fingerprints, which don't depend on the server's name or prefix.
const SOURCE_TAG: &str = "mcp-tool:";
const SHAPE_TAG: &str = "mcp-shape:";

/// A new server that has tools of one that is no longer in the file.
pub(super) struct Renamed<'a> {
    pub(super) server: &'a str,
    pub(super) former: &'a str,
    /// Whether an administrator has changed the former server's role, its assignment or its tools.
    pub(super) was_restricted: bool,
}

/// Returns those of the file's servers that were renamed.
pub(super) fn find<'a>(
    servers: &[&'a str],
    imported: &v1::ImportResponse,
    history: &'a History,
    access: &Access<'_>,
) -> Vec<Renamed<'a>> {
    let is_restricted = |former: &str| {
        let is_changed = |one: &Contract| {
            one.approval_status() != v1::ContractStatus::Active || one.contract_version != VERSION
        };
        !access.has_whole_role(former)
            || history.reviewed().any(|one| is_of_server(one, former) && is_changed(one))
    };
    let mut renamed = Vec::new();
    for &server in servers.iter().filter(|server| !history.has_server(server)) {
        let mut formers = servers_with_tools_of(server, imported, history);
        formers.retain(|former| !servers.contains(former));
        let restricted = formers.iter().find(|former| is_restricted(former));
        if let Some(&former) = restricted.or(formers.first()) {
            renamed.push(Renamed { server, former, was_restricted: restricted.is_some() });
        }
    }
    renamed
}

/// Returns the earlier servers that have one of this server's tools: by its fingerprint, or by its name if the import refused that.
fn servers_with_tools_of<'a>(
    server: &str,
    imported: &v1::ImportResponse,
    history: &'a History,
) -> BTreeSet<&'a str> {
    let own = imported.drafts.iter().filter(|one| is_of_server(one, server) && !is_completion(one));
    let tags = own.flat_map(|one| &one.compliance_tags);
    let fingerprints: HashSet<_> =
        tags.filter(|tag| tag.starts_with(SOURCE_TAG) || tag.starts_with(SHAPE_TAG)).collect();
    let refused = imported.refused.iter().filter_map(refused_tool);
    let names: HashSet<_> = refused.filter(|(of, _)| *of == server).map(|(_, tool)| tool).collect();
    let is_shared = |one: &&Contract| {
        names.contains(one.name.as_str()) || one.compliance_tags.iter().any(|tag| fingerprints.contains(tag))
    };
    let tags = history.reviewed().filter(is_shared).flat_map(|one| &one.compliance_tags);
    tags.filter_map(|tag| tag.strip_prefix(SERVER_TAG)).collect()
}

/// Returns whether a draft is the contract that completes arguments, whose fingerprint is the same for every server.
fn is_completion(draft: &Contract) -> bool {
    let is_tool = draft.traits.as_ref().is_none_or(|traits| traits.kind() == v1::ContractKind::Tool);
    is_tool && !draft.compliance_tags.iter().any(|tag| tag.starts_with(SHAPE_TAG))
}
