#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| aesp_scim::fuzzing::change(bytes));
