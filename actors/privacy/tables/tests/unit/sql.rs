use super::{BOTH, check, check_all};

#[test]
fn dialects_give_the_same_records() {
    check_all(
        &[
            "INSERT INTO users (name, dob) VALUES ('Marit', '1984-03-09'), ('Tobias', '1979-11-21');",
            "-- insert\ninsert or replace into main.\"users\"(\"name\",\"dob\")\nvalues\n  ('Marit', DATE '1984-03-09'), -- it's her\n  (E'Tobias', '1979-11-21'::date)\non conflict (name) do nothing;",
            "REPLACE INTO `users` (`name`, `dob`) VALUES (\"Marit\", /* a, b */ '1984-03-09'),(_utf8mb4'Tobias','1979-11-21')",
            "INSERT [dbo].[users] ([name], [dob]) VALUES (N'Marit', CAST(N'1984-03-09' AS Date))\nGO\nINSERT [dbo].[users] ([name], [dob]) VALUES (N'Tobias', TO_DATE('1979-11-21', 'YYYY-MM-DD'))",
            "CREATE TABLE IF NOT EXISTS Users (name VARCHAR(9) DEFAULT 'a,b', dob NUMERIC(8, 2), PRIMARY KEY (name));\nCREATE TABLE b (x);\nINSERT INTO users VALUES('Marit','1984-03-09');\nINSERT INTO users VALUES('Tobias','1979-11-21');",
            "COPY public.users (name, dob, note) FROM stdin;\nMarit\t1984-03-09\t\\N\nTobias\t1979-11-21\t\n\\.\nSELECT 1;\n",
            "COPY users (name, dob) FROM STDIN WITH (FORMAT csv, HEADER);\nname,dob\nMarit,1984-03-09\nTobias,1979-11-21\n\\.\n",
            "     1\tINSERT INTO users (name, dob) VALUES\n     2\t('Marit', '1984-03-09'),\n     3\t('Tobias', '1979-11-21');\n",
            "     1\tCOPY users (name, dob) FROM stdin;\n     2\tMarit\t1984-03-09\n     3\tTobias\t1979-11-21\n",
            " INSERT INTO users (name, dob) VALUES\n-('Marit', '1984-03-09');\n+($$Tobias$$, '1979-11-21');\n",
            "INSERT INTO users (name, dob) VALUES\n('Marit', '1984-03-09\n('Tobias', '1979-11-21');",
            "INSERT INTO users (name, dob) VALUES\n('Marit', '1984-03-09'),\n# page 2\n... more ...\n('Tobias', '1979-11-21');",
            "INSERT ALL INTO users (name, dob) VALUES ('Marit', '1984-03-09') INTO users (name, dob) VALUES ('Tobias', '1979-11-21')",
            "INSERT INTO users (name, dob) VALUES\n('Marit', '1984-03-09),\n('Tobias', '1979-11-21",
        ],
        &format!("users={BOTH}"),
    );
}

#[test]
fn strings_end_where_they_should() {
    for name in ["O''Brien", r"O\'Brien", "O'Brien", r"C:\", "a, (b); c", "two\nlines", "Åsa"] {
        let text = format!("INSERT INTO t (name, n) VALUES ('{name}', 1.5), ('Bo', 536904399);");
        check(&[(&text, &format!("t=[{{name={name}, n=1.5}}, {{name=Bo, n=536904399}}]"))]);
    }
}

#[test]
fn expressions_and_parameters_are_no_values() {
    #[rustfmt::skip]
    let items = [
        "?", "$1", ":name", "@name", "%s", "%(name)s", "NULL", "DEFAULT", "NOW()", "f(a, g('a', 2))", "nextval('a')", "name", "'%s'", "'{name}'", "'${name}'",
        "'$name'", "'\" + name + \"'", "'a' || b", "(SELECT 'a', 1)", "ARRAY['a', 'b']", "X'00'",
    ];
    for item in items {
        check(&[
            (&format!("INSERT INTO t (name, city) VALUES ({item}, 'Ulm')"), "t=[{city=Ulm}]"),
            (&format!("db.run(\"INSERT INTO t (name) VALUES ({item})\", ('x'))"), ""),
        ]);
    }
}

#[test]
fn each_table_has_its_list() {
    check(&[
        ("INSERT INTO a (x) VALUES (1); INSERT INTO b VALUES (2);", "a=[{x=1}], b=[{=2}]"),
        ("copy(\"COPY t (name) FROM STDIN\");\nrun()\n", ""),
        ("COPY t (name, n) FROM stdin;\nMarit\t1\nThe rest is cut off.\n", "t=[{name=Marit, n=1}]"),
        ("Insert the values (all) into a table (or two).", ""),
    ]);
}
