//! Tables, assignments and headings in which a value doesn't stand where the regular form has it.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

/// Returns a letter for the record of each finding in an HTML table.
fn records(headings: &str, rows: &str) -> String {
    let text = format!("<table><tr><th>{}</tr>{rows}</table>", headings.replace(',', "<th>"));
    let mut seen = Vec::new();
    let mut letters = String::new();
    for finding in Detector::builtin().scan_text(&text, &Hints::default()).unwrap() {
        if !seen.contains(&finding.record) {
            seen.push(finding.record);
        }
        let index = seen.iter().position(|record| *record == finding.record).unwrap();
        letters.push(char::from(b"abcdefgh"[index]));
    }
    letters
}

#[test]
fn the_rows_that_a_persons_cell_spans_are_hers() {
    let cases = [
        (
            "Email,Address",
            "<tr><td rowspan=2>a@x.org<td>12 Mill Lane<tr><td>3 Quay Street<tr><td>b@x.org<td>9 Low Road",
            "aaabb",
        ),
        (
            "Address,Email",
            "<tr><td>12 Mill Lane<td rowspan=0>a@x.org<tr><td>3 Quay Street<tr><td>9 Low Road",
            "aaaa",
        ),
        ("Email,City", "<tr><td rowspan=2>a@x.org<td>Leeds<tr><td>Potsdam<tr><td>b@x.org<td>Ghent", "aaabb"),
        (
            "Email,Note,Address",
            "<tr><td rowspan=2>a@x.org<td>old<td>12 Mill Lane<tr><td colspan=2>3 Quay Street",
            "aaa",
        ),
        ("Email,Field,Value", "<tr><td rowspan=2>a@x.org<td>surname<td>Trew<tr><td>dob<td>1981-01-02", "aaa"),
        ("Full name,Contact", "<tr><td rowspan=2>Ann Trew<td>a@x.org<tr><td>+44 20 7946 0958", "aaa"),
        // What several people share joins nobody, and neither does an empty cell.
        (
            "Team,Email,Address",
            "<tr><td rowspan=2>Red<td>a@x.org<td>12 Mill Lane<tr><td><td>3 Quay Street",
            "aab",
        ),
        ("Phone,Email", "<tr><td rowspan=2>+44 20 7946 0958<td>a@x.org<tr><td>b@x.org", "aab"),
        ("Email,Address", "<tr><td>a@x.org<td>12 Mill Lane<tr><td><td>3 Quay Street", "aab"),
    ];
    let found = cases.map(|(headings, rows, _)| records(headings, rows));
    assert_eq!(found, cases.map(|(_, _, expected)| expected));
    check_texts(&[
        "<table><tr><th rowspan=2>Address<td>«LOCATION 12 Mill Lane»<tr><td>«LOCATION 3 Quay Street»<tr><th>Plan<td>gold</table>",
    ]);
}

#[test]
fn names_and_literals_pair_up_by_position() {
    check_texts(&[
        "user, password = \"bob\", \"«PASSWORD Jj82lqqz3»\"\n",
        "import os\nhost, password, port = \"db1\", \"«PASSWORD Jj82lqqz3»\", 5432\n",
        "import os\npassword, user = '«PASSWORD Jj82lqqz3»', 'bob'\nprint('a', 'b')\n",
        "import os\nself.hosts, self.password = ['a1b2c3', 'd4e5f6'], '«PASSWORD Jj82lqqz3»'\n",
        "import os\nuser, password = (\n    get(1, 2),\n    '«PASSWORD Jj82lqqz3»',\n)\n",
        "import os\n(user, password) = ('bob', '«PASSWORD Jj82lqqz3»')\n",
        "package main\n\nfunc main() {\n\tuser, password := \"bob\", \"«PASSWORD Jj82lqqz3»\"\n}\n",
        "package main\n\nvar user, password string = \"bob\", \"«PASSWORD Jj82lqqz3»\"\n",
        "const [user, password] = ['bob', '«PASSWORD Jj82lqqz3»'];\n",
        "fn main() {\n    let (mut password, user): (&str, &str) = \
         (\"«PASSWORD Jj82lqqz3»\", \"bob\");\n}\n",
        "<?php\nlist($user, $password) = ['bob', '«PASSWORD Jj82lqqz3»'];\n",
        // These commas separate declarations, arguments and words.
        "var user, password = '«PASSWORD Jj82lqqz3»', port;\n",
        "import os\nconnect(\n    user, password = '«PASSWORD Jj82lqqz3»', port\n)\n",
        "failed, password=\"«PASSWORD Jj82lqqz3»\", retrying",
    ]);
}

