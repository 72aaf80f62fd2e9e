//! The parts of a mail's source that are in base64.

use data_encoding::BASE64_MIME;
use proptest::prelude::*;
use serde_json::{Value, json};

use crate::marked::mask;

fn mail(media_type: &str, body: &str) -> String {
    let encoded = BASE64_MIME.encode(body.as_bytes());
    format!(
        "Content-Type: multipart/mixed; boundary=b\r\n\r\n--b\r\nContent-Transfer-Encoding: base64\r\nContent-Type: {media_type}\r\n\r\n\
         {encoded}--b--\r\n"
    )
}

fn masked_text(text: &str) -> Value {
    serde_json::from_str::<Value>(&mask(&json!({ "text": text }).to_string())).unwrap()["text"].take()
}

#[test]
fn a_part_of_text_is_masked_inside_and_keeps_its_lines() {
    let body = "Hello,\r\nplease send the refund for the kettle to this account.\r\nIBAN: DE89370400440532013000\r\nLast name: Müller\r\n";
    let hidden = body.replace("DE89370400440532013000", "[IBAN_CODE]").replace("Müller", "[PERSON]");
    for media_type in ["text/plain; charset=utf-8", "application/octet-stream;"] {
        assert_eq!(masked_text(&mail(media_type, body)), mail(media_type, &hidden));
    }
}

#[test]
fn an_attached_table_is_read_by_its_headings() {
    let table = mail("text/csv", "last_name,dob\nTrew,1981-01-02\n");
    assert_eq!(masked_text(&table), mail("text/csv", "last_name,dob\n[PERSON],[DATE_OF_BIRTH]\n"));
}

#[test]
fn other_parts_keep_their_bytes() {
    for source in [mail("image/png", "ada@example.org"), mail("text/plain", "Nothing of anybody.")] {
        assert_eq!(masked_text(&source), source);
    }
}

proptest! {
    #[test]
    fn a_value_at_the_edge_of_a_part_is_hidden(end in "(address: 8 Heron Lane|password: \"Kx9trew|last_name: Trew)[ \r\n\",]{0,3}") {
        let text = masked_text(&mail("text/plain", &format!("Write to ada@example.org\n{end}")));
        let encoded = text.as_str().unwrap().rsplit("\r\n\r\n").next().unwrap().split("--").next().unwrap();
        let body = BASE64_MIME.decode(encoded.as_bytes()).unwrap();
        prop_assert!(body.starts_with(b"Write to [EMAIL_ADDRESS]"));
    }
}
