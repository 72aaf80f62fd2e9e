//! Builds the next set of a feed from its entries, and judges whether it may replace the current one.

use std::{fmt::Display, sync::Arc};

use aesp_proto::Timestamp;

use super::{
    entry::Entry,
    set::{Set, Validity, seconds},
    text::quote,
};

/// A smaller feed may lose any share of its indicators, if nothing is skipped.
const SMALL_FEED: usize = 20;
const FURTHER_VALUE: &str = "follows another value on its line; give each value its own line, or add the feed again with that `column`";
/// A notice has at most so many links or addresses for each line of text.
const LINKS_PER_LINE: usize = 3;

/// The entries of one document.
pub(super) struct Reading {
    now: Timestamp,
    current: Arc<Set>,
    pub(super) next: Set,
    used: usize,
    /// The indicators of the used entries.
    listed: usize,
    /// Entries that should list something, but can't be used.
    pub(super) skipped: Unused,
    /// Values that follow the first on a line. They are reported as skipped, but fail no feed.
    pub(super) further_values: Unused,
    /// Entries that are withdrawn, or of a type that no call carries.
    pub(super) ignored: Unused,
    /// The indicators of the current set that withdrawn entries name.
    withdrawn: usize,
    /// Whether the current set has one of the first indicators.
    repeats_current: bool,
    /// Whether the document is a list of nothing but comments.
    pub(super) is_only_comments: bool,
}

#[derive(Default)]
pub(super) struct Unused {
    pub(super) count: usize,
    /// The first of them, and why it isn't used.
    pub(super) example: String,
    /// Only the why, which has nothing from the feed.
    pub(super) why: &'static str,
}

impl Unused {
    fn add(&mut self, text: &dyn Display, why: &'static str) {
        if self.count == 0 {
            self.why = why;
            self.example = format!("{} {why}", quote(&text.to_string()));
        }
        self.count += 1;
    }
}

impl Reading {
    pub(super) fn new(current: Arc<Set>, now: Timestamp) -> Self {
        Self {
            now,
            current,
            next: Set::default(),
            used: 0,
            skipped: Unused::default(),
            further_values: Unused::default(),
            ignored: Unused::default(),
            listed: 0,
            withdrawn: 0,
            repeats_current: false,
            is_only_comments: false,
        }
    }

    /// Counts the values that follow the first in an entry.
    pub(super) fn add_further(&mut self, count: usize, text: &dyn Display) {
        for _ in 0..count {
            self.further_values.add(text, FURTHER_VALUE);
        }
    }

    /// Counts an entry, and keeps its indicators unless its validity has ended. `text` is the entry as the feed has it.
    pub(super) fn add(&mut self, entry: Entry, valid: &Validity, text: &dyn Display) -> Result<(), String> {
        let is_withdrawn = valid.end <= seconds(self.now);
        match entry {
            Entry::Other => self.ignored.add(text, "is of a type that no call carries"),
            Entry::Skipped(why) if !is_withdrawn => self.skipped.add(text, why),
            Entry::Listed(indicators) if !is_withdrawn => {
                self.used += 1;
                for indicator in indicators {
                    self.listed += 1;
                    self.repeats_current |=
                        self.listed < SMALL_FEED && self.current.contains(&indicator, self.now);
                    self.next.add(indicator, valid)?;
                }
            }
            withdrawn => {
                if let Entry::Listed(indicators) = withdrawn {
                    let current = indicators.iter().filter(|found| self.current.contains(found, self.now));
                    self.withdrawn += current.count();
                }
                self.ignored.add(text, "is revoked, expired or not meant for detection");
            }
        }
        Ok(())
    }

    /// Returns why a feed with this document is failing. An operator empties a local file by leaving only comments in it; a provider
    /// that does so has closed its feed.
    pub(super) fn fault(&self, is_local: bool) -> Option<String> {
        let skipped = self.skipped.count;
        let ignored = self.ignored.count;
        let is_emptied = is_local && self.is_only_comments;
        if skipped > self.used {
            let usable = skipped + self.used;
            Some(format!("{skipped} of its {usable} entries are skipped: {}", self.skipped.example))
        } else if self.used > 0 {
            None
        } else if ignored > 0 {
            Some(format!("none of its {ignored} entries is of use: {}", self.ignored.example))
        } else if self.current.len() > 0 && !is_emptied {
            Some("it no longer has any entries".to_owned())
        } else {
            None
        }
    }

    /// Returns why the document looks like a notice or a fragment: most of the current set is gone without being withdrawn.
    pub(super) fn collapse(&self, min_indicators: Option<usize>) -> Option<String> {
        let before = self.current.len();
        let listed = self.listed;
        let accounted = listed + self.withdrawn;
        let remedy = format!("if that is right, set the feed's `min_indicators` to {listed}");
        let is_collapse = match min_indicators {
            Some(least) => listed < least,
            None if self.skipped.count > 0 => accounted * 2 < before,
            None => before >= SMALL_FEED && accounted * 10 < before,
        };
        if listed == 0 {
            None
        } else if is_collapse && self.skipped.count > 0 {
            let skipped = format!("{} entries are skipped: {}", self.skipped.count, self.skipped.example);
            Some(format!("it has too few indicators: {listed}, after {before}, and {skipped}; {remedy}"))
        } else if is_collapse {
            Some(format!("it has too few indicators: {listed}, after {before}; {remedy}"))
        } else if min_indicators.is_none() && self.is_notice() {
            Some(format!("it looks like an error message: {}; {remedy}", self.skipped.example))
        } else {
            None
        }
    }

    /// Returns whether the document is short, has much that is skipped, and shares nothing with the current set. Its links may be as many
    /// as a small feed's indicators.
    fn is_notice(&self) -> bool {
        let is_unrelated = self.current.len() > 0 && !self.repeats_current && self.withdrawn == 0;
        is_unrelated && self.listed < SMALL_FEED && self.skipped.count * LINKS_PER_LINE >= self.used
    }

    /// Returns whether nothing is left because the provider has withdrawn current indicators. They must stop matching, although the
    /// feed is failing.
    pub(super) fn is_withdrawal(&self) -> bool {
        self.withdrawn > 0 && self.used == 0 && self.skipped.count == 0
    }
}
