//! What an office keeps in its forms, rotas, ledgers and chats.

use crate::{details::after, marked::check_texts};

#[test]
fn a_question_may_say_what_its_answer_is_for() {
    check_texts(&[
        "Name,Best number to reach you on,Which address should we send it to?\n«PERSON Wenna Polglase»,«PHONE_NUMBER 7700900111»,«LOCATION Rose Cottage Truro»\n",
        "Item,Number to send\nLamp,7700900111\n",
    ]);
}

#[test]
fn people_may_head_the_columns() {
    check_texts(&[
        "Month,«PERSON John Smith»,«PERSON Mary Jones»,«PERSON Wenna Polglase»,Grand Total\nJan,3,4,5,12\n",
        "Month,Unit Price,Order Date\nJan,3,4\n",
    ]);
}

#[test]
fn a_messengers_speakers_need_no_common_name() {
    check_texts(&[
        "1/2/24, 09:14 - «PERSON Wenna Polglase»: hi\n1/2/24, 09:15 - «PERSON Denzil Roskilly»: yes\n",
        "[01.02.24, 09:14:03] Payment Service: up\n[01.02.24, 09:15:03] Payment Service: down\n",
    ]);
}

#[test]
fn ledgers_carriers_and_jobs_are_no_people() {
    check_texts(&[
        "account_number,name\n«US_BANK_NUMBER 1010»,Petty Cash\n«US_BANK_NUMBER 2100»,Opening Float\n",
        "account_number,name\n«US_BANK_NUMBER 1010»,«PERSON John Smith»\n«US_BANK_NUMBER 2100»,«PERSON Wenna Polglase»\n",
        "{\"shipping_lines\": [{\"name\": \"Royal Post\", \"phone\": null}]}",
        "name,email\nNightly Backup,«EMAIL_ADDRESS ops@x.example»\n",
    ]);
}

#[test]
fn a_hidden_number_is_found_without_its_zero() {
    assert_eq!(after("last_name,phone\nPolglase,07700900111\n")("id 7700900111"), "id [PHONE_NUMBER]");
}

#[test]
fn a_short_name_is_found_in_lower_case_where_it_is_no_word() {
    let later = after("first_name,last_name\nLeonie,Köhler\nWenna,Baker\n");
    assert_eq!(
        later("hi leonie, see fix/köhler-refund and @wenna; the baker said"),
        "hi [PERSON], see fix/[PERSON]-refund and @[PERSON]; the baker said"
    );
}
