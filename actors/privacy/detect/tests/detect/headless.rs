//! Rows without their header.

use crate::marked::check_texts;

#[test]
fn names_that_the_addresses_spell_are_found() {
    check_texts(&[
        "7,«PERSON Marit Oldenkamp»,«EMAIL_ADDRESS m.oldenkamp@post.example»,Garden Hose",
        "«PERSON Noor Achterberg»,,moved\n«PERSON Zoë Vasquez»,«EMAIL_ADDRESS zoe@post.example»,\n«PERSON Li Wei»,«EMAIL_ADDRESS x7@post.example»,\n",
        "«EMAIL_ADDRESS marit@post.example»;Steel Kettle;\"«PERSON Oldenkamp, Marit»\"\r\n«EMAIL_ADDRESS renner@post.example»;Garden Hose;«PERSON Tobias Renner»\r\n",
        "1\t«PERSON Marit»\t«PERSON Oldenkamp»\tLeeds\t«EMAIL_ADDRESS moldenkamp@post.example»\n\
         2\t«PERSON Tobias»\t«PERSON Renner»\tYork\t«EMAIL_ADDRESS trenner@post.example»\n",
        "«PERSON Marit»,«PERSON Quill»,«EMAIL_ADDRESS marit@post.example»\n«PERSON Piet»,«PERSON van Dam»,«EMAIL_ADDRESS piet@post.example»\n\
         «PERSON Ilse»,«PERSON Renner»,«EMAIL_ADDRESS ilse@post.example»\n",
        "| «PERSON Marit Oldenkamp» | «EMAIL_ADDRESS marit@post.example» | Gold |\n",
        "«PERSON Marit Oldenkamp»   «EMAIL_ADDRESS marit@post.example»   10:30:00\n",
        "a.csv:12:«PERSON Marit Oldenkamp»,«EMAIL_ADDRESS marit@post.example»\n",
        "DETAIL:  Failing row contains (7, «PERSON Marit», «PERSON Oldenkamp», «EMAIL_ADDRESS marit.oldenkamp@post.example», null, Gold).",
    ]);
}

#[test]
fn a_hunk_has_the_names_of_its_heading_and_of_every_kind_of_line() {
    check_texts(&[
        "--- a/c.csv\n+++ b/c.csv\n@@ -6,3 +6,4 @@ «PERSON Zoë Vasquez»,«EMAIL_ADDRESS zoe@post.example»,pays late,gold\n \
        «PERSON Ansgar Lindqvist»,«EMAIL_ADDRESS lindqvist@post.example»,,basic\n «PERSON Noor Achterberg»,,moved,basic\n\
        -«PERSON Emeka Okonjo»,«EMAIL_ADDRESS emeka.o@post.example»,,gold\n\
        +«PERSON Liesel Brandvold»,«EMAIL_ADDRESS lbrandvold@post.example»,new,basic",
    ]);
}

#[test]
fn full_names_before_different_identifiers_are_found() {
    check_texts(&[
        "7,«PERSON Marit Oldenkamp»,«PHONE_NUMBER +44 20 7946 0958»,Gold Card\n8,«PERSON Tobias Renner»,«PHONE_NUMBER (415) 555-0132»,Tin Card\n",
        "«PERSON Marit Oldenkamp»;«IBAN_CODE DE89370400440532013000»;12,50\n«PERSON Piet van Dam»;«IBAN_CODE BE68 5390 0754 7034»;7,00\n",
    ]);
}

