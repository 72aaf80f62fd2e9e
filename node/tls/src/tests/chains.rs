//! Certificates that come by way of an intermediate authority.

use aesp_node_config as config;
use rcgen::{
    BasicConstraints, CertificateParams, DnType, ExtendedKeyUsagePurpose, GeneralSubtree, IsCa, Issuer,
    KeyPair, KeyUsagePurpose, NameConstraints, date_time_ymd,
};

use super::fixture::START;
use crate::refusal;

fn authority(name: &str) -> CertificateParams {
    let mut params = CertificateParams::default();
    params.distinguished_name.push(DnType::CommonName, name);
    params.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    params
}

/// Returns why a client of this name is refused, whose intermediate is good but for what `spoil` changes.
fn refused(name: &str, spoil: impl FnOnce(&mut CertificateParams)) -> Option<&'static str> {
    refused_as(CertificateParams::new([name.to_owned()]).unwrap(), spoil)
}

fn refused_as(own: CertificateParams, spoil: impl FnOnce(&mut CertificateParams)) -> Option<&'static str> {
    let [root_key, middle_key, key] = [(); 3].map(|()| KeyPair::generate().unwrap());
    let root = authority("root");
    let mut middle = authority("middle");
    spoil(&mut middle);
    let trusted = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&trusted, root.self_signed(&root_key).unwrap().pem()).unwrap();
    let intermediate = middle.signed_by(&middle_key, &Issuer::new(root, root_key)).unwrap();
    let own = own.signed_by(&key, &Issuer::new(middle, middle_key)).unwrap();
    let files = config::Tls { client_ca: trusted.path().into(), crls: Vec::new(), ..config::Tls::default() };
    refusal(&files, &[own.der().clone(), intermediate.der().clone()], START).unwrap()
}

#[test]
fn an_intermediate_vouches_within_its_time_and_its_names_only() {
    let constrained = |params: &mut CertificateParams| {
        let permitted_subtrees = vec![GeneralSubtree::DnsName("lab.example".into())];
        params.name_constraints = Some(NameConstraints { permitted_subtrees, excluded_subtrees: Vec::new() });
    };
    assert_eq!(refused("a.lab.example", constrained), None);
    assert_eq!(refused("a.bank.example", constrained), Some("bad_certificate"));
    assert_eq!(
        refused("a.lab.example", |params| params.not_after = date_time_ymd(2021, 1, 1)),
        Some("expired")
    );
    assert_eq!(refused("a.lab.example", |params| params.is_ca = IsCa::ExplicitNoCa), Some("bad_certificate"));
}

#[test]
fn a_key_serves_only_for_what_its_certificate_says() {
    use KeyUsagePurpose::{CrlSign, DigitalSignature, KeyCertSign, KeyEncipherment};
    let client = |key_usages: &[KeyUsagePurpose], extended: &[ExtendedKeyUsagePurpose]| {
        let mut own = CertificateParams::new(["a.lab.example".to_owned()]).unwrap();
        own.key_usages = key_usages.to_vec();
        own.extended_key_usages = extended.to_vec();
        refused_as(own, |_| {})
    };
    assert_eq!(client(&[DigitalSignature, KeyEncipherment], &[ExtendedKeyUsagePurpose::ClientAuth]), None);
    assert_eq!(client(&[KeyEncipherment], &[ExtendedKeyUsagePurpose::ClientAuth]), Some("wrong_purpose"));
    assert_eq!(
        client(&[DigitalSignature], &[ExtendedKeyUsagePurpose::EmailProtection]),
        Some("wrong_purpose")
    );
    assert_eq!(refused("a.lab.example", |middle| middle.key_usages = vec![KeyCertSign]), None);
    assert_eq!(
        refused("a.lab.example", |middle| middle.key_usages = vec![CrlSign]),
        Some("unknown_authority")
    );
}
