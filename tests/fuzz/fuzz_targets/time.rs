#![no_main]

// The module alone: its crate would bring in the whole command line.
#[path = "../../../node/command/src/when.rs"]
mod when;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| when::fuzz(bytes));
