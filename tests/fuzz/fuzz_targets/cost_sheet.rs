#![no_main]

use aesp_cost::sheet;

libfuzzer_sys::fuzz_target!(|text: &str| {
    if let Ok(micros) = aesp_cost::parse_amount(text, "EUR", text.len() % 2 == 0) {
        assert_eq!(aesp_cost::parse_amount(&aesp_cost::decimal(micros.into()), "EUR", false), Ok(micros));
    }
    for rate in sheet::rates(text, "EUR").into_iter().flatten() {
        assert!(rate.price_micros >= 0 && rate.per > 0);
    }
    for (_, usage) in sheet::usage(text, "EUR", |_| Ok(1)).into_iter().flatten() {
        assert!(usage.quantity == 0 || usage.quantity_decimal.is_empty());
        assert!(usage.unit_cost.is_none() || usage.unit_cost_decimal.is_empty());
        assert!(usage.total_cost.is_none() || usage.total_cost_decimal.is_empty());
    }
});
