use super::{BOTH, check, check_all};

#[test]
fn markdown_is_read() {
    check_all(
        &[
            "Found:\n| name | dob |\n|---|---|\n| Marit | 1984-03-09 |\n| Tobias | 1979-11-21 |\nThat is all.\n",
            "name | dob\n:-- | --:\nMarit | 1984-03-09\n| Tobias | 1979-11-21 |\n",
            "  | **name** | `dob` |\n  |-|-|\n  | *Marit* | `1984-03-09` |\n\n  | [Tobias](/u/2) | 1979-11-21\n",
            "| name | dob |\n| Marit | 1984-03-09 |\n| Tobias | 1979-11-21 |\n",
            "| name | dob |\n|--|--|\n| Marit | 1984-03-09 |\n[truncated]\n| Tobias | 1979-11-21 |\n\nUse a | b here.\n",
            "||name||dob||\n|Marit|1984-03-09|\n|Tobias|1979-11-21|\n",
            "@@ -1,3 +1,4 @@\n | name | dob |\n |---|---|\n | Marit | 1984-03-09 |\n+| Tobias | 1979-11-21 |\n",
        ],
        BOTH,
    );
    check(&[
        (
            "| a | first\\_name |\n|--|--|\n| x \\| y | Marit |\n| z |\n",
            "[{a=x \\| y, first_name=Marit}, {a=z}]",
        ),
        ("| a |\n|--|\n| 1 |\n\n| b |\n|--|\n| 2 |\n", "[{a=1}], [{b=2}]"),
    ]);
}

#[test]
fn boxes_are_read() {
    check_all(
        &[
            "+--------+------------+\n| name   | dob        |\n+--------+------------+\n| Marit  | 1984-03-09 |\n| Tobias | 1979-11-21 |\n+--------+------------+\n2 rows in set\n",
            "  name  |    dob\n--------+------------\n Marit  | 1984-03-09\n Tobias | 1979-11-21\n(2 rows)\n",
            "┌──────┬───┐\n│ name │ dob │\n├──────┼───┤\n│ Marit │ 1984-03-09 │\n├──────┼───┤\n│ Tobias │ 1979-11-21 │\n└──────┴───┘\n",
            "┃\x1b[1m \x1b[0m\x1b[1;35mname\x1b[0m ┃ dob ┃\n┡━━━╇━━━┩\n│ \x1b[36mMarit \x1b[0m│ 1984-03-09 │\n│ Tobias │ 1979-11-21 │\n",
            "┏━━━┳━━━┓\n┃ name ┃ dob ┃\n┡━━━╇━━━┩\n│ Marit │ 1984-03-09 │\n│ Tobias │ 1979-11-21 │\n└───┴───┘\n",
            "┌───┬───┐\n│ name ┆ dob │\n│ --- ┆ --- │\n│ str ┆ date │\n╞═══╪═══╡\n│ Marit ┆ 1984-03-09 │\n│ Tobias ┆ 1979-11-21 │\n└───┴───┘\n",
            "+-------+\n| People |\n+---+---+\n| name | dob |\n+===+===+\n| Marit | 1984-03-09 |\n+---+---+\n| Tobias | 1979-11-21 |\n+---+---+\n",
        ],
        BOTH,
    );
    check(&[
        (
            "┏━━━┳━━━┓\n┃ First ┃  ┃\n┃ name ┃ n ┃\n┡━━━╇━━━┩\n│ Marit │ a|b │\n",
            "[{First name=Marit, n=a|b}]",
        ),
        (
            " note | name\n------+------\n a|b  | Marit\n      | Ilse\n",
            "[{note=a|b, name=Marit}, {name=Ilse}]",
        ),
        (
            "+---+---+\n| note | name |\n+---+---+\n| one\ntwo\nthree | Marit |\n| NULL | Ilse |\n+---+---+\n",
            "[{note=one\ntwo\nthree, name=Marit}, {name=Ilse}]",
        ),
    ]);
}

#[test]
fn expanded_records_are_read() {
    check_all(
        &[
            "-[ RECORD 1 ]----\nname | Marit\ndob  | 1984-03-09\n-[ RECORD 2 ]----\nname | Tobias\ndob  | 1979-11-21\n\nDone | now\n",
            "+-[ RECORD 1 ]-+\n| name | Marit |\n| dob | 1984-03-09 |\n+-[ RECORD 2 ]-+\n| name | Tobias |\n| dob | 1979-11-21 |\n+---+---+\n",
            "*** 1. row ***\nname: Marit\n dob: 1984-03-09\n*** 2. row ***\nname: Tobias\n dob: 1979-11-21\nnote: NULL\n2 rows in set (0.00 sec)\n",
        ],
        BOTH,
    );
    check(&[(
        "-[ RECORD 1 ]-\naddress | Elm Rd 7 +\n        | Leeds\n",
        "[{address=Elm Rd 7, address=Leeds}]",
    )]);
}

#[test]
fn keys_may_be_in_the_first_column() {
    check_all(
        &[
            "| Field | Value |\n|--|--|\n| name | Marit |\n| dob | 1984-03-09 |\n",
            "| Name | Type | Value |\n|--|--|--|\n| name | text | Marit |\n| dob | date | 1984-03-09 |\n",
            "| | |\n|--|--|\n| **name:** | Marit |\n| **dob:** | 1984-03-09 |\n",
            "| name | Marit |\n|--|--|\n| dob | 1984-03-09 |\n",
            "+--+--+\n| name | Marit |\n| dob | 1984-03-09 |\n+--+--+\n",
        ],
        "{name=Marit, dob=1984-03-09}",
    );
    check(&[("| | A | B |\n|-|-|-|\n| name | Marit | Tobias |\n| dob | 1984-03-09 | 1979-11-21 |\n", BOTH)]);
}

#[test]
fn descriptions_of_fields_are_not_their_values() {
    check(&[
        (
            "| Field | Type |\n|--|--|\n| name | Text |\n| dob | Date |\n",
            "[{Field=name, Type=Text}, {Field=dob, Type=Date}]",
        ),
        (
            "| a | b |\n|--|--|\n| name | who it is |\n| dob | BirthDate |\n",
            "[{a=name, b=who it is}, {a=dob, b=BirthDate}]",
        ),
    ]);
    check_all(
        &[
            "12 | let password = x;\n   |     --------\n13 | other\n",
            "match a {\n    Name | Token\n    | Foo | Bar => 1,\n}\n",
            "cat names | sort\nls | wc\n",
        ],
        "",
    );
}
