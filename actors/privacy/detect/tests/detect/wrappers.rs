//! Each format gives the same findings inside each wrapper.

use aesp_detect::{Detector, Hints};

use crate::{
    marked::{check_marked, check_texts, mask},
    masked,
    rendering::{Damage, FORMATS, Person},
};

/// What stands before the text, before each of its lines, and after it.
const WRAPPERS: [[&str; 3]; 21] = [
    ["Here it is:\n\n```\n", "", "\n```\n"],
    ["@@ -0,0 +1,9 @@\n", "+", "\n"],
    ["", "    12\t", "\n"],
    ["", "> ", "\n"],
    ["out: |\n", "  ", "\ncode: 0\n"],
    ["Output:\n\n", "    ", "\n"],
    ["", "db-1  | ", "\n"],
    ["", "2026-01-02T10:00:00.123Z ", "\n"],
    ["", "[pod/db-0] ", "\n"],
    ["import os\n", "# ", "\ndef f():\n    return 1\n"],
    ["fn main() {\n", "    // ", "\n    let a = 1;\n}\n"],
    ["SELECT 1;\n", "-- ", "\nSELECT 2;\n"],
    ["port: 25\n", "# ", "\n"],
    ["<pre>", "", "</pre>"],
    ["<html><body><pre>", "", "\n</pre></body></html>"],
    ["<?xml version=\"1.0\"?>\n<r><out><![CDATA[", "", "]]></out></r>"],
    ["2026-01-02 10:00:00 INFO result: ", "", "\n"],
    ["2026-01-02 10:00:00,123 - app - INFO - ", "", "\n"],
    ["2026-01-02 10:00:00 [INFO] ", "", "\n"],
    ["INFO:root:", "", "\n"],
    ["Result: ", "", "\n"],
];
const MORE_FORMATS: [(&str, &str); 3] = [
    (
        "box",
        "+----+-----------+\n| id | last_name |\n+----+-----------+\n| 1  | Oldenkamp |\n+----+-----------+",
    ),
    ("psql", " id | last_name\n----+-----------\n  1 | Oldenkamp\n(1 row)"),
    ("expanded", "-[ RECORD 1 ]--------\nid        | 1\nlast_name | Oldenkamp"),
];

fn person([first_name, last_name, street, zip, email, dob]: [&str; 6]) -> Person {
    Person {
        first_name: first_name.into(),
        last_name: last_name.into(),
        street: street.into(),
        zip: zip.into(),
        email: email.into(),
        dob: dob.into(),
    }
}

fn mask_text(text: &str) -> String {
    masked(text.as_bytes(), &Detector::builtin().scan_text(text, &Hints::default()).unwrap())
}

