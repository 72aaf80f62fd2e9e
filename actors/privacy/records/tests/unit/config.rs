//! What the readers find.

use aesp_record_model::{
    Container, Escapes, Event, Form, Input, Records, Value,
    testing::{Common, outline},
};
use proptest::prelude::*;

use super::{pairs, read};

fn records(text: &str) -> Records<'_> {
    let mut records = Records::default();
    read(Input { text, start: 0, vocabulary: &Common }, &[], &mut records);
    assert_eq!(records.depth(), 0);
    records
}

fn values<'a, 't>(records: &'a Records<'t>) -> impl Iterator<Item = &'a Value<'t>> {
    records
        .events()
        .iter()
        .filter_map(|event| if let Event::Value(value) = event { Some(value) } else { None })
}

#[track_caller]
fn compare(cases: &[(&str, &str)], find: impl Fn(&str) -> String) {
    let found = cases.iter().map(|(text, expected)| (text, expected, find(text)));
    let wrong: Vec<_> = found
        .filter(|(_, expected, found)| found != *expected)
        .map(|(text, expected, found)| format!("{text:?}\n  expected {expected:?}\n     found {found:?}"))
        .collect();
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
}

/// Compares the nesting, keys and values.
#[track_caller]
fn check(cases: &[(&str, &str)]) {
    compare(cases, |text| outline(text, &records(text)));
}

/// Compares the values of known keys. `~` follows one whose end is uncertain.
#[track_caller]
fn check_values(cases: &[(&str, &str)]) {
    compare(cases, |text| {
        let records = records(text);
        let known = values(&records)
            .filter(|value| value.key.as_deref().is_some_and(|key| crate::Vocabulary::knows(&Common, key)));
        let written = known.map(|value| {
            format!("{}{}", &text[value.span.clone()], if value.form == Form::Prose { "~" } else { "" })
        });
        written.collect::<Vec<_>>().join(" | ")
    });
}

#[test]
fn yaml_is_nested() {
    check(&[
        (
            "customer:\n  name: Ada Byron\n\n  home:\n    city: Leeds\nplan: gold\n",
            "[{customer={name=Ada Byron, home={city=Leeds}}, plan=gold}]",
        ),
        (
            "env:\n  - name: DB_PASSWORD\n    value: Wint3r-Otter\n  - name: PORT\n    value: \"80\"\n",
            "[{env=[{name=DB_PASSWORD, value=Wint3r-Otter}, {name=PORT, value=80}]}]",
        ),
        ("- key: x\n  value: y\n", "[{key=x, value=y}]"),
        (
            "users:\n- id: 1\n  name: Ada\n- name: Bo\nphones:\n- 555 0132\n- '555 0133'\nn: 2",
            "[{users=[{id=1, name=Ada}, {name=Bo}], phones=[555 0132, 555 0133], n=2}]",
        ),
        ("-\n  id: 1\n  name: Ada\n-\n  name: Bo\n", "[{id=1, name=Ada}, {name=Bo}]"),
        ("\"first name\": 'O''Neil' # hers\n'city': Leeds # north\n", "[{first name=O''Neil, city=Leeds}]"),
        (
            "base: &base\n  password: &pw !!str hunter22\nother:\n  password: *pw\n  token: !Ref Token\n  n: 1",
            "[{base={password=hunter22}, other={n=1}}]",
        ),
        ("labels:\n  example.org/name: shop\n", "[{labels={example.org/name=shop}}]"),
        ("name: Ada\n---\ncity: Leeds\n", "[{name=Ada}, {city=Leeds}]"),
        (
            "environment:\n  - DB_PASSWORD=a b\n  - \"TOKEN=c d\"\n",
            "[{environment=[{DB_PASSWORD=a b, TOKEN=c d}]}]",
        ),
        ("address: |\n  12 Mill Lane\n  Leeds\nn: 1", "[{address=12 Mill Lane\n  Leeds, n=1}]"),
        (
            "data:\n  app.ini: |-\n    password=hunter22\n  n: 1",
            "[{data={app={ini={password=hunter22}}, n=1}}]",
        ),
        (
            "password:\n  hunter22\nname: 'Ada\n  Byron'\nn: 1",
            "[{password=hunter22, name=Ada\n  Byron, n=1}]",
        ),
        ("password: {{ .Values.pw }}\ntoken: \"${TOKEN}\"\nname: ~\ncity: null\nn: 1", "[{n=1}]"),
    ]);
}

