//! Verifies a server's certificate as libpq's `sslmode` does.
//!
//! PostgreSQL's manual ("Creating Certificates") yields certificates that rustls alone refuses: self-signed ones that are also
//! authorities, ones of X.509 version 1, and ones that name their host only in the common name. They are accepted if they are in
//! `sslrootcert`, or were issued directly by a certificate there.

use rustls::{
    CertificateError, DigitallySignedStruct, Error, RootCertStore, SignatureScheme,
    client::{
        danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier},
        verify_server_cert_signed_by_trust_anchor, verify_server_name,
    },
    crypto::{WebPkiSupportedAlgorithms, verify_tls12_signature, verify_tls13_signature_with_raw_key},
    pki_types::{CertificateDer, ServerName, SubjectPublicKeyInfoDer, UnixTime},
    server::ParsedCertificate,
};
use x509_parser::{certificate::X509Certificate, parse_x509_certificate, x509::X509Version};

#[derive(Debug)]
pub(super) struct Verifier {
    /// Without them, any certificate is accepted whose key the server has.
    pub(super) authorities: Option<Authorities>,
    pub(super) algorithms: WebPkiSupportedAlgorithms,
}

/// The certificates in `sslrootcert`.
#[derive(Debug)]
pub(super) struct Authorities {
    certificates: Vec<CertificateDer<'static>>,
    /// Those that may issue others.
    issuers: Vec<CertificateDer<'static>>,
    roots: RootCertStore,
    checks_name: bool,
}

impl Authorities {
    pub(super) fn new(certificates: Vec<CertificateDer<'static>>, checks_name: bool) -> Self {
        let issuers: Vec<_> = certificates.iter().filter(|one| may_issue(one)).cloned().collect();
        let mut roots = RootCertStore::empty();
        roots.add_parsable_certificates(issuers.iter().cloned());
        Self { certificates, issuers, roots, checks_name }
    }

    fn contain(&self, certificate: &CertificateDer<'_>) -> bool {
        self.certificates.iter().any(|one| one[..] == certificate[..])
    }

    /// An authority with name constraints doesn't count, since only rustls would enforce them.
    fn issued_directly(&self, leaf: &X509Certificate<'_>, algorithms: &WebPkiSupportedAlgorithms) -> bool {
        self.issuers.iter().filter_map(|one| parse(one).ok()).any(|authority| {
            authority.subject().as_raw() == leaf.issuer().as_raw()
                && matches!(authority.name_constraints(), Ok(None))
                && has_signed(&authority, leaf, algorithms)
        })
    }

    fn check_name(
        &self,
        certificate: &CertificateDer<'_>,
        name: &ServerName<'_>,
        algorithms: &WebPkiSupportedAlgorithms,
    ) -> Result<(), Error> {
        let leaf = parse(certificate)?;
        if !matches!(leaf.subject_alternative_name(), Ok(None)) {
            return verify_server_name(&ParsedCertificate::try_from(certificate)?, name);
        }
        let common_name = leaf.subject().iter_common_name().next().and_then(|name| name.as_str().ok());
        let is_named = common_name.is_some_and(|pattern| names(pattern, name));
        if is_named && (self.contain(certificate) || self.issued_directly(&leaf, algorithms)) {
            return Ok(());
        }
        Err(CertificateError::NotValidForName.into())
    }
}

impl ServerCertVerifier for Verifier {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        _ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        let Some(authorities) = &self.authorities else { return Ok(ServerCertVerified::assertion()) };
        let leaf = parse(end_entity)?;
        let is_version_1 = leaf.version() == X509Version::V1;
        if authorities.contain(end_entity)
            || (is_version_1 && authorities.issued_directly(&leaf, &self.algorithms))
        {
            check_validity(&leaf, now)?;
        } else {
            let parsed = ParsedCertificate::try_from(end_entity)?;
            let roots = &authorities.roots;
            verify_server_cert_signed_by_trust_anchor(
                &parsed,
                roots,
                intermediates,
                now,
                self.algorithms.all,
            )?;
        }
        if authorities.checks_name {
            authorities.check_name(end_entity, server_name, &self.algorithms)?;
        }
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.algorithms)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        let leaf = parse(certificate)?;
        let key = SubjectPublicKeyInfoDer::from(leaf.public_key().raw);
        verify_tls13_signature_with_raw_key(message, &key, signed, &self.algorithms)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}

fn parse(der: &[u8]) -> Result<X509Certificate<'_>, Error> {
    let (_, certificate) = parse_x509_certificate(der).map_err(|_| CertificateError::BadEncoding)?;
    Ok(certificate)
}

/// A server's own certificate in `sslrootcert` may say that it is no authority. rustls would let it issue others.
fn may_issue(der: &[u8]) -> bool {
    let Ok(certificate) = parse(der) else { return false };
    certificate.basic_constraints().is_ok_and(|found| found.is_none_or(|constraints| constraints.value.ca))
}

/// Uses rustls's algorithms, because x509-parser's own check also accepts SHA-1 and RSA keys of 1024 bits.
fn has_signed(
    authority: &X509Certificate<'_>,
    leaf: &X509Certificate<'_>,
    algorithms: &WebPkiSupportedAlgorithms,
) -> bool {
    let key: &[u8] = &authority.public_key().subject_public_key.data;
    let message: &[u8] = leaf.tbs_certificate.as_ref();
    let signature: &[u8] = &leaf.signature_value.data;
    algorithms.all.iter().any(|algorithm| algorithm.verify_signature(key, message, signature).is_ok())
}

