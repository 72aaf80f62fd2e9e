//! Finds the values that cross a fold of their line.

use aesp_decode::{folding::Folded, line_folds::line_folds};
use memchr::{memchr, memchr_iter, memrchr};

use super::Evidence;
use crate::{
    Error,
    hit::{Hit, resolve},
    keys::Key,
    spellings::unfold,
    text::Scan,
};

impl Evidence<'_> {
    /// Adds them to `scratch`, which has the other hits of a string and stays in order.
    pub(super) fn read_folded_lines(&mut self, text: &str) -> Result<(), Error> {
        let bytes = text.as_bytes();
        if !memchr_iter(b'\n', bytes).any(|at| matches!(bytes.get(at + 1), Some(b' ' | b'\t'))) {
            return Ok(());
        }
        let folds = line_folds(text);
        let mut crossing = Vec::new();
        for run in folds.chunk_by(|one, next| memchr(b'\n', &bytes[one.span.end..next.span.start]).is_none())
        {
            let start = memrchr(b'\n', &bytes[..run[0].span.start]).map_or(0, |at| at + 1);
            let last = run[run.len() - 1].span.end;
            let end = memchr(b'\n', &bytes[last..]).map_or(bytes.len(), |length| last + length);
            let joined = Folded::joined(text, start..end, run);
            let mut hits = Vec::new();
            Scan::new(self.detector, &joined.text, &mut hits).run(Key::default(), "", &self.budget)?;
            for mut hit in hits {
                let value = &joined.text[hit.start..hit.end];
                unfold(&mut hit, &joined, start);
                if text[hit.start..hit.end].contains('\n') && !hit.is_shield() && !self.is_found(&hit) {
                    self.decoded.insert([self.leaves, hit.start, hit.end], value.into());
                    crossing.push(hit);
                }
            }
        }
        if !crossing.is_empty() {
            self.scratch.append(&mut crossing);
            let mut displaced = Vec::new();
            resolve(text, &mut self.scratch, &mut displaced);
            self.displaced.extend(displaced.into_iter().map(|hit| (self.leaves, hit)));
        }
        Ok(())
    }

    fn is_found(&self, hit: &Hit<'_>) -> bool {
        let next = self.scratch.partition_point(|other| other.end < hit.end);
        self.scratch.get(next).is_some_and(|other| other.start <= hit.start)
    }
}
