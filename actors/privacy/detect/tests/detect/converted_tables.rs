//! Tables that a converter has flattened, nested or divided.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

#[test]
fn a_table_with_a_line_for_each_cell_is_read() {
    check_texts(&[
        "First name\nLast name\nDate of birth\n«PERSON Marit»\n«PERSON Okonkwo»\n«DATE_OF_BIRTH 1984-03-09»\n«PERSON Tobias»\n«PERSON Lindqvist»\n«DATE_OF_BIRTH 1979-11-21»\n",
        "Staff list\nID\nName\nEmail\nDate of birth\nDepartment\n1\n«PERSON Xolani Okonkwo»\n«EMAIL_ADDRESS x@corp.de»\n«DATE_OF_BIRTH 9 March 1984»\nSales\n2\n«PERSON Ife Ilori»\n«EMAIL_ADDRESS t@corp.de»\n«DATE_OF_BIRTH 21 November 1979»\n3\n«PERSON Ngozi Brandt»\n«EMAIL_ADDRESS n@corp.de»\n«DATE_OF_BIRTH 1 May 1970»\nIT\nPage 1 of 2\n",
        "Name\nEmail\nPhone\nSubmit\nContact us at\n«EMAIL_ADDRESS info@corp.de»\n",
    ]);
}

#[test]
fn headings_of_several_words_are_read_between_single_spaces() {
    check_texts(&[
        "Employee ID Full Name Date of Birth Phone Number Department\nE100 «PERSON Xolani Okonkwo» «DATE_OF_BIRTH 09/03/1984» «PHONE_NUMBER 020 7946 0001» Sales\nE101 «PERSON Ife van Ilori» «DATE_OF_BIRTH 21/11/1979» «PHONE_NUMBER 020 7946 0002» Human Resources\n",
        "First name Last name Date of birth\n«PERSON Xolani» «PERSON Okonkwo» «DATE_OF_BIRTH 1984-03-09»\n«PERSON Ife» «PERSON Ilori» «DATE_OF_BIRTH 1979-11-21»\n",
    ]);
}

#[test]
fn a_list_table_is_read() {
    check_texts(&[
        ".. list-table:: People\n   :header-rows: 1\n\n   * - Last name\n     - Date of birth\n   * - «PERSON Okonkwo»\n     - «DATE_OF_BIRTH 1984-03-09»\n\nOther Text\n",
    ]);
}

#[test]
fn an_html_table_goes_on_in_another() {
    check_texts(&[
        "<table><tr><th>Last name</th><th>DOB</th></tr><tr><td>«PERSON Okonkwo»</td><td>«DATE_OF_BIRTH 1984-03-09»</td></tr></table>\n<table><tr><td>«PERSON Ilori»</td><td>«DATE_OF_BIRTH 1979-11-21»</td></tr></table>",
        "<div><table><tr><th>Last name</th><th>First name</th></tr></table></div><div><table><tr><td>«PERSON Ilori»</td><td>«PERSON Xolani»</td></tr></table></div>",
        "<table><tr><th>Last name</th><th>Unit</th></tr><tr><td>«PERSON Okonkwo»</td><td>Sales</td></tr></table>\n<table><tr><td>Widget</td><td>Colour</td></tr></table>",
        "<table><tr><th>Last name</th><th>Amount</th></tr><tr><td>«PERSON Okonkwo»</td><td>12.00</td></tr></table>\n<table><tr><td>Total</td><td>12.00</td></tr></table>",
    ]);
}

#[test]
fn a_cell_may_have_its_value_in_a_table_of_its_own() {
    check_texts(&[
        "<table><tr><th>Last name</th><th>Unit</th></tr><tr><td><table><tr><td></td><td>«PERSON Okonkwo»</td></tr></table></td><td>Sales</td></tr></table>",
    ]);
}

#[test]
fn a_card_of_two_columns_may_begin_with_a_rare_name() {
    check_texts(&[
        "| Full name | «PERSON Xaver Oberhuber» |\n|---|---|\n| Ward | 7 |\n| Blood Group | A |\n",
        "last_name,Kostenstelle Nord\n«PERSON Ward»,7\n«PERSON Okonkwo»,8\n",
    ]);
}

#[test]
fn a_column_of_streets_may_have_the_numbers_last() {
    check_texts(&[
        "E-Mail;Wo\n«EMAIL_ADDRESS xo@web.de»;«LOCATION Am Anger 3»\n«EMAIL_ADDRESS iw@web.de»;«LOCATION Kirchweg 12a»\n«EMAIL_ADDRESS ab@web.de»;«LOCATION Lindenstraße 1»\n",
        "E-Mail;Wo\n«EMAIL_ADDRESS xo@web.de»;Raum 3\n«EMAIL_ADDRESS iw@web.de»;Halle 12a\n",
    ]);
}

