//! Collects a document's text for a model.

use std::collections::BTreeMap;

use aesp_decode::json::{Leaf, Visitor, walk};

use crate::{
    Detector, Error, Place,
    evidence::{Evidence, Running, is_running},
};

struct Texts<'a> {
    /// The numbers of the binary leaves, ascending.
    binary: Vec<usize>,
    leaves: usize,
    running: &'a [Running],
    found: &'a mut Vec<String>,
}

impl Visitor for Texts<'_> {
    type Scope = ();
    type Error = Error;

    fn leaf(&mut self, (): &mut (), leaf: &Leaf<'_>) -> Result<(), Error> {
        self.leaves += 1;
        if leaf.place == Place::Text && self.binary.binary_search(&self.leaves).is_err() {
            self.found.push(leaf.text.into());
        }
        Ok(())
    }

    fn takes(&mut self, (): &(), string: &Leaf<'_>) -> Result<bool, Error> {
        Ok(is_running(self.running, string))
    }
}

/// Returns the decoded string values of a document or of a stream's chunks, with JSON inside strings and text blobs opened, and binary
/// content left out. The pieces of a stream's running text are joined; other strings, such as messages of progress, aren't.
///
/// # Errors
/// As [`Detector::scan`].
pub fn texts(documents: &[&[u8]]) -> Result<Vec<String>, Error> {
    let detector = Detector::builtin();
    let mut found = Vec::new();
    let mut joined = BTreeMap::<String, String>::new();
    for json in documents {
        let evidence = Evidence::of_document(&detector, json, None, documents.len() > 1)?;
        let binary = evidence.hits.iter().filter(|(_, hit)| hit.is_binary()).map(|(leaf, _)| *leaf).collect();
        let running = evidence.running.as_deref().unwrap_or_default();
        let json = evidence.opened.as_ref().map_or(*json, |opened| &opened.json);
        walk(json, &mut Texts { binary, leaves: 0, running, found: &mut found }, &mut ())?;
        for piece in running {
            joined.entry(piece.pointer.clone()).or_default().push_str(&piece.text);
        }
    }
    found.extend(joined.into_values());
    Ok(found)
}
