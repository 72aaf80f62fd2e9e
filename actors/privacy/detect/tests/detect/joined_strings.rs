//! Values of SQL that are joined from several strings, or have unusual quotes.

use aesp_detect::{Detector, Hints, is_spelling};

use crate::marked::check_texts;

/// An expression with its finding marked, and the finding's value.
const NAMES: [[&str; 2]; 19] = [
    ["'«O' || chr(39) || 'Dwyer»'", "O'Dwyer"],
    ["'«O'||CHR(39)||'Dwyer»'", "O'Dwyer"],
    ["'«O' || '''' || 'Dwyer»'", "O'Dwyer"],
    ["'«O''' || 'Dwyer»'", "O'Dwyer"],
    ["'«O'::text || chr(39) || 'Dwyer»'::text", "O'Dwyer"],
    ["N'«O' + CHAR(39) + N'Dwyer»'", "O'Dwyer"],
    ["'«Trew' + '-' + 'Polglase»'", "Trew-Polglase"],
    ["'«Pol'\n  'glase»'", "Polglase"],
    ["CONCAT('«O', CHAR(39), 'Dwyer»')", "O'Dwyer"],
    ["concat('«O', \"'\", 'Dwyer»')", "O'Dwyer"],
    ["CONCAT(CONCAT('«O', CHR(39)), 'Dwyer»')", "O'Dwyer"],
    ["CONCAT_WS(' ', '«van', 'Dwyer»')", "van Dwyer"],
    ["q'[«O'Dwyer»]'", "O'Dwyer"],
    ["nq'!«O'Dwyer»!'", "O'Dwyer"],
    ["$$«O'Dwyer»$$", "O'Dwyer"],
    ["$name$«O'Dwyer»$name$", "O'Dwyer"],
    [r"U&'«O''M\00FCller»'", "O'Müller"],
    [r"unistr('«M\00fcller»')", "Müller"],
    [r"unistr('«M\u00fcller»')", "Müller"],
];

const STREETS: [[&str; 2]; 5] = [
    [r"replace('«2 O''Dwyer St\nTruro»','\n',char(10))", "2 O'Dwyer St\nTruro"],
    [r"replace(replace('«2 Fore St\r\nTruro»','\r',char(13)),'\n',char(10))", "2 Fore St\r\nTruro"],
    [r"unistr('«2 Fore St\u000aTruro»')", "2 Fore St\nTruro"],
    ["'«2 Fore St' || char(13, 10) || 'Truro»'", "2 Fore St\r\nTruro"],
    ["'«2 Fore St' + CHAR(13) + CHAR(10) + 'Truro»'", "2 Fore St\r\nTruro"],
];

#[track_caller]
fn check(column: &str, data_type: &str, cases: &[[&str; 2]]) {
    for [expression, value] in cases {
        let marked = expression.replace('«', &format!("«{data_type} "));
        let plain = expression.replace(['«', '»'], "");
        let statements = |item: &str, date: &str| {
            [
                format!("INSERT INTO t (id, {column}, plan, dob) VALUES (1, {item}, 'Gold', '{date}');"),
                format!("INSERT INTO t ({column}, plan, dob) SELECT {item}, 'Gold', '{date}';"),
                format!("UPDATE t SET {column} = {item}, plan = 'Gold', dob = '{date}' WHERE id = 1;"),
            ]
        };
        check_texts(&statements(&marked, "«DATE_OF_BIRTH 1981-01-02»").each_ref().map(String::as_str));
        for text in statements(&plain, "1981-01-02") {
            let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
            assert_eq!(findings[0].value, *value, "{text}");
            assert!(is_spelling(&findings[0], &text[findings[0].span.clone()]), "{text}");
        }
    }
}

#[test]
fn a_joined_name_is_one_value() {
    check("last_name", "PERSON", &NAMES);
}

#[test]
fn an_address_has_its_line_breaks() {
    check("street", "LOCATION", &STREETS);
}

#[test]
fn an_expression_with_a_column_or_a_parameter_is_no_value() {
    for item in
        ["'Dr ' || surname", "CONCAT('Dr ', surname)", "'Dr ' + @name", "'Dr ' || '%s'", "$1", "chr(n)"]
    {
        check_texts(&[&format!(
            "INSERT INTO t (last_name, plan, dob) VALUES ({item}, 'Gold', '«DATE_OF_BIRTH 1981-01-02»');"
        )]);
    }
}
