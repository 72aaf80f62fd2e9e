//! Values that only their place on a page ties to their keys.

use crate::{marked::check_texts, unusual::assert_hidden};

const HEADINGS: [&str; 6] = ["first_name", "last_name", "company", "street", "birth_date", "plan"];
const PEOPLE: [[&str; 6]; 3] = [
    ["Marit Ann", "Oldenkamp Vos", "Acme Tools", "12 Fore Street", "1937-02-24", "Gold"],
    ["Tegan Jo", "de Polglase", "Heron Co", "4 Quay Road", "1990-09-20", "Tin"],
    ["Wenna", "Carlyon", "Ash", "71 Mill Lane", "1968-11-05", "Gold"],
];

/// Prints rows as pandas and R do, with `gap` spaces between the columns.
fn right_aligned(rows: &[[String; 6]], gap: usize, has_index: bool) -> String {
    let lines = [&[HEADINGS.map(String::from)], rows].concat();
    let width = |column: usize| lines.iter().map(|line| line[column].len()).max().unwrap();
    let mut text = String::new();
    for (number, line) in lines.iter().enumerate() {
        let index = if number == 0 { " ".into() } else { number.to_string() };
        let cells = line.iter().enumerate().map(|(column, cell)| format!("{cell:>0$}", width(column)));
        let cells: Vec<_> = has_index.then_some(index).into_iter().chain(cells).collect();
        text += &(cells.join(&" ".repeat(gap)) + "\n");
    }
    text
}

#[test]
fn a_right_aligned_table_may_have_empty_cells_and_double_spaces() {
    let places =
        |rows: usize, columns: usize| (0..rows * columns).map(move |at| [at / columns, at % columns]);
    let mut cases = Vec::new();
    for [empty, spaced] in places(3, 6).flat_map(|empty| places(2, 4).map(move |spaced| [empty, spaced])) {
        let mut rows = PEOPLE.map(|row| row.map(String::from));
        rows[spaced[0]][spaced[1]] = rows[spaced[0]][spaced[1]].replacen(' ', "  ", 1);
        rows[empty[0]][empty[1]].clear();
        for (gap, has_index) in [(1, false), (1, true), (2, true)] {
            let document = serde_json::json!(right_aligned(&rows, gap, has_index)).to_string();
            let values = PEOPLE.iter().flat_map(|row| [0, 1, 3, 4].map(|column| row[column]));
            let words = values.flat_map(|value| value.split(' ')).filter(|word| word.len() > 2);
            cases.extend(words.map(|word| (document.clone(), word)));
        }
    }
    assert_hidden(cases);
}

#[test]
fn dots_lead_from_a_label_to_its_value() {
    check_texts(&[
        "Name ........ «PERSON Ada Lovelace»\nDate of birth ..... «DATE_OF_BIRTH 10 December 1815»\nPlan ........ Gold\n",
        "Last name........: «PERSON Lovelace»\nPlan.............: Gold\n",
        "Last name: . . . . . . «PERSON Lovelace»    First name: . . . . «PERSON Ada»\n",
        "1. Surname ……… «PERSON Lovelace»\n",
        "Street address .... «LOCATION 12 Fore St»\n                    «LOCATION Truro TR1 2AB»\nPlan .............. Gold\n",
    ]);
}

#[test]
fn contents_checks_and_empty_forms_have_no_values() {
    check_texts(&[
        "Last name ........ 3\nDate of birth ..... 12\nPassword ......... iv\nStreet ........ 14-16\n",
        "Checking password ........ OK\ntest_last_name ........ PASSED\ntests/test_password.py ........ [ 50%]\n",
        "Last name ............ First name ............\nStreet ............\n",
        "What was her last name.... Nobody knew it.\nSo much for the password... Next\n",
    ]);
}

#[test]
fn blocks_may_stand_side_by_side() {
    check_texts(&[
        "Bill to:                 Ship to:\n\
         «PERSON Ada Lovelace»             «PERSON Wenna Carlyon»\n\
         «LOCATION 12 Fore St»               «LOCATION Flat 2»\n\
         «LOCATION Truro TR1 2AB»            «LOCATION 4 Quay Road»\n\
         United Kingdom           «LOCATION Boston, MA 02134»\n\n\
         Item                     Price\nMug 2                    4.00\n",
        "BILL TO                  SHIP TO\n\
         «PERSON Ada Lovelace»             «PERSON Wenna Carlyon»\n\
         «LOCATION 12 Fore St»               «LOCATION 4 Quay Road»\n",
        "Bill to:\n\
         «PERSON Ada Lovelace»             Invoice no: 1041\n\
         «LOCATION 12 Fore St»               Terms: Net 30\n",
        "Sold to: «PERSON Ada Lovelace»        Ship to: «PERSON Wenna Carlyon»\n         \
         «LOCATION 12 Fore St»                   «LOCATION 4 Quay Road»\n",
        "Last name:      Date of birth:      Plan:\n«PERSON Lovelace»        «DATE_OF_BIRTH 1915-12-10»          Gold\n",
    ]);
}

