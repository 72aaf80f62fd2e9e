#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| aesp_catalog::fuzzing::schema(bytes));
