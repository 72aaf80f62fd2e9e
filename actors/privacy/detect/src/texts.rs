//! Collects a document's text for a model.

use aesp_decode::json::{Leaf, Visitor, walk};

use crate::{Detector, Error, Place, evidence::Evidence};

struct Texts {
    /// The numbers of the binary leaves, ascending.
    binary: Vec<usize>,
    leaves: usize,
    found: Vec<String>,
}

impl Visitor for Texts {
    type Scope = ();
    type Error = Error;

    fn leaf(&mut self, (): &mut (), leaf: &Leaf<'_>) -> Result<(), Error> {
        self.leaves += 1;
        if leaf.place == Place::Text && self.binary.binary_search(&self.leaves).is_err() {
            self.found.push(leaf.text.into());
        }
        Ok(())
    }
}

/// Returns the decoded string values of a document, with JSON inside strings and text blobs opened, and binary content left out.
///
/// # Errors
/// As [`Detector::scan`].
pub fn texts(json: &[u8]) -> Result<Vec<String>, Error> {
    let detector = Detector::builtin();
    let evidence = Evidence::of_document(&detector, json, None, false)?;
    let binary = evidence.hits.iter().filter(|(_, hit)| hit.is_binary()).map(|(leaf, _)| *leaf).collect();
    let mut texts = Texts { binary, leaves: 0, found: Vec::new() };
    let json = evidence.opened.as_ref().map_or(json, |opened| &opened.json);
    walk(json, &mut texts, &mut ())?;
    Ok(texts.found)
}
