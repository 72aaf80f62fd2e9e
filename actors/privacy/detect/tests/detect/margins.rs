//! Files of lines, as `diff`, `cat -n`, `grep` and mail programs show them.

use aesp_detect::{Detector, Hints};

use crate::{
    marked::{check_texts, drawn},
    masked,
};

const FILES: [&str; 16] = [
    "db:5432:app:app:«PASSWORD {a12}»",
    "db.internal:5432:crm:app:«PASSWORD {a12}»\n*:*:*:postgres:«PASSWORD grey heron»",
    "machine example.org login app password «PASSWORD {a12}»",
    "machine example.org\n  login app\n  password «PASSWORD {a12}»",
    "machine example.org\nlogin app\npassword «PASSWORD {a12}»",
    "app:«PASSWORD_HASH $apr1${a8}${a22}»",
    "app:«PASSWORD_HASH $6${a16}${a86}»:19000:0:99999:7:::",
    "DB_PASSWORD=«PASSWORD {a12}»",
    "export DB_PASSWORD='«PASSWORD {a12}»'",
    "db.password=«PASSWORD {a12}»",
    "[client]\npassword = «PASSWORD {a12}»",
    "db:\n  password: «PASSWORD {a12}»",
    "requirepass «PASSWORD {a12}»",
    "ENV DB_PASSWORD «PASSWORD {a12}»",
    "open 'app:«PASSWORD {a12}»@tcp(db:3306)/crm'",
    "postgres://app:«PASSWORD {a12}»@db/crm",
];
/// What stands before the text, and before each line.
const MARGINS: [(&str, &str); 16] = [
    ("", ""),
    ("", "+"),
    ("", "-"),
    ("", " "),
    ("@@ -1 +1 @@\n", "+"),
    ("@@ -1 +1 @@\n", "-"),
    ("@@ -1 +1 @@\n", " "),
    ("", "    12\t"),
    ("", "    12→"),
    ("", "12:"),
    ("", "home/.secrets:12:"),
    ("", "logins:12:"),
    ("", "> "),
    ("", ">> "),
    ("", "< "),
    ("", "> +"),
];

#[test]
fn a_password_is_found_behind_every_margin() {
    let mut cases = Vec::new();
    for file in FILES {
        for (heading, margin) in MARGINS {
            cases.push(format!("{heading}{margin}{}\n", file.replace('\n', &format!("\n{margin}"))));
        }
    }
    check_texts(&Vec::from_iter(cases.iter().map(String::as_str)));
}

