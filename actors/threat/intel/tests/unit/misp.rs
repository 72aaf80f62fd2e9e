//! MISP's events, searches and feeds, with invented values.

use super::{
    refresh::{listen, serve},
    *,
};

fn attribute(kind: &str, value: &str) -> Value {
    json!({ "type": kind, "value": value, "to_ids": true, "deleted": false, "category": "Network activity" })
}

fn event(timestamp: u64, name: &str) -> String {
    json!({ "Event": { "timestamp": timestamp.to_string(), "Attribute": [attribute("domain", name)] } })
        .to_string()
}

fn manifest(events: &[(&str, u64)]) -> String {
    let summaries =
        events.iter().map(|(uuid, timestamp)| (*uuid, json!({ "info": "", "timestamp": timestamp })));
    json!(BTreeMap::from_iter(summaries)).to_string()
}

fn read(document: &Value) -> Intel {
    Intel::read("bad", FeedKind::Misp, document.to_string().as_bytes(), NOW).unwrap()
}

#[test]
fn an_event_lists_what_is_meant_for_detection() {
    let mut attributes = vec![
        attribute("ip-src", "192.0.2.1"),
        attribute("ip-dst|port", "192.0.2.2|8080"),
        attribute("hostname|port", "port.example|81"),
        attribute("domain|ip", "pair.example|192.0.2.3"),
        attribute("filename|md5", &format!("a.zip|{MD5}")),
        attribute("email-dst", "drop@mail.example"),
        attribute("link", "https://blog.example/report"),
        json!({ "type": "domain", "value": "context.example", "to_ids": "0" }),
        json!({ "type": "domain", "value": "deleted.example", "to_ids": true, "deleted": true }),
    ];
    attributes.extend(vec![attribute("yara", "rule a { condition: true }"); 50]);
    let objects = json!([
        { "name": "url", "Attribute": [attribute("url", "https://shared.example/bad"), attribute("domain", "shared.example")] },
        { "name": "email", "Attribute": [attribute("email-src", "eve@mail.example"), attribute("email-dst", "bob@mail.example")] },
        { "name": "domain-ip", "deleted": true, "Attribute": [attribute("domain", "gone.example")] },
    ]);
    let event = json!({ "Event": { "info": "A campaign", "Attribute": attributes, "Object": objects } });
    let hits = "192.0.2.1 192.0.2.2:8080 port.example:81 pair.example drop@mail.example shared.example/bad eve@mail.example";
    let misses = "192.0.2.2 port.example 192.0.2.3 a.zip blog.example/report context.example deleted.example shared.example \
        bob@mail.example gone.example";
    let hits = Vec::from_iter(hits.split(' ').chain([MD5]));
    let misses = Vec::from_iter(misses.split(' '));
    for document in [event["Event"].clone(), json!({ "response": [event] }), event] {
        let intel = read(&document);
        assert_matches(&intel, &hits, &misses, "the event");
        assert_eq!((counts(&intel), intel.status()[0].ignored), ((8, 0), 56));
    }
    let found =
        json!({ "type": "domain", "value": "a.example", "to_ids": true, "Event": { "info": "A campaign" } });
    assert_eq!(counts(&read(&json!({ "response": { "Attribute": [found] } }))), (1, 0));
}

#[test]
fn a_display_name_is_no_part_of_an_address() {
    let senders = [
        "Eve <a@mail.example>",
        "\"Lee, ceo@own.example\" <b@mail.example>",
        "<c[@]mail[.]example>",
        "d@mail.example (Eve)",
        "Eve <e@mail.example>, Bob <f@mail.example>",
    ];
    let intel = read(&json!({ "Attribute": senders.map(|sender| attribute("email-src", sender)) }));
    let hits = ["a@mail.example", "b@mail.example", "c@mail.example", "d@mail.example"];
    assert_matches(&intel, &hits, &["ceo@own.example", "f@mail.example"], "the senders");
    assert_eq!(counts(&intel), (4, 1));
}

