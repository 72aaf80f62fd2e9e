//! Floats, values of an unusual form under keys that are certain, and decorated headings.

use serde_json::json;

use crate::marked::{check_marked, check_texts, mask};

pub(crate) fn assert_hidden(cases: impl IntoIterator<Item = (String, &'static str)>) {
    let cases = Vec::from_iter(cases);
    let mut open = Vec::new();
    for of_one_document in cases.chunk_by(|one, next| one.0 == next.0) {
        let masked = mask(&of_one_document[0].0);
        if of_one_document.iter().any(|(_, value)| masked.contains(value)) {
            open.push(masked);
        }
    }
    assert!(open.is_empty(), "{}", open.join("\n"));
}

pub(crate) fn in_formats(key: &str, value: &str) -> Vec<String> {
    let texts = [
        format!("id,{key},plan\n1,{value},free\n"),
        format!("id\t{key}\n1\t{value}\n"),
        format!("| id | {key} |\n|---|---|\n| 1 | {value} |\n"),
        format!("id  {key:24}  plan\n1   {value:24}  free\n2   {value:24}  gold\n"),
        format!("<table><tr><th>id</th><th>{key}</th></tr><tr><td>1</td><td>{value}</td></tr></table>"),
        format!("id: 1\n{key}: {value}\n"),
        format!("<row><{key}>{value}</{key}></row>"),
        format!("[{{'id': 1, '{key}': '{value}'}}]"),
        format!("Result: {{\"id\": 1, \"{key}\": \"{value}\"}}"),
        format!("INSERT INTO t (id, {key}) VALUES (1, '{value}');"),
        format!("level=info {key}=\"{value}\" status=200"),
    ];
    texts.iter().map(|text| json!(text)).chain([json!({ key: value })]).map(|one| one.to_string()).collect()
}

#[test]
fn a_number_that_is_written_as_a_float_is_masked() {
    let fields = [
        ("phone", "4155550132"),
        ("mobile", "447700900123"),
        ("card", "4111111111111111"),
        ("ssn", "536904399"),
        ("ssn", "36904399"),
        ("account_number", "123456789012"),
        ("routing", "110000000"),
        ("zip", "2134"),
        ("cvv", "737"),
        ("birth_year", "1984"),
    ];
    for (key, digits) in fields {
        let mut documents = in_formats(key, &format!("{digits}.0"));
        documents.push(format!(r#"{{"{key}":{digits}.0}}"#));
        documents.push(format!(r#"{{"columns":["id","{key}"],"data":[[1,{digits}.00]]}}"#));
        assert_hidden(documents.into_iter().map(|document| (document, digits)));
    }
    check_marked(&[r#"{"card_number":«0 4.111111111111111e+15»,"price":78750.0,"phone":1.0}"#], mask);
    check_texts(&["7,«CREDIT_CARD 4111111111111111».0,paid", "4111111111111111.05", "4111111111111111.0.1"]);
}

#[test]
fn an_unusual_value_under_a_certain_key_is_masked() {
    let fields = [
        ("customer_name", "madonna"),
        ("customer_name", "ann polglase"),
        ("customer_name", "jdoe42"),
        ("customer_name", "Ann The Baker"),
        ("last_name", "polglase"),
        ("last_name", "van der berg"),
        ("last_name", "smith-jones"),
        ("first_name", "Na"),
        ("first_name", "Nan"),
        ("first_name", "Nil"),
        ("last_name", "Smith/Jones"),
        ("passenger_name", "SMITH/ANN"),
        ("last_name", "王"),
        ("last_name", "иванова"),
        ("last_name", "محمد"),
        ("Nachname", "Trew 3rd"),
        ("full_name", "X Æ A-12"),
        ("date_of_birth", "3/4/81"),
        ("date_of_birth", "May 3"),
        ("date_of_birth", "昭和56年1月2日"),
        ("date_of_birth", "spring 84"),
        ("birthday", "12.5."),
        ("birthday", "3. 7."),
        ("birthday", "5.31"),
        ("birthday", "3/7"),
        ("phone", "112"),
        ("phone", "x4471"),
        ("mobile_number", "62889"),
        ("ssn", "4399"),
        ("ssn", "12 3456 78"),
        ("passport", "ab12cd"),
        ("passport_no", "K12"),
        ("card_number", "4111 1111"),
        ("postcode", "SW1A_1AA"),
    ];
    let documents = |(key, value)| in_formats(key, value).into_iter().map(move |document| (document, value));
    assert_hidden(fields.into_iter().flat_map(documents));
    check_marked(&[r#"[{"first_name":"«PERSON Nil»"}]"#], mask);
    check_texts(&["id,first_name\n1,«PERSON Nil»\n"]);
}

#[test]
fn code_placeholders_and_empty_values_stay_under_a_certain_key() {
    check_marked(
        &[
            r#"{"last_name":"{{ last }}","first_name":"${FIRST}","surname":"<surname>","customer_name":"N/A","given_name":" "}"#,
            r#"{"first_name":"NA","last_name":"NaN","surname":"nan","given_name":"nil","full_name":"Acme/web"}"#,
            r#"{"dob":"0000-00-00","birthday":"YYYY-MM-DD","phone":"Telefon","ssn":"^\\d{9}$","passport":"^0.6","has_phone":1}"#,
            r#"{"full_name":"acme/web-2","user_name":"jdoe42","mobile":768,"card":"tile-12","ssn":"varchar(11)"}"#,
        ],
        mask,
    );
    check_texts(&["last_name = row[2]\nphone = fields[10]\nssn = parse(line, 3)\n"]);
}

#[test]
fn the_copies_of_a_value_in_attributes_are_masked() {
    let cells = [
        r#"<td data-order="«DATE_OF_BIRTH 19450414»"><time datetime="«DATE_OF_BIRTH 1945-04-14»">«DATE_OF_BIRTH 14 Apr 1945»</time></td>"#,
        r#"<td data-id="70412" title="«DATE_OF_BIRTH Saturday, 14 April 1945»">«DATE_OF_BIRTH 14/04/45»</td>"#,
        r#"<td data-order="3" title="Changed in 2024"><span title="«DATE_OF_BIRTH 1945-04-14»">«DATE_OF_BIRTH 14 Apr 1945»</span></td>"#,
    ];
    for cell in cells {
        let name = r#"<td data-sort="«PERSON trew ann»" title="Click to edit">«PERSON Ann Trew»</td>"#;
        let paid = r#"<td data-order="2024-01-05">5 Jan</td>"#;
        check_texts(&[
            &format!(
                "<table><tr><th>Full name</th><th>Date of birth</th><th>Paid</th></tr><tr>{name}{cell}{paid}</tr></table>"
            ),
            &format!("<table><tr><th>Date of birth</th>{cell}</tr><tr><th>Paid</th>{paid}</tr></table>"),
            &format!("<dl><dt>Date of birth</dt>{}</dl>", cell.replace("td", "dd")),
        ]);
    }
    check_texts(&[
        r#"<p>Date of birth: <time datetime="«DATE_OF_BIRTH 1945-04-14»">«DATE_OF_BIRTH 14 Apr 1945»</time></p>"#,
        r#"<time itemprop="birthDate" datetime="«DATE_OF_BIRTH 1945-04-14»">«DATE_OF_BIRTH 14 Apr 1945»</time>"#,
    ]);
}

#[test]
fn a_decorated_heading_gives_its_key() {
    let anywhere = ["§ ▲", "▼ §", "§↑", "§ ⬆️", "👤 §", "§*", "§ *", "§¹", "§ (sorted)"];
    let in_markup = [
        "§ &uarr;",
        "§&nbsp;&#9650;",
        "<a href='?sort=email'><span>§</span> <span>▲</span></a>",
        "<button type='button'>§<span aria-hidden='true'>▼</span></button>",
        "§<span class='sr-only'>, activate to sort column ascending</span>",
        "<span class='visually-hidden'>Sort by </span>§",
        "§<sup>1</sup>",
        "§ <i class='fa fa-sort'></i>",
    ];
    let in_html = [
        "§ <i class='material-icons'>arrow_upward</i>",
        "<div><svg><title>Person</title></svg><span>§</span><button>Filter</button></div>",
        "§<abbr title='required'>*</abbr><span class='x1'>Column menu</span>",
        "<span class='sr-only'>§</span><svg></svg>",
    ];
    let in_markdown = ["**§** ▲", "[§](https://example.org/?sort=email) ▼", "§ :arrow_up:", "§[^1]", "§ \\*"];
    let mut cases = Vec::new();
    for (heading, value) in [("Last name", "Polglase"), ("Date of birth", "1984-03-02"), ("Name", "Ann Trew")]
    {
        let decorated = |decoration: &&str| decoration.replace('§', heading);
        let mut texts = Vec::new();
        for cell in anywhere.iter().chain(&in_markup).chain(&in_html).map(decorated) {
            texts.push(format!("<table><tr><th>{cell}</th><th>Email</th></tr><tr><td>{value}</td><td>x@example.org</td></tr></table>"));
        }
        for cell in anywhere.iter().chain(&in_markup).chain(&in_markdown).map(decorated) {
            texts.push(format!("| {cell} | Email |\n|---|---|\n| {value} | x@example.org |\n"));
        }
        for cell in anywhere.iter().map(decorated) {
            texts.push(format!("{cell:26}Email\n{value:26}x@example.org\n"));
            texts.push(format!("{cell},Email\n{value},x@example.org\n"));
        }
        cases.extend(texts.into_iter().map(|text| (json!(text).to_string(), value)));
    }
    assert_hidden(cases);
    check_texts(&["<table><tr><th><button>Product<br>name ▲</button></th><th>Email</th></tr>\
        <tr><td>Blue Heron</td><td>«EMAIL_ADDRESS x@example.org»</td></tr></table>"]);
}

#[test]
fn a_name_may_have_an_escaped_apostrophe() {
    check_texts(&["{\"last_name\": \"«PERSON O\\\\'Brien»\"}"]);
}
