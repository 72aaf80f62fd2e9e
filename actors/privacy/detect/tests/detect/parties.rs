//! Tenants, landlords and other parties, alone and in couples.

use crate::{details::after, marked::check_texts};

#[test]
fn a_column_of_parties_is_masked_as_a_whole() {
    for cell in [
        "Anna Wood & Tom Green",
        "Mr & Mrs Patel",
        "Mr Ian Bell and Miss Jo King",
        "Wood, A & B",
        "Eve Ford/Fred Gale",
        "Una Ford\nFritz Gale",
        "Tom Green + 2 others",
        "Ben Hall - leaving 31/1",
        "李伟",
    ] {
        for heading in ["Tenant", "Landlord", "Tenant Name", "Tenant(s)"] {
            let others = "«PERSON Sarah Jones»,950\nAcme Holdings Ltd,800";
            check_texts(&[&format!(
                "{heading},Rent\n«PERSON David Smith»,700\n{others}\n\"«PERSON {cell}»\",900\n"
            )]);
        }
    }
}

#[test]
fn one_party_needs_no_identifier() {
    check_texts(&[
        "Name of tenant: «PERSON Sarah Jones»\n",
        "Tenant: «PERSON Mr David Smith»\nRent: 950\n",
        "[{'tenant_name': '«PERSON Sarah Jones»', 'owed': 950}]",
        "Landlord: «PERSON Anna Wood & Tom Green»\n",
        "Tenants: «PERSON Anna Wood and Tom Green»\nLandlords: «PERSON Mr & Mrs Patel»\n",
        "tenant: Acme Europe\ntenant_name: Contoso Retail\n",
    ]);
}

#[test]
fn the_names_of_a_couple_stay_hidden() {
    let later =
        after("Name,Email\nJoy and Ray Nankervis,a@example.org\nAnn Bolitho c/o Jo Rosevear,b@example.org\n");
    assert_eq!(later("Mrs Nankervis paid Rosevear."), "Mrs [PERSON] paid [PERSON].");
}

#[test]
fn a_label_may_be_singular_and_plural() {
    check_texts(&[
        "Landlord(s): «PERSON John Patel»\n",
        "Forename(s): «PERSON Anna Mary»\nPrevious address(es): «LOCATION Trevean, St Agnes»\n",
        "Password(s): «PASSWORD Lemon2026!»\n",
        "Name(s) of tenant(s): «PERSON Sarah Jones»\n",
        "def last_name(s): return s.split()[-1]\n",
    ]);
}

#[test]
fn a_party_has_an_address_and_an_account() {
    check_texts(&[
        "Tenant,Property,Arrears\n«PERSON Sarah Jones»,\"«LOCATION 12 Lemon Street, Truro TR1 2LS»\",950\n",
        "Landlord,A/C,Bank details\n«PERSON John Patel»,«US_BANK_NUMBER 43218765»,«US_BANK_NUMBER 20-45-77 43218766»\n",
        "Account Name,Sort Code,Account,Amount\n«PERSON John Patel»,20-45-77,«US_BANK_NUMBER 43218765»,855.00\n",
    ]);
}

#[test]
fn a_word_for_no_address_is_not_hidden_later() {
    let later = after("Email,Forwarding address,Time at address\na@example.org,Not given,3 years\n");
    assert_eq!(later("Notice was not given in 3 years."), "Notice was not given in 3 years.");
}