#[test]
fn a_bar_in_a_cell_shifts_no_column() {
    let people = "| Source | First name | Last name | DOB |\n|---|---|---|---|\n\
        | web | «PERSON Marit» | «PERSON Oldenkamp» | «DATE_OF_BIRTH 1981-01-02» |\n";
    let person = "«PERSON Tobias» | «PERSON Wrenfield» | «DATE_OF_BIRTH 1975-06-30» |\n";
    let logins = "| Page | User | Password |\n|---|---|---|\n| Wiki | bob | «PASSWORD u7Hhq2ls» |\n";
    check_texts(&[
        &format!("{people}| web|shop | {person}"),
        &format!("{people}| web | shop | mail | {person}"),
        &format!(
            "{logins}| Login | Acme | ann | «PASSWORD zP4mmw81x» |\n| CRM | eve | «PASSWORD Xk2|9fjq7z» |\n"
        ),
        "|User|Password|\n|-|-|\n|bob|«PASSWORD u7Hhq2ls»|\n|eve|«PASSWORD Xk2|9fjq7z»|\n",
        "| Field | Value |\n|---|---|\n| password | «PASSWORD Xk2|9fjq7z» |\n| last name | «PERSON Trew» |\n",
    ]);
}

#[test]
fn a_row_in_quotes_has_its_cells() {
    check_texts(&[
        "\"id,last_name,dob,password\"\r\n\"1,«PERSON Oldenkamp»,«DATE_OF_BIRTH 1981-01-02»,«PASSWORD u7Hhq2ls»\"\r\n",
        "id,note,last_name\n1,new,«PERSON Trew»\n\"2,\"\"late, again\"\",«PERSON Wrenfield»\"\n",
        "\u{feff}\"id;last_name\",,\n\"1;«PERSON Trew»\",,\n\"2;«PERSON Wrenfield»\",,\n",
        "\"id,\"\"last_name\"\"\";\n\"1,\"\"«PERSON Trew»\"\"\";\n",
    ]);
}

#[test]
fn an_expression_is_judged_by_its_column() {
    check_texts(&[
        "[{'cast(password as text)': '«PASSWORD u7Hhq2ls»', 'CAST(p.dob AS VARCHAR(10))': '«DATE_OF_BIRTH 1981-01-02»'}]",
        "[{'last_name::text': '«PERSON Trew»', \"coalesce(first_name,'none')\": '«PERSON Marit»'}]",
        "[{\"last_name || ' x'\": '«PERSON Trew»', 'ifnull(surname, plan)': '«PERSON Wrenfield»'}]",
        "[{'cast(\"date of birth\" as text)': '«DATE_OF_BIRTH 1981-01-02»', 'trim(`last name`)': '«PERSON Trew»'}]",
        "last_name::text,dob::date\n«PERSON Trew»,«DATE_OF_BIRTH 1981-01-02»\n",
        "[{'cast(length(password) as text)': '128', 'cast(plan as text)': 'Gold'}]",
    ]);
}

#[test]
fn a_programs_name_is_no_persons() {
    check_texts(&[
        "\"\"\"\nDoc.\n\"\"\"\nmiddle = [0] * (size // 2) + [37]\nif __name__ == \"__main__\":\n    run()\n",
        "import os\nuser = rows[size // 2]\nname = \"Report\"\n",
        "export class A {\n m() {\n return {\n  client_name: options.clientName ?? 'client-credentials-client',\n };\n }\n}\n",
        "{\"client_name\": \"Heron Desktop\", \"agent_name\": \"mail-sorter\"}",
        "{\"client_name\": \"«PERSON Ann Trew»\"}",
    ]);
}

