use super::{BOTH, check, check_all};

#[test]
fn aligned_columns_are_read() {
    check_all(
        &[
            "name     dob\nMarit    1984-03-09\nTobias   1979-11-21\nThat is all of the people that we have.\n",
            "People\n  name    dob\n  ------  ----------\n  Marit   1984-03-09\n\n  Tobias  1979-11-21\n",
            "\nname   dob\n----   ---\nMarit  1984-03-09\nTobias 1979-11-21\n\n",
            "  name        dob\n Marit 1984-03-09\nTobias 1979-11-21\n",
            "name    dob\n------------------\nMarit   1984-03-09\nTobias  1979-11-21\n",
            "     1\tname    dob\n     2\tMarit   1984-03-09\n     3\tTobias  1979-11-21\n",
            "               A           B\nname       Marit      Tobias\ndob   1984-03-09  1979-11-21\n",
        ],
        BOTH,
    );
}

#[test]
fn cells_may_have_spaces_or_be_empty() {
    check(&[
        (
            "FULL NAME        CITY      AGE\nMarit Oldenkamp            41\nIlse Brandvold   New York  7\nPiet\nBo Li            Ulm\n",
            "[{FULL NAME=Marit Oldenkamp, AGE=41}, {FULL NAME=Ilse Brandvold, CITY=New York, AGE=7}, {FULL NAME=Piet}, {FULL NAME=Bo Li, CITY=Ulm}]",
        ),
        ("Full Name       n\nIlse Brandvold  1\n", "[{Full Name=Ilse Brandvold, n=1}]"),
        (
            "Id Name            City\n-- ----            ----\n 1 Marit Oldenkamp New York\n12 Bo Li           Ulm\n",
            "[{Id=1, Name=Marit Oldenkamp, City=New York}, {Id=12, Name=Bo Li, City=Ulm}]",
        ),
        (
            "name         n  city\n山田 太郎子     東京\nBo           2  Ulm\n",
            "[{name=山田 太郎子, city=東京}, {name=Bo, n=2, city=Ulm}]",
        ),
        (
            "Full Name  n\nIlse Berg  1\nPiet Haas  2\n",
            "[{Full Name=Ilse Berg, n=1}, {Full Name=Piet Haas, n=2}]",
        ),
        (
            "password  n\n--------  -\nletmein   1\nother      \n",
            "[{password=letmein, n=1}, {password=other}]",
        ),
        ("USER   PASSWORD\nadmin  letmein\n", "[{USER=admin, PASSWORD=letmein}]"),
    ]);
}

#[test]
fn data_frames_are_read() {
    check(&[
        (
            "  first_name last_name       address\n0      Marit    Renner  Lindenweg 14\n1    Ann Lee       NaN      Elm Rd 7\n\n[2 rows x 3 columns]\n",
            "[{=0, first_name=Marit, last_name=Renner, address=Lindenweg 14}, {=1, first_name=Ann Lee, address=Elm Rd 7}]",
        ),
        ("              name  age\n0  Marit Oldenkamp   41\n", "[{=0, name=Marit Oldenkamp, age=41}]"),
        ("     Id First Name Total\n0  7913      Marit  None\n", "[{=0, Id=7913, First Name=Marit}]"),
        ("first_name last_name\n     Marit Oldenkamp\n", "[{first_name=Marit, last_name=Oldenkamp}]"),
        ("             name  n\n1 Marit Oldenkamp 41\n", "[{=1, name=Marit Oldenkamp, n=41}]"),
        ("           age\nlast_name     \nOldenkamp   41\n", "[{last_name=Oldenkamp, age=41}]"),
        ("    name  \\\n0  Marit   \n\n    dob  \n0  1984  \n", "[{=0, name=Marit, dob=1984}]"),
        ("name         Marit\ndob     1984-03-09\nName: 0, dtype: object\n", "{name=Marit, dob=1984-03-09}"),
    ]);
}

#[test]
fn aligned_code_and_help_are_no_tables() {
    check_all(
        &[
            "type U struct {\n    Name     string\n    Password string\n    Age      int\n}\n",
            "name      = Marit\npassword  = other\n",
            "Name:   Marit\nCity:   Ulm\n",
            "name      The name of the user\npassword  The password to use\n",
            "Enter a name.  Then go on\nto Page 2.     It is short\n",
            "first_name    object\nlast_name     object\n",
            "#  name   Foo\n#  other  Bar\n",
            "name      TEXT\npassword  VARCHAR(20)\n",
        ],
        "",
    );
}
