use prost_reflect::{FieldDescriptor, Kind};
use serde_json::{Map, Value as Json};

use crate::{Invalid, members::Members};

/// Returns what a query says as the JSON object that a body would be. A list is named once for each of its items.
pub(crate) fn parse(query: &str, members: &Members) -> Result<Map<String, Json>, Invalid> {
    let mut given = Map::new();
    for (name, text) in form_urlencoded::parse(query.as_bytes()) {
        let field = members.0.get(&*name).and_then(|way| way.last());
        // A name that is none is refused with the others.
        let Some(field) = field else {
            given.insert(name.into_owned(), Json::Null);
            continue;
        };
        let json = from_text(&field.descriptor, &text);
        match given.get_mut(&*name) {
            Some(Json::Array(items)) if field.descriptor.is_list() => items.push(json),
            Some(_) => return Err(Invalid::new("is given twice").inside(name)),
            None if field.descriptor.is_list() => {
                given.insert(name.into_owned(), Json::Array(vec![json]));
            }
            None => {
                given.insert(name.into_owned(), json);
            }
        }
    }
    Ok(given)
}

/// Gives a text the type that its field has in JSON; what does not fit stays a text, and is refused as one.
pub(crate) fn from_text(field: &FieldDescriptor, text: &str) -> Json {
    let typed = match field.kind() {
        Kind::String | Kind::Bytes | Kind::Enum(_) | Kind::Message(_) => None,
        Kind::Bool => text.parse::<bool>().ok().map(Json::from),
        Kind::Double | Kind::Float => text.parse::<f64>().ok().map(Json::from),
        _ => text.parse::<i64>().map(Json::from).or_else(|_| text.parse::<u64>().map(Json::from)).ok(),
    };
    typed.unwrap_or_else(|| text.into())
}
