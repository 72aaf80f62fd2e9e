//! Reads the keys of a field's copies for display, which have the field's own key at their beginning.

/// The annotation that Microsoft Dataverse adds to a key.
const FORMATTED: &[u8] = b"@OData.Community.Display.V1.FormattedValue";
/// How flattened records end the keys of a whole name.
const NAME_COPIES: [&[u8]; 3] = [b".label", b".display", b".full"];

/// Returns the key of the field that a key holds a copy of, or else the key itself.
#[inline]
pub(super) fn original(key: &[u8]) -> &[u8] {
    if let Some(field) = key.strip_suffix(FORMATTED) {
        return without_lookup(field);
    }
    let field = NAME_COPIES.iter().find_map(|ending| key.strip_suffix(*ending));
    field.filter(|field| matches!(field, [.., b'n' | b'N', b'a', b'm', b'e'])).unwrap_or(key)
}

/// Returns `owner` for `_ownerid_value`. A lookup's value is an id, and its copy the name of the row with that id.
fn without_lookup(field: &[u8]) -> &[u8] {
    let Some(lookup) = field.strip_prefix(b"_").and_then(|rest| rest.strip_suffix(b"_value")) else {
        return field;
    };
    lookup.strip_suffix(b"id").unwrap_or(lookup)
}
