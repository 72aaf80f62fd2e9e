//! A text gives the same findings in a cell as alone.

use crate::{details::after, marked::check_texts};

/// Returns a text as a value in several formats, beside a known key.
fn in_cells(text: &str) -> [String; 5] {
    let escaped = text.replace('\n', "\\n");
    let cell = if text.contains([',', '\n']) { format!("\"{text}\"") } else { text.to_owned() };
    [
        format!("zip,body,amount,status\n«LOCATION 10115»,{cell},20,open\n"),
        format!("[{{'zip': '«LOCATION 10115»', 'body': '{escaped}'}}]"),
        format!("INSERT INTO tickets (zip, body) VALUES ('«LOCATION 10115»', '{text}');"),
        format!("- zip: «LOCATION 10115»\n  body: \"{escaped}\"\n"),
        format!("<ticket><zip>«LOCATION 10115»</zip><message>{text}</message></ticket>"),
    ]
}

#[test]
fn links_commands_and_letters_are_read_in_a_cell() {
    for text in [
        "https://example.org/reset?token=«SECRET Zq8Lm3Xv9Tb2Rk7Wn4Yc6Hd1»",
        "mysql -uroot -p«PASSWORD hunter22»",
        "curl -u bob:«PASSWORD hunter22» https://example.org",
        "Hi,\nit broke.\n\nKind regards\n«PERSON Orla Penhale»",
        "Dear Ms «PERSON Trevail»,\n\nthanks.",
        "temp password is «PASSWORD Xk29dLq7»",
        "my password is «PASSWORD Xk29dLq7»\nThanks",
        "login «EMAIL_ADDRESS ann@example.org» / «PASSWORD Xk29dLq7»",
    ] {
        check_texts(&[text]);
        check_texts(&in_cells(text).each_ref().map(String::as_str));
    }
}

#[test]
fn an_apps_password_may_be_the_only_setting() {
    check_texts(&["password: «PASSWORD qwhz mkdp rtvx lbne»", "password: must have more text"]);
}

#[test]
fn a_files_name_may_begin_with_an_everyday_surname() {
    let later = after("first_name,last_name\nMark,Brown\nSarah,Hill\n");
    assert_eq!(later("brown-mark.pdf, hill_sarah.pdf"), "[PERSON]-[PERSON].pdf, [PERSON]_[PERSON].pdf");
}

#[test]
fn a_cell_with_quotes_needs_no_known_heading() {
    check_texts(&[
        "id,body,status\n1,\"it has db_password = \"\"«PASSWORD Xk29dlq7»\"\" in it\",open\n2,\"<add key=\"\"SmtpPassword\"\" value=\"\"«PASSWORD Zq81mmv3»\"\" />\",open\n",
    ]);
}

#[test]
fn an_address_block_is_read_in_a_printed_row() {
    check_texts(&[
        "[{'id': 1, 'body': '«PERSON Ngozi Adeyemi»\\n«LOCATION 4 Quay Road»\\n«LOCATION Truro TR1 2AB»'}]",
    ]);
}

#[test]
fn a_table_in_a_cell_is_read() {
    check_texts(&[
        "id,note\n1,\"last_name,dob\n«PERSON Oldenkamp»,«DATE_OF_BIRTH 1981-03-04»\n«PERSON Trewin»,«DATE_OF_BIRTH 1975-11-02»\"",
        "id,n,note\n1,1,\"| last_name | dob |\n|---|---|\n| «PERSON Oldenkamp» | «DATE_OF_BIRTH 1981-03-04» |\"",
    ]);
}

#[test]
fn an_address_block_may_begin_right_after_a_tag() {
    check_texts(&[
        "<note>«PERSON Marit Oldenkamp»\n«LOCATION 12 Fore Street»\n«LOCATION Truro TR1 2AB»</note>",
        "<note>Heron Bakery\n12 Fore Street\nTruro TR1 2AB</note>",
    ]);
}

#[test]
fn a_quoted_cell_of_any_length_leaves_the_other_cells_their_keys() {
    for lines in [1, 17, 800] {
        let note = "The printer is broken, again.\n".repeat(lines);
        check_texts(&[&format!(
            "id,description,last_name\n1,\"{note}\",«PERSON Velkov»\n2,ok,«PERSON Zwirner»\n"
        )]);
    }
}

#[test]
fn code_in_a_value_leaves_the_later_values_their_keys() {
    let code = ["import json", "import sys", "def run(rows):", "    return send(rows,"];
    let indented = |indent: &str| code.map(|line| format!("{indent}{line}\n")).concat();
    check_texts(&[
        &format!(
            "<rows>\n<row>\n<note>\n{}</note>\n<last_name>«PERSON Velkov»</last_name>\n</row>\n</rows>\n",
            indented("")
        ),
        &format!("- note: |2-\n{}  last_name: «PERSON Velkov»\n", indented("      ")),
        &format!("[user]\nnote =\n{}last_name = «PERSON Velkov»\n", indented("\t")),
        "id\tnote\tlast_name\tplan\n1\t\"\t\texit 1\n\t\t\t;;\"\t«PERSON Velkov»\tgold\n",
    ]);
}

#[test]
fn a_printed_cell_is_judged_as_its_text_is_in_a_file() {
    check_texts(&[
        r"[{'line': '\x1b[1mpassword\x1b[0m: «PASSWORD Zk29fjqqx»'}]",
        r"[{'line': '\x1b[36mlast_name\x1b[0m=«PERSON Stroudley»'}]",
        r"[{'line': 'Last\xa0name: «PERSON Stroudley»'}]",
        r"[{'line': 'Hi,\n\nplease call me.\n\nThanks,\n«PERSON Sarah Jones»\n«PHONE_NUMBER 07700 900123»'}]",
        r"[{'line': '«PERSON Sarah Jones» - «PHONE_NUMBER 07700 900123»\n«PERSON David Smith» - «PHONE_NUMBER 07700 900124»'}]",
    ]);
}
