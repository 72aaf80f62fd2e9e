//! Tables with blank lines, runs of tabs, merged headings or few keys.

use crate::marked::check_texts;

#[test]
fn a_null_does_not_end_a_single_column() {
    check_texts(&[
        "last_name\n«PERSON Carlyon»\n\n\n«PERSON Tregear»\n«PERSON Rowse»\n",
        " last_name\n-----------\n \n «PERSON Carlyon»\n(2 rows)\n",
        "Surname\n«PERSON Carlyon»\n«PERSON Hosken»\n\n«PERSON Tregear»\n\nOpening Hours\n",
    ]);
}

#[test]
fn runs_of_tabs_align_cells() {
    check_texts(&[
        "User\t\tPassword\nbob\t\t«PASSWORD Fiets2024x»\nadministrator\t«PASSWORD Kaas2024x»\n",
        "Database\tPassword\nwarehouse\t«PASSWORD Kaas2024x»\ncrm\t\t«PASSWORD Fiets2024x»\n",
    ]);
}

#[test]
fn one_secret_makes_a_table_of_settings() {
    check_texts(&[
        "| Variable | Production |\n|--|--|\n| DB_PASSWORD | «PASSWORD Fiets2024x» |\n",
        "Setting,Staging,Production\nDB_HOST,a,b\nDB_PASSWORD,«PASSWORD Fiets2024x»,«PASSWORD Kaas2024x»\n",
        "| Variable | Source |\n|--|--|\n| DB_PASSWORD | Vault |\n",
    ]);
}

#[test]
fn merged_headings_join_those_below_them() {
    check_texts(&[
        "ID,Name,,Phone,\n,First,Last,Home,Work\n1,«PERSON Wenna»,«PERSON Carlyon»,,«PHONE_NUMBER 555013»\n",
    ]);
}

#[test]
fn a_frame_lists_its_values_by_column() {
    check_texts(&[
        r#"{"schema":{"fields":[{"name":"last_name"},{"name":"plan"}]},"data":{"values":[["«PERSON Carlyon»","«PERSON Hosken»"],["Gold","Basic"]]}}"#,
    ]);
}

#[test]
fn an_address_of_several_lines_needs_no_intact_row() {
    check_texts(&[
        "id|last_name|address|dob|plan\n1|«PERSON Trewin»|«LOCATION 12 Fore St\nBoston, MA 02134»|«DATE_OF_BIRTH 1981-01-02»|gold\n",
        "last_name = «PERSON Trewin»\n  address = «LOCATION Flat 2»\n«LOCATION Truro»\n«LOCATION TR1 1AA»\n     plan = gold\n",
    ]);
}

#[test]
fn empty_cells_shift_no_column_that_is_aligned_to_the_right() {
    let headings = ["id", "first_name", "last_name", "company", "street", "postcode", "birth_date"];
    let people = [
        ["1", "Marit", "Oldenkamp", "Acme", "12 Fore Street", "54833", "1937-02-24"],
        ["2", "Tegan", "Polglase", "Heron", "4 Quay Road", "68439", "1990-09-20"],
    ];
    let line = |cells: [&str; 7]| {
        let padded =
            cells.iter().zip([2, 10, 9, 7, 14, 8, 10]).map(|(cell, width)| format!("{cell:>width$}"));
        padded.collect::<Vec<_>>().join(" ") + "\n"
    };
    for [first, second] in (1..7).flat_map(|first| (1..7).map(move |second| [first, second])) {
        let mut rows = people;
        rows[0][first] = "";
        rows[1][second] = "";
        let document = serde_json::json!([headings, rows[0], rows[1]].map(line).concat()).to_string();
        let values = rows.into_iter().flat_map(|row| [1, 2, 4, 5, 6].map(|column| row[column]));
        crate::unusual::assert_hidden(
            values.filter(|value| !value.is_empty()).map(|value| (document.clone(), value)),
        );
    }
}

#[test]
fn a_table_with_bars_may_have_an_empty_line_after_each_line() {
    for table in [
        "| last_name | plan |\n|---|---|\n| «PERSON Brekke» | Gold |\n| «PERSON Trewin» | Free |\n\n| item | last_name |\n|---|---|\n| Mug | «PERSON Rowse» |\n",
        "+-----------+------+\n| last_name | plan |\n+-----------+------+\n| «PERSON Brekke»    | Gold |\n+-----------+------+\n| «PERSON Trewin»    | Free |\n+-----------+------+\n",
        " last_name | plan\n-----------+------\n «PERSON Brekke»    | Gold\n «PERSON Trewin»    | Free\n(2 rows)\n",
    ] {
        check_texts(&[&table.replace('\n', "\n\n")]);
    }
}

