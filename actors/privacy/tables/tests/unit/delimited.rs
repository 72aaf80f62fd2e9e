use super::{BOTH, check, check_all};

#[test]
fn dialects_give_the_same_records() {
    check_all(
        &[
            "name,dob\nMarit,1984-03-09\nTobias,1979-11-21\n",
            "\u{feff}name;dob\r\nMarit;1984-03-09\r\nTobias;1979-11-21",
            "sep=;\nname;dob\rMarit;1984-03-09\rTobias;1979-11-21\r",
            "name\tdob\r\r\nMarit\t1984-03-09\r\r\nTobias\t1979-11-21\r\r\n",
            "name|dob\nMarit|1984-03-09\nTobias|1979-11-21\n",
            "name | dob\nMarit | 1984-03-09\nTobias | 1979-11-21\n",
            "name, dob\nMarit, 1984-03-09\nTobias, 1979-11-21\n",
            "name,dob\nMarit, 1984-03-09\nTobias, 1979-11-21\n",
            "\"name\", \"dob\"\n\"Marit\", \"1984-03-09\"\n\"Tobias\" , 1979-11-21\n",
            "'name','dob'\n'Marit','1984-03-09'\n'Tobias','1979-11-21'\n",
            "name,dob,\nMarit,=\"1984-03-09\",\nTobias,\"=\"\"1979-11-21\"\"\",\n",
            "# name,dob\nMarit,1984-03-09\nTobias,1979-11-21\n",
        ],
        BOTH,
    );
}

#[test]
fn other_lines_are_left_out() {
    check_all(
        &[
            "Customers, by age\nname,dob\nMarit,1984-03-09\n\n\nTobias,1979-11-21\n\nThat is all, thanks.\n",
            "Customers,\nname,dob\nMarit,1984-03-09\n# checked by us, twice\nTobias,1979-11-21\n",
            "name,dob\nMarit,1984-03-09\nTobias,1979-11-21\nTell me if you need more, thanks.\n",
            "Report,2024\nname,dob\nMarit,1984-03-09\nname,dob\nTobias,1979-11-21\n",
            "Here:\n```csv\nname,dob\nMarit,1984-03-09\nTobias,1979-11-21\n```\nOne,Two\n",
            "    name,dob\n    Marit,1984-03-09\n    ... 12 more rows ...\n    Tobias,1979-11-21\n",
            "name,dob\nMarit,1984-03-09\nTobias,1979-11-21\n\nsku,price\nA1,30\n",
            "name,dob\nMarit,1984-03-09\nTobias,1979-11-21\n\nOrders\nsku,price,count\nA1,30,2\n",
        ],
        BOTH,
    );
}

#[test]
fn margins_are_left_out() {
    check_all(
        &[
            "     1\tname,dob\n     2\tMarit,1984-03-09\n     3\t\n     4\tTobias,1979-11-21\n",
            "     1\tname\tdob\n     2\tMarit\t1984-03-09\n     3\tTobias\t1979-11-21\n",
            "1→name,dob\n2→Marit,1984-03-09\n3→Tobias,1979-11-21\n",
            "1:name,dob\n2-Marit,1984-03-09\n--\n14:Tobias,1979-11-21\n",
            "a b/c.csv:1:name,dob\na b/c.csv:2:Marit,1984-03-09\na b/c.csv:9:Tobias,1979-11-21\nd.csv:4:A,B\n",
            "c.csv:name,dob\nc.csv:Marit,1984-03-09\nc.csv:Tobias,1979-11-21\n",
            "--- a/c\n+++ b/c\n@@ -1,2 +1,2 @@\n name,dob\n-Marit,1984-03-09\n@@ -8 +8 @@\n+Tobias,1979-11-21\n--- a/d,e\n",
            "@@ -1 +1,3 @@\n-name,born\n+name,dob\n+Marit,1984-03-09\n+Tobias,1979-11-21\n\\ No newline at end of file\n",
            "@@ -7,1 +7,2 @@ name,dob\n Marit,1984-03-09\n+Tobias,1979-11-21\n",
            "> name,dob\n> Marit,1984-03-09\n> Tobias,1979-11-21\n",
        ],
        BOTH,
    );
}

