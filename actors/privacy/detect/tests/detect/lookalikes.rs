//! Code and technical text that resemble findings, beside the findings that they resemble.

use data_encoding::BASE64;

use crate::marked::{check_texts, drawn, mask};

#[test]
fn parts_of_identifiers_are_no_findings() {
    check_texts(&[
        "trace_4111111111111111 ORD-536-90-4399 order_415-555-0132 4111111111111111_u64 4111_1111_1111_1111",
        "backup_20240115-1036.tar 123456789012_4111111111111111_n.jpg 0000aaaa-bbbb-cccc-dddd-4111111111111",
        "logo@2x.min.png getty@tty1.service y = x@self.weight",
    ]);
}

#[test]
fn versions_and_sections_are_no_addresses() {
    check_texts(&[
        "See https://rfc.example/rfc5280#section-4.2.1.13 on kernel 5.15.153.1-standard.",
        "Linux 5.15.153.1-standard v1.2.3.4 tool-1.12.40.2.tar.gz lib>=2.4.100.1 Version=10.0.0.1 § 12.1.2.44",
        "// 7.1.4.1 Conversion to a number\nconst KEY_USAGE: &str = \"2.5.29.15\"; // like 1.3.101.112",
        "connection «IP_ADDRESS 10.0.0.1» from «IP_ADDRESS 1.2.3.4», «IP_ADDRESS 8.8.8.8» or «IP_ADDRESS 5.6.7.8»:53",
        "host-«IP_ADDRESS 5.15.153.1»-eu, DHCP release «IP_ADDRESS 192.0.2.7», seen «IP_ADDRESS 20.112.52.29»",
    ]);
    assert_eq!(mask(r#"["5.6.7.8","2.5.4.3"]"#), r#"["[IP_ADDRESS]","2.5.4.3"]"#);
}

#[test]
fn paths_and_slices_are_no_addresses() {
    check_texts(&[
        "a::b dead::beef f128::E c64::add(x) face::b00c feed::a1 rows[2000::2] rust_2021::* 00:00:00:00:00:00",
        "«IP_ADDRESS fe80::1» «IP_ADDRESS fd00::a1» «IP_ADDRESS ::ffff:203.0.113.7» «IP_ADDRESS 2001:db8::1»",
    ]);
}

#[test]
fn constants_and_dumps_are_no_cards_or_phones() {
    check_texts(&[
        "[9007199254740993, 4111111111111111, 7205759403792794]",
        "const P: u64 = 4111111111111111003; h = h * 4111111111111111; let low = -4111111111111111;",
        "00000010: 4111 1111 1111 1111 0a1f 77c2",
        "bytes 01 02 03 04 05 06 07 08 09 0a",
        "hex!(\"09 03 80 02 01\") # 01-23-45-67-89-ab\n",
        "assert_eq!(pretty(x), \"4614316600000000000\")",
        "[«CREDIT_CARD 4111111111111111», «CREDIT_CARD 5555555555554444», 4111111111111112]",
        "«CREDIT_CARD 4111 1111 1111 1111» «CREDIT_CARD 5555 5555 5555 4444», paid with «CREDIT_CARD 4111111111111111003».",
        "«PHONE_NUMBER 06 39 98 12 34» de 9h",
    ]);
}

#[test]
fn names_in_code_are_no_context() {
    check_texts(&[
        "Cell::new(12345678); cell.set(23456789); self.call(4155550132); tel(34567890)",
        "tel. «PHONE_NUMBER 555 0132», cell «PHONE_NUMBER 555 0133»",
    ]);
}

#[test]
fn placeholders_are_no_secrets_but_defaults_are() {
    check_texts(&[
        "db://user:password@host db://u:pass@host db://user:secret@host db://u:$dbPassword@host db://u:[password]@host db://u:xxx@host",
        "db://app:«PASSWORD changeme»@host",
    ]);
    for placeholder in [
        "<token>",
        "xxx",
        "XX-XXX",
        "your-key",
        "YourPassword",
        "REPLACE_ME",
        "password-goes-here",
        "#{secret}",
        "$DB_PASS_2",
        "TODO",
    ] {
        let json = format!(r#"{{"password":"{placeholder}"}}"#);
        assert_eq!(mask(&json), json);
    }
}

#[test]
fn the_credentials_of_http_headers_are_secrets() {
    assert_eq!(
        mask(&drawn(
            r#"{"Authorization":"ApiKey {h10}","Cookie":"lang=en; PHPSESSID={h26}","set-cookie":["id={a32}; Path=/"]}"#
        )),
        r#"{"Authorization":"ApiKey [HTTP_AUTHORIZATION]","Cookie":"lang=en; PHPSESSID=[HTTP_AUTHORIZATION]","set-cookie":["id=[HTTP_AUTHORIZATION]; Path=/"]}"#
    );
}

#[test]
fn a_private_key_in_base64_is_a_credential() {
    let pem = drawn("-----BEGIN RSA {}PRIVATE KEY-----\n{a64}\n{a63}=\n-----END RSA PRIVATE KEY-----\n");
    for before in ["", "#", "# ", "{\"private_key\": \""] {
        let whole = BASE64.encode(format!("{before}{pem}").as_bytes());
        let lines: Vec<_> = whole.as_bytes().chunks(76).map(|line| str::from_utf8(line).unwrap()).collect();
        check_texts(&[
            &format!("data «PRIVATE_KEY {whole}»\nnext"),
            &format!("data «PRIVATE_KEY {}»...", &whole[..90]),
            &format!("  «PRIVATE_KEY {}»\nnext one", lines.join("\n  ")),
        ]);
    }
    let certificate = BASE64.encode(pem.replace("RSA PRIVATE KEY", "CERTIFICATE").as_bytes());
    check_texts(&[&certificate, &drawn("if line == \"-----BEGIN {}PRIVATE KEY-----\" { read() }")]);
}

#[test]
fn messages_and_switches_are_no_passwords() {
    check_texts(&[
        "/* All the commands identified by \"code\" are jumps */\nstruct x { int a; };\n",
        "die(\"Cannot open $file (pwd is $cwd)\\n\");",
        "password: \"@db.password@\"\nother_password: enabled\n",
        "create user app identified by '«PASSWORD sunshine»';",
    ]);
}

#[test]
fn a_table_of_code_points_has_no_cards() {
    check_texts(&[
        "9EBE 9ECE 58A8 9F52\n5112 5118 5114 5110 5115 5180 51AA 51DD",
        "1A2B\n«CREDIT_CARD 5112 5118 5114 5110»\n",
    ]);
}

#[test]
fn a_required_version_is_no_address() {
    check_texts(&["types-requests>=2.31.0.4\nDepends: bar (>= 2.31.0.4)\n"]);
}

#[test]
fn a_range_of_lengths_is_no_password() {
    check_texts(&["| VER | PASSWD   |\n|-----|----------|\n| 1   | 1 to 255 |\n"]);
}

#[test]
fn sizes_remarks_and_options_beside_a_key_are_no_values() {
    check_texts(&[
        "[FILE] password.txt                      1.21 KB\n[FILE] secret                             37 B\n",
        "- `last_name`: Mandatory",
        r#"{"sort":{"last_name":"ascending","first_name":"Descending"}}"#,
        "| | |\n|---|---|\n| `password` | The account's password |\n| `host` | Where the server runs |\n| `port` | Its port |\n",
        "const (\n\tflagPassword = \"db-password\"\n\tflagUser = \"db-user\"\n)",
    ]);
}
