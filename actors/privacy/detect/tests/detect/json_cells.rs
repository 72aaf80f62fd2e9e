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

#[test]
fn a_value_loses_the_escapes_of_its_json_and_of_what_is_around_that() {
    for (text, value) in [
        ("https://a.example/?id=1&q=%7B%22last_name%22%3A+%22van+N%5Cu00e9ill%22%7D", "van Néill"),
        ("GET /a?q=%7B%22last_name%22%3A%22van%20Quill%22%7D HTTP/1.1", "van Quill"),
        ("payload=%7B%22password%22%3A%22Zx8%2Bk%24q1%22%7D", "Zx8+k$q1"),
        (r#"export EXTRA='{"last_name": "O'"'"'Neill"}'"#, "O'Neill"),
        (r#"curl -d '{"last_name": "O'\''Neill"}' localhost"#, "O'Neill"),
        (r#"<r><id>1</id><extra>{"password": "Zx8\"k&amp;1"}</extra></r>"#, "Zx8\"k&1"),
        (r#"INSERT INTO c (id, extra) VALUES (1, '{"last_name": "O''N\u00e9ill"}');"#, "O'Néill"),
        ("id,extra\n1,\"{\"\"password\"\": \"\"Zx8\\\"\"k\\\\q\"\"}\"\n", "Zx8\"k\\q"),
    ] {
        let findings = Detector::builtin().scan_text(text, &Hints::default()).unwrap();
        assert_eq!(Vec::from_iter(findings.iter().map(|finding| &finding.value)), [value], "{text}");
    }
}
