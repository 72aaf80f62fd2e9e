//! Tells a list of columns, each of which begins with its heading, from a list of rows.

use super::shape;

/// What the lists that begin with a known key show about the list that holds them.
#[derive(Default)]
pub struct ColumnLists {
    first_heading: Option<String>,
    /// Whether a key can't be a row's first value, as the surname `Street` and the role `Customer` can.
    has_heading: bool,
    has_data: bool,
}

impl ColumnLists {
    /// Notes a list of three or more items by its first two, of which only the first is a known key.
    pub fn add(&mut self, heading: &str, value: &str) {
        let is_other = self.first_heading.get_or_insert_with(|| heading.into()) != heading;
        self.has_heading |= is_other || !is_capitalised(heading);
        // A schema has a type there: `TEXT`, `varchar(20)`.
        let is_type = value.starts_with(char::is_lowercase)
            || (value.starts_with(char::is_uppercase) && !value.contains(char::is_lowercase));
        self.has_data |= shape::is_data(value) && (!is_type || value.contains('@'));
    }

    /// Returns whether the lists are columns.
    #[must_use]
    pub fn are_columns(&self) -> bool {
        self.has_heading && self.has_data
    }
}

/// Returns whether a text is one word that is written as a name is.
fn is_capitalised(text: &str) -> bool {
    text.strip_prefix(char::is_uppercase).is_some_and(|rest| rest.chars().all(char::is_lowercase))
}
