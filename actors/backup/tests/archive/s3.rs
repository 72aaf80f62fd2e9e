//! On a real S3 server, SeaweedFS, which `scripts/install-peers` installs.

use std::{net::TcpListener, time::Duration};

use aesp_backup::{Archive, Credentials, Error, Point, Target};
use aesp_counterpart::{Seaweed, program, reserve_port};
use aesp_objects::Files;

use crate::{
    everything,
    fixture::{Fixture, LIMIT_BYTES, back_up, cluster, restored, rows},
};

pub(crate) async fn start() -> Option<Seaweed> {
    let weed = program("AESP_SEAWEED_BIN", "seaweed", "weed")?;
    Some(Seaweed::with_object_lock(weed).await.unwrap())
}

fn credentials(secret: &str) -> Credentials {
    Credentials {
        id: Some(Seaweed::ID.into()),
        secret: Some(secret.to_owned().into()),
        ..Credentials::default()
    }
}

pub(crate) fn target(server: &Seaweed, prefix: &str, secret: &str) -> Target {
    Target::parse(&server.target(prefix), credentials(secret)).unwrap()
}

#[tokio::test(flavor = "multi_thread")]
async fn an_archive_on_s3_gives_everything_back() {
    let Some(server) = start().await else { return };
    let fixture = Fixture::new().await;
    everything::comes_back(&fixture, &target(&server, "a/b", Seaweed::SECRET)).await;
    everything::is_refused(&fixture, &target(&server, "a/b", "not the secret")).await;
    credentials_are_rotated(target(&server, "rotated", Seaweed::SECRET).with_object_lock(1).unwrap()).await;
}

async fn credentials_are_rotated(target: Target) {
    let (rotate, newest) = tokio::sync::watch::channel("not the secret");
    let target = target.with_rotation(move || {
        let credentials = credentials(&newest.borrow());
        Box::pin(async move { Ok(credentials) })
    });
    let files = Files::open(&target).unwrap();
    assert!(files.create("a", "one".into()).await.is_err());
    rotate.send_replace(Seaweed::SECRET);
    assert!(files.create("a", "one".into()).await.unwrap());
    rotate.send_replace("another");
    assert!(files.read("a").await.is_err());
}

#[tokio::test(flavor = "multi_thread")]
async fn locked_objects_say_until_when() {
    let Some(server) = start().await else { return };
    let fixture = Fixture::new().await;
    let target = target(&server, "locked", Seaweed::SECRET).with_object_lock(3).unwrap();
    let archive = Archive::open(&target, &cluster(), fixture.key()).await.unwrap();
    fixture.set("a", b"1").await;
    back_up(&archive.claim(&fixture.engine, LIMIT_BYTES).await.unwrap()).await;
    server.check_locked("locked/keys/00000001.json").await.unwrap();
    assert_eq!(restored(&archive, Point::Latest).await.unwrap().0, rows(&fixture.engine).await);
}

#[tokio::test(flavor = "multi_thread")]
async fn an_object_store_that_is_down_or_silent_is_unavailable() {
    let fixture = Fixture::new().await;
    // Takes connections and never answers.
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let closed_port = reserve_port().unwrap();
    for port in [silent.local_addr().unwrap().port(), closed_port] {
        let url = format!("s3://b?endpoint=http://127.0.0.1:{port}");
        let secret = Some("secret".to_owned().into());
        let credentials = Credentials { id: Some("id".into()), secret, ..Credentials::default() };
        let target = Target::parse(&url, credentials).unwrap().with_timeout(Duration::from_millis(300));
        let opened = Archive::open(&target, &cluster(), fixture.key()).await;
        let Err(error @ Error::Unavailable(_)) = opened else { panic!("{opened:?}") };
        assert!(error.is_retryable() && !error.to_string().contains("secret"), "{error}");
    }
}