#[test]
fn angle_brackets_hold_a_value_or_a_placeholder() {
    check_texts(&[
        "last_name=<«PERSON Polglase»>",
        "id=7 last_name=<«PERSON Polglase»> plan=gold",
        "{\"last_name\": \"<«PERSON Polglase»>\"}",
        "plan: gold\nlast_name: <«PERSON Polglase»>\n",
        "plan: gold\nlast_name: &lt;«PERSON Polglase»&gt;\n",
        "plan: gold\nlast_name: &lt;«PERSON Polglase»\n",
        "plan: gold\npassword: «PASSWORD &lt;Xk29fjq7z»\n",
        "password=<«PASSWORD Xk29fjq7z»>",
        "last_name: <Surname>\nfirst_name: <first name>\nfull_name: <Your Name>\npassword: <MyPassword>\n",
        "last_name: &lt;LastName&gt;\npassword: &lt;your password&gt;\napi_key: &lt;Secret&gt;\n",
    ]);
}

#[test]
fn another_finding_does_not_take_an_elements_label_away() {
    check_texts(&[
        r#"<Person dob="«DATE_OF_BIRTH 1984-03-12»"><Id type="ssn">«US_SSN 536904399»</Id></Person>"#,
    ]);
}

#[test]
fn a_date_with_spaces_is_found_whole() {
    for date in ["03 / 04 / 1980", "1980 - 04 - 03", "03 04 1980", "03. 04. 1980"] {
        check_texts(&[&format!("Date of birth: «DATE_OF_BIRTH {date}»\n")]);
    }
}

#[test]
fn a_bulk_update_gives_its_column_to_each_branch() {
    check_texts(&[
        "UPDATE c SET last_name = CASE id WHEN 1 THEN '«PERSON O''Neil»' WHEN 'end' THEN '«PERSON Uren»' END, plan = CASE id WHEN 1 THEN 'Gold' END;",
    ]);
}

#[test]
fn a_password_may_look_like_a_variable_among_others() {
    check_texts(&[
        "user,password\na,«PASSWORD Wint3r2026»\nb,«PASSWORD $ecretPass»\n",
        "password: $dbPass\n",
    ]);
}

#[test]
fn teams_and_page_headings_are_no_people() {
    check_texts(&[
        "Contact: Customer Success\n",
        // A display name is masked, but its words are not sought.
        "From: «PERSON Order Confirmation» <«EMAIL_ADDRESS orders@shop.example»>\nSubject: Your confirmation\n",
        "Contact: «PERSON Success Okafor»\n",
        "EMPNO SURNAME      DOB\n00001 «PERSON FAIRCLOUGH»   «DATE_OF_BIRTH 19840312»\n\x0cACME PAYROLL       PAGE 2\n",
    ]);
}

#[test]
fn a_file_keeps_its_findings_behind_a_mark_or_a_blank_line_and_in_a_diff() {
    let files = [
        "{\"conn\":{\"sensitive\":true,\"value\":\"«SECRET Xk29fjq7zAb»\"}}\n",
        "# «PERSON Sarah Quarrie»\n\n«LOCATION 14 Mill Lane, Exeter EX4 3AB»\n",
        "last_name,comment\n«PERSON Oldenkamp»,\"steps:\n\n1: open\n2: close\"\n«PERSON Renner»,ok\n",
    ];
    for file in files {
        let added = String::from_iter(file.lines().map(|line| format!("+{line}\n")));
        let diff = format!("--- /dev/null\n+++ b.txt\n@@ -0,0 +1,{} @@\n{added}", file.lines().count());
        check_texts(&[&format!("\u{feff}{file}"), &format!("\n{file}"), &diff]);
    }
}

#[test]
fn a_comment_or_a_suffix_leaves_a_value_its_key() {
    check_texts(&[
        "last_name:\n  # old\n  «PERSON Velkov»\naccount_number:\n  # checked\n  # twice\n  «US_BANK_NUMBER 44881273»\n",
        "class A { long accountNumber = «US_BANK_NUMBER 44881273»L; }",
        "fn main() {\n    let account_number = «US_BANK_NUMBER 44881275»u64;\n}\n",
        "Velkov, NI «UK_NINO JK 48 21 90 B», on leave",
        "region,phone,tablet\nEU,120400,33200\nUS,139000,31000\n",
        "{\"phone\": \"E.164\", \"dob\": \"ISO8601\"}",
    ]);
}
