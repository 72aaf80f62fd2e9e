use std::{fs, path::Path, sync::Arc};

use aesp_proto::without_bom;
use rustls::{
    ClientConfig, SupportedProtocolVersion,
    crypto::{CryptoProvider, aws_lc_rs},
    pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject},
    sign::{CertifiedKey, SingleCertAndKey},
    version::{TLS12, TLS13},
};
use rustls_platform_verifier::BuilderVerifierExt;
use x509_parser::parse_x509_certificate;
use zeroize::Zeroizing;

use super::{
    ConnectError,
    verifier::{Authorities, Verifier},
};
use crate::url::{Identity, Tls, Trust};

/// Required by `sslnegotiation=direct`, and ignored by servers before version 17.
const PROTOCOL: &[u8] = b"postgresql";

/// Reads the files that a URL names, and makes the configuration of its connections.
pub(super) fn client_config(tls: &Tls) -> Result<ClientConfig, ConnectError> {
    let provider = Arc::new(aws_lc_rs::default_provider());
    let algorithms = provider.signature_verification_algorithms;
    let versions: &[&SupportedProtocolVersion] = if tls.allows_tls12 { &[&TLS13, &TLS12] } else { &[&TLS13] };
    let builder = ClientConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(versions)
        .expect("aws-lc-rs has cipher suites for both versions");
    let builder = match &tls.trust {
        Trust::System => builder.with_platform_verifier().map_err(|error| {
            let remedy = "install the package ca-certificates, or name a file in sslrootcert";
            ConnectError::lasting(format!("the system's authorities can't be used: {error}"), remedy)
        })?,
        Trust::Anyone => {
            let verifier = Verifier { authorities: None, algorithms };
            builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier))
        }
        Trust::File { path, checks_name } => {
            let authorities = Authorities::new(certificates("sslrootcert", path)?, *checks_name);
            let verifier = Verifier { authorities: Some(authorities), algorithms };
            builder.dangerous().with_custom_certificate_verifier(Arc::new(verifier))
        }
    };
    let mut config = match &tls.identity {
        Some(identity) => {
            let key = certified_key(identity, &provider)?;
            builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(key)))
        }
        None => builder.with_no_client_auth(),
    };
    config.alpn_protocols = vec![PROTOCOL.to_vec()];
    config.enable_sni = tls.sends_name;
    Ok(config)
}

/// Pairs the files itself, because rustls refuses the version 1 certificates that `openssl x509 -req` makes.
fn certified_key(identity: &Identity, provider: &CryptoProvider) -> Result<CertifiedKey, ConnectError> {
    let chain = certificates("sslcert", &identity.certificate)?;
    let pem = Zeroizing::new(read("sslkey", &identity.key)?);
    let key = PrivateKeyDer::from_pem_slice(&without_bom(&pem))
        .map_err(|_| unusable("sslkey", &identity.key, "it holds no unencrypted PEM key"))?;
    let key = provider.key_provider.load_private_key(key);
    let key = key.map_err(|error| unusable("sslkey", &identity.key, &error.to_string()))?;
    let belongs = match (parse_x509_certificate(&chain[0]), key.public_key()) {
        (Ok((_, leaf)), Some(public)) => leaf.public_key().raw == &public[..],
        _ => false,
    };
    if !belongs {
        return Err(unusable("sslkey", &identity.key, "it is not the key of the certificate in sslcert"));
    }
    Ok(CertifiedKey::new(chain, key))
}

/// Returns at least one.
fn certificates(parameter: &str, path: &Path) -> Result<Vec<CertificateDer<'static>>, ConnectError> {
    let pem = read(parameter, path)?;
    let found: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(&without_bom(&pem)).collect();
    match found {
        Ok(found) if !found.is_empty() => Ok(found),
        _ => Err(unusable(parameter, path, "it holds no PEM certificate")),
    }
}

fn read(parameter: &str, path: &Path) -> Result<Vec<u8>, ConnectError> {
    fs::read(path).map_err(|error| unusable(parameter, path, &error.to_string()))
}

fn unusable(parameter: &str, path: &Path, why: &str) -> ConnectError {
    let problem = format!("{} can't be used for TLS to PostgreSQL: {why}", path.display());
    ConnectError::lasting(problem, format!("correct the file, or {parameter} in store.path"))
}
