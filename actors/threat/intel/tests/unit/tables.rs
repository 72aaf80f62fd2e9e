//! CSV and JSON records in the shapes of public providers, with invented values.

use super::*;

const BANNER: &str = "################\r\n# An invented dump, updated hourly #\r\n# Terms: https://feed.example/terms\r\n#\r\n";

/// Returns a document of three rows, in which `N` stands for 1, 2 and 3.
fn rows(head: &str, row: &str) -> String {
    let rows = (1..=3).map(|number| row.replace('N', &number.to_string()) + "\r\n");
    format!("{head}{}", String::from_iter(rows))
}

fn assert_reads(document: &str, hits: &[&str], misses: &[&str]) {
    let intel = list(document).unwrap_or_else(|error| panic!("{document}: {error}"));
    assert_eq!(intel.status()[0].skipped, 0, "{document}");
    assert_matches(&intel, hits, misses, document);
}

#[test]
fn a_providers_table_is_read_by_its_headings() {
    let urlhaus = rows(
        &format!("{BANNER}# id,dateadded,url,url_status,last_online,threat,tags,urlhaus_link,reporter\r\n"),
        r#""N","2025-12-20 10:00:00","http://badN.example/a,b","online","","malware_download","elf,mirai","https://feed.example/url/N/","teamN.example""#,
    );
    assert_reads(&urlhaus, &["bad1.example/a,b"], &["bad1.example", "feed.example/url/1", "team1.example"]);

    let threatfox = rows(
        &format!(
            "{BANNER}# \"first_seen_utc\",\"tags\",\"ioc_value\",\"ioc_type\",\"fk_malware\",\"reference\"\r\n"
        ),
        r#""2025-12-20 10:00:00", "c2,rat", "192.0.2.N:8443", "ip:port", "win.rat", "https://blogN.example/a""#,
    ) + "\"\", \"\", \"[2001:db8::7]:443\", \"ip:port\", \"\", \"\"\r\n# Number of entries: 4\r\n";
    let misses = ["https://192.0.2.2/", "win.rat", "blog1.example/a", "https://[2001:db8::7]:8443/"];
    assert_reads(&threatfox, &["https://192.0.2.2:8443/a", "https://[2001:db8::7]/a"], &misses);

    let feodo = rows(
        &format!("{BANNER}\"first_seen_utc\",\"dst_ip\",\"dst_port\",\"c2_status\",\"malware\"\r\n"),
        r#""2025-12-20 10:00:00","192.0.2.N","8080","online","Bot""#,
    );
    assert_reads(&feodo, &["http://192.0.2.3:8080/"], &["192.0.2.4"]);

    let sha256 = MD5.repeat(2);
    let bazaar = rows(
        "# \"first_seen_utc\",\"sha256_hash\",\"md5_hash\",\"sha1_hash\",\"file_name\",\"imphash\"\n",
        &format!(
            r#""2025-12-20 10:00:00", "{sha256}", "{MD5}", "n/a", "invoiceN.zip", "{}""#,
            "f".repeat(32)
        ),
    );
    assert_reads(&bazaar, &[&sha256, MD5], &["invoice1.zip", &"f".repeat(32)]);

    let phishtank = rows(
        "\u{feff}phish_id,url,phish_detail_url,submission_time,verified,target\n",
        "N,https://badN.example/login,https://feed.example/detail?id=N,2025-12-20T10:00:00+00:00,yes,shopN.example",
    );
    assert_reads(&phishtank, &["bad2.example/login"], &["feed.example/detail?id=2", "shop2.example"]);

    let sha1 = "ab".repeat(20);
    let sslbl = rows("# Listingdate,SHA1,Listingreason\n", &format!("2025-12-20 10:00:00,{sha1},Bot C&C"));
    assert_reads(&sslbl, &[&sha1], &[]);
}

