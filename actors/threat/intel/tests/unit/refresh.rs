//! Feeds that fail, recover and outlive a restart.

use aesp_proto::v1::Outcome;
use tokio::{
    io::{AsyncBufReadExt, AsyncWriteExt, BufReader},
    net::TcpListener,
};

use super::*;

/// A stub that answers one request after another, and returns their heads.
pub(super) async fn serve(listener: &TcpListener, answers: &[(&str, String)]) -> Vec<String> {
    let mut requests = Vec::new();
    for (head, body) in answers {
        let mut stream = BufReader::new(listener.accept().await.unwrap().0);
        let mut request = String::new();
        while stream.read_line(&mut request).await.unwrap() > 2 {}
        let answer =
            format!("HTTP/1.1 {head}\r\nconnection: close\r\ncontent-length: {}\r\n\r\n{body}", body.len());
        stream.write_all(answer.as_bytes()).await.unwrap();
        requests.push(request);
    }
    requests
}

pub(super) async fn listen(kind: FeedKind) -> (TcpListener, FeedConfig) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = Some(format!("http://{}/feed", listener.local_addr().unwrap()));
    (listener, FeedConfig { kind, url, ..FeedConfig::default() })
}

#[tokio::test]
async fn a_failing_feed_keeps_its_last_good_set_and_is_recorded_once() {
    let world = World::new().await;
    let (listener, config) = listen(FeedKind::List).await;
    let config = FeedConfig { secret: world.secret("token"), ..config };
    let mut node = world.node(&config).await;
    for (head, body, error, listed) in [
        ("200 OK", "a.example", "", "a.example"),
        ("200 OK", "<html>Sign in</html>", "it is HTML", "a.example"),
        ("200 OK", "", "it is empty", "a.example"),
        ("200 OK", "# This list is closed", "no longer has any entries", "a.example"),
        ("200 OK", "Bearer token has expired", "`[redacted] has expired`", "a.example"),
        ("503 Busy", "b.example", "HTTP status 503", "a.example"),
        ("200 OK", "b.example", "", "b.example"),
        ("200 OK", "c.example", "", "c.example"),
    ] {
        let answers = [(head, body.to_owned())];
        let (done, requests) = tokio::join!(refresh(&mut node), serve(&listener, &answers));
        assert!(requests[0].contains("authorization: Bearer token\r\n"));
        let status = node.intel().status().remove(0);
        assert_eq!(done.is_ok(), error.is_empty());
        assert_eq!(status.error.is_some_and(|why| why.contains(error)), !error.is_empty());
        assert_eq!((status.indicators, matched(&node.intel(), listed).as_deref()), (1, Some(listed)));
    }
    let events = world.events(TenantId::PLATFORM, "threat.feed").await;
    let recorded = Vec::from_iter(events.iter().map(|event| (event.outcome(), &*event.metadata["feed"])));
    assert_eq!(recorded, [(Outcome::Failure, "bad"), (Outcome::Success, "bad")]);
}

#[tokio::test]
async fn a_feed_that_is_mostly_skipped_or_left_with_nothing_fails_until_it_recovers() {
    let world = World::new().await;
    let write = |objects: &[Value]| FeedConfig { kind: FeedKind::Stix, ..world.list(&bundle_text(objects)) };
    let good = [domain(1, "a.example", json!({}))];
    let config = write(&good);
    refresh(&mut world.node(&config).await).await.unwrap();

    let unknown = |number| indicator(number, "[x-new:value = 'c.example']", json!({}));
    for (objects, summary, example) in [
        (
            vec![domain(2, "b.example", json!({})), unknown(3), unknown(4)],
            "2 of its 3 entries are skipped",
            "x-new",
        ),
        (
            vec![indicator(2, "rule a", json!({ "pattern_type": "yara" }))],
            "none of its 1 entries is of use",
            "yara",
        ),
        (
            vec![domain(2, "b.example", json!({ "revoked": true }))],
            "none of its 1 entries is of use",
            "revoked",
        ),
        (Vec::new(), "it no longer has any entries", ""),
    ] {
        write(&objects);
        let mut node = world.node(&config).await;
        refresh(&mut node).await.unwrap_err();
        assert_matches(&node.intel(), &["a.example"], &["b.example"], summary);
        let status = node.intel().status().remove(0);
        let cause = status.to_wire(TenantId::PLATFORM).cause;
        assert!(cause.starts_with(summary) && cause.contains(example), "{cause}");
        assert_eq!(status.to_wire(TenantId::from_bytes([1; 16])).cause, summary);
    }

    write(&good);
    refresh(&mut world.node(&config).await).await.unwrap();
    let events = world.events(TenantId::PLATFORM, "threat.feed").await;
    assert_eq!(Vec::from_iter(events.iter().map(AuditEvent::outcome)), [Outcome::Failure, Outcome::Success]);
    assert!(events.iter().all(|event| event.metadata["cause"].starts_with("2 of its 3")), "{events:?}");
}

