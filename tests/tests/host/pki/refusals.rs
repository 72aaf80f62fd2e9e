//! Who gets no certificate of a Runtime, and what the Host makes of one whose key is not the Runtime's.

use aesp_identity::{RuntimeToken, Secret};
use aesp_sdk::{Client, Credentials, Enrolment, Error, ErrorCode, v1};
use aesp_tests::until;
use anyhow::ensure;
use rcgen::{CertificateParams, KeyPair, SanType};

use super::{Governed, echo};
use crate::support::{DENIALS, refused};

/// Makes a certificate request for a new key that asks for these names.
fn request(names: &[&str]) -> Vec<u8> {
    let mut params = CertificateParams::default();
    params.subject_alt_names = names.iter().map(|&name| SanType::URI(name.try_into().unwrap())).collect();
    params.serialize_request(&KeyPair::generate().unwrap()).unwrap().der().to_vec()
}

async fn enrol(
    client: &Client,
    join_token: &str,
    certificate_request: Vec<u8>,
) -> Result<v1::RuntimeCertificate, Error> {
    let request = v1::EnrolRuntimeRequest { join_token: join_token.into(), certificate_request };
    let enrolled = client.pki().enrol_runtime(request).await;
    Ok(enrolled.map_err(|status| Error::from_status(&status))?.into_inner())
}

#[tokio::test]
async fn who_has_no_right_to_a_certificate_gets_none_and_uses_up_nobodys_token() {
    let Some(governed) = Governed::new(&[]).await else { return };
    let host = &governed.world.host;
    let token = |invitation: &serde_json::Value| invitation["join_token"].as_str().unwrap().to_owned();
    let own = governed.invite("git-1").await;
    let other = governed.invite("git-2").await;
    let own = token(&own);
    let anonymous = host.client(Credentials::Anonymous).unwrap();

    // Another Runtime's name, a node's, and a request that its sender has no key for.
    for name in ["spiffe://aesp.local/runtime/git-2", "spiffe://aesp.local/node/n1"] {
        let error = refused(enrol(&anonymous, &own, request(&[name])).await, &[ErrorCode::InvalidRequest]);
        assert!(error.message().contains("asks for names"), "{error}");
    }
    let mut stolen = request(&[]);
    *stolen.last_mut().unwrap() ^= 1;
    refused(enrol(&anonymous, &own, stolen).await, &[ErrorCode::InvalidRequest]);

    // A secret that is nobody's, and a credential of another kind.
    let known: RuntimeToken = own.parse().unwrap();
    let guessed = RuntimeToken::new(known.tenant(), known.id(), Secret::from_bytes([7; 32])).reveal();
    refused(enrol(&anonymous, &guessed, request(&[])).await, &[ErrorCode::InvalidCredentials]);
    let other_kind = enrol(&anonymous, host.administrator_key(), request(&[])).await;
    refused(other_kind, &[ErrorCode::InvalidRequest]);

    // One that was taken back, and one whose time is over.
    let id = other["token"]["token_id"].as_str().unwrap();
    governed.administer(&["runtime", "revoke-join-token", id]).await;
    let ended = [ErrorCode::AuthenticationFailed];
    refused(enrol(&anonymous, &token(&other), request(&[])).await, &ended);
    let brief = governed.administer(&["runtime", "join-token", "git-2", "--ttl", "1s"]).await;
    until("the token expires", async || {
        let listed = governed.administer(&["runtime", "join-tokens"]).await;
        let tokens = listed["tokens"].as_array().cloned().unwrap_or_default();
        let found = tokens.iter().find(|one| one["token_id"] == brief["token"]["token_id"]);
        ensure!(found.is_some_and(|one| one["state"] == "expired"), "{listed}");
        Ok(())
    })
    .await
    .unwrap();
    refused(enrol(&anonymous, &token(&brief), request(&[])).await, &ended);

    // Nobody of a tenant lets machines in, not even for its own Runtimes.
    let agent = governed.world.agent.client(host).unwrap();
    let wanted = v1::CreateRuntimeTokenRequest { runtime_id: "git-2".into(), ttl_seconds: 0 };
    let made = agent.pki().create_runtime_token(wanted).await.map_err(|status| Error::from_status(&status));
    refused(made, &DENIALS);

    // All that has cost nothing: the token brings the one name that it is for.
    let given = enrol(&anonymous, &own, request(&[])).await.unwrap();
    assert_eq!(
        (given.runtime_id.as_str(), given.identity.as_str()),
        ("git-1", "spiffe://aesp.local/runtime/git-1")
    );
    refused(enrol(&anonymous, &own, request(&[])).await, &[ErrorCode::StateConflict]);
}

