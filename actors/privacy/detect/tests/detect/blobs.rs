//! Text in base64.

use std::sync::Arc;

use data_encoding::{BASE64, BASE64_MIME, BASE64_NOPAD, BASE64URL_NOPAD};
use serde_json::{Value, json};

use crate::{
    marked::{mask, mask_with},
    masked,
};
use aesp_detect::{
    AllowList, Allowance, Detector, Finding, Hints, Remembered, StreamScanner, as_scanned, escaped, splice,
    texts, with_blobs_decoded,
};

const FILE: &str = "surname,dob,note\r\nMüller,1984-03-09,\"a \\ b??? >>>\"\r\nRenner,1979-11-21,yes\r\n";
const MASKED: &str =
    "surname,dob,note\r\n[PERSON],[DATE_OF_BIRTH],\"a \\ b??? >>>\"\r\n[PERSON],[DATE_OF_BIRTH],yes\r\n";

fn encoded(text: &str) -> String {
    BASE64.encode(text.as_bytes())
}

fn resource(media_type: &str, blob: &str) -> Value {
    json!({ "uri": "file:///a", "mimeType": media_type, "blob": blob })
}

fn file(text: &str) -> String {
    resource("text/plain", &encoded(text)).to_string()
}

fn scan(json: &str) -> Vec<Finding> {
    Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap()
}

#[test]
fn the_media_type_decides() {
    let types = "text/csv|Text/Plain; charset=UTF-8|application/json|application/fhir+json|application/atom+xml|application/x-yaml|\
        application/sql|application/x-ndjson|message/rfc822";
    for media_type in types.split('|') {
        let json = resource(media_type, &encoded(FILE)).to_string();
        assert_eq!(mask(&json), resource(media_type, &encoded(MASKED)).to_string());
    }
    for media_type in ["application/pdf", "image/png", "text"] {
        let json = resource(media_type, &encoded(FILE)).to_string();
        assert_eq!(mask(&json), resource(media_type, "[BINARY]").to_string());
    }
}

#[test]
fn the_media_type_stands_beside_the_blob_or_in_the_schema() {
    let schema = json!({ "properties": {
        "body": { "contentEncoding": "base64", "contentMediaType": "text/csv" },
        "other": { "contentEncoding": "base64" },
    } });
    let hints = Hints { schema: Some(&schema), known: &[] };
    for template in [
        r#"{"blob":"@","mimeType":"text/csv","uri":"a:b"}"#,
        r#"[{"mime_type":"text/csv","data":"@"},{"data":"@","contentType":"text/csv"}]"#,
        r#"{"text":"{\"mimeType\":\"text/csv\",\"blob\":\"@\"}"}"#,
        r#"{"body":"@"}"#,
        r#"{"other":"@","Content-Type":"text/csv"}"#,
    ] {
        let json = template.replace('@', &encoded(FILE));
        assert_eq!(mask_with(&Detector::builtin(), &json, &hints), template.replace('@', &encoded(MASKED)));
    }
    let apart = json!({ "a": { "mimeType": "text/csv" }, "b": { "uri": "a:b", "blob": encoded("\u{1}a") } });
    assert!(mask(&apart.to_string()).contains("[BINARY]"));
}

#[test]
fn plain_text_needs_no_media_type() {
    for template in [
        r#"{"uri":"a:b","mimeType":"application/octet-stream","blob":"@"}"#,
        r#"{"type":"blob","data":"@","mimeType":"application/octet-stream"}"#,
        r#"{"uri":"a:b","mimeType":"application/vnd.ms-excel","blob":"@"}"#,
        r#"{"uri":"a:b","blob":"@"}"#,
    ] {
        assert_eq!(mask(&template.replace('@', &encoded(FILE))), template.replace('@', &encoded(MASKED)));
    }
    for (before, after) in [("\x1b[32mINFO\x1b[0m ", "\n"), ("\x0c", "\x1a"), ("\x0b", "\x1c\r")] {
        let blob = |value| {
            resource("application/octet-stream", &encoded(&[before, value, after].concat())).to_string()
        };
        assert_eq!(mask(&blob("to zz@example.org")), blob("to [EMAIL_ADDRESS]"), "{before:?}");
    }
    for content in [b"a\x01b".as_slice(), b"\xcf\xe5\x02\xf0\xee\xe2", b"%PDF-1.4\n"] {
        let json = resource("application/octet-stream", &BASE64.encode(content)).to_string();
        assert_eq!(mask(&json), resource("application/octet-stream", "[BINARY]").to_string());
    }
    assert!(scan(&json!({ "data": encoded(FILE) }).to_string()).is_empty());
}

