//! Diffs leave out lines, and cut the one in a hunk's heading.

use crate::{details::after, marked::check_texts};

/// Returns a diff whose heading has a line, padded at `§` to the length at which git cuts.
fn diff(file: &str, cut_line: &str, lines: &str) -> String {
    let unmarked = regex::Regex::new("«[A-Z_]+ |»|§").unwrap().replace_all(cut_line, "");
    let heading = cut_line.replace('§', &"z".repeat(80 - unmarked.len()));
    format!("--- a/{file}\n+++ b/{file}\n@@ -4,4 +4,4 @@ {heading}\n{lines}")
}

#[test]
fn a_value_that_a_heading_cuts_is_masked() {
    let row = " x,«EMAIL_ADDRESS b@example.org»,«CREDIT_CARD 4012888888881881»,free\n";
    check_texts(&[
        &diff("a.csv", "§,«EMAIL_ADDRESS a@example.org»,«CREDIT_CARD 401288888888188»", row),
        &diff("a.csv", "§,«EMAIL_ADDRESS dtrevail81@exam»", row),
        &diff("a.csv", "§,email,card_num", row),
        &diff(".env", "DATABASE_URL=postgres://§:«PASSWORD p7c41e9b02fd»", " A=1\n"),
        &diff(".env", "DATABASE_URL=postgres://§:543", " A=1\n"),
    ]);
}

#[test]
fn the_columns_before_a_cut_keep_their_keys() {
    let row = "(5, '«PERSON Hocking»', '«DATE_OF_BIRTH 1984-01-02»', 'free')";
    for end in [",", ", pla", ", \"pla", ", plan)", ", plan) VAL"] {
        let head = format!("INSERT INTO § (id, last_name, dob{end}");
        check_texts(&[&diff("a.sql", &head, &format!("   {row},\n-  {row};\n+  {row};\n"))]);
    }
}

#[test]
fn rows_of_sql_and_html_need_no_header() {
    for form in [
        "INSERT INTO users VALUES(3, 'NAME', 'MAIL');",
        "    (3, N'NAME', N'MAIL'),",
        "<tr><td>3</td><td class=\"n\">NAME</td><td>MAIL</td></tr>",
    ] {
        let row = |name, mail| {
            form.replace("NAME", &format!("«PERSON {name}»"))
                .replace("MAIL", &format!("«EMAIL_ADDRESS {mail}@example.org»"))
        };
        let first = row("Kerra Nankivell", "knankivell");
        let second = row("Jago Rowse", "u6");
        check_texts(&[&format!("@@ -4 +4,2 @@\n {first}\n+{second}\n")]);
    }
}

#[test]
fn each_side_of_a_diff_is_read_as_its_file() {
    for (file, before, line, after) in [
        ("a.json", " \"args\": [\n  \"--password\",\n", " \"§\"", " ]\n"),
        ("a.js", " const c = {\n   password:\n", "    '§',", " };\n"),
        ("a.plist", " <key>Password</key>\n", "<string>§</string>", ""),
        ("a.sql", " INSERT INTO u (id, password)\n", "VALUES (1, '§');", ""),
        ("a.py", " p = os.getenv(\n     \"DB_PASSWORD\",\n", "    \"§\",", " )\n"),
    ] {
        let old = line.replace('§', "«PASSWORD zK81mmqa66Gc81»");
        let new = line.replace('§', "«PASSWORD yL92mmqa77Hd92»");
        check_texts(&[&format!(
            "--- a/{file}\n+++ b/{file}\n@@ -1,4 +1,4 @@\n{before}-{old}\n+{new}\n{after}"
        )]);
    }
}

#[test]
fn the_heading_of_a_padded_table_is_masked_like_the_rows_below() {
    for gap in ["  ", "  | "] {
        let row =
            ["«PERSON Jago»  ", "«PERSON Uren»  ", "«EMAIL_ADDRESS jago.uren@example.org»", "free"].join(gap);
        let cut = ["«PERSON Sarah» ", "«PERSON Miller»"].join(gap);
        check_texts(&[&format!(
            "+++ b/a.txt\n@@ -5,5 +5,5 @@ {cut}{gap}«EMAIL_ADDRESS sarah@exa»\n {row}\n"
        )]);
    }
}