#[test]
fn quotes_hold_delimiters_and_never_swallow_rows() {
    let notes = [
        ("\"called twice\nwants a refund\"", "called twice\nwants a refund"),
        ("\"a, \"\"b\"\"\n\nc, d\"", "a, \"\"b\"\"\n\nc, d"),
        (r#""said \"no\", twice""#, r#"said \"no\", twice"#),
        (r#""C:\files\""#, r"C:\files\"),
        (r#""the "big" one""#, r#"the "big" one"#),
        (r#""big" one"#, r#""big" one"#),
        ("5\" disk", "5\" disk"),
        ("\"never closed", "never closed"),
        ("Elm Rd 7, Leeds", "Elm Rd 7, Leeds"),
    ];
    for (written, note) in notes {
        for (last_written, last) in [("ok", "ok"), ("\"ok\"", "ok"), ("6\"", "6\"")] {
            let text = format!("name,note\nMarit,{written}\nTobias,{last_written}\n");
            check(&[(&text, &format!("[{{name=Marit, note={note}}}, {{name=Tobias, note={last}}}]"))]);
        }
    }
    check(&[("name,city,note\n\"Marit,Potsdam,\"ok\"\n", "[{name=Marit, city=Potsdam, note=ok}]")]);
}

#[test]
fn rows_may_be_short_long_or_cut_off() {
    check(&[
        (
            "name,city,n\nIlse,Ulm\nPiet\nMarit,NULL,1,2\nTobi",
            "[{name=Ilse, city=Ulm}, {name=Piet}, {name=Marit, n=1, =2}, {name=Tobi}]",
        ),
        ("via,name\nfax,Ilse\n\nEmail,Marit\n", "[{via=fax, name=Ilse}, {via=Email, name=Marit}]"),
        ("name,city,n\nMarit,\"Pots", "[{name=Marit, city=Pots}]"),
        (
            "Name,City,N\nA,B,1\n\nIlse,Ulm\nC,D,2\n",
            "[{Name=A, City=B, N=1}, {Name=Ilse, City=Ulm}, {Name=C, City=D, N=2}]",
        ),
        ("name,n\nMarit,called\nwants a refund\nTobias,2\n", "[{name=Marit, n=called}, {name=Tobias, n=2}]"),
        (
            "user,password\nadmin,letmein\nroot,p{a=(\n",
            "[{user=admin, password=letmein}, {user=root, password=p{a=(}]",
        ),
        (
            "name,via,or\nMarit,email,phone\nIlse,fax,post\n",
            "[{name=Marit, via=email, or=phone}, {name=Ilse, via=fax, or=post}]",
        ),
    ]);
}

#[test]
fn headings_may_be_anything() {
    for heading in [
        "Newsletter?",
        "Manager's note",
        "Weight (kg)",
        "[x]",
        "Do you want us to call you back?",
        "备注",
        "2024",
        "name",
        "",
        "a >= 1",
    ] {
        let text = format!("name,{heading},dob\nMarit,x,1984-03-09\n");
        check(&[(&text, &format!("[{{name=Marit, {heading}=x, dob=1984-03-09}}]"))]);
    }
    check(&[
        ("\"First\nname\",\"a, b\"\nMarit,1\n", "[{First name=Marit, a, b=1}]"),
        ("Name, first;dob\nMarit;1984\n", "[{Name, first=Marit, dob=1984}]"),
        (",name\n0,Marit\n", "[{=0, name=Marit}]"),
        ("return date,name\n2024,Marit\n", "[{return date=2024, name=Marit}]"),
        ("note,name\nfor review,Marit\n", "[{note=for review, name=Marit}]"),
    ]);
    let wide = format!("{}name\n{}Marit\n", "c,".repeat(700), ",".repeat(700));
    check(&[(&wide, "[{name=Marit}]")]);
}

#[test]
fn a_text_may_have_several_tables() {
    check_all(
        &[
            "name,dob\nMarit,1984\n\nid,phone\n1,555\n",
            "name,dob\nMarit,1984\nid;phone\n1;555\n",
            "==> a.csv <==\nname,dob\nMarit,1984\n\n==> b.csv <==\nid,phone\n1,555\n",
            "name,dob\nMarit,1984\n\n| id | phone |\n|--|--|\n| 1 | 555 |\n",
        ],
        "[{name=Marit, dob=1984}], [{id=1, phone=555}]",
    );
}

#[test]
fn one_column_is_a_table() {
    check_all(
        &[
            "last_name\nOldenkamp\nvan Renner\n",
            "\u{feff}\"last_name\"\r\n\"Oldenkamp\"\r\n\"van Renner\"",
            " last_name \n-----------\n Oldenkamp\n van Renner\n(2 rows)\n",
            "The result is:\nlast_name\nOldenkamp\nvan Renner\n\nMore\n",
        ],
        "[{last_name=Oldenkamp}, {last_name=van Renner}]",
    );
}

#[test]
fn keys_may_be_in_the_first_column() {
    check(&[
        ("Field,Value\nplan,gold\npassword,letmein\n", "{plan=gold, password=letmein}"),
        ("name,Marit\ndob,1984-03-09\nplan,gold\n", "{name=Marit, dob=1984-03-09, plan=gold}"),
        (",0,1\nname,Marit,Tobias\ndob,1984-03-09,1979-11-21\n", BOTH),
        (",0,1\nn,1,2\npassword,letmein,x\n", "[{n=1, password=letmein}, {n=2, password=x}]"),
        ("last_name,value\nOldenkamp,12\n", "[{last_name=Oldenkamp, value=12}]"),
    ]);
}

#[test]
fn code_and_prose_are_no_tables() {
    check_all(
        &[
            "SELECT first_name, last_name, email\nFROM users, orders, items\n",
            "select first_name,last_name,email\nfrom users,orders,items\n",
            "SELECT\n  first_name, last_name\nFROM Users, Orders\n",
            "import name, email\nimport os, sys\n",
            "use a::{\n    Address, Name, Token,\n    Bar, Baz, Foo,\n};\n",
            "def f(\n    name, password,\n    host, port\n):\n",
            "call(a,\n     name,password,\n     host,port)\n",
            "name, email = row\nA1, B2 = other\n",
            "first_name, last_name\nuser_id, created_at\n",
            "\tName, Email string\n\tAge, Height int\n",
            "Send your name, address and phone\nto Marit, Tobias or Ilse.\n",
            "We store the name, the city, the phone\nIn Berlin, Paris, Rome\n",
            "{\"name\":\"a\",\"city\":\"b\"}\n{\"name\":\"c\",\"city\":\"d\"}\n",
            "name=Ada,city=Ulm\nname=Bo,city=Rom\n",
            "#define\tNAME\t1\n#define\tOTHER\t2\n",
            "char\t*name;\nint\tcount;\n",
            "sku,price\nA1,30\n",
            "// Copies |name| to |out|\n// from |In| to |Out|\n",
            "It copies |name| to |out| and\nreads |In| from |Out| too\n",
            "char *name;\t/* Password. */\nint Id;\t/* Group ID. */\n",
            "r'name|break|'\nr'This|That|'\n",
            "print('a',name)\nprint('B',Name1)\n",
            "name\nemail\nphone\n",
            "Password\n--------\nSet it in the settings.\n",
            "Intro\n\nAddress\nRequired\n\nMore\n",
        ],
        "",
    );
}
