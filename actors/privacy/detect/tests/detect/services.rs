//! People in the answers of common services.

use crate::marked::{check_marked, mask};

#[test]
fn a_records_type_says_that_its_name_is_a_persons() {
    check_marked(
        &[
            r#"{"attributes":{"type":"Contact"},"Id":"0035g00000XyZabAAF","Name":"«PERSON Marit Oldenkamp»"}"#,
            r#"{"id":"cus_Nff","object":"customer","name":"«PERSON Marit Oldenkamp»","balance":0}"#,
            r#"{"@type":"Person","name":"«PERSON Marit Oldenkamp»"}"#,
            r#"{"attributes":{"type":"Opportunity"},"Name":"Spring Renewal"}"#,
            r#"{"object":"product","name":"Walnut Sideboard"}"#,
            r#"{"name":"Primary Buyer","type":"Contact"}"#,
        ],
        mask,
    );
}

#[test]
fn a_reference_to_a_person_displays_her_name() {
    check_marked(
        &[
            r#"{"manager":{"id":"9","descriptor":"«PERSON Marit Oldenkamp»"},"location":{"descriptor":"Truro Docks"}}"#,
            r#"{"descriptor":"«PERSON Marit Oldenkamp»","primaryWorkEmail":"«EMAIL_ADDRESS mo@example.org»"}"#,
            r#"{"members":[{"value":"2819","display":"«PERSON Marit Oldenkamp»"}],"groups":[{"value":"e9e3","display":"Tour Guides"}]}"#,
        ],
        mask,
    );
}
