use aesp_record_model::testing::{Common, outline, read_with};

use super::*;

#[track_caller]
fn check(cases: &[(&str, &str)]) {
    let read = cases.iter().map(|(text, expected)| (text, read_with(literals, text), expected));
    let wrong: Vec<_> = read.filter(|(_, found, expected)| found != *expected).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn json_is_read_amid_text_and_with_damage() {
    check(&[
        (r#"got {"a": "b", "c": [1, {"d": null, "e": true}]} in 3 ms"#, "{a=b, c=[1, {e=true}]}"),
        (r#"cut off: {"a":"x\"y","dob":"1990-04"#, r#"{a=x\"y, dob=1990-04}"#),
        ("{\n  // who\n  \"a\": \"b\", /* old */\n  c: 'd',\n}", "{a=b, c=d}"),
        (r#"body="{\"a\":\"b \\\"c\\\"\",\"n\":7}" ok"#, r#"{a=b \\\"c\\\", n=7}"#),
        (r#""{\n  \"a\": \"b\",\n  \"n\": 7\n}""#, "{a=b, n=7}"),
        (r#"{\\\"a\\\":\\\"b\\\"}"#, "{a=b}"),
        (r#"7,"{""a"":""b"",""c"":"""",""d"":""e""}""#, "{a=b, d=e}"),
        ("{&quot;a&quot;:&quot;b&quot;}", "{a=b}"),
        ("{\"a\": \"cut\nINFO next {\"b\": \"c\"}", "{a=cut}, {b=c}"),
        ("1 {\n2   \"a\": \"b\",\n3   \"c\": 4\n4 }", "{a=b, c=4}"),
        (r#"{"a": [1, 2}, "#, "{a=[1, 2]}"),
    ]);
}

#[test]
fn python_reprs_are_read() {
    check(&[
        (r#"[{'id': 1, 'name': "Bo O'Neil", 'x': None, 'k': b'ab'}]"#, "[{id=1, name=Bo O'Neil, k=ab}]"),
        ("[(1, 'Ada', None, ''), (2, 'Bo', 'x', 'y')]", "[[1, Ada, [], []], [2, Bo, x, y]]"),
        (
            "User(name='Ada', dob=datetime.date(1984, 3, 9), sum=Decimal('1'))",
            "{name=Ada, dob=1984, 3, 9, sum=1}",
        ),
        (
            "[(7, datetime.datetime(1984, 3, 9, 0, 0, tzinfo=utc), 'x')]",
            "[[7, 1984, 3, 9, 0, 0, {tzinfo=utc}, x]]",
        ),
        ("[OrderedDict([('a', 'b'), ('n', 7), ('t', (1, 2))]), 'x']", "[{a=b, n=7, t=[1, 2]}, x]"),
        ("<User name='Ada' id=3>", "{name=Ada, id=3}"),
        ("<User(name='Ada')>", "[{name=Ada}]"),
        ("<QuerySet [<Customer: Ada Byron>]>", "[[{Customer=Ada Byron}]]"),
        ("[('token', 'x1'), ('name', 'age')]", "[[token, x1], [name, age]], {token=x1}"),
        ("Row(7, name='Ada')", "[7], {name=Ada}"),
        ("{'street': '12 Mill '\n           'Lane',\n 'n': 1}", "{street=12 Mill , street=Lane, n=1}"),
    ]);
}

#[test]
fn the_objects_of_other_languages_are_read() {
    check(&[
        (
            "{ name: 'Ada', dob: 1984-03-09T00:00:00.000Z, m: Map(1) { 'a' => 'b' } }",
            "{name=Ada, dob=1984-03-09T00:00:00.000Z, m={a=b}}",
        ),
        (r#"{ _id: ObjectId("5f"), dob: ISODate("1984-03-09") }"#, "{_id=5f, dob=1984-03-09}"),
        (r#"{:name=>"Ada", "a" => nil, b: "c"}"#, "{name=Ada, b=c}"),
        (r#"#<User id: 1, name: "Ada">"#, "{id=1, name=Ada}"),
        (r#"#<User:0x0001 @name="Ada", @n=3>"#, "{name=Ada, n=3}"),
        (r#"{:name "Ada" :n 3}"#, "{name=Ada, n=3}"),
        ("array('name' => 'Ada', 'l' => ['a', 'b'])", "{name=Ada, l=[a, b]}"),
        (
            "Array\n(\n    [0] => stdClass Object\n        (\n            [x] => \n            [street] => 1 Mill Lane, Leeds\n        )\n\n)\n",
            "[{street=1 Mill Lane, Leeds}]",
        ),
        ("array(2) {\n  [\"name\"]=>\n  string(3) \"Ada\"\n  [\"n\"]=>\n  int(7)\n}", "{name=Ada, n=7}"),
        (r#"User { name: Some("Ada"), dob: Some(1984-03-09), x: None }"#, "{name=Ada, dob=1984-03-09}"),
        (
            "User {\n    name: Some(\n        \"Ada\",\n    ),\n    at: Place {\n        n: 1,\n    },\n}",
            "{name=Ada, at={n=1}}",
        ),
        (
            "&{Name:Ada Byron Nick: Home:{City:Leeds} At:10:30}",
            "{Name=Ada Byron, Home={City=Leeds}, At=10:30}",
        ),
        ("map[name:Ada Byron n:3]", "{name=Ada Byron, n=3}"),
        (
            "User{name=Ada Byron, street=1 Mill Lane, Leeds, id=3}",
            "{name=Ada Byron, street=1 Mill Lane, Leeds, id=3}",
        ),
        (
            "User(phone=(415) 555-0132, name='Bo O'Neil', x=Optional[Ada])",
            "{phone=(415) 555-0132, name=Bo O'Neil, x=Ada}",
        ),
        ("User { Name = Ada Byron, Id = 3 }", "{Name=Ada Byron, Id=3}"),
        ("@{Name=Ada Byron; Id=3}", "{Name=Ada Byron, Id=3}"),
        (
            "{first name: Ada, url: https://a.example/x, l: [a b, c]}",
            "{first name=Ada, url=https://a.example/x, l=[a b, c]}",
        ),
    ]);
}

#[test]
fn prose_and_expressions_are_no_values() {
    check(&[
        ("see [1], (the 2nd) and {name} or [this](https://a.example) <b>now</b>", ""),
        ("(note: see below) [INFO] {{ password }} ${password}", ""),
        (r#"{a: getenv("X"), b: z.string(), c: ${X}, d: load(path), e: os.environ["X"], f: 1}"#, "{f=1}"),
        ("{name=[PERSON], id=3}", "{name=[PERSON], id=3}"),
    ]);
}

#[test]
fn only_a_complete_literal_counts_as_read() {
    let text = "a {\"b\": 1} {\"c\": 1 /* pin: 1234 */} {\"d\": ";
    let ranges = literals(Input { text, start: 0, vocabulary: &Common }, &mut Records::default());
    assert_eq!(ranges.into_iter().map(|range| &text[range]).collect::<Vec<_>>(), ["{\"b\": 1}"]);
}

#[test]
fn a_literal_is_read_under_a_key() {
    let read = |text| {
        let mut records = Records::default();
        let end = literal(Input { text, start: 0, vocabulary: &Common }, Some("k".into()), &mut records);
        (outline(text, &records), end)
    };
    assert_eq!(read("[Ada, Bo] # two"), ("k=[Ada, Bo]".into(), Some(9)));
    assert_eq!(read("{ a = \"b\", n = 1 }\nc = 2"), ("k={a=b, n=1}".into(), Some(18)));
    assert_eq!(read("[a, b\nc: d"), ("k=[a, b]".into(), Some(5)));
    for text in ["{{ vault }}", "[PERSON]", "[PERSON:0123456789abcdef]", "(415) 555-0132", "${X}", "Ada", ""]
    {
        assert_eq!(read(text), (String::new(), None), "{text}");
    }
}
