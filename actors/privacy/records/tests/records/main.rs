//! The readers, from outside their crate.
#![cfg(test)]

mod csv;
mod read;
mod slots;

use aesp_record_model::testing::Common;
