//! What YAML libraries and databases write by default.

use aesp_detect::{Detector, Hints};

use crate::marked::check_texts;

#[test]
fn lists_in_a_list_are_rows() {
    check_texts(&[
        "columns: [id, plan, last_name]\nrows:\n- - 1\n  - gold\n  - «PERSON Polk»\n- - 2\n  - null\n  - «PERSON Kitto»\n",
        "columns:\n  - id\n  - last_name\nrows:\n  - - ''\n    - «PERSON Polk»\n  - - 2\n    - «PERSON Kitto»\nplan: Gold\n",
        "- - id\n  - last_name\n  - dob\n- - 1\n  - «PERSON Polk»\n  - «DATE_OF_BIRTH 1984-03-09»\n",
        "-   - note\n    - last_name\n-   - '- x\n\n      - y'\n    - «PERSON Polk»\n",
        "- [id, note, last_name]\n- [1, 'one\n\n    two', «PERSON Polk»]\n- [2, one two\n    three, «PERSON Kitto»]\n",
        "[['id', 'note', 'last_name'],\n [1,\n  'one '\n  'two',\n  '«PERSON Polk»']]",
        "- - last_name\n  - «PERSON Polk»\n- - password\n  - «PASSWORD Zx81spec»\n",
    ]);
}

#[test]
fn a_symbol_of_ruby_is_a_key() {
    check_texts(&[
        ":password: «PASSWORD Zx81spec»\n",
        "---\n:db:\n  :host: a\n  :password: '«PASSWORD Zx81 spec»'\n",
        "- :name: «PERSON Ann Kitto»\n  :email: «EMAIL_ADDRESS a@x.org»\n  :last_name: «PERSON van der Berg»\n",
        ":password: the one to log in with\n:type password: str\n",
    ]);
}

#[test]
fn generated_and_added_columns_shift_no_keys() {
    check_texts(&[
        "CREATE TABLE c(n,twice generated always as (n*2),last_name,primary key(n));\nINSERT INTO c VALUES(1,'«PERSON Polk»');",
        "CREATE TABLE c(n,twice int AS (n*2) STORED,last_name);\nINSERT INTO c VALUES(1,DEFAULT,'«PERSON Polk»');",
        "CREATE TABLE c(n, UNIQUE(n));\nALTER TABLE c ADD COLUMN password text;\nINSERT INTO c VALUES(1,'«PASSWORD Zx81spec»');",
    ]);
}

#[test]
fn a_mapping_or_a_row_is_one_record() {
    for text in [
        "email: a@x.org\nnote: |\n  one\n\n  two\nlast_name: Polk\n---\nemail: b@x.org\nlast_name: Kitto\n",
        "email: a@x.org\nnote: 'one\n\n  two'\nlast_name: Polk\n---\nemail: b@x.org\nlast_name: Kitto\n",
        "- {email: a@x.org, id: 1,\n  last_name: Polk}\n- {email: b@x.org, id: 2,\n  last_name: Kitto}\n",
        "columns: [email, last_name]\nrows:\n- - a@x.org\n  - Polk\n- - b@x.org\n  - Kitto\n",
    ] {
        let findings = Detector::builtin().scan_text(text, &Hints::default()).unwrap();
        let records = findings.chunk_by(|left, right| left.record == right.record);
        assert_eq!(Vec::from_iter(records.map(<[_]>::len)), [2, 2], "{text}");
    }
}

