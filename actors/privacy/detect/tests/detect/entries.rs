//! Lists of people in which a name heads each entry.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

/// Only the second has a common given name.
const NAMES: [&str; 3] = ["Isolde Pennington", "Haruto Nakagawa", "Maren Skovgaard"];
const LAYOUTS: [&str; 12] = [
    "#. NAME\n   - Email: ADDRESS\n   - Plan: gold\n",
    "#) **NAME**\n   Email: ADDRESS\n   Plan: gold\n",
    "[#] NAME\n    Email: ADDRESS\n",
    "• NAME\n  Email: ADDRESS\n",
    "=== NAME ===\nEmail: ADDRESS\n\n",
    "NAME\nSenior Buyer\nEmail: ADDRESS\n\n",
    "NAME\nADDRESS\n\n",
    "#. NAME – ADDRESS\n",
    "* NAME\n:PROPERTIES:\n:EMAIL: ADDRESS\n:END:\n",
    "<div><h3>NAME</h3><p>Email: ADDRESS</p></div>\n",
    "<li><strong>NAME</strong><br>Email: ADDRESS</li>\n",
    "<div><p><b>NAME</b></p><p><b>Email:</b> ADDRESS</p></div>\n",
];

fn list(layout: &str, name: impl Fn(&str) -> String, mail: impl Fn(String) -> String) -> String {
    let entry = |(index, person): (usize, &str)| {
        let address = mail(format!("c{index}@example.org"));
        layout
            .replace('#', &(index + 1).to_string())
            .replace("NAME", &name(person))
            .replace("ADDRESS", &address)
    };
    NAMES.into_iter().enumerate().map(entry).collect()
}

#[test]
fn one_name_speaks_for_the_other_entries() {
    let marked =
        |layout| list(layout, |name| format!("«PERSON {name}»"), |mail| format!("«EMAIL_ADDRESS {mail}»"));
    check_texts(&LAYOUTS.map(marked).each_ref().map(String::as_str));
}

#[test]
fn an_entry_is_a_record_without_the_next_name() {
    for layout in LAYOUTS {
        let text = list(layout, str::to_owned, |mail| mail);
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        for (entry, own) in findings.chunks(2).zip(NAMES) {
            assert_eq!(entry[0].record, entry[1].record, "{text}");
            let record = &text[entry[1].record_span.clone()];
            assert_eq!(
                Vec::from_iter(NAMES.into_iter().filter(|name| record.contains(name))),
                [own],
                "{record}"
            );
        }
    }
}

#[test]
fn a_list_of_other_things_keeps_its_titles() {
    check_texts(&[
        "1. Blue Heron\n   Email: «EMAIL_ADDRESS c1@example.org»\n2. Quiet Harbour\n   Email: «EMAIL_ADDRESS c2@example.org»\n",
        "1. «PERSON John Smith»\n   Email: «EMAIL_ADDRESS c1@example.org»\n2. Front Desk\n   Email: «EMAIL_ADDRESS info@example.org»\n",
        "1. Loan Application\n   Email: «EMAIL_ADDRESS c1@example.org»\n   Born: «DATE_OF_BIRTH 1981-03-04»\n",
    ]);
}

#[test]
fn a_title_is_a_name_in_a_record_without_another() {
    check_texts(&[
        "---\ntitle: «PERSON Sarah Pennington»\nemail: «EMAIL_ADDRESS c1@example.org»\n---\n# «PERSON Sarah Pennington»\n",
        "title: Senior Buyer\nemail: «EMAIL_ADDRESS c1@example.org»\n",
        "title,year\nJane Eyre,1847\nDavid Copperfield,1850\nAnna Karenina,1878\n",
    ]);
}

#[test]
fn an_address_of_html_begins_with_its_name() {
    check_texts(&[
        "<p><b>«PERSON Isolde Pennington»</b><br>«LOCATION 14 Quay Lane»<br>«LOCATION Truro TR1 2HE»</p>",
        "<p><b>Opening Hours</b><br>9 to 5<br>Monday</p>",
    ]);
}

#[test]
fn each_call_and_each_numbered_group_is_a_record() {
    let layouts = [
        "User.create!(name: \"NAME\", email: \"ADDRESS\")\n",
        "USER#_name=NAME\nUSER#_EMAIL=ADDRESS\n",
        "full_name_#: NAME\nemail_#: ADDRESS\n",
    ];
    for layout in layouts {
        let text = list(layout, str::to_owned, |mail| mail);
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        let records = findings.chunk_by(|one, next| one.record == next.record);
        assert_eq!(Vec::from_iter(records.map(<[_]>::len)), [2, 2, 2], "{text}");
    }
}

#[test]
fn a_step_is_no_person() {
    check_texts(&[
        "- name: Request Certificate\n  command: certbot --email «EMAIL_ADDRESS ops@example.org»\n",
        "- name: Change version and sync\n  run: |\n    git config user.email \"«EMAIL_ADDRESS ops@example.org»\"\n",
        "- name: «PERSON Sarah Miller»\n  command: North\n  email: «EMAIL_ADDRESS c1@example.org»\n",
    ]);
}
