//! Her values are hers also where a later result has them in another spelling, beside somebody else's address.

use super::*;

const ILKA: &str = "ilka@example.org";
const ROW: &str = "name,email,phone,dob\nIlka Brodersen,ilka@example.org,+49 171 5550311,1981-03-14\n";

/// Returns the values of a later text that survive her erasure, and what the certificate counts.
async fn left_of(later: &str) -> (Vec<String>, Vec<Reversible>) {
    let fixture = Fixture::new().await;
    let values = HiddenValues::default();
    let mut seen = Value::Null;
    for text in [ROW, later] {
        let mut data = fixture.call(SESSION).await;
        fixture.privacy.recall(&mut data, &values, true).await.unwrap();
        seen = parsed(&masked(&mut data, &json!({ "text": text }), None, Action::Tokenize));
        fixture.keep(&mut data).await;
    }
    let counted = fixture.erase(ILKA).await.unwrap().still_reversible;
    (fixture.reversible_in(seen["text"].as_str().unwrap()).await, counted)
}

#[tokio::test]
async fn her_erasure_leaves_only_the_other_address() {
    for (later, other) in [
        (
            "Dear Ms Brodersen,\nyour date of birth: 14 March 1981.\nQuestions? support@example.com",
            "support@example.com",
        ),
        ("Your date of birth: 14 March 1981.\nQuestions? support@example.com", "support@example.com"),
        (
            r#"{"from":"noreply@example.com","subject":"Ilka Brodersen, born 14.03.1981"}"#,
            "noreply@example.com",
        ),
        ("INFO admin=sam@example.com updated last_name=BRODERSEN dob=14.03.1981", "sam@example.com"),
        ("udo@example.com asked us to call 0171 5550311.", "udo@example.com"),
    ] {
        assert_eq!(left_of(later).await, (vec![other.to_owned()], Vec::new()), "{later}");
    }
}

#[tokio::test]
async fn another_person_keeps_the_same_date_of_birth() {
    let (left, _) = left_of("name,email,dob\nUdo Quennell,udo@example.com,14.03.1981\n").await;
    assert_eq!(left, ["14.03.1981", "Udo Quennell", "udo@example.com"]);
}

#[tokio::test]
async fn a_new_value_beside_a_shops_address_is_counted() {
    let (_, counted) = left_of("Your date of birth: 2 May 1990.\nQuestions? support@example.com").await;
    let unlinked = Reversible { data_type: "DATE_OF_BIRTH".into(), reason: Reason::Unlinked, values: 1 };
    assert_eq!(counted, [unlinked]);
}
