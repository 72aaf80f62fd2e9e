//! A column that a query renames keeps its type.

use std::collections::BTreeSet;

use aesp_detect::{Detector, Hints};

use crate::marked::{check_marked, mask_with};

fn aliases(query: &str) -> Vec<String> {
    let aliases = Detector::builtin().aliases_in(query);
    aliases.into_iter().map(|(alias, column)| format!("{alias}={column}")).collect()
}

#[test]
fn an_alias_is_found_however_it_is_written() {
    for item in [
        "last_name AS who",
        "c.last_name who",
        "DISTINCT \"c\".\"last_name\" as \"Who\"",
        "c.[last_name] [who]",
        "`last_name` `who`",
        "last_name 'who'",
        "DISTINCT(last_name) AS who",
        "(upper(last_name)) who",
        "last_name COLLATE NOCASE AS who",
        "id, -- the id, from c\n last_name /* a, b */ AS who",
        "upper(trim(last_name)) AS who",
        "CAST(last_name AS text) AS who",
        "last_name::text AS who",
        "group_concat(last_name, ', ') who",
        "max(last_name) FILTER (WHERE fax IS NULL) who",
        "first_value(last_name) OVER (PARTITION BY city ORDER BY id) AS who",
        "listagg(last_name, ',') WITHIN GROUP (ORDER BY id) who",
        "json_object('n', count(*), 'who', upper(c.last_name))",
        "CASE WHEN dob IS NULL THEN 'n/a' ELSE upper(last_name) END AS who",
        "case kind when 1 then last_name end who",
        "iif(coalesce(dob, 0) = 0, 'n/a', last_name) who",
        "(SELECT m.last_name FROM c m WHERE m.id = c.boss) AS who",
    ] {
        assert_eq!(aliases(&format!("SELECT {item}, sum(total) spent FROM c")), ["who=last_name"], "{item}");
    }
    assert_eq!(aliases("select n as m from (select dob as n from c)"), ["m=dob", "n=dob"]);
    for first in ["'firm' AS kind, company AS party", "'Total', s.party"] {
        let query = format!("SELECT {first} FROM s UNION ALL SELECT 'customer', upper(last_name) FROM c");
        assert_eq!(aliases(&query), ["party=last_name"], "{query}");
    }
    assert_eq!(aliases("DELETE FROM c RETURNING password AS p;"), ["p=password"]);
}

#[test]
fn what_shows_no_sensitive_value_is_no_alias() {
    for query in [
        "SELECT count(DISTINCT phone) AS n, length(password) AS l FROM c",
        "SELECT phone IS NULL AS missing, dob < '2000' AS adult, iif(last_name = 'x', 'Yes', 'No') AS known FROM c",
        "SELECT CASE WHEN dob < '2000' THEN 'adult' ELSE 'child' END AS band FROM c",
        "SELECT max(dob) - min(dob) AS spread FROM c",
        "SELECT p.name AS product, last_name, c.dob, last_name AS surname FROM c",
        "SELECT 'last_name AS who' AS label FROM last_name who",
        "SELECT count(phone) FILTER (WHERE dob IS NULL) AS n, row_number() OVER (ORDER BY last_name) AS r FROM c",
        "SELECT company FROM s; SELECT last_name FROM c",
        "Please select the phone number, and the password field",
    ] {
        assert_eq!(aliases(query), [""; 0], "{query}");
    }
}

#[test]
fn the_answer_is_judged_by_the_columns_own_names() {
    let builtin = Detector::builtin();
    let query = "SELECT last_name AS customer, surname AS name, password AS label, dob AS d FROM c";
    let detector = builtin.with_aliases(&builtin.aliases_in(query));
    check_marked(
        &[
            r#""[{'customer': '«PERSON Halvorsen»', 'label': '«PASSWORD sunshine»', 'spent': 94607}]""#,
            r#""customer|d\n«PERSON Halvorsen»|«DATE_OF_BIRTH 1981-01-02»\n""#,
            r#"{"rows":[{"name":"«PERSON Halvorsen»"}],"fields":[{"name":"name"},{"name":"id"}]}"#,
        ],
        |json| mask_with(&detector, json, &Hints::default()),
    );
}

