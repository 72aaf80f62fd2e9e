#![no_main]

// The module alone: its crate would bring in the node's configuration and all that it names.
#[path = "../../../node/tls/src/forwarded_for.rs"]
mod forwarded_for;

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| forwarded_for::fuzz(bytes));