#[tokio::test]
async fn the_last_indicator_stops_matching_when_it_is_revoked_and_the_feed_says_so() {
    let world = World::new().await;
    let write = |more: Value| world.list(&bundle_text(&[domain(1, "a.example", more)]));
    let config = FeedConfig { kind: FeedKind::Stix, ..write(json!({})) };
    refresh(&mut world.node(&config).await).await.unwrap();
    write(json!({ "revoked": true }));
    for _ in 0..2 {
        let mut node = world.node(&config).await;
        assert!(refresh(&mut node).await.unwrap_err().contains("is revoked"));
        assert!(node.intel().is_empty());
    }
}

#[tokio::test]
async fn a_file_is_emptied_by_a_comment_but_not_by_a_table_without_rows() {
    let world = World::new().await;
    let mut node = world.node(&world.list("a.example")).await;
    refresh(&mut node).await.unwrap();
    for text in ["# id,url\n", "id,url\n", "[]"] {
        world.list(text);
        assert!(refresh(&mut node).await.unwrap_err().contains("no longer has any entries"), "{text}");
    }
    world.list("# Add one domain, or one address, on each line\n");
    refresh(&mut node).await.unwrap();
    assert!(node.intel().is_empty());
}

#[tokio::test]
async fn a_copy_that_a_released_version_saved_is_restored() {
    let world = World::new().await;
    let config = world.list("");
    let header = json!({ "source": ["list", null, config.file], "updated": NOW, "resume": null });
    fs::create_dir_all(&world.wiring.folder).unwrap();
    fs::write(world.wiring.folder.join("bad.feed"), format!("{header}\nsource,hits\n192.0.2.1,7\n")).unwrap();
    assert!(matched(&world.node(&config).await.intel(), "192.0.2.1").is_some());
}

#[tokio::test]
async fn the_last_good_set_outlives_a_restart_but_not_a_change_of_source() {
    let world = World::new().await;
    let config = world.list("evil.example");
    refresh(&mut world.node(&config).await).await.unwrap();
    fs::remove_file(config.file.as_ref().unwrap()).unwrap();

    let mut node = world.node(&config).await;
    assert!(refresh(&mut node).await.unwrap_err().contains("list.txt"));
    assert!(matched(&node.intel(), "evil.example").is_some());
    assert_eq!(node.intel().status()[0].updated, Some(NOW));

    let other = FeedConfig { file: Some(world.folder.path().join("other.txt")), ..config };
    assert!(world.node(&other).await.intel().is_empty());
}

