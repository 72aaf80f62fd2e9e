//! Sheets that have labels with their values above the header.

use aesp_detect::{Detector, Hints};
use serde_json::json;

type Row = [&'static str; 3];

const TABLE: [Row; 3] = [
    ["Full name", "Date of birth", "Class"],
    ["Hauke Brodersen", "23/11/2015", "4B"],
    ["Ifeoma Nwosu", "02/03/2016", "4B"],
];
const BLANK: Row = [""; 3];

fn formats(rows: &[Row]) -> [String; 5] {
    let lines = |write: &dyn Fn(&Row) -> String| Vec::from_iter(rows.iter().map(write));
    let mut markdown = lines(&|row| format!("| {} |", row.join(" | ")));
    markdown.insert(1, "|---|---|---|".into());
    let html = lines(&|row| format!("<tr><td>{}</td></tr>", row.join("</td><td>")));
    let without_padding = |row: &Row| Vec::from_iter(row.iter().copied().filter(|cell| !cell.is_empty()));
    [
        lines(&|row| row.join(",")).join("\n"),
        lines(&|row| row.join("\t")).join("\n"),
        markdown.join("\n"),
        format!("<table>\n{}\n</table>", html.join("\n")),
        json!({ "values": Vec::from_iter(rows.iter().map(without_padding)) }).to_string(),
    ]
}

#[test]
fn the_header_is_read_below_them_in_every_format() {
    let leads: [&[Row]; 5] = [
        &[["Term:", "Autumn", ""]],
        &[["Phone:", "01872 123456", ""], BLANK],
        &[["Teacher", "Ann Trew", ""], BLANK],
        &[["School:", "Truro High", ""], ["Address:", "12 Fore St", ""], BLANK],
        &[["Register", "", ""], ["Term", "Autumn", ""], ["Year", "2024", ""], ["Room", "4", ""], BLANK],
    ];
    let mut wrong = Vec::new();
    for text in leads.iter().flat_map(|lead| formats(&[lead, &TABLE[..]].concat())) {
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        let is_found = |value: &&str| findings.iter().any(|finding| finding.value == *value);
        let has_cells = TABLE[1..].iter().all(|row| row[..2].iter().all(is_found));
        let has_labelled =
            ["01872 123456", "12 Fore St"].iter().all(|value| !text.contains(value) || is_found(value));
        if !has_cells || !has_labelled || TABLE[0].iter().any(is_found) {
            wrong
                .push(format!("{text}\n{:?}", Vec::from_iter(findings.iter().map(|finding| &finding.value))));
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}