#[tokio::test]
async fn only_changed_events_are_fetched_also_after_a_restart() {
    let world = World::new().await;
    let (listener, config) = listen(FeedKind::Misp).await;
    let config = FeedConfig { secret: world.secret("key"), ..config };
    let second = manifest(&[("a", 1), ("b", 4), ("c", 3)]);
    let third = manifest(&[("b", 5), ("c", 3)]);
    for (bodies, files, listed) in [
        (vec![manifest(&[("a", 1), ("b", 2)]), event(2, "b.example"), event(1, "a.example")], "b a", "a b"),
        (vec![second.clone(), event(4, "d.example"), event(3, "c.example")], "b c", "a c d"),
        (vec![second], "", "a c d"),
        // A cache still has the earlier version of `b`.
        (vec![third.clone(), event(4, "d.example")], "b", "c d"),
        (vec![third, event(5, "b.example")], "b", "b c"),
    ] {
        let mut node = world.node(&config).await;
        let answers = Vec::from_iter(bodies.into_iter().map(|body| ("200 OK", body)));
        let (done, requests) = tokio::join!(refresh(&mut node), serve(&listener, &answers));
        done.unwrap();
        for (request, file) in requests.iter().zip(["manifest"].into_iter().chain(files.split(' '))) {
            assert!(request.starts_with(&format!("GET /feed/{file}.json ")), "{request}");
            assert!(request.contains("authorization: key\r\n"), "{request}");
        }
        let is_listed = |name: &&str| matched(&node.intel(), &format!("{name}.example")).is_some();
        assert_eq!(Vec::from_iter(["a", "b", "c", "d"].into_iter().filter(is_listed)).join(" "), listed);
    }
}

#[tokio::test]
async fn an_unreadable_event_keeps_its_last_version_and_holds_up_no_other() {
    let world = World::new().await;
    let folder = world.folder.path();
    let write = |name: &str, text: String| fs::write(folder.join(name), text).unwrap();
    write("manifest.json", manifest(&[("a", 1)]));
    write("a.json", event(1, "a.example"));
    let config = FeedConfig { kind: FeedKind::Misp, file: Some(folder.to_owned()), ..FeedConfig::default() };
    let mut node = world.node(&config).await;
    refresh(&mut node).await.unwrap();

    write("a.json", "<html>".to_owned());
    write("b.json", event(2, "b.example"));
    for (text, cause) in [
        (manifest(&[("a", 3), ("b", 2)]), "1 of its 2 events are not read: a.json: it is HTML"),
        (manifest(&[("../b", 2)]), "not the manifest of a MISP feed"),
        (json!({ "error": "quota" }).to_string(), "not the manifest of a MISP feed"),
        (manifest(&[]), "no longer has any entries"),
    ] {
        write("manifest.json", text);
        let error = refresh(&mut node).await.unwrap_err();
        assert!(error.contains(cause), "{error}");
        assert_matches(&node.intel(), &["a.example", "b.example"], &[], cause);
    }

    write("manifest.json", manifest(&[("a", 3), ("b", 2)]));
    write("a.json", event(3, "c.example"));
    refresh(&mut node).await.unwrap();
    assert_matches(&node.intel(), &["b.example", "c.example"], &["a.example"], "the repaired feed");
}

#[tokio::test]
async fn a_search_is_one_document() {
    let world = World::new().await;
    let (listener, config) = listen(FeedKind::Misp).await;
    let url = config.url.as_ref().map(|url| format!("{url}/events/restSearch/last:7d"));
    let mut node = world.node(&FeedConfig { url, ..config }).await;
    let answers = [("200 OK", format!("{{\"response\": [{}]}}", event(1, "a.example")))];
    let (done, requests) = tokio::join!(refresh(&mut node), serve(&listener, &answers));
    done.unwrap();
    assert!(requests[0].starts_with("GET /feed/events/restSearch/last:7d "), "{requests:?}");
    assert!(matched(&node.intel(), "a.example").is_some());
}

#[tokio::test]
async fn the_next_refresh_begins_with_the_events_that_were_not_tried() {
    let world = World::new().await;
    let folder = world.folder.path();
    let lost = Vec::from_iter((0..25).map(|number| format!("lost{number}")));
    let listed = Vec::from_iter(lost.iter().map(|name| (name.as_str(), 2)).chain([("a", 1)]));
    fs::write(folder.join("manifest.json"), manifest(&listed)).unwrap();
    fs::write(folder.join("a.json"), event(1, "a.example")).unwrap();
    let config = FeedConfig { kind: FeedKind::Misp, file: Some(folder.to_owned()), ..FeedConfig::default() };
    let mut node = world.node(&config).await;
    refresh(&mut node).await.unwrap_err();
    assert!(refresh(&mut node).await.unwrap_err().contains("25 of its 26"));
    assert!(matched(&node.intel(), "a.example").is_some());
}
