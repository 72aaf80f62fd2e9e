//! A name of one word is sought elsewhere if the other half of the name stands beside it.

use crate::{details::after, marked::check_texts};

#[test]
fn a_surname_under_a_weak_key_is_sought_beside_a_first_name() {
    check_texts(&[
        "Nom,Prénom,Email,Note\n«PERSON Leroux»,«PERSON Maëlle»,«EMAIL_ADDRESS d@example.org»,«PERSON Leroux» est malade\n",
        "First,Last,Email,Note\n«PERSON Maëlle»,«PERSON Leroux»,«EMAIL_ADDRESS d@example.org»,«PERSON Leroux» is ill\n",
        "name,email,note\n«PERSON Zapier»,«EMAIL_ADDRESS d@example.org»,Zapier is down\n",
    ]);
}

#[test]
fn so_is_one_in_rows_without_a_header() {
    check_texts(&[
        "4,«PERSON Anne»,«PERSON Dodsworth»,«EMAIL_ADDRESS a@example.org»,«PERSON Dodsworth» is ill\n\
         5,«PERSON John»,«PERSON Okonkwo»,«EMAIL_ADDRESS b@example.org»,\n",
    ]);
}

#[test]
fn a_row_with_a_note_has_the_columns_of_those_without() {
    let later = after("id,first_name,last_name,email,notes\n1,Nancy,Davolio,n@example.org,\n");
    assert_eq!(
        later("4,Anne,Dodsworth,a@example.org,on leave"),
        "4,[PERSON],[PERSON],[EMAIL_ADDRESS],on leave"
    );
}

#[test]
fn a_passphrase_in_a_line_of_its_own_is_remembered() {
    let later = after("password: unwired-gravy-outmost-decal");
    assert_eq!(later("tried unwired-gravy-outmost-decal twice"), "tried [PASSWORD] twice");
}

#[test]
fn a_surname_is_found_with_its_particles_joined() {
    let later = after(r#"[{"last_name": "van der Berg"}, {"full_name": "Juan de la Cruz"}]"#);
    assert_eq!(later("/home/vanderberg, Mr Vanderberg, DeLaCruz"), "/home/[PERSON], Mr [PERSON], [PERSON]");
    assert_eq!(later("user: jdelacruz"), "user: j[PERSON]");
}

#[test]
fn the_halves_in_an_insert_are_remembered_and_spell_a_login() {
    let later = after("INSERT INTO t VALUES (1,'Adam','Fripp','afripp@example.org');");
    assert_eq!(later("Call Fripp about it."), "Call [PERSON] about it.");
    check_texts(&[
        "INSERT INTO t VALUES (1,'«PERSON Adam»','«PERSON Fripp»','«PERSON AFRIPP»','«EMAIL_ADDRESS adam.fripp@example.org»');",
        r#"{"full_name": "«PERSON David Lee Austin»", "User": "«PERSON daustin»"}"#,
    ]);
}

#[test]
fn one_common_given_name_shows_the_columns_first_and_last_to_have_names() {
    check_texts(&[
        "First,Last,Dept\n«PERSON Osric»,«PERSON Bellweather»,Ops\n«PERSON Sarah»,«PERSON Trubshaw»,HR\n«PERSON Marnie»,«PERSON Eastaugh»,HR\n",
        "Route,First,Last\n7,Truro,Redruth\n9,Penzance,Falmouth\n",
    ]);
}

#[test]
fn a_login_is_found_beside_a_name_that_begins_with_its_surname() {
    check_texts(&[
        "full_name,login\n\"«PERSON Smith, John»\",«PERSON jsmith»\n\"«PERSON Oltmanns, Wiebke»\",«PERSON wiebkeoltmanns»\n",
    ]);
}
