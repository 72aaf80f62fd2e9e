//! Labels, messages and calls, which are written as names and passwords are.

use aesp_detect::{Detector, Hints, with_covered};

use crate::{details::after, marked::check_texts};

#[test]
fn common_words_are_no_name() {
    check_texts(&[
        "import x\nif self.get(\"emp_created_by\") == \"Naming Series\":\n    self.set_naming_series()\n",
        "#!/bin/sh\necho \"$user: Permission Denied\"\n",
        "{\"customer\": \"Read Only\", \"owner\": \"Full Access\"}",
        "Present\nAbsent\nHalf Day\nWork From Home\n",
        "export const employees = createResource({\n  onError() { router.push({ name: \"Login\" }) },\n})\n",
        "<table>\n<tr><td>Employee</td><td>{{employee_name}}</td></tr>\n<tr><td>From Date</td><td>{{from_date}}</td></tr>\n<tr><td>To Date</td><td>{{to_date}}</td></tr>\n</table>",
        "{\"customer\": \"«PERSON Rose Home»\", \"owner\": \"«PERSON Mark Young»\"}",
    ]);
}

#[test]
fn common_words_under_a_certain_key_are_not_sought_elsewhere() {
    let later = after("id,full_name\n1,Leave Type\n2,Xaver Denied\n");
    assert_eq!(
        later("def get(leave_type): print('Access Denied')"),
        "def get(leave_type): print('Access Denied')"
    );
    assert_eq!(later("ask Xaver Denied"), "ask [PERSON]");
}

#[test]
fn a_script_in_a_page_is_source_code() {
    check_texts(&[
        "<template>\n</template>\n<script setup>\nconst resetPassword = reactive({\n\tshow: false,\n})\nconst token = stored\n</script>\n",
        "<html><script>\nvar all = [{last_name: \"«PERSON Oberhuber»\"}];\nvar password = \"«PASSWORD hunter2xyz»\";\n</script>\n<table><tr><th>Last name</th></tr><tr><td>«PERSON Okonkwo»</td></tr></table>",
        "<p>\n<%= link_to edit_path,\n  :accesskey => accesskey(:edit),\n  :class => 'icon' %>\n</p>\n",
    ]);
}

#[test]
fn a_password_follows_a_command_amid_a_log() {
    check_texts(&[
        "12:00:00 running: aws configure set aws_secret_access_key «PASSWORD wJalrXUtnFEMIK7MDENGbPxRfiCYzK8sPq2LmX9v»\n",
        "USER marit\n331 Please specify the password.\nPASS «PASSWORD Zk8sPq2LmX»\n230 Login successful.\n",
        "PASS test_login2\nPASS test_logout\n",
    ]);
}

#[test]
fn any_reference_may_quote_a_value() {
    check_texts(&["last_name: &#x22;«PERSON Okonkwo»&#x22;\n"]);
}

#[test]
fn a_name_counts_beside_nested_identifiers() {
    check_texts(&[
        "{\"name\":\"«PERSON Xolani Okonkwo»\",\"identifiers\":{\"ssn\":\"«US_SSN 536-22-1847»\"}}",
    ]);
}

#[test]
fn the_words_of_a_firm_are_not_sought_alone() {
    let later = after("order_id,ship_name\n1,Great Lakes Food Market\n3,Old World Delicatessen\n");
    assert_eq!(later("Great Lakes sales of Old World wine rose"), "Great Lakes sales of Old World wine rose");
}

#[test]
fn a_line_of_a_changelog_is_no_password() {
    check_texts(&["- Fix password: reset link expired too early\n- Phone: allow 00 prefix\n"]);
}

#[test]
fn a_house_with_an_article_is_no_sentence() {
    check_texts(&[
        "<table><tr><td>Born</td><td>«DATE_OF_BIRTH 3 Feb 1980»</td></tr><tr><td>Address</td><td>«LOCATION Chy an Mor»<br>«LOCATION Mousehole»</td></tr></table>",
    ]);
}

#[test]
fn a_login_with_an_initial_is_masked_with_its_name() {
    check_texts(&[
        "first_name,last_name,username,home\n«PERSON Jago»,«PERSON Nankivell»,«PERSON jnankivell»,/home/«PERSON jnankivell»\n",
    ]);
}

#[test]
fn a_hidden_surname_stays_hidden_beside_an_initial() {
    let later = after("id,last_name\n1,Nankivell\n2,Eason\n3,Trewin\n");
    assert_eq!(later("user jnankivell logged in"), "user j[PERSON] logged in");
    assert_eq!(later("/home/trewina/.profile"), "/home/[PERSON]a/.profile");
    assert_eq!(later("reason: it is the wet season"), "reason: it is the wet season");
}

#[test]
fn a_column_of_names_may_have_some_in_lower_case() {
    check_texts(&[
        "Child's name,Child's date of birth\n«PERSON Jago»,«DATE_OF_BIRTH 3/4/2019»\n«PERSON tjark»,«DATE_OF_BIRTH 4/5/2018»\nunknown,«DATE_OF_BIRTH 5/6/2017»\n«PERSON Kerensa»,«DATE_OF_BIRTH 5/6/2016»\n",
        "branch name,email\nmain,«EMAIL_ADDRESS a@corp.de»\nHotfix,«EMAIL_ADDRESS b@corp.de»\n",
    ]);
}