#[test]
fn masking_keeps_every_lines_margin() {
    let long = [
        "-----BEGIN {}PRIVATE KEY-----\n{a64}\n{a63}\n{a20}\n-----END PRIVATE KEY-----",
        "db:\n  password: >-\n    {a12}\n    {a13}\n  port: 25",
        "billing_address: |\n  27 Marlowe Road\n  Leeds\nplan: free",
        "id,billing_address,plan\n1,\"27 Marlowe Road\nLeeds LS6 2AB\",free",
        "From: Ann\n Polglase <ann@example.org>\nTo: bob@example.org\nSubject: Hello",
    ];
    let mut wrong = Vec::new();
    for file in FILES.into_iter().chain(long) {
        let file = drawn(file).replace("«PASSWORD_HASH ", "").replace("«PASSWORD ", "").replace('»', "");
        // A space alone is indentation.
        for (heading, margin) in
            MARGINS.into_iter().filter(|(heading, margin)| !format!("{heading}{margin}").trim().is_empty())
        {
            let text = format!("{heading}{margin}{}\n", file.replace('\n', &format!("\n{margin}")));
            let found =
                masked(text.as_bytes(), &Detector::builtin().scan_text(&text, &Hints::default()).unwrap());
            let kept = found[heading.len()..].lines().filter(|line| line.starts_with(margin)).count();
            if kept != file.lines().count() {
                wrong.push(format!("{text:?} gave {found:?}"));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

#[test]
fn both_sides_of_a_changed_block_are_masked() {
    check_texts(&[
        "@@ -1,4 +1,4 @@\n smtp:\n   password: >-\n-    «PASSWORD {a12}»\n+    «PASSWORD {a13}»\n   port: 25\n",
        "@@ -1,2 +1,2 @@\n client_secret: >-\n-  «SECRET {a24}»\n+  «SECRET {a25}»\n",
        "@@ -1,3 +1,3 @@\n billing_address: |\n-  «LOCATION 27 Marlowe Road»\n+  «LOCATION 4 Mill Lane»\n   «LOCATION Leeds»\n",
    ]);
}

#[test]
fn a_secrets_data_is_found_without_its_kind() {
    check_texts(&[
        "+++ b/db.yaml\n@@ -5,4 +5,4 @@ metadata:\n   namespace: y\n type: Opaque\n data:\n-  conn: «SECRET b3R0ZXJvdHRlcjI=»\n+  conn: «SECRET aGVyb25oZXJvbjk5»\n",
        "+++ b/db.yaml\n@@ -9 +9 @@ data:\n+  conn: \"«SECRET b3R0ZXJvdHRlcjI=»\"\n",
        "+++ b/secrets.yaml\n@@ -9 +9 @@\n+  seed: «SECRET {a43}=»\n",
        "+++ b/settings.yaml\n@@ -9,2 +9,2 @@ data:\n+  mode: readonly\n+  level: Standard\n",
    ]);
}

#[test]
fn a_lettered_number_or_a_time_is_no_part_of_the_first_cell() {
    check_texts(&[
        "L1: password,id\nL2: «PASSWORD Tulp4413xq»,6\nL3: «PASSWORD sunflower»,2\n",
        "L9: [\nL10:   {\nL11:     \"id\": 2,\nL12:     \"surname\": \"«PERSON Haugland»\"\nL13:   }\nL14: ]\n",
        "2026-01-02T10:00:00.123Z password,id\n2026-01-02T10:00:00.124Z «PASSWORD Tulp4413xq»,6\n",
    ]);
}

#[test]
fn a_tools_notice_is_no_row_and_ends_no_table() {
    check_texts(&[
        "id  last_name\n1   «PERSON Oldenkamp»\n... (truncated)\n7   «PERSON Vlaicu»\nExit code: 0\n",
        "last_name,plan\n«PERSON Oldenkamp»,gold\n[Output truncated: 4,200 more characters]\n«PERSON More»,gold\n",
        "     1\tlast_name,plan\n     2\t«PERSON Oldenkamp»,gold\n... [120 lines truncated] ...\n   123\t«PERSON Vlaicu»,gold\n",
        "[\n[\"last_name\", \"plan\"],\n[\"«PERSON Oldenkamp»\", \"gold\"],\n[truncated]\nExit code: 0\n[\"«PERSON Vlaicu»\", \"gold\"]\n]\n",
    ]);
}

#[test]
fn numbered_lines_go_on_after_a_gap_and_before_a_digit() {
    check_texts(&[
        "1:| id | last_name |\n2:|---|---|\n3:| 1 | «PERSON Oldenkamp» |\n--\n30:| 4 | «PERSON Vlaicu» |\n",
        "1:id  last_name\n2:--  ---------\n3:1   «PERSON Oldenkamp»\n...\n9:7   «PERSON Vlaicu»\n",
    ]);
}

#[test]
fn each_of_several_outputs_keeps_its_own_headings() {
    check_texts(&[
        "id  last_name   dob\n1   «PERSON Oldenkamp»   «DATE_OF_BIRTH 1981-01-02»\nplan  dob         first_name\ngold  «DATE_OF_BIRTH 1984-07-08»  «PERSON Oyelaran»\n",
        "id  last_name   plan\n1   «PERSON Oldenkamp»   gold\n$ cat b\nplan  seats       first_name\ngold  12          «PERSON Oyelaran»\n",
        "[\n[\"id\", \"last_name\"],\n[\"1\", \"«PERSON Oldenkamp»\"]\n]\nSELECT id, last_name\nFROM customers\nWHERE id = 1;\n",
    ]);
}

#[test]
fn a_list_of_lists_in_a_program_has_its_headings() {
    check_texts(&[
        "import csv\n\ndef save(out):\n    rows = [\n        [\"last_name\", \"password\", \"age\"],\n        [\"«PERSON Oldenkamp»\", \"«PASSWORD Tulp4413xq»\", 41],\n    ]\n    out.writerows(rows)\n",
        "import x from 'x';\nexport function f(row) {\n  return [['Last name', 'Total'], [row.lastName, sum]];\n}\n",
        "import x from 'x';\nexport function f() {\n  return [['password', 'confirm'], ['token', 'expires']];\n}\n",
    ]);
}

#[test]
fn a_margin_that_each_line_repeats_is_no_column() {
    check_texts(&[
        "10:00:01  id  last_name  plan\n10:00:01  1   «PERSON Oldenkamp»  gold\n10:00:02  2   «PERSON Vlaicu»     gold\n10:00:02  Job Finished OK\n",
        "E       id  last_name  plan\nE       1   «PERSON Oldenkamp»  gold\n",
        "   9   │ last_name,plan\n  10   │ «PERSON Oldenkamp»,gold\n  11   │ «PERSON Vlaicu»,gold\n",
        "1,2d0\n< last_name,plan\n< «PERSON Oldenkamp»,gold\n",
        "remote: [\nremote: [\"id\", \"last_name\"],\nremote: [\"1\", \"«PERSON Oldenkamp»\"]\nremote: ]\n",
    ]);
}

#[test]
fn a_table_is_read_below_a_warning_and_below_a_line_with_a_bar() {
    check_texts(&[
        "/app/a.py:3: UserWarning: x\n  df = f(x)\n   id last_name\n0   1    «PERSON Tammen»\n1   2     «PERSON Onken»\n",
        "import pandas as pd\n\n id | last_name\n----+----------\n  1 | «PERSON Tammen»\n",
        "2026-01-02 10:00:00 | INFO | done\n+----+-----------+\n| id | last_name |\n+----+-----------+\n|  1 | «PERSON Tammen»    |\n+----+-----------+\n",
    ]);
}

#[test]
fn a_heading_is_read_where_a_narrow_column_cuts_or_wraps_it() {
    check_texts(&[
        "┏━━━━┳━━━━━━━━━┓\n┃ id ┃ last_n… ┃\n┡━━━━╇━━━━━━━━━┩\n│ 1  │ «PERSON Tammen»  │\n└────┴─────────┘\n",
        "┌─────┬────────────┐\n│ id  ┆ date_of_bi │\n│ --- ┆ rth        │\n│ i64 ┆ ---        │\n│     ┆ str        │\n╞═════╪════════════╡\n│ 1   ┆ «DATE_OF_BIRTH 1981-03-14» │\n└─────┴────────────┘\n",
    ]);
}

#[test]
fn a_repeated_margin_is_no_part_of_the_first_cell() {
    check_texts(&[
        "[INFO] last_name,plan\n[INFO] «PERSON Oldenkamp»,gold\n[INFO] «PERSON Vlaicu»,gold\n",
        "a/b.txt:1: last_name | plan\na/b.txt:2:-----------+-----\na/b.txt:3: «PERSON Oldenkamp» | gold\n",
        "import pandas as pd\n\n{\"columns\": [\"id\", \"last_name\"],\n\"rows\": [\n[1, \"«PERSON Oldenkamp»\"]\n]}\n",
    ]);
}

#[test]
fn a_title_with_empty_cells_changes_no_finding() {
    check_texts(&[
        "Logins,,\nSite,Username,Password\nbank,jd,«PASSWORD lemontree»\nshop,x,«PASSWORD sunshine»\n",
        ",,\nSite,Username,Password\nbank,jd,«PASSWORD lemontree»\nshop,x,«PASSWORD sunshine»\n",
        "sep=,\nSite,Username,Password\nbank,jd,«PASSWORD lemontree»\nshop,x,«PASSWORD sunshine»\n",
        "Logins,,\n,,\nSite,Username,Password\nbank,jd,«PASSWORD lemontree»\nshop,x,«PASSWORD sunshine»\n",
        "Team,,\n«PERSON John Smith»,Sales,Leeds\n«PERSON Mary Jones»,Support,York\n",
        "Logins,\nSite,Password\nbank,«PASSWORD lemontree»\nshop,«PASSWORD sunshine»\n",
        "Timesheet,,\nEmployee,Project,Hours\n«PERSON John Smith»,Apollo,8\n«PERSON Mary Jones»,Gemini,7\n",
        "Staff list,,,\n,,,\nEmployee,Dept,Start,Salary\n«PERSON John Smith»,IT,2020-01-01,20\n«PERSON Mary Jones»,HR,2020-01-01,200\n",
    ]);
}
