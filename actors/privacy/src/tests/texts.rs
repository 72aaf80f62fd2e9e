//! In a text about several people, an erasure takes her values and leaves the others'.

use super::*;

const PEOPLE: [[&str; 4]; 3] = [
    ["Anneke Vandersloot", "av@example.org", "+44 20 7946 0001", "1983-04-17"],
    ["Bartosz Kwiatek", "bk@example.org", "+44 20 7946 1001", "1969-09-23"],
    ["Carmela Zappone", "cz@example.org", "+44 20 7946 2001", "1992-12-05"],
];

#[tokio::test]
async fn each_mail_ticket_card_and_line_of_a_log_is_its_own_persons() {
    let tokens = regex::Regex::new("<[A-Z_]+_[0-9a-f]{16}>").unwrap();
    for form in [
        "/mail/a.eml:\nFrom: NAME <MAIL>\nTo: support@shop.example\nSubject: order\n\nHi, my phone is PHONE.\n\nNAME\n\n\n---\n",
        "From: NAME <MAIL>\nTo: support@shop.example\nSubject: order\n\nHi, my phone is PHONE.\n\nBest regards,\nNAME\n\n",
        "From MAIL Mon Jan  4 10:00:00 2027\nFrom: NAME <MAIL>\nTo: support@shop.example\n\nHi Dana,\n\nmy phone is PHONE.\nDate of birth: DAY\n\n-- \nNAME\n\n",
        "/mail/a.eml:\nReturn-Path: <MAIL>\nFrom: NAME <MAIL>\nTo: support@shop.example\nSubject: order\nMessage-ID: <CAF3x9e@mail.example>\n\
         In-Reply-To: <abc1@shop.example>\nReferences: <abc0@mail.example> <abc1@shop.example>\n\nHello,\n\nNAME\nPHONE\n\n---\n",
        "From: NAME <MAIL>\nTo: support@shop.example\nSubject: order\nMessage-ID: <CAF3x9e@mail.example>\n\nCall PHONE.\n\nThanks,\nNAME\n\n",
        r#"{"description":"Call PHONE.\n\nKind regards\nNAME","from":{"address":"MAIL","name":"NAME"},"to":{"address":"support@shop.example"}} "#,
        r#"{"body":"Born DAY.\nThanks,\nNAME\nPHONE","via":{"from":{"address":"MAIL","name":"NAME"},"to":{"address":"support@shop.example"}}} "#,
        "From: NAME <MAIL>\nTo: support@shop.example\n\nMy number is PHONE. Please copy gwen@shop.example.\nDate of birth: DAY\n\n",
        "From: NAME <MAIL>\nTo: support@shop.example\n\nCall me on PHONE.\nCall me on PHONE. Copy gwen@shop.example.\n\n",
        "From: NAME <MAIL>\nTo: support@shop.example\n\nCall PHONE.\n\n<div>Call PHONE.</div><div>On Mon, 4 Jan 2027, Gwen Tregarthen \
         &lt;<a href=\"mailto:gwen@shop.example\">gwen@shop.example</a>&gt; wrote:</div>\n\n",
        "From: Gwen Tregarthen <gwen@shop.example>\nTo: NAME <MAIL>\n\nKind regards,\nGwen Tregarthen\n\n\
         On Mon, 4 Jan 2027 at 09:14, NAME <MAIL> wrote:\n> Call me on PHONE.\n\n",
        "Ticket 1\nRequester: NAME <MAIL>\nAssignee: Dana Fox <dana@shop.example>\n\nMy phone is PHONE.\n\n",
        "teacher_name,teacher_email,phone,dob,school_email\nNAME,MAIL,PHONE,DAY,office@school.example\n\n",
        "doctor_name,doctor_email,phone,dob\nNAME,MAIL,PHONE,DAY\n\n",
        "curl https://shop.example/users \\\n  -d dob=DAY \\\n  -d email=MAIL \\\n  -d 'phone=PHONE'\n",
        "2027-01-04 10:00:00 INFO signup email=MAIL\n    full_name=NAME\n    phone=PHONE\n",
        "User user = User.builder().email(\"MAIL\").phone(\"PHONE\").build();\n",
        "NAME <MAIL>, PHONE, born DAY\n",
        "INFO email=MAIL body={\"dob\":\"DAY\"}\n",
        "level=info payload=\"{\\\"phone\\\":\\\"PHONE\\\"}\" email=\"MAIL\"\n",
        "<h2>NAME</h2>\n<p>Date of birth: DAY</p>\n<h3>Contact</h3>\n<p>Email: MAIL</p>\n",
        "<div><h2>NAME</h2>\n<dl><dt>Date of birth</dt><dd>DAY</dd></dl>\n<h3>Contact</h3><dl><dt>Email</dt><dd>MAIL</dd></dl></div>\n",
    ] {
        let filled = |[name, mail, phone, day]: [&str; 4]| {
            form.replace("NAME", name).replace("MAIL", mail).replace("PHONE", phone).replace("DAY", day)
        };
        let fixture = Fixture::new().await;
        let seen = fixture.tokenized(SESSION, &json!({ "text": PEOPLE.map(filled).concat() })).await;
        let seen = seen["text"].as_str().unwrap();
        assert!(PEOPLE.as_flattened().iter().all(|value| !seen.contains(value)), "{seen}");

        fixture.erase(PEOPLE[1][1]).await.unwrap();
        let mut left = String::new();
        for token in tokens.find_iter(seen) {
            let restored = fixture.restored(SESSION, json!(token.as_str()).to_string().as_bytes()).await;
            left.extend(restored.ok().map(|value| value.to_string()));
        }
        for (index, person) in PEOPLE.into_iter().enumerate() {
            for value in person.into_iter().filter(|value| filled(person).contains(value)) {
                assert_eq!(left.contains(value), index != 1, "{value} in {form}");
            }
        }
    }
}

#[tokio::test]
async fn the_only_name_in_her_order_is_left_for_her_review() {
    let delivery = json!({ "name": "Kerensa Vosper", "street": "9 Dock Road", "phone": "+44 7700 900773" });
    let table = "email,shipping_name,shipping_address,shipping_phone\nkv@example.org,Kerensa Vosper,9 Dock Road,+44 7700 900773\n";
    for order in [json!([{ "buyer_email": "kv@example.org", "ship_to": delivery }]), json!({ "text": table })]
    {
        let fixture = Fixture::new().await;
        fixture.tokenized(SESSION, &order).await;
        let subject = fixture.subject("kv@example.org").await;
        let found =
            fixture.store.run(move |tx| Box::pin(tokens_of(tx, TENANT, SESSION, subject, None))).await;
        let mut doubtful = Vec::from_iter(found.unwrap().doubtful.into_iter().map(|one| one.value));
        doubtful.sort();
        assert_eq!(doubtful, ["+44 7700 900773", "9 Dock Road", "Kerensa Vosper"], "{order}");
    }
}
