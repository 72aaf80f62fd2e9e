//! STIX patterns in the shapes that MISP, OpenCTI and OTX write, with invented values.

use super::*;

const TO: &str = "network-traffic:dst_ref.type = 'ipv4-addr' AND network-traffic:dst_ref.value = '192.0.2.1'";
const FROM: &str =
    "network-traffic:src_ref.type = 'ipv4-addr' AND network-traffic:src_ref.value = '192.0.2.9'";
const NAME: &str = "domain-name:value = 'a.example'";

/// Reads a pattern beside one that is usable.
fn read(pattern: &str) -> Intel {
    bundle(&[domain(1, "usable.example", json!({})), indicator(2, pattern, json!({}))])
}

fn assert_lists(pattern: &str, hits: &[&str], misses: &[&str]) {
    let intel = read(pattern);
    assert_eq!(intel.status()[0].skipped, 0, "{pattern}");
    assert_matches(&intel, hits, misses, pattern);
}

#[test]
fn each_alternative_is_an_indicator() {
    assert_lists("[ipv4-addr:value='192.0.2.0/24']", &["192.0.2.9"], &["192.0.3.9"]);
    assert_lists("[ipv6-addr:value ISSUBSET '2001:db8::/48']", &["2001:db8::1"], &["2001:db9::1"]);
    assert_lists("[domain-name:value IN ('a.example', 'b.example')]", &["a.example", "x.b.example"], &[]);
    assert_lists("[hostname:value = 'x.a.example']", &["x.a.example"], &["a.example"]);
    assert_lists(
        r"[url:value = 'http://a.example/it\'s] AND [']",
        &["http://a.example/it's%5D%20AND%20%5B"],
        &[],
    );
    assert_lists(
        "([url:value = 'a.example/x'] OR[email-addr:value = 'eve@b.example'])",
        &["a.example/x", "eve@b.example"],
        &["a.example", "b.example"],
    );
    assert_lists("[email-message:from_ref.value = 'eve@a.example']", &["eve@a.example"], &["bob@a.example"]);
    assert_lists("[email-message:to_refs[*].value = 'eve@a.example']", &["eve@a.example"], &[]);
    let sha256 = MD5.repeat(2);
    for name in ["SHA256", "'SHA-256'", "SHA-256", "sha256", "\"SHA-256\"", "'SHA3-256'"] {
        assert_lists(
            &format!("[file:hashes.{name} = '{sha256}' OR file:name = 'a.zip']"),
            &[&sha256],
            &["a.zip"],
        );
    }
}

#[test]
fn a_conjunction_gives_its_narrowest_value() {
    assert_lists(&format!("[{TO}]"), &["http://192.0.2.1:81/a"], &["192.0.2.2"]);
    assert!(read(&format!("[{FROM}]")).source([192, 0, 2, 9].into(), NOW).is_some());
    assert_lists(
        &format!("[{TO} AND network-traffic:dst_port = '8080']"),
        &["192.0.2.1:8080/a"],
        &["192.0.2.1"],
    );
    assert_lists(&format!("[{FROM} AND network-traffic:src_port = 81]"), &["192.0.2.9:81"], &["192.0.2.9"]);
    assert_lists(
        &format!("[{NAME} AND network-traffic:dst_port IN (443, 81)]"),
        &["https://a.example/x", "a.example:81"],
        &["a.example:82", "x.a.example", "eve@a.example"],
    );
    assert_lists(
        &format!("[{NAME} AND domain-name:resolves_to_refs[*].value = '192.0.2.1']"),
        &["a.example"],
        &["192.0.2.1"],
    );
    assert_lists(
        &format!("[{NAME} AND domain-name:x_misp_hostname = 'x.a.example']"),
        &["x.a.example"],
        &["a.example"],
    );
    assert_lists(
        &format!(
            "[({TO}) AND (network-traffic:dst_ref.type = 'domain-name' AND network-traffic:dst_ref.value = 'a.example') \
             AND network-traffic:dst_port = '81' AND network-traffic:protocols[0] = 'TCP' \
             AND network-traffic:start = t'2025-01-01T00:00:00Z']"
        ),
        &["a.example:81"],
        &["a.example", "192.0.2.1:81"],
    );
    assert_lists(
        "[url:value = 'https://a.example/x' AND url:x_misp_domain = 'a.example' AND url:x_misp_ip = '192.0.2.1' \
         AND url:x_misp_resource_path = '/x']",
        &["a.example/x"],
        &["a.example/y", "192.0.2.1"],
    );
    assert_lists(
        &format!("[file:name = 'a.zip' AND file:hashes.MD5 = '{MD5}' AND file:size = 9]"),
        &[MD5],
        &["a.zip"],
    );
}