#[test]
fn collections_in_brackets_belong_to_their_key() {
    check(&[
        ("user: {name: Ada, phones: [555, 556]} # hers\nn: 1", "[{user={name=Ada, phones=[555, 556]}, n=1}]"),
        (
            "phones = [\n  \"555\",\n  \"556\",\n]\nhome = { city = \"Leeds\" }",
            "[{phones=[555, 556], home={city=Leeds}}]",
        ),
        ("args: [\"--token=abc\"]", "[{args=[--token=abc]}], [{token=abc}]"),
    ]);
}

#[test]
fn sections_and_dotted_keys_are_records() {
    check(&[
        (
            "title = \"x\"\n[owner]\nname = \"Ada\"\n\ndob = 1815-12-10 # hers\n",
            "[{title=x, owner={name=Ada, dob=1815-12-10}}]",
        ),
        (
            "[[users]]\nname = 'Ada'\n[users.home]\ncity = 'Leeds'\n\n[[users]]\nname = 'Bo'\n[db]\nn = 1",
            "[{users=[{name=Ada, home={city=Leeds}}, {name=Bo}], db={n=1}}]",
        ),
        ("address = \"\"\"\n12 Mill Lane\nLeeds\"\"\"\nn = 1", "[{address=12 Mill Lane\nLeeds, n=1}]"),
        (
            "[db]\n; the login\npassword = my_secret_key ; old\nfull name=ada byron\n",
            "[{db={password=my_secret_key, full name=ada byron}}]",
        ),
        (
            "users[0].name=Ada\nusers[0].age=3\nusers[1].name=Bo\nn=1",
            "[{users={users.0.name=Ada, age=3}, users={users.1.name=Bo}, n=1}]",
        ),
        (
            "dn: uid=ada\ncn: Ada Byron\nsn: Byron\nuserPassword:: aHVudGVyMjI=\n\ndn: uid=bo\nuserPassword: {SSHA}abc\n",
            "[{dn=uid=ada, name=Ada Byron, surname=Byron, userPassword=aHVudGVyMjI=}, {dn=uid=bo, userPassword={SSHA}abc}]",
        ),
    ]);
}

#[test]
fn settings_have_whole_values() {
    check_values(&[
        (
            "\u{feff}SMTP_PASS=Wint3r-Otter\r\nexport TOKEN='a b'\r\nset \"SECRET=c d\"\r\n",
            "Wint3r-Otter | a b | c d",
        ),
        (
            "PASSWORD=a#b&c=d;\nSECRET=aB(x9$k # old\nENV TOKEN abc123\n$env:PASS = \"x y\"",
            "a#b&c=d; | aB(x9$k | x y | abc123",
        ),
        ("# DB_PASSWORD=hunter22\n#TOKEN=\"a b\"\nPASSWORD=\nnext", "hunter22 | a b"),
        (
            "DB_PASSWORD=my_secret_password\npassword: correct_horse_key\npassword = hunter\n",
            "my_secret_password | correct_horse_key | hunter",
        ),
        (
            "password=None4you\npassword=null!x9\npassword=Wint3r.Otter\npassword: \")x9-Otter\"",
            "None4you | null!x9 | Wint3r.Otter | )x9-Otter",
        ),
        (
            "password: Summer[2024]\nDB_PASSWORD=Otter(x)\nPassword: Blue Heron 42!\nFirst name: Any",
            "Summer[2024] | Otter(x) | Blue Heron 42! | Any",
        ),
        ("PGPASSWORD=hunter psql -h db", "hunter"),
        ("export DB_PASSWORD=\"two words\" PORT=5432", "two words"),
        ("password: \"cut of", "cut of"),
        ("URL=${DB_PASSWORD:-hunter22}", "hunter22~"),
        ("//registry.example/:_authToken=abc123\n", "abc123"),
        (
            "machine a.example login ada password hunter\nmachine b.example\n  login bo\n  password otter\n",
            "hunter | otter",
        ),
        ("port 6379\nrequirepass otter\n", "otter"),
        ("db.password=one \\\n  two\nn=1", "one \\\n  two"),
        (
            "Host: a.example\r\nCookie: theme=dark; token=abc123\r\nSet-Cookie: secret=x9; Path=/\r\n",
            "abc123 | x9",
        ),
        ("url: jdbc:x://db/a?user=b&password=hunter22\ncommand: mysql -pOtter9\n", "Otter9 | hunter22"),
        ("conn = \"Server=x;Password=two words;\"", "two words"),
    ]);
}