#[test]
fn a_notebooks_table_is_read_in_a_diff_and_an_excerpt() {
    let lines = [
        r#"     "text/plain": ["#,
        r#"      "   first_name  last_name         dob\n","#,
        r#"      "0       «PERSON Wenna»   «PERSON Polglase»  «DATE_OF_BIRTH 1981-01-02»\n","#,
        r#"      "1        «PERSON Jory»    «PERSON Trevail»  «DATE_OF_BIRTH 1975-03-04»""#,
        "     ]",
    ];
    let added = lines.map(|line| format!("+{line}\n")).concat();
    check_texts(&[&lines.join("\n"), &format!("--- a/n.ipynb\n+++ b/n.ipynb\n@@ -9,0 +10,5 @@\n{added}")]);
}

#[test]
fn a_value_that_replaces_a_hidden_one_or_stands_among_such_is_masked() {
    let later = after(
        "[api_keys]\nbilling = \"f1bbcdcbfa53e0a8\"\nsearch = \"2e2ac13ef8e8d8d2\"\nmaps = \"6a99b4b1f77dd0fc\"\n",
    );
    for (lines, expected) in [
        (
            "-maps = \"81af155173f23d1e\"\n+maps = \"6a99b4b1f77dd0fc\"\n",
            "-maps = \"[SECRET]\"\n+maps = \"[SECRET]\"\n",
        ),
        ("-  maps: 6a99b4b1f77dd0fc\n+  maps: 81af155173f23d1e\n", "-  maps: [SECRET]\n+  maps: [SECRET]\n"),
        (
            " \"f1bbcdcbfa53e0a8\",\n \"2e2ac13ef8e8d8d2\",\n+\"81af155173f23d1e\"\n",
            " \"[SECRET]\",\n \"[SECRET]\",\n+\"[SECRET]\"\n",
        ),
        (
            "-maps = \"6a99b4b1f77dd0fc\"\n+maps = load_key2(name)\n",
            "-maps = \"[SECRET]\"\n+maps = load_key2(name)\n",
        ),
        (
            "-maps = \"6a99b4b1f77dd0fc\"\n+maps = \"${MAPS_KEY_2}\"\n",
            "-maps = \"[SECRET]\"\n+maps = \"${MAPS_KEY_2}\"\n",
        ),
        (
            " maps = \"6a99b4b1f77dd0fc\"\n+zone = \"europe-west3-a\"\n",
            " maps = \"[SECRET]\"\n+zone = \"europe-west3-a\"\n",
        ),
    ] {
        let heading = "--- a/keys\n+++ b/keys\n@@ -4,2 +4,2 @@\n";
        assert_eq!(later(&format!("{heading}{lines}")), format!("{heading}{expected}"));
    }
}

#[test]
fn strong_passwords_side_by_side_need_no_section() {
    check_texts(&[
        "--- a/a.yml\n+++ b/a.yml\n@@ -6,3 +6,3 @@ smtp:\n     u4: «PASSWORD Xk4dkso!a»\n-    u5: «PASSWORD Pq7#mmzr2»\n+    u5: «PASSWORD Zz7dkso$a»\n     u6: «PASSWORD Rr9qpwoTb»\n",
        "--- a/a.yml\n+++ b/a.yml\n@@ -6,3 +6,3 @@ jobs:\n     a: Build2024Linux\n-    b: Build2024Win64\n+    b: Build2025Win64\n",
    ]);
}

#[test]
fn a_row_that_is_cut_in_a_cell_of_several_lines_keeps_its_columns() {
    check_texts(&[concat!(
        "--- a/c.csv\n+++ b/c.csv\n@@ -7,7 +7,7 @@\n «LOCATION LS2 6AE»\",«DATE_OF_BIRTH 1962-04-13»,basic\n",
        " 3,«PERSON Tadhg Trubshaw»,\"«LOCATION 6 Weir Close»\n «LOCATION Leeds»\n",
        "-«LOCATION LS3 6AE»\",«DATE_OF_BIRTH 1963-04-13»,basic\n+«LOCATION LS3 6AE»\",«DATE_OF_BIRTH 1963-04-13»,gold\n",
        " 4,«PERSON Chidi Okonkwo»,\"«LOCATION 7 Weir Close»\n «LOCATION Leeds»\n «LOCATION LS4 6AE»\",«DATE_OF_BIRTH 1964-04-13»,basic\n",
        " 5,«PERSON Yusra Zelenka»,\"«LOCATION 8 Weir Close»\n",
    )]);
}

#[test]
fn a_rotated_key_is_found_without_its_labels() {
    check_texts(&[
        "@@ -2,2 +2,2 @@\n-«PRIVATE_KEY MIICdwIBADANBgkqhkiG9w0BAQEFAAS{a33}»\n-«PRIVATE_KEY {a64}»\n\
         +«PRIVATE_KEY MIICXwIBAAKBg{a51}»\n+«PRIVATE_KEY {a63}=»\n",
    ]);
}
