//! JSON that a query builds from its columns.

use std::collections::BTreeSet;

use aesp_detect::{Detector, Hints, with_covered};

use crate::marked::{check_marked, mask_with};

fn detector_for(item: &str) -> std::sync::Arc<Detector> {
    let builtin = Detector::builtin();
    builtin.with_aliases(&builtin.aliases_in(&format!("SELECT {item} j FROM c")))
}

#[test]
fn a_member_has_its_columns_type() {
    for item in [
        "json_set(meta, '$.who', last_name)",
        "json_insert(meta, '$.n', 1, '$.\"who\"', upper(last_name))",
        "jsonb_set(meta, '{who}', to_jsonb(last_name))",
        "JSON_OBJECT('n': 1, 'who': last_name)",
        "json_object('n' VALUE '1'::int, 'who' VALUE last_name)",
        "named_struct('who', last_name)",
    ] {
        check_marked(
            &[
                r#"[{"j":{"plan":"gold","who":"«PERSON Oldenkamp»"}}]"#,
                r#""[{'j': '{\"plan\":\"gold\",\"who\":\"«PERSON Oldenkamp»\"}'}]""#,
            ],
            |json| mask_with(&detector_for(item), json, &Hints::default()),
        );
    }
}

#[test]
fn a_value_without_a_key_of_its_own_has_the_type_of_each_column() {
    for (item, answer) in [
        ("json_build_array(last_name, dob, password)", r#"[{"j":["Oldenkamp","1984-03-09","sunshine"]}]"#),
        (
            "to_jsonb(row(last_name, dob, password))",
            r#"[{"j":{"f1":"Oldenkamp","f2":"1984-03-09","f3":"sunshine"}}]"#,
        ),
        (
            "struct_pack(a := last_name, b := dob, c := password)",
            r#"[{"j":{"a":"Oldenkamp","b":"1984-03-09","c":"sunshine"}}]"#,
        ),
        (
            "{'a': last_name, 'b': dob, 'c': password}",
            r#"[{"j":{"a":"Oldenkamp","b":"1984-03-09","c":"sunshine"}}]"#,
        ),
    ] {
        let findings = detector_for(item).scan(answer.as_bytes(), &Hints::default()).unwrap();
        let found = BTreeSet::from_iter(
            with_covered(&findings).map(|finding| (finding.value.as_str(), finding.data_type.name.as_str())),
        );
        for expected in [("Oldenkamp", "PERSON"), ("1984-03-09", "DATE_OF_BIRTH"), ("sunshine", "PASSWORD")] {
            assert!(found.contains(&expected), "{item}: {expected:?} is not in {found:?}");
        }
    }
}