#[test]
fn a_stray_line_does_not_end_a_grid() {
    let lines = [
        "+-----------+------+",
        "| last_name | plan |",
        "+===========+======+",
        "| Oldenkamp | Gold |",
        "+-----------+------+",
        "| Quennell  | Free |",
        "+-----------+------+",
        "| Farthing  | Free |",
        "+-----------+------+",
    ];
    for stray in ["", "... [12 lines truncated] ...", "\n--More--\n"] {
        for at in 4..lines.len() {
            let document =
                serde_json::json!([&lines[..at], &[stray], &lines[at..]].concat().join("\n")).to_string();
            crate::unusual::assert_hidden(
                ["Oldenkamp", "Quennell", "Farthing"].map(|name| (document.clone(), name)),
            );
        }
    }
    let next =
        lines.join("\n").replace("Oldenkamp", "«PERSON Oldenkamp»").replace("Quennell", "«PERSON Quennell»");
    let two = next.replace("Farthing", "«PERSON Farthing»")
        + "\n\n+------+------+\n| item | plan |\n+------+------+\n| Vase | Gold |\n+------+------+";
    check_texts(&[&two]);
}

#[test]
fn a_row_whose_beginning_is_cut_off_keeps_its_keys() {
    check_texts(&[
        "id,first_name,last_name,dob,plan\n1,«PERSON Marit»,«PERSON Oldenkamp»,«DATE_OF_BIRTH 1981-01-02»,gold\n... truncated ...\n\
         «PERSON de»,«PERSON Farthing»,«DATE_OF_BIRTH 1975-03-04»,free\n",
    ]);
}

#[test]
fn the_rows_after_a_cut_keep_their_keys_in_a_box_and_in_json() {
    check_texts(&[
        "| id | last_name | dob |\n|---|---|---|\n| 1 | «PERSON Trewin» | «DATE_OF_BIRTH 1981-01-02» |\n\n... truncated ...\n\n«PERSON ennell» | «DATE_OF_BIRTH 1975-03-04» |\n",
        "{\"columns\":[\"last_name\",\"plan\"],\"data\":[\n[\"«PERSON Oldenkamp»\",\"gold\"],\n\"free\"],\n[\"«PERSON Vroom»\",\"free\"]]}",
    ]);
}

#[test]
fn the_headings_may_stand_in_the_second_row() {
    let rows = "<td>Last name</td><td>Date of birth</td></tr><tr>{}<td>«PERSON Achterberg»</td><td>«DATE_OF_BIRTH 1955-02-03»</td></tr></table>";
    check_texts(&[
        &format!("<table><tr><td>Customer list</td><td></td></tr><tr>{}", rows.replace("{}", "")),
        &format!(
            "<table><tr><th></th><th>A</th><th>B</th></tr><tr><th>1</th>{}",
            rows.replace("{}", "<th>2</th>")
        ),
        "StartDate,ResponseId,Q1,Q2,Q3\nStart Date,Response ID,First name,Last name,Date of birth\n\
         2026-01-02,R_1a,«PERSON Gudrun»,«PERSON Achterberg»,«DATE_OF_BIRTH 1955-02-03»\n",
        ",0,1\n0,Last name,Date of birth\n1,«PERSON Achterberg»,«DATE_OF_BIRTH 1955-02-03»\n",
        ",Export,Unnamed: 1\n0,Last name,Date of birth\n1,«PERSON Achterberg»,«DATE_OF_BIRTH 1955-02-03»\n",
        "| Column | Description |\n|---|---|\n| last_name | Family name |\n| created_at | Time of creation |\n",
    ]);
}

#[test]
fn one_space_parts_cells_as_awk_prints_them() {
    check_texts(&[
        "id first_name last_name plan\n1 «PERSON Wenna» «PERSON Carlyon» gold\n2 «PERSON Mary Ann» «PERSON Hosken» basic\n3  «PERSON Rowse» gold\n",
        "name email\n«PERSON Wenna Carlyon» «EMAIL_ADDRESS w7@acme.org»\n",
        "email name\n«EMAIL_ADDRESS w7@acme.org» «PERSON Wenna Carlyon»\n",
        "first_name last_name email\ngiven_name surname mail\n",
    ]);
}

#[test]
fn a_row_is_a_persons_also_if_its_identifiers_are_null_or_unusual() {
    check_texts(&[
        "Name,City,Email,Phone\n«PERSON Ragna Quistorp»,«LOCATION Ulm»,,\n«PERSON Oduya Marangwe»,«LOCATION Bonn»,,\n",
        "[{'name': '«PERSON Ragna Quistorp»', 'email': None}]",
        "[{'name': 'Corner Bakery', 'email': None}]",
        "Name,Birthday\n«PERSON Ragna Quistorp»,«DATE_OF_BIRTH 5 April»\n«PERSON Oduya»,«DATE_OF_BIRTH 3 December»\n",
    ]);
}

#[test]
fn a_row_with_another_delimiter_keeps_its_keys_after_a_gap() {
    for gap in ["", "# second batch"] {
        check_texts(&[&format!(
            "customer_name,dob\n«PERSON Ragna Quistorp»,«DATE_OF_BIRTH 1971-04-05»\n{gap}\n«PERSON Oduya Marangwe»;«DATE_OF_BIRTH 1974-04-05»\n"
        )]);
    }
}

#[test]
fn a_table_with_an_empty_cell_is_no_frame_that_lost_its_indentation() {
    check_texts(&[
        "id    name    last_name    note       email                        phone          dob         address\n0     «PERSON 山本 さゆり»  «PERSON 阿部»                      «EMAIL_ADDRESS tomoyayamazaki@example.org»   «PHONE_NUMBER 080-1834-0629»  «DATE_OF_BIRTH 2006-10-26»  «LOCATION 147 太田 Street»\n",
    ]);
}
