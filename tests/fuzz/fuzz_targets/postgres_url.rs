#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| aesp_postgres::fuzzing::url(&String::from_utf8_lossy(bytes)));
