use std::{fs, time::Duration};

use aesp_node_config as config;
use aesp_pki::WhenUnknown;
use aesp_proto::Timestamp;

use super::{
    super::{pem, refusal},
    fixture::{
        Client, DAY, Fixture, START, assert_closed, authority, client, issue_server, swap, wait_until,
    },
};

#[tokio::test]
async fn a_revoked_certificate_loses_its_open_connection_and_gets_no_new_one() {
    let mut host = Fixture::start().await;
    let revoked = host.client("revoked", DAY);
    let kept = host.client("kept", DAY);
    let mut first = host.connect(Some(&revoked)).await.unwrap();
    host.accepted().await;
    let _second = host.connect(Some(&kept)).await.unwrap();
    host.accepted().await;

    assert!(host.authority.revoke(&revoked.serial, host.clock_now()).unwrap());
    assert!(!host.authority.revoke(&revoked.serial, host.clock_now()).unwrap(), "twice is once");
    assert_closed(&mut first).await;
    assert_eq!(host.refusal(Some(&revoked)).await, "revoked");
    assert_eq!(host.connections.count(), 1, "the other stays");
    assert_eq!(host.metrics.closed.with_label_values(&["revoked"]).get(), 1);
}

#[tokio::test]
async fn a_connection_ends_with_its_certificate() {
    let mut host = Fixture::start().await;
    let client = host.client("short", Duration::from_secs(60));
    let mut open = host.connect(Some(&client)).await.unwrap();
    host.accepted().await;
    host.clock.advance(Duration::from_secs(61));
    assert_closed(&mut open).await;
    assert_eq!(host.metrics.closed.with_label_values(&["expired"]).get(), 1);
}

#[tokio::test]
async fn a_renewed_certificate_is_shown_without_a_restart() {
    let mut host = Fixture::start().await;
    let shown = |stream: &tokio_rustls::client::TlsStream<_>| {
        stream.get_ref().1.peer_certificates().unwrap()[0].clone().into_owned()
    };
    let open = host.connect(None).await.unwrap();
    host.accepted().await;
    issue_server(&host.authority, host.folder.path(), "next");
    // Between the two the pair does not fit: the old one stays in force.
    swap(&host.folder.path().join("next.key"), &host.folder.path().join("server.key"));
    let metrics = host.metrics.clone();
    let reloads = |outcome| [outcome];
    wait_until(|| metrics.reloads.with_label_values(&reloads("failed")).get() > 0).await;
    assert_eq!(shown(&host.connect(None).await.unwrap()), shown(&open));
    swap(&host.folder.path().join("next.pem"), &host.folder.path().join("server.pem"));
    wait_until(|| metrics.reloads.with_label_values(&reloads("succeeded")).get() > 0).await;
    assert_ne!(shown(&host.connect(None).await.unwrap()), shown(&open));
    assert!(host.connections.count() >= 1, "open connections of healthy peers stay");
}

#[tokio::test]
async fn damage_to_a_list_changes_nothing() {
    let mut host = Fixture::start().await;
    let client = host.client("runtime", DAY);
    let _open = host.connect(Some(&client)).await.unwrap();
    host.accepted().await;
    fs::write(host.folder.path().join("ca.crl"), "not a list").unwrap();
    let metrics = host.metrics.clone();
    wait_until(|| metrics.reloads.with_label_values(&["failed"]).get() > 0).await;
    let _another = host.connect(Some(&client)).await.unwrap();
    host.accepted().await;
    assert_eq!(host.connections.count(), 2);
}

#[tokio::test]
async fn an_expired_list_vouches_for_nobody() {
    let host = Fixture::start().await;
    let client = host.client("runtime", 20 * 365 * DAY);
    host.clock.advance(9 * 365 * DAY + 364 * DAY);
    // The list has ended with the authority by now; the certificate has not.
    host.clock.advance(2 * DAY);
    assert!(matches!(host.refusal(Some(&client)).await, "revocation_list_expired" | "expired"));
}

#[test]
fn the_last_word_of_an_ended_list_holds_only_where_that_is_chosen() {
    let folder = tempfile::tempdir().unwrap();
    let place = |name: &str| folder.path().join(name);
    let authority = authority(folder.path(), 1);
    let issue = |name| client(&authority, folder.path(), name, START, 30 * DAY);
    let revoked = issue("revoked");
    let kept = issue("kept");
    // Its lists hold for ten years: this one is so old that it ends tomorrow.
    let published = START.since(Timestamp(0)) + DAY - 3_650 * DAY;
    assert!(authority.revoke(&revoked.serial, Timestamp(0).plus(published)).unwrap());
    let mut files =
        config::Tls { client_ca: place("ca.pem"), crls: vec![place("ca.crl")], ..config::Tls::default() };
    let refused = |files: &config::Tls, client: &Client| {
        let chain = pem::certificates(&client.certificate).unwrap();
        refusal(files, &chain, START.plus(2 * DAY)).unwrap()
    };
    assert_eq!(refused(&files, &kept), Some("revocation_list_expired"));
    files.ended_crls = WhenUnknown::Accept;
    assert_eq!((refused(&files, &kept), refused(&files, &revoked)), (None, Some("revoked")));
}
