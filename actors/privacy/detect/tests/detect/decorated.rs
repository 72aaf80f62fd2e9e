//! Values with markup around them or a remark after them.

use serde_json::json;

use crate::marked::{check_marked, check_texts, drawn, mask};

const FIELDS: [(&str, &str); 7] = [
    ("last_name", "Polglase"),
    ("first_name", "Ann"),
    ("billing_address", "27 Marlowe Road"),
    ("date_of_birth", "1984-03-02"),
    ("phone", "020 7946 0958"),
    ("password", "Q7{a12}"),
    ("client_secret", "Q7{a24}"),
];
const DECORATIONS: [&str; 26] = [
    "§ - since 2019",
    "§ https://example.org/7",
    "<b>§</b>",
    "<p>§</p>",
    "<p><strong>§</strong></p>",
    "§<br>",
    "§<br/>§",
    "<a href='https://example.org/people/7'>§</a>",
    "<span class='x'>§</span> <i>§</i>",
    "&lt;b&gt;§&lt;/b&gt;",
    "§&nbsp;",
    "<![CDATA[§]]>",
    "**§**",
    "*§*",
    "_§_",
    "`§`",
    "~~§~~",
    "[§](https://example.org/people/7)",
    "**[§](mailto:x)**",
    "[[§]]",
    "{color:red}§{color}",
    "§ (since 2019)",
    "§ [verified]",
    "§ <!-- checked -->",
    "§ # checked",
    "<b>§</b> (since 2019)",
];

#[test]
fn a_decorated_value_is_masked() {
    let mut open = Vec::new();
    for (key, value) in FIELDS {
        let value = drawn(value);
        for decoration in DECORATIONS {
            let cell = decoration.replace('§', &value);
            let documents = [
                json!({ key: cell }),
                json!(format!("| id | {key} |\n|---|---|\n| 1 | {cell} |\n")),
                json!(format!("id,{key},plan\n1,\"{cell}\",free\n")),
                json!(format!("id: 1\n{key}: \"{cell}\"\n")),
                json!(format!("id: 1\n{key}: {cell}\n")),
            ];
            // Without quotes, YAML reads these as an anchor and a map.
            let count = documents.len() - usize::from(cell.starts_with(['&', '{']));
            open.extend(
                documents[..count]
                    .iter()
                    .map(|one| mask(&one.to_string()))
                    .filter(|one| one.contains(&value)),
            );
        }
    }
    assert!(open.is_empty(), "{}", open.join("\n"));
}

#[test]
fn tags_still_pair_up_and_placeholders_stay() {
    check_texts(&[
        "| id | Address |\n|---|---|\n| 1 | «LOCATION 27 Marlowe Road<br>Leeds» |\n",
        "| id | Last name |\n|---|---|\n| 1 | <b>«PERSON Polglase»</b> |\n| 2 | «PERSON <b>Ann</b> Trew» |\n",
        "password: \"<your password>\"\nlast_name: \"<b>{{ last }}</b>\"\nclient_secret: \"string (required)\"\n",
    ]);
}

#[test]
fn names_in_tickets_are_found() {
    check_marked(
        &[
            r#"{"customer":{"name":"<mailto:«EMAIL_ADDRESS ann@example.org»|«PERSON Ann Polglase»>"}}"#,
            r#"{"customer":{"name":"[«PERSON Ann Polglase»](mailto:«EMAIL_ADDRESS ann@example.org»)"}}"#,
            r#"{"full_name":"@«PERSON Ann Polglase»","last_name":"«PERSON Trew»*"}"#,
            r#"{"full_name":"«PERSON Polglase, Ann; Trew, Bob»"}"#,
        ],
        mask,
    );
    check_texts(&[
        "### Full name\n\n«PERSON Ann Polglase»\n\n### Date of birth\n\n«DATE_OF_BIRTH 1984-03-02»\n\n### Password\n\n_No response_",
        "### Address\n\nThe address to listen on.\n",
    ]);
}

#[test]
fn a_ledgers_number_is_no_part_of_a_name() {
    check_texts(&["customer,total\n«PERSON Ann Trewin» #4411,3\n4412 - «PERSON Bob Quist»,4\n"]);
}