#[test]
fn a_pattern_that_would_be_widened_or_is_malformed_is_skipped() {
    let exponential = ["(url:value = 'a.example/x' OR url:value = 'b.example/x')"; 40].join(" AND ");
    let built = [
        format!("[({FROM}) AND ({TO})]"),
        format!("[{FROM} AND network-traffic:dst_port = 22]"),
        format!("[{TO} AND network-traffic:protocols[0] = 'icmp']"),
        format!("[{TO} AND network-traffic:extensions.'http-request-ext'.request_value = '/gate']"),
        format!("[{TO} AND network-traffic:dst_port != 443]"),
        format!("[{NAME}] AND [domain-name:value = 'b.example']"),
        format!("[{NAME}] FOLLOWEDBY [domain-name:value = 'b.example']"),
        format!("[{NAME}] REPEATS 5 TIMES"),
        format!("[{NAME}"),
        format!("[{}{NAME}{}]", "(".repeat(10_000), ")".repeat(10_000)),
        format!("[{exponential}]"),
    ];
    let written = [
        "[email-message:from_ref.value = 'eve@a.example' AND email-message:to_refs[0].value = 'bob@b.example']",
        "[email-message:from_ref.value = 'billing@a.example' AND email-message:subject = 'Invoice']",
        "[url:value = 'https://a.example' AND url:x_misp_resource_path = '/x']",
        "[network-traffic:dst_ref.value = '192.0.2.0/24' AND network-traffic:dst_port = 81]",
        "[domain-name:value NOT = 'a.example']",
        "[domain-name:value NOT IN ('a.example')]",
        "[domain-name:value LIKE 'a.example']",
        "[domain-name:value = 'com']",
        "[ipv4-addr:value = 'a.example']",
        "[ipv4-addr:value ISSUPERSET '192.0.2.0/24']",
        "[x-new-address:value = '192.0.2.1']",
        "",
    ];
    for pattern in built.iter().map(String::as_str).chain(written) {
        assert_eq!(counts(&read(pattern)), (1, 1), "{pattern}");
    }
}

#[test]
fn a_pattern_about_something_that_no_call_carries_is_ignored() {
    for pattern in [
        r"[windows-registry-key:key = 'HKLM\Software\Run' AND windows-registry-key:values.data = 'a.exe']",
        "[file:name MATCHES '^a.*']",
        "[file:hashes.SSDEEP = '3:abc:def']",
        "[email-message:subject = 'a.example']",
        "[network-traffic:extensions.'http-request-ext'.request_header.'User-Agent' = 'bot']",
        "[url:value = '/gate.php']",
    ] {
        let status = read(pattern).status().remove(0);
        assert_eq!((status.indicators, status.skipped, status.ignored), (1, 0, 1), "{pattern}");
    }
}

#[test]
fn a_benign_indicator_of_stix_2_0_is_ignored() {
    let labelled = |number, name, label: &str| domain(number, name, json!({ "labels": [label] }));
    let intel =
        bundle(&[labelled(1, "good.example", "benign"), labelled(2, "bad.example", "malicious-activity")]);
    assert_matches(&intel, &["bad.example"], &["good.example"], "the labels");
}

#[test]
fn each_attribute_of_one_of_misp_s_objects_counts() {
    let check = |pattern: &str, hits: &[&str], misses: &[&str]| {
        let intel = bundle(&[indicator(1, pattern, json!({ "labels": ["misp:name=\"any\""] }))]);
        assert_eq!(intel.status()[0].skipped, 0, "{pattern}");
        assert_matches(&intel, hits, misses, pattern);
    };
    check(
        &format!(
            "[{NAME} AND domain-name:x_misp_hostname = 'x.a.example' \
             AND domain-name:resolves_to_refs[*].value = '192.0.2.1']"
        ),
        &["a.example", "x.a.example", "192.0.2.1"],
        &[],
    );
    check(
        "[email-message:to_refs[0].value = 'bob@b.example' AND email-message:from_ref.value = 'eve@a.example' \
         AND email-message:subject = 'Invoice']",
        &["eve@a.example"],
        &["bob@b.example"],
    );
    check(&format!("[({FROM}) AND ({TO})]"), &["192.0.2.1", "192.0.2.9"], &[]);
    check(&format!("[{TO} AND network-traffic:dst_port = '81']"), &["192.0.2.1:81"], &["192.0.2.1"]);
    check(
        "[url:value = 'a.example/x' AND url:x_misp_domain = 'a.example']",
        &["a.example/x"],
        &["a.example"],
    );
}
