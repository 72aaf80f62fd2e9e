use std::collections::BTreeMap;

use prost_reflect::{DynamicMessage, Kind, MessageDescriptor, Value};
use serde_json::{Map, Value as Json};

use crate::{
    Invalid,
    read::unknown,
    shape::{Field, Shapes},
    template::Template,
};

/// The way to a field of a request, through the messages that it is in.
pub(crate) type Way = Vec<Field>;

/// What a request has beside its path, by name.
#[derive(Clone, Debug, Default)]
pub(crate) struct Members(pub(crate) BTreeMap<String, Way>);

impl Members {
    /// Lists the fields of a request that are not in its path. The fields of a message of which one is in the path, and those of a page,
    /// stand beside the request's own; a query names the fields of other messages `message.field`.
    pub(crate) fn of(shapes: &Shapes, input: &MessageDescriptor, path: &Template, in_query: bool) -> Self {
        let bound = |way: &[&Field]| {
            path.fields().any(|names| names.iter().eq(way.iter().map(|field| field.descriptor.name())))
        };
        let mut members = BTreeMap::new();
        let mut nested = Vec::new();
        for field in shapes.of(input) {
            match field.descriptor.kind() {
                _ if bound(&[field]) => {}
                Kind::Message(inner) if !field.descriptor.is_list() && !field.descriptor.is_map() => {
                    let in_path = path.fields().any(|names| names[0] == field.descriptor.name());
                    let beside = in_path || inner.name() == "Page";
                    if beside || in_query {
                        nested.push((field, inner, beside));
                    } else {
                        members.insert(field.name.clone(), vec![field.clone()]);
                    }
                }
                _ => {
                    members.insert(field.name.clone(), vec![field.clone()]);
                }
            }
        }
        for (outer, inner, beside) in nested {
            for field in shapes.of(&inner).iter().filter(|field| !bound(&[outer, field])) {
                let short = beside && !members.contains_key(&field.name);
                let name = if short { field.name.clone() } else { format!("{}.{}", outer.name, field.name) };
                members.insert(name, vec![outer.clone(), field.clone()]);
            }
        }
        Self(members)
    }

    /// Takes out the member that a header stands for.
    pub(crate) fn take(&mut self, name: &str) -> Option<Way> {
        self.0.remove(name)
    }

    /// Sets the fields that are named.
    pub(crate) fn set(
        &self,
        shapes: &Shapes,
        message: &mut DynamicMessage,
        given: Map<String, Json>,
    ) -> Result<(), Invalid> {
        for (name, json) in given {
            let way = self.0.get(&name);
            let way = way.ok_or_else(|| unknown(&name, self.0.keys().map(String::as_str)))?;
            place(shapes, message, way, json).map_err(|invalid| invalid.inside(&name))?;
        }
        Ok(())
    }
}

/// Sets the field at the end of the way.
pub(crate) fn place(
    shapes: &Shapes,
    message: &mut DynamicMessage,
    way: &[Field],
    json: Json,
) -> Result<(), Invalid> {
    match way {
        [] => Ok(()),
        [field] => shapes.set(message, field, json),
        [outer, rest @ ..] => match message.get_field_mut(&outer.descriptor) {
            Value::Message(inner) => place(shapes, inner, rest, json),
            _ => Err(Invalid::expected("a message")),
        },
    }
}
