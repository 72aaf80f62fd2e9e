use std::collections::{BTreeMap, BTreeSet};

use prost_reflect::{EnumDescriptor, Kind, MessageDescriptor};
use serde_json::{Map, Value as Json, json};

use crate::{
    comments::Comments,
    shape::{Field, Shapes},
};

/// Describes messages in JSON Schema (draft 2020-12, which OpenAPI 3.1 takes as it is).
pub(crate) struct Schemas<'a> {
    shapes: &'a Shapes,
    comments: &'a Comments,
    /// Messages that clients send: they may leave fields out, and may add none.
    sent: BTreeSet<String>,
    described: BTreeMap<String, Json>,
}

impl<'a> Schemas<'a> {
    /// Begins, with the fields that clients send.
    pub(crate) fn new<'b>(
        shapes: &'a Shapes,
        comments: &'a Comments,
        sent: impl Iterator<Item = &'b Field>,
    ) -> Self {
        let mut schemas = Self { shapes, comments, sent: BTreeSet::new(), described: BTreeMap::new() };
        sent.for_each(|field| schemas.send(field));
        schemas
    }

    fn send(&mut self, field: &Field) {
        if let Kind::Message(message) = field.descriptor.kind()
            && self.sent.insert(message.full_name().to_owned())
        {
            let shapes = self.shapes;
            shapes.of(&message).iter().for_each(|field| self.send(field));
        }
    }

    /// Returns what was described, by name.
    pub(crate) fn finish(self) -> BTreeMap<String, Json> {
        self.described
    }

    /// Describes a field, with what its file says about it.
    pub(crate) fn field(&mut self, field: &Field) -> Json {
        let mut schema = self.unexplained(field);
        let comment =
            self.comments.above(&field.descriptor.parent_message().parent_file(), field.descriptor.path());
        if let Some(comment) = comment {
            schema["description"] = comment.into();
        }
        schema
    }

    fn unexplained(&mut self, field: &Field) -> Json {
        let kind = field.descriptor.kind();
        if field.descriptor.is_map() {
            let values = kind.as_message().map(|entry| entry.map_entry_value_field().kind());
            let values = values.map(|kind| self.single(&kind));
            return json!({ "type": "object", "additionalProperties": values });
        }
        let single = if field.is_document { json!({}) } else { self.single(&kind) };
        if field.descriptor.is_list() { json!({ "type": "array", "items": single }) } else { single }
    }

    fn single(&mut self, kind: &Kind) -> Json {
        match kind {
            Kind::Message(message) => self.message(message),
            Kind::Enum(names) => self.choice(names),
            Kind::String => json!({ "type": "string" }),
            Kind::Bytes => json!({
                "type": "string",
                "contentEncoding": "base64",
                "pattern": "^(?:[A-Za-z0-9+/]{4})*(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$",
            }),
            Kind::Bool => json!({ "type": "boolean" }),
            Kind::Double | Kind::Float => json!({ "type": "number" }),
            Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => {
                json!({ "type": "integer", "minimum": i32::MIN, "maximum": i32::MAX })
            }
            Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => {
                json!({ "type": "integer", "minimum": i64::MIN, "maximum": i64::MAX })
            }
            Kind::Uint32 | Kind::Fixed32 => json!({ "type": "integer", "minimum": 0, "maximum": u32::MAX }),
            Kind::Uint64 | Kind::Fixed64 => json!({ "type": "integer", "minimum": 0, "maximum": u64::MAX }),
        }
    }

    /// Describes a message once and refers to it.
    pub(crate) fn message(&mut self, message: &MessageDescriptor) -> Json {
        let name = name(message.full_name());
        if !self.described.contains_key(&name) {
            // Stands for it while it is described, should it be in itself.
            self.described.insert(name.clone(), Json::Null);
            let schema = self.object(message);
            self.described.insert(name.clone(), schema);
        }
        refer(&name)
    }

    fn object(&mut self, message: &MessageDescriptor) -> Json {
        let shapes = self.shapes;
        let fields = shapes.of(message);
        let properties: Map<String, Json> =
            fields.iter().map(|field| (field.name.clone(), self.field(field))).collect();
        let mut schema = json!({ "type": "object", "properties": properties });
        if let Some(comment) = self.comments.above(&message.parent_file(), message.path()) {
            schema["description"] = comment.into();
        }
        if self.sent.contains(message.full_name()) {
            schema["additionalProperties"] = false.into();
        } else {
            // What is shown as it is, or not at all.
            let always = fields.iter().filter(|field| {
                !field.descriptor.supports_presence() && (!field.is_document || field.descriptor.is_list())
            });
            schema["required"] = always.map(|field| field.name.as_str()).collect();
        }
        schema
    }

    fn choice(&mut self, names: &EnumDescriptor) -> Json {
        let name = name(names.full_name());
        if !self.described.contains_key(&name) {
            let mut schema = json!({ "type": "string" });
            schema["enum"] = names.values().map(|value| Json::from(value.name())).collect();
            let file = names.parent_file();
            let explained = names.values().filter_map(|value| {
                let comment = self.comments.above(&file, value.path())?;
                Some(format!("{}: {comment}", value.name()))
            });
            let own = self.comments.above(&file, names.path()).map(str::to_owned);
            let text: Vec<String> = own.into_iter().chain(explained).collect();
            if !text.is_empty() {
                schema["description"] = text.join("\n\n").into();
            }
            self.described.insert(name.clone(), schema);
        }
        refer(&name)
    }
}

fn name(full_name: &str) -> String {
    full_name.trim_start_matches("aesp.v1.").to_owned()
}

fn refer(name: &str) -> Json {
    json!({ "$ref": format!("#/components/schemas/{name}") })
}