#[test]
fn base64_is_read_as_programs_write_it() {
    let url_safe = BASE64URL_NOPAD.encode(FILE.as_bytes());
    assert!(url_safe.contains('_') && !url_safe.len().is_multiple_of(4));
    for (blob, expected) in [
        (BASE64_MIME.encode(FILE.as_bytes()), encoded(MASKED)),
        (BASE64_NOPAD.encode(FILE.as_bytes()), encoded(MASKED)),
        (url_safe, BASE64URL_NOPAD.encode(MASKED.as_bytes())),
        (encoded(&format!("\u{feff}{FILE}")), encoded(&format!("\u{feff}{MASKED}"))),
    ] {
        let json = resource("text/csv", &blob).to_string().replace('/', "\\/");
        let seen: Value = serde_json::from_str(&mask(&json)).unwrap();
        assert_eq!(seen, resource("text/csv", &expected));
        assert_eq!(splice(json.as_bytes(), &scan(&json), |_| None), json.as_bytes());
    }
}

#[test]
fn a_blob_keeps_its_character_set() {
    let encoders: [fn(&str) -> Vec<u8>; 4] = [
        |text| text.chars().map(|sign| u8::try_from(sign).unwrap_or(0x80)).collect(),
        |text| text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        |text| format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ];
    for encode in encoders {
        for media_type in ["text/csv", "application/octet-stream"] {
            let blob = |text| resource(media_type, &BASE64.encode(&encode(text))).to_string();
            let file = "Prénom,email,fee\r\nJürgen,j@example.org,5 €\r\n";
            assert_eq!(mask(&blob(file)), blob("Prénom,email,fee\r\n[PERSON],[EMAIL_ADDRESS],5 €\r\n"));
        }
    }
}

#[test]
fn a_blob_in_a_national_character_set_is_read_in_it() {
    for (label, heading, name) in [
        ("windows-1250", "Nazwisko;Miejscowość", "Wąsik;Łódź"),
        ("windows-1251", "Фамилия;Город", "Иванов;Москва"),
        ("shift_jis", "氏名;住所", "山田太郎;東京都千代田区1-2"),
        ("gbk", "姓名;地址", "王小明;北京市朝阳区建国路1号"),
        ("windows-1252", "Nachname;Straße", "Müller;Hauptstraße 5"),
        ("windows-1252", "Apellido;Dirección", "Muñoz;Calle Mayor 5"),
    ] {
        let encoding = encoding_rs::Encoding::for_label(label.as_bytes()).unwrap();
        let blob = |text: &str| resource("text/csv", &BASE64.encode(&encoding.encode(text).0)).to_string();
        let file = blob(&format!("{heading};email\r\n{name};j@example.org\r\n"));
        assert_eq!(scan(&file)[0].value, name.split(';').next().unwrap(), "{label}");
        assert_eq!(mask(&file), blob(&format!("{heading};email\r\n[PERSON];[LOCATION];[EMAIL_ADDRESS]\r\n")));
    }
}

#[test]
fn text_in_an_unknown_character_set_is_binary() {
    let utf32: Vec<u8> = "ada@example.org".bytes().flat_map(|byte| [byte, 0, 0, 0]).collect();
    for blob in
        [BASE64.encode(&utf32), BASE64URL_NOPAD.encode(b"\xa2\xa4\x99\x95\x81\x94\x85\x15\xc1\x84\x81\x15")]
    {
        for name in ["blob", "data"] {
            let json = json!({ "mimeType": "text/csv", name: blob }).to_string();
            assert_eq!(mask(&json), json.replace(&blob, "[BINARY]"));
        }
    }
    for (data, expected) in
        [("OK", "OK"), ("4111111111111111", "[CREDIT_CARD]"), ("to a@x.org", "to [EMAIL_ADDRESS]")]
    {
        let json = json!({ "contentType": "text/plain", "data": data }).to_string();
        assert_eq!(mask(&json), json.replace(data, expected));
    }
}

