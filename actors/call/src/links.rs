//! Remembers which resources a server's results have linked a caller to, if no contract has their URIs.
//!
//! A caller's links are spread over a fixed number of rows, each of which keeps its latest. So they take bounded room and need no job that
//! removes them. A row holds keyed digests, never a URI.

use std::collections::{BTreeMap, HashSet};

use aesp_catalog::{Compiled, Role, Snapshot};
use aesp_proto::{Error, ErrorCode, PrincipalId};
use aesp_storage::{Blind, Kind, Row, Transaction};
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};
use serde_json::Value;

use crate::{Caller, Calls, View};

const ROWS: u8 = 64;
const LINKS_A_ROW: usize = 64;
/// How many links of one result are kept. The rows hold four times as many, so that a caller's latest this many are all there.
pub(crate) const MAX_LINKS: usize = 1_000;

/// Some of a caller's links, the oldest first.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Links(Vec<Link>);

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Link {
    uri: Blind,
    /// The contract that reads it.
    reader: String,
    /// Whether the caller got the URI as the server wrote it. Of the links with one URI, at most one is plain.
    plain: bool,
}

impl Row for Links {
    const KIND: Kind = Kind::RESOURCE_LINK;
    type Key = (PrincipalId, u8);
}

impl Links {
    /// Adds a link, or makes it the latest. Returns whether it is plain: the first server that links to a URI keeps it while it is served.
    fn add(&mut self, uri: Blind, reader: &str, is_served: impl Fn(&str) -> bool) -> bool {
        let own = self.0.iter().position(|link| link.uri == uri && link.reader == reader);
        let was_plain = own.map(|at| self.0.remove(at).plain);
        self.0.retain(|link| link.uri != uri || is_served(&link.reader));
        let plain = was_plain.unwrap_or_else(|| self.plain(uri).is_none());
        self.0.push(Link { uri, reader: reader.to_owned(), plain });
        self.0.drain(..self.0.len().saturating_sub(LINKS_A_ROW));
        plain
    }

    fn plain(&self, uri: Blind) -> Option<&Link> {
        self.0.iter().find(|link| link.uri == uri && link.plain)
    }
}

/// An agent has other links for each person whom it acts for, and in each toolset.
async fn digest(tx: &Transaction, caller: &Caller, uri: &str) -> Result<Blind, Error> {
    let person = caller.on_behalf_of().unwrap_or(caller.principal_id());
    let text = match caller.toolset() {
        Some(toolset) => format!("{person}/{toolset:?} {uri}"),
        None => format!("{person} {uri}"),
    };
    Ok(tx.blind(caller.tenant(), Kind::RESOURCE_LINK, &text).await?)
}

fn key(caller: &Caller, uri: Blind) -> (PrincipalId, u8) {
    (caller.principal_id(), uri.0[0] % ROWS)
}

async fn add_links(
    tx: &Transaction,
    catalog: &Snapshot,
    caller: &Caller,
    reader: &str,
    uris: &[String],
) -> Result<HashSet<String>, Error> {
    let tenant = caller.tenant();
    let mut by_row = BTreeMap::<_, Vec<_>>::new();
    for uri in uris {
        let digest = digest(tx, caller, uri).await?;
        by_row.entry(key(caller, digest)).or_default().push((digest, uri));
    }
    let rows = try_join_all(by_row.keys().map(|key| tx.get::<Links>(tenant, key))).await?;
    let is_served = |name: &str| catalog.find(name, None).is_some();
    let mut taken = HashSet::new();
    for ((key, added), before) in by_row.into_iter().zip(rows) {
        let mut links = before.clone().unwrap_or_default();
        for (digest, uri) in added {
            if !links.add(digest, reader, is_served) {
                taken.insert(uri.clone());
            }
        }
        if before.as_ref() != Some(&links) {
            tx.put(tenant, &key, &links).await?;
        }
    }
    Ok(taken)
}

impl Calls {
    /// Lets the caller read these URIs by `reader`. Returns those that another server has linked it to before.
    pub(crate) async fn keep_links(
        &self,
        catalog: &Snapshot,
        caller: &Caller,
        reader: &str,
        uris: &[String],
    ) -> Result<HashSet<String>, Error> {
        self.store().run_borrowing(|tx| Box::pin(add_links(tx, catalog, caller, reader, uris))).await
    }

    /// Returns the contract that reads a URI which the caller got as its server wrote it.
    pub(crate) async fn reader_of(&self, caller: &Caller, uri: &str) -> Result<Option<String>, Error> {
        let links = self.links_to(caller, uri).await?;
        Ok(links.into_iter().find(|link| link.plain).map(|link| link.reader))
    }

    /// Refuses a call of a server's contract for links, unless that server has linked the caller to the URI.
    ///
    /// INVARIANT: a link is no way around the contract of one of the server's resources.
    pub(crate) async fn check_link(
        &self,
        view: &View,
        caller: &Caller,
        reader: &Compiled,
        arguments: &[u8],
    ) -> Result<(), Error> {
        let arguments: Value = serde_json::from_slice(arguments).unwrap_or_default();
        let uri = arguments["uri"].as_str().unwrap_or_default();
        let catalog = &view.catalog;
        let has_contract = catalog.resources_at(uri).any(|resource| catalog.are_siblings(reader, resource));
        let is_own = |link: &Link| link.reader == reader.contract().name();
        if !has_contract && self.links_to(caller, uri).await?.iter().any(is_own) {
            return Ok(());
        }
        Err(Error::new(ErrorCode::ToolNotFound, "no result of this server has linked you to this resource")
            .remedy("call the tool that makes the link again"))
    }

    async fn links_to(&self, caller: &Caller, uri: &str) -> Result<Vec<Link>, Error> {
        let found = self.store().run_borrowing(|tx| {
            Box::pin(async move {
                let uri = digest(tx, caller, uri).await?;
                let Links(mut links) = tx.get(caller.tenant(), &key(caller, uri)).await?.unwrap_or_default();
                links.retain(|link| link.uri == uri);
                Ok::<_, Error>(links)
            })
        });
        found.await
    }
}

/// Returns whether any server in a catalogue can link to resources.
pub(crate) fn has_readers(catalog: &Snapshot) -> bool {
    catalog.with_role(Role::Links).next().is_some()
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn the_first_server_keeps_a_uri_while_it_is_served() {
        let uri = Blind([1; 16]);
        let mut links = Links::default();
        assert_eq!(
            ["a", "b", "a", "b"].map(|reader| links.add(uri, reader, |_| true)),
            [true, false, true, false]
        );
        assert!(links.add(uri, "c", |reader| reader != "a"));
    }

    proptest! {
        #[test]
        fn a_row_is_bounded_and_a_uri_means_one_thing(added in proptest::collection::vec((0..40_u8, "[abc]"), 0..300)) {
            let mut links = Links::default();
            for (uri, reader) in added {
                let uri = Blind([uri; 16]);
                let plain = links.add(uri, &reader, |_| true);
                prop_assert_eq!(links.plain(uri).is_some_and(|link| link.reader == reader), plain);
                prop_assert!(links.0.iter().filter(|link| link.uri == uri && link.plain).count() <= 1);
                prop_assert!(links.0.len() <= LINKS_A_ROW);
            }
        }
    }
}
