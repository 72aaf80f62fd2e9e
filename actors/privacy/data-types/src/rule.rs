//! A row of the tables of types, and its compiled form.

use std::{
    ops::Range,
    sync::{Arc, OnceLock},
};

pub use aesp_records::is_among;
pub use aesp_values::patterns::{ascii, list};
use regex::bytes::Regex;

use crate::{Classification, DataType};

/// The labels and classification of a type, and whether it identifies a person.
pub type Kind = (&'static [&'static str], Classification, bool);

/// Returns the findings in a value that has a syntax of its own.
pub type Parts = fn(&str) -> Vec<Range<usize>>;

/// One way to find a type. Several rows may have the same name; the first describes the type. Lists are separated by `|`.
#[derive(Clone, Copy)]
pub struct Row {
    /// The type's name.
    pub name: &'static str,
    /// A noun with its article.
    pub description: &'static str,
    /// What kind of data the type is.
    pub kind: Kind,
    /// A pattern that needs no other evidence. It is tried at the `prefixes` or, without any, at each word that has a digit.
    pub alone: &'static str,
    /// The literals at which `alone` is tried.
    pub prefixes: &'static str,
    /// A pattern that needs one of the `fields` or `context` words. Without a shape, a field's whole value is the finding.
    pub shape: &'static str,
    /// Words that give away a `shape` near them.
    pub context: &'static str,
    /// The keys whose values have the type.
    pub fields: &'static str,
    /// Fields that count only in a person's record.
    pub weak_fields: &'static str,
    /// Takes the place of a pattern, for the value of a field and for the rest of the line after a prefix.
    pub parts: Option<Parts>,
    /// The checksum, or another test that every finding passes.
    pub check: fn(&str) -> bool,
    /// Of a match of `alone`.
    pub confidence: f32,
    /// Texts with the finding between `«` and `»`, and counter-examples without those.
    pub examples: &'static [&'static str],
}

/// Returns a row that finds nothing yet.
pub const fn row(name: &'static str, description: &'static str, kind: Kind) -> Row {
    Row {
        name,
        description,
        kind,
        alone: "",
        prefixes: "",
        shape: "",
        context: "",
        fields: "",
        weak_fields: "",
        parts: None,
        check: |_| true,
        confidence: 0.0,
        examples: &[],
    }
}

impl Row {
    pub(crate) const fn alone(self, confidence: f32, alone: &'static str) -> Self {
        Self { confidence, alone, ..self }
    }

    pub(crate) const fn at(self, prefixes: &'static str) -> Self {
        Self { prefixes, ..self }
    }

    pub(crate) const fn shape(self, shape: &'static str) -> Self {
        Self { shape, ..self }
    }

    pub(crate) const fn context(self, context: &'static str) -> Self {
        Self { context, ..self }
    }

    pub(crate) const fn fields(self, fields: &'static str) -> Self {
        Self { fields, ..self }
    }

    /// Sets words that are both fields and context.
    pub(crate) const fn named(self, words: &'static str) -> Self {
        self.fields(words).context(words)
    }

    pub(crate) const fn weak_fields(self, weak_fields: &'static str) -> Self {
        Self { weak_fields, ..self }
    }

    pub(crate) const fn parts(self, parts: Parts) -> Self {
        Self { parts: Some(parts), ..self }
    }

    /// Sets the test that every finding passes.
    pub const fn check(self, check: fn(&str) -> bool) -> Self {
        Self { check, ..self }
    }

    pub(crate) const fn examples(self, examples: &'static [&'static str]) -> Self {
        Self { examples, ..self }
    }
}

/// A row with its type. Patterns are compiled when they are first needed.
pub struct Rule {
    /// How the type is found.
    pub row: &'static Row,
    /// What is found.
    pub data_type: Arc<DataType>,
    alone: OnceLock<Regex>,
    shape: OnceLock<Regex>,
}

impl Rule {
    /// Compiles nothing yet.
    pub fn new(row: &'static Row, data_type: Arc<DataType>) -> Self {
        Self { row, data_type, alone: OnceLock::new(), shape: OnceLock::new() }
    }

    /// Returns the pattern `alone`, anchored at the start.
    #[inline]
    pub fn alone(&self) -> &Regex {
        self.alone.get_or_init(|| ascii(&format!("^(?:{})", self.row.alone)))
    }

    /// Returns the pattern `shape`, which ends at a word's end.
    #[inline]
    pub fn shape(&self) -> &Regex {
        self.shape.get_or_init(|| ascii(&format!(r"(?:{})\b", self.row.shape)))
    }
}
