//! Finds the values that cross a fold of their line.

use aesp_data_types::keys::Key;
use aesp_decode::{
    folding::Folded,
    line_folds::{line_folds, may_have_folds},
};
use aesp_scan::{Basis, Hit, Scan, resolve, unfold};
use memchr::{memchr, memrchr};

use super::Evidence;
use crate::Error;

/// The properties of iCalendar and vCard that people write in.
const FREE_TEXTS: [&str; 4] = ["DESCRIPTION", "SUMMARY", "COMMENT", "NOTE"];
/// What makes a line a property.
const EVENT: &str = "BEGIN:VCALENDAR\nBEGIN:VEVENT\n";

impl Evidence<'_> {
    /// Adds them to `scratch`, which has the other hits of a string and stays in order.
    pub(super) fn read_folded_lines(&mut self, text: &str) -> Result<(), Error> {
        let bytes = text.as_bytes();
        if !may_have_folds(bytes) {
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
            if FREE_TEXTS.iter().any(|name| joined.text.starts_with(name)) {
                self.read_folded_property(&joined, start)?;
            }
            let mut hits = Vec::new();
            Scan::new(&self.detector.rules, &joined.text, &mut hits).run(Key::default(), "", &self.budget)?;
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

    /// Adds the labelled values in a property's text. A fold may lie in a value or in its label.
    fn read_folded_property(&mut self, joined: &Folded, start: usize) -> Result<(), Error> {
        let event = [EVENT, &joined.text, "\n"].concat();
        let alone = self.judged_alone(&event)?;
        for (leaf, hit) in alone.hits.iter().filter(|(_, hit)| hit.basis == Basis::Surroundings) {
            let value = alone.decoded(*leaf, hit.start..hit.end).unwrap_or(&event[hit.start..hit.end]);
            let Some(first) = hit.start.checked_sub(EVENT.len()) else { continue };
            let mut hit = Hit { start: first, end: joined.text.len().min(hit.end - EVENT.len()), ..*hit };
            unfold(&mut hit, joined, start);
            self.decoded.insert([self.leaves, hit.start, hit.end], value.into());
            self.keep(self.leaves, hit, value);
        }
        Ok(())
    }

    fn is_found(&self, hit: &Hit<'_>) -> bool {
        let next = self.scratch.partition_point(|other| other.end < hit.end);
        self.scratch.get(next).is_some_and(|other| other.start <= hit.start)
    }
}