#[test]
fn margins_are_left_out() {
    let expected = "[{user={name=Ada, city=Leeds}, n=1}]";
    check(&[
        ("     1\tuser:\n     2\t  name: Ada\n     3\t\n     4\t  city: Leeds\n     5\tn: 1\n", expected),
        ("a/b.yml-1-user:\na/b.yml:2:  name: Ada\na/b.yml-3-  city: Leeds\na/b.yml-4-n: 1\n", expected),
        ("1:user:\n2:\tname: Ada\n3:\tcity: Leeds\n4:n: 1\n", expected),
        ("@@ -1,3 +1,3 @@\n user:\n-  name: Ada\n+  city: Leeds\n n: 1\n", expected),
        ("+user:\n+  name: Ada\n+  city: Leeds\n+n: 1\n", expected),
        ("> user:\n>   name: Ada\n>   city: Leeds\n> n: 1\n", expected),
        ("a.env:1:NAME=Lamp\nb.env:1:MAIL=x\n", "[{NAME=Lamp}, {MAIL=x}]"),
        ("-PASSWORD=old\n+PASSWORD=new\n", "[{PASSWORD=old}, {PASSWORD=new}]"),
        ("\x1b[1mName:\x1b[0m Ada\n\x1b[36mcity\x1b[0m=Leeds\x1b[0m", "[{Name=Ada, city=Leeds}]"),
    ]);
}

#[test]
fn labels_form_records() {
    check(&[
        (
            "- **First name:** Ada\n- **Zip**: LS1 4AP\n- **First name:** Bo\nThanks!",
            "[{First name=Ada, Zip=LS1 4AP}, {First name=Bo}]",
        ),
        (
            "Name: Ada\nAge: 3\n\nCity: Leeds\nAge: 4\n=====\nPhone: 5",
            "[{Name=Ada, Age=3}, {City=Leeds, Age=4}, {Phone=5}]",
        ),
        (
            "**Name:** Ada\n\n**Phone (home):** `555`\n\n## Next\n\n**City:** Leeds",
            "[{Name=Ada, Phone=555}, {City=Leeds}]",
        ),
        (
            "Title: All\nName: Ada\nAge: 3\nName: Bo\nAge: 4",
            "[{Title=All, Name=Ada, Age=3}, {Name=Bo, Age=4}]",
        ),
        ("Name:\nAda Byron\n\nPhone:\n555 0132\n", "[{Name=Ada Byron, Phone=555 0132}]"),
        (
            "Name    : Ada Byron\nAddress : 12 Mill Lane,\n          Leeds\n",
            "[{Name=Ada Byron, Address=12 Mill Lane,\n          Leeds}]",
        ),
        ("Address: 12 Mill Lane #4\nLeeds LS1 4AP\nThanks", "[{Address=12 Mill Lane #4\nLeeds LS1 4AP}]"),
        (
            "Address:\n  12 Mill Lane\n  Leeds\nDOB:\n10-Dec-1815",
            "[{Address=12 Mill Lane\n  Leeds, DOB=10-Dec-1815}]",
        ),
        ("📧 Customer's name：李明\nCity\u{a0}: Paris", "[{Customer's name=李明, City=Paris}]"),
        (
            "Name: Byron, Ada   Sex: F\nDOB: 1815-12-10 Room: 4",
            "[{Name=Byron, Ada, Sex=F, DOB=1815-12-10, Room=4}]",
        ),
        (
            "1. Name: [Ada Byron](https://a.example)\n   - Phone: 5\n2. Name: **Bo**",
            "[{Name=Ada Byron, Phone=5}, {Name=Bo}]",
        ),
    ]);
    check_values(&[
        ("Name: Ada Byron came in\nCity: Leeds\nname: ada byron", "Ada Byron came in~ | Leeds | ada byron"),
        ("Name: Ada Byron <ada@example.org>\nPassword: hunter22.", "Ada Byron~ | hunter22.~"),
    ]);
}

