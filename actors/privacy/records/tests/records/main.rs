//! The readers, from outside their crate.
#![cfg(test)]

mod read;
mod slots;
mod vocabulary;

use aesp_records::Vocabulary;

use self::vocabulary::Common;
