#![no_main]

libfuzzer_sys::fuzz_target!(|bytes: &[u8]| aesp_egress::fuzzing::proxy_request(bytes));
