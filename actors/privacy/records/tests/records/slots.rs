//! How a value is written at a place of a text.

use aesp_records::{Slot, slots};

use crate::Common;

/// Writes a value in place of each `§`.
fn filled(template: &str, value: &str) -> Option<String> {
    let spans: Vec<_> = template.match_indices('§').map(|(at, sign)| at..at + sign.len()).collect();
    let mut parts = template.split('§');
    let mut text = parts.next()?.to_owned();
    for (slot, part) in slots(template, &spans, &Common).into_iter().zip(parts) {
        text.push_str(&slot.write(value)?);
        text.push_str(part);
    }
    Some(text)
}

#[track_caller]
fn check(value: &str, written: &str, templates: &[&str]) {
    let is_wrong = |template: &&&str| filled(template, value) != Some(template.replace('§', written));
    let wrong: Vec<_> =
        templates.iter().filter(is_wrong).map(|template| (template, filled(template, value))).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_cell_gets_the_quotes_that_it_needs() {
    let tables = [
        "name,address\nAda,§\n",
        "who,where,plan\r\n§,§,gold\r\n§,§,\r\n",
        "Export of today\n\nid,address\n1,§",
        "7,§,gold",
        ",§,",
        "§,§\n§,§\n",
        "id,note,address\n1,\"two\nlines, and more\",§\n",
    ];
    check("Elm Rd 7, Leeds", "\"Elm Rd 7, Leeds\"", &tables);
    check("O'Driscoll", "O'Driscoll", &tables);
    check(
        "Elm Rd 7, Leeds",
        "Elm Rd 7, Leeds",
        &["id;address\n1;§\n", "id\taddress\n1\t§\n", "id,address\n1,\"§\"\n"],
    );
    check("a;b", "\"a;b\"", &["id;address\n1;§\n", "1;§;2"]);
    check(
        "Ada \"Q\", Jr.",
        "Ada \"\"Q\"\", Jr.",
        &["id,name\n1,\"Dr. §\"\n", "1,\"§\",gold", "id,name\n1,\"to\n§\"\n"],
    );
    check("a|b", "a\\|b", &["| name | plan |\n|---|---|\n| § | gold |\n"]);
}

#[test]
fn a_string_of_sql_doubles_its_quote() {
    let statements = [
        "SELECT * FROM people WHERE last_name = '§'",
        "select id from people where last_name like '%§%' or note = 'it''s'",
        "INSERT INTO people (id, last_name) VALUES\n(1,'§'),\n(2,'§');",
        "-- it's new\nBEGIN; UPDATE people\nSET note = 'a;\n\nb', /* who's */ last_name = N'§' WHERE id = 1;",
        "```sql\ndelete from people where last_name in ('O\\'Neil', '§')\n```",
    ];
    check("O'Driscoll", "O''Driscoll", &statements);
    check("O'Driscoll", "O'Driscoll", &["SELECT * FROM people WHERE last_name = \"§\""]);
    check("536904399", "536904399", &["SELECT * FROM people WHERE ssn = §"]);
}

#[test]
fn other_formats_get_their_escapes() {
    check(
        "a\"b\\c",
        "a\\\"b\\\\c",
        &["  \"password\": \"§\",", "password = \"§\"", "login(\"it's\", \"§\")", "[\"a\",\"§\",\"b\"]"],
    );
    check("R&D <1>", "R&amp;D &lt;1&gt;", &["<p>\n  to §\n</p>", "  <name>§</name>"]);
    check("a\"b", "a&quot;b", &["<user name=\"§\"/>"]);
    check("a+b c@x.org", "a%2Bb%20c@x.org", &["https://x.example/?to=§&a=1", "see mailto:§", "/find?q=§"]);
    check("p@ss/1", "p%40ss%2F1", &["DB=postgres://app:§@db/crm"]);
    check("Elm Rd 7, Leeds", "Elm Rd 7\\, Leeds", &["BEGIN:VCARD\r\nADR:;;§;;;;\r\nEND:VCARD\r\n"]);
}

#[test]
fn prose_gets_the_value_as_it_is() {
    let texts = [
        "Dear §,\nthanks, and it's § that we'll use.",
        "Select a name from the list, such as §",
        "Update the list and set § first.",
        "We paid 1,000 to § today",
        "Address: §",
        "§",
        "/srv/letters/§.txt",
        "https://x.example §",
    ];
    check("O'Driscoll, \"Sean\" & Co", "O'Driscoll, \"Sean\" & Co", &texts);
}

#[test]
fn a_value_without_a_sure_spelling_is_not_written() {
    for (template, value) in [
        ("id,address\n1,c/o §\n", "Elm Rd 7, Leeds"),
        ("name, address\nAda Quill, 1 Oak Rd\nPiet Quill, §\n", "Elm Rd 7, Leeds"),
        ("address\n§\n", "Elm Rd 7, Leeds"),
        ("SELECT * FROM people WHERE last_name = §", "Quill"),
        ("UPDATE people SET password = '§'", "a\\b"),
        ("UPDATE people SET data = '{\"name\": \"§\"}'", "a\"b"),
        ("last_name = '§'", "O'Driscoll"),
        ("sqlite3 crm.db \"SELECT 1 FROM people WHERE last_name = '§'\"", "O'Driscoll"),
        ("db:\n  password: §\n", "*a: b"),
        ("DB_PASSWORD=§\n", "a\nADMIN=1"),
        ("mysql -u app -p§ crm", "a;b"),
        ("echo \"§\" > out", "a$b"),
    ] {
        assert_eq!(filled(template, value), None, "{template}");
        assert_eq!(filled(template, "17"), Some(template.replace('§', "17")), "{template}");
    }
}

#[test]
fn a_value_that_a_shell_would_expand_is_not_written() {
    for template in [
        "export DB_PASSWORD=\"§\"",
        "export DB_PASSWORD=§",
        "DB_PASSWORD=\"§\"\n",
        "DB_PASSWORD=§ # rotated\n",
        "  password=\"§\"\n",
        "ENV DB_PASSWORD=\"§\"",
        "#!/bin/sh\nlogin \"§\"\n",
        "curl -d \"name='§'\" db",
    ] {
        for value in ["pa$word", "pa`id`"] {
            assert_eq!(filled(template, value), None, "{template}");
        }
        assert_eq!(filled(template, "17"), Some(template.replace('§', "17")), "{template}");
    }
    assert_eq!(filled("export A=\"§\"", "a!b"), None);
    check("a\\b", "a\\\\b", &["export A=\"§\""]);
    check("pa$word!", "pa$word!", &["export A='§'", "password = \"§\""]);
}

#[test]
fn a_value_that_yaml_would_misread_is_not_written() {
    let blocks = [
        "ship_to:\n  - §\n",
        "- §",
        "command:\n  - --requirepass\n  - § # rotated\n",
        "- - §\r\n",
        "notes:\n- ship to § today\n",
        "ship_to: § # home\n",
        "ship_to: c/o §\n",
    ];
    let flows =
        ["ship_to: [§]\n", "[§]", "to: [a, §, \"b\"] # all\n", "- {to: §, n: 1}\n", "to: [\n  a,\n  §\n]\n"];
    for template in blocks.iter().chain(&flows) {
        for value in ["12 Main St Apt #4", "#Xk9mP2vL", "a: b", "a\nb"] {
            assert_eq!(filled(template, value), None, "{template}");
        }
    }
    for template in flows {
        assert_eq!(filled(template, "Elm Rd 7, Leeds"), None, "{template}");
    }
    check("Elm Rd 7, Leeds", "Elm Rd 7, Leeds", &blocks);
    check("Sean O'Driscoll", "Sean O'Driscoll", &flows);
    let others = [
        "to:\n  - \"§\"\n",
        "to: [\"§\"]",
        "* §",
        "To do:\n- write to §\n",
        "- [ ] call §",
        "- [§](a.md)",
        "to: [a]\n  §",
    ];
    check("Elm Rd, Apt #4", "Elm Rd, Apt #4", &others);
}

#[test]
fn a_raw_string_gets_no_escapes() {
    let raw =
        ["PASSWORD = r\"§\"\n", "PASSWORD=r\"§\"", "f(Rb\"a §\")", "p = r\"\"\"§\"\"\"", "let p = r#\"§\"#;"];
    check("a\\nb", "a\\nb", &raw);
    for template in raw {
        assert_eq!(filled(template, "a\"b"), None, "{template}");
        assert_eq!(filled(template, "a\\"), None, "{template}");
    }
    for template in
        ["var p = @\"§\";", "var p = @$\"a \"\" §\";", "p = r'a §'", "let p = r#\"{\"p\": \"§\"}\"#;"]
    {
        assert_eq!(filled(template, "a\\nb"), None, "{template}");
        assert_eq!(filled(template, "17"), Some(template.replace('§', "17")), "{template}");
    }
    check("a\\nb", "a\\\\nb", &["f(r\"C:\\\", \"§\")", "f(r\"a\", b\"§\")", "curl -d @\"§\""]);
}

#[test]
fn sql_takes_a_bare_number_only_if_it_keeps_its_digits() {
    assert_eq!(Slot::SqlCode.write("4155550132").as_deref(), Some("4155550132"));
    for value in ["02134", "+14155550132", "555.0130", "415.555.0132", "94111111111111111111", "-1"] {
        assert_eq!(Slot::SqlCode.write(value), None, "{value}");
    }
}

#[test]
fn a_value_can_not_end_its_part_of_a_connection_string() {
    let templates = ["Server=db;User Id=app;Password=§;", r#"{"Db": "Server=db; Pwd=§"}"#];
    check("k9!Hs#7x", "k9!Hs#7x", &templates);
    for template in templates {
        assert_eq!(filled(template, "k9;Hs"), None, "{template}");
    }
}

#[test]
fn json_in_another_format_gets_the_escapes_of_both() {
    check("a\"b", "a\\\"\"b", &["id,extra\n1,\"{\"\"password\"\": \"\"§\"\"}\"\n"]);
    check("a\"&", "a\\\"&amp;", &["<r><extra>{\"password\": \"§\"}</extra></r>"]);
    check("a\"b", "a%5C%22b", &["https://a.example/?q=%7B%22password%22%3A+%22§%22%7D"]);
    check("O'Neil", "O''Neil", &["UPDATE c SET extra = '{\"note\": \"it''s\", \"name\": \"§\"}'"]);
    for template in ["curl -d '{\"p\": \"§\"}'", "UPDATE c SET extra = '{\"note\": \"it''s\", \"p\": \"§\"}'"]
    {
        assert_eq!(filled(template, "a\"b"), None, "{template}");
    }
}

#[test]
fn a_statement_in_lower_case_is_sql_too() {
    let strings = [
        "select id from p where instr(last_name,'§') > 0",
        "select id from p where note is 'the end' or last_name glob '§'",
        "Select id from p where last_name between 'A' and '§'",
        "insert into p select 52,'§'",
        "begin; insert into p select 52,'§'",
    ];
    check("O'Briain", "O''Briain", &strings);
    for template in ["select id from p where dob > §", "insert into log(d) select §"] {
        assert_eq!(filled(template, "1972-02-04"), None, "{template}");
    }
    let sentences =
        ["select the rows from §", "Delete § from Monday's list", "Then\nupdate § and set a date"];
    check("O'Briain", "O'Briain", &sentences);
}
