//! A bridge's servers, by the names that its file or the Host gives them.

use std::{collections::BTreeMap, sync::Arc};

use aesp_mcp::{Listed, split};
use aesp_proto::v1;
use serde_json::Value;

use crate::{
    AllowedHosts, BridgeOptions, Error, launch::Launch, oauth::Oauth, report::Report, rest::Rest,
    selection::Offered, server::Server,
};

/// A server that the bridge reports to the Host and names in its log.
#[derive(Clone, Debug)]
pub struct NamedServer {
    /// As in its contracts' tag `server:NAME`. A server without a name is not reported.
    pub name: String,
    /// How it is reached, and which of its tools are offered.
    pub options: BridgeOptions,
    /// The server's own names of tools that are not offered.
    pub exclude: Vec<String>,
    /// The caller's credential that its contracts name.
    pub credential: Option<String>,
    /// The only hosts that a program may reach. It takes the place of its confinement's `no_network`.
    pub hosts: Option<AllowedHosts>,
    /// Whether each process of a program gets an empty folder as `HOME`, `TMPDIR` and default working directory, deleted when it ends.
    pub private_folder: bool,
    /// Whether its entry says that callers are kept apart. A call that names no instance is then refused.
    pub isolated: bool,
    /// Whether its entry says that sessions are kept apart. Its calls are then refused while the Host keeps only users apart.
    pub per_session: bool,
    /// Whether the Host defined it, and so knows which of its tools are wanted.
    pub(crate) is_assigned: bool,
    pub(crate) oauth: Oauth,
    /// Present if the URL in its options is the base URL of a REST API.
    pub(crate) rest: Option<Arc<Rest>>,
    /// What the Host takes away from the tools of a file's server.
    pub(crate) narrowing: Narrowing,
}

/// The Host's choice among the tools of a file's server. The reported list ignores it, so that the Host can check its names.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Narrowing {
    pub(crate) include: Vec<String>,
    pub(crate) exclude: Vec<String>,
}

impl Narrowing {
    fn keeps(&self, offered: &Offered) -> bool {
        let is_included = offered.feature.is_auxiliary()
            || self.include.is_empty()
            || self.include.contains(&offered.original);
        is_included && !self.exclude.contains(&offered.original)
    }
}

/// What a bridge's own file says.
#[derive(Clone, Debug, Default)]
pub struct FileServers {
    /// The servers. If two have a tool of the same name, the first keeps it.
    pub usable: Vec<NamedServer>,
    /// Entries that can't be used. Each is reported as failing, unless an earlier definition of it still runs.
    pub refused: Vec<v1::ImportRefusal>,
    /// What the file says that has no effect, for the log.
    pub notes: Vec<String>,
}

impl From<Vec<NamedServer>> for FileServers {
    fn from(usable: Vec<NamedServer>) -> Self {
        Self { usable, ..Self::default() }
    }
}

impl NamedServer {
    /// Names a server of the bridge's own.
    #[must_use]
    pub fn new(name: impl Into<String>, options: BridgeOptions) -> Self {
        Self {
            name: name.into(),
            options,
            exclude: Vec::new(),
            credential: None,
            hosts: None,
            private_folder: false,
            isolated: false,
            per_session: false,
            is_assigned: false,
            oauth: Oauth::default(),
            rest: None,
            narrowing: Narrowing::default(),
        }
    }

    /// Asks the server what it has, as [`list_tools_json`](crate::list_tools_json) does.
    ///
    /// # Errors
    /// As that function.
    pub async fn list_tools_json(&self) -> Result<Value, Error> {
        let introduced = Server::introduced(&self.launch(), &Report::default()).await;
        let (server, list) = introduced.map_err(|failed| failed.error)?;
        server.stop().await;
        Ok(list)
    }

    pub(crate) fn launch(&self) -> Launch {
        Launch {
            upstream: self.options.upstream.clone(),
            hosts: self.hosts.clone(),
            private_folder: self.private_folder,
            bearer: None,
            named: None,
        }
    }

    /// Returns the list that the Host gets for this server, given the server's own. That of a file's server has only the wanted entries,
    /// and `prefix` and `callerCredential` beside `tools`.
    #[must_use]
    pub fn reported_list(&self, list: &Value) -> Value {
        if self.is_assigned {
            return list.clone();
        }
        let selection = &self.options.selection;
        let wanted = |one: &Listed<'_>| {
            let is_included =
                selection.include.is_empty() || selection.include.iter().any(|name| name == one.original);
            is_included && !self.excludes(one.original)
        };
        let mut narrowed = split(list, &selection.prefix, wanted, usize::MAX, usize::MAX).swap_remove(0);
        narrowed["prefix"] = selection.prefix.as_str().into();
        if let Some(credential) = &self.credential {
            narrowed["callerCredential"] = credential.as_str().into();
        }
        if let Some(failed) = list.get("failed") {
            narrowed["failed"] = failed.clone();
        }
        narrowed
    }

    /// Returns what is offered of the server's list, by the names that it is offered by.
    pub(crate) fn offers(&self, list: &Value) -> BTreeMap<String, Offered> {
        let mut offers = self.options.selection.apply(list);
        offers.retain(|_, offered| !self.excludes(&offered.original) && self.narrowing.keeps(offered));
        offers
    }

    fn excludes(&self, original: &str) -> bool {
        self.exclude.iter().any(|name| name == original)
    }

    /// Returns whether both offer the same tools of one list.
    pub(crate) fn selects_like(&self, other: &Self) -> bool {
        self.options.selection == other.options.selection
            && self.exclude == other.exclude
            && self.narrowing == other.narrowing
            && self.oauth.is_on() == other.oauth.is_on()
    }

    /// Returns whether a running instance of one is as good as that of the other.
    pub(crate) fn runs_like(&self, other: &Self) -> bool {
        self.selects_like(other)
            && self.is_assigned == other.is_assigned
            && self.oauth == other.oauth
            && self.rest == other.rest
            && self.credential == other.credential
            && self.private_folder == other.private_folder
            && self.isolated == other.isolated
            && self.per_session == other.per_session
            && self.hosts.as_ref().map(AllowedHosts::patterns)
                == other.hosts.as_ref().map(AllowedHosts::patterns)
            && self.options.upstream == other.options.upstream
            && self.options.shown_in == other.options.shown_in
            && self.options.exchange == other.options.exchange
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::{McpCommand, Selection};

    #[test]
    fn a_files_server_reports_what_it_offers_and_how_it_is_named() {
        let mut server = NamedServer::new("git", BridgeOptions::new(McpCommand::new(["git"]).unwrap()));
        server.options.selection =
            Selection { prefix: "git_".into(), include: vec!["log".into(), "rm".into()] };
        server.exclude = vec!["rm".into()];
        server.credential = Some("hub".into());
        let tools = json!([{"name": "log"}, {"name": "rm"}, {"name": "push"}]);
        let list = json!({"tools": tools, "failed": {"prompts/list": "no answer"}});

        assert_eq!(server.offers(&list).into_keys().collect::<Vec<_>>(), ["git_log"]);
        let reported = server.reported_list(&list);
        assert_eq!(reported["tools"], json!([{"name": "log"}]));
        assert_eq!(reported["prefix"], "git_");
        assert_eq!(reported["callerCredential"], "hub");
        assert_eq!(reported["failed"], list["failed"]);
    }
}