#[test]
fn each_person_of_a_table_by_columns_is_one_record() {
    for text in [
        r#"{"last_name":{"C001":"Polk","C002":"Kitto"},"email":{"C001":"a@x.org","C002":"b@x.org"}}"#,
        "{'last_name': {'2026-01-05': 'Polk', '2026-01-06': 'Kitto'}, 'email': {'2026-01-05': 'a@x.org', '2026-01-06': 'b@x.org'}}",
        r#"{"last_name":{"a@x.org":"Polk","b@x.org":"Kitto"},"dob":{"a@x.org":"1960-03-05","b@x.org":"1961-04-06"}}"#,
        "   id last_name  \\\n0   7      Polk   \n1   8     Kitto   \n\n   plan  \\\n0  Gold   \n1  Free   \n\n     email  \n0  a@x.org  \n1  b@x.org  ",
        "| email | a@x.org | b@x.org |\n|---|---|---|\n| last_name | Polk | Kitto |\n| plan | Gold | Free |\n",
        "<table>\n<tr><th>last_name</th><td>Polk</td><td>Kitto</td></tr>\n<tr><th>email</th><td>a@x.org</td><td>b@x.org</td></tr>\n</table>",
    ] {
        let result = serde_json::json!(text).to_string();
        let findings = Detector::builtin().scan(result.as_bytes(), &Hints::default()).unwrap();
        let record = |value| findings.iter().find(|finding| finding.value == value).expect(text).record;
        assert_eq!(["Polk", "Kitto"].map(record), ["a@x.org", "b@x.org"].map(record), "{text}");
        assert_ne!(record("Polk"), record("Kitto"), "{text}");
    }
}

#[test]
fn a_grouped_or_described_frame_is_read_by_its_headings() {
    check_texts(&[
        "                      total\nfirst_name last_name       \n«PERSON Morwenna»   «PERSON Penhale»        5\n           «PERSON van Dam»        7\n",
        "                total\nlast_name plan       \n«PERSON Penhale»   Gold      5\n«PERSON Roskill»   Free      7\n",
        concat!(
            "       last_name           email         dob    password\n",
            "count          2               2           2           2\n",
            "unique         2               2           2           2\n",
            "top       «PERSON Tonkin»  «EMAIL_ADDRESS a@post.example»  «DATE_OF_BIRTH 1950-03-05»  «PASSWORD kestrel22x»\n",
            "freq           1               1           1           1\n",
        ),
    ]);
}

