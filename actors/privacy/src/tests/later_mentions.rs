//! Her values are hers also where a later result has them in another spelling, beside somebody else's address.

use super::*;

const ILKA: &str = "ilka@example.org";
const ROW: &str = "name,email,phone,dob\nIlka Brodersen,ilka@example.org,+49 171 5550311,1981-03-14\n";

/// Returns a later text as the agent sees it.
async fn read_after(fixture: &Fixture, first: &str, later: &str) -> String {
    let values = HiddenValues::default();
    let mut seen = Value::Null;
    for text in [first, later] {
        let mut data = fixture.call(SESSION).await;
        fixture.privacy.recall(&mut data, &values, true).await.unwrap();
        seen = parsed(&masked(&mut data, &json!({ "text": text }), None, Action::Tokenize));
        fixture.keep(&mut data).await;
    }
    seen["text"].as_str().unwrap().to_owned()
}

/// Returns the values of a later text that survive her erasure, and what the certificate counts.
async fn left_of(later: &str) -> (Vec<String>, Vec<Reversible>) {
    let fixture = Fixture::new().await;
    let seen = read_after(&fixture, ROW, later).await;
    let counted = fixture.erase(ILKA).await.unwrap().still_reversible;
    (fixture.reversible_in(&seen).await, counted)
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

#[tokio::test]
async fn a_call_with_her_token_is_about_one_person_whatever_else_stood_beside_her_name() {
    for later in [
        "Ilka Brodersen rang from 0171 5550311",
        "Ilka Brodersen wrote to udo@example.com",
        "full_name,email,iban\nIlka Brodersen,ilka@example.org,DE89370400440532013000\n",
    ] {
        let fixture = Fixture::new().await;
        let seen = read_after(&fixture, ROW, later).await;
        let name = &seen[seen.find("<PERSON").unwrap()..];
        let name = name.split_inclusive('>').next().unwrap();

        let mut data = fixture.call(SESSION).await;
        fixture.privacy.note_tokens(&mut data, &[name]).await.unwrap();
        let fields = HashMap::<_, _>::from_iter(data.capture().unwrap().fields);
        assert_eq!(fields["one_person"], "true", "{later}");
        assert!(!fields["subjects"].contains(&fixture.subject("udo@example.com").await.to_string()));
    }
}

#[tokio::test]
async fn her_name_beside_an_account_is_erased_and_the_account_is_counted() {
    let later = "account_holder,iban\nIlka Brodersen,GB82WEST12345698765432\n";
    let (left, counted) = left_of(later).await;
    assert_eq!(left, ["GB82WEST12345698765432"]);
    assert_eq!(
        counted,
        [Reversible { data_type: "IBAN_CODE".into(), reason: Reason::OtherIdentifier, values: 1 }]
    );
}

#[tokio::test]
async fn her_iban_in_lower_case_is_erased_with_her() {
    let later = "email,iban\nilka@example.org,BE68539007547034\nudo@example.org,NO9386011117947\n\nIBAN be68539007547034";
    let (left, _) = left_of(later).await;
    assert_eq!(left, ["NO9386011117947", "udo@example.org"]);
}

#[tokio::test]
async fn the_end_of_her_record_is_hers_although_the_next_person_follows() {
    for later in [
        "  dob: 1981-03-14\n- name: Udo Quennell\n  email: udo@example.com\n",
        "@@ -4,3 +4,3 @@\n   dob: 1981-03-14\n-  plan: free\n+  plan: gold\n - name: Udo Quennell\n   email: udo@example.com\n",
        "dob = 1981-03-14\n\n[c2]\nname = Udo Quennell\nemail = udo@example.com\n",
        "  <dob>1981-03-14</dob>\n</customer>\n<customer>\n  <name>Udo Quennell</name>\n  <email>udo@example.com</email>\n",
    ] {
        let his = vec!["Udo Quennell".to_owned(), "udo@example.com".to_owned()];
        assert_eq!(left_of(later).await, (his, Vec::new()), "{later}");
    }
}

#[tokio::test]
async fn a_name_that_is_found_again_loses_the_escape_of_its_apostrophe() {
    for later in [r#"[{'body': 'Mr O\'Dwyer said "hi"'}]"#, "SELECT 'Mr O''Dwyer said hi'"] {
        let fixture = Fixture::new().await;
        let seen = read_after(&fixture, "last_name,plan\nO'Dwyer,gold\n", later).await;
        assert_eq!(fixture.write(&seen).await, later);
        let token = &seen[seen.find('<').unwrap()..=seen.find('>').unwrap()];
        assert_eq!(fixture.write(&format!("Dear Mr {token}, thanks.")).await, "Dear Mr O'Dwyer, thanks.");
    }
}

#[tokio::test]
async fn her_street_in_a_sentence_is_erased_with_her() {
    let fixture = Fixture::new().await;
    let row = "name,email,street,phone\nIlka Bosanko,ilka@example.org,12 Fore Street,+44 7700 903071\n";
    let seen = read_after(&fixture, row, "Mrs Bosanko lives at 12 Fore St. Call 07700 903071.").await;
    assert!(seen.contains("<LOCATION_"), "{seen}");
    fixture.erase(ILKA).await.unwrap();
    assert_eq!(fixture.reversible_in(&seen).await, [""; 0]);
}
