//! Findings that lie in others, and the values below a tenant's fields.

use std::sync::Arc;

use serde_json::{Value, json};

use aesp_detect::{AllowList, Allowance, Detector, Finding, Hints, StreamScanner, with_covered};

use crate::masked;

fn detector() -> Arc<Detector> {
    let types = json!([
        { "name": "CLINICAL", "fields": ["notes", "diagnosis", "office_phone"], "labels": ["phi"] },
        { "name": "PROJECT", "words": ["Mercer"], "labels": ["trade-secret"] },
        { "name": "ORDER_NO", "patterns": ["[0-9]{9,10}"], "labels": ["internal"], "identifies": true },
        { "name": "TICKET", "patterns": ["T-[^;]+;"], "labels": ["internal"] },
    ]);
    Detector::with_types(&types.to_string()).unwrap()
}

fn scan(detector: &Detector, document: &Value) -> Vec<Finding> {
    detector.scan(document.to_string().as_bytes(), &Hints::default()).unwrap()
}

fn listed(findings: &[Finding]) -> Vec<String> {
    with_covered(findings).map(|finding| format!("{} {}", finding.data_type.name, finding.value)).collect()
}

#[test]
fn a_tenants_types_take_no_finding_away() {
    for document in [
        json!({ "notes": "pq@example.org, card 4111 1111 1111 1111, password=Zx81kkq9!" }),
        json!({ "last_name": "Mercer", "ssn": "536904399", "phone": 4_155_550_132_u64 }),
        json!({ "name": "Ann Mercer", "email": "ann@example.org", "office_phone": "555 0132" }),
        json!({ "last_name": "Polglase", "notes": "é seen with POLGLASE and Polglase" }),
        json!({ "notes": "last_name,ssn\nMercer,536904399\nTrew,536904398\n" }),
        json!({ "text": "name,phone,notes\nAnn Mercer,4155550132,\"see \"\"é\"\" pq@example.org\"\n" }),
        json!({ "text": "T-1 for pq@example.org; T-2" }),
    ] {
        let all = scan(&detector(), &document);
        let builtin = scan(&Detector::builtin(), &document);
        assert!(!builtin.is_empty(), "{document}");
        for one in builtin {
            let is_same = |other: &Finding| {
                other.data_type == one.data_type && other.span == one.span && other.start == one.start
            };
            assert!(with_covered(&all).any(is_same), "{} in {document}: {:?}", one.value, listed(&all));
        }
    }
}

#[test]
fn covers_nest_and_one_type_of_a_tenant_keeps_another() {
    let findings = scan(&detector(), &json!({ "notes": "see T-1 pq@example.org; Mercer" }));
    let [notes] = &findings[..] else { panic!("{findings:?}") };
    let expected = ["TICKET T-1 pq@example.org;", "EMAIL_ADDRESS pq@example.org", "PROJECT Mercer"];
    assert_eq!(listed(&notes.covered), expected);
    assert_eq!(notes.covered.len(), 2);
}

#[test]
fn a_tenants_pattern_takes_no_part_out_of_an_address() {
    let findings = scan(&detector(), &json!({ "street_address": "12 Elm Road, Box 123456789, Leeds" }));
    assert!(listed(&findings).contains(&"LOCATION 123456789".to_owned()), "{findings:?}");
}

#[test]
fn a_built_in_type_keeps_what_it_covers_but_no_other_reading_of_itself() {
    let found = |document: Value| listed(&scan(&Detector::builtin(), &document));
    let login = found(json!({ "password": "Zx81kk@example.org" }));
    assert!(login.contains(&"PASSWORD Zx81kk@example.org".to_owned()), "{login:?}");
    assert!(login.contains(&"EMAIL_ADDRESS Zx81kk@example.org".to_owned()), "{login:?}");
    let address = found(json!({ "street_address": "12 Elm Road, gate 81.2.69.142, Leeds" }));
    assert_eq!(address[1..], ["IP_ADDRESS 81.2.69.142"]);
    assert_eq!(found(json!({ "secret": format!("ghp_{}", "Zx81kkq9Tm4w".repeat(3)) })).len(), 1);
    assert_eq!(found(json!({ "last_name": "Polglase", "a": "to Polglase@example.org" })).len(), 2);
}

#[test]
fn a_declared_type_keeps_what_its_text_holds() {
    let schema = json!({ "x-data-type": "CLINICAL" });
    let hints = Hints { schema: Some(&schema), known: &[] };
    let findings = detector().scan(br#""pq@example.org\npassword=Zx81kkq9!""#, &hints).unwrap();
    assert_eq!(listed(&findings[0].covered), ["EMAIL_ADDRESS pq@example.org", "PASSWORD Zx81kkq9!"]);
}

#[test]
fn an_allowed_cover_leaves_what_it_covers() {
    let document = json!({ "notes": "from pq@example.org" });
    let entry = Allowance::new(vec!["CLINICAL".into()], Vec::new(), &[], vec!["/notes".into()]).unwrap();
    let mut findings = scan(&detector(), &document);
    AllowList::from_iter([Arc::new(entry)]).apply(document.to_string().as_bytes(), &mut findings, |_| false);
    assert_eq!(listed(&findings), ["EMAIL_ADDRESS pq@example.org"]);
}

#[test]
fn a_stream_keeps_what_is_covered_however_it_is_cut() {
    let text = "see T-1 for pq@example.org today;\n";
    for cut in 1..text.len() {
        let mut scanner = StreamScanner::new(detector(), None, Vec::new());
        let mut chunks = Vec::new();
        for part in [&text[..cut], &text[cut..]] {
            chunks.extend(scanner.push(json!(part).to_string().into_bytes()).unwrap());
        }
        chunks.extend(scanner.finish().unwrap());
        let mut covered = Vec::new();
        for chunk in &chunks {
            for inner in chunk.findings.iter().flat_map(|finding| &finding.covered) {
                covered.extend_from_slice(&chunk.json[inner.span.clone()]);
            }
        }
        assert_eq!(covered, b"pq@example.org", "{cut}");
    }
}

#[test]
fn every_value_below_a_listed_key_is_a_finding() {
    for document in [
        json!({ "diagnosis": { "code": "B20", "display": "HIV disease" }, "ward": "east" }),
        json!({ "diagnosis": [{ "coding": [{ "code": "B20", "rank": 20 }] }, ["HIV"]], "ward": "east" }),
        json!({ "diagnosis": json!({ "code": "B20" }).to_string(), "ward": "east" }),
        json!("diagnosis:\n  code: B20\n  terms:\n    - display: HIV disease\nward: east\n"),
        json!("ward = \"east\"\n[diagnosis]\ncode = \"B20\"\ndisplay = \"HIV disease\"\n"),
        json!("got {'diagnosis': {'code': 'B20', 'display': 'HIV disease'}, 'ward': 'east'}"),
        json!(
            "<r><diagnosis><code>B20</code><display>HIV disease</display></diagnosis><ward>east</ward></r>"
        ),
    ] {
        let shown = masked(document.to_string().as_bytes(), &scan(&detector(), &document));
        assert!(!shown.contains("20") && !shown.contains("HIV") && shown.contains("east"), "{shown}");
    }
    let code = json!(
        "import os\n\ndef f(row):\n    diagnosis = {'code': row.code, 'at': now()}\n    return diagnosis\n"
    );
    assert_eq!(listed(&scan(&detector(), &code)), [""; 0]);
}