#[test]
fn an_index_may_have_the_number_of_a_standard() {
    for id in ["EMPLOYEE-256", "E164", "e3f0a256-1c2d-4e5f-8a9b-0c1d2e3f4a5b"] {
        check_texts(&[&format!(r#"{{"last_name":{{"{id}":"«PERSON Polk»"}}}}"#)]);
    }
}

#[test]
fn the_password_of_redis_is_no_switch() {
    check_texts(&[
        "REDIS_AUTH=«PASSWORD kestrel22x»\n",
        "REDISCLI_AUTH=«PASSWORD kestrel22x» redis-cli ping",
        "REDIS_AUTH=true\n",
    ]);
}

#[test]
fn a_gap_in_one_cell_does_not_make_up_for_an_empty_one() {
    check_texts(&[concat!(
        "id  plan  last_name  notes\n",
        "--  ----  ---------  -------------\n",
        "1   gold  «PERSON Trew»       ok\n",
        "2         «PERSON Oldenkamp»  Called.  Paid\n",
    )]);
}

#[test]
fn groups_of_bits_are_no_phone_number() {
    check_texts(&["/// - Binary: 0001 0010 0011 0100 0101 0110 0111 1000\n"]);
}

#[test]
fn serialised_php_is_read_also_in_a_dump_and_a_cell() {
    let array = r#"a:3:{s:1:"n";N;s:1:"e";s:0:"";s:2:"db";a:2:{s:8:"password";s:8:"«PASSWORD Xk29fjq1»";s:7:"surname";s:4:"«PERSON Polk»";}}"#;
    check_texts(&[
        array,
        &format!("INSERT INTO `wp_options` VALUES (7,'smtp','{}');\n", array.replace('"', "\\\"")),
        &format!("id,option_value\n7,\"{}\"\n", array.replace('"', "\"\"")),
    ]);
}

#[test]
fn each_row_that_pandas_prints_as_a_series_has_its_own_widths() {
    check_texts(&[concat!(
        "id                                      1\nlast_name                          «PERSON Trewin»\n",
        "street                         «LOCATION 12 Fore St»\nName: 0, dtype: object\n",
        "id                            2\nlast_name              «PERSON Polglase»\nstreet       «LOCATION 357 Miranda Square»\n",
        "Name: 1, dtype: object\n",
    )]);
}

#[test]
fn a_grouped_series_keeps_its_figures() {
    check_texts(&[
        "last_name\n«PERSON Polglase»    120\n«PERSON Carlyon»      45\nName: total, dtype: int64\n",
    ]);
}

#[test]
fn an_unusual_row_does_not_take_the_first_line_of_the_next() {
    check_texts(&[concat!(
        "id|last_name|notes|zip\n1|«PERSON Curtis»|ok|«LOCATION TR1 2AB»\n2||ok|«LOCATION TR2 2AB»\n3||ok|«LOCATION TR3 2AB»\n",
        "4|«PERSON Webster»|ok|«LOCATION 02134»\n5|«PERSON Campos»|Todo:\n- call\n- refund|«LOCATION TR4 2AB»\n",
    )]);
}

#[test]
fn a_merge_inserts_rows() {
    check_texts(&[
        "MERGE INTO c t USING s ON t.id = s.id\nWHEN NOT MATCHED THEN INSERT (id, last_name) VALUES (1, '«PERSON Oldenkamp»');",
    ]);
}

#[test]
fn a_literal_in_any_function_of_an_insert_has_its_columns_key() {
    check_texts(&[
        "INSERT INTO c (last_name, ssn) VALUES (COALESCE('«PERSON Trew»', ''), pgp_sym_encrypt('«US_SSN 536904399»', 'k'));",
        "INSERT INTO c (dob, password) VALUES (CONVERT(date, '«DATE_OF_BIRTH 14/03/1981»', 103), HASHBYTES('SHA2_256', '«PASSWORD Tig3r991»'));",
        "INSERT INTO c (last_name, password) VALUES (CONVERT('«PERSON Trew»' USING utf8), current_setting('app.pw1'));",
    ]);
}

#[test]
fn a_literal_in_any_function_of_an_update_has_its_columns_key() {
    check_texts(&[
        "UPDATE users SET password = crypt('«PASSWORD hunter22x»', gen_salt('bf')), last_name = COALESCE('«PERSON Trew»', last_name);",
    ]);
}

#[test]
fn a_row_has_the_columns_of_its_own_table_however_that_was_made() {
    check_texts(&[
        "CREATE TABLE hr.users(id int,last_name text);\nCREATE TABLE shop.users(id int,plan text);\n\
         INSERT INTO hr.users VALUES(1,'«PERSON Velkov»');\nINSERT INTO shop.users VALUES(1,'Gold');\n",
        "CREATE TABLE public.users(id int,last_name text);\nINSERT INTO users VALUES(1,'«PERSON Velkov»');\n",
        "CREATE VIRTUAL TABLE s USING fts5(id,last_name);\nINSERT INTO s VALUES(1,'«PERSON Velkov»');\n",
        "CREATE TABLE s(id int IDENTITY(1,1),last_name text,plan text);\nINSERT INTO s VALUES('«PERSON Velkov»','Gold');\n\
         INSERT INTO s VALUES(7,'«PERSON Zwirner»','Gold');\n",
        "COPY staff (id,last_name) FROM stdin WITH (FORMAT csv);\n1,«PERSON Velkov»\n\\.\n",
        "COPY staff (id, last_name) FROM stdin WITH (FORMAT csv, DELIMITER ';');\n1;«PERSON Velkov»\n\\.\n",
    ]);
}

#[test]
fn a_patch_or_a_program_in_a_string_leaves_the_other_rows_their_keys() {
    for note in [
        "see\n@@ -1 +1 @@\n-a\n+b",
        "\nimport json\nimport sys\nimport typing\n\ndef run():\n    pass",
        "```sh\nls\n```\n```",
    ] {
        check_texts(&[&format!(
            "-- A dump\nBEGIN TRANSACTION;\nCREATE TABLE t(note,last_name);\nINSERT INTO t VALUES('{note}','«PERSON Haverkamp»');\n\
             INSERT INTO t VALUES('ok','«PERSON Velkov»');\nCOMMIT;\n"
        )]);
    }
}
