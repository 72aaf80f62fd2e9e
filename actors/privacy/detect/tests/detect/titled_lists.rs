//! Lists of people below their names, in which each has other fields.

use aesp_detect::{Detector, Hints};
use proptest::{prelude::*, sample::subsequence, test_runner::RngSeed};

const NAMES: [&str; 5] =
    ["Joost Verbeek", "Marit Oldenkamp", "Radoslav Petkov", "Ann Trewin", "Petra Lindqvist"];
/// What stands before the list, a person's title, a field, and what ends her entry.
#[rustfmt::skip]
const LAYOUTS: [[&str; 4]; 21] = [
    ["", "- NAME\n", "  - KEY: VALUE\n", ""],
    ["", "1. **NAME** (sales)\n", "   * **KEY**: VALUE\n", ""],
    ["", "- NAME\n  - Engineer\n", "  - KEY: VALUE\n", ""],
    ["- Sales\n", "  - NAME\n", "    - KEY: VALUE\n", ""],
    ["Updated: 2026\nSource: sales\n\n", "- NAME\n", "  - KEY: VALUE\n", ""],
    ["", "NAME\n", "  KEY: VALUE\n", ""],
    ["", "NAME\n", "KEY: VALUE\n", ""],
    ["", "NAME\n", "KEY: VALUE\n", "\n"],
    ["", "# NAME\n", "KEY: VALUE\n", ""],
    ["", "## NAME\n", "- KEY: VALUE\n", ""],
    ["", "Record 1\nname: NAME\n", "KEY: VALUE\n", ""],
    ["", "", "KEY: VALUE\n", "name: NAME\n\n"],
    ["", "<p><b>NAME</b><br>\n", "KEY: VALUE<br>\n", "</p>\n"],
    ["", "<h3>NAME</h3>\n<ul>\n", "<li><b>KEY:</b> VALUE</li>\n", "</ul>\n"],
    ["", "<div><h4>NAME</h4>\n", "<div><span>KEY:</span> <span>VALUE</span></div>\n", "</div>\n"],
    ["", "<details><summary>NAME</summary>\n", "<p>KEY: VALUE</p>\n", "</details>\n"],
    ["", "{'NAME': {", "'KEY': 'VALUE', ", "}}\n"],
    ["", "const user = {\n  name: 'NAME',\n", "  KEY: 'VALUE',\n", "};\n"],
    ["", "<h3>NAME</h3>\n", "<p>KEY: VALUE</p>\n", ""],
    ["<ul>\n", "<li>NAME<ul>\n", "<li>KEY: VALUE</li>\n", "</ul></li>\n"],
    ["<ul>\n", "<li><strong>NAME</strong>\n<ul>\n", "<li>KEY: VALUE</li>\n", "</ul>\n</li>\n"],
];

fn value(key: &str, person: usize) -> String {
    let surname = NAMES[person].rsplit(' ').next().unwrap().to_lowercase();
    match key {
        "email" => format!("{surname}@gmx.example"),
        "phone" => format!("+31 6 2111000{person}"),
        "dob" => format!("198{person}-01-02"),
        "street" => format!("1{person} Fore St"),
        _ => "gold".to_owned(),
    }
}

fn keys() -> impl Strategy<Value = Vec<&'static str>> {
    let optional = subsequence(vec!["phone", "dob", "street", "plan"], 0..=4);
    optional.prop_map(|keys| [keys, vec!["email"]].concat()).prop_shuffle()
}

fn rendered([before, title, field, end]: [&str; 4], people: &[Vec<&str>]) -> String {
    let mut text = before.to_owned();
    for (person, keys) in people.iter().enumerate() {
        text += &title.replace("NAME", NAMES[person]);
        for key in keys {
            text += &field.replace("KEY", key).replace("VALUE", &value(key, person));
        }
        text += &end.replace("NAME", NAMES[person]);
    }
    text
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(49), cases: 64, ..ProptestConfig::default() })]

    #[test]
    fn each_person_has_her_own_values(people in prop::collection::vec(keys(), 2..=NAMES.len())) {
        for layout in LAYOUTS {
            let text = rendered(layout, &people);
            let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
            prop_assert!(findings.iter().all(|finding| !finding.value.contains('\'')), "{}", text);
            let records = findings.chunk_by(|one, next| one.record == next.record);
            let found = Vec::from_iter(records.map(<[_]>::len));
            let counts = people.iter().map(|keys| 1 + keys.iter().filter(|key| **key != "plan").count());
            prop_assert_eq!(found, Vec::from_iter(counts), "{}", text);
        }
    }
}

#[test]
fn a_town_on_a_line_of_its_own_is_no_title() {
    let entry =
        |name: &str, mail: &str| format!("name: {name}\naddress: 12 Fore St\nNew York\nemail: {mail}\n");
    let text = format!("Contact List\n{}{}", entry(NAMES[0], "a@x.example"), entry(NAMES[1], "b@x.example"));
    let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
    assert_eq!(findings.chunk_by(|one, next| one.record == next.record).count(), 2);
    assert_eq!(findings[0].record, findings[2].record);
}

#[test]
fn a_long_entry_has_its_title_and_so_has_one_without_an_identifier() {
    let notes = ["notes", "remark", "comment", "summary", "history", "topic", "reason"];
    let people = [[&notes[..], &["phone", "email"]].concat(), vec!["email"], vec!["street", "plan"]];
    for layout in
        LAYOUTS.into_iter().filter(|[_, title, ..]| title.starts_with(['-', '#']) || title.starts_with("<h3"))
    {
        let text = rendered(layout, &people).replace("gold", &"a remark about an order ".repeat(4));
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        let records = findings.chunk_by(|one, next| one.record == next.record);
        assert_eq!(Vec::from_iter(records.map(<[_]>::len)), [3, 2, 2], "{text}");
    }
}
