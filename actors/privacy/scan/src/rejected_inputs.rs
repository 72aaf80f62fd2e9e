//! Finds the input that the text of a Pydantic error quotes. Its key is the line above:
//!
//! ```text
//! 1 validation error for Customer
//! last_name
//!   String should have at most 5 characters [type=string_too_long, input_value='Lovelace', input_type=str]
//! ```

use std::ops::Range;

use aesp_data_types::{
    keys::{Key, Keys},
    unusual,
};
use aesp_records::Form;

use crate::{
    hit::{Basis, Hit},
    rule_names,
    text::Scan,
};

pub(crate) const SIGN: &str = ", input_value=";
/// How far before an input the first line of its error is sought.
const ERROR_BYTES: usize = 1_024;
/// Pydantic shortens an input to about 50 characters.
const INPUT_BYTES: usize = 256;
/// The confidence of an input that doesn't have its key's form, which is often why it was rejected.
const UNUSUAL: f32 = 0.5;
/// What a path has after its field, if that is a union.
const UNION_MEMBERS: [&str; 6] = ["str", "int", "float", "date", "datetime", "constrained-str"];

impl Scan<'_, '_> {
    /// Looks at the input after the [`SIGN`] that ends at an offset.
    pub(crate) fn rejected_input(&mut self, start: usize) {
        let text = self.text;
        let Some(input) = input_at(text, start) else { return };
        let before = &text[text.ceil_char_boundary(start.saturating_sub(ERROR_BYTES))..start];
        let Some(path) = path_above(before) else { return };
        let key = key_of(&self.rules.keys, path, before);
        let mut hits = Vec::new();
        Scan::new(self.rules, text, &mut hits).field(key.rules, input.start, input.end);
        if let Some(rule) = key.rules.first()
            && hits.is_empty()
            && key.is_certain
            && unusual::is_literal(rule, path, &text[input.clone()], Form::Data)
        {
            hits.push(Hit::new(input.start, input.end, &rule.data_type, UNUSUAL, Basis::Surroundings));
        }
        self.hits.extend(hits.into_iter().map(|hit| hit.by(rule_names::KEY)));
    }
}

/// Returns the input that begins at an offset, without its quotes. A record or a list isn't the field's value.
fn input_at(text: &str, start: usize) -> Option<Range<usize>> {
    let rest = &text[start..text.floor_char_boundary(start + INPUT_BYTES)];
    let (input, _) = rest.split_once(", input_type=")?;
    match input.as_bytes() {
        [b'\'', .., b'\''] | [b'"', .., b'"'] => Some(start + 1..start + input.len() - 1),
        [b'0'..=b'9', ..] => Some(start..start + input.len()),
        _ if input.starts_with("datetime.") => Some(start..start + input.len()),
        _ => None,
    }
}

/// Returns the path of the field whose message a text ends with.
fn path_above(before: &str) -> Option<&str> {
    let mut lines = before.rsplit('\n');
    if !lines.next()?.contains(" [type=") {
        return None;
    }
    let path = lines.next()?.trim_ascii_end();
    let field = path.rsplit_once('.').filter(|(_, last)| UNION_MEMBERS.contains(last));
    Some(field.map_or(path, |(field, _)| field))
}

/// Reads a path. A weak key such as `name` counts if the model is a person: `validation error for Customer`.
fn key_of<'d>(keys: &'d Keys, path: &str, before: &str) -> Key<'d> {
    let key = keys.read(path.as_bytes());
    if key.weak.is_none() || key.weak.is_some_and(|rule| rule.data_type.identifies) {
        return key;
    }
    let heading = before.rsplit('\n').find(|line| line.contains(" validation error"));
    let Some((_, model)) = heading.and_then(|line| line.rsplit_once(" for ")) else { return key };
    let owner = ["Create", "Update", "In"].iter().find_map(|ending| model.trim_ascii().strip_suffix(ending));
    keys.read([owner.unwrap_or(model), path].join(" ").as_bytes())
}
