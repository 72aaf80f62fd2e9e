//! Her values in the items of her lists that name somebody else.

use super::*;

const ADA: &str = "ada@example.org";
const PIET: &str = "piet@example.org";
const CARD: &str = "5105 1051 0510 5100";

/// Returns whether each value of the item, by its pointer, can still be reversed after her erasure.
async fn remains<const N: usize>(list: &str, item: &Value, pointers: [&str; N]) -> [bool; N] {
    let fixture = Fixture::new().await;
    let tokens =
        fixture.tokenized(SESSION, &json!({ "name": "Ada Byron", "email": ADA, list: [item] })).await;
    fixture.erase(ADA).await.unwrap();
    let mut remains = [false; N];
    for (remain, pointer) in remains.iter_mut().zip(pointers) {
        *remain = fixture.reverses(SESSION, tokens[list][0].pointer(pointer).unwrap()).await;
    }
    remains
}

#[tokio::test]
async fn her_card_in_an_order_for_somebody_else_is_erased_with_her() {
    let gift = json!({
        "card_number": CARD,
        "billing_address": { "street": "Ring 5" },
        "recipient_name": "Piet Haverkorn",
        "recipient_email": PIET,
        "recipient_phone": "+44 20 7946 0958",
    });
    let pointers = ["/card_number", "/billing_address/street", "/recipient_email", "/recipient_phone"];
    assert_eq!(remains("orders", &gift, pointers).await, [false, false, true, true]);

    let parcel = json!({ "card_number": CARD, "ship_to": { "name": "Piet Haverkorn", "street": "Hof 2" } });
    assert_eq!(remains("orders", &parcel, ["/card_number", "/ship_to/street"]).await, [false, true]);

    let job = json!({ "ssn": "536-90-4377", "reference": { "name": "Piet Haverkorn", "email": PIET } });
    assert_eq!(remains("employment", &job, ["/ssn", "/reference/email"]).await, [false, true]);
}

#[tokio::test]
async fn an_item_that_is_another_person_keeps_his_values() {
    let friend = json!({ "name": "Piet Haverkorn", "email": PIET, "card_number": CARD });
    assert_eq!(remains("friends", &friend, ["/card_number", "/name"]).await, [true, true]);
}

#[tokio::test]
async fn her_second_address_is_erased_though_her_record_mentions_somebody() {
    let fixture = Fixture::new().await;
    let rows = json!([
        { "name": "Ada Byron", "email": ADA, "email2": "ab@work.example", "notes": "referred by Piet Haverkorn" },
        { "name": "Piet Haverkorn", "email": PIET },
    ]);
    let card = "BEGIN:VCARD\nFN:Ada Byron\nEMAIL:ada@example.org\nEMAIL:ab@home.example\nX-ABRELATEDNAMES:Clemo Foss\nEND:VCARD\n";
    let tokens = fixture.tokenized(SESSION, &rows).await;
    let masked = fixture.tokenized(SESSION, &json!(card)).await;
    let second = json!(masked.as_str().unwrap().lines().nth(3).unwrap().strip_prefix("EMAIL:").unwrap());
    assert!(fixture.reverses(SESSION, &second).await);
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens[0]["email2"]).await);
    assert!(!fixture.reverses(SESSION, &second).await);
    assert!(fixture.reverses(SESSION, &tokens[1]["email"]).await);
}

#[tokio::test]
async fn her_number_in_an_entry_that_somebody_else_made_is_erased_with_her() {
    for key in ["author", "user", "by"] {
        let change = json!({ key: PIET, "field": "phone", "old": "+44 20 7946 0958" });
        assert_eq!(remains("history", &change, ["/old", &format!("/{key}")]).await, [false, true], "{key}");
    }
    let comment = json!({ "author": "Piet Haverkorn", "body": CARD });
    assert_eq!(remains("comments", &comment, ["/body"]).await, [false]);
}

#[tokio::test]
async fn somebody_whom_her_note_introduces_takes_none_of_her_values_along() {
    let fixture = Fixture::new().await;
    let note = format!("referred by Piet Haverkorn ({PIET})");
    let row = json!({ "name": "Ada Byron", "email": ADA, "dob": "1984-03-09", "notes": note });
    let tokens = fixture.tokenized(SESSION, &row).await;
    fixture.erase(PIET).await.unwrap();
    assert!(fixture.reverses(SESSION, &tokens["dob"]).await);
    fixture.erase(ADA).await.unwrap();
    assert!(!fixture.reverses(SESSION, &tokens["dob"]).await);
}

#[tokio::test]
async fn the_rest_of_an_order_with_two_parties_is_erased_with_either() {
    let roles = [
        ["customer", "seller"],
        ["buyer", "driver"],
        ["guest", "host"],
        ["tenant", "landlord"],
        ["student", "parent"],
        ["seller", "customer"],
    ];
    for [hers, his] in roles {
        let fixture = Fixture::new().await;
        let orders = json!([
            {
                hers: { "name": "Ada Byron", "email": ADA },
                his: { "name": "Piet Haverkorn", "email": PIET, "phone": "+44 20 7946 0958" },
                "billing_address": { "name": "Byron & Co", "street": "Ring 5" },
                "payment": { "card_number": CARD },
            },
            {
                hers: { "name": "Clemo Foss", "email": "clemo@example.org" },
                his: { "name": "Piet Haverkorn", "email": PIET },
                "billing_address": { "street": "Hof 2" },
            },
        ]);
        let tokens = fixture.tokenized(SESSION, &orders).await;
        fixture.erase(ADA).await.unwrap();
        assert!(!fixture.reverses(SESSION, &tokens[0]["billing_address"]["street"]).await, "{hers}");
        assert!(!fixture.reverses(SESSION, &tokens[0]["payment"]["card_number"]).await, "{hers}");
        assert!(fixture.reverses(SESSION, &tokens[0][his]["phone"]).await, "{hers}");
        assert!(fixture.reverses(SESSION, &tokens[1]["billing_address"]["street"]).await, "{hers}");
    }
}

#[tokio::test]
async fn each_item_of_a_flattened_list_is_erased_alone() {
    let fixture = Fixture::new().await;
    let flattened = json!({
        "users.0.name": "Sarah Polglase", "users.0.email": "fa@example.org", "users.0.dob": "1980-02-03",
        "users.1.name": "David Nankervis", "users.1.email": "fb@example.org", "users.1.dob": "1971-04-05",
    });
    let tokens = fixture.tokenized(SESSION, &flattened).await;
    fixture.erase("fa@example.org").await.unwrap();
    for (key, token) in tokens.as_object().unwrap() {
        assert_eq!(fixture.reverses(SESSION, token).await, key.starts_with("users.1"), "{key}");
    }
}