#[test]
fn a_number_has_the_types_of_both_its_key_and_its_form() {
    let types = |json: &str| {
        let findings = Detector::builtin().scan(json.as_bytes(), &Hints::default()).unwrap();
        Vec::from_iter(with_covered(&findings).map(|finding| finding.data_type.name.clone()))
    };
    assert_eq!(types(r#"{"tax_id":"536-90-4398"}"#), ["TAX_ID", "US_SSN"]);
    assert_eq!(types(r#"{"ssn":"999-76-6866"}"#), ["US_ITIN", "US_SSN"]);
}

#[test]
fn a_spreadsheet_writes_an_expiry_with_its_months_name() {
    check_texts(&["card_number,expiry\n«CREDIT_CARD 4111111111111111»,«CARD_EXPIRY Dec-29»\n"]);
}

#[test]
fn children_may_have_only_their_given_names() {
    check_texts(&[
        "{\"email\":\"«EMAIL_ADDRESS tq@example.org»\",\"children\":[\"«PERSON Emma»\",\"«PERSON Oliver»\"]}",
        "E-mail Address,Children\n«EMAIL_ADDRESS tq@example.org»,«PERSON Emma»\n",
    ]);
}

#[test]
fn the_place_of_a_secret_is_no_password() {
    check_texts(&[
        "DATABASE_PASSWORD=/run/secrets/db-password\n",
        "test: ['CMD-SHELL', 'mysqladmin ping --password=\"$$(cat /run/secrets/db-password)\" --silent']\n",
    ]);
}

#[test]
fn a_variable_for_a_password_may_have_a_plain_word() {
    check_texts(&[
        "PIHOLE_PW=«PASSWORD changeit»\nWIFI_PASS=«PASSWORD 48151623»\nLINT_PASS=true\nMUST_PASS=disabled\n",
    ]);
}

#[test]
fn a_plus_joins_a_hidden_name_and_brackets_hold_a_hidden_postcode() {
    let later = after("first_name,last_name,street,zip\nTamsin,Brown,1 Infinite Loop,95014\n");
    assert_eq!(later("GET /search?q=Tamsin+Brown"), "GET /search?q=[PERSON]+[PERSON]");
    assert_eq!(later("Left at 1 Infinite Loop (95014)."), "Left at [LOCATION] ([LOCATION]).");
}

#[test]
fn a_label_may_combine_fields_or_genders() {
    check_texts(&[
        "City, State, Zip: «LOCATION Dayton, OH 45402»",
        "Email,City/State/Zip\n«EMAIL_ADDRESS a1@x.example»,\"«LOCATION Dayton, OH 45402»\"\n",
        "Geburtsdatum/-ort: «DATE_OF_BIRTH 04.03.1977», Emden",
        "Né(e) le : «DATE_OF_BIRTH 04/03/1977»",
    ]);
}

#[test]
fn a_label_before_a_dash_may_be_bold_in_either_way() {
    check_texts(&["- __DOB__ – «DATE_OF_BIRTH 2 April 1980»\n- __Last name__ – «PERSON Vrabec»\n"]);
}

#[test]
fn the_variants_of_a_key_count_as_it_does() {
    check_texts(&[
        "Kontoinhaberin: «PERSON Nesrin Öztürk»\nAnsprechpartnerin: «PERSON Ute Brandvold»\n",
        "Mum,Dad,Phone\n«PERSON Sarah»,«PERSON David»,«PHONE_NUMBER 07700 900111»\n",
        "氏名,〒\n«PERSON 中川 凛»,«LOCATION 150-0001»\n",
        r#"{"typ":"http://schemas.xmlsoap.org/ws/2005/05/identity/claims/surname","val":"«PERSON Ekholm»"}"#,
    ]);
}

#[test]
fn a_field_keeps_its_type_before_its_owner_or_an_adjective() {
    for heading in [
        "Surname of child",
        "Nom de l'élève",
        "Nachname Kind",
        "Apellidos del alumno",
        "Last name - Guest",
        "Last name (partner)",
        "last_name_of_parent",
    ] {
        check_texts(&[&format!("id;{heading}\n1;«PERSON Angove»\n")]);
    }
    for heading in ["Mot de passe provisoire", "Passwort neu", "Contraseña temporal"] {
        check_texts(&[&format!("id;{heading}\n1;«PASSWORD Gravel-pony7»\n")]);
    }
}

#[test]
fn a_national_number_of_another_form_counts_in_a_persons_record() {
    check_texts(&[
        "apellidos;DNI\n«PERSON Quispe»;«ES_NIF 45871236»\n",
        "full_name,cpf\n«PERSON Joana Pires»,«BR_CPF 1234567890»\n",
        "hour,dni\n12,45871236\n",
    ]);
}
