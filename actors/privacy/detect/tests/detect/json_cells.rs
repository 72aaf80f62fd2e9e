//! JSON in a cell belongs to its row, as a nested object does.

use aesp_detect::{Detector, Hints};
use serde_json::{Value, json};

const COLUMNS: [&str; 4] = ["email", "extra", "deliveries", "manager"];

fn row(mail: &str, name: &str, street: &str) -> [Value; 4] {
    [
        json!(mail),
        json!({ "last_name": name, "dob": "1981-03-04" }),
        json!([{ "street": street }, { "street": "9 Fore St" }]),
        json!({ "last_name": "Vosper", "email": "v@x.org" }),
    ]
}

/// Returns the values in the record of `a@x.org` that aren't a third party's.
fn hers(text: &str) -> Vec<String> {
    let findings = Detector::builtin().scan(json!(text).to_string().as_bytes(), &Hints::default()).unwrap();
    let record = findings.iter().find(|finding| finding.value == "a@x.org").unwrap().record;
    let own = findings.into_iter().filter(|finding| finding.record == record && !finding.is_third_party);
    own.map(|finding| finding.value).collect()
}

#[test]
fn the_values_of_a_cell_are_its_rows_however_they_are_escaped() {
    for name in ["Quigley", "O'Neil"] {
        let rows = [row("a@x.org", name, "1 Elm Rd"), row("b@x.org", "Pruitt", "2 Oak Rd")];
        let text_of = |value: Value| value.as_str().map_or(value.to_string(), str::to_owned);
        let rows = rows.map(|row| row.map(text_of));
        let render = |cell: fn(&str, &str) -> String, gap: &str, between: &str| {
            let line = |row: &[String; 4]| {
                Vec::from_iter(COLUMNS.iter().zip(row).map(|(key, text)| cell(key, text))).join(gap)
            };
            rows.each_ref().map(line).join(between)
        };
        let header = COLUMNS.join(",");
        let csv = render(|_, text| format!("\"{}\"", text.replace('"', "\"\"")), ",", "\n");
        let printed = render(|key, text| format!("'{key}': '{}'", text.replace('\'', "\\'")), ", ", "}, {");
        let sql = render(|_, text| format!("'{}'", text.replace('\'', "''")), ", ", "),\n(");
        let yaml = render(|key, text| format!("{key}: '{}'", text.replace('\'', "''")), "\n  ", "\n- ");
        let xml = render(|key, text| format!("<{key}>{text}</{key}>"), "", "</row>\n<row>");
        let tabs = render(|_, text| text.to_owned(), "\t", "\n");
        for text in [
            format!("{header}\n{csv}\n"),
            format!("[{{{printed}}}]"),
            format!("INSERT INTO c ({header}) VALUES ({sql});"),
            format!("- {yaml}\n"),
            format!("<rows><row>{xml}</row></rows>"),
            format!("{}\n{tabs}\n", COLUMNS.join("\t")),
        ] {
            let mut values = hers(&text);
            values.sort();
            assert_eq!(values, ["1 Elm Rd", "1981-03-04", "9 Fore St", name, "a@x.org"], "{text}");
        }
    }
}
