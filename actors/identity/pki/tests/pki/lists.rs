use std::{path::Path, time::Duration};

use aesp_pki::{Config, List, Lists, Metrics, Unusable, chain};
use aesp_proto::{Clock, SystemClock};
use data_encoding::BASE64;
use prometheus::Registry;

use crate::openbao;

fn lists(url: &str, folder: &Path) -> Lists {
    let config = Config { crls: vec![url.into()], crl_seconds: 1, ..Config::default() };
    let metrics = Metrics::register(&Registry::new()).unwrap();
    Lists::new(&config, folder, &folder.join("ca.pem"), metrics).unwrap()
}

#[tokio::test]
async fn a_revocation_list_is_fetched_checked_and_kept() {
    let Some((mut bao, root)) = openbao().await else { return };
    let folder = tempfile::tempdir().unwrap();
    let url = format!("{}/v1/pki/crl", bao.address());
    let now = SystemClock.now();

    // Nobody knows who signed it.
    let other = rcgen::generate_simple_self_signed(["other".to_owned()]).unwrap().cert.pem();
    std::fs::write(folder.path().join("ca.pem"), other).unwrap();
    let refused = lists(&url, folder.path()).complete(now).await.unwrap_err();
    assert!(refused.why.contains("tls.client_ca"), "{refused}");
    assert!(!Lists::file(folder.path(), &url).exists());

    std::fs::write(folder.path().join("ca.pem"), &root).unwrap();
    let mut fetched = lists(&url, folder.path());
    fetched.complete(now).await.unwrap();
    let known = fetched.sources()[0].list().unwrap().clone();
    assert_eq!(known.revoked, 0);

    let issue = ["write", "pki/issue/aesp-runtime", "uri_sans=spiffe://aesp.local/runtime/a", "ttl=1h"];
    bao.run(&["write", "pki/roles/aesp-runtime", "key_type=ec", "require_cn=false", "allowed_uri_sans=*"])
        .await
        .unwrap();
    let issued = bao.run(&issue).await.unwrap();
    let serial = issued["data"]["serial_number"].as_str().unwrap();
    bao.run(&["write", "pki/revoke", &format!("serial_number={serial}")]).await.unwrap();
    assert_eq!(fetched.step(now.plus(Duration::from_secs(1))).await, (vec![], vec![]));
    assert_eq!(fetched.sources()[0].list().unwrap().revoked, 1);
    let file = std::fs::read(Lists::file(folder.path(), &url)).unwrap();

    // Its source may go: what is known stays, here and after a restart, and both are reported once.
    bao.kill().await.unwrap();
    let (unavailable, _) = fetched.step(now.plus(Duration::from_secs(3))).await;
    assert_eq!(unavailable, [format!("{}/…", bao.address())]);
    let mut restarted = lists(&url, folder.path());
    restarted.complete(now).await.unwrap();
    assert_eq!(restarted.sources()[0].list().unwrap().revoked, 1);

    let authorities = chain(root.as_bytes()).unwrap();
    let accept = |bytes: &[u8], known, now| List::accept(bytes, &authorities, known, now);
    let newer = List { this_update: now.plus(Duration::from_secs(60)), ..known.clone() };
    assert_eq!(accept(&file, Some(&newer), now), Err(Unusable::Older));
    // An authority's list does not make room for an old one of another, nor does one come in behind another.
    let others = List { issuer: "CN=other".into(), ..known.clone() };
    let ended = List { next_update: Some(now), ..others.clone() };
    assert!(matches!(accept(&file, Some(&others), now), Err(Unusable::Foreign { .. })));
    assert!(accept(&file, Some(&ended), now).is_ok());
    let block = format!("-----BEGIN X509 CRL-----\n{}\n-----END X509 CRL-----\n", BASE64.encode(&file));
    assert!(accept(block.as_bytes(), None, now).is_ok());
    assert_eq!(accept(block.repeat(2).as_bytes(), None, now), Err(Unusable::Several));
    assert_eq!(accept(&file, None, now.plus(Duration::from_secs(90 * 86_400))), Err(Unusable::Ended));
    assert_eq!(accept(&file[..file.len() - 1], None, now), Err(Unusable::Damaged));
    let mut forged = file.clone();
    *forged.last_mut().unwrap() ^= 1;
    assert!(matches!(accept(&forged, None, now), Err(Unusable::Unsigned { .. } | Unusable::Damaged)));
}
