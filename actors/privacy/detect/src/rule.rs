//! A row of the tables of types, and its compiled form.

use std::{
    ops::Range,
    sync::{Arc, OnceLock},
};

pub(crate) use aesp_records::is_among;
pub(crate) use aesp_values::patterns::{ascii, list};
use regex::bytes::Regex;

use crate::{Classification, DataType};

/// The labels and classification of a type, and whether it identifies a person.
pub(crate) type Kind = (&'static [&'static str], Classification, bool);

/// Returns the findings in a value that has a syntax of its own.
pub(crate) type Parts = fn(&str) -> Vec<Range<usize>>;

/// One way to find a type. Several rows may have the same name; the first describes the type. Lists are separated by `|`.
#[derive(Clone, Copy)]
pub(crate) struct Row {
    pub(crate) name: &'static str,
    pub(crate) description: &'static str,
    pub(crate) kind: Kind,
    /// A pattern that needs no other evidence. It is tried at the `prefixes` or, without any, at each word that has a digit.
    pub(crate) alone: &'static str,
    pub(crate) prefixes: &'static str,
    /// A pattern that needs one of the `fields` or `context` words. Without a shape, a field's whole value is the finding.
    pub(crate) shape: &'static str,
    pub(crate) context: &'static str,
    pub(crate) fields: &'static str,
    /// Fields that count only in a person's record.
    pub(crate) weak_fields: &'static str,
    /// Takes the place of a pattern, for the value of a field and for the rest of the line after a prefix.
    pub(crate) parts: Option<Parts>,
    /// The checksum, or another test that every finding passes.
    pub(crate) check: fn(&str) -> bool,
    /// Of a match of `alone`.
    pub(crate) confidence: f32,
    /// Texts with the finding between `«` and `»`, and counter-examples without those.
    #[cfg(test)]
    pub(crate) examples: &'static [&'static str],
}

pub(crate) const fn row(name: &'static str, description: &'static str, kind: Kind) -> Row {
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
        #[cfg(test)]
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

    pub(crate) const fn check(self, check: fn(&str) -> bool) -> Self {
        Self { check, ..self }
    }

    /// Only tests keep the examples.
    pub(crate) const fn examples(self, _examples: &'static [&'static str]) -> Self {
        Self {
            #[cfg(test)]
            examples: _examples,
            ..self
        }
    }
}

/// A row with its type. Patterns are compiled when they are first needed.
pub(crate) struct Rule {
    pub(crate) row: &'static Row,
    pub(crate) data_type: Arc<DataType>,
    alone: OnceLock<Regex>,
    shape: OnceLock<Regex>,
}

impl Rule {
    pub(crate) fn new(row: &'static Row, data_type: Arc<DataType>) -> Self {
        Self { row, data_type, alone: OnceLock::new(), shape: OnceLock::new() }
    }

    /// Returns the pattern `alone`, anchored at the start.
    pub(crate) fn alone(&self) -> &Regex {
        self.alone.get_or_init(|| ascii(&format!("^(?:{})", self.row.alone)))
    }

    pub(crate) fn shape(&self) -> &Regex {
        self.shape.get_or_init(|| ascii(&format!(r"(?:{})\b", self.row.shape)))
    }
}
