//! What lists and STIX bundles are read as, and what their indicators match.

use std::net::{IpAddr, Ipv4Addr};

use proptest::prelude::*;

use super::*;

#[test]
fn a_line_matches_what_it_names_and_no_more() {
    for (line, hit, indicator, miss) in [
        ("Evil.Example.", "https://a.b.evil.example/x", "evil.example", "notevil.example"),
        ("*.evil.example", "eve@mail.evil.example", "evil.example", "evil.example.org"),
        ("||evil.example^", "a.evil.example", "evil.example", "good.example"),
        ("[Adblock Plus 2.0]\n||evil.example^", "evil.example", "evil.example", "good.example"),
        ("||site.example/a/x.exe$all", "site.example/a/x.exe", "site.example/a/x.exe", "site.example"),
        ("||site.example/y.exe^$all", "site.example/y.exe", "site.example/y.exe", "site.example/y"),
        ("||192.0.2.1/8^", "http://192.0.2.1/8", "192.0.2.1/8", "192.0.2.2"),
        ("https://site.example/#/login", "https://site.example/#/login", "site.example", "a.site.example"),
        ("https://site.example/#ann@mail.example", "site.example", "site.example", "ann@mail.example"),
        ("||evil.example^$all", "a.evil.example", "evil.example", "good.example"),
        (
            r#"[{"url": "https://a.example/x?a=1&amp;b=2"}]"#,
            "a.example/x?a=1&b=2",
            "a.example/x?a=1&b=2",
            "a.example/x?a=1",
        ),
        ("www.blogs.example", "https://www.blogs.example/x", "blogs.example", "alice.blogs.example"),
        ("bücher.example", "https://xn--bcher-kva.example", "xn--bcher-kva.example", "bucher.example"),
        ("0.0.0.0 a.example b.example # ads", "b.example", "b.example", "0.0.0.0"),
        ("127.0.0.1\tevil.example", "evil.example", "evil.example", "127.0.0.1"),
        (
            "hxxps[://]site[.]example/Bad",
            "http://site.example/bad?id=1",
            "site.example/bad",
            "site.example/badge",
        ),
        ("https://site.example/?id=1", "site.example?id=1", "site.example?id=1", "site.example"),
        ("https://site.example/", "site.example/a", "site.example", "a.site.example"),
        ("192.0.2.1:8080", "http://192.0.2.1:8080/a", "192.0.2.1:8080", "http://192.0.2.1/a"),
        ("a.example/?to=b:443", "a.example?to=b:443", "a.example?to=b:443", "a.example?to=b"),
        ("192.0.2.1:443", "https://192.0.2.1/a", "192.0.2.1", "192.0.2.1:8080"),
        ("192[.]0[.]2[.]1\t7", "http://192.0.2.1:81/a", "192.0.2.1", "192.0.2.10"),
        ("192.0.2.77/25 ; SBL1", "192.0.2.127", "192.0.2.0/25", "192.0.2.128"),
        ("2001:DB8::/32", "https://[2001:db8:1::1]/a", "2001:db8::/32", "2001:db9::1"),
        ("eve[at]mail.example", "Eve@mail.example", "eve@mail.example", "bob@mail.example"),
        ("\"evil.example\",\"seen, twice\"", "evil.example", "evil.example", "good.example"),
        ("http://site.example/a,2025-01-01", "site.example/a", "site.example/a", "site.example"),
        (&format!("{}  a.exe", MD5.to_uppercase()), MD5, MD5, &MD5.replace('0', "1")),
    ] {
        let intel = list(line).unwrap();
        assert_eq!(matched(&intel, hit).as_deref(), Some(indicator), "{line}");
        assert_eq!(matched(&intel, miss), None, "{line}");
    }
}

#[test]
fn a_url_matches_whenever_its_listed_parameters_are_present() {
    let others = (0..2_000).map(|number| format!("https://share.example/uc?export=download&id=x{number}\n"));
    let long = Vec::from_iter((0..40).map(|number| format!("p{number}=1"))).join("&");
    let listed =
        format!("https://share.example/uc?id=1AbC&export=download\nhttps://share.example/long?{long}\n");
    let intel = list(listed + &String::from_iter(others)).unwrap();
    assert_eq!(counts(&intel), (2_002, 0));
    for query in
        ["id=1AbC&export=download", "export=download&id=1AbC&confirm=t", "a&id=0&id=1AbC&&export=download"]
    {
        let hit = matched(&intel, &format!("https://share.example/uc?{query}"));
        assert_eq!(hit.as_deref(), Some("share.example/uc?export=download&id=1abc"), "{query}");
    }
    let misses = [
        "share.example/uc",
        "share.example/uc?export=download",
        "share.example/uc?id=1AbC",
        "share.example/uc?export=download&id=1AbCd",
        "share.example/other?export=download&id=1AbC",
    ];
    assert_matches(&intel, &[&format!("share.example/long?{long}")], &misses, "queries");
}

#[test]
fn a_url_keeps_its_comma_outside_a_table() {
    let intel = list("http://site.example/a,b\nhttp://site.example/c\n").unwrap();
    assert!(matched(&intel, "site.example/a,b").is_some());
    assert_eq!(matched(&intel, "site.example/a"), None);
}