#[tokio::test]
async fn a_taxii_server_without_next_is_paged_by_time() {
    let world = World::new().await;
    let (listener, config) = listen(FeedKind::Taxii).await;
    let mut node = world.node(&config).await;
    let page = |number, name, more| {
        json!({ "more": more, "objects": [domain(number, name, json!({}))] }).to_string()
    };
    let first = "200 OK\r\nx-taxii-date-added-last: 2025-01-01T00:00:00.000001Z";
    let answers = [(first, page(1, "a.example", true)), ("200 OK", page(2, "b.example", false))];
    let (done, requests) = tokio::join!(refresh(&mut node), serve(&listener, &answers));
    done.unwrap();
    assert!(requests[1].contains("added_after=2025-01-01T00%3A00%3A00.000001Z"), "{requests:?}");

    for (body, cause) in [(page(3, "c.example", true), "neither `next`"), ("{}".to_owned(), "not a TAXII")] {
        let answers = [(first, body)];
        let (done, _) = tokio::join!(refresh(&mut node), serve(&listener, &answers));
        assert!(done.unwrap_err().contains(cause));
        assert_eq!(node.intel().status()[0].indicators, 2);
    }
}

#[tokio::test]
async fn without_a_feed_there_is_no_follower_and_no_folder() {
    let world = World::new().await;
    let node = Feeds::open(&BTreeMap::new(), world.wiring.clone(), &Registry::new()).await.unwrap();
    assert!(node.follower().is_none() && node.intel().is_empty() && !world.wiring.folder.exists());
}

#[test]
fn a_wrong_configuration_names_its_key() {
    for (config, key) in [
        (json!({}), "url"),
        (json!({ "url": "https://feeds.example", "file": "a" }), "url"),
        (json!({ "url": "ftp://feeds.example" }), "url"),
        (json!({ "kind": "taxii", "file": "a" }), "file"),
        (json!({ "url": "https://feeds.example", "user": "me" }), "secret"),
        (json!({ "url": "https://feeds.example", "certificate": "a" }), "certificate"),
        (json!({ "file": "a", "kind": "misp", "column": "value" }), "column"),
        (json!({ "file": "a", "column": 0 }), "column"),
        (json!({ "file": "a", "interval_seconds": 0 }), "interval_seconds"),
    ] {
        assert_eq!(serde_json::from_value::<FeedConfig>(config).unwrap().check().unwrap_err().0, key);
    }
}

#[tokio::test]
async fn a_collapse_keeps_the_last_good_set_until_it_is_accepted() {
    let world = World::new().await;
    let domains = |count: usize| Vec::from_iter((0..count).map(|n| format!("bad{n}.example"))).join("\n");
    let config = world.list(&domains(1_000));
    let mut node = world.node(&config).await;
    refresh(&mut node).await.unwrap();
    let notice = "This feed has moved to\nhttps://vendor.example/feeds/\n".to_owned();
    for text in [notice, domains(400) + "\nthe rest is lost", domains(3)] {
        world.list(&text);
        assert!(refresh(&mut node).await.unwrap_err().contains("min_indicators"), "{text}");
        assert_eq!(node.intel().status()[0].indicators, 1_000);
    }
    let mut node = world.node(&FeedConfig { min_indicators: Some(3), ..config }).await;
    refresh(&mut node).await.unwrap();
    assert_eq!(node.intel().status()[0].indicators, 3);
}

#[tokio::test]
async fn a_column_may_be_a_dotted_path_or_a_pointer() {
    let record = |name: &str| json!({ "threat": { "urls": [{ "domain": name }], "feed": "vendor.example" } });
    let text = format!("{}\n{}\n", record("a.example"), record("b.example"));
    for path in ["threat.urls.0.domain", "/threat/urls/0/domain"] {
        let world = World::new().await;
        let column = Some(Column::Heading(path.to_owned()));
        let mut node = world.node(&FeedConfig { column, ..world.list(&text) }).await;
        refresh(&mut node).await.unwrap();
        assert_matches(&node.intel(), &["a.example", "b.example"], &["vendor.example"], path);
    }
}

#[test]
fn a_partly_skipped_feed_says_why() {
    let rows = "2026-01-01,http://a.example/x,offline,a.example,198.51.100.20\n\
                2026-01-02,http://198.51.100.21/y,offline,198.51.100.21,198.51.100.21\n";
    let shown_to = |caller| list(rows).unwrap().status()[0].to_wire(caller);
    assert!(shown_to(TenantId::PLATFORM).cause.contains("http://a.example/x"));
    let feed = shown_to(TenantId::from_bytes([7; 16]));
    assert_eq!((feed.skipped, feed.failing), (1, false));
    assert_eq!(
        feed.cause,
        "the first skipped entry has several values that may be the indicator; set `column`"
    );
    assert_eq!(list("a.example").unwrap().status()[0].to_wire(TenantId::PLATFORM).cause, "");
}

