#![no_main]

libfuzzer_sys::fuzz_target!(|yaml: &str| {
    if let Ok(text) = aesp_alerts::sigma::import(yaml) {
        assert!(aesp_alerts::Document::read(&text).is_ok());
    }
});