#[test]
fn a_setting_goes_on_in_deeper_lines() {
    check_texts(&[
        "[customer]\nstreet = «LOCATION 12 Fore St\n  Rear Cottage»\nplan = gold\n",
        "[customer]\nstreet=«LOCATION Rose Cottage\n\tFore Street\n\tTruro»\nplan=gold\n",
        "plan = gold\nstreet = «LOCATION 12 Fore St\n    Truro»\n",
    ]);
}

#[test]
fn an_ordinal_is_a_part_of_its_date() {
    let date = "«DATE_OF_BIRTH 14<sup>th</sup> March 1980»";
    check_texts(&[
        &format!(
            "<table><tr><th>Plan</th><th>Date of birth</th></tr><tr><td>Gold</td><td>{date}</td></tr></table>"
        ),
        &format!("<dl><dt>Date of birth</dt><dd>{date}</dd></dl>"),
        &format!("<p><b>Date of birth:</b> {date}</p>"),
        &format!("<p>Date of birth: {date}</p>"),
        &format!("| Plan | Date of birth |\n|---|---|\n| Gold | {date} |\n"),
        "<dl><dt>Date of birth</dt><dd>«DATE_OF_BIRTH March 1<sup>st</sup>, 1980»</dd></dl>",
    ]);
}

#[test]
fn a_cell_that_overflows_its_column_pushes_the_others() {
    let row = |name: &str, day: u8| {
        let padding = " ".repeat(20_usize.saturating_sub(name.len()));
        format!(
            "«PERSON {name}»{padding} «DATE_OF_BIRTH 1981-03-0{day}»   «EMAIL_ADDRESS c{day}@example.org»\n"
        )
    };
    for long in ["Tom Featherstonehaugh-Smythe", "Tom Featherstonehaugh Smythe Carlyon"] {
        let rows = [row("Sarah Pennington", 1), row(long, 2), row("David Nakagawa", 3)].concat();
        check_texts(&[&format!("Name                 DOB          Email\n{rows}")]);
    }
}

#[test]
fn a_frame_is_read_when_trimming_has_taken_its_headers_indent() {
    check_texts(&[
        "first_name last_name         dob\n0      «PERSON Zofia»   «PERSON Kwiatek»  «DATE_OF_BIRTH 1980-02-03»\n1      «PERSON Chidi»   «PERSON Okonkwo»  «DATE_OF_BIRTH 1970-01-05»",
        "id last_name  plan\n0   7   «PERSON Kwiatek»  gold\n1   8   «PERSON Okonkwo»  free",
        "id  last_name  since\n1   «PERSON Kwiatek»    2020-02-03\n2   «PERSON Okonkwo»    2021-01-05",
    ]);
}

#[test]
fn the_count_of_rows_ends_a_table() {
    check_texts(&[
        "id last_name\n-- ---------\n1  «PERSON Kwiatek»\n2  «PERSON Adebayo»\n\n(2 rows affected)\n\nAt Noon\n",
    ]);
}

#[test]
fn a_password_in_the_last_column_is_masked_whole_and_alone() {
    check_texts(&[
        "id,password\n1,«PASSWORD ab,cd12!x»\n2,«PASSWORD Tr0ub4dor»\n3,«PASSWORD Abc12,cd12!y»",
        "INSERT INTO u (id,first_name,last_name,password) VALUES (1,'«PERSON John»','«PERSON Smith»','«PASSWORD Tr0ub4dor»'),(2,'«PERSON Mary»','«PERSON Jones»','«PASSWORD Xs3cretpw»');",
    ]);
}

#[test]
fn rows_of_sql_without_columns_are_judged_as_those_of_csv() {
    check_texts(&[
        "INSERT INTO owners VALUES (1, '«PERSON George»', '«PERSON Franklin»', '«LOCATION 110 W. Liberty St.»');\n\
        INSERT INTO owners VALUES (2, '«PERSON Betty»', '«PERSON Davis»', '«LOCATION 638 Cardinal Ave.»');\n",
    ]);
}

#[test]
fn a_table_with_its_own_header_takes_no_masks_from_an_earlier_one() {
    let later = crate::details::after(
        "first_name,last_name,email\nSolveig,Brekke,q1@x.example\nChidi,Okonkwo,q2@x.example\n",
    );
    assert_eq!(
        later("department,status,email\nSales,Active,lo@x.example\n"),
        "department,status,email\nSales,Active,[EMAIL_ADDRESS]\n"
    );
    assert_eq!(later("Zuzu,Fenwick,lo@x.example\n"), "[PERSON],[PERSON],[EMAIL_ADDRESS]\n");
}
