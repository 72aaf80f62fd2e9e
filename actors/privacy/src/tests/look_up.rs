//! The answer to a look-up concerns the person whom its arguments identify.

use super::*;

const ADA: &str = "ada@example.org";
const PHONE: &str = "+44 20 7946 0958";

/// What became of a look-up's answer.
struct Answer {
    tokens: Value,
    outcome: Vec<u8>,
    /// What Ada's export has of it for review.
    exported: Option<Value>,
}

async fn look_up(fixture: &Fixture, arguments: &Value, result: &Value) -> Answer {
    let mut data = fixture.call(SESSION).await;
    let findings = data.detector.scan(arguments.to_string().as_bytes(), &Hints::default()).unwrap();
    let tokens = findings.iter().filter(|finding| finding.data_type.name == TOKEN);
    let tokens = Vec::from_iter(tokens.map(|finding| finding.value.as_str()));
    let restored = fixture.privacy.restore(&data.scope, &tokens).await.unwrap();
    data.note_look_up(arguments.to_string().as_bytes(), &findings, &restored);
    data.detector = data.look_up.detector(&data.detector);
    let tokens = parsed(&masked(&mut data, result, None, Action::Tokenize));
    let outcome = fixture.keep(&mut data).await;

    let ada = fixture.subject(ADA).await;
    let json = result.to_string().into_bytes();
    let findings = data.detector.scan(&json, &Hints::default()).unwrap();
    let parts = parts_of(&data.keys, &json, &findings, ada, false, &data.look_up);
    assert!(parts.certain.values.is_empty() && parts.certain.content_json.is_none(), "{arguments}");
    Answer { tokens, outcome, exported: parts.doubtful.content_json.as_deref().map(parsed) }
}

async fn values_to_review(fixture: &Fixture) -> Vec<String> {
    let ada = fixture.subject(ADA).await;
    let found = fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, ada, None))).await;
    let found = found.unwrap();
    assert!(found.certain.is_empty());
    found.doubtful.into_iter().map(|one| one.value).collect()
}

#[tokio::test]
async fn looking_up_her_dependants_does_not_make_her_address_a_shared_one() {
    let fixture = Fixture::new().await;
    let own = json!({ "name": "Ada Byron", "email": ADA, "phone": PHONE, "dob": "1980-02-03" });
    fixture.tokenized(SESSION, &own).await;
    let query = json!({ "sql": format!("SELECT * FROM kin WHERE id = (SELECT id FROM staff WHERE email = '{ADA}')") });
    look_up(&fixture, &query, &json!({ "full_name": "Jory Hosken", "dob": "2015-04-08" })).await;
    assert!(fixture.is_one_person(ADA, ADA).await);
}

#[tokio::test]
async fn an_answer_without_her_identifier_is_reviewed_and_erased_with_her() {
    let record = json!({ "last_name": "Byron", "notes": "moved in May" });
    let with_phone = json!({ "last_name": "Byron", "phone": PHONE });
    let by_query = json!({ "sql": format!("SELECT * FROM customers WHERE email = '{ADA}'") });
    let by_join = json!({ "sql": format!("SELECT b.* FROM e a JOIN e b ON b.id = a.buddy_id WHERE a.email = '{ADA}'") });
    for (arguments, result) in
        [(json!({ "email": ADA }), &with_phone), (by_query, &record), (by_join, &record)]
    {
        let fixture = Fixture::new().await;
        let answer = look_up(&fixture, &arguments, result).await;
        assert_eq!(answer.exported.as_ref(), Some(result));
        assert!(values_to_review(&fixture).await.contains(&"Byron".to_owned()));
        assert!(fixture.reverses(SESSION, &answer.tokens["last_name"]).await);

        fixture.erase(ADA).await.unwrap();
        assert!(!fixture.reverses(SESSION, &answer.tokens["last_name"]).await);
        assert!(!fixture.opens(&answer.outcome).await);
    }
}

#[tokio::test]
async fn an_answer_is_reviewed_and_erased_whichever_party_its_keys_name() {
    for key in ["ship_name", "shipping_name", "recipient_name", "billing_name", "manager_name"] {
        for (other_key, other) in [("phone", PHONE), ("iban", "DE89370400440532013000")] {
            // A new store must not find the task's budget of polls spent.
            tokio::task::yield_now().await;
            let fixture = Fixture::new().await;
            let result = json!({ key: "Ilse Varnhagen", other_key: other });
            let answer = look_up(&fixture, &json!({ "email": ADA }), &result).await;
            let values = values_to_review(&fixture).await;
            assert_eq!(values.len(), 2, "{result}: {values:?}");

            fixture.erase(ADA).await.unwrap();
            assert!(!fixture.reverses(SESSION, &answer.tokens[key]).await, "{result}");
            assert!(!fixture.reverses(SESSION, &answer.tokens[other_key]).await, "{result}");
        }
    }
}

