use aesp_outbound::Cause;
use aesp_pki::{Acme, AcmeIssuer, Name, Order, Purpose, Request, obtain};
use aesp_proto::{Clock, SystemClock};
use rcgen::{CertificateParams, KeyPair};

use crate::pebble::{self, Pebble};

/// Starts a real ACME server. Without one the test shows nothing; in CI that is a failure.
async fn pebble() -> Option<Pebble> {
    if let Err(error) = pebble::binary() {
        aesp_counterpart::skip(&error.to_string());
        return None;
    }
    Some(Pebble::start().await.unwrap())
}

fn order(names: &[Name]) -> Order {
    let request = CertificateParams::new(names.iter().map(ToString::to_string).collect::<Vec<_>>()).unwrap();
    let request = request.serialize_request(&KeyPair::generate().unwrap()).unwrap();
    let request = Request::read(request.der()).unwrap();
    Order { request, purpose: Purpose::Node, names: names.to_vec(), life: None }
}

#[tokio::test]
async fn an_acme_server_makes_a_certificate_for_who_answers_at_its_name() {
    let Some(pebble) = pebble().await else { return };
    let settings = Acme {
        directory: pebble.directory(),
        contact: vec!["mailto:ops@example.com".into()],
        listen: pebble.asks_at(),
        ca: Some(pebble.ca()),
    };
    let now = SystemClock.now();
    let own = Name::host("127.0.0.1");
    let issuer = AcmeIssuer::new(settings.clone(), pebble.folder()).unwrap();
    let issued = obtain(&issuer, &order(std::slice::from_ref(&own)), now).await.unwrap();
    assert_eq!(issued.certificate.names, std::slice::from_ref(&own));
    // The next process has the same account, and the port is free between orders.
    let account = std::fs::read(pebble.folder().join("acme-account.json")).unwrap();
    let again = AcmeIssuer::new(settings.clone(), pebble.folder()).unwrap();
    obtain(&again, &order(std::slice::from_ref(&own)), now).await.unwrap();
    assert_eq!(std::fs::read(pebble.folder().join("acme-account.json")).unwrap(), account);

    let elsewhere = Acme { listen: ([127, 0, 0, 1], 0).into(), ..settings.clone() };
    let elsewhere = AcmeIssuer::new(elsewhere, pebble.folder()).unwrap();
    let other = Name::host("127.0.0.2");
    let refused = obtain(&elsewhere, &order(&[other]), now).await.unwrap_err();
    assert_eq!(refused.cause, Cause::Refused, "{refused}");
    let spiffe = Name::identity("spiffe://aesp.local/node/n1");
    let named = Order { names: vec![spiffe], ..order(&[own]) };
    assert_eq!(obtain(&issuer, &named, now).await.unwrap_err().cause, Cause::Refused);
}
