//! JSON inside another format. A value there has the escapes of both.

use super::Slot;

/// What stands around the JSON.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outer {
    /// A string of SQL.
    Sql,
    /// A cell in double quotes.
    Cell,
    /// The text of an element.
    Element,
    /// An attribute of an element.
    Attribute,
    /// A URL's query.
    Url,
    /// A shell's single quotes.
    Shell,
    /// YAML's single quotes.
    Yaml,
    /// Double quotes with backslashes.
    DoubleQuotes,
}

impl Outer {
    /// Returns the slot of the JSON as a whole.
    pub(super) fn slot(self) -> Slot {
        match self {
            Self::Sql => Slot::SqlString('\''),
            Self::Cell => Slot::QuotedCell('"'),
            Self::Element => Slot::Element,
            Self::Attribute => Slot::Attribute,
            Self::Url => Slot::Url,
            Self::Shell | Self::Yaml => Slot::SingleQuoted,
            Self::DoubleQuotes => Slot::DoubleQuoted,
        }
    }

    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Sql => "JSON in a string of SQL",
            Self::Cell => "JSON in a cell",
            Self::Element => "JSON in an element",
            Self::Attribute => "JSON in an attribute",
            Self::Url => "JSON in a URL",
            Self::Shell => "JSON in a command",
            Self::Yaml => "JSON in YAML",
            Self::DoubleQuotes => "JSON in double quotes",
        }
    }
}

/// Returns the slot of a value, which is another one if the text before it begins a member's string.
pub(super) fn refined(slot: Slot, before: &str) -> Slot {
    let (outer, quotes): (_, &[&str]) = match slot {
        Slot::QuotedCell('"') => (Outer::Cell, &["\"\""]),
        Slot::Element => (Outer::Element, &["\"", "&quot;"]),
        Slot::Attribute => (Outer::Attribute, &["\"", "&quot;", "&#34;"]),
        Slot::Url => (Outer::Url, &["%22"]),
        Slot::Nested => (Outer::DoubleQuotes, &["\\\""]),
        _ => return slot,
    };
    if quotes.iter().any(|quote| begins_member(before, quote)) { Slot::JsonIn(outer) } else { slot }
}

/// Returns whether a text ends like `"name": "`.
pub(super) fn begins_member(text: &str, quote: &str) -> bool {
    let Some(rest) = text.strip_suffix(quote) else { return false };
    let rest = rest.trim_end_matches([' ', '+']).trim_end_matches("%20");
    rest.strip_suffix(':').or(rest.strip_suffix("%3A")).is_some_and(|name| name.ends_with(quote))
}
