//! On SeaweedFS with versioning, where a plain delete only adds a marker.

use std::time::Duration;

use aesp_backup::{Archive, Point, Retention, Target};
use aesp_counterpart::Seaweed;
use aesp_proto::Timestamp;

use crate::{
    fixture::{Fixture, LIMIT_BYTES, back_up, cluster, restored, rows},
    s3::{start, target},
};

const ONLY_THE_NEWEST: Retention = Retention { keep: Duration::ZERO, least_snapshots: 1 };

/// Returns the keys of all versions below a prefix, and how many delete markers there are.
async fn stored(server: &Seaweed, prefix: &str) -> (Vec<String>, usize) {
    let answer = server.request("GET", &format!("?versions=&prefix={prefix}"), &[]).await.unwrap();
    let listing = String::from_utf8(answer.into_body().bytes().await.unwrap().into()).unwrap();
    let key = |version: &str| {
        version.split(['<', '>']).skip_while(|part| *part != "Key").nth(1).unwrap().to_owned()
    };
    let keys = listing.split("<Version>").skip(1).map(key).filter(|key| !key.ends_with('/'));
    (keys.collect(), listing.matches("<DeleteMarker>").count())
}

async fn locked_until(server: &Seaweed, key: &str) -> String {
    let head = server.request("HEAD", &format!("/{key}"), &[]).await.unwrap();
    let until = head.headers().get("x-amz-object-lock-retain-until-date");
    until.map(|until| until.to_str().unwrap().to_owned()).unwrap_or_default()
}

async fn back_up_twice(fixture: &Fixture, target: &Target) -> Archive {
    let archive = Archive::open(target, &cluster(), fixture.key()).await.unwrap();
    let writer = archive.claim(&fixture.engine, LIMIT_BYTES).await.unwrap();
    for round in 0..2_u8 {
        fixture.set("a", &[round]).await;
        back_up(&writer).await;
    }
    archive
}

#[tokio::test(flavor = "multi_thread")]
async fn what_opens_the_archive_is_locked_for_as_long_as_the_newest_backup() {
    let Some(server) = start().await else { return };
    let fixture = Fixture::new().await;
    let locking = |days| target(&server, "a", Seaweed::SECRET).with_object_lock(days).unwrap();
    // A longer lock stands in for a later day.
    back_up_twice(&fixture, &locking(1)).await;
    back_up_twice(&fixture, &locking(9)).await;
    let newest = stored(&server, "a/snapshots").await.0.pop().unwrap();
    let needed = locked_until(&server, &newest).await;
    assert!(needed > locked_until(&server, "a/writers/00000000000000000001.json").await);
    for key in ["a/archive.json", "a/keys/00000001.json", "a/lines/00000001/line"] {
        assert!(locked_until(&server, key).await >= needed, "{key}");
        server.check_locked(key).await.unwrap();
    }
    // A lock that is longer than needed is no error, and what is locked stays whole.
    let archive = back_up_twice(&fixture, &locking(2)).await;
    let removed = archive.retain(&ONLY_THE_NEWEST, Timestamp(i64::MAX)).await.unwrap();
    assert!(removed.objects == 0 && removed.locked >= 5, "{removed:?}");
    assert_eq!(stored(&server, "a/").await.1, 0);
    let oldest = archive.list().await.unwrap().remove(0);
    restored(&archive, Point::Version(oldest.from)).await.unwrap();
}

#[tokio::test(flavor = "multi_thread")]
async fn retention_removes_versions_and_the_markers_of_earlier_releases() {
    let Some(server) = start().await else { return };
    let fixture = Fixture::new().await;
    let archive = back_up_twice(&fixture, &target(&server, "a", Seaweed::SECRET)).await;
    let (before, _) = stored(&server, "a/snapshots").await;
    let old = before[0].rsplit_once("/chunks").unwrap().0.to_owned();
    server.request("DELETE", &format!("/{old}/manifest"), &[]).await.unwrap();
    assert_eq!(stored(&server, "a/").await.1, 1);
    let removed = archive.retain(&ONLY_THE_NEWEST, Timestamp(i64::MAX)).await.unwrap();
    assert_eq!((removed.snapshots, removed.locked), (1, 0));
    let (after, markers) = stored(&server, "a/").await;
    assert!(markers == 0 && !after.iter().any(|key| key.starts_with(&old)), "{markers} {after:?}");
    assert_eq!(restored(&archive, Point::Latest).await.unwrap().0, rows(&fixture.engine).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn delete_markers_and_overwrites_hide_nothing_from_a_restore() {
    let Some(server) = start().await else { return };
    let fixture = Fixture::new().await;
    let locking = target(&server, "a", Seaweed::SECRET).with_object_lock(1).unwrap();
    back_up_twice(&fixture, &locking).await;
    let (keys, _) = stored(&server, "a/").await;
    for key in &keys {
        assert!(server.request("DELETE", &format!("/{key}"), &[]).await.unwrap().status().is_success());
    }
    assert!(server.request("PUT", "/a/keys/00000001.json", &[]).await.unwrap().status().is_success());
    assert_eq!(stored(&server, "a/").await.1, keys.len());
    let archive = Archive::find(&target(&server, "a", Seaweed::SECRET), None, fixture.key()).await.unwrap();
    assert_eq!(restored(&archive, Point::Latest).await.unwrap().0, rows(&fixture.engine).await);
    // And backups go on in the same archive.
    let archive = back_up_twice(&fixture, &locking).await;
    assert_eq!(archive.list().await.unwrap().len(), 4);
    assert_eq!(restored(&archive, Point::Latest).await.unwrap().0, rows(&fixture.engine).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_listing_of_versions_goes_on_beyond_its_first_page() {
    let Some(server) = start().await else { return };
    for number in 0..1_003 {
        server.request("PUT", &format!("/many/{number:04}"), &[]).await.unwrap();
    }
    server.request("DELETE", "/many/0999", &[]).await.unwrap();
    let files = aesp_objects::Files::open_to_read(&target(&server, "many", Seaweed::SECRET)).unwrap();
    assert_eq!(
        files.list().await.unwrap(),
        (0..1_003).map(|number| format!("{number:04}")).collect::<Vec<_>>()
    );
}
