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

#[test]
fn each_entry_of_a_list_is_a_record_with_its_name() {
    let people = [
        ["Sarah Jones", "sj77@example.org", "07700 900125"],
        ["David Smith", "x12@example.org", "07700 900126"],
    ];
    for (entry, fields) in [
        ("1. NAME\n   MAIL\n", 2),
        ("NAME\nMAIL\nPhone: TEL\nTeam: 4\n\n", 3),
        ("- NAME, MAIL\n  tel. TEL, mornings\n", 3),
        ("- NAME, MAIL\n  mornings only, tel. TEL\n", 3),
    ] {
        let fill = |[name, mail, phone]: [&str; 3]| {
            entry.replace("NAME", name).replace("MAIL", mail).replace("TEL", phone)
        };
        let text = people.map(fill).concat();
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        let records = findings.chunk_by(|one, next| one.record == next.record);
        let values =
            records.map(|record| Vec::from_iter(record.iter().map(|finding| finding.value.as_str())));
        assert_eq!(Vec::from_iter(values), [&people[0][..fields], &people[1][..fields]], "{text}");
    }
}

#[test]
fn a_title_may_begin_with_the_surname() {
    check_texts(&[
        "«PERSON Brenchley, Sarah»\n  DOB: «DATE_OF_BIRTH 02/02/1961»\n  Mail: «EMAIL_ADDRESS a@example.org»\n",
        "Sales, North\n  Tel: «PHONE_NUMBER 07700 900911»\n  Mail: «EMAIL_ADDRESS a@example.org»\n",
    ]);
}
