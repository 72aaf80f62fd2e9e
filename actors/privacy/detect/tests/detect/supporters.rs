//! The forms, mails and bank details of a charity's supporters.

use crate::marked::check_texts;

#[test]
fn an_address_in_a_cell_has_all_its_lines() {
    check_texts(&[
        r"[{'body': 'Name: «PERSON Kerensa Tregear»\nAddress: «LOCATION Rose Cottage»\n«LOCATION 14 Mill Lane»\n«LOCATION TR2 5RW»'}]",
        "id,notes,plan\n1,\"Address: «LOCATION 14 Mill Lane»\n«LOCATION Tregony»\n«LOCATION TR2 5RW»\",Gold\n2,x,Free\n",
    ]);
}

#[test]
fn a_house_may_have_a_name() {
    check_texts(&[
        "My new address is «LOCATION Rose Cottage, Mill Lane, Truro TR1 2AB». Thanks",
        "Kind regards,\n«PERSON Susan Clarke»\n«LOCATION Rose Cottage, Mill Lane, Truro TR1 2AB»\n",
        "Address: «LOCATION Rose Cottage»\n«LOCATION Mill Lane»\n«LOCATION Truro»\nPostcode: «LOCATION TR1 2AB»\n",
        "Email,Add1,Add2\n«EMAIL_ADDRESS a@example.org»,«LOCATION Rose Cottage»,«LOCATION Mill Lane»\n",
    ]);
}

#[test]
fn a_mail_has_labels_in_stars_and_its_export_has_colons() {
    check_texts(&[
        "*Name*\n«PERSON Susan Clarke»\n\n*Email*\n«EMAIL_ADDRESS sc99@example.org»\n",
        "Subject,From: (Name),From: (Address),To: (Name)\nGift,«PERSON Susan Clarke»,«EMAIL_ADDRESS sc99@example.org»,«PERSON Wystan Kell»\n",
    ]);
}

#[test]
fn a_name_may_have_only_an_initial_or_only_a_given_name() {
    check_texts(&[
        "Account name,Sort code\n«PERSON M Penhaligon»,20-45-77\n«PERSON MRS S CLARKE»,40-11-62\n",
        "Account name: «PERSON M Penhaligon»\nSort code: 20-45-77\n",
        "Volunteer,Mobile\n«PERSON Dave»,«PHONE_NUMBER 07700 900556»\n",
        "Option name,Price\nA Plus,5\n",
    ]);
}
