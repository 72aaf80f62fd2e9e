//! Finds the details that follow a card's number without a key: `4111111111111111|12|2029|737`, or the rest of a magnetic stripe's track.

use std::sync::LazyLock;

use aesp_values::patterns::ascii;
use regex::bytes::Regex;

use crate::{
    Scan,
    hit::{BY_KEY, Basis, Hit},
};

/// How far after the number they end at most.
const MAX_BYTES: usize = 80;
/// A comma alone would part the cells of a table, whose next may be a day.
const PATTERN: &str = r"^(?: |\||[ ,(]{1,3}(?i:exp(?:iry|ires|iration)?(?: date)?|valid thru)[ .:]{1,3})(?<expiry>(?:0[1-9]|1[0-2])[/|](?:20)?[2-4]\d)(?:[ |](?<code>\d{3,4})(?:$|[\r\n|)]|[.,](?: |$))|$|[^\d/])";
/// Track 1 has the holder's name, and track 2 hasn't. The service code and the issuer's data follow the expiry. Source: ISO/IEC 7813.
const TRACK: &str =
    r"^(?:\^(?<name>[A-Z][^\^\r\n]{1,25}?) *\^|=)(?<expiry>\d\d(?:0[1-9]|1[0-2]))(?<code>\d{3,})";

impl Scan<'_, '_> {
    /// Adds the details after a card's number that ends at an offset.
    #[cold]
    pub(crate) fn card_details(&mut self, end: usize) {
        static DETAILS: LazyLock<Regex> = LazyLock::new(|| ascii(PATTERN));
        static IN_TRACK: LazyLock<Regex> = LazyLock::new(|| ascii(TRACK));
        let builtin = self.rules.builtin;
        let after = &self.bytes[end..self.bytes.len().min(end + MAX_BYTES)];
        let pattern = if matches!(after, [b'^' | b'=', ..]) { &IN_TRACK } else { &DETAILS };
        let Some(found) = pattern.captures(after) else { return };
        let types = [
            ("name", &builtin.person),
            ("expiry", &builtin.card_expiry),
            ("code", &builtin.card_security_code),
        ];
        for (group, data_type) in types {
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
