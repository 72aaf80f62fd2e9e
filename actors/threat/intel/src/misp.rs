//! Reads the attributes of MISP's JSON: an event, a list of events, or the answer of a `restSearch`.

use serde::{Deserialize, Serialize};

use super::{
    entry::Entry,
    json::{self, Object},
    reading::Reading,
    set::{ALWAYS, NEVER},
    text::{self, quote},
};

/// `{"response": [{"Event": {…}}]}` has three levels above the event.
const DEPTH: usize = 4;
/// The attributes into which MISP splits the URL of an object. The URL may lie on a shared site.
const URL_PARTS: [&str; 4] = ["domain", "hostname", "ip-dst", "ip-src"];

/// The attributes of an event and of its objects, with only the fields that are read. Serialised, it is an event again.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct Event {
    pub(super) uuid: String,
    /// When it was last changed, in seconds since 1970.
    pub(super) timestamp: Option<u64>,
    #[serde(rename = "Attribute")]
    attributes: Vec<Attribute>,
}

#[derive(Serialize, Deserialize)]
struct Attribute {
    #[serde(rename = "type")]
    kind: String,
    value: String,
    /// Whether it is meant for detection, and not deleted.
    to_ids: bool,
}

pub(super) fn read(document: &[u8], reading: &mut Reading) -> Result<(), String> {
    for attribute in Event::parse(document)?.attributes {
        let Attribute { kind, value, to_ids } = attribute;
        let entry = Entry::of_attribute(&kind, &value).unwrap_or(Entry::Other);
        let valid = if to_ids { ALWAYS } else { NEVER };
        reading.add(entry, &valid, &format_args!("{kind} {value}"))?;
    }
    Ok(())
}

impl Event {
    /// Reads a document. Several events become one.
    pub(super) fn parse(document: &[u8]) -> Result<Self, String> {
        let text = text::plain(document)?;
        let mut event = Self::default();
        for value in json::values(&text)? {
            event.add(value, 0)?;
        }
        Ok(event)
    }

    /// Drops the values that are never matched, such as reports and rules, which can be long.
    pub(super) fn shrink(&mut self) {
        for attribute in &mut self.attributes {
            if Entry::of_attribute(&attribute.kind, "").is_none() {
                attribute.value = String::new();
            }
        }
    }

    /// Returns about how much memory it takes.
    pub(super) fn bytes(&self) -> usize {
        let bytes =
            |attribute: &Attribute| size_of::<Attribute>() + attribute.kind.len() + attribute.value.len();
        self.attributes.iter().map(bytes).sum()
    }

    fn add(&mut self, value: &str, depth: usize) -> Result<(), String> {
        let foreign = || format!("it is not a MISP event or search result: {}", quote(value));
        if depth > DEPTH {
            return Err(foreign());
        }
        if value.starts_with('[') {
            return json::items(value).into_iter().try_for_each(|item| self.add(item, depth + 1));
        }
        let object = Object::parse(value).ok_or_else(foreign)?;
        // An attribute that a search found has a summary of its `Event`.
        if object.get("type").is_some() && object.get("value").is_some() {
            self.attributes.push(Attribute::new(&object));
            return Ok(());
        }
        if let Some(inner) = object.get("response").or_else(|| object.get("Event")) {
            return self.add(inner, depth + 1);
        }
        if !["Attribute", "Object", "info", "uuid"].iter().any(|key| object.get(key).is_some()) {
            return Err(foreign());
        }
        self.timestamp = object.text("timestamp").parse().ok();
        self.attributes.extend(attributes(&object));
        for member in object.get("Object").map(json::items).unwrap_or_default() {
            self.attributes.extend(object_attributes(&Object::parse(member).ok_or_else(foreign)?));
        }
        Ok(())
    }
}

impl Attribute {
    fn new(object: &Object<'_>) -> Self {
        let to_ids = text::flag(&object.text("to_ids")) != Some(false) && !is_deleted(object);
        Self { kind: object.text("type").into_owned(), value: object.text("value").into_owned(), to_ids }
    }
}

fn is_deleted(object: &Object<'_>) -> bool {
    text::flag(&object.text("deleted")) == Some(true)
}

fn attributes(parent: &Object<'_>) -> Vec<Attribute> {
    let items = parent.get("Attribute").map(json::items).unwrap_or_default();
    items.into_iter().filter_map(Object::parse).map(|object| Attribute::new(&object)).collect()
}

/// Returns the attributes of a MISP object. Those that only give the context of another aren't meant for detection.
fn object_attributes(object: &Object<'_>) -> Vec<Attribute> {
    let mut attributes = attributes(object);
    let has_url = attributes.iter().any(|attribute| attribute.kind == "url" && attribute.to_ids);
    let is_deleted = is_deleted(object);
    for attribute in &mut attributes {
        let is_url_part = has_url && URL_PARTS.contains(&attribute.kind.as_str());
        let is_victim = attribute.kind == "email-dst";
        if is_deleted || is_url_part || is_victim {
            attribute.to_ids = false;
        }
    }
    attributes
}
