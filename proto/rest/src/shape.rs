use std::collections::HashMap;

use prost_reflect::{DescriptorPool, FieldDescriptor, Kind, MessageDescriptor};

/// A field as JSON has it.
#[derive(Clone, Debug)]
pub(crate) struct Field {
    pub(crate) name: String,
    pub(crate) descriptor: FieldDescriptor,
    /// Its text or bytes, or each of a list, are a JSON document, which stands in JSON as itself.
    pub(crate) is_document: bool,
}

/// How every message of the interface looks in JSON.
#[derive(Debug)]
pub(crate) struct Shapes(HashMap<String, Vec<Field>>);

impl Shapes {
    pub(crate) fn new(pool: &DescriptorPool) -> Self {
        let ours = pool.all_messages().filter(|message| message.package_name() == "aesp.v1");
        Self(ours.map(|message| (message.full_name().to_owned(), fields(pool, &message))).collect())
    }

    /// Returns the fields of a message, in the order of their numbers.
    pub(crate) fn of(&self, message: &MessageDescriptor) -> &[Field] {
        self.0.get(message.full_name()).map_or(&[], Vec::as_slice)
    }
}

fn fields(pool: &DescriptorPool, message: &MessageDescriptor) -> Vec<Field> {
    let json = pool.get_extension_by_name("aesp.v1.json").expect("options.proto has it");
    let field = |descriptor: FieldDescriptor| {
        let holds_text = matches!(descriptor.kind(), Kind::Bytes | Kind::String);
        let marked = || descriptor.options().get_extension(&json).as_bool() == Some(true);
        let short = if holds_text { descriptor.name().strip_suffix("_json") } else { None };
        Field {
            name: short.unwrap_or(descriptor.name()).to_owned(),
            is_document: short.is_some() || (holds_text && marked()),
            descriptor,
        }
    };
    message.fields().map(field).collect()
}
