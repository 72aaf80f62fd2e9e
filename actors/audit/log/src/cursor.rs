use aesp_merkle::sha256;
use data_encoding::BASE64URL_NOPAD;

use crate::{
    Error, Query,
    rows::{POSITION_BYTES, Position},
};

const VERSION: u8 = 2;
const QUERY_BYTES: usize = 8;
/// The filter's last fields where they ask for nothing. They are left out of the hash, so that cursors from releases without them hold.
const UNUSED_FIELDS: &str = ", names: {}, hide_console_reads: false }";
/// As [`UNUSED_FIELDS`], for releases that have those and lack this one.
const NO_POLICY_NAMES: &str = ", policy_names: {}";

/// Returns the cursor of a query after this position: version, a hash of the query, the position.
pub(crate) fn encode(query: &Query, position: &Position) -> String {
    let bytes = [&[VERSION], fingerprint(query).as_slice(), position].concat();
    BASE64URL_NOPAD.encode(&bytes)
}

/// Returns the position of a cursor, which must be one of this very query. It holds no right: the tenant is the query's.
pub(crate) fn decode(query: &Query, cursor: &str) -> Result<Position, Error> {
    let bytes = BASE64URL_NOPAD.decode(cursor.as_bytes()).map_err(|_| Error::InvalidCursor)?;
    let (&version, rest) = bytes.split_first().ok_or(Error::InvalidCursor)?;
    let (of, position) = rest.split_at_checked(QUERY_BYTES).ok_or(Error::InvalidCursor)?;
    if version != VERSION || of != fingerprint(query) {
        return Err(Error::InvalidCursor);
    }
    <[u8; POSITION_BYTES]>::try_from(position).map_err(|_| Error::InvalidCursor)
}

/// Identifies all of the query but its cursor and limit.
fn fingerprint(query: &Query) -> [u8; QUERY_BYTES] {
    let Query { tenant, start, end, filter, newest_first, .. } = query;
    let filter = format!("{filter:?}").replace(NO_POLICY_NAMES, "").replace(UNUSED_FIELDS, " }");
    let text = format!("{tenant} {start:?} {end:?} {filter} {newest_first}");
    let mut out = [0; QUERY_BYTES];
    out.copy_from_slice(&sha256(&[text.as_bytes()])[..QUERY_BYTES]);
    out
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Filter;

    #[test]
    fn the_filters_later_fields_count_only_when_they_are_used() {
        let unused = format!("{:?}", Filter::default()).replace(NO_POLICY_NAMES, "");
        assert!(unused.ends_with(&format!("words: {{}}{UNUSED_FIELDS}")));
        let plain = Query::new(aesp_proto::TenantId::PLATFORM);
        let hiding =
            Query { filter: Filter { hide_console_reads: true, ..Filter::default() }, ..plain.clone() };
        assert_ne!(fingerprint(&plain), fingerprint(&hiding));
    }
}