#[test]
fn the_narrowest_column_is_taken_and_never_the_providers_own() {
    for (head, row, hit, miss) in [
        ("", "N,https://feed.example/N,badN.example", "bad1.example", "feed.example/1"),
        ("", "https://feed.example/N,badN.example", "bad1.example", "feed.example/1"),
        ("", "2025-12-20|annN@cert.example|hxxp://badN[.]example/a", "bad1.example/a", "ann1@cert.example"),
        ("", "N;elf,mirai;192.0.2.N", "192.0.2.1", "192.0.2.4"),
        ("# seen\tthreat\treporter\n", "\tbadN.example\tcertN.example", "bad1.example", "cert1.example"),
        ("Our list\nip,url\n", "192.0.2.N,https://feed.example/N", "192.0.2.1", "feed.example/1"),
        ("host,url\n", "siteN.example,https://siteN.example/bad", "site1.example/bad", "site1.example"),
        ("date,url,ip\n", "2025-12-20,https://badN.example/a,192.0.2.N", "bad1.example/a", "192.0.2.1"),
        ("domain,value\n", "badN.example,9N", "bad1.example", "bad4.example"),
        ("comment,ioc\n", "\"see\n# \"\"x\"\",good.example\",badN.example", "bad3.example", "good.example"),
    ] {
        let document = rows(head, row);
        let intel = list(&document).unwrap_or_else(|error| panic!("{document}: {error}"));
        assert_matches(&intel, &[hit], &[miss], &document);
    }
}

