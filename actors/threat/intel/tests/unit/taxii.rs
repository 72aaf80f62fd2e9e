//! Against medallion, the TAXII 2.1 server of OASIS.

use std::time::Duration;

use aesp_counterpart::{Process, program, reserve_port};
use aesp_outbound::{Endpoint, Http};
use tokio::process::Command;

use super::*;

const MEDIA: &str = "application/taxii+json;version=2.1";
const COLLECTION: &str = "00000000-0000-4000-8000-000000000001";

async fn send(method: &str, url: &str, body: Value) {
    let request = http::Request::builder()
        .method(method)
        .uri(url)
        .header("accept", MEDIA)
        .header("content-type", MEDIA);
    let credentials = format!("Basic {}", data_encoding::BASE64.encode(b"aesp:right"));
    let request = request.header("authorization", credentials).body(body.to_string().into()).unwrap();
    let http = Http::new(&Endpoint::new("medallion", url, Duration::from_secs(60))).unwrap();
    let response = http.send(request).await.unwrap();
    assert!(response.status().is_success(), "{response:?}");
}

#[tokio::test]
async fn a_collection_is_paged_followed_and_kept_while_its_server_is_down() {
    let Some(medallion) = program("AESP_TAXII_BIN", "taxii", "medallion") else { return };
    let world = World::new().await;
    let port = reserve_port().unwrap();
    let place = |name: &str| world.folder.path().join(name);
    let data = json!({ "intel": {
        "information": { "title": "Intel", "versions": [MEDIA], "max_content_length": 1_000_000 },
        "status": [],
        "collections": [{
            "id": COLLECTION, "title": "Bad", "can_read": true, "can_write": true, "media_types": [], "objects": [], "manifest": [],
        }],
    }});
    let settings = json!({
        "backend": { "module": "medallion.backends.memory_backend", "module_class": "MemoryBackend", "filename": place("data.json") },
        "users": { "aesp": "right" },
        "taxii": { "max_page_size": 2 },
    });
    fs::write(place("data.json"), data.to_string()).unwrap();
    fs::write(place("medallion.json"), settings.to_string()).unwrap();
    let mut command = Command::new(medallion);
    command.args(["--host", "127.0.0.1", "--port", &port.to_string()]).arg(place("medallion.json"));
    let mut server = Process::start(command, &place("medallion.log")).unwrap();
    server.listening(port).await.unwrap();

    let url = format!("http://127.0.0.1:{port}/intel/collections/{COLLECTION}/");
    let objects = format!("{url}objects/");
    let user = "aesp".to_owned();
    let secret = world.secret("wrong");
    let config = FeedConfig { kind: FeedKind::Taxii, url: Some(url), user, secret, ..FeedConfig::default() };
    assert!(refresh(&mut world.node(&config).await).await.unwrap_err().contains("401"));
    let config = FeedConfig { secret: world.secret("right"), ..config };
    let mut node = world.node(&config).await;
    refresh(&mut node).await.unwrap();
    assert!(node.intel().is_empty());

    let listed = |node: &Feeds| {
        Vec::from_iter((1..=6).filter(|n| matched(&node.intel(), &format!("{n}.example")).is_some()))
    };
    let five = Vec::from_iter((1..=5).map(|n| domain(n, &format!("{n}.example"), json!({}))));
    send("POST", &objects, json!({ "objects": five })).await;
    refresh(&mut node).await.unwrap();
    assert_eq!(listed(&node), [1, 2, 3, 4, 5]);

    // A deletion shows only in a whole fetch, so 3 stays if the restarted node asks for what is new.
    let modified = "2025-06-01T00:00:00.000Z";
    let revoked = domain(1, "1.example", json!({ "modified": modified, "revoked": true }));
    send(
        "POST",
        &objects,
        json!({ "objects": [revoked, domain(2, "6.example", json!({ "modified": modified }))] }),
    )
    .await;
    send("DELETE", &format!("{objects}{}/", five[2]["id"].as_str().unwrap()), json!({})).await;
    let mut node = world.node(&config).await;
    for _ in 0..2 {
        refresh(&mut node).await.unwrap();
        assert_eq!(listed(&node), [3, 4, 5, 6]);
    }
    world.clock.advance(Duration::from_secs(86_400));
    refresh(&mut node).await.unwrap();
    assert_eq!(listed(&node), [4, 5, 6]);

    server.kill().await.unwrap();
    let mut node = world.node(&config).await;
    assert!(refresh(&mut node).await.unwrap_err().contains("unreachable"));
    assert_eq!(listed(&node), [4, 5, 6]);
}
