//! Clients who are known by other names than SPIFFE ids, and the responders that are asked about their certificates.

use std::fs;

use aesp_sdk::ErrorCode;
use aesp_tests::{Certificate, soon, until};
use anyhow::ensure;
use tokio::io::AsyncReadExt;

use super::Governed;
use crate::{
    certificates::{connects, recorded},
    support::refused,
};

impl Governed {
    /// Has the PKI make a certificate for somebody of the directory.
    async fn certify(&self, name: &str) -> Certificate {
        let upn = format!("other_sans=1.3.6.1.4.1.311.20.2.3;UTF8:{name}@example.com");
        let issued = self.bao.run(&["write", "pki/issue/people", &upn, "ttl=1h"]).await.unwrap();
        let text = |field: &str| issued["data"][field].as_str().unwrap().to_owned();
        let certificate = self.folder(&format!("{name}.pem"));
        let key = self.folder(&format!("{name}.key"));
        fs::write(&certificate, text("certificate")).unwrap();
        fs::write(&key, text("private_key")).unwrap();
        Certificate {
            certificate,
            key,
            identity: format!("upn:{name}@example.com"),
            serial: text("serial_number"),
        }
    }
}

#[tokio::test]
async fn somebody_is_known_by_the_name_in_the_directory_until_a_responder_disowns_the_certificate() {
    // The list is as it was at the start: whatever is heard later comes from the responder.
    let settings = ["tls.identity_from=upn,spiffe,dns", "pki.ocsp_seconds=1", "pki.crl_seconds=86400"];
    let Some(mut governed) = Governed::new(&settings.map(str::to_owned)).await else { return };
    let people = ["write", "pki/roles/people", "key_type=ec", "require_cn=false", "allowed_other_sans=*"];
    governed.bao.run(&people).await.unwrap();
    let responder = format!("ocsp_servers={}/v1/pki/ocsp", governed.bao.address());
    governed.bao.run(&["write", "pki/config/urls", &responder]).await.unwrap();

    let ada = governed.certify("ada").await;
    let eve = governed.certify("eve").await;
    let host = &governed.world.host;
    refused(connects(host, &ada).await, &[ErrorCode::CertificateInvalid]);
    let agent = &governed.world.agent.principal.principal_id;
    governed
        .administer(&["--tenant", "acme", "account", "bind-certificate", agent, "--identity", &ada.identity])
        .await;
    connects(host, &ada).await.expect("the name is the account's");
    refused(connects(host, &eve).await, &[ErrorCode::CertificateInvalid]);

    let mut open = host.socket("localhost", Some(&ada)).await.unwrap();
    governed.bao.run(&["write", "pki/revoke", &format!("serial_number={}", ada.serial)]).await.unwrap();
    let mut heard = Vec::new();
    // However it is closed.
    soon("the connection is closed", open.read_to_end(&mut heard)).await.unwrap().ok();
    until("new ones are refused", async || {
        ensure!(connects(host, &ada).await.is_err());
        Ok(())
    })
    .await
    .unwrap();
    recorded(&governed.world, "revoked").await;

    // Nobody can say anything of somebody who was never asked about.
    let ivy = governed.certify("ivy").await;
    governed.bao.kill().await.unwrap();
    let host = &governed.world.host;
    refused(connects(host, &ivy).await, &[ErrorCode::CertificateInvalid, ErrorCode::TransportError]);
    recorded(&governed.world, "ocsp_away").await;
    governed.world.session().await.expect("who has no certificate is not asked about");
}
