use aesp_record_model::{
    Event,
    testing::{Common, outline},
};

use super::*;
use crate::code::Syntax;

fn read(text: &str, language: Language) -> (Records<'_>, Vec<Passage>) {
    let mut records = Records::default();
    let passages = source(Input { text, start: 0, vocabulary: &Common }, language, &mut records);
    assert_eq!(records.depth(), 0);
    (records, passages)
}

/// Checks the values of each text, without their containers.
#[track_caller]
fn check(language: Language, cases: &[(&str, &str)]) {
    let values = |text: &str| {
        let (records, _) = read(text, language);
        let written = records.events().iter().filter_map(|event| match event {
            Event::Value(value) => {
                Some(format!("{}={}", value.key.as_deref().unwrap_or_default(), &text[value.span.clone()]))
            }
            _ => None,
        });
        written.collect::<Vec<_>>().join(" ")
    };
    let read = cases.iter().map(|(text, expected)| (text, values(text), expected));
    let wrong: Vec<_> = read.filter(|(_, found, expected)| found != *expected).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn a_literal_has_the_name_that_it_is_given() {
    check(
        Language::Other,
        &[
            (
                "password = \"x\"\nself.token = 'y'  # it's old\nssn = 536904399",
                "password=x token=y ssn=536904399",
            ),
            ("password: Optional[str] = b'x'\nif a: token = 'y'", "password=x token=y"),
            ("private final String lastName = \"x\"; char pass[] = \"y\";", "lastName=x pass=y"),
            (
                "var password string = \"x\"\ntoken := `y`\nsecret := []byte(\"z\")",
                "password=x token=y secret=z",
            ),
            ("val password: String? = \"x\"; mapOf(\"token\" to \"y\")", "password=x token=y"),
            ("public string Password { get; set; } = @\"x\\\";", "Password=x\\"),
            (
                "config[\"password\"] = \"x\"; params[:token] = 'y'; customer.name = 'z'",
                "password=x token=y customer.name=z",
            ),
            (
                "connect(host, password=\"x\", port=p)\nlogin :token => 'y', secret: 'z'",
                "password=x token=y secret=z",
            ),
            ("const a = {\n  password:\n    'x',\n  \"token\": \"y\" };", "password=x token=y"),
            ("#define DB_PASSWORD \"x\"\nstorePassword 'y'", "DB_PASSWORD=x storePassword=y"),
            (
                "if (password === 'x' || token.equals(\"y\")) {}\nif secret == 'z':",
                "password=x token=y secret=z",
            ),
            ("password = dev ? 'x' : 'y'; token = 'a' + 'b'", "password=x password=y token=a token=b"),
            ("<Login password=\"x\" />", "password=x"),
            ("passwords = ['x', 'y']; dob = date(1984, 3, 9)", "=x =y dob=1984, 3, 9"),
        ],
    );
}

#[test]
fn setters_pairs_and_defaults_have_keys() {
    check(
        Language::Other,
        &[
            ("user.setPassword(\"x\"); builder.lastName(\"y\").build();", "Password=x lastName=y"),
            (
                "map.put(\"password\", \"x\"); Map.of(\"a\", \"b\", \"token\", \"y\")",
                "password=x a=b token=y",
            ),
            ("a = os.getenv(\"PASSWORD\", \"x\")\ntoken = ENV.fetch('T', 'y')", "PASSWORD=x token=y"),
            ("const a = process.env.PASSWORD || 'x', token = b ?? 'y';", "PASSWORD=x token=y"),
            ("a = os.environ.get('PASSWORD') or 'x'", "PASSWORD=x"),
            (
                "parser.add_argument('--password', default='x')\ntoken: str = Field(default='y')",
                "--password=x token=y",
            ),
            ("variable \"db_password\" {\n  type = string\n  default = \"x\"\n}", "db_password=x"),
            ("form = [('password', 'x1'), ('first_name', 'last_name')]", "password=x1"),
        ],
    );
    check(
        Language::Php,
        &[(
            "define('DB_PASSWORD', 'x'); $this->token = 'y'; $a = ['secret' => 'z', 'pass' => \"$p!\"];",
            "DB_PASSWORD=x token=y secret=z",
        )],
    );
}

#[test]
fn rust_and_sql_are_read() {
    check(
        Language::Rust,
        &[
            (
                "const API_TOKEN: &'static str = \"x\";\nfn f<'a>(c: char) { g('\"'); let pass = r#\"y\"z\"#; }",
                "API_TOKEN=x pass=y\"z",
            ),
            ("User { name: \"x\".to_string(), pass: Some(String::from(\"y\")) }", "name=x pass=y"),
            ("let a = env::var(\"PASSWORD\").unwrap_or_else(|_| \"x\".into());", "PASSWORD=x"),
            ("match e { Error::Address => \"bad address\", _ => \"\" }", ""),
        ],
    );
    check(
        Language::Sql,
        &[
            (
                "UPDATE u SET password = 'x', a = ? -- it's new\nWHERE lower(last_name) = 'O''Neil' AND dob = DATE '1984-03-09';",
                "password=x last_name=O''Neil dob=1984-03-09",
            ),
            ("CREATE USER a IDENTIFIED BY 'x'; ALTER ROLE b WITH PASSWORD 'y';", "password=x PASSWORD=y"),
            ("SELECT 1 WHERE last_name IN ('x', 'y') OR first_name LIKE 'z'", "=x =y first_name=z"),
            (
                "UPDATE users SET password = :password, token = $1, secret = @secret WHERE name = other.name",
                "",
            ),
        ],
    );
}

#[test]
fn nothing_else_is_a_value() {
    let texts = [
        "def connect(host, password=None, token: str = TOKEN): pass",
        "const t = require('tap');\nt.pass('message2');",
        "password = getpass(\"Password: \").strip()\nlastName = request.getParameter(\"lastName\");",
        "password = os.environ[\"X\"]\ntoken = config.get('token')\nname = user.getName(\"x\")",
        "password = f\"{a}b\"; token = `${a}b`; secret = \"%s:b\" % a; name = \"{} b\"; pass = \"a#{b}\"",
        "password = 'a' + b; token = ', '.join(c); address = \"a b\".format(c)",
        "password = /a = 'b'/; token = r'\\w+'; secret = re.compile('a')",
        "f(a ? password : 'text', b ? 'password' : 'text')",
        "class Address:\n    \"\"\"A postal address.\"\"\"\n",
        "address = function () {\n  'use strict'\n}",
        "ERROR_WRONG_PASSWORD = 1323; token = 0x1234; pass = 12; phone = 1000 * 60",
        "fields = ('first_name', 'last_name', 'x'); // password = 'x'\n/* token = 'y' */",
    ];
    check(Language::Other, &texts.map(|text| (text, "")));
}

#[test]
fn brackets_and_paragraphs_are_records() {
    let text = "a = 'b'\n\nusers = [\n  {'name': 'Ada', 'phones': ['1']},\n  User(name='Bo'),\n]\n";
    assert_eq!(
        outline(text, &read(text, Language::Other).0),
        "{a=b}, {users=[{name=Ada, phones=[1]}, {name=Bo}]}"
    );
}

#[test]
fn strings_comments_and_lines_of_data_are_handed_back() {
    let text = "def f():\n    '''doc'''\n    g(<<~EOS) # note\n  a: b\n  EOS\nPIN=1234\nx: y\nh('s')\n";
    let (_, passages) = read(text, Language::Other);
    let found: Vec<_> = passages.into_iter().map(|passage| (passage.role, &text[passage.range])).collect();
    assert_eq!(
        found,
        [
            (Role::Documentation, "doc"),
            (Role::Text, "  a: b"),
            (Role::Data, "PIN=1234\nx: y\n"),
            (Role::Text, "s")
        ]
    );
}

#[test]
fn a_few_lines_show_their_syntax() {
    let other = Syntax::Source(Language::Other);
    let cases = [
        ("pub struct Region {\n    pub addr: *mut c_void,\n}", Syntax::Source(Language::Rust)),
        ("const User = z.object({\n  firstName: z.string(),\n});", other),
        ("    fname = filename\n    return open(filename).read()\n", other),
        ("    this.firstName = firstName;\n}", other),
        ("    String lastName = other;\n", other),
        (
            "\"\"\"Reads files.\n\nIt is fast.\nIt is small.\nIt is new.\nIt is old.\n\"\"\"\nimport os\n",
            other,
        ),
        ("login(password=pw, passphrase=user_input)", other),
        ("password := cfg.Password", other),
        ("$password = $other;", Syntax::Source(Language::Php)),
        ("#!/bin/sh\nPASSWORD=x\n", Syntax::Source(Language::Shell)),
        ("SELECT first_name, last_name, email\nFROM users, orders, items\n", Syntax::Source(Language::Sql)),
        ("db:\n  password: hunter\n  type: postgres\n", Syntax::Data),
        ("[db]\npassword = hunter\ntype = postgres\n", Syntax::Data),
        ("export PASSWORD=abc(1)\nUid=sa;Pwd=monkey;\n", Syntax::Data),
        ("{\n  // note\n  \"a\": 1,\n  \"b\": 2\n}", Syntax::Data),
        ("User(name=Ada Byron, id=3)\narray(2) {\n  [0]=>\n  int(7)\n}", Syntax::Data),
        ("login(api_key=None,password=hunter22)", Syntax::Data),
        (
            "Hello,\nlet me know if you can\nuse the form (attached).\nselect one from the list.\n",
            Syntax::Data,
        ),
        ("first_name;last_name;\nAda;Byron;\n", Syntax::Data),
    ];
    let wrong: Vec<_> = cases.iter().filter(|(text, syntax)| Syntax::of(text) != *syntax).collect();
    assert!(wrong.is_empty(), "{wrong:#?}");
}
