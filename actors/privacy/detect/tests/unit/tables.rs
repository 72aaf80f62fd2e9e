//! The tables' examples, and the page that lists the types.

use std::{collections::BTreeSet, fmt::Write, fs};

use aesp_data_types::tables;
use aesp_values::masks::is_type_name;

use super::drawn;
use crate::{Detector, Hints};

#[test]
fn each_example_is_found_and_no_counter_example() {
    let detector = Detector::builtin();
    let mut wrong = Vec::new();
    let random = regex::Regex::new(r"\{[alhB]\d+\}").unwrap();
    for row in tables::rows().filter(|row| row.kind.1 >= crate::Classification::Confidential) {
        assert!(row.examples.iter().any(|example| example.contains('«')), "{} has no example", row.name);
        let mut examples: Vec<_> = row.examples.iter().map(|example| drawn(example)).collect();
        if !row.prefixes.is_empty() && row.confidence > 0.9 && row.name != "JWT" {
            // As documentation shows a credential.
            let placeholder = random.replace_all(row.examples[0], "xxxxxxxxxxxxxxxxxxxxxxxx");
            examples.push(drawn(&placeholder).replace(['«', '»'], ""));
        }
        for example in examples {
            let mut text = example.replace(['«', '»'], "");
            let findings = detector.scan_text(&text, &Hints::default()).unwrap();
            for finding in findings.iter().rev().filter(|finding| finding.data_type.name == row.name) {
                text.insert(finding.span.end, '»');
                text.insert(finding.span.start, '«');
            }
            if text != example {
                wrong.push(format!("{}: {example:?} gave {text:?}", row.name));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn there_are_enough_types_with_names_of_their_own() {
    let detector = Detector::builtin();
    let names: BTreeSet<_> = detector.types().map(|one| &one.name).collect();
    assert_eq!(names.len(), detector.types().count());
    assert!(detector.types().all(|one| is_type_name(one.name.as_bytes()) && !one.description.is_empty()));
    assert!(detector.types().filter(|one| one.labels.contains(&"pii".into())).count() >= 40);
    assert!(detector.types().filter(|one| one.is_secret()).count() >= 62);
}

#[test]
fn the_reference_lists_the_types() {
    let mut table = String::new();
    for one in Detector::builtin().types() {
        let labels = one.labels.join(", ");
        let identifies = if one.identifies { "yes" } else { "no" };
        writeln!(
            table,
            "| `{}` | {} | {labels} | {} | {identifies} |",
            one.name,
            one.description,
            one.classification.as_str()
        )
        .unwrap();
    }
    let page = fs::read_to_string(concat!(env!("AESP_REPOSITORY"), "/docs/reference/data-types.md")).unwrap();
    assert!(page.ends_with(&format!("---|\n{table}")), "the page should end with:\n{table}");
}