#[test]
fn products_companies_and_places_are_no_people() {
    check_texts(&[
        "1,«EMAIL_ADDRESS marit@post.example»,Garden Hose\n2,«EMAIL_ADDRESS piet@post.example»,Steel Kettle\n",
        "Garden Hose,12.50,«PHONE_NUMBER +44 20 7946 0958»\nSteel Kettle,30.00,«PHONE_NUMBER (415) 555-0132»\n",
        "Garden Hose,«EMAIL_ADDRESS bo@a.example»\nSteel Kettle,«EMAIL_ADDRESS bo@a.example»\n",
        "Blue Heron,«EMAIL_ADDRESS info@heron.example»\nGrey Otter,«EMAIL_ADDRESS sales@otter.example»\n",
        "goods,seller\nGarden Hose,«EMAIL_ADDRESS bo@a.example»\nSteel Kettle,«EMAIL_ADDRESS al@a.example»\n",
        "Heron Savings,«EMAIL_ADDRESS heron@heronsavings.example»",
        "Leeds,«EMAIL_ADDRESS leeds@post.example»",
        "Kind Regards, «EMAIL_ADDRESS bo@a.example»\nBest Wishes, «EMAIL_ADDRESS al@a.example»\n",
        "{1, \"Valid Mail\", \"«EMAIL_ADDRESS valid@a.example»\", true},\n",
    ]);
}

#[test]
fn pythons_tuples_are_rows() {
    check_texts(&[
        "[(1, '«PERSON Marit»', '«PERSON Oldenkamp»', '«EMAIL_ADDRESS marit.oldenkamp@post.example»'), \
         (2, '«PERSON Tobiah»', '«PERSON Renquist»', '«EMAIL_ADDRESS tobiah.renquist@post.example»')]",
        "(\"«PERSON Noor O'Dea»\", Decimal('1'), None)\n('«PERSON Marit Quill»', datetime.date(2024, 1, 2), '«EMAIL_ADDRESS quill@post.example»')\n",
        "[(1, '«EMAIL_ADDRESS bo@post.example»', 'Garden Hose'), (2, '«EMAIL_ADDRESS al@post.example»', 'Steel Kettle')]",
        "send('Valid Mail', '«EMAIL_ADDRESS valid@post.example»')",
    ]);
}

#[test]
fn a_street_that_begins_with_its_kind_is_found() {
    let streets = [
        "Via Roma, 12",
        "Vicolo Stretto 4 Piano 2",
        "C/ Mayor 5, 2º B",
        "Paseo de Gracia nº 43",
        "ul. Długa 5/3",
        "aleja Róż 17",
    ];
    for street in streets {
        check_texts(&[&format!(
            "7;«PERSON Marit Oldenkamp»;«EMAIL_ADDRESS moldenkamp@example.org»;«LOCATION {street}»;Via Slack 2 times\n"
        )]);
    }
}

#[test]
fn a_street_and_a_postcode_confirm_each_other_and_the_town_between_them() {
    check_texts(&[
        "1,«PERSON Debra»,«PERSON Edwards»,«LOCATION 478 Campos Wall»,«LOCATION San Diego»,CA,«LOCATION 92101»,«EMAIL_ADDRESS x1@post.example»,1200\n\
         2,«PERSON Shaun»,«PERSON Allen»,«LOCATION 49 Ellen Glen»,«LOCATION Los Angeles»,CA,«LOCATION 90001»,«EMAIL_ADDRESS y2@post.example»,3400\n\
         3,«PERSON Tegan»,«PERSON Cole»,«LOCATION 64 Austin Spur»,«LOCATION Santa Fe»,NM,«LOCATION 87501»,«EMAIL_ADDRESS z3@post.example»,5600\n",
        "«PERSON Marit Oldenkamp»;«LOCATION Hauptstraße 5»;«LOCATION 10115»;«LOCATION Berlin»;Gold;«EMAIL_ADDRESS moldenkamp@post.example»",
        "«PERSON Marit Oldenkamp»,«LOCATION PO64 9RQ»,10115,«EMAIL_ADDRESS moldenkamp@post.example»",
        "«PERSON Marit Oldenkamp»,«EMAIL_ADDRESS moldenkamp@post.example»,Plan 20,1200\n«PERSON Tobias Renner»,«EMAIL_ADDRESS trenner@post.example»,Plan 20,3400\n",
    ]);
}