#[test]
fn lines_that_would_match_too_much_or_something_else_are_skipped() {
    for line in [
        "0.0.0.0/0",
        "::/0",
        "0.0.0.0",
        "128.0.0.0/1",
        "::ffff:0:0/96",
        "10.0.0.0/8",
        "192.168.0.0/15",
        "192.0.2.0/33",
        "192.0.2.0/255.255.255.0",
        "192.0.2.0\t192.0.2.255\t24",
        "192.0.2.1 - 192.0.2.9",
        "com",
        "*.com",
        "http://com/",
        "co.uk",
        "https://share.example/#!file",
        "https://share.example/#/file/7f3a",
        "||good.example/*/ad.js",
        "||good.example/ad.js$script",
        "good.example##.banner",
        "@@||good.example^",
        "||good.example^$script",
        "*@mail.example",
        "feeds.example is down",
        "12345678",
    ] {
        assert_eq!(counts(&list(format!("evil.example\n{line}")).unwrap()), (1, 1), "{line}");
    }
}

#[test]
fn further_values_on_a_line_count_as_skipped_and_fail_no_feed() {
    for (line, skipped) in [
        ("eve@mail.example, zed@mail.example", 1),
        ("192.0.2.1 a.example b.example # c.example", 2),
        ("https://site.example/a, https://site.example/b", 1),
        ("192.0.2.0/24 ; SBL1", 0),
        ("192.0.2.1 ; reported by cert.example", 0),
        (&format!("{MD5}  a.exe"), 0),
    ] {
        let intel = list(format!("one.example\ntwo.example\n{line}")).unwrap();
        assert_eq!(counts(&intel), (3, skipped), "{line}");
    }
    let intel = list("ip,domain,url\n,a.example,\n192.0.2.107,b.example,\n").unwrap();
    assert_eq!(counts(&intel), (2, 1));
    let intel = list("a.example,b.example").unwrap();
    assert_eq!(counts(&intel), (1, 1));
    assert!(intel.status()[0].why_skipped.contains("its own line"));
    let intel = list("one.example\nhttps://site.example/a, https://site.example/b").unwrap();
    assert_matches(&intel, &["site.example/a"], &["site.example/b"], "a comma after a URL");
}

#[test]
fn a_benign_stix_indicator_is_ignored() {
    let intel = bundle(&[
        domain(1, "bad.example", json!({ "indicator_types": ["malicious-activity"] })),
        domain(2, "good.example", json!({ "indicator_types": ["benign"] })),
    ]);
    assert_matches(&intel, &["bad.example"], &["good.example"], "indicator_types");
}

#[test]
fn an_ad_blockers_header_is_no_entry() {
    for header in ["[Adblock Plus]", "\u{feff}[Adblock Plus 2.0]", "[uBlock Origin]", "[AdGuard]"] {
        let intel = list(format!("{header}\n! Title: ours\n||site.example/x.exe$all\n")).unwrap();
        assert_eq!(counts(&intel), (1, 0), "{header}");
    }
}

#[test]
fn encodings_and_line_ends_make_no_difference() {
    let text = "\u{feff}# Liste für alle\n\nvalue;seen\n;;\nevil.example;1\n192.0.2.1;2\n::1 localhost\nevil.example;3";
    let wide = |unit: fn(u16) -> [u8; 2]| Vec::from_iter(text.encode_utf16().flat_map(unit));
    let ends = ["\n", "\r\n", "\r"].map(|end| text.replace('\n', end).into_bytes());
    for document in ends.into_iter().chain([wide(u16::to_le_bytes), wide(u16::to_be_bytes)]) {
        let intel = list(document).unwrap();
        assert_eq!(counts(&intel), (2, 1));
        assert!(matched(&intel, "evil.example").is_some() && matched(&intel, "192.0.2.1").is_some());
    }
}

