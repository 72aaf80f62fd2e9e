//! The built-in types, as data. Tests run every row's examples.

mod credentials;
mod national;
mod personal;
mod words;

pub(crate) use self::personal::WRITTEN_DATE;
pub use self::words::add_words;
use crate::{
    BINARY,
    Classification::{Confidential, Internal, Public, Restricted},
    TOKEN,
    rule::{Kind, Row, row},
};

/// The confidence from which a credential's format leaves no doubt.
pub const CERTAIN: f32 = 0.95;

const PERSONAL: Kind = (&["pii"], Confidential, false);
const CONTACT: Kind = (&["pii"], Confidential, true);
const IDENTIFIER: Kind = (&["pii"], Restricted, true);
const CARD: Kind = (&["pci", "pii"], Restricted, true);
const CARD_DETAIL: Kind = (&["pci", "pii"], Restricted, false);
const HEALTH: Kind = (&["phi", "pii"], Restricted, true);
const SECRET: Kind = (&["secret"], Restricted, false);

static OWN: [Row; 2] = [
    row(TOKEN, "a token of the Host", (&[], Public, false)),
    row(BINARY, "binary content", (&["binary"], Internal, false)),
];

/// Returns all rows. Those of one type follow each other.
pub fn rows() -> impl Iterator<Item = &'static Row> {
    [personal::ROWS, national::ROWS, credentials::ROWS, &OWN].into_iter().flatten()
}
