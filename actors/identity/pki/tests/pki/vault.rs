use std::{path::Path, sync::Arc, time::Duration};

use aesp_keys::VaultConfig;
use aesp_outbound::Cause;
use aesp_pki::{
    Happening, Issuer, Name, Order, OwnCertificate, Purpose, Request, VaultIssuer, VaultPki, Wanted, obtain,
};
use aesp_proto::{Clock, Entropy, SystemClock, Timestamp};
use rcgen::{CertificateParams, KeyPair, SanType};

use crate::{bao::Bao, openbao};

async fn issuer(bao: &Bao) -> Arc<dyn Issuer> {
    with_token(bao, &bao.token("token", &["-ttl=1h"]).await.unwrap())
}

fn with_token(bao: &Bao, token: &Path) -> Arc<dyn Issuer> {
    let access = VaultConfig {
        address: bao.address(),
        token: Some(format!("file:{}", token.display()).parse().unwrap()),
        ..VaultConfig::default()
    };
    Arc::new(VaultIssuer::new(access, VaultPki::default()).unwrap())
}

fn request(names: &[&str]) -> Request {
    let mut params = CertificateParams::default();
    params.subject_alt_names = names.iter().map(|name| SanType::URI((*name).try_into().unwrap())).collect();
    Request::read(params.serialize_request(&KeyPair::generate().unwrap()).unwrap().der()).unwrap()
}

fn order(names: &[&str], request: Request) -> Order {
    let names = names.iter().map(|name| Name::identity(name)).collect();
    Order { request, purpose: Purpose::Runtime, names, life: Some(Duration::from_secs(600)) }
}

#[tokio::test]
async fn a_certificate_has_the_key_and_the_names_that_were_asked_for_or_there_is_none() {
    let Some((bao, _)) = openbao().await else { return };
    let issuer = issuer(&bao).await;
    let now = SystemClock.now();
    let runtime = "spiffe://aesp.local/runtime/git-1";
    let issued = obtain(&*issuer, &order(&[runtime], request(&[])), now).await.unwrap();
    assert_eq!(issued.certificate.names, [Name::Uri(runtime.into())]);
    assert!(issued.certificate.not_after.since(now) <= Duration::from_secs(601));
    assert_eq!(issued.pem.matches("BEGIN CERTIFICATE").count(), 1, "whoever verifies has the root");

    // The role allows no names of nodes.
    let node = "spiffe://aesp.local/node/n1";
    let refused = obtain(&*issuer, &order(&[node], request(&[])), now).await.unwrap_err();
    assert_eq!(refused.cause, Cause::Refused, "{refused}");
    // One that trusts requests makes the certificate of whoever is asked for there: it is not handed on.
    let trusting =
        ["write", "pki/roles/aesp-runtime", "allow_any_name=true", "key_type=any", "require_cn=false"];
    let all = ["allowed_uri_sans=*", "use_csr_sans=true", "use_csr_common_name=false"];
    bao.run(&[&trusting[..], &all].concat()).await.unwrap();
    let garbled = obtain(&*issuer, &order(&[runtime], request(&[node])), now).await.unwrap_err();
    assert_eq!(garbled.cause, Cause::Garbled, "{garbled}");
    assert!(garbled.why.contains(node) && garbled.why.contains(runtime), "{garbled}");
    assert!(request(&[node]).nameless().is_err(), "nor does it come that far");

    bao.run(&["delete", "pki/roles/aesp-runtime"]).await.unwrap();
    let gone = obtain(&*issuer, &order(&[runtime], request(&[])), now).await.unwrap_err();
    assert!(gone.why.contains("aesp-runtime"), "{gone}");
}

#[tokio::test]
async fn the_nodes_certificate_is_renewed_in_its_file_and_outlives_an_issuer_outage() {
    let Some((mut bao, _)) = openbao().await else { return };
    let issuer = issuer(&bao).await;
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("node.pem");
    let names = ["spiffe://aesp.local/node/n1", "localhost"].map(Name::identity).to_vec();
    let wanted = Wanted { purpose: Purpose::Node, names, life: Some(Duration::from_secs(600)) };
    let now = SystemClock.now();
    let entropy = Entropy::from_seed(7);
    let open = async |now| {
        OwnCertificate::open(Arc::clone(&issuer), wanted.clone(), &file, entropy.clone(), now).await
    };
    let mut own = open(now).await.unwrap();
    let first = own.certificate().serial.clone();
    let pem = std::fs::read_to_string(&file).unwrap();
    assert!(pem.contains("PRIVATE KEY") && own.step(now, Timestamp(0)).await.is_none());
    assert_eq!(open(now).await.unwrap().certificate().serial, first, "the file is taken up");

    let due = now.plus(Duration::from_secs(400));
    assert_eq!(own.step(due, Timestamp(0)).await, Some(Happening::Renewed));
    let second = own.certificate().serial.clone();
    assert_ne!(second, first);
    assert!(own.step(due, now).await.is_none(), "it is newer than what was asked for");
    let ahead = due.plus(Duration::from_secs(1));
    assert_eq!(own.step(due, ahead).await, Some(Happening::Renewed));
    assert!(own.step(due, ahead).await.is_none(), "who asked has a clock that is ahead, and asked once");

    bao.kill().await.unwrap();
    // OpenBao goes by the real clock: for this one it ends 600 s after the beginning.
    let later = due.plus(Duration::from_secs(140));
    let before = std::fs::read_to_string(&file).unwrap();
    assert!(matches!(own.step(later, Timestamp(0)).await, Some(Happening::Failed { first: true, .. })));
    assert_eq!(std::fs::read_to_string(&file).unwrap(), before);
    assert!(own.step(later, Timestamp(0)).await.is_none(), "there is a pause");
    bao.restart().await.unwrap();
    let again = later.plus(Duration::from_secs(5));
    assert_eq!(own.step(again, Timestamp(0)).await, Some(Happening::Renewed));
    assert!(own.renewal().trouble().is_none());
}

#[tokio::test]
async fn a_given_token_is_kept_alive_between_two_certificates() {
    let Some((bao, _)) = openbao().await else { return };
    let token = bao.token("token", &["-period=8s"]).await.unwrap();
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("node.pem");
    let now = SystemClock.now();
    let names = ["spiffe://aesp.local/node/n1", "localhost"].map(Name::identity).to_vec();
    let wanted = Wanted { purpose: Purpose::Node, names, life: Some(Duration::from_secs(600)) };
    let issuer = with_token(&bao, &token);
    let mut own = OwnCertificate::open(issuer, wanted, &file, Entropy::from_seed(7), now).await.unwrap();
    tokio::time::sleep(Duration::from_secs(9)).await;
    let later = SystemClock.now();
    assert_eq!(own.step(later, later).await, Some(Happening::Renewed));
}
