//! Issuers and sources of revocation lists as they are: OpenBao, started by the test.
#![expect(clippy::unwrap_used, reason = "helpers of tests")]

mod acme;
mod lists;
mod ocsp;
mod vault;

use aesp_counterpart::{bao, pebble};

/// Starts an OpenBao with a PKI engine; returns it with its root. Without one the test shows nothing; in CI that is a failure.
async fn openbao() -> Option<(bao::Bao, String)> {
    if let Err(error) = bao::binary() {
        aesp_counterpart::skip(&error.to_string());
        return None;
    }
    let bao = bao::Bao::start().await.unwrap();
    let root = bao.pki().await.unwrap();
    Some((bao, root))
}
