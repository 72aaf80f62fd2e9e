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

#[test]
fn a_form_of_markdown_may_have_an_empty_header() {
    check_texts(&[
        "| | |\n|---|---|\n| Host | db1 |\n| Password | «PASSWORD Xk29vLm0q!» |\n",
        "| | |\n|---|---|\n| Date of birth | «DATE_OF_BIRTH 14/03/1984» |\n| Desk | 4 |\n",
        "|  |  |\n| --- | --- |\n| Position | Analyst |\n| Surname | «PERSON Mokoena» |\n| Department | Sales |\n",
        "| | |\n|---|---|\n| Team | Last name |\n| Sales | «PERSON Mokoena» |\n| Audit | «PERSON Okafor» |\n",
    ]);
}

#[test]
fn a_form_may_begin_after_empty_columns() {
    check_texts(&[
        ",Name,«PERSON Thandiwe Mokoena»\n,Date of birth,«DATE_OF_BIRTH 14/03/1984»\n,Password,«PASSWORD Xk29vLm0q!»\n",
        "New starter form,,\n,,\n,Last name,«PERSON Mokoena»\n,First name,«PERSON Thandiwe»\n,Date of birth,«DATE_OF_BIRTH 14/03/1984»\n",
        ";;Date of birth;«DATE_OF_BIRTH 14/03/1984»\n;;Password;«PASSWORD Xk29vLm0q!»\n;;Desk;4\n",
        "| Unnamed: 0 | Unnamed: 1 | Unnamed: 2 |\n|---|---|---|\n| NaN | Last name | «PERSON Mokoena» |\n| NaN | Date of birth | «DATE_OF_BIRTH 14/03/1984» |\n",
        ",Last name,Team\n,«PERSON Mokoena»,Sales\n,«PERSON Okafor»,Audit\n",
    ]);
}
