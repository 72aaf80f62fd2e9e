//! Decides which server's tool is offered under each name. A change costs as much as that server has tools.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    sync::Arc,
};

use crate::selection::Offered;

/// A server's place among the bridge's. Of two that want a name, the lower has it.
pub(crate) type Rank = u64;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Offer {
    pub(super) server: Rank,
    pub(super) behind: Arc<Offered>,
}

#[derive(Default)]
struct Claimant {
    wanted: BTreeMap<String, Arc<Offered>>,
    /// A server that is down keeps its names, so that no other gets its calls.
    is_down: bool,
}

/// The changes to send to the Host, the withdrawals first.
#[derive(Default)]
pub(super) struct Changes {
    pub(super) withdrawn: Vec<String>,
    pub(super) offered: BTreeMap<String, Offer>,
    /// The servers that may have won or lost a name.
    pub(super) affected: BTreeSet<Rank>,
}

#[derive(Default)]
pub(super) struct Claims {
    servers: HashMap<Rank, Claimant>,
    claimants: HashMap<String, BTreeSet<Rank>>,
    offers: HashMap<String, Offer>,
}

impl Claims {
    /// Replaces what a server wants. With nothing, the server is forgotten.
    pub(super) fn claim(&mut self, server: Rank, wanted: BTreeMap<String, Offered>) -> Changes {
        let before = self.servers.remove(&server).unwrap_or_default().wanted;
        for name in before.keys() {
            let claimants = self.claimants.entry(name.clone()).or_default();
            claimants.remove(&server);
            if claimants.is_empty() {
                self.claimants.remove(name);
            }
        }
        for name in wanted.keys() {
            self.claimants.entry(name.clone()).or_default().insert(server);
        }
        let names = before.into_keys().chain(wanted.keys().cloned()).collect();
        if !wanted.is_empty() {
            let wanted = wanted.into_iter().map(|(name, behind)| (name, Arc::new(behind))).collect();
            self.servers.insert(server, Claimant { wanted, is_down: false });
        }
        let mut changes = self.settle(names);
        changes.affected.insert(server);
        changes
    }

    /// Withdraws a server's tools until its next claim.
    pub(super) fn suspend(&mut self, server: Rank) -> Changes {
        let Some(claimant) = self.servers.get_mut(&server) else { return Changes::default() };
        claimant.is_down = true;
        let names = claimant.wanted.keys().cloned().collect();
        self.settle(names)
    }

    /// Returns the present offers of a server, to be made again.
    pub(super) fn repeat(&self, server: Rank) -> Changes {
        let offers = self.names_of(server).filter_map(|name| self.offers.get_key_value(name));
        let own = offers.filter(|(_, offer)| offer.server == server);
        let offered = own.map(|(name, offer)| (name.clone(), offer.clone())).collect();
        Changes { offered, affected: BTreeSet::from([server]), ..Changes::default() }
    }

    /// Returns the names that a server wants and others have.
    pub(super) fn lost(&self, server: Rank) -> BTreeMap<&str, Rank> {
        let holders = self.names_of(server).filter_map(|name| Some((name.as_str(), self.holder(name)?)));
        holders.filter(|(_, holder)| *holder != server).collect()
    }

    fn names_of(&self, server: Rank) -> impl Iterator<Item = &String> {
        self.servers.get(&server).into_iter().flat_map(|claimant| claimant.wanted.keys())
    }

    fn holder(&self, name: &str) -> Option<Rank> {
        self.claimants.get(name)?.first().copied()
    }

    fn due(&self, name: &str) -> Option<Offer> {
        let server = self.holder(name)?;
        let claimant = self.servers.get(&server).filter(|claimant| !claimant.is_down)?;
        Some(Offer { server, behind: Arc::clone(claimant.wanted.get(name)?) })
    }

    /// A tool that is another under its old name is withdrawn and offered as that. The Host refuses it until it has a new contract.
    fn settle(&mut self, names: BTreeSet<String>) -> Changes {
        let mut changes = Changes::default();
        for name in names {
            changes.affected.extend(self.claimants.get(&name).into_iter().flatten());
            let before = self.offers.remove(&name);
            let due = self.due(&name);
            if let Some(before) = &before
                && due.as_ref().is_none_or(|due| due.behind.shape != before.behind.shape)
            {
                changes.withdrawn.push(name.clone());
            }
            let Some(due) = due else { continue };
            if before.as_ref() != Some(&due) {
                changes.offered.insert(name.clone(), due.clone());
            }
            self.offers.insert(name, due);
        }
        changes
    }
}

#[cfg(test)]
mod tests {
    use aesp_proto::Entropy;

    use super::*;

    fn tools(names: &[&str], shape: u64) -> BTreeMap<String, Offered> {
        let behind = Offered { shape: shape.to_string(), ..Offered::default() };
        names.iter().map(|name| ((*name).to_owned(), behind.clone())).collect()
    }

    #[test]
    fn the_first_server_has_a_name_whichever_starts_first() {
        let mut claims = Claims::default();
        claims.claim(2, tools(&["read", "search"], 0));
        let changes = claims.claim(1, tools(&["read"], 0));
        assert_eq!(changes.offered["read"].server, 1);
        assert!(changes.affected.contains(&2));
        assert_eq!(claims.lost(2), BTreeMap::from([("read", 1)]));

        assert_eq!(claims.suspend(1).withdrawn, ["read"]);
        assert!(claims.claim(2, tools(&["read", "search"], 0)).offered.is_empty());
        assert_eq!(claims.claim(1, BTreeMap::new()).offered["read"].server, 2);
    }

    #[test]
    fn the_host_gets_exactly_what_the_first_claimants_have() {
        const NAMES: [&str; 4] = ["a", "b", "c", "d"];
        for seed in 0..100 {
            let entropy = Entropy::from_seed(seed);
            let mut claims = Claims::default();
            let mut wanted = BTreeMap::new();
            let mut down = BTreeSet::new();
            let mut at_host = BTreeMap::new();
            for _ in 0..100 {
                let server = entropy.below(4);
                let changes = if entropy.below(4) == 0 {
                    down.insert(server);
                    claims.suspend(server)
                } else {
                    let names: Vec<_> = NAMES.into_iter().filter(|_| entropy.below(3) == 0).collect();
                    down.remove(&server);
                    wanted.insert(server, tools(&names, entropy.below(2)));
                    claims.claim(server, wanted[&server].clone())
                };
                at_host.retain(|name, _| !changes.withdrawn.contains(name));
                at_host.extend(changes.offered);
                for name in NAMES {
                    let first = wanted.iter().find(|(_, tools)| tools.contains_key(name));
                    let serving = first.filter(|(server, _)| !down.contains(*server));
                    let due = serving
                        .map(|(server, tools)| Offer { server: *server, behind: tools[name].clone().into() });
                    assert_eq!(at_host.get(name), due.as_ref(), "seed {seed}");
                }
            }
        }
    }
}
