use std::collections::HashMap;

use data_encoding::BASE64;
use prost_reflect::{DynamicMessage, EnumDescriptor, Kind, MapKey, MessageDescriptor, Value};
use serde_json::Value as Json;

use crate::{
    Invalid,
    shape::{Field, Shapes},
};

/// Up to here every whole number is one double, and the other way round.
const EXACT: f64 = (1_u64 << 53) as f64;

impl Shapes {
    /// Makes a message of a JSON object, in which every name must be one of its fields.
    pub(crate) fn read(&self, message: &MessageDescriptor, json: Json) -> Result<DynamicMessage, Invalid> {
        let Json::Object(members) = json else { return Err(Invalid::expected("an object")) };
        let fields = self.of(message);
        let mut made = DynamicMessage::new(message.clone());
        for (name, json) in members {
            let field = fields.iter().find(|field| field.name == name);
            let field =
                field.ok_or_else(|| unknown(&name, fields.iter().map(|field| field.name.as_str())))?;
            self.set(&mut made, field, json).map_err(|invalid| invalid.inside(&name))?;
        }
        Ok(made)
    }

    /// Sets a field to what JSON says.
    pub(crate) fn set(&self, message: &mut DynamicMessage, field: &Field, json: Json) -> Result<(), Invalid> {
        if let Some(choice) = field.descriptor.containing_oneof()
            && let Some(other) = choice.fields().find(|other| message.has_field(other))
        {
            return Err(Invalid::new(format!("can't be given beside {}", other.name())));
        }
        let value = self.value(field, json)?;
        message.set_field(&field.descriptor, value);
        Ok(())
    }

    fn value(&self, field: &Field, json: Json) -> Result<Value, Invalid> {
        if field.descriptor.is_map() {
            let Json::Object(entries) = json else { return Err(Invalid::expected("an object")) };
            let Kind::Message(entry) = field.descriptor.kind() else { unreachable!("a map has entries") };
            let kind = entry.map_entry_value_field().kind();
            let entry = |(key, json): (String, Json)| match self.single(&kind, json) {
                Ok(value) => Ok((MapKey::String(key), value)),
                Err(invalid) => Err(invalid.inside(key)),
            };
            return Ok(Value::Map(entries.into_iter().map(entry).collect::<Result<HashMap<_, _>, _>>()?));
        }
        if field.descriptor.is_list() {
            let Json::Array(items) = json else { return Err(Invalid::expected("a list")) };
            let item = |(place, json)| self.item(field, json).map_err(|invalid| invalid.inside(place));
            return Ok(Value::List(items.into_iter().enumerate().map(item).collect::<Result<_, _>>()?));
        }
        self.item(field, json)
    }

    fn item(&self, field: &Field, json: Json) -> Result<Value, Invalid> {
        if field.is_document {
            let text = json.to_string();
            let is_text = field.descriptor.kind() == Kind::String;
            return Ok(if is_text { Value::String(text) } else { Value::Bytes(text.into()) });
        }
        self.single(&field.descriptor.kind(), json)
    }

    fn single(&self, kind: &Kind, json: Json) -> Result<Value, Invalid> {
        Ok(match kind {
            Kind::Message(inner) => Value::Message(self.read(inner, json)?),
            Kind::Enum(names) => Value::EnumNumber(number_of(names, &json)?),
            Kind::String => match json {
                Json::String(text) => Value::String(text),
                _ => return Err(Invalid::expected("a text")),
            },
            Kind::Bytes => {
                let bytes = json.as_str().and_then(|text| BASE64.decode(text.as_bytes()).ok());
                Value::Bytes(bytes.ok_or_else(|| Invalid::expected("bytes in base64"))?.into())
            }
            Kind::Bool => Value::Bool(json.as_bool().ok_or_else(|| Invalid::expected("true or false"))?),
            Kind::Double => Value::F64(json.as_f64().ok_or_else(|| Invalid::expected("a number"))?),
            Kind::Float => Value::F32(json.as_f64().ok_or_else(|| Invalid::expected("a number"))? as f32),
            Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 => Value::I32(whole(&json, i32::MIN, i32::MAX)?),
            Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 => Value::I64(whole(&json, i64::MIN, i64::MAX)?),
            Kind::Uint32 | Kind::Fixed32 => Value::U32(whole(&json, u32::MIN, u32::MAX)?),
            Kind::Uint64 | Kind::Fixed64 => Value::U64(whole(&json, u64::MIN, u64::MAX)?),
        })
    }
}

/// Refuses a name that is none of `known`.
pub(crate) fn unknown<'a>(name: &str, known: impl Iterator<Item = &'a str>) -> Invalid {
    let known: Vec<&str> = known.collect();
    let hint = if known.is_empty() { "nothing".into() } else { known.join(", ") };
    // Not all of a name that may be as long as a request.
    let name: String = name.chars().take(64).collect();
    Invalid::new(format!("`{name}` is unknown here; this takes {hint}"))
}

fn number_of(names: &EnumDescriptor, json: &Json) -> Result<i32, Invalid> {
    let found = json.as_str().and_then(|name| aesp_proto::choice::value_of(names, name));
    found.map(|value| value.number()).ok_or_else(|| {
        let known: Vec<_> = names.values().map(|value| value.name().to_owned()).collect();
        Invalid::expected(&format!("one of {}", known.join(", ")))
    })
}

fn whole<T>(json: &Json, least: T, most: T) -> Result<T, Invalid>
where
    T: TryFrom<i128> + std::fmt::Display,
{
    let number = match json {
        Json::Number(number) => number
            .as_i64()
            .map(i128::from)
            .or_else(|| number.as_u64().map(i128::from))
            // JSON does not distinguish 1.0 from 1.
            .or_else(|| number.as_f64().filter(|n| n.fract() == 0.0 && n.abs() <= EXACT).map(|n| n as i128)),
        _ => None,
    };
    let fits = number.and_then(|number| T::try_from(number).ok());
    fits.ok_or_else(|| Invalid::expected(&format!("a whole number from {least} to {most}")))
}