#[test]
fn two_columns_give_a_network() {
    let dshield = "192.0.N.0\t192.0.N.255\t24\t300\tAn ISP, Inc.\tUS\tabuse@ispN.example";
    for (head, row) in [
        ("# A list\nStart\tEnd\tNetmask\tAttacks\tName\tCountry\temail\n", dshield),
        ("#\n#   Start\tEnd\tNetblock\tAttacks\tName\tCountry\temail\n", dshield),
        ("# A list\n", dshield),
        ("", "192.000.00N.000\t192.000.00N.255\t24\tabuse@ispN.example"),
        ("id,network,prefix_length,email\n", "N,192.0.N.0,24,abuse@ispN.example"),
        ("ip,netmask\n", "192.0.N.0,255.255.255.0"),
        ("", r#"{"start_ip": "192.0.N.0", "end_ip": "192.0.N.255", "email": "abuse@ispN.example"}"#),
    ] {
        let misses = ["192.0.0.255", "192.0.4.0", "abuse@isp1.example"];
        assert_reads(&rows(head, row), &["192.0.1.0", "192.0.2.55", "192.0.3.255"], &misses);
    }
    let uneven = "start,end\n192.0.2.3,192.0.2.9\n2001:db8::1,2001:db8::ff\n";
    let hits = ["192.0.2.3", "192.0.2.6", "192.0.2.9", "2001:db8::80"];
    assert_reads(uneven, &hits, &["192.0.2.2", "192.0.2.10", "2001:db8::100"]);
    assert_reads(&rows("ip,prefix\n", "192.0.2.N,24"), &["192.0.2.1"], &["192.0.2.55"]);
    for row in ["192.0.3.9,192.0.3.1", "1.0.0.0,223.255.255.255", "192.0.3.1,2001:db8::1"] {
        let intel = list(format!("{uneven}{row}")).unwrap();
        assert_eq!(intel.status()[0].skipped, 1, "{row}");
    }
}

#[test]
fn a_mail_column_counts_only_where_the_rows_have_nothing_else() {
    for (head, row, hit) in [
        ("Target,email\n", "192.0.N.0/24,annN@ispN.example", "192.0.1.9"),
        ("email,url\n", "annN@ispN.example,https://badN.example/a", "bad1.example/a"),
        ("id,Site,email\n", "N,badN.example,annN@ispN.example", "bad1.example"),
        ("", "annN@ispN.example,192.0.2.N", "192.0.2.1"),
    ] {
        assert_reads(&rows(head, row), &[hit], &["ann1@isp1.example"]);
    }
    for (head, row) in [
        ("email,domain\n", "eveN@ispN.example,ispN.example"),
        ("email,reference\n", "eveN@ispN.example,https://blogN.example/a"),
        ("", "{\"ip\": \"192.0.2.N\"}\n{\"email\": \"eveN@ispN.example\"}"),
    ] {
        assert_reads(&rows(head, row), &["eve1@isp1.example"], &["isp1.example"]);
    }
}

#[test]
fn a_rows_type_and_state_decide_whether_it_counts() {
    let document = format!(
        "Indicator type,Indicator,to_ids,expiration\n\
         domain,bad.example,1,\n\
         filename|md5,a.exe|{MD5},1,2026-06-01T00:00:00\n\
         filename,invoice.zip,1,\n\
         YARA,\"rule a {{\n condition: true }}\",1,\n\
         domain,old.example,1,1700000000000\n\
         domain,context.example,0,\n\
         domain,expired.example,1,2025-06-01 00:00:00 UTC\n"
    );
    assert_reads(&document, &["bad.example", MD5], &["invoice.zip", "context.example", "expired.example"]);
    assert_eq!(list(&document).unwrap().status()[0].ignored, 5);
}

#[test]
fn defenders_allowed_and_expired_rows_are_ignored() {
    let document = "IndicatorType,IndicatorValue,ExpirationTime,Action\n\
         DomainName,bad.example,,Block\n\
         DomainName,watched.example,2027-01-01T00:00:00.0Z,Audit\n\
         DomainName,old.example,2020-01-01T00:00:00.0Z,Block\n\
         DomainName,good.example,,Allowed\n";
    assert_reads(document, &["bad.example", "watched.example"], &["old.example", "good.example"]);
    assert_eq!(list(document).unwrap().status()[0].ignored, 2);
}

#[test]
fn a_column_or_member_withdraws_its_entry_in_any_providers_words() {
    for (heading, kept, withdrawn) in [
        ("action", "detect", "allow"),
        ("status", "offline", "falsepos"),
        ("Status", "Active", "False Positive"),
        ("state", "", "INACTIVE"),
        ("classification", "malicious", "benign"),
        ("type", "domain", "whitelist"),
        ("isWhitelisted", "false", "true"),
        ("is_enabled", "Y", "N"),
        ("expired", "0", "1"),
        ("revoked", "", "2025-06-01"),
        ("deleted_at", "", "2025-06-01"),
        ("expirationDateTime", "2027-01-01T00:00:00Z", "2025-06-01T00:00:00Z"),
        ("expiration_ts", "1800000000", "1700000000"),
        ("Valid To (UTC)", "2027-01-01", "2025-06-01"),
        ("DataWykreslenia", "", "2025-06-01T12:22:21+00:00"),
    ] {
        let table = format!("domain,{heading}\nbad.example,{kept}\ngood.example,{withdrawn}\n");
        let records = json!([
            { "domain": "bad.example", heading: kept },
            { "domain": "good.example", heading: withdrawn },
        ]);
        for document in [table, records.to_string()] {
            assert_reads(&document, &["bad.example"], &["good.example"]);
        }
    }
    let lists =
        json!({ "blocked": [{ "domain": "bad.example" }], "allowed": [{ "domain": "good.example" }] });
    assert_reads(&lists.to_string(), &["bad.example"], &["good.example"]);
    assert_reads("domain,domain_expiration\nbad.example,2025-06-01\n", &["bad.example"], &[]);
}

#[test]
fn a_table_that_is_unclear_fails_with_the_cause() {
    for (head, row, cause) in [
        ("", "N,aN.example,bN.example", "`1, a1.example, b1.example` has several values that may be"),
        ("From\tTo\temail\n", "192.0.2.N\t198.51.100.N\tabuse@ispN.example", "set `column`"),
        ("", "N,gone,https://feed.example/N", "no column clearly holds its indicators; set `column`"),
        ("id,url,target\n", "N,gone,shopN.example", "3 of its 3 entries are skipped"),
        ("id,url\n0,\"open\n", "N,http://badN.example/a", "never closed: `0,\"open`"),
    ] {
        let error = list(rows(head, row)).unwrap_err();
        assert!(error.contains(cause), "{row}: {error}");
    }
}

#[tokio::test]
async fn the_key_column_settles_it_and_a_wrong_one_keeps_the_last_good_set() {
    let world = World::new().await;
    for (head, row, column) in [
        ("", "N,aN.example,bN.example", json!(3)),
        ("id,domain,Reference URL\n", "N,aN.example,bN.example", json!("reference_url")),
        ("", "aN.example  \"seen twice\"  bN.example", json!("3")),
        ("", r#"{"from": "aN.example", "to": "bN.example", "seen": [{"on": 1}]}"#, json!("to")),
    ] {
        let column = serde_json::from_value(column).unwrap();
        let config = FeedConfig { column: Some(column), ..world.list(&rows(head, row)) };
        let mut node = world.node(&config).await;
        refresh(&mut node).await.unwrap();
        assert_matches(&node.intel(), &["b1.example"], &["a1.example"], row);

        let mut node = world.node(&FeedConfig { column: Some(Column::Number(9)), ..config }).await;
        assert!(refresh(&mut node).await.unwrap_err().contains("lacks the configured `column`"));
        assert_matches(&node.intel(), &["b1.example"], &["a1.example"], row);
    }
}

#[test]
fn json_records_are_read_from_lines_arrays_and_maps() {
    let metadata = r#"{"type":"metadata","records":3,"terms":"https://feed.example/terms"}"#;
    let spamhaus = rows("", r#"{"cidr":"192.0.N.0/24","sblid":"SBLN","rir":"arin"}"#) + metadata;
    assert_reads(&spamhaus, &["192.0.2.9"], &["feed.example/terms"]);

    let mixed =
        "# ours\n{\"ip\": \"192.0.2.1\"}\n{\"domain\": \"bad.example\", \"source\": \"cert.example\"}\n";
    assert_reads(mixed, &["192.0.2.1", "bad.example"], &["cert.example"]);
    assert_eq!(counts(&list(format!("{mixed}{{\"ip\": \"192.0")).unwrap()), (2, 1));

    let feodo = r#"[{"ip_address": "192.0.2.1", "port": 443, "hostname": "rack.hoster.example"}]"#;
    assert_reads(feodo, &["192.0.2.1"], &["rack.hoster.example"]);

    let link = "https://feed.example/1";
    let indicators = json!([
        { "indicator": "bad.example/a", "type": "URL", "is_active": 1, "expiration": null },
        { "indicator": "good.example", "type": "domain", "is_active": 0 },
        { "indicator": "CVE-2025-0001", "type": "CVE" },
    ]);
    for document in [
        json!({ "17": [{ "url": "http://bad.example/a", "tags": ["good.example"], "urlhaus_link": link }] }),
        json!({ "query_status": "ok", "data": [{ "ioc": "bad.example/a", "ioc_type": "url", "reference": link }] }),
        json!([{ "url": "http://bad.example/a", "phish_detail_url": link, "details": [{ "host": "good.example" }] }]),
        json!({ "next": link, "results": [{ "name": "Pulse", "references": [link], "indicators": indicators }] }),
        json!({ "url": link, "entries": [{ "url": "http://bad.example/a" }] }),
        json!({ "blocklist": ["bad.example/a"], "allowlist": ["good.example"] }),
        json!(["bad.example/a"]),
    ] {
        for text in [document.to_string(), format!("{document:#}")] {
            assert_reads(&text, &["bad.example/a"], &[link, "good.example"]);
        }
    }
}

#[test]
fn many_rows_are_read_beyond_the_sample() {
    let rows = (0..5_000)
        .map(|number| format!("{number},\"http://bad{number}.example/a\",https://feed.example/{number}\n"));
    assert_eq!(counts(&list(String::from_iter(rows)).unwrap()), (5_000, 0));
}

#[test]
fn a_row_whose_first_cell_is_empty_is_no_comment() {
    for document in [
        "; https://feed.example/terms\nDomain;IP\nbad.example;\n;192.0.2.60\n;old.example;\n; 192.0.2.9\n;\n",
        "Domain;URL;IP\n;;192.0.2.60\n;http://bad.example/\n",
        "Domain; IP\nbad.example;\n; 192.0.2.60\n",
        "# Domain;IP\n;192.0.2.60\nbad.example;\n",
    ] {
        let misses = ["old.example", "192.0.2.9", "feed.example/terms"];
        assert_reads(document, &["bad.example", "192.0.2.60"], &misses);
    }
}

#[test]
fn the_rows_between_two_stray_quotes_are_used() {
    for (head, first, row, last) in [
        ("ioc,comment", "a.example,\"Invoice lure", "badN.example,x", "z.example,\"Urgent\" lure"),
        ("ioc,comment", "a.example,\"Invoice lure", "badN.example,x", "z.example,\"quoted, rightly\""),
        ("comment,ioc", "\"Invoice lure,a.example", "x,badN.example", "\"Urgent\" lure,z.example"),
        ("ioc,comment", "\"a.example\",\"cut", "\"badN.example\",\"x\"", "\"z.example\",\"\""),
    ] {
        for delimiter in [",", "\t", ";", "|"] {
            let document = (rows(&format!("{head}\n{first}\n"), row) + last).replace(',', delimiter);
            assert_reads(&document, &["a.example", "bad1.example", "bad3.example", "z.example"], &[]);
        }
    }
}

#[test]
fn rows_inside_a_cell_that_is_closed_rightly_are_skipped() {
    let document = rows("ioc,comment\na.example,\"Invoice lure\n", "badN.example,x") + "z.example,size 5\"\n";
    let error = list(document).unwrap_err();
    assert!(error.contains("4 of its 5 entries are skipped: `bad1.example,x` looks like a row"), "{error}");
}

#[test]
fn a_quoted_cell_may_have_line_breaks() {
    for comment in [
        "one\r\n\r\ntwo, \"\"three\"\"",
        "imitates\ngood.example\ngood.example",
        "imitates\ngood.example, a shop\nsince May",
        "ends with a break\n",
    ] {
        let document = rows("ioc,comment,tag\n", &format!("badN.example,\"{comment}\",x"));
        assert_reads(&document, &["bad1.example", "bad3.example"], &["good.example"]);
    }
}

#[test]
fn a_list_whose_urls_all_have_a_separator_is_no_table() {
    for head in ["", "# Our list, updated daily\n"] {
        for url in [
            "https://badN.example/a,b",
            "https://badN.example/a;s=N",
            "https://badN.example/a,N,page.html",
            "badN.example/a,b",
        ] {
            let whole = url.replace('N', "2");
            for note in ["", " # a note"] {
                assert_reads(&rows(head, &format!("{url}{note}")), &[&whole], &["bad2.example/a"]);
            }
        }
    }
}

#[test]
fn a_url_ends_at_the_separator_of_a_table() {
    for (head, rest) in [
        ("url,tag\n", ",b"),
        ("# url,tag\n", ",b"),
        ("a.example,b\n", ",b"),
        ("", ",phishing"),
        ("", ",85"),
        ("", ",0.9"),
        ("", ",AgentTesla"),
        ("", ",b,2025-12-20"),
        ("", ",Invoice lure"),
        ("", ", b"),
        ("", "\tb"),
    ] {
        assert_reads(&rows(head, &format!("https://badN.example/a{rest}")), &["bad2.example/a"], &[]);
    }
}

#[test]
fn a_withdrawn_record_withdraws_the_indicators_in_it() {
    for state in [r#""revoked":true"#, r#""status":"allowed""#, r#""expiration":"2001-01-01T00:00:00Z""#] {
        let pulses = r#"{"removed":1,"results":[
            {"id":"a","revoked":false,"indicators":[{"indicator":"bad.example","type":"domain"}]},
            {"id":"b",STATE,"indicators":[{"indicator":"old.example","type":"domain","is_active":1}]}]}"#;
        assert_reads(&pulses.replace("STATE", state), &["bad.example"], &["old.example"]);
    }
}

#[test]
fn addresses_beside_domains_count_as_skipped() {
    let intel = list("Domains,IPs\ne.example,192.0.2.31\nf.example,192.0.2.32\n,192.0.2.33\n").unwrap();
    assert_eq!(intel.status()[0].skipped, 2);
}

#[test]
fn a_sheet_s_link_is_used_and_a_date_of_deletion_ends_an_indicator() {
    assert_reads("Type,Indicator\nDomain,a.example\nLink,https://b.example/x\n", &["b.example/x"], &[]);
    let register = r#"[{"DomainAddress":"a.example","DeleteDate":null},
        {"DomainAddress":"d.example","DeleteDate":"2001-04-01T10:00:00"}]"#;
    assert_reads(register, &["a.example"], &["d.example"]);
}

