use data_encoding::BASE64;
use prost_reflect::{DynamicMessage, Kind, MapKey, ReflectMessage as _, Value};
use serde_json::{Map, Value as Json};

use crate::shape::{Field, Shapes};

impl Shapes {
    /// Returns a message as a JSON object. What can be absent and is, is left out; everything else is there, also where it is empty.
    pub(crate) fn write(&self, message: &DynamicMessage) -> Json {
        let mut members = Map::new();
        for field in self.of(&message.descriptor()) {
            if field.descriptor.supports_presence() && !message.has_field(&field.descriptor) {
                continue;
            }
            if let Some(json) = self.member(field, &message.get_field(&field.descriptor)) {
                members.insert(field.name.clone(), json);
            }
        }
        Json::Object(members)
    }

    fn member(&self, field: &Field, value: &Value) -> Option<Json> {
        if !field.is_document {
            return Some(self.json(&field.descriptor.kind(), value));
        }
        let text = match value {
            Value::Bytes(bytes) => bytes.as_ref(),
            Value::String(text) => text.as_bytes(),
            Value::List(items) => {
                return Some(items.iter().map(|item| self.member(field, item)).collect());
            }
            _ => return None,
        };
        if text.is_empty() {
            return None;
        }
        // The Host checked it; what it could not read is shown as the text that it is.
        Some(serde_json::from_slice(text).unwrap_or_else(|_| String::from_utf8_lossy(text).into()))
    }

    fn json(&self, kind: &Kind, value: &Value) -> Json {
        match value {
            Value::Bool(value) => (*value).into(),
            Value::I32(value) => (*value).into(),
            Value::I64(value) => (*value).into(),
            Value::U32(value) => (*value).into(),
            Value::U64(value) => (*value).into(),
            Value::F32(value) => (*value).into(),
            Value::F64(value) => (*value).into(),
            Value::String(text) => text.as_str().into(),
            Value::Bytes(bytes) => BASE64.encode(bytes).into(),
            Value::EnumNumber(number) => match kind {
                Kind::Enum(names) => names
                    .get_value(*number)
                    .map_or_else(|| (*number).into(), |value| Json::String(value.name().to_owned())),
                _ => (*number).into(),
            },
            Value::Message(message) => self.write(message),
            Value::List(items) => items.iter().map(|item| self.json(kind, item)).collect(),
            Value::Map(entries) => {
                let Kind::Message(entry) = kind else { return Json::Null };
                let kind = entry.map_entry_value_field().kind();
                let entry = |(key, value): (&MapKey, &Value)| (text(key), self.json(&kind, value));
                Json::Object(entries.iter().map(entry).collect())
            }
        }
    }
}

fn text(key: &MapKey) -> String {
    match key {
        MapKey::String(text) => text.clone(),
        MapKey::Bool(value) => value.to_string(),
        MapKey::I32(value) => value.to_string(),
        MapKey::I64(value) => value.to_string(),
        MapKey::U32(value) => value.to_string(),
        MapKey::U64(value) => value.to_string(),
    }
}
