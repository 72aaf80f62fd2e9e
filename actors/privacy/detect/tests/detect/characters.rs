//! Values that are typeset, escaped, coloured or part of a file's name.

use aesp_detect::{Detector, Hints};
use serde_json::json;

use crate::marked::{check_texts, drawn, mask};

const VALUES: [(&str, &str, &str); 5] = [
    ("CREDIT_CARD", "card_number", "4111 1111 1111 1111"),
    ("IBAN_CODE", "iban", "DE89 3704 0044 0532 0130 00"),
    ("PHONE_NUMBER", "phone", "+1 (415) 555-0132"),
    ("US_SSN", "ssn", "536-90-4399"),
    ("EMAIL_ADDRESS", "email", "ada_b-q@example.org"),
];

/// Each is what to write for a space, a hyphen and an `@`.
const SIGNS: [[&str; 3]; 14] = [
    ["\u{a0}", "\u{2011}", "＠"],
    ["\u{202f}", "\u{2013}", "\u{200b}@"],
    ["\u{2009}", "\u{2212}", "@\u{ad}"],
    ["\u{3000}", "－", "\u{200e}@\u{200f}"],
    [r"\u00a0", r"\u2011", r"\u0040"],
    [r"\xa0", r"\-", r"\x40"],
    [r"\\xc2\\xa0", r"\342\200\221", r"\u{40}"],
    ["&nbsp;", "&#x2011;", "&#64;"],
    ["&amp;nbsp;", "&ndash;", "&commat;"],
    ["%20", "%2D", "%40"],
    ["%C2%A0", "%E2%80%91", "%2540"],
    ["=C2=A0", "-=\r\n", "=40"],
    ["\x1b[01;31m\x1b[K ", "-\x1b[m\x1b[K", "\x1b(B@"],
    [r"\x1b[1m ", r"\033[0m-", r"\u001b[38;5;208m@"],
];

#[test]
fn a_value_is_the_same_however_it_is_written() {
    for [space, hyphen, at] in SIGNS {
        for (name, key, value) in VALUES {
            let written = value.replace(' ', space).replace('-', hyphen).replace('@', at);
            let text = format!("see {written}, thanks");
            let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
            let found: Vec<_> = findings
                .iter()
                .map(|one| (&*one.data_type.name, &*one.value, &text[one.span.clone()]))
                .collect();
            assert_eq!(found, [(name, value, &*written)]);
            assert_eq!(
                mask(&json!({ key: written }).to_string()),
                json!({ key: format!("[{name}]") }).to_string()
            );
        }
    }
}

#[test]
fn escapes_and_controls_around_a_value_stay() {
    check_texts(&[
        r"a\n«EMAIL_ADDRESS ada@example.org»\t«US_SSN 536-90-4399»\\n«PHONE_NUMBER +14155550132»\n@app.route",
        "call\u{202a}«PHONE_NUMBER +1 415 555 0132»\u{202c}",
        "\x1b[32m«EMAIL_ADDRESS ada@example.org»\x1b[0m \x1b[2C«US_SSN 536-90-4399»",
        "my S\x1b[31mSN\x1b[0m is «US_SSN 5369\x1b[31m04399»",
        "\x1b]8;;mailto:«EMAIL_ADDRESS ada@example.org»\x1b\\«EMAIL_ADDRESS bo@example.org»\x1b]8;;\x1b\\",
        "«EMAIL_ADDRESS ada@\x1b]8;;https://example.org\x07example.org»\x1b]8;;\x07",
        "?q=to%20«EMAIL_ADDRESS ada%2Bx%40example.org»%2C%20«PHONE_NUMBER %2B14155550132»",
        "card=20«CREDIT_CARD 4111=201111=201111=201111»",
        r"«EMAIL_ADDRESS ada\_b\+x@example\.org» and «PHONE_NUMBER \+44 20 7946 0958»",
        "電話：«PHONE_NUMBER ０９０ー１２３４ー５６７８»、«CREDIT_CARD ٤١١١ ١١١١ ١١١١ ١١١١»",
        "«GITHUB_TOKEN ghp_\x1b[31m{a36}»\x1b[0m",
    ]);
    assert_eq!(Detector::builtin().certain_credentials(&drawn(r"a\nghp_{a36}")).len(), 1);
}

#[test]
fn what_only_looks_like_an_escape_hides_nothing() {
    check_texts(&[
        "LIKE '%«PHONE_NUMBER 212-555-0132»%' OR '%«CREDIT_CARD 4012888888881881»%'",
        "n=«CREDIT_CARD 4012888888881881» t=202401151030001238",
        "postgres://app:«PASSWORD s3%40cr%2Fet%20x»@db.example/app",
        "imap://«EMAIL_ADDRESS ada%40example.org»@mail.example",
        "write\u{200b}«US_SSN 536-90-4399»—or me—«EMAIL_ADDRESS ada@example.org»",
        "&lt;PERSON_0123456789abcdef&gt;",
    ]);
}