#[test]
fn excel_s_separator_line_is_no_row() {
    for line in ["sep=;", "\"sep=;\"", "\u{feff}SEP=;;;"] {
        let table = format!("{line}\r\nDomain;Added;Note\r\na[.]example;30.12.2026;phish\r\n");
        assert_reads(&table, &["a.example"], &[]);
    }
}

#[test]
fn a_url_after_its_address_is_used_and_an_unblocked_domain_is_not() {
    for feed in
        ["ip,url\n192.0.2.20,http://a.example/x\n", r#"[{"ip":"192.0.2.20","url":"http://a.example/x"}]"#]
    {
        assert_reads(feed, &["192.0.2.20", "a.example/x"], &[]);
    }
    assert_reads(
        "DomainAddress,ActionType\na.example,block\nu.example,unblock\n",
        &["a.example"],
        &["u.example"],
    );
}

#[test]
fn values_of_other_sites_count_as_skipped() {
    for (table, skipped) in [
        ("Domain,IP,URL\nc.example,192.0.2.2,https://d.example/a\n", 2),
        ("URL,Domain\nhttps://d.example/a,c.example\n", 1),
        ("URL,Domain\nhttps://go.d.example/a,d.example\n", 0),
    ] {
        assert_eq!(list(table).unwrap().status()[0].skipped, skipped, "{table}");
    }
}

#[test]
fn an_expiry_s_heading_may_name_the_indicator() {
    let table =
        "Url,IndicatorExpirationDateTime\nhttp://a.example/x,\nhttp://b.example/x,2018-06-28T10:49:29Z\n";
    assert_reads(table, &["a.example/x"], &["b.example/x"]);
}

#[test]
fn the_export_of_misp_needs_no_headings() {
    let rows = ["domain,bad.example,,1", "filename,setup.zip,,1", "domain,context.example,,0"]
        .map(|row| format!("5e8f1c2a-0000-4000-8000-000000000001,1,Payload delivery,{row},1600000000\n"));
    assert_reads(&rows.concat(), &["bad.example"], &["setup.zip", "context.example"]);
}

#[test]
fn a_heading_in_a_comment_may_have_several_words() {
    let reports =
        rows("# reporter ip,time of report,url\n", "198.51.100.N,2026-12-30,https://badN.example/a");
    assert_reads(&reports, &["bad1.example/a"], &["198.51.100.1"]);

    let head = "# domain,date of first detection,status\ngood.example,2026-12-30,false positive\n";
    let intel = list(rows(head, "badN.example,2026-12-30,active")).unwrap();
    assert_matches(&intel, &["bad1.example"], &["good.example"], head);
}

#[test]
fn a_value_in_two_columns_is_one_indicator() {
    let table = "#IP,Date of Detection,Host,Protocol\n\
                 192.0.2.75,08 February 2026,192.0.2.75,https\n\
                 192.0.2.76,08 February 2026,192.0.2.76,https\n\
                 192.0.2.77,08 February 2026,c2.example,https\n";
    let intel = list(table).unwrap();
    assert_matches(&intel, &["192.0.2.75", "192.0.2.76", "192.0.2.77"], &[], table);
    assert_eq!(counts(&intel), (3, 1), "the name under `Host` is reported as unused");
}

#[test]
fn an_odd_first_row_is_not_taken_for_the_headings() {
    let good = "a.example,Possible C2\nb.example,Possible C2\nc.example,Possible C2\n";
    for start in ["#domain,ioc\nx.example y.example", "x.example y.example", "#domain,ioc\nunknown"] {
        let intel = list(format!("{start},Possible C2\n{good}")).unwrap();
        assert_matches(&intel, &["a.example", "c.example"], &[], start);
    }
}

#[test]
fn a_table_without_a_clear_column_quotes_a_row_that_has_no_indicator() {
    let error = list("a.example,1\nsorry,2\nlater,3\nagain,4\n").err().unwrap();
    assert!(error.contains("sorry"), "{error}");
}

#[test]
fn padded_addresses_are_decimal() {
    let table = "203.000.113.139\t9\t3\n198.051.100.010\t10\t5\n";
    assert_matches(&list(table).unwrap(), &["203.0.113.139", "198.51.100.10"], &["198.41.100.8"], table);
}

#[test]
fn a_value_that_is_given_in_parts_counts_whole() {
    let lines = r#"{"@timestamp":"2027-01-01","threat":{"indicator":{"type":"ipv4-addr","ip":"203.0.113.132"}}}
{"@timestamp":"2027-01-01","threat":{"indicator":{"type":"url","url":{"domain":"a.example","full":"https://a.example/x"}}}}"#;
    assert_matches(&list(lines).unwrap(), &["203.0.113.132", "a.example/x"], &["a.example"], lines);
}

#[test]
fn the_status_quotes_the_first_row_with_an_unused_value() {
    let intel = list("#domain,ioc,ip\na.example,C2,192.0.2.1\nb.example,C2,192.0.2.2\n").unwrap();
    let first = &intel.status()[0].first_skipped;
    assert!(first.contains("192.0.2.1") && first.contains("`column`"), "{first}");
}
