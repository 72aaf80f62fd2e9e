//! Validates against untrusted JSON Schemas of drafts 4 to 2020-12. Nothing is fetched, and time and stack are bounded for any schema.
//!
//! A contract stores a schema as written. The validator gets a normalised copy ([`normal`]), whose cost is known ([`cost`]) and
//! whose patterns run on regex engines with limits ([`pattern`]).

mod cost;
mod normal;
mod pattern;
#[cfg(test)]
mod tests;

use jsonschema::{Draft, PatternOptions, Validator};
use serde_json::Value;

use self::cost::Depths;
use crate::{Violation, document::MAX_DEPTH, violation::violations};

/// The longest schema.
pub(crate) const MAX_SCHEMA_BYTES: usize = 256 * 1024;
/// The backtracking steps for the name of one property.
const NAME_STEPS: usize = 1_000;

/// A compiled schema.
#[derive(Debug)]
pub(crate) struct Schema {
    validator: Validator,
    depths: Depths,
}

impl Schema {
    /// Compiles a schema. The error says where it is wrong, or which limit it exceeds.
    pub(crate) fn new(schema: &Value) -> Result<Self, String> {
        let normal = normal::normalise(schema)?;
        let depths = cost::depths(&normal.graph)?;
        let options = jsonschema::options()
            .with_draft(Draft::Draft202012)
            .should_validate_formats(false)
            .offline()
            .with_keyword(pattern::KEYWORD, pattern::keywords(normal.patterns));
        let options = if normal.names_backtrack {
            let engine = PatternOptions::fancy_regex().backtrack_limit(NAME_STEPS);
            options.with_pattern_options(engine.size_limit(pattern::USUAL_BYTES))
        } else {
            options.with_pattern_options(PatternOptions::regex().size_limit(pattern::USUAL_BYTES))
        };
        let validator = options.build(&normal.schema).map_err(|error| {
            let text: String = error.to_string().chars().take(300).collect();
            format!("at {}: {text}", normal::original(error.instance_path().as_str(), &normal.targets))
        })?;
        Ok(Self { validator, depths })
    }

    /// Checks a document. A check that would exceed a limit is a violation.
    pub(crate) fn check(&self, document: &Value) -> Result<(), Vec<Violation>> {
        let whole = |expected: String| Err(vec![Violation { pointer: String::new(), expected }]);
        let within = |levels: usize| levels >= MAX_DEPTH || depth(document) <= levels;
        if !within(self.depths.checked) {
            return whole(format!("a value that is nested at most {} levels deep", self.depths.checked));
        }
        match pattern::bounded(|| self.validator.is_valid(document)) {
            Some(true) => return Ok(()),
            Some(false) => {}
            None => {
                return whole(
                    "texts that the schema's patterns can check within the backtracking limit".into(),
                );
            }
        }
        let explained = self.depths.explained.is_some_and(within);
        match explained.then(|| pattern::bounded(|| violations(&self.validator, document))).flatten() {
            Some(violations) => Err(violations),
            None => {
                whole("a value that the schema accepts; it is nested too deeply to say where it fails".into())
            }
        }
    }
}

/// Returns how many arrays and objects lie around the innermost value.
fn depth(document: &Value) -> usize {
    let deepest = match document {
        Value::Array(items) => items.iter().map(depth).max(),
        Value::Object(members) => members.values().map(depth).max(),
        _ => None,
    };
    deepest.map_or(0, |deepest| deepest + 1)
}
