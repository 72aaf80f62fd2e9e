//! Finds the values that stand without quotes in YAML: after a key, in a list, or in brackets.

use std::ops::Range;

use super::{Slot, line::setting};

/// What earlier lines have left open.
#[derive(Default)]
pub(super) struct Reader {
    brackets: usize,
    /// Whether a list here is the value of a key. Any other may be Markdown.
    is_below_key: bool,
}

/// The part of a line that follows its dashes and its key.
pub(super) struct Node {
    range: Range<usize>,
    /// The slot of a value that begins it.
    first: Slot,
}

impl Node {
    pub(super) fn slot(&self, start: usize) -> Option<Slot> {
        let is_first = start == self.range.start || self.first == Slot::Flow;
        self.range.contains(&start).then_some(if is_first { self.first } else { Slot::InSetting })
    }
}

impl Reader {
    /// Reads the next line.
    pub(super) fn node(&mut self, line: &str) -> Option<Node> {
        let content = line.split(" #").next().unwrap_or(line).trim_end();
        if content.is_empty() || content.starts_with('#') {
            return None;
        }
        if self.brackets > 0 && line.starts_with(' ') {
            self.count_brackets(content);
            return Some(Node { range: 0..content.len(), first: Slot::Flow });
        }
        self.brackets = 0;
        let entry = content.trim_start().trim_start_matches("- ").trim_start();
        let is_item = content.trim_start().starts_with("- ");
        let key = entry.find(": ").map(|colon| &entry[..=colon]).filter(|key| setting(key).is_some());
        let value = entry[key.map_or(0, str::len)..].trim_start();
        if setting(entry) == Some(Slot::Setting) {
            self.is_below_key = true;
        } else if !is_item && !line.starts_with(' ') {
            self.is_below_key = false;
        }
        let is_value = is_item || key.is_some();
        let first = if value.starts_with(['[', '{']) {
            if is_value {
                self.count_brackets(value);
            }
            (self.brackets > 0 || value.ends_with([']', '}'])).then_some(Slot::Flow)?
        } else if key.is_some() {
            Slot::Setting
        } else {
            (is_item && (self.is_below_key || !value.contains(' '))).then_some(Slot::Item)?
        };
        Some(Node { range: content.len() - value.len()..content.len(), first })
    }

    fn count_brackets(&mut self, text: &str) {
        let opened = self.brackets + text.matches(['[', '{']).count();
        self.brackets = opened.saturating_sub(text.matches([']', '}']).count());
    }
}
