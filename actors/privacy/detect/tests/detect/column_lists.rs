//! JSON that has a list for each column.

use crate::marked::{check_marked, mask};

#[test]
fn each_list_may_begin_with_its_heading() {
    check_marked(
        &[
            r#"{"majorDimension":"COLUMNS","values":[["First name","«PERSON Wenna»","«PERSON Jago»"],["Last name","«PERSON Carlyon»","«PERSON Hosken»"],["Plan","Gold","Tin"]]}"#,
            r#"{"range":"A1:F3","majorDimension":"COLUMNS","values":[["ID",1,2],["Plan","Gold","Tin"],[],["Date of birth","«DATE_OF_BIRTH 1981-01-02»","«DATE_OF_BIRTH 1975-03-04»"]]}"#,
            r#"{"range":"A1:F3","majorDimension":"COLUMNS","values":[["Surname","«PERSON Carlyon»","«PERSON Hosken»"],["Plan","Gold","Tin"],["Tier","A","B"],["Team","Red","Blue"],["Shop","N","S"],["Street","«LOCATION 2 Fore St»"," "]]}"#,
            r#"{"range":"A1:F3","majorDimension":"COLUMNS","values":[["Name","«PERSON Wenna Carlyon»","«PERSON Jago Hosken»"],["Email","«EMAIL_ADDRESS w7@acme.org»","«EMAIL_ADDRESS j2@acme.org»"]]}"#,
        ],
        mask,
    );
}

#[test]
fn rows_that_begin_with_keys_are_no_columns() {
    check_marked(
        &[
            r#"{"columns":["channel","last_name","plan"],"rows":[["email","«PERSON Carlyon»","Tin"],["phone","«PERSON Rowse»","Tin"]]}"#,
            r#"[["id","int","NO"],["first_name","varchar(50)","YES"],["last_name","TEXT","YES"]]"#,
            r#"[["first_name","Given name","Profile"],["last_name","Family name","Profile"]]"#,
            r#"[["Surname","Plan","Tier"],["«PERSON Street»","Gold","Top"],["«PERSON Carlyon»","Tin","Low"],["«PERSON Rowse»","Tin","Low"],["«PERSON Trew»","Tin","Low"]]"#,
        ],
        mask,
    );
}

#[test]
fn pandas_names_its_columns() {
    check_marked(
        &[
            r#"{"last_name":{"0":"«PERSON Carlyon»","1":"«PERSON Hosken»"},"plan":{"0":"Gold","1":"Tin"}}"#,
            r#"{"last_name":["«PERSON Carlyon»","«PERSON Hosken»"],"plan":["Gold","Tin"]}"#,
        ],
        mask,
    );
}
