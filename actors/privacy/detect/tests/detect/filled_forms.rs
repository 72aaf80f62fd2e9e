//! Forms as people fill them in, and programs print them.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

#[test]
fn a_name_counts_on_a_line_of_underscores() {
    check_texts(&[
        "APPLICATION FORM\n\nFull name: «PERSON Sipho Dlamini»__________\nEmail: «EMAIL_ADDRESS sd@example.org»\n",
        "Last name: ___«PERSON Dlamini»____  First name: __«PERSON Sipho»___\n",
        "Last name: __________\nFirst name: _______\n",
    ]);
}

#[test]
fn labels_may_be_bold_above_their_values_or_stand_in_two_columns() {
    check_texts(&[
        "**Last name**\n«PERSON Dlamini»\n**First name**\n«PERSON Sipho»\n**Date of birth**\n«DATE_OF_BIRTH 06/03/1979»\n",
        "Last Name       «PERSON Oldenkamp»    First Name   «PERSON Marit»\nDate of Birth   «DATE_OF_BIRTH 02/01/1981»   Sex          F\n",
        "Last Name   «PERSON Oldenkamp»   First Name   «PERSON Marit»\nDate of Birth   «DATE_OF_BIRTH 02/01/1981»   Sex  F\n",
        "Last Name,«PERSON Oldenkamp»,First Name,«PERSON Marit»\nDate of Birth,«DATE_OF_BIRTH 02/01/1981»,Sex,F\n",
        "Name,Department,Email,Title\n«PERSON Ann Street»,Sales,«EMAIL_ADDRESS a@x.example»,Head\n",
    ]);
}

#[test]
fn a_numbered_heading_begins_a_record() {
    for heading in ["Customer #N", "[N]", "Result N:", "## Customer N"] {
        let [first, second] = ["1", "2"].map(|number| heading.replace('N', number));
        let text = format!(
            "{first}\nEmail: a@x.example\n{second}\nFull name: Ingvild Haugland\nEmail: b@x.example\n"
        );
        let findings = Detector::builtin().scan_text(&text, &Hints::default()).unwrap();
        let [other, name, own] = &findings[..] else { panic!("{findings:?}") };
        assert!(name.record == own.record && name.record != other.record, "{heading}");
    }
}

#[test]
fn types_and_object_identifiers_are_no_values() {
    check_texts(&[
        "package app\n\nimport java.time.LocalDate\n\ndata class Login(val user: String, val password: CharArray)\n",
        "package app\n\ncase class User(firstName: FirstName, lastName: NonEmptyString, password: HashedPw)\n",
        "import pandas as pd\n\ndf = pd.read_csv(\"a.csv\", dtype={\"zip_code\": \"Int64\"})\n",
        "class NameOID:\n    STREET_ADDRESS = ObjectIdentifier(\"2.5.4.9\")\n",
        "export const F = () => (\n  <Input type=\"password\" value={pw} />\n);\n",
        "<Input type=\"password\" value={pw} />",
        "<Input password={props.pw}/>",
    ]);
}