#[test]
fn a_town_of_two_words_does_not_take_the_place_of_the_names() {
    check_texts(&[
        "1,«PERSON Debra»,«PERSON Edwards»,«PERSON Milton Keynes»,«EMAIL_ADDRESS x1@post.example»\n\
         2,«PERSON Shaun»,«PERSON Allen»,«PERSON Market Rasen»,«EMAIL_ADDRESS y2@post.example»\n\
         3,«PERSON Tegan»,«PERSON Cole»,«PERSON Hemel Hempstead»,«EMAIL_ADDRESS z3@post.example»\n",
    ]);
}

#[test]
fn a_quoted_cell_of_several_lines_stays_in_its_row() {
    let row = |name: &str, note: &str, day: u8| {
        format!(
            "{day},«PERSON {name}»,«EMAIL_ADDRESS c{day}@example.org»,{note},«DATE_OF_BIRTH 1981-01-0{day}»\n"
        )
    };
    for (first, second) in
        [("\"rang\ntwice\"", "none"), ("none", "\"rang\r\n\r\ntwice\""), ("5\" pipe", "3\" pipe")]
    {
        check_texts(&[&[
            row("Wenna Polglase", first, 1),
            row("Jory Trevail", second, 2),
            row("Tegen Carlyon", "none", 3),
        ]
        .concat()]);
    }
}

#[test]
fn merged_headings_above_a_header_are_no_row() {
    check_texts(&[
        ",Guest,,Emergency contact,\nRoom,First,Last,Name,Phone\n1,«PERSON Ann»,«PERSON Trewin»,«PERSON Bob Quist»,«PHONE_NUMBER 020 7946 0958»\n2,«PERSON Eve»,«PERSON Plumb»,«PERSON Oderic Quast»,«PHONE_NUMBER 020 7946 0959»\n",
    ]);
}

#[test]
fn a_town_follows_its_street_also_without_a_postcode() {
    check_texts(&[
        "1,«PERSON Ann Trewin»,«EMAIL_ADDRESS a@x.de»,«LOCATION 4 Mill Lane»,«LOCATION Madison»\n2,«PERSON Bob Quist»,«EMAIL_ADDRESS b@x.de»,«LOCATION 5 Mill Lane»,«LOCATION Sun Prairie»\n",
        "1,«PERSON Ann Trewin»,«EMAIL_ADDRESS a@x.de»,«LOCATION 4 Mill Lane»,Active\n2,«PERSON Bob Quist»,«EMAIL_ADDRESS b@x.de»,«LOCATION 5 Mill Lane»,Closed\n",
    ]);
}

#[test]
fn an_address_elsewhere_in_the_text_changes_nothing_in_rows_without_one() {
    let rows = "«PERSON Laura»,«PERSON Fischer»,«DATE_OF_BIRTH 1974-03-14»,G4\n«PERSON James»,«PERSON Wright»,«DATE_OF_BIRTH 1975-03-15»,G5\n";
    let contacts = "1;«PERSON Mary Jones»;«EMAIL_ADDRESS mary.jones@example.org»\n2;«PERSON John Smith»;«EMAIL_ADDRESS john.smith@example.org»\n";
    let hunk =
        format!("--- a/x.csv\n+++ b/x.csv\n@@ -6,2 +6,2 @@\n {}\n", rows.trim_end().replace('\n', "\n+"));
    check_texts(&[
        &format!("Ask «EMAIL_ADDRESS ravi@example.org»\n\n{rows}"),
        &format!("{rows}\nsent by «EMAIL_ADDRESS ravi@example.org»\n"),
        &format!("{rows}\n{contacts}\n{rows}"),
        &format!(
            "commit ef58c8d\nAuthor: «PERSON Ravi Subramanian» <«EMAIL_ADDRESS ravi@example.org»>\n\n    Fix a grade\n\n{hunk}"
        ),
    ]);
}

#[test]
fn the_row_that_postgresql_refuses_needs_no_identifier() {
    check_texts(&[
        "DETAIL:  Failing row contains (7, «PERSON Sarah», «PERSON Jones», null, «DATE_OF_BIRTH 1984-03-12», «LOCATION 14 Marlow Crescent»).",
    ]);
}
