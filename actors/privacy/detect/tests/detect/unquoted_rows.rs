//! Rows of several lines, as `sqlite3` prints them.

use serde_json::json;

use crate::{marked::check_texts, unusual::assert_hidden};

#[test]
fn a_row_after_a_tall_one_is_read_in_any_script() {
    let rows = [
        ["太郎", "山田", "東京都港区1-2-3"],
        ["太郎", "山田", "東京都港区"],
        ["ANN", "TREW", "THE OLD MILL"],
    ];
    for [first, last, address] in rows {
        let line = |cells: [&str; 3]| format!("{:12}  {:12}  {:12}\n", cells[0], cells[1], cells[2]);
        let text = [
            line(["first_name", "last_name", "address"]),
            line(["------------"; 3]),
            line(["Tobias", "Wrenfield", "9 Mill Lane"]),
            line(["", "", "Truro"]),
            "\n".into(),
            line([first, last, address]),
        ];
        assert_hidden([first, last, address].map(|value| (json!(text.concat()).to_string(), value)));
    }
}

#[test]
fn tall_rows_may_follow_each_other() {
    let people = [
        ["Oldenkamp", "1981-01-02", "12 Fore St"],
        ["Wrenfield", "1975-01-02", "9 Mill Lane"],
        ["Kowalke", "1965-01-02", "3 Quay Rd"],
    ];
    let endings = ["|ok", "|called\nleft", "\nTruro|ok", "\nTruro\nCornwall|called\nleft"];
    for delimiter in ["|", "\t"] {
        for choice in 0..endings.len().pow(3) {
            let mut text = String::from("id|last_name|dob|address|notes\n");
            let mut rest = choice;
            for (id, person) in people.iter().enumerate() {
                text += &format!("{id}|{}{}\n", person.join("|"), endings[rest % endings.len()]);
                rest /= endings.len();
            }
            let document = json!(text.replace('|', delimiter)).to_string();
            let has_intact_row = text.lines().skip(1).any(|line| line.split('|').count() == 5);
            let values = people.into_iter().flatten().chain(has_intact_row.then_some("Truro"));
            assert_hidden(values.map(|value| (document.clone(), value)));
        }
    }
}

#[test]
fn a_row_may_have_two_tall_cells() {
    let text = "plan|notes|dob|address|last_name\ngold|VIP\nCall back|1981-01-02|12 Fore St\nTruro|Oldenkamp\nfree||1975-01-02|9 Mill Lane|Wrenfield\n";
    for delimiter in ["|", "\t"] {
        let document = json!(text.replace('|', delimiter)).to_string();
        assert_hidden(["1981-01-02", "Fore St", "Truro", "Oldenkamp"].map(|value| (document.clone(), value)));
    }
}

#[test]
fn a_row_keeps_its_keys_without_its_line_break_or_its_first_cell() {
    let intact = "id,first_name,last_name,dob,plan\n1,Tegan,Wrenfield,1975-01-02,free\n2,Marit,Oldenkamp,1981-01-02,gold\n3,Jago,Kowalke,1965-01-02,free\n";
    for damaged in [intact.replacen("free\n", "free", 1), intact.replace("2,Marit", "Marit")] {
        let document = json!(damaged).to_string();
        let values = ["Tegan", "Wrenfield", "1975-01-02", "Marit", "Oldenkamp", "1981-01-02", "Kowalke"];
        assert_hidden(values.map(|value| (document.clone(), value)));
    }
}

#[test]
fn an_amount_may_have_several_commas() {
    check_texts(&[
        "amount,last_name,dob\n900.00,«PERSON Trewin»,«DATE_OF_BIRTH 1961-04-03»\n1,200,000.10,«PERSON Carlyon»,«DATE_OF_BIRTH 1975-12-11»\n",
    ]);
}

#[test]
fn an_address_of_two_lines_needs_no_number_to_keep_the_later_keys() {
    check_texts(&[
        "id|last_name|street|dob\n1|«PERSON Rashid»|«LOCATION Rose Cottage\nChurch End»|«DATE_OF_BIRTH 1974-02-13»\n\
         2|«PERSON Kamau»|«LOCATION 9 Ash Rd»|«DATE_OF_BIRTH 1981-02-04»\n",
    ]);
}
