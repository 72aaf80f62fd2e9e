//! Who a caller is, when keys and bindings change behind the node's back.

use aesp_call::Source;
use aesp_identity::{
    CertificateIdentity, bind_certificate, create_principal, rotate_signing_key, unbind_certificate,
};
use aesp_proto::{Clock, Entropy, ErrorCode, SystemClock, v1::PrincipalType};
use aesp_storage::Store;

use crate::harness::{Pipeline, TENANT, load_tokens};

const CERTIFICATE: &str = "spiffe://test/agent";

#[tokio::test]
async fn a_token_is_taken_whose_key_only_another_node_has_heard_of() {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    let entropy = Entropy::from_system();
    let now = SystemClock.now();
    let rotated = pipeline.store.run_borrowing(|tx| Box::pin(rotate_signing_key(tx, &entropy, now)));
    rotated.await.expect("is rotated");
    let view = pipeline.views.get(TENANT).await.expect("the store answers");
    let agent = view.identity.principal(pipeline.agent).expect("exists");
    let token = load_tokens(&pipeline.store).await.issue(agent, None, &entropy, now).expect("is signed");
    let caller = pipeline.authenticator.by_token(token.reveal(), Source::default()).await;
    assert_eq!(caller.expect("the key is in the store").principal().id, pipeline.agent);
}

#[tokio::test]
async fn a_caller_whose_certificate_is_unbound_or_given_to_another_is_not_who_it_was() {
    let pipeline = Pipeline::start(Store::for_tests()).await;
    let store = &pipeline.store;
    let authenticator = &pipeline.authenticator;
    let agent = pipeline.agent;
    let identity: CertificateIdentity = CERTIFICATE.parse().expect("is one");
    let bind = async |to| {
        store.run_borrowing(|tx| Box::pin(bind_certificate(tx, TENANT, to, &identity))).await.expect("binds");
        pipeline.views.refresh(TENANT).await.expect("the store answers");
    };
    bind(agent).await;
    let caller = authenticator.by_certificate(CERTIFICATE, Source::default()).await.expect("is bound");
    authenticator.recheck(&caller).await.expect("nothing has changed");

    let unbound = store.run_borrowing(|tx| Box::pin(unbind_certificate(tx, TENANT, agent, &identity)));
    unbound.await.expect("unbinds");
    let refusal = authenticator.recheck(&caller).await.expect_err("it is nobody's");
    assert_eq!(refusal.code(), ErrorCode::CertificateInvalid);

    let name = "other".parse().expect("is a name");
    let kind = PrincipalType::ServiceAccount;
    let entropy = Entropy::from_system();
    let now = SystemClock.now();
    let other = store.run_borrowing(|tx| Box::pin(create_principal(tx, TENANT, kind, &name, &entropy, now)));
    bind(other.await.expect("is created").id).await;
    authenticator.by_certificate(CERTIFICATE, Source::default()).await.expect("the other may use it");
    let refusal = authenticator.recheck(&caller).await.expect_err("it is another's");
    assert_eq!(refusal.code(), ErrorCode::CertificateInvalid);
}