#[test]
fn an_alias_that_a_result_uses_itself_counts_only_inside_its_text() {
    let builtin = Detector::builtin();
    let detector = builtin.with_aliases(&builtin.aliases_in("SELECT last_name AS text, dob AS type FROM c"));
    check_marked(
        &[
            r#"{"content":[{"type":"text","text":"[{'text': '«PERSON Halvorsen»', 'type': '«DATE_OF_BIRTH 1981-01-02»'}]"}]}"#,
            r#"{"content":[{"type":"text","text":"[{\"text\": \"«PERSON Halvorsen»\"}]"},{"type":"text","text":"Done"}]}"#,
        ],
        |json| mask_with(&detector, json, &Hints::default()),
    );
}

#[test]
fn a_surname_under_the_alias_label_is_no_caption() {
    let builtin = Detector::builtin();
    let detector =
        builtin.with_aliases(&builtin.aliases_in("SELECT last_name AS label, sum(total) AS value FROM c"));
    check_marked(&[r#""[{'label': '«PERSON Almeida»', 'value': 37.62}]""#], |json| {
        mask_with(&detector, json, &Hints::default())
    });
}

#[test]
fn each_item_of_a_printed_list_is_a_finding() {
    check_marked(
        &[
            r#""[{'last_name': '[\"«PERSON Hansen»\",null,\"«PERSON Wichterlová»\"]'}]""#,
            r#""[{'dob': '[\"«DATE_OF_BIRTH 1980-02-03»\",\"«DATE_OF_BIRTH 1981-02-03»\"]'}]""#,
            r#"{"last_name": "['«PERSON Hansen»', '«PERSON Gruber»']"}"#,
            r#"{"last_name": "{«PERSON Hansen»,\"«PERSON de Vos»\",NULL}"}"#,
            r#"{"last_name": "«PERSON Gonçalves»:1,«PERSON Köhler»:2,«PERSON Tremblay»:3"}"#,
            r#"{"last_name": "{Surname}"}"#,
        ],
        |json| mask_with(&Detector::builtin(), json, &Hints::default()),
    );
}

#[test]
fn a_count_that_is_named_after_its_column_is_a_count() {
    assert_eq!(aliases("SELECT count(zip) AS zip, count(*) n FROM c"), ["zip=count_zip"]);
    assert_eq!(aliases("SELECT avg(length(zip)) zip FROM c"), ["zip=count_zip"]);
    assert_eq!(aliases("SELECT count(*) zip FROM c UNION SELECT zip FROM c"), [""; 0]);
}

