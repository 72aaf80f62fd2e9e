//! Finds the expiry and the security code that follow a card's number without a key: `4111111111111111|12|2029|737`.

use std::sync::LazyLock;

use aesp_values::patterns::ascii;
use regex::bytes::Regex;

use crate::{
    Scan,
    hit::{BY_KEY, Basis, Hit},
};

/// How far after the number they end at most.
const MAX_BYTES: usize = 48;
/// A comma alone would part the cells of a table, whose next may be a day.
const PATTERN: &str = r"^(?: |\||[ ,(]{1,3}(?i:exp(?:iry|ires|iration)?(?: date)?|valid thru)[ .:]{1,3})(?<expiry>(?:0[1-9]|1[0-2])[/|](?:20)?[2-4]\d)(?:[ |](?<code>\d{3,4})(?:$|[\r\n|)]|[.,](?: |$))|$|[^\d/])";

impl Scan<'_, '_> {
    /// Adds the details after a card's number that ends at an offset.
    #[cold]
    pub(crate) fn card_details(&mut self, end: usize) {
        static DETAILS: LazyLock<Regex> = LazyLock::new(|| ascii(PATTERN));
        let builtin = self.rules.builtin;
        let Some(found) = DETAILS.captures(&self.bytes[end..self.bytes.len().min(end + MAX_BYTES)]) else {
            return;
        };
        for (group, data_type) in [("expiry", &builtin.card_expiry), ("code", &builtin.card_security_code)] {
            if let Some(detail) = found.name(group) {
                self.hits.push(Hit::new(
                    end + detail.start(),
                    end + detail.end(),
                    data_type,
                    BY_KEY,
                    Basis::Surroundings,
                ));
            }
        }
    }
}