#[test]
fn an_error_page_is_not_an_empty_feed() {
    for (kind, document, cause) in [
        (FeedKind::List, "\u{feff}\n<!DOCTYPE html>\nevil.example", "HTML"),
        (FeedKind::List, " \r\n", "empty"),
        (FeedKind::List, "Too many requests", "1 of its 1 entries"),
        (FeedKind::List, "Error, try later", "no column"),
        (FeedKind::List, "a.example\nnot one\nnor this", "2 of its 3 entries are skipped: `not one` has no"),
        (FeedKind::List, "PK\u{3}\u{4}", "ZIP"),
        (FeedKind::List, r#"{"error": "quota", "url": "https://feed.example/help"}"#, "an error message"),
        (FeedKind::List, r#"{"errors":[{"detail":"Daily rate limit","status":429}]}"#, "an error message"),
        (FeedKind::List, r#"{"error": {"code": 403, "url": "https://feed.example/a"}}"#, "an error message"),
        (FeedKind::List, r#"[{"ip": "192.0.2.1"}, {"ip"#, "not valid JSON"),
        (FeedKind::List, r#"{"type": "bundle", "objects": []}"#, "kind = \"stix\""),
        (FeedKind::List, r#"{"Event": {"Attribute": []}}"#, "kind = \"misp\""),
        (FeedKind::Misp, "", "empty"),
        (FeedKind::Misp, r#"{"message": "Authentication failed", "url": "/events"}"#, "not a MISP event"),
        (
            FeedKind::Misp,
            r#"{"Attribute": [{"type": "mutex", "value": "m"}]}"#,
            "of use: `mutex m` is of a type",
        ),
        (FeedKind::Stix, "", "empty"),
        (FeedKind::Stix, "<html>", "not a JSON object"),
        (FeedKind::Stix, r#"{"error": "quota"}"#, "not a STIX bundle"),
        (FeedKind::Stix, r#"{"type": "bundle", "objects": [{"type": "#, "EOF"),
    ] {
        let error = Intel::read("bad", kind, document.as_bytes(), NOW).unwrap_err();
        assert!(error.contains(cause), "{document}: {error}");
    }
    assert!(
        list("# none today").unwrap().is_empty() && bundle(&[]).is_empty() && Intel::default().is_empty()
    );
}

#[test]
fn the_newest_version_counts_while_it_is_valid() {
    let later = "2025-01-01T00:00:00.000001Z";
    let mut objects = vec![
        domain(1, "old.example", json!({})),
        domain(1, "new.example", json!({ "modified": later })),
        domain(2, "revoked.example", json!({ "revoked": true })),
        domain(2, "revoked.example", json!({ "modified": later })),
        domain(3, "expired.example", json!({ "valid_until": "2026-01-01T00:00:00Z" })),
        domain(
            4,
            "day.example",
            json!({ "valid_from": "2026-01-02T00:00:00Z", "valid_until": "2026-01-03T00:00:00Z" }),
        ),
        domain(5, "snort.example", json!({ "pattern_type": "snort" })),
        domain(6, "undated.example", json!({ "valid_until": "soon" })),
        domain(7, "mistyped.example", json!({ "revoked": "true" })),
        json!({ "type": "domain-name", "id": "domain-name--1", "value": "observed.example" }),
    ];
    for _ in 0..2 {
        let intel = bundle(&objects);
        assert_eq!((counts(&intel), intel.status()[0].ignored), ((2, 2), 3));
        assert!(matched(&intel, "new.example").is_some());
        let day = Destination::parse("day.example").unwrap();
        let is_valid = |seconds: i64| intel.destination(&day, Timestamp(NOW.0 + seconds * 1_000)).is_some();
        assert_eq!([86_399, 86_400, 172_799, 172_800].map(is_valid), [false, true, true, false]);
        objects.reverse();
    }
}

proptest! {
    #[test]
    fn a_source_matches_the_narrowest_network_that_holds_it(
        networks in prop::collection::vec((0..4_096_u32, 22..=32_u32), 1..60),
        client in 0..4_096_u32,
    ) {
        let address = |low: u32| Ipv4Addr::from_bits(0xc612_0000 | low);
        let lines = Vec::from_iter(networks.iter().map(|(low, length)| format!("{}/{length}", address(*low))));
        let intel = list(lines.join("\n")).unwrap();
        let holding = networks.iter().filter(|(low, length)| (low ^ client) >> (32 - length) == 0);
        let expected = holding.map(|(_, length)| *length).max().map(|length| match length {
            32 => address(client).to_string(),
            _ => format!("{}/{length}", address(client >> (32 - length) << (32 - length))),
        });
        for client in [IpAddr::from(address(client)), address(client).to_ipv6_mapped().into()] {
            prop_assert_eq!(intel.source(client, NOW).map(|hit| hit.indicator), expected.clone());
        }
    }
}

#[test]
fn a_listed_mail_address_matches_with_any_tag() {
    let intel = list("eve@mail.example\nbo+a@mail.example").unwrap();
    let hits = ["eve+x@mail.example", "bo+a@mail.example"];
    assert_matches(&intel, &hits, &["ann+eve@mail.example", "bo+b@mail.example"], "tags");
}

#[test]
fn values_that_are_joined_on_a_line_are_all_used() {
    let addresses = Vec::from_iter((1..=50).map(|last| format!("198.51.100.{last}")));
    let wrapped = Vec::from_iter(addresses.chunks(8).map(|line| line.join(" ")));
    for (feed, expected) in [
        (addresses.join(","), (50, 0)),
        (wrapped.join("\n"), (50, 0)),
        ("a.example, b.example, c.example".into(), (3, 0)),
        (addresses[..2].join(","), (1, 1)),
    ] {
        assert_eq!(counts(&list(&feed).unwrap()), expected, "{feed}");
    }
}

#[test]
fn a_response_policy_zone_lists_the_names_that_it_blocks() {
    let zone = "$TTL 30\n@ SOA rpz.feed.example. admin.feed.example. 1 300 1800 604800 30\n NS localhost.\n;\n\
        a.example CNAME . ; Malware, see https://feed.example/a\n*.b.example 30 IN CNAME .\nok.example CNAME rpz-passthru.\n\
        32.1.2.0.192.rpz-ip CNAME .\n";
    assert_eq!(counts(&list(zone).unwrap()), (2, 1));
}
