//! The marks of Markdown change neither what is found nor whose it is.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

#[test]
fn a_name_and_the_details_below_it_are_one_record() {
    let people = [
        ["Sarah Jones", "sj77@example.org", "07700 900125", "9 Ash Road, Leeds LS1 4AB"],
        ["David Smith", "x12@example.org", "07700 900126", "12 Fore St, Truro TR1 1AA"],
    ];
    for (head, bullet, gap) in [
        ("NAME\n", "", "\n"),
        ("## NAME\n", "", "\n"),
        ("## NAME\n", "- ", ""),
        ("### NAME\n\n", "* ", "\n"),
        ("**NAME**\n", "", "\n"),
        ("**NAME**\n\n", "- ", "\n"),
        ("- NAME\n", "  - ", ""),
        ("1. **NAME**\n", "   - ", ""),
    ] {
        let entry = |[name, details @ ..]: [&str; 4]| {
            head.replace("NAME", name) + &details.map(|detail| format!("{bullet}{detail}\n")).concat()
        };
        let text = people.map(entry).join(gap);
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        let records = findings.chunk_by(|one, next| one.record == next.record);
        let values =
            records.map(|record| Vec::from_iter(record.iter().map(|finding| finding.value.as_str())));
        assert_eq!(Vec::from_iter(values), people, "{text}");
    }
}

#[test]
fn an_address_is_found_below_a_name_in_bold_and_in_a_cell_of_several_lines() {
    check_texts(&[
        "**«PERSON Sarah Jones»**  \n«LOCATION 9 Ash Road»  \n«LOCATION Leeds LS1 4AB»\n",
        "| Name | Contact |\n|---|---|\n| «PERSON Sarah Jones» | «EMAIL_ADDRESS s@example.org»<br>«LOCATION 9 Ash Road, Leeds LS1 4AB» |\n",
        "name,contact\n«PERSON Sarah Jones»,\"«EMAIL_ADDRESS s@example.org»\n«LOCATION 9 Ash Road, Leeds LS1 4AB»\"\n",
        "| Full name | Email | Details |\n|-|-|-|\n| «PERSON Sarah Jones» | «EMAIL_ADDRESS s@example.org» | «LOCATION 9 Ash Road<br>Leeds LS1 4AB» |\n",
    ]);
}

#[test]
fn the_names_that_begin_the_bullets_of_a_team_need_no_common_given_name() {
    let bullet = |name: &str| format!("- **«PERSON {name}»** (Finance) – «EMAIL_ADDRESS x7@example.org»\n");
    check_texts(&[&["Maelle Nedelec", "Oyelaran Fashola", "Ilyes Bouzid"].map(bullet).concat()]);
}
