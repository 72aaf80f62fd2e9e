//! Reads a vCard that is written as JSON, as RDAP's answers have it: `["bday", {}, "date", "1981-01-02"]`.
//!
//! Source: RFC 7095.

use aesp_data_types::keys::Keys;

use crate::{Label, Labels, Note, Scope};

/// The first item of a card.
pub(crate) const CARD: &str = "vcard";
/// The value follows a property's name, its parameters and its type.
const VALUE_POSITION: usize = 3;

/// Labels an item if it is the value of a property.
pub(crate) fn label_value<'d>(item: &Scope<'d>, list: &Scope<'d>, keys: &'d Keys, found: &mut Labels<'d>) {
    if item.position != Some(VALUE_POSITION) {
        return;
    }
    let Some(property) = list.items.name_before_parameters() else { return };
    let label = |key: Option<&str>| {
        let text = key.unwrap_or_default();
        // A card is a person's, so its `city` is too.
        Label {
            text: text.into(),
            key: keys.read(if text == "city" { "home_city" } else { text }.as_bytes()),
        }
    };
    let mut labels = Vec::from_iter(aesp_records::keys_of_card_property(property).into_iter().map(label));
    if labels.len() > 1 {
        let headings = found.add_headings(labels, 0);
        found.notes.insert(item.number, Note::Row(headings));
    } else if let Some(label) = labels.pop() {
        found.add_pair(label, [item.number]);
    }
}
