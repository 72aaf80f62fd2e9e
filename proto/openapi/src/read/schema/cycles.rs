//! Cuts references that lead back to themselves for the same value, where no check would end. Inheritance is often written so: `Pet` is
//! one of `Cat` and `Dog`, and each of those is all of `Pet` and more. A cycle through a property or an item stays.

use std::collections::HashMap;

use serde_json::Value;

use super::{DEFINITIONS, Keywords};

/// Keywords whose subschemas apply to the same value.
const IN_PLACE: [&str; 7] = ["allOf", "anyOf", "not", "if", "then", "else", "dependentSchemas"];

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mark {
    Open,
    Done,
}

/// A definition that is being searched, and the references of it that are left.
struct Frame {
    name: String,
    targets: Vec<String>,
}

/// Removes the references that close a cycle, in a depth-first search from each of `names` in turn.
pub(super) fn cut<'n>(definitions: &mut Keywords, names: impl Iterator<Item = &'n str>) {
    let mut marks = HashMap::new();
    for start in names {
        let mut stack = vec![Frame { name: String::new(), targets: vec![start.to_owned()] }];
        while let Some(frame) = stack.last_mut() {
            let Some(name) = frame.targets.pop() else {
                marks.insert(std::mem::take(&mut frame.name), Mark::Done);
                stack.pop();
                continue;
            };
            if marks.contains_key(&name) {
                continue;
            }
            marks.insert(name.clone(), Mark::Open);
            let mut targets = Vec::new();
            if let Some(definition) = definitions.get_mut(&name) {
                cut_open(definition, &marks, &mut targets);
            }
            stack.push(Frame { name, targets });
        }
    }
}

/// Removes a schema's references to open definitions, and collects its others.
fn cut_open(schema: &mut Value, marks: &HashMap<String, Mark>, targets: &mut Vec<String>) {
    let Value::Object(keywords) = schema else { return };
    if let Some(target) =
        keywords.get("$ref").and_then(|reference| reference.as_str()?.strip_prefix(DEFINITIONS))
    {
        if marks.get(target) == Some(&Mark::Open) {
            keywords.retain(|keyword, _| keyword != "$ref");
        } else {
            targets.push(target.to_owned());
        }
    }
    for keyword in IN_PLACE {
        match keywords.get_mut(keyword) {
            Some(Value::Array(all)) => all.iter_mut().for_each(|inner| cut_open(inner, marks, targets)),
            Some(Value::Object(named)) if keyword == "dependentSchemas" => {
                named.values_mut().for_each(|inner| cut_open(inner, marks, targets));
            }
            Some(inner) => cut_open(inner, marks, targets),
            None => {}
        }
    }
}