#[tokio::test]
async fn nobody_becomes_an_account_by_enrolling_a_runtime() {
    let Some(governed) = Governed::new(&[]).await else { return };
    let host = &governed.world.host;
    let agent = &governed.world.agent.principal.principal_id;
    let anonymous = host.client(Credentials::Anonymous).unwrap();
    let invitation = governed.invite("git-1").await;
    let token = invitation["join_token"].as_str().unwrap();

    // Whoever had this certificate would be the agent.
    let identity = "spiffe://aesp.local/runtime/git-1";
    governed
        .administer(&["--tenant", "acme", "account", "bind-certificate", agent, "--identity", identity])
        .await;
    let error = refused(enrol(&anonymous, token, request(&[])).await, &[ErrorCode::AuthorizationDenied]);
    assert!(error.message().contains("identity of an account"), "{error}");
    let invited = governed.run(Some(host.administrator_key()), &["runtime", "join-token", "git-1"]).await;
    let error = invited.unwrap_err().to_string();
    assert!(error.contains("identity of an account"), "{error}");
    let listed = governed.administer(&["runtime", "join-tokens"]).await;
    assert_eq!(listed["tokens"][0]["state"], "open", "{listed}");
}

#[tokio::test]
async fn a_runtime_whose_key_leaked_is_cut_off_by_the_pin_of_another() {
    let Some(governed) = Governed::new(&[]).await else { return };
    let folder = governed.folder("runtime");
    let invitation = governed.invite("git-1").await;
    governed.enrol(&invitation, &folder).await.unwrap();
    let _worker = governed.serve(&folder).await;
    let session = governed.world.session().await.unwrap();
    echo(&session, "any key").await.unwrap();

    // SHA-256 of nothing: the key in the safe.
    let pin = "47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU=";
    let identity = "spiffe://aesp.local/runtime/git-1";
    let register = async |options: &[&str]| {
        let command = ["runtime", "register", "git-1", "--identity", identity, "--serves", "acme"];
        governed.administer(&[&command[..], options].concat()).await["key_pins"].clone()
    };
    assert_eq!(register(&["--key-pin", pin]).await, serde_json::json!([pin]));
    let request = v1::ListRuntimesRequest { tenant_id: "acme".into() };
    let left = governed.world.administrator.runtimes().list_runtimes(request).await.unwrap().into_inner();
    assert!(left.runtimes.is_empty(), "its connection ended before the command did: {left:?}");
    // Nor does the leaked key bring a certificate, also after an update that names no pin.
    assert_eq!(register(&[]).await, serde_json::json!([pin]));
    let renewed = Enrolment::open(&folder).unwrap().renew(&[governed.world.host.endpoint()]).await;
    let error = refused(renewed, &[ErrorCode::CertificateInvalid]);
    assert!(error.message().contains("pinned"), "{error}");

    // A new pin takes the place of the old one.
    let other = "LXEWQrcmsEQBYnyp+6wy9chTD7GQPMTbAiWHF5IaSIE=";
    assert_eq!(register(&["--key-pin", other]).await, serde_json::json!([other]));

    register(&["--replace"]).await;
    Enrolment::open(&folder).unwrap().renew(&[governed.world.host.endpoint()]).await.unwrap();
}
