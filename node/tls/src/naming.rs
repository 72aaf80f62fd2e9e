//! Derives a peer's identity from the names in its certificate.

use aesp_node_config::NamedBy;
use x509_parser::{
    asn1_rs::{self, FromDer, TaggedExplicit, Utf8String},
    extensions::GeneralName,
    objects::{oid_registry, oid2abbrev},
    prelude::X509Certificate,
};

use super::Error;

/// The `otherName` that is a user principal name of Active Directory.
const UPN: &str = "1.3.6.1.4.1.311.20.2.3";

/// Reads the name of this kind; nothing if there is none.
fn read(
    kind: NamedBy,
    certificate: &X509Certificate<'_>,
    names: &[GeneralName<'_>],
) -> Result<Option<String>, Error> {
    let text = match kind {
        NamedBy::Spiffe => return spiffe(names),
        NamedBy::Dns => names.iter().find_map(|name| match name {
            GeneralName::DNSName(name) if !name.contains(':') => Some((*name).to_owned()),
            _ => None,
        }),
        NamedBy::Email => names.iter().find_map(|name| match name {
            GeneralName::RFC822Name(address) => Some(format!("email:{}", address.to_ascii_lowercase())),
            _ => None,
        }),
        NamedBy::Upn => {
            let mut found = names.iter().filter_map(|name| match name {
                GeneralName::OtherName(kind, value) if kind.to_id_string() == UPN => Some(upn(value)),
                _ => None,
            });
            match (found.next(), found.next()) {
                (Some(upn), None) => Some(upn?),
                (None, _) => None,
                _ => return Err(Error::Nameless("it has more than one user principal name")),
            }
        }
        NamedBy::Subject => subject(certificate)?,
    };
    text.map(|name| bounded(&name)).transpose()
}

/// Returns who the holder is: the first of these kinds of names that the certificate has.
pub(super) fn identity_of(certificate: &X509Certificate<'_>, by: &[NamedBy]) -> Result<String, Error> {
    let names = certificate
        .subject_alternative_name()
        .map_err(|_| Error::Nameless("its subject alternative names can't be parsed"))?;
    let names = names.map(|names| names.value.general_names.as_slice()).unwrap_or_default();
    for kind in by {
        if let Some(identity) = read(*kind, certificate, names)? {
            return Ok(identity);
        }
    }
    Err(Error::Nameless("it has none of the names that tls.identity_from lists"))
}

/// Source: SPIFFE X.509-SVID §2 (exactly one URI).
fn spiffe(names: &[GeneralName<'_>]) -> Result<Option<String>, Error> {
    let mut uris =
        names.iter().filter_map(|name| if let GeneralName::URI(uri) = name { Some(*uri) } else { None });
    match (uris.next(), uris.next()) {
        (None, _) => Ok(None),
        (Some(uri), None) if uri.starts_with("spiffe://") => bounded(uri).map(Some),
        (Some(_), None) => Err(Error::Nameless("its URI is not a SPIFFE id")),
        _ => Err(Error::Nameless("it has more than one URI")),
    }
}

fn upn(value: &[u8]) -> Result<String, Error> {
    let read = TaggedExplicit::<Utf8String<'_>, asn1_rs::Error, 0>::from_der(value);
    let (_, name) = read.map_err(|_| Error::Nameless("its user principal name can't be parsed"))?;
    Ok(format!("upn:{}", name.into_inner().as_ref().to_lowercase()))
}

/// Writes the subject so that two that differ read differently: a value may have nothing that could be the next part.
fn subject(certificate: &X509Certificate<'_>) -> Result<Option<String>, Error> {
    const UNFIT: Error = Error::Nameless("its subject has characters not allowed in an identity");
    let mut parts = Vec::new();
    for part in certificate.subject().iter_attributes() {
        let value = part.as_str().map_err(|_| UNFIT)?;
        if value.is_empty() || value.contains([',', '=', '+', '\\', '"']) {
            return Err(UNFIT);
        }
        let kind = oid2abbrev(part.attr_type(), oid_registry())
            .map_or_else(|_| part.attr_type().to_id_string(), str::to_owned);
        parts.push(format!("{kind}={value}"));
    }
    Ok((!parts.is_empty()).then(|| format!("subject:{}", parts.join(","))))
}

/// Lets only visible text of a bounded length through: it goes into logs, records and keys.
fn bounded(name: &str) -> Result<String, Error> {
    let spaced = name.starts_with("subject:");
    let visible = |c: char| c.is_ascii_graphic() || (spaced && (c == ' ' || c.is_alphanumeric()));
    if (1..=2_048).contains(&name.len()) && name.chars().all(visible) {
        return Ok(name.to_owned());
    }
    Err(Error::Nameless("its name has invalid characters"))
}

#[cfg(test)]
mod tests {
    use rcgen::{CertificateParams, DnType, KeyPair, SanType};

    use super::*;

    fn identity(by: &[NamedBy], subject: &[(DnType, &str)], names: Vec<SanType>) -> Result<String, String> {
        let mut params = CertificateParams::default();
        params.distinguished_name = rcgen::DistinguishedName::new();
        for (kind, value) in subject {
            params.distinguished_name.push(kind.clone(), *value);
        }
        params.subject_alt_names = names;
        let made = params.self_signed(&KeyPair::generate().unwrap()).unwrap();
        let (_, read) = X509Certificate::from_der(made.der()).unwrap();
        identity_of(&read, by).map_err(|error| error.to_string())
    }

    fn uri(text: &str) -> SanType {
        SanType::URI(text.try_into().unwrap())
    }

    fn upn(text: &str) -> SanType {
        SanType::OtherName((vec![1, 3, 6, 1, 4, 1, 311, 20, 2, 3], text.into()))
    }

    #[test]
    fn the_first_kind_of_name_that_is_there_says_who_it_is() {
        let spiffe = uri("spiffe://x/a");
        let dns = SanType::DnsName("a.example.com".try_into().unwrap());
        let usual = |names| identity(&NamedBy::USUAL, &[(DnType::CommonName, "Ada")], names);
        assert_eq!(usual(vec![dns.clone(), spiffe.clone()]).unwrap(), "spiffe://x/a");
        assert_eq!(usual(vec![dns.clone()]).unwrap(), "a.example.com");
        assert!(usual(vec![upn("ada@example.com")]).unwrap_err().contains("tls.identity_from"));
        assert!(usual(vec![spiffe.clone(), uri("spiffe://x/b")]).unwrap_err().contains("more than one URI"));
        assert!(usual(vec![uri("https://x/a"), dns]).unwrap_err().contains("not a SPIFFE id"));
        for forged in ["spiffe://x/a", "upn:ada@example.com"] {
            let forged = SanType::DnsName(forged.try_into().unwrap());
            assert!(usual(vec![forged]).unwrap_err().contains("tls.identity_from"));
        }

        // Certificates of Active Directory have a URI of its own beside the name.
        let people = [NamedBy::Upn, NamedBy::Spiffe, NamedBy::Email, NamedBy::Subject];
        let sid = uri("tag:microsoft.com,2022-09-14:sid:S-1-5-21-1-2-3-500");
        assert_eq!(identity(&people, &[], vec![sid, upn("Ada@Example.com")]).unwrap(), "upn:ada@example.com");
        assert!(identity(&people, &[], vec![upn("a@x"), upn("b@x")]).unwrap_err().contains("more than one"));
        assert_eq!(identity(&people, &[], vec![spiffe]).unwrap(), "spiffe://x/a");
        let mail = SanType::Rfc822Name("Ada@example.com".try_into().unwrap());
        assert_eq!(identity(&people, &[], vec![mail]).unwrap(), "email:ada@example.com");
    }

    #[test]
    fn a_subject_can_not_be_made_to_read_like_another() {
        let by = [NamedBy::Subject];
        let ada = [(DnType::OrganizationName, "Example Ltd"), (DnType::CommonName, "Ada")];
        assert_eq!(identity(&by, &ada, vec![]).unwrap(), "subject:O=Example Ltd,CN=Ada");
        for forged in ["Example Ltd,CN=Ada", "a\u{0}b", "a\nb", ""] {
            assert!(identity(&by, &[(DnType::OrganizationName, forged)], vec![]).is_err(), "{forged:?}");
        }
        assert!(identity(&by, &[], vec![]).is_err());
    }
}
