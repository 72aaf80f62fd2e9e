//! Names that only their place gives away, and capitalised words in such places that are none.

use crate::marked::{check_marked, check_texts, mask};

#[test]
fn a_letter_has_names_in_its_greeting_and_below_its_closing() {
    check_texts(&[
        "Dear Ms «PERSON Vosper»,\n\nthank you.\n\nKind regards,\n«PERSON Jowan Polglase»\nCustomer Care\n",
        "Dear Hiring Committee,\n\nthank you.\n\nKind regards,\nCustomer Care\n",
    ]);
}

#[test]
fn a_list_is_of_people_by_its_heading_or_its_given_names() {
    check_texts(&[
        "## Attendees\n\n- «PERSON Tamsyn Vosper»\n- «PERSON Jowan Polglase» (minutes)\n\n## Agenda\n- Budget Review\n",
        "Winners\n1. «PERSON Anna Vosper»\n2. «PERSON Jowan Uren»\n3. «PERSON Peter Trew»\n",
        "«PERSON Sarah Miller»\n«PERSON Oduya Marangwe»\n«PERSON Peter Trew»\n",
        "Books\n* Peter Pan\n* Bleak House\n",
    ]);
}

#[test]
fn a_rare_name_is_found_as_the_key_of_its_record() {
    check_texts(&[
        "«PERSON Tamsyn Vosper»:\n  email: «EMAIL_ADDRESS x7@post.example»\n  dob: «DATE_OF_BIRTH 1981-02-03»\n",
        "[«PERSON Tamsyn Vosper»]\nemail = «EMAIL_ADDRESS tv@post.example»\n",
        "Personal Details:\n  email: «EMAIL_ADDRESS x7@post.example»\n  dob: «DATE_OF_BIRTH 1981-02-03»\n",
    ]);
    check_marked(
        &[r#"{"«PERSON Tamsyn Vosper»":{"Work Email":"«EMAIL_ADDRESS tvosper@post.example»"}}"#],
        mask,
    );
}

#[test]
fn titles_and_roles_show_people_and_a_supplier_shows_goods() {
    check_texts(&[
        "name,amount\n«PERSON Mrs Tamsyn Vosper»,1\n«PERSON Jowan Polglase»,2\n",
        "id,title,handled_by\n1,Broken Link,«PERSON Tamsyn Vosper»\n",
        "name,price,supplier_email\nWalnut Bowl,12,«EMAIL_ADDRESS a@a.example»\nCopper Kettle,30,«EMAIL_ADDRESS b@b.example»\n",
        "const classes = { password: \"mt-2\" };\nexport default classes;\n",
    ]);
}

#[test]
fn an_electronic_invoice_has_its_buyers_name_and_postcode() {
    check_texts(&[
        "<cac:AccountingCustomerParty><cac:Party><cac:PartyName><cbc:Name>«PERSON Oduya Brandvold»</cbc:Name></cac:PartyName></cac:Party></cac:AccountingCustomerParty>",
        "<ram:BuyerTradeParty><ram:Name>«PERSON Oduya Brandvold»</ram:Name><ram:PostcodeCode>«LOCATION 34117»</ram:PostcodeCode></ram:BuyerTradeParty>",
    ]);
}

#[test]
fn a_caller_is_a_name_or_a_number() {
    check_texts(&[
        "The caller: «PERSON Wenna Polglase» asked for a refund.",
        "caller: «PHONE_NUMBER 07700900444»",
    ]);
}

#[test]
fn those_present_are_found_in_one_line() {
    check_texts(&[
        "# Minutes\n**Present:** «PERSON Yolo Fenwick», «PERSON Ngozi Quist» (chair) and «PERSON Zuzu Trew»\nAbsent: none\n",
        "# Tools\npresent: true\nabsent: Visual Studio Code is missing\n",
    ]);
}

#[test]
fn a_signature_may_have_its_street_and_town_in_one_line() {
    check_texts(&[
        "Viele Grüße\n«PERSON Anke Vosskamp»\n«LOCATION Am Deich 3, 26721 Emden»\n",
        "Viele Grüße\n«PERSON Anke Vosskamp»\nVertrieb · «LOCATION Hauptstraße 3 · 26721 Emden» · www.example.org\n",
        "Cordialement,\n«PERSON Soizic Kerbrat»\n«LOCATION 12 rue de Siam - 29200 Brest»\n",
    ]);
}

#[test]
fn links_to_addresses_are_a_list_of_people() {
    check_texts(&[
        "- [«PERSON Wendeline Quast»](mailto:«EMAIL_ADDRESS w1@post.de»)\n- [«PERSON Sarah Jones»](mailto:«EMAIL_ADDRESS w2@post.de»)\n",
        "<li><a href=\"mailto:«EMAIL_ADDRESS w1@post.de»\">«PERSON Wendeline Quast»</a></li><li><a href=\"mailto:«EMAIL_ADDRESS w2@post.de»\">«PERSON Sarah Jones»</a></li><li><a href=\"mailto:«EMAIL_ADDRESS w3@post.de»\">Send Feedback</a></li>",
    ]);
}

#[test]
fn a_labels_list_of_names_goes_on_after_semicolons_and_bars() {
    check_texts(&[
        "Customers: «PERSON Ann Trewin»; «PERSON Bob Quist»; «PERSON Wendeline Quast».",
        "Patients: «PERSON Ann Trewin» | «PERSON Bob Quist»\nTotal: 2",
        "Customer: «PERSON Ann Trewin»; Acme Works",
    ]);
}

#[test]
fn an_address_may_follow_a_phone_number_or_a_mail_address() {
    check_texts(&[
        "Kind regards\n«PERSON Sarah Carlyon»\n«PHONE_NUMBER +44 7700 900322»\n«LOCATION 14 Quarry Road»\n«LOCATION Bude EX23 8BB»",
        "«PERSON Sarah Carlyon»\nHead of Sales\nPhone: «PHONE_NUMBER (415) 555-0132»\nEmail: «EMAIL_ADDRESS sc@x.com»\n«LOCATION 1600 Oak Avenue»\n«LOCATION Springfield, IL 62704»",
        "Kind regards\n«PERSON Sarah Penhale»\n«PHONE_NUMBER 07700 900321»\n«LOCATION 12 Quarry Road»\n«LOCATION EX1 1AA»",
        "1. «PERSON Sarah Oldenkamp» - «EMAIL_ADDRESS s@example.org» - «LOCATION 12 Larch Road, Exeter EX1 1AA»\n",
        "«PERSON Sarah Oldenkamp», «PHONE_NUMBER 020 7946 0958», «LOCATION 1600 Oak Avenue, Springfield, IL 62704»",
        "Ask «PERSON Sarah Oldenkamp», «EMAIL_ADDRESS s7@x.de», who lives at «LOCATION 1600 Oak Avenue, Springfield, IL 62704» now",
        "Write to «EMAIL_ADDRESS info@example.org» - 12 Larch Road, Exeter EX1 1AA",
    ]);
}

#[test]
fn a_whole_address_near_a_person_is_hers() {
    check_texts(&[
        "«PERSON Sarah Jones» <«EMAIL_ADDRESS sj@x.de»>\n«LOCATION 4 Mill Lane»\n«LOCATION Leeds LS1 4AB»",
        "«PERSON Sarah Jones» | Head of Sales\n«EMAIL_ADDRESS s7@x.de» | «PHONE_NUMBER 020 7946 0958»\n«LOCATION 4 Mill Lane, Leeds LS1 4AB»",
        "«PERSON Sarah Jones»\nM: «PHONE_NUMBER 07700 900321» | E: «EMAIL_ADDRESS s7@x.de»\nA: «LOCATION 4 Mill Lane, Leeds LS1 4AB»",
        "Delivery attempted at «LOCATION 12/34 George Street, Sydney NSW 2000» for «EMAIL_ADDRESS sj@x.de»",
        "«PERSON Sarah Jones» - «LOCATION 4 Mill Lane, Leeds LS1 4AB»\n«PERSON Anna Müller», «LOCATION Lindenallee 14, 50668 Köln»\n",
        "Written by «EMAIL_ADDRESS sj@x.de».\n\nIf not, write to the Foundation, 51 Franklin Street, Fifth Floor, Boston, MA 02110-1301.\n",
        "Visit us at 4 Mill Lane, Leeds LS1 4AB\nor write to «EMAIL_ADDRESS info@x.de».\n",
    ]);
}