#[test]
fn the_pairs_of_a_line_are_a_record() {
    check(&[
        (
            "ts=1 name=\"Ada Byron\" n=2\nts=2 level=info\nts=3 name=Bo",
            "[{ts=1, name=Ada Byron, n=2}, {ts=3, name=Bo}]",
        ),
        ("Name: Ada Byron Email: ada@example.org", "[{Name=Ada Byron, Email=ada@example.org}]"),
        (
            "Role: admin First Name: Ada, Home phone: 555; Role: user | City: Leeds",
            "[{Role=admin, First Name=Ada, Home phone=555}, {Role=user, City=Leeds}]",
        ),
        ("10:30:00 INFO name: Ada, age: 3", "[{name=Ada, age=3}]"),
        ("a=1|full name=Ada Byron|b=2", "[{a=1, full name=Ada Byron, b=2}]"),
        ("Server=x;User Id=sa;Password=monkey;", "[{Server=x, User Id=sa, Password=monkey}]"),
        (
            "GET /?user%5Bemail%5D=a%40b&user[name]=Ada+B&p=2#top HTTP/1.1",
            "[{user.email=a%40b, user.name=Ada+B, p=2}]",
        ),
        ("{Name:Ada Age:3 Password:x9}", "[{Name=Ada, Age=3, Password=x9}]"),
    ]);
    check_values(&[
        ("login password=hunter failed for name=Ada Byron today", "hunter | Ada Byron today~"),
        ("User{id=7, name=Ada Byron, password=hunter}", "Ada Byron | hunter"),
        ("login(api_key=None,password=hunter22)", "hunter22"),
        ("at 1 password= name=Ada", "Ada"),
        ("at 1 msg=\"retry with password=hunter22\" n=1", "hunter22"),
        (r#"cut off: {"note":"hi","dob":"1990-04-05","x"#, "1990-04-05"),
        (r#"got {\"password\":\"a b\"} and name: Ada\nphone: 5"#, "a b | Ada~ | 5~"),
        ("<a href=\"/?a=1&amp;name=Ada\">City: Leeds</a>", "Ada | Leeds~"),
        ("Driver={SQL Server};Password={a;b9}", "a;b9"),
        ("UPDATE t SET name = 'O''Neil' WHERE password='x y'", "O''Neil | x y"),
    ]);
}

#[test]
fn commands_and_statements_have_passwords() {
    check_values(&[
        ("tool --password hunter22 --token=abc --first-name 'Ada B' -v", "hunter22 | abc | Ada B"),
        ("docker run -e DB_PASSWORD=hunter -e \"TOKEN=abc\" -u 1000:1000 -p 80:80 mysql", "hunter | abc"),
        ("curl -u ada:hunter22 https://a.example && curl --user 'bo:otter' x", "hunter22 | otter"),
        ("curl https://a.example \\\n  -u ada:hunter22 \\\n  -H \"X-Token: abc\"", "hunter22 | abc~"),
        ("mysql -uroot -pSecret9 shop; mkdir -pv a; mysql -p shop", "Secret9"),
        ("sshpass -p otter ssh -p 22 a.example\nredis-cli -a hunter ping", "otter | hunter"),
        ("git config --global user.name \"Ada Byron\"", "Ada Byron"),
        ("java -Dpassword=hunter -jar a.jar", "hunter"),
        ("run \"--password\", \"hunter\"", "hunter"),
        ("CREATE USER a IDENTIFIED WITH sha2 BY 'x y'; alter role b password 'z';", "x y | z"),
        ("CREATE USER a IDENTIFIED BY tiger;", "tiger"),
    ]);
}

#[test]
fn code_and_documentation_have_no_values() {
    let texts = [
        "def connect(host, password=None):\n    return open(host, password=password)",
        "def connect(password=None,timeout=3): pass",
        "def connect(password: str, token: bytes) -> None:",
        "def connect(password: str|None=None):",
        "class Settings:\n    password: SecretStr\n    secret: Optional[str] = None\n",
        "login({password: null}); login({password:undefined,user:u}); let password = nil;",
        "ask_password=true\nsave_password = False\n",
        "login(password=pw, client_secret=client_secret, passphrase=user_input)",
        "connect(\n    password=db_password\n)\npassword = DB_PASSWORD\n",
        "self.password = value\nlogin(password=self.password2)\nthis.password = newPassword;",
        "$password = $dbPassword;\nconst password = options?.password;",
        "Config{Password: password, Token: apiToken}",
        "password = os.environ[\"X\"]\npassword = getpass()\npassword = base64.b64decode(text)\n",
        "password = getpass(\"Password: \").strip()\nurl = \"?token=\" + token + \"&a\"",
        "DB_PASSWORD=${VAR}\npassword: \"${VAR:-}\"\nPASSWORD=$VAR\n",
        "fn login(password: &str, token: Option<String>) { let secret = config.secret; }",
        "    pub address: *mut c_void,\n  firstName: z.string(),\n  lastName: Name,\nfname = filename",
        "UPDATE users SET password = :password, name = ?, token = $1 WHERE id = 1;",
        "password: The password to use.\naddress: IP address to bind to\n:param name: Who it is",
        "if not password:\n    raise Missing\nEnter password:\nSorry",
        "Use --password to set it, --token TOKEN, or the --secret option.\nPassword reset",
        "cat: /etc/passwd: Permission denied\narn:aws:secret:prod and {name:>10}",
        "address = Address {\naddress: Ipv4Addr::new(1, 2) [PASSWORD:0123456789abcdef]",
        "password: [PASSWORD], token: {token}, secret: %s",
    ];
    check_values(&texts.map(|text| (text, "")));
}

#[test]
fn text_without_a_known_key_is_not_read() {
    for text in [
        "Note: see https://a.example/?page=2 at 10:30 - it's \"fine\"",
        "a: 1\nb:\n  - c=2\n",
        "her name is Ada",
    ] {
        assert_eq!(records(text).events(), []);
    }
}

#[test]
fn values_say_how_they_are_written() {
    let records = records("x name=\"a\\\"b\" city='c''d' /?mail=e%40f&token=g");
    let escapes: Vec<_> = values(&records).map(|value| value.escapes).collect();
    assert_eq!(escapes, [Escapes::Backslash, Escapes::Doubled(b'\''), Escapes::Percent, Escapes::Percent]);
}

#[test]
fn a_record_spans_its_paragraph() {
    let text = "Hello\n\nName: Ada\nada@example.org\n\nBye";
    let records = records(text);
    let [_, Event::Open { container: Container::Record, start, .. }, _, Event::Close { end }, _] =
        records.events()
    else {
        panic!("{records:?}");
    };
    assert_eq!(&text[*start..*end], "Name: Ada\nada@example.org");
}

#[test]
fn pairs_are_read_in_a_part_of_a_text() {
    let text = "name=\"Name: Ada, n: 1\npassword=x\" city=Leeds";
    let mut records = Records::default();
    pairs(Input { text, start: 0, vocabulary: &Common }.part(6..32), &mut records);
    assert_eq!(outline(text, &records), "[{Name=Ada, n=1}, {password=x}]");
}

#[test]
fn long_repetitions_are_read_once() {
    for piece in [
        "name=",
        "name: ",
        "name='a\n",
        "name: |\n ",
        "name=[",
        "a.b-1",
        "- ",
        "name:\n#\n",
        "name=\"+ ",
        " -p",
        "name=“ ",
        "\\name:a",
    ] {
        let text = format!("name=x\n{}", piece.repeat(4_000));
        assert!(values(&records(&text)).count() > 0);
    }
}

proptest! {
    #[test]
    fn ranges_are_within_the_text_and_their_records(pieces in prop::collection::vec(prop::sample::select(PIECES.split('¦').collect::<Vec<_>>()), 0..40)) {
        let text = pieces.concat();
        let mut starts = Vec::new();
        for event in records(&text).events() {
            match event {
                Event::Open { start, .. } => starts.push(*start),
                Event::Value(value) => prop_assert!(text.get(value.span.clone()).is_some() && starts.last() <= Some(&value.span.start)),
                Event::Close { end } => prop_assert!(text.get(starts.pop().unwrap()..*end).is_some()),
            }
        }
    }
}

const PIECES: &str = "name¦password¦address¦a.b¦Ada 1¦é¦密¦：¦，¦:¦: ¦=¦ = ¦\n¦\n¦\r\n¦\n  ¦ ¦\t¦- ¦+¦\"¦'¦\"\"\"¦\\¦`¦“¦**¦[¦]¦[[¦{¦}¦(¦)¦|¦&¦;¦,¦#¦ # ¦%5¦$¦!¦\
    --¦mysql -p¦curl -u ¦machine ¦login ¦ENV ¦export ¦IDENTIFIED BY ¦@@ ¦1:¦\x1b[1m¦\u{feff}¦\u{a0}¦---¦> ";
