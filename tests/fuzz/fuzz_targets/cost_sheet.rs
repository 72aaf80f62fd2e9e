#![no_main]

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Ok(micros) = aesp_cost::parse_amount(text, "EUR", text.len() % 2 == 0) {
        assert_eq!(aesp_cost::parse_amount(&aesp_cost::decimal(micros.into()), "EUR", false), Ok(micros));
    }
    for rate in aesp_cost::sheet::rates(text, "EUR").into_iter().flatten() {
        assert!(rate.price_micros >= 0 && rate.per > 0);
    }
    drop(aesp_cost::sheet::usage(text, "EUR", |_| Ok(1)));
});
