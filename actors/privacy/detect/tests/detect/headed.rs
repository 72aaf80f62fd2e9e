//! Values below a label on its own, and the lines of an address in HTML.

use crate::marked::check_texts;

#[test]
fn a_label_on_its_own_is_the_key_of_the_line_below() {
    check_texts(&[
        "# Form\n\n### Last name\n\n«PERSON Smith»\n\n### Date of birth\n\n«DATE_OF_BIRTH 1970-01-05»\n",
        "Last name:\n\n«PERSON Smith»\n\nDate of birth:\n\n«DATE_OF_BIRTH 1970-01-05»\n",
        "<h3>Last name</h3><p>«PERSON Smith»</p><h3>Date of birth</h3><p>«DATE_OF_BIRTH 1970-01-05»</p>",
        "# Manual\n\n## Password\n\nChoose a long one.\n\n## Last name\n\nOptional in most forms\n\nSee below.\n",
        "# Manual\n\n## Name\n\nShop Tools\n\n## Address\n\nThe host to bind\nby default, all\n",
    ]);
}

#[test]
fn an_address_block_counts_below_any_heading() {
    let lines = ["«PERSON John Smith»", "«LOCATION 12 Oak Street»", "«LOCATION Springfield, IL 62704»"];
    for heading in ["## Shipping address\n\n", "**Shipping address**\n", "Shipping address:\n\n"] {
        check_texts(&[&format!("{heading}{}\n\nThank you.\n", lines.join("\n"))]);
    }
    for heading in ["<h4>Shipping address</h4><p>", "<p><strong>Shipping address:</strong><br>"] {
        check_texts(&[&format!("{heading}{}</p><p>Order 12</p>", lines.join("<br>"))]);
    }
}

#[test]
fn a_surname_after_a_title_is_hidden_in_the_result_that_has_the_full_name() {
    check_texts(&["customer_name,notes\n«PERSON John Smith»,Mr «PERSON Smith» asked for Mr Baker\n"]);
}

#[test]
fn a_spreadsheet_s_mark_hides_no_postcode() {
    check_texts(&["Zip,Plan\n'«LOCATION SW1A 1AA»,gold\n"]);
}

#[test]
fn a_heading_of_html_names_the_list_or_table_below_it() {
    check_texts(&[
        "<h3>«PERSON Thandiwe Dlamini»</h3>\n<dl><dt>Phone</dt><dd>«PHONE_NUMBER +44 20 7946 0010»</dd><dt>Email</dt><dd>«EMAIL_ADDRESS u0@example.org»</dd><dt>Date of birth</dt><dd>«DATE_OF_BIRTH 1981-03-10»</dd></dl>\n",
        "<h2>«PERSON Ann Trew»</h2><table><tr><th>Email</th><td>«EMAIL_ADDRESS u0@example.org»</td></tr></table>",
        "<h2>Customer Service</h2><dl><dt>Email</dt><dd>«EMAIL_ADDRESS help@example.org»</dd></dl>",
    ]);
}

#[test]
fn a_heading_of_markdown_names_the_table_of_fields_below_it() {
    check_texts(&[
        "## «PERSON Sarah Oldenkamp»\n\n| Field | Value |\n|---|---|\n| Plan | gold |\n| Email | «EMAIL_ADDRESS u1@example.org» |\n",
        "## Sarah Lake\n\n| Site | Plan | Email |\n|---|---|---|\n| North | gold | «EMAIL_ADDRESS u1@example.org» |\n",
    ]);
}

#[test]
fn a_date_of_birth_shows_whose_block_it_is() {
    check_texts(&[
        "«PERSON Chukwuemeka Okonjo»\n«LOCATION 37 Alder Road»\nTruro\nPhone: «PHONE_NUMBER +44 20 7946 1189»\nDate of birth: «DATE_OF_BIRTH 1977-03-01»\n",
        "«PERSON Chukwuemeka Okonjo»\nEmail: «EMAIL_ADDRESS pv77@example.org»\nDate of birth: «DATE_OF_BIRTH 1977-03-01»\n",
    ]);
}

#[test]
fn a_term_with_several_definitions_may_be_a_person() {
    check_texts(&[
        "<dl><dt>«PERSON Sarah Pengelly»</dt><dd>Phone: «PHONE_NUMBER +44 20 7946 0011»</dd><dd>«EMAIL_ADDRESS x1@web.de»</dd>\n<dt>«PERSON Xiadani Quennell»</dt><dd>Phone: «PHONE_NUMBER +44 20 7946 0012»</dd><dd>«EMAIL_ADDRESS x2@web.de»</dd>\n</dl>",
        "<dl><dt>Direct Line</dt><dd>«PHONE_NUMBER +44 20 7946 0011»</dd></dl>",
    ]);
}

#[test]
fn a_number_beside_a_street_does_not_end_the_address() {
    check_texts(&[
        "«PERSON Ann Trewin»\n«LOCATION 12 Fore Street»        Tel: «PHONE_NUMBER 01872 555012»\n«LOCATION Truro TR1 2AB»\n",
        "Bill to:\n«PERSON Ann Trewin»\n«LOCATION 12 Fore Street», Tel: «PHONE_NUMBER 01872 555012»\n«LOCATION Truro TR1 2AB»\n",
    ]);
}

#[test]
fn a_form_keeps_its_answers_beside_a_file_of_source_code() {
    let code = "import os\n\ndef f(x):\n    return os.getcwd()\n";
    let form = "### Last name\n\n«PERSON Smith»\n\n### Date of birth\n\n«DATE_OF_BIRTH 1970-01-05»\n";
    check_texts(&[&format!("/srv/a.py:\n{code}\n---\n/srv/form.md:\n{form}\n---\n/srv/b.py:\n{code}")]);
}