fn check_validity(leaf: &X509Certificate<'_>, now: UnixTime) -> Result<(), CertificateError> {
    let now = i64::try_from(now.as_secs()).unwrap_or(i64::MAX);
    if now < leaf.validity().not_before.timestamp() {
        return Err(CertificateError::NotValidYet);
    }
    if now > leaf.validity().not_after.timestamp() {
        return Err(CertificateError::Expired);
    }
    Ok(())
}

/// Returns whether a common name stands for the host. A leading `*` matches one label of a DNS name.
fn names(pattern: &str, host: &ServerName<'_>) -> bool {
    let text = host.to_str();
    match (pattern.strip_prefix("*."), host) {
        (Some(domain), ServerName::DnsName(_)) => {
            text.split_once('.').is_some_and(|(_, rest)| rest.eq_ignore_ascii_case(domain))
        }
        _ => pattern.eq_ignore_ascii_case(&text),
    }
}

#[cfg(test)]
mod tests {
    use std::{fs, time::Duration};

    use rcgen::{BasicConstraints, CertificateParams, DnType, IsCa, Issuer, KeyPair, date_time_ymd};
    use rustls::crypto::aws_lc_rs;

    use super::*;
    use crate::connect::tests::openssl;

    fn params(common_name: &str, is_ca: bool) -> CertificateParams {
        let mut params = CertificateParams::default();
        params.distinguished_name.push(DnType::CommonName, common_name);
        params.is_ca = if is_ca { IsCa::Ca(BasicConstraints::Unconstrained) } else { IsCa::ExplicitNoCa };
        params.not_before = date_time_ymd(2030, 1, 1);
        params.not_after = date_time_ymd(2032, 1, 1);
        params
    }

    /// Verifies a chain for `db.example` in the middle of a year.
    fn verify(
        chain: &[CertificateDer<'static>],
        root: &CertificateDer<'static>,
        year: i32,
    ) -> Result<(), Error> {
        let algorithms = aws_lc_rs::default_provider().signature_verification_algorithms;
        let verifier = Verifier { authorities: Some(Authorities::new(vec![root.clone()], true)), algorithms };
        let seconds = date_time_ymd(year, 6, 1).unix_timestamp().cast_unsigned();
        let now = UnixTime::since_unix_epoch(Duration::from_secs(seconds));
        let name = ServerName::try_from("db.example").unwrap();
        verifier.verify_server_cert(&chain[0], &chain[1..], &name, &[], now).map(drop)
    }

    #[test]
    fn a_certificate_that_is_its_own_authority_still_expires() {
        let own = params("db.example", true).self_signed(&KeyPair::generate().unwrap()).unwrap();
        let chain = [own.der().clone()];
        assert_eq!(verify(&chain, own.der(), 2029), Err(CertificateError::NotValidYet.into()));
        assert_eq!(verify(&chain, own.der(), 2031), Ok(()));
        assert_eq!(verify(&chain, own.der(), 2032), Err(CertificateError::Expired.into()));
    }

    #[test]
    fn a_certificate_that_is_no_authority_vouches_only_for_itself() {
        let key = KeyPair::generate().unwrap();
        let own = params("db.example", false).self_signed(&key).unwrap();
        let chain = [own.der().clone()];
        assert_eq!(verify(&chain, own.der(), 2031), Ok(()));
        let by_own = Issuer::new(params("db.example", false), key);
        let other = params("db.example", false).signed_by(&KeyPair::generate().unwrap(), &by_own).unwrap();
        let chain = [other.der().clone()];
        assert_eq!(verify(&chain, own.der(), 2031), Err(CertificateError::UnknownIssuer.into()));
    }

    #[test]
    fn a_signature_with_sha_1_is_refused() {
        let folder = tempfile::tempdir().unwrap();
        let algorithms = aws_lc_rs::default_provider().signature_verification_algorithms;
        let request =
            "req -new -x509 -nodes -newkey rsa:2048 -keyout own.key -subj /CN=db -outform DER -out own.der";
        for (digest, is_accepted) in [("sha256", true), ("sha1", false)] {
            openssl(folder.path(), &format!("{request} -{digest}"));
            let der = fs::read(folder.path().join("own.der")).unwrap();
            let own = parse(&der).unwrap();
            assert_eq!(has_signed(&own, &own, &algorithms), is_accepted, "{digest}");
        }
    }

    #[test]
    fn the_common_name_counts_only_without_other_names_and_directly_below_the_authority() {
        let root_key = KeyPair::generate().unwrap();
        let root = params("root", true).self_signed(&root_key).unwrap();
        let by_root = Issuer::new(params("root", true), root_key);
        let middle_key = KeyPair::generate().unwrap();
        let middle = params("middle", true).signed_by(&middle_key, &by_root).unwrap();
        let by_middle = Issuer::new(params("middle", true), middle_key);
        let check = |issuer: &Issuer<'_, KeyPair>, names: &[&str]| {
            let mut leaf = params("db.example", false);
            let names: Vec<String> = names.iter().map(|name| (*name).to_owned()).collect();
            leaf.subject_alt_names = CertificateParams::new(names).unwrap().subject_alt_names;
            let leaf = leaf.signed_by(&KeyPair::generate().unwrap(), issuer).unwrap();
            verify(&[leaf.der().clone(), middle.der().clone()], root.der(), 2031)
        };
        assert_eq!(check(&by_root, &[]), Ok(()));
        assert_eq!(check(&by_middle, &["db.example"]), Ok(()));
        assert_eq!(check(&by_middle, &[]), Err(CertificateError::NotValidForName.into()));
        check(&by_root, &["other.example"]).unwrap_err();
    }
}
