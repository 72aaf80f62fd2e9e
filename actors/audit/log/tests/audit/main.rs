//! The audit log, from outside its crate.

mod full_store;
mod log;
mod receipts;
mod tampering;
