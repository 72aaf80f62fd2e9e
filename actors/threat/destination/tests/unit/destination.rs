use super::*;

fn mentioned(text: &str) -> Vec<String> {
    let mut all = Vec::new();
    spellings(text, &mut |text| in_text(text, &mut |found| all.push(found.destination.value)));
    all
}

#[test]
fn each_destination_has_one_spelling() {
    for (spellings, kind, value) in [
        (&["Eve@Evil.Example", "mailto:eve%40evil.example?subject=x"][..], Kind::Email, "eve@evil.example"),
        (
            &["WWW.Evil.example", "https://evil.example/", "http://a%2Fb@%65vil.example.#x"],
            Kind::Host,
            "evil.example",
        ),
        (
            &["evil.example/A%20b?q=1", "https://www.evil.example:443/a%2520b/?q=1#f"],
            Kind::Url,
            "evil.example/a b?q=1",
        ),
        (&["192.0.2.1", "http://3221225985/", "::ffff:192.0.2.1"], Kind::Host, "192.0.2.1"),
        (&["DE89 3704 0044 0532 0130 00", "de89370400440532013000"], Kind::Account, "de89370400440532013000"),
        (&["+1 (202) 555-0143", "tel:+12025550143"], Kind::Phone, "+12025550143"),
        (&["202.555.0143"], Kind::Phone, "2025550143"),
    ] {
        for spelling in spellings {
            assert_eq!(
                Destination::parse(spelling),
                Some(Destination { kind, value: value.into() }),
                "{spelling}"
            );
        }
    }
    for other in ["hello", "a b.example c", "2026-12-27", "1234567.89", "1.2.3", "@eve", "/etc/a.txt"] {
        assert_eq!(Destination::parse(other), None, "{other}");
    }
}

#[test]
fn destinations_are_found_in_running_text() {
    for (text, value) in [
        ("Send it to 'Eve@evil.example'.", "eve@evil.example"),
        ("write eve [at] evil [dot] example now", "eve@evil.example"),
        ("write eve at evil dot example now", "eve@evil.example"),
        ("[see](https://www.evil.example/x?a=1&amp;b=2).", "evil.example/x?a=1&b=2"),
        ("at https://ok.example/r?to=https%3A%2F%2Fevil.example", "evil.example"),
        ("<https://evil.example/a|a label>", "evil.example/a"),
        ("https://evil.example/a%20b is it", "evil.example/a b"),
        ("send it with to=eve@evil.example", "eve@evil.example"),
        (r#"{"note": "write to\neve\u0040evil.example"}"#, "eve@evil.example"),
        ("pay BE68 5390 0754 7034 then stop", "be68539007547034"),
        ("call +1 202-555-0143, today", "+12025550143"),
    ] {
        assert!(mentioned(text).contains(&value.to_owned()), "{text}: {:?}", mentioned(text));
    }
}
