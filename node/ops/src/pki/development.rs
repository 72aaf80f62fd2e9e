use std::{path::PathBuf, sync::Arc, time::Duration};

use aesp_node_config::Config;
use aesp_outbound::{Cause, Failure};
use aesp_pki::{Issuer, Order, Purpose};
use aesp_proto::{Clock, Entropy, Error, ErrorCode};
use async_trait::async_trait;
use rustls::pki_types::{CertificateDer, pem::PemObject};

use crate::init::{self, Authority, SigningRequest, Subject};

/// How long a certificate holds that nobody said more about. Its holder renews it.
const LIFE: Duration = Duration::from_secs(30 * 86_400);

/// The development authority, where its key is: in the folder that `aesp init` made.
#[derive(Clone)]
pub struct Development {
    folder: PathBuf,
    client_ca: PathBuf,
    clock: Arc<dyn Clock>,
    entropy: Entropy,
}

impl Development {
    pub(crate) fn new(config: &Config, clock: Arc<dyn Clock>, entropy: Entropy) -> Self {
        Self { folder: config.authority(), client_ca: config.tls.client_ca.clone(), clock, entropy }
    }

    /// Opens the authority, with its certificate; it must be one that the nodes trust. Reads files.
    ///
    /// # Errors
    /// That nothing can be signed here.
    pub(crate) fn open(&self) -> Result<(Authority, CertificateDer<'static>), Error> {
        let absent = |why: &str| {
            Error::new(ErrorCode::ConfigurationError, format!("this node can't sign certificates: {why}"))
                .remedy("make the certificate where the authority's key is: aesp pki node NAME; or ask the node that has the key in its pki folder; or name a PKI in [pki]: docs/operations/pki.md")
        };
        let here = |error: init::Error| absent("its pki folder has no authority with its key").because(error);
        let authority = Authority::open(&self.folder, &self.entropy).map_err(here)?;
        let own = authority.certificate().map_err(here)?;
        let pem = std::fs::read(&self.client_ca)
            .map_err(|error| absent("tls.client_ca can't be read").because(error))?;
        if CertificateDer::pem_slice_iter(&aesp_proto::without_bom(&pem)).flatten().any(|one| one == own) {
            return Ok((authority, own));
        }
        Err(absent("the authority in its pki folder is not one of tls.client_ca"))
    }

    fn sign(&self, order: &Order) -> Result<String, Failure> {
        let refused = |why: String| Failure::new(Cause::Refused, why);
        let (authority, _) = self.open().map_err(|error| refused(error.to_string()))?;
        let request =
            SigningRequest::read(order.request.der()).map_err(|error| refused(error.to_string()))?;
        let subject = Subject::Named { names: order.names.clone(), serves: order.purpose == Purpose::Node };
        let signed = authority.sign(request, &subject, "", self.clock.now(), order.life.unwrap_or(LIFE));
        Ok(signed.map_err(|error| refused(error.to_string()))?.pem)
    }
}

#[async_trait]
impl Issuer for Development {
    fn name(&self) -> &'static str {
        "authority"
    }

    async fn issue(&self, order: &Order) -> Result<String, Failure> {
        let authority = self.clone();
        let order = order.clone();
        let signed = tokio::task::spawn_blocking(move || authority.sign(&order)).await;
        signed.unwrap_or_else(|error| Err(Failure::new(Cause::Refused, error.to_string())))
    }
}

#[cfg(test)]
mod tests {
    use aesp_node_config::{Sources, load};
    use aesp_proto::SystemClock;

    use super::*;
    use crate::pki::Pki;

    #[tokio::test]
    async fn a_node_issues_its_own_certificate_from_a_trusted_authority() {
        let folder = tempfile::tempdir().unwrap();
        let entropy = Entropy::from_system();
        let clock: Arc<dyn Clock> = Arc::new(SystemClock);
        for name in ["trusted", "other"] {
            std::fs::create_dir(folder.path().join(name)).unwrap();
            Authority::create(&folder.path().join(name), clock.now(), &entropy).unwrap();
        }
        let prepare = async |authority: &str| {
            let file = folder.path().join("aesp.toml");
            let text = format!(
                "node.name = 'n7'\ntls.client_ca = 'trusted/ca.pem'\npki = {{ issuer = 'authority', authority_dir = '{authority}' }}"
            );
            std::fs::write(&file, text).unwrap();
            let config = load(&Sources { file: Some(file), ..Sources::default() }).unwrap();
            Pki::prepare(&config, &prometheus::Registry::new(), &clock, &entropy).await.map(|_| config)
        };
        let refused = prepare("other").await.unwrap_err().to_string();
        assert!(refused.contains("not one of tls.client_ca"), "{refused}");
        let config = prepare("trusted").await.unwrap();
        aesp_node_tls::names(&config.tls.certificate, "spiffe://aesp.local/node/n7", "n7").unwrap();
    }
}
