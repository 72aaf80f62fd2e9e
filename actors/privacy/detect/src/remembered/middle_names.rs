//! Finds two hidden names with a middle name between them: `John A. Smith`, after `John Smith` was hidden.

use std::{ops::Range, sync::LazyLock};

use aesp_values::given_names::has_given_name;
use regex::Regex;

use super::{PERSON, Remembered};

static THREE_NAMES: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"([A-ZÀ-Þ][a-zß-ÿ]+) ([A-ZÀ-Þ](?:\.|[a-zß-ÿ]*)) ([A-ZÀ-Þ][A-Za-zß-ÿ'-]*[a-zß-ÿ])")
        .expect("the pattern is valid")
});

impl Remembered {
    pub(super) fn find_middle_names(&self, text: &str, found: &mut impl FnMut(Range<usize>, &str)) {
        let mut at = 0;
        while let Some(names) = THREE_NAMES.captures_at(text, at) {
            let (whole, [first, middle, last]) = names.extract();
            let start = names.get_match().start();
            at = start + first.len();
            let is_initial = middle.trim_end_matches('.').chars().count() == 1;
            // A hidden middle name is found as a neighbour, and keeps its token.
            let is_middle = is_initial || (has_given_name(middle) && !self.is_hidden_name(middle));
            if is_middle && self.is_hidden_name(first) && self.is_hidden_name(last) {
                found(start..start + whole.len(), PERSON);
            }
        }
    }
}
