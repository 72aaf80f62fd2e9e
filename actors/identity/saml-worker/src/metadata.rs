//! Reads an identity provider's metadata.
//!
//! Source: SAML Metadata §2.3, §2.4.

use aesp_saml_protocol::{Endpoint, Metadata, Refusal};
use openssl::x509::X509;

use crate::xml::{self, Element, METADATA, PROTOCOL, SIGNATURE};

/// How a browser may bring a message, and whether that is a form. What comes first is taken.
const BINDINGS: [(&str, bool); 2] = [
    ("urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect", false),
    ("urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST", true),
];

/// Reads what one provider says of itself.
pub(crate) fn read(text: &str, entity_id: &str) -> Result<Metadata, Refusal> {
    let root = xml::read(xml::commented(text)?)?;
    let entity = find(&root, entity_id).ok_or(Refusal::Malformed)?;
    let mut roles = entity.all(METADATA, "IDPSSODescriptor").filter(|role| {
        let protocols = role.attribute("protocolSupportEnumeration").unwrap_or_default();
        protocols.split_ascii_whitespace().any(|protocol| protocol == PROTOCOL)
    });
    let role = roles.next().ok_or(Refusal::Malformed)?;
    let mut certificates = Vec::new();
    for key in role.all(METADATA, "KeyDescriptor") {
        if key.attribute("use").is_none_or(|purpose| purpose == "signing") {
            let data = key.need(SIGNATURE, "KeyInfo")?.all(SIGNATURE, "X509Data");
            for certificate in data.flat_map(|data| data.all(SIGNATURE, "X509Certificate")) {
                certificates.push(canonical(certificate.text()?)?);
            }
        }
    }
    // Without a key anything would be accepted.
    if certificates.is_empty() {
        return Err(Refusal::Unsigned);
    }
    let mut valid_until = None;
    for part in [&root, entity, role] {
        valid_until = [valid_until, part.time("validUntil")?].into_iter().flatten().min();
    }
    Ok(Metadata {
        certificates,
        login: endpoint(role, "SingleSignOnService", &["Location"]),
        logout: endpoint(role, "SingleLogoutService", &["Location"]),
        logged_out: endpoint(role, "SingleLogoutService", &["ResponseLocation", "Location"]),
        wants_signed: matches!(role.attribute("WantAuthnRequestsSigned"), Some("true" | "1")),
        valid_until,
    })
}

/// Returns where a service is; the first of the attributes that is there has its address.
fn endpoint(role: &Element, service: &'static str, attributes: &[&str]) -> Option<Endpoint> {
    BINDINGS.iter().find_map(|(binding, form)| {
        let place = role.all(METADATA, service).find(|one| one.attribute("Binding") == Some(*binding))?;
        let address = attributes.iter().find_map(|name| place.attribute(name))?;
        Some(Endpoint { address: address.to_owned(), form: *form })
    })
}

fn find<'a>(element: &'a Element, entity_id: &str) -> Option<&'a Element> {
    if element.is(METADATA, "EntityDescriptor") {
        return (element.attribute("entityID") == Some(entity_id)).then_some(element);
    }
    element.children.iter().find_map(|child| find(child, entity_id))
}

/// Returns a certificate in one line, if it is one.
fn canonical(text: &str) -> Result<String, Refusal> {
    let one_line: String = text.split_ascii_whitespace().collect();
    let der = data_encoding::BASE64.decode(one_line.as_bytes()).map_err(|_| Refusal::Malformed)?;
    X509::from_der(&der).map(|_| one_line).map_err(|_| Refusal::Malformed)
}
