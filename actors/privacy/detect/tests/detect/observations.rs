//! The observations and reports in HL7's messages.

use crate::marked::check_texts;

#[test]
fn a_report_is_read_line_by_line() {
    check_texts(&[
        "MSH|^~\\&|A\rOBX|1|FT|||Patient name: «PERSON Tegan Polglase»\\.br\\Normal||",
        "MSH|^~\\&|A\rNTE|1||Patient name: «PERSON Tegan Polglase»~DOB: «DATE_OF_BIRTH 1981-01-02»",
    ]);
}

#[test]
fn a_value_is_read_by_its_type_or_its_identifier() {
    check_texts(&[
        "MSH|^~\\&|A\rOBX|1|XPN|x^Mother||«PERSON Trew»^«PERSON Ann»\rOBX|2|DT|21112-8^Birth date^LN||«DATE_OF_BIRTH 19810102»",
        "MSH|^~\\&|A\rOBX|1|ST|1^Drug name||Aspirin Forte\rOBX|2|DT|2^Date of test||20260102",
    ]);
}
