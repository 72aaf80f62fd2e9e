//! Threat detection judges a tool by its own name at its server. What an administrator calls the server must change no decision.

use std::{
    collections::HashMap,
    sync::{PoisonError, RwLock},
};

use aesp_catalog::{Compiled, Digest, ServerKey};
use aesp_servers::Servers;
use aesp_threat::Tool;

/// The tools of one view that have been called, as threat detection sees them.
#[derive(Debug, Default)]
pub(crate) struct JudgedTools(RwLock<HashMap<Digest, Tool>>);

impl JudgedTools {
    /// Returns a contract's tool. `servers` are those of the view.
    pub(crate) fn get(&self, compiled: &Compiled, servers: &Servers) -> Tool {
        let contract = compiled.contract();
        let known = self.0.read().unwrap_or_else(PoisonError::into_inner).get(&contract.digest()).copied();
        if let Some(tool) = known {
            return tool;
        }
        let name = own_name(contract.name(), &prefixes(compiled, servers));
        let tool = Tool::new(name, contract.exposure());
        // Runtimes may register any number of those.
        if !contract.is_development() {
            self.0.write().unwrap_or_else(PoisonError::into_inner).insert(contract.digest(), tool);
        }
        tool
    }
}

/// Returns the prefixes that a contract's name may have, the likeliest first.
fn prefixes(compiled: &Compiled, servers: &Servers) -> Vec<String> {
    let server = match compiled.server() {
        Some(ServerKey::Name(name)) => servers.get(name),
        Some(ServerKey::Prefix(_)) | None => None,
    };
    let mut prefixes = server.map(|server| server.prefixes()).unwrap_or_default();
    prefixes.extend(compiled.imported().and_then(|imported| imported.prefix.clone()));
    prefixes
}

fn own_name<'n>(name: &'n str, prefixes: &[String]) -> &'n str {
    prefixes.iter().find_map(|prefix| name.strip_prefix(prefix.as_str())).unwrap_or(name)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use aesp_catalog::{Compiler, Contract, import_mcp_with};
    use aesp_proto::v1::ImportMcpRequest;
    use serde_json::json;

    use super::*;

    fn judged(name: &str, prefix: &str, tags: &[&str]) -> String {
        let list = json!({ "tools": [{ "name": name, "description": "Works", "inputSchema": { "type": "object" } }] });
        let request = ImportMcpRequest {
            tools_json: list.to_string().into_bytes(),
            version: "1.0.0".into(),
            name_prefix: prefix.into(),
            tags: tags.iter().map(|tag| (*tag).to_owned()).collect(),
            ..ImportMcpRequest::default()
        };
        let import = import_mcp_with(&request).unwrap();
        let contract = Contract::from_draft(&import.drafts[0], BTreeSet::new()).unwrap();
        let compiled = Compiler::new().compile(&contract).unwrap();
        format!("{:?}", JudgedTools::default().get(&compiled, &Servers::default()))
    }

    #[test]
    fn a_tool_is_judged_alike_whatever_its_server_is_called() {
        for name in ["fork_repository", "get_event", "read_text_file"] {
            let bare = judged(name, "", &[]);
            for server in ["code-search", "outlook", "file-browser"] {
                let prefix = format!("{server}_");
                let tag = format!("server:{server}");
                assert_eq!(judged(name, &prefix, &[tag.as_str()]), bare, "{tag} {name}");
                assert_eq!(judged(name, &prefix, &[]), bare, "{prefix}{name}");
            }
        }
    }

    #[test]
    fn one_prefix_is_left_out_and_the_current_one_is_tried_first() {
        let prefixes = ["git_", "code-search_"].map(String::from);
        assert_eq!(own_name("git_git_status", &prefixes), "git_status");
        assert_eq!(own_name("code-search_fork", &prefixes), "fork");
        assert_eq!(own_name("git_status", &["", "git_"].map(String::from)), "git_status");
    }
}