#[test]
fn a_blob_is_scanned_like_any_string() {
    for (text, expected) in [
        ("Hello1", "Hello1"),
        ("4111111111111111\n", "[CREDIT_CARD]\n"),
        (r#"{"ssn": 536904399, "surname": "Ren\u00e9e"}"#, r#"{"ssn": 0, "surname": "[PERSON]"}"#),
        (
            r#"{"uri":"a:b","mimeType":"text/plain","blob":"aGk="}"#,
            r#"{"uri":"a:b","mimeType":"text/plain","blob":"[BINARY]"}"#,
        ),
    ] {
        assert_eq!(mask(&file(text)), file(expected));
    }
    let both =
        |table: &str, note: &str| format!(r#"[{},"{note}",{},{}]"#, file(table), file("fine"), file(note));
    assert_eq!(mask(&both(FILE, "ask Renner")), both(MASKED, "ask [PERSON]"));
    let json = file(FILE);
    let findings = scan(&json);
    assert_eq!(&as_scanned(json.as_bytes(), &findings)[findings[0].span.clone()], "Müller".as_bytes());
    assert_ne!(findings[0].record, findings[2].record);
    assert!(texts(&[json.as_bytes()]).unwrap().contains(&FILE.to_owned()));
}

#[test]
fn a_token_in_a_blob_is_seen_and_can_be_reversed() {
    let json = file("password=<PASSWORD_0123456789abcdef>\n");
    let value = "Wint3r\\\"Otter";
    let restored = splice(json.as_bytes(), &scan(&json), |token| Some(escaped(value, token.depth)));
    assert_eq!(restored, file(&format!("password={value}\n")).as_bytes());
    assert!(String::from_utf8_lossy(&with_blobs_decoded(json.as_bytes(), None)).contains("<PASSWORD_"));
}

#[test]
fn remembered_and_allowed_values_count_in_a_blob() {
    let remembered = Arc::new(Remembered::new([7; 16]));
    remembered.insert(&remembered.fingerprint("Oldenkamp").unwrap(), "PERSON");
    let detector = Detector::builtin().remembering(remembered);
    assert_eq!(mask_with(&detector, &file("ask Oldenkamp"), &Hints::default()), file("ask [PERSON]"));

    let json = file(r#"{"a": "help@x.org", "b": "desk@x.org", "c": "ada@x.org"}"#);
    let entry = Allowance::new(Vec::new(), vec!["help@x.org".into()], &[], vec!["/b".into()]).unwrap();
    let mut findings = scan(&json);
    AllowList::from_iter([Arc::new(entry)]).apply(json.as_bytes(), &mut findings, |_| false);
    let expected = file(r#"{"a": "help@x.org", "b": "desk@x.org", "c": "[EMAIL_ADDRESS]"}"#);
    assert_eq!(masked(json.as_bytes(), &findings), expected);
}

#[test]
fn a_chunk_may_have_a_blob_beside_running_text() {
    let chunk = |blob: &str, text: &str| format!(r#"{{"file":{},"text":"{text}"}}"#, file(blob));
    for (blob, expected) in [(FILE, MASKED), ("fine\n", "fine\n")] {
        let mut scanner = StreamScanner::new(Detector::builtin(), None, Vec::new());
        let mut chunks = scanner.push(chunk(blob, "to ada@x.org").into_bytes()).unwrap();
        chunks.extend(scanner.finish().unwrap());
        assert_eq!(masked(&chunks[0].json, &chunks[0].findings), chunk(expected, "to [EMAIL_ADDRESS]"));
    }
}

#[test]
fn the_blobs_of_mail_and_forge_apis_are_opened() {
    let shapes: [fn(String) -> Value; 5] = [
        |data| json!({ "payload": { "body": { "size": 54, "data": data }, "mimeType": "text/plain" } }),
        |data| json!({ "contentType": "text/csv", "contentBytes": data }),
        |data| json!({ "mimeType": "text/csv", "content": data }),
        |data| json!({ "name": "a.csv", "content": data, "encoding": "base64" }),
        |data| json!({ "id": "m1", "raw": data }),
    ];
    for shape in shapes {
        assert_eq!(mask(&shape(encoded(FILE)).to_string()), shape(encoded(MASKED)).to_string());
    }
}

#[test]
fn plain_content_that_is_valid_base64_is_scanned_as_it_stands() {
    let key = ["AKIA", "QX7PLM2RT9VBN4KD"].concat();
    let json = json!({ "mimeType": "text/plain", "content": key }).to_string();
    assert_eq!(mask(&json), json!({ "mimeType": "text/plain", "content": "[AWS_ACCESS_KEY]" }).to_string());
}

#[test]
fn a_stray_nul_or_padding_does_not_make_a_text_binary() {
    for media_type in ["text/csv", "application/octet-stream"] {
        for ending in ["a\0b\r\n".to_owned(), "\0".repeat(400)] {
            let blob = |text: &str| resource(media_type, &encoded(&format!("{text}{ending}"))).to_string();
            let findings = scan(&blob(FILE));
            assert!(findings.iter().any(|finding| finding.value == "Müller"), "{media_type} {ending:?}");
        }
    }
}

#[test]
fn a_data_url_of_text_is_masked_inside_and_stays_a_url() {
    let url = |kind: &str, text: &str| {
        let url = format!("data:{kind};base64,{}", BASE64.encode(text.as_bytes()));
        serde_json::json!({ "href": url }).to_string()
    };
    let table = "last_name,plan\nOldenkamp,gold\n";
    for kind in ["text/csv", "text/csv;charset=utf-8"] {
        assert_eq!(mask(&url(kind, table)), url(kind, "last_name,plan\n[PERSON],gold\n"));
    }
    for unchanged in [url("text/plain", "nothing"), url("image/png", table)] {
        assert_eq!(mask(&unchanged), unchanged);
    }
}
