//! Keys, tables and tokens in plain text.

use aesp_detect::{Detector, Finding, Hints};

use crate::masked;

fn scan(text: &str) -> Vec<Finding> {
    Detector::builtin().scan_text(text, &Hints::default()).unwrap()
}

#[test]
fn keys_are_evidence_in_text() {
    let cases = [
        (
            "[{'id': 1, 'name': 'Ada Byron', 'email': 'ada@example.org', 'card_number': '4111111111111111'}, {'id': 2, 'name': \"Bo O'Neil\", 'phone': '5550132'}]",
            "[{'id': 1, 'name': '[PERSON]', 'email': '[EMAIL_ADDRESS]', 'card_number': '[CREDIT_CARD]'}, {'id': 2, 'name': \"[PERSON]\", 'phone': '[PHONE_NUMBER]'}]",
        ),
        (
            "{'customer': {'name': 'Ada'}, 'product': {'name': 'Lamp'}}",
            "{'customer': {'name': '[PERSON]'}, 'product': {'name': 'Lamp'}}",
        ),
        (
            "Row(name='Ada Byron', ssn=536904399, city='Leeds')",
            "Row(name='[PERSON]', ssn=[US_SSN], city='[LOCATION]')",
        ),
        (
            "- **First name:** Ada\n- **Zip**: LS1 4AP\nThanks, Ada!",
            "- **First name:** [PERSON]\n- **Zip**: [LOCATION]\nThanks, [PERSON]!",
        ),
        (
            "Name: Ada Byron Email: ada@example.org\n\nName: Lamp",
            "Name: [PERSON] Email: [EMAIL_ADDRESS]\n\nName: Lamp",
        ),
        ("export DB_PASSWORD=\"two words\" PORT=5432", "export DB_PASSWORD=\"[PASSWORD]\" PORT=5432"),
        (
            "https://a.example/?last_name=Byron&u=a%2Bb%40example.org&p=2",
            "https://a.example/?last_name=[PERSON]&u=[EMAIL_ADDRESS]&p=2",
        ),
        ("<u><name>Ada</name><ssn>536904399</ssn></u>", "<u><name>[PERSON]</name><ssn>[US_SSN]</ssn></u>"),
        ("redis://:hunter22@cache.example:6379/0", "redis://:[PASSWORD]@cache.example:6379/0"),
        (
            r#"cut off: {"note":"hi\nada@example.org","dob":"1990-04-05","x"#,
            r#"cut off: {"note":"hi\n[EMAIL_ADDRESS]","dob":"[DATE_OF_BIRTH]","x"#,
        ),
        (
            "id,name,phone,sum\r\n7,\"Byron, Ada\",5550132,12345678\r\n",
            "id,name,phone,sum\r\n7,\"[PERSON]\",[PHONE_NUMBER],12345678\r\n",
        ),
        (
            "| Surname | DOB |\n|---|---|\n| Byron | 1815-12-10 |",
            "| Surname | DOB |\n|---|---|\n| [PERSON] | [DATE_OF_BIRTH] |",
        ),
        ("address: 1 Mill Lane 4111111111111111 Leeds", "address: [LOCATION][CREDIT_CARD][LOCATION]"),
        ("邮箱是ada@example.org。电话+86 138 0013 8000。", "邮箱是[EMAIL_ADDRESS]。电话[PHONE_NUMBER]。"),
        (
            "to <EMAIL_ADDRESS_0123456789abcdef>, password: <PASSWORD_4111111111111111>",
            "to [TOKEN], password: [TOKEN]",
        ),
    ];
    assert_eq!(
        cases.map(|(text, _)| masked(text.as_bytes(), &scan(text))),
        cases.map(|(_, expected)| expected)
    );
}

#[test]
fn ordinary_text_has_no_findings() {
    for text in [
        "2024-01-15T10:30:00.123+02:00 INFO took 1234567 ns, 1705314600000 bytes at 0x7ffee4b1c8a0",
        "550e8400-e29b-41d4-a716-446655440000 commit 4111111111111111a3f9c2d8e7b6a5f4c3d2e1f0",
        "ISBN 978-0-306-40615-7, 0-306-40615-2; total 1 234 567.89; 48.856613, +2.352222; 10:30-11:45",
        "name,price\nLamp,12\n",
        "[{'id': 1, 'name': 'Lamp', 'city': 'Leeds'}]",
        "fn login(password: &str, token: Option<String>) { let api_key = config.api_key; std::fs::read(name) }",
        "https://social.example/status/4111111111111111 numpy==1.26.4.1 @@ -12,7 +12,8 @@",
        "password: [PASSWORD], [PASSWORD:0123456789abcdef] card: ************1111 email: a***@example.org",
    ] {
        assert!(scan(text).is_empty(), "{:?}", scan(text));
    }
}

#[test]
fn source_code_has_no_passwords() {
    for text in [
        "def connect(host, password=None):\n    return open(host, password=password)",
        "def connect(password=None,timeout=3): pass",
        "def connect(password: str, api_key: bytes) -> None:",
        "def connect(password: str|None=None):",
        "class Settings:\n    password: SecretStr\n    secret: Optional[str] = None\n",
        "login({password: null}); login({password:undefined,user:u}); let password = nil;",
        "ask_password=true\nsave_password = False\n",
        "login(password=pw, client_secret=client_secret, passphrase=user_input)",
        "connect(\n    password=db_password\n)\npassword = DB_PASSWORD\n",
        "self.password = value\nlogin(password=self.password2)\nthis.password = newPassword;",
        "$password = $dbPassword;\nconst password = options?.password;",
        "Config{Password: password, ApiKey: apiKey}",
        "password = os.environ[\"X\"]\npassword = getpass()\npassword = base64.b64decode(text)\n",
        "password = getpass(\"Password: \").strip()\n",
        "DB_PASSWORD=${VAR}\npassword: \"${VAR:-}\"\nPASSWORD=$VAR\n",
    ] {
        assert!(scan(text).is_empty(), "{text}: {:?}", scan(text));
    }
}

#[test]
fn passwords_that_resemble_source_code_are_found() {
    for (text, password) in [
        ("DB_PASSWORD=Wint3r-Otter\n", "Wint3r-Otter"),
        ("password: \"hunter2\"", "hunter2"),
        ("password = hunter\n", "hunter"),
        ("login(password=\"db_password\")", "db_password"),
        ("DB_PASSWORD=my_secret_password\n", "my_secret_password"),
        ("password: correct_horse_key\n", "correct_horse_key"),
        ("password=None4you", "None4you"),
        ("password=null!x9", "null!x9"),
        ("password=Wint3r.Otter", "Wint3r.Otter"),
        ("Uid=sa;Pwd=monkey;Db=a", "monkey"),
        ("User(id=7, password=hunter)", "hunter"),
        ("password: \")x9-Otter\"", ")x9-Otter"),
        ("login(api_key=None,password=hunter22)", "hunter22"),
    ] {
        assert_eq!(masked(text.as_bytes(), &scan(text)), text.replace(password, "[PASSWORD]"));
    }
}

#[test]
fn a_record_is_a_pair_of_braces_or_a_line() {
    let text =
        "{'rows': [{'a': 'a@x.org', 'b': {'c': 'b@x.org'}}, {'a': 'c@x.org'}]}\nd@x.org e@x.org\nf%40x.org";
    let findings = scan(text);
    let same: Vec<_> = findings.windows(2).map(|pair| pair[0].record == pair[1].record).collect();
    assert_eq!(same, [true, false, false, true, false]);
    assert_eq!(findings[5].value, "f@x.org");
}
