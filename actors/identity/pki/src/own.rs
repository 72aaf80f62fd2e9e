use std::{
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use aesp_outbound::{Cause, Failure};
use aesp_proto::{Entropy, Timestamp};
use rcgen::{CertificateParams, DistinguishedName, KeyPair, SanType, string::Ia5String};
use zeroize::Zeroizing;

use crate::{
    Certificate, Issued, Issuer, Name, Order, Purpose, Renewal, Request, certificate::chain, file, jitter,
    obtain,
};

/// What one's own certificate is to be.
#[derive(Clone, Debug)]
pub struct Wanted {
    /// Who it is for.
    pub purpose: Purpose,
    /// Its names.
    pub names: Vec<Name>,
    /// How long it is to hold; none for what the issuer gives by itself.
    pub life: Option<Duration>,
}

/// The certificate of this node or client and its key, in one file that is replaced whole, mode 0600. Each certificate has a key of its own.
pub struct OwnCertificate {
    issuer: Arc<dyn Issuer>,
    wanted: Wanted,
    file: PathBuf,
    entropy: Entropy,
    certificate: Certificate,
    renewal: Renewal,
    /// The last wish for another one that was fulfilled.
    heard: Timestamp,
}

/// What came of an attempt.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Happening {
    /// There is a new certificate.
    Renewed,
    /// It failed; the old one stays.
    Failed {
        /// Why.
        why: String,
        /// Whether the attempt before had not.
        first: bool,
    },
}

impl OwnCertificate {
    /// Takes up what is in the file, or has a first certificate made: nothing can be served without one.
    ///
    /// # Errors
    /// Why there is none.
    pub async fn open(
        issuer: Arc<dyn Issuer>,
        wanted: Wanted,
        file: &Path,
        entropy: Entropy,
        now: Timestamp,
    ) -> Result<Self, Failure> {
        let found = read(file).filter(|found| found.not_after > now && same(&found.names, &wanted.names));
        let (certificate, from) = match found {
            // How long it was on its way nobody knows: issuers date back a little.
            Some(found) => (found.clone(), found.not_before),
            None => (write(&*issuer, &wanted, file, now).await?.certificate, now),
        };
        let renewal = Renewal::new(from, certificate.not_after, jitter(&entropy));
        let file = file.to_owned();
        Ok(Self { issuer, wanted, file, entropy, certificate, renewal, heard: Timestamp(0) })
    }

    /// Renews it if it is time, or if somebody asked for that at `asked` and it is from before.
    pub async fn step(&mut self, now: Timestamp, asked: Timestamp) -> Option<Happening> {
        // The clock of the node where somebody asked may be ahead: each wish counts once.
        if asked > self.heard && asked > self.renewal.from() {
            self.renewal.hasten(now);
        }
        if !self.renewal.is_due(now) {
            return None;
        }
        match write(&*self.issuer, &self.wanted, &self.file, now).await {
            Ok(issued) => {
                self.certificate = issued.certificate;
                self.heard = asked;
                self.renewal = Renewal::new(now, self.certificate.not_after, jitter(&self.entropy));
                Some(Happening::Renewed)
            }
            Err(failure) => {
                let not_after_ms = self.certificate.not_after.0;
                tracing::warn!(%failure, not_after_ms, "the certificate was not renewed");
                let first = self.renewal.failed(now, &failure, jitter(&self.entropy));
                Some(Happening::Failed { why: failure.to_string(), first })
            }
        }
    }

    /// Returns what it says.
    #[must_use]
    pub fn certificate(&self) -> &Certificate {
        &self.certificate
    }

    /// Returns when it is renewed, and why it is not.
    #[must_use]
    pub fn renewal(&self) -> &Renewal {
        &self.renewal
    }

    /// Returns who makes it.
    #[must_use]
    pub fn issuer(&self) -> &'static str {
        self.issuer.name()
    }
}

fn read(file: &Path) -> Option<Certificate> {
    let pem = Zeroizing::new(std::fs::read(file).ok()?);
    chain(&pem)?.first().and_then(|der| Certificate::read(der))
}

fn same(left: &[Name], right: &[Name]) -> bool {
    left.iter().all(|name| right.contains(name)) && right.iter().all(|name| left.contains(name))
}

/// Has a certificate made for a new key, and puts both in the place of the old ones.
async fn write(issuer: &dyn Issuer, wanted: &Wanted, file: &Path, now: Timestamp) -> Result<Issued, Failure> {
    let here = |why: String| Failure::new(Cause::Refused, why);
    let key = KeyPair::generate_for(&rcgen::PKCS_ECDSA_P256_SHA256)
        .map_err(|error| here(format!("no key can be made: {error}")))?;
    let order = Order {
        request: request(&key, &wanted.names).map_err(here)?,
        purpose: wanted.purpose,
        names: wanted.names.clone(),
        life: wanted.life,
    };
    let issued = obtain(issuer, &order, now).await?;
    let content = Zeroizing::new(format!("{}{}", issued.pem, key.serialize_pem()));
    file::replace(file, content.as_bytes())
        .map_err(|error| here(format!("{} can't be written: {error}", file.display())))?;
    tracing::info!(
        serial = issued.certificate.serial,
        not_after_ms = issued.certificate.not_after.0,
        issuer = issuer.name(),
        "there is a new certificate"
    );
    Ok(issued)
}

fn request(key: &KeyPair, names: &[Name]) -> Result<Request, String> {
    let text = |name: &String| {
        Ia5String::try_from(name.as_str()).map_err(|_| format!("{name} can't stand in a certificate"))
    };
    let mut params = CertificateParams::default();
    params.distinguished_name = DistinguishedName::new();
    for name in names {
        params.subject_alt_names.push(match name {
            Name::Uri(uri) => SanType::URI(text(uri)?),
            Name::Dns(name) => SanType::DnsName(text(name)?),
            Name::Address(address) => SanType::IpAddress(*address),
            Name::Other => continue,
        });
    }
    let request = params.serialize_request(key).map_err(|error| error.to_string())?;
    Request::read(request.der()).map_err(|error| error.to_string())
}
