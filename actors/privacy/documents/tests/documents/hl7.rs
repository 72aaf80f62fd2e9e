use crate::check;

#[test]
fn the_patient_is_a_record_with_other_people_inside() {
    let segments = [
        "MSH|^~\\&|LAB|A|||20250303||ADT^A01|1|P|2.5",
        "PID|1||A48^^^H^MR~536904399^^^^SS||Byron^Ada^K~King^Ada||18151210|F|||Mill Lane 1^^Leeds^WY^LS1||^PRN^PH^^1^415^5550132|\"\"|||||536-90-4399|D123^CA",
        "NK1|1|Renner^Tobias|SPO||555-0133",
        "PV1|1|I|||||7^Brandvold^Ilse~8^Haverkorn^Piet",
        "IN1|1|||Insurer||||||||||||Byron^Ada||||||||||||||||||||P77",
        "MRG|B12",
    ];
    let expected = "{medical_record_number=A48, ssn=536904399, last_name=Byron, first_name=Ada, middle_name=K, last_name=King, first_name=Ada, \
        date_of_birth=18151210, street=Mill Lane 1, city=Leeds, postal_code=LS1, area_code=415, phone=5550132, ssn=536-90-4399, \
        drivers_license=D123, next_of_kin={last_name=Renner, first_name=Tobias, phone=555-0133}, \
        doctor={last_name=Brandvold, first_name=Ilse}, doctor={last_name=Haverkorn, first_name=Piet}, insurance_id=P77, \
        insured={last_name=Byron, first_name=Ada}, medical_record_number=B12}";
    for separator in ["\r", "\r\n+", "\\r"] {
        check(&[(&segments.join(separator), expected)]);
    }
}

#[test]
fn messages_stand_in_other_text() {
    const ADA: &str = "{last_name=Byron, first_name=Ada}";
    check(&[
        ("PID|1||||Byron^Ada", ADA),
        ("MSH#*~\\&#LAB\nPID#1####Byron*Ada\n", ADA),
        ("10:00 received \u{b}MSH|^~\\&|LAB\rPID|1||||Byron^Ada\u{1c}\r", ADA),
        ("m = \"MSH|^~\\\\&|LAB\\rPID|1||||Byron^Ada\";", ADA),
        ("PID|1||||Byron^Ada\nPID|2||||Renner", "{last_name=Byron, first_name=Ada}, {last_name=Renner}"),
        ("PID|USER|PR|NI|VIRT|COMMAND\n1|root|20|0|1|init\n", ""),
    ]);
}