#[test]
fn every_format_is_read_in_every_wrapper() {
    let people = [
        person(["Marit", "Oldenkamp", "8 Heron Lane", "LS6 2AB", "mo@post.example", "1981-01-02"]),
        person(["Tobias", "Polglase", "4 Mill Lane", "LS7 3AB", "tp@post.example", "1975-03-04"]),
    ];
    let rendered = FORMATS.iter().map(|format| (format.name, format.render(&people, Damage::None).text));
    let mut wrong = Vec::new();
    for (name, text) in rendered.chain(MORE_FORMATS.map(|(name, text)| (name, text.to_owned()))) {
        let bare = mask_text(&text);
        assert!(!bare.contains("Oldenkamp"), "{name}");
        for [before, margin, after] in WRAPPERS {
            let wrap = |text: &str| {
                format!("{before}{margin}{}{after}", text.trim_end().replace('\n', &format!("\n{margin}")))
            };
            let found = mask_text(&wrap(&text));
            let expected = wrap(&bare);
            if name == "columns with rows" && margin.contains(|sign: char| sign.is_ascii_digit()) {
                // The margin after the last row may be masked as a further one.
                assert!(expected.lines().take(3).eq(found.lines().take(3)), "{found}");
                continue;
            }
            if let Some((line, _)) = found.lines().zip(expected.lines()).find(|(one, other)| one != other) {
                wrong.push(format!("{name} in {before:?} {margin:?}: {line:.130}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Each would take minutes if the rest of the text were read from every line.
#[test]
fn lines_that_only_open_formats_are_read_once() {
    for line in [
        "<pre>id,dob\n",
        "a: id,dob\n1\n",
        "# id,dob\n",
        "# {\n# \"\nx\n",
        "a: BEGIN:VCARD\nb: BEGIN:VCARD\n",
    ] {
        let text = line.repeat(5_000);
        assert_eq!(mask_text(&text), text);
    }
}

#[test]
fn an_option_is_the_key_of_the_next_argument() {
    check_marked(
        &[
            r#"{"command":"npx","args":["-y","srv","--api-key","«SECRET Zq7vK2pLx9wAb12»","--port","80"]}"#,
            r#"{"args":["run","--last-name","«PERSON Polglase»","--password=«PASSWORD Zq7vK2pLx9w»"]}"#,
            r#"{"test":["CMD","redis-cli","-a","«PASSWORD Zq7vK2pLx9w»","ping"]}"#,
            r#"{"args":["ls","-a","Zq7vK2pLx9w","--password","--verbose","--no-password","crm2024"]}"#,
            r#"{"args":["x","--password-file","/run/pw","--token","${TOKEN}","--name","Web Shop"]}"#,
        ],
        mask,
    );
    check_texts(&[
        "args:\n  - --password\n  - «PASSWORD {a12}»\n  - --verbose\n",
        "command:\n- \"--password\"\n- \"«PASSWORD {a12}»\"\n- run\n",
        "import os\ndef f():\n    option(\"--password\", \"pw1\")\n    skip([\"--password\", \"--user\"])\n",
        "args: [serve, --password, «PASSWORD {a12}», --verbose]\n",
        "args = [\n  \"-y\",\n  \"--password\",\n  \"«PASSWORD {a12}»\",\n]\n",
        "CMD [\"srv\", \"--password\", \"«PASSWORD {a12}»\"]\n",
        "import os\ndef f():\n    run([\"srv\", \"--password\", \"«PASSWORD {a12}»\", \"-v\"])\n",
    ]);
}

#[test]
fn headings_below_an_empty_header_count() {
    check_texts(&[
        "| Customer list | Unnamed: 1 | Unnamed: 2 |\n|---|---|---|\n| id | last_name | dob |\n| 1 | «PERSON Trew» | «DATE_OF_BIRTH 1981-01-02» |\n",
        "|  |  |\n|---|---|\n| Report | |\n| id | Last name |\n| 1 | «PERSON Trew» |\n",
        "| | A | B |\n|---|---|---|\n| 1 | id | last_name |\n| 2 | 7 | «PERSON Trew» |\n",
        "|  |  |\n|---|---|\n| Last name | «PERSON Trew» |\n| Date of birth | «DATE_OF_BIRTH 1981-01-02» |\n",
    ]);
}

#[test]
fn rows_that_are_commented_out_are_read() {
    check_texts(&[
        "INSERT INTO c (id, last_name) VALUES\n(1, '«PERSON Trew»'),\n-- (2, '«PERSON Polglase»'),\n(3, '«PERSON Renner»');\n",
        "INSERT INTO c (id, last_name) VALUES\n  /* (1, '«PERSON Trew»'), */\n  # (2, '«PERSON Polglase»'),\n  (3, '«PERSON Renner»');\n",
        "INSERT INTO c (id, last_name) VALUES\n(1, '«PERSON Trew»');\n-- (2, '«PERSON Polglase»');\n",
        "INSERT INTO c (id, last_name) VALUES\n-- (1) comes first\n(1, '«PERSON Trew»');\n",
    ]);
}

#[test]
fn nested_boxes_are_read() {
    check_texts(&[
        "--------------------------\n|        ListUsers       |\n+------------------------+\n||         Users        ||\n\
        |+----------+-----------+|\n||  Plan    |  LastName ||\n|+----------+-----------+|\n||  Free    |  «PERSON Trew»     ||\n\
        |+----------+-----------+|\n|||       Details      |||\n||+-----------+--------+||\n|||  FirstName|  «PERSON Marit» |||\n\
        |||  LastName |  «PERSON Quill» |||\n||+-----------+--------+||\n",
    ]);
}

#[test]
fn a_name_is_found_again_in_other_forms_of_its_letters() {
    check_texts(&[
        "full_name: «PERSON Νίκος Παπάς»\n\n«PERSON ΝΙΚΟΣ ΠΑΠΑΣ» / «PERSON νίκος παπάς»",
        "first_name: «PERSON ΝΙΚΟΣ»\nlast_name: «PERSON ΠΑΠΑΣ»\n\nAsk «PERSON Νίκος» «PERSON Παπάς»",
        "full_name: «PERSON İlkay Işık»\n\nAsk «PERSON ILKAY IŞIK» or «PERSON ilkay isik»",
        "full_name: «PERSON Jörg Großmann»\n\nAsk «PERSON JÖRG GROSSMANN»",
        "last_name: «PERSON Griffiths»\n\nAsk «PERSON Griﬃths»",
        "last_name: «PERSON Duﬃeld»\n\nAsk «PERSON DUFFIELD»",
        "last_name: «PERSON Dĳkstra»\n\nAsk «PERSON DIJKSTRA»",
    ]);
}

#[test]
fn a_filters_operator_passes_its_key_on() {
    check_texts(&[
        "{\"where\": {\"lastName\": {\"equals\": \"«PERSON Oldenkamp»\"}}}",
        "{\"lastName\": {\"$in\": [\"«PERSON Oldenkamp»\", \"«PERSON Quennell»\"]}, \"plan\": {\"$eq\": \"Gold\"}}",
        "{\"last_name\": {\"not\": {\"_ilike\": \"«PERSON Okonkwo»\"}}}",
        "{\"last_name__iexact\": \"«PERSON Quennell»\", \"status__in\": \"Open\"}",
        "GET /customers?lastName[like]=«PERSON Tammen»&page=2",
        "{\"lastName\": {\"equals\": \"String\"}}",
    ]);
}

#[test]
fn a_panel_is_read_without_its_frame() {
    check_texts(&[
        "╭─ Customer ─────────╮\n│ Name: «PERSON Wendeline Quast» │\n│ DOB: «DATE_OF_BIRTH 1980-02-03»    │\n╰────────────────────╯",
        "╭────────────────╮\n│ last_name,city │\n│ «PERSON Trewin»,«LOCATION Leeds»   │\n│                │\n╰────────────────╯",
        "* Password: «PASSWORD Tig3r991x»   *\n* Street: «LOCATION 4 Mill Lane»   *\n",
    ]);
}
