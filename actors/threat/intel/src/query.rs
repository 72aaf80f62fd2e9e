//! Finds the listed URLs whose parameters a URL has, in any order and among any others.
//!
//! The sorted parameters of the listed URLs form a trie, of which only each node's hash is kept. A look-up follows the branches for
//! which it has the parameters, so it costs no more for a page with a million listed queries.

use std::hash::{BuildHasher, RandomState};

/// A listed URL with more parameters matches only without further ones.
const MAX_DEPTH: usize = 32;

/// The queries of one feed: at most 8 bytes for each page and each parameter.
#[derive(Default)]
pub(super) struct Queries {
    hasher: RandomState,
    /// Sorted.
    nodes: Vec<u64>,
}

/// A node that a look-up has reached.
struct Branch {
    hash: u64,
    /// The parameters that lead to it.
    taken: Vec<usize>,
}

impl Queries {
    /// Adds a URL, if it has a query. Look-ups need [`Queries::finish`] first.
    pub(super) fn add(&mut self, url: &str) {
        let Some((page, parameters)) = split(url) else { return };
        let mut hash = self.hasher.hash_one(page);
        self.nodes.push(hash);
        for parameter in parameters.into_iter().take(MAX_DEPTH) {
            hash = self.hasher.hash_one((hash, parameter));
            self.nodes.push(hash);
        }
    }

    pub(super) fn finish(&mut self) {
        self.nodes.sort_unstable();
        self.nodes.dedup();
        self.nodes.shrink_to_fit();
    }

    /// Returns the URLs with some or all of this one's parameters that could be listed, narrowest first.
    pub(super) fn candidates(&self, url: &str) -> Vec<String> {
        let Some((page, parameters)) = split(url) else { return Vec::new() };
        let root = self.hasher.hash_one(page);
        if !self.has(root) {
            return Vec::new();
        }
        let mut branches = vec![Branch { hash: root, taken: Vec::new() }];
        let mut found = Vec::new();
        while let Some(branch) = branches.pop() {
            let next = branch.taken.last().map_or(0, |last| last + 1);
            for (position, parameter) in parameters.iter().enumerate().skip(next) {
                let hash = self.hasher.hash_one((branch.hash, *parameter));
                if self.has(hash) {
                    let taken = [branch.taken.as_slice(), &[position]].concat();
                    found.push(join(page, &Vec::from_iter(taken.iter().map(|at| parameters[*at]))));
                    branches.push(Branch { hash, taken });
                }
            }
        }
        if parameters.len() > MAX_DEPTH {
            found.push(join(page, &parameters));
        }
        found.sort_by_key(|url| std::cmp::Reverse(url.len()));
        found
    }

    fn has(&self, hash: u64) -> bool {
        self.nodes.binary_search(&hash).is_ok()
    }
}

/// Returns a URL with its parameters in the order in which they are listed and looked up.
pub(super) fn sorted(url: String) -> String {
    let sorted = split(&url).map(|(page, parameters)| join(page, &parameters));
    sorted.unwrap_or(url)
}

/// Returns the page and the sorted parameters of a URL that has a query.
fn split(url: &str) -> Option<(&str, Vec<&str>)> {
    let (page, query) = url.split_once('?')?;
    let mut parameters = Vec::from_iter(query.split('&').filter(|parameter| !parameter.is_empty()));
    parameters.sort_unstable();
    parameters.dedup();
    Some((page, parameters))
}

fn join(page: &str, parameters: &[&str]) -> String {
    if parameters.is_empty() { page.to_owned() } else { [page, "?", &parameters.join("&")].concat() }
}
