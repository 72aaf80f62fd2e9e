//! Mail from customers: its headers' ids and its signatures.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

#[test]
fn the_id_of_a_mail_is_no_address() {
    check_texts(&[
        "From: «EMAIL_ADDRESS els7@example.org»\nMessage-ID: <CAF3x9f=Qa+z@mail.example.com>\nIn-Reply-To: <abc1@example.org>\n",
        "References: <abc0@mail.example.com>\r\n <abc1@example.org>,<abc2@example.org>\r\nTo: <«EMAIL_ADDRESS els7@example.org»>\r\n",
        "[{'message_id': '<abc1@example.org>', 'sender': '<«EMAIL_ADDRESS els7@example.org»>'}]",
        "Message-Id: <20270104120000.812-1-«EMAIL_ADDRESS els@example.org»>",
        "Message-Id: <1546300800-812-1-git-send-email-«EMAIL_ADDRESS els7@example.org»>",
        "References: «PERSON Els Noorda» <«EMAIL_ADDRESS els7@example.org»>",
        "References: <«EMAIL_ADDRESS els@example.org»>",
        "References: «EMAIL_ADDRESS els7@example.org»",
    ]);
    let mail = r#"{"internetMessageId":"<a1@example.org>","in_reply_to":"<a0@example.org>","references":"<a2@example.org> <a3@example.org>",
        "headers":[{"name":"Message-ID","value":"<a1@example.org>"},{"name":"In-Reply-To","value":"<a0@example.org>"},
        {"name":"References","value":"<a2@example.org> <a3@example.org>"},
        {"name":"To","value":"<els7@example.org>"}]}"#;
    let found = Detector::builtin().scan(mail.as_bytes(), &Hints::default()).unwrap();
    assert_eq!(Vec::from_iter(found.iter().map(|one| one.value.as_str())), ["els7@example.org"]);
}

#[test]
fn a_name_follows_an_informal_closing() {
    check_texts(&[
        "Hi,\nI cannot log in.\n\nThanks,\n«PERSON Sarah Oldenkamp»\n",
        "I cannot log in.\n\nMany thanks!\n«PERSON Wystan Kell»\n",
        "I cannot log in.\n\nCheers,\n«PERSON Sarah»\n",
        "I cannot log in.\nBest, «PERSON Wystan Kell»\n",
        "id,body\n1,\"I cannot log in.\nThanks,\n«PERSON Wystan Kell»\"\n",
        "[{'body': 'I cannot log in.\\n\\nThanks,\\n«PERSON Wystan Kell»'}]",
        "It works again.\n\nThanks,\nCustomer Support\n",
        "Thanks, That Helps\n",
        "Thanks\n\nOn Mon, 4 Jan 2027 at 09:14, «PERSON Ann Trew» <«EMAIL_ADDRESS at7@example.org»> wrote:\n",
        "Thanks\n\nBest Regards\n",
        "Thanks\n\nSent from my iPhone\n",
    ]);
}

#[test]
fn a_sender_is_masked_as_mail_programs_write_her() {
    check_texts(&[
        "«PERSON Sarah Jones» &lt;<a href=\"mailto:«EMAIL_ADDRESS sj7@example.org»\">«EMAIL_ADDRESS sj7@example.org»</a>&gt; wrote:<br>",
        "From: «PERSON Sarah Jones» «EMAIL_ADDRESS sj7@example.org»\nSubject: help\n",
        "Return-Path: <«EMAIL_ADDRESS bounce-ann.trew=example.org@em.example.net»>\n",
    ]);
}

#[test]
fn a_street_of_any_name_stands_between_a_name_and_a_town() {
    check_texts(&[
        "Kind regards\n«PERSON Floor Hoekstra»\n«LOCATION Am Markt 3»\n«LOCATION 28195 Bremen»\n",
        "Kind regards\n«PERSON Floor Hoekstra»\n«LOCATION 7 The Green»\n«LOCATION Truro TR1 2QS»\n",
        "Kind regards\n«PERSON Floor Hoekstra»\n«LOCATION Damrak 7»\n«LOCATION 2012 LG Haarlem»\n",
        "Zephyr Quartz\nVersion 2\n2024 March\n",
    ]);
}