#[test]
fn a_joined_column_is_masked_wherever_it_stands_in_its_value() {
    for (expression, value) in [
        ("last_name + ' ' + first_name", "«PERSON Trew Ann»"),
        ("email || ',' || last_name", "«EMAIL_ADDRESS at@example.org»,«PERSON Trew»"),
        ("concat(email, ', ', address)", "«EMAIL_ADDRESS at@example.org»«LOCATION , Rose Cottage»"),
        ("coalesce(phone, last_name)", "«PERSON 030901820»"),
        ("'Call ' || phone", "Call «PHONE_NUMBER 030 901820»"),
        ("'Write to ' || email", "Write to «EMAIL_ADDRESS at@example.org»"),
        (
            "'Dear ' || first_name || ', thank you for your order. It ships today.'",
            "«PERSON Dear Ann, thank you for your order. It ships today.»",
        ),
    ] {
        let builtin = Detector::builtin();
        let detector = builtin.with_aliases(&builtin.aliases_in(&format!("SELECT {expression} m FROM c")));
        let cases = [format!(r#"[{{"m":"{value}"}}]"#), format!(r#""[{{'m': '{value}'}}]""#)];
        check_marked(&[&cases[0], &cases[1]], |json| mask_with(&detector, json, &Hints::default()));
    }
}

#[test]
fn a_member_that_a_query_takes_out_of_json_keeps_its_key() {
    for item in [
        "meta->>'dob'",
        "c.meta -> 'person' ->> 'dob'",
        "(meta->>'dob')::date",
        "meta#>>'{person,dob}'",
        "json_extract(meta, '$.person.dob')",
        "JSON_UNQUOTE(meta->'$.dob')",
    ] {
        assert_eq!(aliases(&format!("SELECT {item} AS d FROM c")), ["d=dob"], "{item}");
    }
    for item in ["meta->>'plan'", "length(meta->>'dob')", "meta->>'dob' IS NULL", "meta->>'dob' > '1990'"] {
        assert_eq!(aliases(&format!("SELECT {item} AS d FROM c")), [""; 0], "{item}");
    }
}

#[test]
fn a_value_has_the_key_that_its_rows_are_picked_by() {
    assert_eq!(aliases("SELECT v FROM settings WHERE k='smtp_password'"), ["v=smtp_password"]);
    assert_eq!(aliases("SELECT answer FROM survey WHERE question='last_name'"), ["answer=last_name"]);
    assert_eq!(
        aliases("SELECT user_id, meta_value FROM m WHERE meta_key IN ('locale', 'last_name')"),
        ["meta_value=last_name"]
    );
    let joined =
        "SELECT a.value x, b.value y FROM m a JOIN m b USING (id) WHERE a.key = 'dob' AND b.key = 'locale'";
    assert_eq!(aliases(joined), ["x=dob", "y=value"]);
    let pivot = "SELECT max(CASE WHEN k = 'dob' THEN v END) x, max(CASE WHEN k = 'locale' THEN v END) y FROM m GROUP BY id";
    assert_eq!(aliases(pivot), ["x=dob", "y=value"]);
    for query in [
        "SELECT key, value FROM m WHERE key IN ('locale', 'last_name')",
        "SELECT count(value) n FROM m WHERE key = 'dob'",
        "SELECT value FROM m WHERE key = 'locale'",
        "SELECT type FROM columns WHERE name = 'dob'",
    ] {
        assert_eq!(aliases(query), [""; 0], "{query}");
    }
}

#[test]
fn a_column_counts_unless_it_is_only_tested_or_measured() {
    for item in [
        "datetime(dob)",
        "own_format(dob, 2)",
        "substr(dob, 1, instr(dob || ' ', ' ') - 1)",
        "coalesce(note, CASE WHEN ssn > '' THEN dob END)",
    ] {
        assert_eq!(aliases(&format!("SELECT {item} AS d FROM c")), ["d=dob"], "{item}");
    }
    assert_eq!(aliases("SELECT dob || ': ' || sum(total) * 2 d FROM c"), ["d=\"dob\"||''"]);
    assert_eq!(aliases("SELECT own(dob) COLLATE nocase FROM c"), ["own(dob) collate nocase=dob"]);
    assert_eq!(aliases("SELECT CASE WHEN n THEN dob END FROM c"), ["case when n then dob end=dob"]);
    assert_eq!(aliases("WITH t (n, d) AS (SELECT id, dob FROM c) SELECT * FROM t"), ["d=dob"]);
    for item in [
        "age(dob)",
        "2026 - strftime('%Y', dob)",
        "dob || '' = '1981'",
        "rank() OVER (ORDER BY dob)",
        "(SELECT id FROM c ORDER BY dob)",
    ] {
        assert_eq!(aliases(&format!("SELECT {item} AS d FROM c")), [""; 0], "{item}");
    }
}

#[test]
fn a_renamed_column_keeps_its_type_beside_a_weak_label_and_in_a_union() {
    for (query, answer) in [
        (
            "SELECT 'name' AS field, last_name AS value FROM c",
            "[{'field': 'name', 'value': '«PERSON Bankole»'}]",
        ),
        ("SELECT 'customer' k, last_name v FROM c", "[{'k': 'customer', 'v': '«PERSON Bankole»'}]"),
        (
            "SELECT 'oldest' m, min(dob) x FROM c UNION ALL SELECT 'top', last_name FROM c",
            "[{'m': 'oldest', 'x': '«PERSON 1961-02-03»'}, {'m': 'top', 'x': '«PERSON Bankole»'}]",
        ),
        ("SELECT quote(last_name) q FROM c", "[{'q': \"'«PERSON Bankole»'\"}]"),
    ] {
        let builtin = Detector::builtin();
        let detector = builtin.with_aliases(&builtin.aliases_in(query));
        let json = serde_json::json!(answer).to_string();
        check_marked(&[&json], |json| mask_with(&detector, json, &Hints::default()));
    }
}

#[test]
fn an_aggregated_object_may_have_a_column_as_its_names_or_its_values() {
    for (arguments, answer) in [
        ("last_name, id", r#"{"m":{"«PERSON Trew»":1,"«PERSON Byron»":2}}"#),
        ("id, last_name", r#"{"m":"{\"1\":\"«PERSON Trew»\"}"}"#),
        ("id, dob", r#"{"m":{"1":"«DATE_OF_BIRTH 1981-01-02»"}}"#),
        ("last_name, id", r#""[{'m': '«PERSON {\"Trew\":1}»'}]""#),
    ] {
        let builtin = Detector::builtin();
        let query = format!("SELECT json_group_object({arguments}) m FROM c");
        let detector = builtin.with_aliases(&builtin.aliases_in(&query));
        check_marked(&[answer], |json| mask_with(&detector, json, &Hints::default()));
    }
}

#[test]
fn the_name_in_a_table_of_people_is_a_persons() {
    for (query, expected) in [
        ("SELECT name FROM customers", &["name=full_name"][..]),
        (
            "SELECT u.name AS who, p.name FROM public.users AS u JOIN products p ON p.owner = u.id",
            &["name=product_name", "who=full_name"],
        ),
        ("SELECT \"Patient\".\"Name\" n FROM ward JOIN \"Patient\" USING (id)", &["n=full_name"]),
        ("SELECT name FROM products JOIN users ON users.id = owner", &[]),
        ("SELECT count(name) n FROM users", &[]),
        ("SELECT name FROM sqlite_master", &[]),
    ] {
        assert_eq!(aliases(query), expected, "{query}");
    }
}

#[test]
fn a_star_selects_the_name_too() {
    let answer = r#"{"columns":[{"name":"Plan"},{"name":"Signup Date"}],"rows":[{"id":1,"name":"«PERSON Radoslav Petkov»"}]}"#;
    let builtin = Detector::builtin();
    for query in ["select * from customers", "SELECT c.*, o.total FROM orders o JOIN staff c USING (id)"] {
        let detector = builtin.with_aliases(&builtin.aliases_in(query));
        let texts = [answer, r#""[{'id': 1, 'name': '«PERSON Ingeborg Haugland»'}]""#];
        check_marked(&texts, |json| mask_with(&detector, json, &Hints::default()));
    }
    for query in [
        "select * from products",
        "select count(*) from users",
        "select p.* from products p join users u on 1",
    ] {
        assert_eq!(aliases(query), [""; 0], "{query}");
    }
}

#[test]
fn the_name_in_a_table_of_goods_is_nobodys() {
    let from = "FROM Track t JOIN Customer c USING (id)";
    assert_eq!(aliases(&format!("SELECT t.Name, c.Email {from}")), ["name=product_name"]);
    assert_eq!(aliases(&format!("SELECT t.Name, c.Name {from}")), ["name=full_name"]);
    assert!(aliases(&format!("SELECT t.Name, * {from}")).is_empty());

    let builtin = Detector::builtin();
    let detector = builtin.with_aliases(&builtin.aliases_in(&format!("SELECT t.Name, c.Email {from}")));
    let findings =
        detector.scan_text("[{'Name': 'Lady Jane', 'Email': 'dm@example.org'}]", &Hints::default());
    assert_eq!(Vec::from_iter(findings.unwrap().into_iter().map(|one| one.value)), ["dm@example.org"]);
}

#[test]
fn the_name_of_a_table_of_people_stays_one_in_an_expression() {
    for query in [
        "SELECT trim(name) AS who FROM customers",
        "SELECT c.name AS who FROM orders o, crm_customers_2024 c WHERE c.id = o.customer_id",
        "SELECT name AS who FROM clients",
        "SELECT last AS who FROM people",
        "UPDATE customers SET tier = 2 RETURNING name AS who",
        "SELECT coalesce(c.name, 'guest') AS who FROM orders o LEFT JOIN customers c ON c.id = o.customer_id",
        "SELECT (SELECT name FROM customers WHERE id = customer_id) AS who FROM orders",
    ] {
        let detector = Detector::builtin().with_aliases(&Detector::builtin().aliases_in(query));
        let findings = detector.scan_text("[{'who': 'Ysolde Marrack'}]", &Hints::default()).unwrap();
        assert_eq!(Vec::from_iter(findings.iter().map(|found| &found.value)), ["Ysolde Marrack"], "{query}");
    }
    assert!(
        aliases("SELECT trim(p.name) AS what FROM products p JOIN customers c ON c.id = p.owner").is_empty()
    );
}

#[test]
fn an_alias_keeps_the_key_of_a_role() {
    let detector = Detector::builtin()
        .with_aliases(&Detector::builtin().aliases_in("SELECT emergency_contact h, customer c FROM orders"));
    let findings =
        detector.scan_text("[{'h': 'Denzil Trewin', 'c': 'Example Corp'}]", &Hints::default()).unwrap();
    assert_eq!(Vec::from_iter(findings.iter().map(|found| &found.value)), ["Denzil Trewin"]);
}

#[track_caller]
fn check_answer(query: &str, answer: &str) {
    let builtin = Detector::builtin();
    let detector = builtin.with_aliases(&builtin.aliases_in(query));
    let json = serde_json::json!(answer).to_string();
    check_marked(&[&json, &answer.replace('\'', "\"")], |json| mask_with(&detector, json, &Hints::default()));
}

#[test]
fn a_renamed_value_keeps_the_key_in_its_row() {
    for (item, heading) in
        [("substr(value, 1, 40) AS preview", "preview"), ("cast(value as text)", "cast(value as text)")]
    {
        let rows = format!(
            "[{{'name': 'smtp_password', '{heading}': '«PASSWORD Sm7pSetting4»'}}, {{'name': 'theme', '{heading}': 'dark2'}}]"
        );
        check_answer(&format!("SELECT name, {item} FROM settings"), &rows);
    }
}

#[test]
fn each_name_is_judged_by_its_own_table() {
    let from = "FROM users u JOIN roles r ON r.id = u.role";
    assert_eq!(aliases(&format!("SELECT u.name, r.name AS role {from}")), ["name=full_name"]);
    assert_eq!(aliases(&format!("SELECT u.email, r.name {from}")), ["name=product_name"]);
    assert_eq!(aliases("SELECT name FROM products UNION SELECT name FROM customers"), ["name=full_name"]);
    assert_eq!(aliases("SELECT t.name FROM teams t UNION SELECT t.name FROM users t"), ["name=full_name"]);
    for query in [
        "WITH t AS (SELECT last_name AS name FROM c) SELECT t.name AS who FROM t",
        "WITH t (name) AS (SELECT last_name FROM c) SELECT s.name AS who FROM t s",
        "SELECT s.name AS who FROM (SELECT last_name AS name FROM c) s",
    ] {
        assert_eq!(aliases(query), ["name=last_name", "who=last_name"], "{query}");
    }
}

#[test]
fn a_table_says_what_its_keys_and_numbers_are() {
    let key = "«SECRET k7Qm2Xv9Lr4Tz8Wc1Yb6Nd3H»";
    check_answer("SELECT * FROM api_keys", &format!("[{{'name': 'CI deploy', 'key': '{key}'}}]"));
    check_answer("SELECT key AS k FROM authtoken_token", &format!("[{{'k': '{key}'}}]"));
    check_answer("SELECT * FROM secrets", &format!("[{{'key': 'stripe', 'value': '{key}'}}]"));
    check_answer("SELECT code FROM recovery_codes", "[{'code': '«SECRET 8f3k-2m9x»'}]");
    check_answer("SELECT * FROM phone_numbers", "[{'number': '«PHONE_NUMBER 4155550132»'}]");
    check_answer("SELECT * FROM cache", "[{'key': 'k7Qm2Xv9Lr4Tz8Wc1Yb6Nd3H', 'number': '4155550132'}]");
}

#[test]
fn a_value_of_several_columns_has_the_type_of_each() {
    for (query, heading, value, types) in [
        ("select last_name||' '||cvv r from t", "r", "Kuwana 737", &["PERSON", "CARD_SECURITY_CODE"][..]),
        (
            "select last_name||':'||password from t",
            "last_name||':'||password",
            "Kuwana:sunshine",
            &["PERSON", "PASSWORD"],
        ),
        ("select last_name||', '||street r from t", "r", "Kuwana, Rose Cottage", &["PERSON", "LOCATION"]),
        (
            "select last_name||ssn||password r from t",
            "r",
            "Kuwana 536904391 sunshine",
            &["PERSON", "US_SSN", "PASSWORD"],
        ),
        ("select last_name v from t union all select dob from t", "v", "Kuwana", &["PERSON"]),
    ] {
        let builtin = Detector::builtin();
        let detector = builtin.with_aliases(&builtin.aliases_in(query));
        let rows = serde_json::json!([{ heading: value }]);
        for json in [
            rows.to_string(),
            serde_json::json!({ "text": format!("[{{\"{heading}\": '{value}'}}]") }).to_string(),
        ] {
            let findings = aesp_detect::flattened(detector.scan(json.as_bytes(), &Hints::default()).unwrap());
            let found = BTreeSet::from_iter(findings.iter().map(|finding| finding.data_type.name.as_str()));
            assert_eq!(found, BTreeSet::from_iter(types.iter().copied()), "{query}: {json}");
        }
    }
}

#[test]
fn a_tables_name_takes_no_finding_from_a_persons_record() {
    for (query, answer) in [
        ("select * from kunden", "[{'name': '«PERSON Müller»', 'vorname': '«PERSON Anna»'}]"),
        ("select * from users", "[{'name': '«PERSON Ottoline»', 'email': '«EMAIL_ADDRESS x@example.org»'}]"),
        (
            "select name, email from team",
            "[{'name': '«PERSON Sarah Jones»', 'email': '«EMAIL_ADDRESS sj@example.org»'}]",
        ),
        ("select name from users where team in (select id from teams)", "[{'name': '«PERSON Ilyes»'}]"),
        (
            "select name from users join products p on p.id = bought",
            "[{'name': '«PERSON Oyelaran Fashola»'}]",
        ),
        ("select name from products where id in (select bought from users)", "[{'name': 'Olivia Sofa'}]"),
    ] {
        let builtin = Detector::builtin();
        let detector = builtin.with_aliases(&builtin.aliases_in(query));
        check_marked(&[&format!("\"{answer}\"")], |json| mask_with(&detector, json, &Hints::default()));
    }
}
