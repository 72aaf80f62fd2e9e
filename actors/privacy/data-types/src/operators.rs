//! Recognises the operators of filters, which stand between a field and its value: `{"lastName": {"$eq": …}}`, `last_name__iexact`.

use crate::rule::is_among;

/// As MongoDB, Prisma, Hasura, Sequelize, Django and Strapi spell them, without their `$` or `_`.
#[rustfmt::skip]
const OPERATORS: [&str; 25] = [
    "eq", "eqi", "equals", "equalTo", "exact", "iexact", "ne", "neq", "not", "in", "nin", "notIn", "not_in", "like", "ilike", "contains",
    "containsi", "icontains", "startsWith", "starts_with", "istartswith", "beginsWith", "endsWith", "ends_with", "iendswith",
];
const MAX_BYTES: usize = "['$starts_with']".len();

/// Returns whether a member's name compares the field above it with its value.
fn is_operator(name: &str) -> bool {
    is_among(&OPERATORS, name.trim_start_matches(['$', '_']))
}

/// Returns the same for a member of a record, which may also be the `query` of Elasticsearch's `match`.
pub fn compares_field(name: &str) -> bool {
    name == "query" || is_operator(name)
}

/// Returns the field of a key that ends with an operator: `last_name__in`, `lastName[like]`, `lastName.$eq`.
#[inline]
pub(crate) fn filtered_field(key: &[u8]) -> Option<&[u8]> {
    let rest = key.strip_suffix(b"]").unwrap_or(key);
    let near = rest.len().saturating_sub(MAX_BYTES).max(1)..rest.len();
    let is_sign = |at: &usize| matches!(rest[*at..], [b'[' | b'.', ..] | [b'_', b'_', ..]);
    let sign = near.rev().find(is_sign)?;
    is_operator(str::from_utf8(&rest[sign + 1..]).ok()?).then_some(&key[..sign])
}
