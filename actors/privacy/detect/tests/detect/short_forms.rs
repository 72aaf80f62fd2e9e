//! Forms of two columns that have only one known label.

use crate::marked::check_texts;

#[test]
fn the_value_beside_the_label_is_masked_and_the_other_labels_stay() {
    let forms = [
        "Employee name,«PERSON Chidi Okafor»\nDepartment,Finance\nPeriod,March 2026\nHours,160\n",
        "Last name:,«PERSON Okafor»\nFlavour:,Mint\n",
        "Department,Finance\nlast_name,«PERSON Okafor»\nHours,160\n",
        "Date of birth,«DATE_OF_BIRTH 03/04/1980»\nFlavour,Mint\n",
        "Employee name,«PERSON Chidi Okafor»\nDepartment,Finance\n\nDate,Hours\n2026-03-01,8\n",
        "Employee name,«PERSON Chidi Okafor»,\nDepartment,Finance,\n,,\nDate,Task,Hours\n2026-03-01,Audit,8\n",
        "Employee name,«PERSON Chidi Okafor»,\nDepartment,Finance,\nDate,Task,Hours\n2026-03-01,Audit,8\n",
        "Password,«PASSWORD sunshine»\nServer,db1\nPort,5432\n",
    ];
    for delimiter in [",", ";", "\t"] {
        check_texts(&forms.map(|form| form.replace(',', delimiter)).each_ref().map(String::as_str));
    }
    check_texts(&[
        "| Surname | «PERSON Okafor» |\n|---|---|\n| Plan | Gold |\n| Seats | 4 |\n",
        "<table><tr><td>Surname</td><td>«PERSON Okafor»</td></tr><tr><td>Department</td><td>Finance</td></tr></table>",
        r#"values: [["Surname", "«PERSON Okafor»"], ["Department", "Finance"], ["Hours", "160"]]"#,
    ]);
}

#[test]
fn a_table_of_two_columns_is_no_form() {
    check_texts(&[
        "Surname,Team\n«PERSON Ward»,Gold\n«PERSON Trew»,Blue\n",
        "Surname,Max Score\n«PERSON Okafor»,12\n«PERSON Ward»,14\n",
        "Surname,2026-01-01\n«PERSON Okafor»,12\n«PERSON Trew»,14\n",
        "Product,Price\nPhone,499\nBook,12\n",
    ]);
}

#[test]
fn a_setting_is_no_header() {
    check_texts(&[
        "bind 127.0.0.1\nrequirepass «PASSWORD Gh27slqPw9»\nmasterauth «PASSWORD Mq82kdLz71»\n",
        "requirepass «PASSWORD Gh27slqPw9»\nport 6379\nmaxmemory 2gb\n",
    ]);
}

#[test]
fn a_report_of_figures_is_no_form() {
    check_texts(&[
        "device,sessions\nmobile,1204332\ndesktop,2210433\ntablet,120332\n",
        "Channel,Revenue\nEmail,120433.50\nPhone,881234.00\nWeb,99000.10\n",
    ]);
}
