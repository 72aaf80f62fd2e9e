use std::{path::Path, sync::Arc, time::Duration};

use aesp_pki::{Config, Responders, WhenUnknown, chain};
use aesp_proto::{Clock, ManualClock, SystemClock};
use rustls_pki_types::CertificateDer;

use crate::{bao::Bao, openbao};

fn responders(folder: &Path, clock: &Arc<ManualClock>, ocsp_away: WhenUnknown) -> Responders {
    let config = Config { ocsp_seconds: 30, ocsp_away, ..Config::default() };
    let clock: Arc<dyn Clock> = Arc::<ManualClock>::clone(clock);
    Responders::new(&config, &folder.join("ca.pem"), clock).unwrap()
}

async fn issue(bao: &Bao) -> (Vec<CertificateDer<'static>>, String) {
    let issue = ["write", "pki/issue/aesp-runtime", "uri_sans=spiffe://aesp.local/runtime/a", "ttl=1h"];
    let issued = bao.run(&issue).await.unwrap();
    let text = |name: &str| issued["data"][name].as_str().unwrap().to_owned();
    (chain(text("certificate").as_bytes()).unwrap(), format!("serial_number={}", text("serial_number")))
}

#[tokio::test]
async fn a_responder_says_whether_a_certificate_holds_and_is_not_asked_all_the_time() {
    let Some((mut bao, root)) = openbao().await else { return };
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("ca.pem"), root).unwrap();
    bao.run(&["write", "pki/roles/aesp-runtime", "key_type=ec", "require_cn=false", "allowed_uri_sans=*"])
        .await
        .unwrap();
    let clock = Arc::new(ManualClock::new(SystemClock.now()));
    let asked = responders(folder.path(), &clock, WhenUnknown::Refuse);
    let (silent, _) = issue(&bao).await;
    let address = format!("ocsp_servers={}/v1/pki/ocsp", bao.address());
    bao.run(&["write", "pki/config/urls", &address]).await.unwrap();
    let (good, serial) = issue(&bao).await;
    let (never, _) = issue(&bao).await;
    assert_eq!(asked.check(&good).await, Ok(()));
    bao.run(&["write", "pki/revoke", &serial]).await.unwrap();
    assert_eq!(asked.check(&good).await, Ok(()), "what was said a moment ago");
    clock.advance(Duration::from_secs(31));
    assert_eq!(asked.check(&good).await, Err("revoked"));

    bao.kill().await.unwrap();
    clock.advance(Duration::from_secs(31));
    assert_eq!(asked.check(&good).await, Err("revoked"), "that does not change");
    assert_eq!(asked.check(&never).await, Err("ocsp_away"));
    assert_eq!(responders(folder.path(), &clock, WhenUnknown::Accept).check(&never).await, Ok(()));
    assert_eq!(asked.check(&silent).await, Ok(()), "it names no responder");
}