#[test]
fn further_headings_of_systems_and_forms_are_known() {
    check_texts(&[
        "PAT_MRN_ID,ADD_LINE_1\n«MEDICAL_RECORD_NUMBER E1234567»,«LOCATION ROSE COTTAGE»\n",
        "Nr;N° Sécu;Straße u. Nr.\n1;«FR_NIR 2610429019123»;«LOCATION Am Anger 3»\n",
    ]);
}

#[test]
fn a_first_column_may_hold_code() {
    check_texts(&[
        "Note             Last name  Date of birth\nif (x) { y(); }  «PERSON Oltmanns»   «DATE_OF_BIRTH 1971-04-03»\nif (x) { y(); }  «PERSON Adeyemi»    «DATE_OF_BIRTH 1985-11-05»\n",
    ]);
}

#[test]
fn a_sentence_in_capitals_is_no_header() {
    check_texts(&[
        "THIS SOFTWARE IS PROVIDED BY THE COPYRIGHT HOLDERS AND CONTRIBUTORS\n\"AS IS\" AND ANY EXPRESS OR IMPLIED WARRANTIES, INCLUDING, BUT NOT\nLIMITED TO, THE IMPLIED WARRANTIES OF MERCHANTABILITY AND FITNESS FOR\n",
    ]);
}

#[test]
fn a_link_to_a_number_leaves_its_row_one_record() {
    let row = |name: &str, day: u8| {
        format!(
            r#"<tr><td>{name}</td><td><a href="tel:0770090501{day}">07700 90501{day}</a></td><td>1981-04-1{day}</td></tr>"#
        )
    };
    let table = format!(
        "<table><tr><th>Full name</th><th>Phone</th><th>DOB</th></tr>{}{}</table>",
        row("Ann Trew", 1),
        row("Ife Ilori", 2)
    );
    let findings = Detector::builtin().scan_text(&table, &Hints::default()).unwrap();
    let rows = findings.chunk_by(|one, next| one.record == next.record);
    assert_eq!(Vec::from_iter(rows.map(<[_]>::len)), [4, 4]);
}

#[test]
fn a_table_may_be_made_of_elements_with_roles() {
    check_texts(&[
        "<div role=\"grid\"><div role=\"row\"><div role=\"columnheader\">Last name</div><div role=\"columnheader\">Plan</div></div><div role=\"row\"><div role=\"gridcell\">«PERSON Quandel»</div><div role=\"gridcell\">Gold</div></div></div>",
        "<div role=\"table\"><div role=\"rowgroup\"><div role=\"row\"><span role=\"columnheader\">Plan</span><span role=\"columnheader\">Surname</span></div></div><div role=\"rowgroup\"><div role=\"row\"><span role=\"cell\">Gold</span><span role=\"cell\"><div>«PERSON Quandel»</div></span></div></div></div>",
    ]);
}

#[test]
fn a_table_of_html_needs_no_header_cells() {
    check_texts(&[
        "<table><tr><td colspan=2>Person</td><td>Work</td></tr><tr><td>Last name</td><td>Date of birth</td><td>Team</td></tr>\
         <tr><td>«PERSON Mokoena»</td><td>«DATE_OF_BIRTH 14/03/1984»</td><td>Sales</td></tr></table>",
        "<table><tr><td>Last name</td><td>«PERSON Mokoena»</td><td>«PERSON Brandvold»</td></tr>\
         <tr><td>Date of birth</td><td>«DATE_OF_BIRTH 14/03/1984»</td><td>«DATE_OF_BIRTH 02/11/1979»</td></tr>\
         <tr><td>Team</td><td>Sales</td><td>Audit</td></tr></table>",
    ]);
}

#[test]
fn a_sheet_may_have_headings_for_groups_of_columns() {
    check_texts(&[
        r#"[["Person","","Work"],["Last name","Date of birth","Team"],["«PERSON Mokoena»","«DATE_OF_BIRTH 14/03/1984»","Sales"]]"#,
        r#"{"values":[["","Customer","","Order"],["ID","Surname","DOB","Item","Total"],["1","«PERSON Mokoena»","«DATE_OF_BIRTH 1984-03-14»","Mug","4"]]}"#,
    ]);
}
