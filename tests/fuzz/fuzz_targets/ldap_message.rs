#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| aesp_directory::fuzzing::message(bytes));
