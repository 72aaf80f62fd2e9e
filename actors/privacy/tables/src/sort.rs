//! The sorts of cells, by which a damaged row is compared with an intact one.

use aesp_record_model::words::has_digit;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Sort {
    Empty,
    Words,
    Number,
    Mixed,
    Address,
}

impl Sort {
    pub(super) fn of(text: &str) -> Self {
        match (has_digit(text), text.contains(char::is_alphabetic)) {
            _ if text.contains('@') => Self::Address,
            (true, true) => Self::Mixed,
            (true, false) => Self::Number,
            (false, true) => Self::Words,
            (false, false) => Self::Empty,
        }
    }
}