#[test]
fn a_secret_keeps_its_characters_and_loses_its_colours() {
    let json = json!({ "password": "\x1b[1m\\ta%20b\x1b[0m–9" }).to_string();
    assert_eq!(Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap()[0].value, "\\ta%20b–9");
    assert_eq!(
        mask(r#"{"password":"\u001b[1mNone\u001b[0m","street":"&nbsp;"}"#),
        r#"{"password":"\u001b[1mNone\u001b[0m","street":"&nbsp;"}"#
    );
}

#[test]
fn a_value_is_found_again_in_other_spellings() {
    assert_eq!(
        mask(
            r#"{"full_name":"Zoë\u00a0Quill","a":"Zoë Quill","b":"\u001b[1mZo&euml; Quill","c":"/Zo%C3%AB%20Quill"}"#
        ),
        r#"{"full_name":"[PERSON]","a":"[PERSON]","b":"\u001b[1m[PERSON]","c":"/[PERSON]"}"#
    );
}

#[test]
fn values_are_found_in_file_names_and_emphasis() {
    check_texts(&[
        "scan_«US_SSN 536-90-4399».pdf scan-«US_SSN 536-90-4398»_v2.PDF 2026.«US_SSN 536-90-4397».1.pdf",
        "invoice_«CREDIT_CARD 4111111111111111»_2026.pdf 20260115_«CREDIT_CARD 5555555555554444».csv",
        "_«EMAIL_ADDRESS ada@example.org»_ __«US_SSN 536-90-4399»__ _«PHONE_NUMBER 020 7946 0958»_ _«CREDIT_CARD 4111111111111111»_",
        "«EMAIL_ADDRESS ada@example.org».pdf «EMAIL_ADDRESS bo@example.co.uk».2026.tar.gz «EMAIL_ADDRESS _cy@example.org»",
        "backup.«PHONE_NUMBER +14155550132».json sms_«PHONE_NUMBER +14155550133»_in.txt",
        "statement_«IBAN_CODE DE89370400440532013000»_2026 access_«IP_ADDRESS 203.0.113.7»_old.log",
        "ssn_«US_SSN 536904399»_a.pdf passport_«PASSPORT_NUMBER C01X0047».jpg",
    ]);
}

#[test]
fn values_with_the_escapes_of_hl7_are_found_whole() {
    for name in
        [r"M\XFC\LLER", r"SMITH\T\JONES", r"\XD6\ZT\XDC\RK", r"O\E\BRIEN", r"\H\Renner\N\", r"A\S\B\F\Cole"]
    {
        check_texts(&[&format!(
            "MSH|^~\\&|A\rPID|1||«MEDICAL_RECORD_NUMBER 123\\X2D\\45678»^^^H^MR||«PERSON {name}»^«PERSON J\\XFC\\RG»||||||||\
             «PHONE_NUMBER 555\\X2D\\0132»\rNK1|1|«PERSON {name}»^«PERSON Ada»\r"
        )]);
    }
}

#[test]
fn names_with_the_escapes_of_a_card_are_found_whole() {
    for line in
        [r"FN:«PERSON Ada\NByron»", r"FN:«PERSON Ada\: Byron»", r"N:«PERSON Smith\\Jones»;«PERSON Ada»"]
    {
        check_texts(&[&format!("BEGIN:VCARD\n{line}\nEND:VCARD\n")]);
    }
}

#[test]
fn a_key_is_read_with_its_letters_escaped_or_garbled() {
    check_texts(&[
        "\"Pr\\xE9nom\": «PERSON Wiebke»\n\"Stra\\xDFe\": «LOCATION Mansweg 6»\n\"Contrase\\xF1a\": «PASSWORD hunter2x»\n",
        "- \"\\u59D3\": «PERSON Yamada»\n  \"\\u0424\\u0430\\u043C\\u0438\\u043B\\u0438\\u044F\": «PERSON Ivanova»\n",
        "Contrase\\u00f1a=«PASSWORD hunter2x»\n",
        "PrÃ©nom;StraÃŸe;CÃ³digo postal\n«PERSON Wiebke»;«LOCATION Mansweg 6»;«LOCATION 22743»\n",
        "Фамилия;Индекс\n«PERSON Иванова»;«LOCATION 101000»\n",
        "Příjmení;PSČ\n«PERSON Dvořáček»;«LOCATION 110 00»\n",
    ]);
}