#[tokio::test]
async fn an_error_message_with_links_does_not_replace_a_small_feed() {
    let world = World::new().await;
    let notice = "Rate limit exceeded.\nhttps://provider.example/pricing\n";
    let longer = format!("{notice}https://provider.example/status\n");
    let mut node = world.node(&world.list("")).await;
    for good in ["192.0.2.60", "192.0.2.60\n192.0.2.61", "192.0.2.60\nnot one\n192.0.2.62"] {
        world.list(good);
        refresh(&mut node).await.unwrap();
        for text in [notice, longer.as_str()] {
            world.list(text);
            assert!(refresh(&mut node).await.unwrap_err().contains("Rate limit exceeded"), "{text}");
            assert_matches(&node.intel(), &["192.0.2.60"], &["https://provider.example/pricing"], text);
        }
    }
    world.list("a.example\nb.example\nc.example\nd.example\nnot one");
    refresh(&mut node).await.unwrap();
    assert_matches(&node.intel(), &["a.example"], &["192.0.2.60"], "a new list");
}

#[tokio::test]
async fn one_page_of_a_collection_is_never_taken_for_all_of_it() {
    let page =
        json!({ "more": true, "next": "1", "objects": [domain(1, "a.example", json!({}))] }).to_string();
    for kind in [FeedKind::List, FeedKind::Stix] {
        let error = Intel::read("bad", kind, page.as_bytes(), NOW).err().unwrap();
        assert!(error.contains("kind = \"taxii\""), "{error}");
    }

    let world = World::new().await;
    let (listener, config) = listen(FeedKind::Taxii).await;
    let url = config.url.as_ref().map(|url| format!("{url}?limit=7"));
    let mut node = world.node(&FeedConfig { url, ..config }).await;
    let answers = [("200 OK", page.clone()), ("200 OK", page)];
    let (done, requests) = tokio::join!(refresh(&mut node), serve(&listener, &answers));
    assert!(done.unwrap_err().contains("the same page again"));
    assert_eq!(requests[0].matches("limit=").count(), 1, "{requests:?}");
}

#[tokio::test]
async fn the_last_good_set_outlives_a_change_of_the_key_in_its_url() {
    let world = World::new().await;
    let (listener, config) = listen(FeedKind::List).await;
    let with_key =
        |key| FeedConfig { url: config.url.as_ref().map(|url| format!("{url}?key={key}")), ..config.clone() };
    let mut node = world.node(&with_key("old")).await;
    let answers = [("200 OK", "a.example".to_owned())];
    tokio::join!(refresh(&mut node), serve(&listener, &answers)).0.unwrap();
    assert!(matched(&world.node(&with_key("new")).await.intel(), "a.example").is_some());
}

#[tokio::test]
async fn the_failure_of_a_removed_feed_ends_once() {
    let world = World::new().await;
    let mut node = world.node(&world.list("<html>")).await;
    refresh(&mut node).await.unwrap_err();
    assert!(causes::Removed::find(&world.wiring, &node.intel()).is_none());

    let node = Feeds::open(&BTreeMap::new(), world.wiring.clone(), &Registry::new()).await.unwrap();
    let removed = causes::Removed::find(&world.wiring, &node.intel()).unwrap();
    removed.clone().record().await.unwrap();
    removed.record().await.unwrap();
    let events = world.events(TenantId::PLATFORM, "threat.feed").await;
    assert_eq!(Vec::from_iter(events.iter().map(AuditEvent::outcome)), [Outcome::Failure, Outcome::Success]);
    assert_eq!(events[0].metadata["cause"], events[1].metadata["cause"]);
}