#[tokio::test]
async fn a_token_links_the_answer_to_every_identifier_of_its_record() {
    let fixture = Fixture::new().await;
    let hers = fixture.tokenized(SESSION, &json!({ "email": ADA, "phone": PHONE })).await;
    let result = json!({ "last_name": "Byron" });
    let answer = look_up(&fixture, &json!({ "phone": hers["phone"] }), &result).await;
    assert_eq!(answer.exported, Some(result));
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &answer.tokens["last_name"]).await);
}

#[tokio::test]
async fn an_answer_with_several_names_is_erased_with_her_and_its_values_are_reviewed() {
    let fixture = Fixture::new().await;
    let friends = json!([{ "last_name": "Babbage" }, { "last_name": "Somerville" }]);
    let answer = look_up(&fixture, &json!({ "email": ADA }), &friends).await;
    assert_eq!(answer.exported, None);
    assert_eq!(values_to_review(&fixture).await.len(), 2);
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &answer.tokens[1]["last_name"]).await);
}

#[tokio::test]
async fn an_answer_is_not_hers_if_it_or_the_arguments_identify_somebody_else() {
    let his = json!({ "last_name": "Babbage", "email": "charles@example.org" });
    let both = json!({ "emails": [ADA, "charles@example.org"] });
    for (arguments, result) in [(json!({ "email": ADA }), his), (both, json!({ "last_name": "Babbage" }))] {
        let fixture = Fixture::new().await;
        let answer = look_up(&fixture, &arguments, &result).await;
        assert_eq!(answer.exported, None);
        fixture.erase(ADA).await.unwrap();
        assert!(fixture.reverses(SESSION, &answer.tokens["last_name"]).await);
    }
}

#[tokio::test]
async fn a_query_for_other_people_is_no_look_up_of_her() {
    for (condition, is_hers) in [
        ("manager_email='§'", false),
        ("lower(referred_by_email) = lower('§')", false),
        ("email <> '§'", false),
        ("email > '§'", false),
        ("email NOT IN ('§')", false),
        ("email = '§' OR plan = 'gold'", false),
        ("manager_id = (SELECT id FROM staff WHERE email = '§')", false),
        ("age > 17 AND plan IS NOT NULL AND\nemail LIKE '§'", true),
    ] {
        let fixture = Fixture::new().await;
        let query = format!("SELECT last_name FROM staff WHERE {}", condition.replace('§', ADA));
        let answer = look_up(&fixture, &json!({ "sql": query }), &json!({ "last_name": "Babbage" })).await;
        assert_eq!(answer.exported.is_some(), is_hers, "{condition}");
    }
}

#[tokio::test]
async fn a_query_for_all_but_her_is_no_look_up() {
    let fixture = Fixture::new().await;
    let sql = format!("select last_name from m where id <> (select id from m where email = '{ADA}')");
    let answer = look_up(&fixture, &json!({ "sql": sql }), &json!({ "last_name": "Yeo" })).await;
    assert_eq!(answer.exported, None);
}

#[tokio::test]
async fn her_street_is_erased_with_her_though_the_answer_has_her_representatives_address() {
    let fixture = Fixture::new().await;
    let result = json!([{ "Address": "12 Fore St", "RepEmail": "piet@example.org" }]);
    let answer = look_up(&fixture, &json!({ "email": ADA }), &result).await;
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &answer.tokens[0]["Address"]).await);
    assert!(fixture.reverses(SESSION, &answer.tokens[0]["RepEmail"]).await);
}

#[tokio::test]
async fn a_row_that_joins_two_tables_of_people_is_reviewed() {
    for (tables, is_certain) in [
        ("Customer c JOIN Employee e ON e.id = c.rep_id", false),
        ("orders o join public.users u on u.id = o.user_id left join staff s on s.id = o.packer", false),
        ("pupils k JOIN teachers t ON t.id = k.ref", false),
        ("patients k, staff AS s WHERE s.id = k.ref", false),
        ("(SELECT dob, (SELECT email FROM staff s WHERE s.id = k.ref) AS email FROM patients k)", false),
        ("customers c JOIN orders o ON o.customer_id = c.id", true),
        ("customers c, order_items i JOIN addresses a ON a.id = i.address_id ORDER BY 1, 2", true),
    ] {
        // A new store must not find the task's budget of polls spent.
        tokio::task::yield_now().await;
        let fixture = Fixture::new().await;
        let mut data = fixture.call(SESSION).await;
        let arguments = json!({ "query": format!("SELECT * FROM {tables}") }).to_string();
        data.note_look_up(arguments.as_bytes(), &[], &Default::default());
        masked(&mut data, &json!([{ "email": ADA, "dob": "1947-09-19" }]), None, Action::Tokenize);
        fixture.keep(&mut data).await;

        let ada = fixture.subject(ADA).await;
        let found =
            fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, ada, None))).await.unwrap();
        let part = if is_certain { found.certain } else { found.doubtful };
        assert!(part.iter().any(|one| one.value == "1947-09-19"), "{tables}");
    }
}
