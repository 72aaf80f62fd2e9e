//! Writes a query, and a form in the same syntax.

use super::{
    Call, RequestError,
    pairs::Pair,
    value::{ALL_RESERVED, encoded},
};
use crate::Location;

/// Percent-encoded pairs, within a limit.
pub(super) struct Query {
    pub(super) text: String,
    max_bytes: usize,
}

impl Query {
    pub(super) fn new(max_bytes: usize) -> Self {
        Self { text: String::new(), max_bytes }
    }

    pub(super) fn push(&mut self, pair: &Pair) -> Result<(), String> {
        let key = encoded(&pair.key, ALL_RESERVED);
        for value in pair.encoded_values()? {
            self.push_encoded(&format!("{key}={value}"));
            if self.text.len() > self.max_bytes {
                return Err(format!("is too long: the encoded parameters can have {} bytes", self.max_bytes));
            }
        }
        Ok(())
    }

    fn push_encoded(&mut self, pairs: &str) {
        if !self.text.is_empty() && !pairs.is_empty() {
            self.text.push('&');
        }
        self.text.push_str(pairs);
    }
}

/// Returns the base URL's query, that of the document's path, the supplied keys and the arguments.
pub(super) fn write(call: &Call<'_>, max_bytes: usize) -> Result<String, RequestError> {
    let mut query = Query::new(max_bytes);
    query.push_encoded(call.base_url.query().unwrap_or_default());
    query.push_encoded(&call.operation.fixed_query);
    for one in call.supplied(Location::Query) {
        query.push_encoded(&format!(
            "{}={}",
            encoded(one.name, ALL_RESERVED),
            encoded(one.value, ALL_RESERVED)
        ));
    }
    for given in call.given(Location::Query) {
        let pushed = call.pairs(given).and_then(|pairs| pairs.iter().try_for_each(|pair| query.push(pair)));
        pushed.map_err(|reason| given.refused(reason))?;
    }
    Ok(query.text)
}
