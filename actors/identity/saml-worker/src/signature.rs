//! Verifies XML signatures and extracts the signed content.
//!
//! Source: SAML Core §5.4; XML Signature Syntax and Processing.

use aesp_saml_protocol::{Algorithm, Refusal, Trust};
use data_encoding::BASE64;
use samael::crypto::{AllowedSignatureAlgorithm, CertificateDer, Crypto, CryptoProvider as _, ReduceMode};

use crate::xml::{self, ASSERTION, Element, SIGNATURE};

const ENVELOPED: &str = "http://www.w3.org/2000/09/xmldsig#enveloped-signature";
/// Ways to write XML before it is digested or signed. Comments, in which each pair differs, are in no message that comes this far.
const EXCLUSIVE: [&str; 2] =
    ["http://www.w3.org/2001/10/xml-exc-c14n#", "http://www.w3.org/2001/10/xml-exc-c14n#WithComments"];
const INCLUSIVE: [&str; 2] = [
    "http://www.w3.org/TR/2001/REC-xml-c14n-20010315",
    "http://www.w3.org/TR/2001/REC-xml-c14n-20010315#WithComments",
];

/// Returns what the provider has signed of a message: the message itself, or the assertion in it. Nothing else of it may be trusted.
pub(crate) fn signed(text: &str, message: &Element, trust: &Trust) -> Result<Element, Refusal> {
    if !is_signed(message) || trust.certificates.is_empty() {
        return Err(Refusal::Unsigned);
    }
    let algorithms: Vec<_> = trust.algorithms.iter().map(|algorithm| known(*algorithm)).collect();
    let mut expected = 0;
    let assertions = message.all(ASSERTION, "Assertion");
    for parent in [message].into_iter().chain(assertions) {
        if let Some(signature) = parent.one(SIGNATURE, "Signature")? {
            check(parent, signature, &algorithms)?;
            expected += 1;
        }
    }
    // One elsewhere signs nothing that is wanted.
    if message.count(SIGNATURE, "Signature") != expected {
        return Err(Refusal::Malformed);
    }
    let certificates =
        trust.certificates.iter().map(|der| BASE64.decode(der.as_bytes()).map(CertificateDer::from));
    let certificates = certificates.collect::<Result<Vec<_>, _>>().map_err(|_| Refusal::Malformed)?;
    // Checks every signature, and returns what was digested for the outermost.
    let digested = Crypto::reduce_xml_to_signed_with_allowed_algorithms(
        text,
        &certificates,
        ReduceMode::PreDigest,
        Some(&algorithms),
    );
    xml::read(xml::plain(&digested.map_err(|_| Refusal::Signature)?)?)
}

/// Returns whether anybody claims to have signed a message, or the assertion in it.
pub(crate) fn is_signed(message: &Element) -> bool {
    let mut parents = [message].into_iter().chain(message.all(ASSERTION, "Assertion"));
    parents.any(|parent| parent.all(SIGNATURE, "Signature").next().is_some())
}

/// Checks that a signature is over the element that it stands in, whole, before a library follows what it says. To sign other places,
/// addresses and programs to transform them is allowed in XML, and a trap.
fn check(
    parent: &Element,
    signature: &Element,
    algorithms: &[AllowedSignatureAlgorithm],
) -> Result<(), Refusal> {
    let parts = ["SignedInfo", "SignatureValue", "KeyInfo"];
    if !signature.children.iter().all(|child| parts.iter().any(|part| child.is(SIGNATURE, part))) {
        return Err(Refusal::Malformed);
    }
    let info = signature.need(SIGNATURE, "SignedInfo")?;
    let canonical = info.need(SIGNATURE, "CanonicalizationMethod")?.need_attribute("Algorithm")?;
    let method = info.need(SIGNATURE, "SignatureMethod")?.need_attribute("Algorithm")?;
    let reference = info.need(SIGNATURE, "Reference")?;
    let digest = reference.need(SIGNATURE, "DigestMethod")?.need_attribute("Algorithm")?;
    let transforms = reference.one(SIGNATURE, "Transforms")?.map(|transforms| transforms.children.as_slice());
    if !(EXCLUSIVE.contains(&canonical) || INCLUSIVE.contains(&canonical))
        || !are_of_the_profile(transforms.unwrap_or_default())
        || !algorithms.iter().any(|algorithm| algorithm.signature_uri() == method)
        || !algorithms.iter().any(|algorithm| algorithm.digest_uri() == digest)
    {
        return Err(Refusal::Algorithm);
    }
    let id = parent.need_attribute("ID")?;
    if reference.attribute("URI").and_then(|uri| uri.strip_prefix('#')) != Some(id) {
        return Err(Refusal::Malformed);
    }
    Ok(())
}

/// Returns whether the transforms take out the signature, and then at most write the rest in exclusive canonical form.
///
/// Source: SAML Core §5.4.1, §5.4.4.
fn are_of_the_profile(transforms: &[Element]) -> bool {
    let is = |transform: &Element, algorithms: &[&str]| {
        transform.is(SIGNATURE, "Transform")
            && transform.attribute("Algorithm").is_some_and(|name| algorithms.contains(&name))
            && transform.children.iter().all(|child| child.is(EXCLUSIVE[0], "InclusiveNamespaces"))
    };
    match transforms {
        [first] => is(first, &[ENVELOPED]),
        [first, second] => is(first, &[ENVELOPED]) && is(second, &EXCLUSIVE),
        _ => false,
    }
}

fn known(algorithm: Algorithm) -> AllowedSignatureAlgorithm {
    match algorithm {
        Algorithm::Rs256 => AllowedSignatureAlgorithm::RsaSha256,
        Algorithm::Rs384 => AllowedSignatureAlgorithm::RsaSha384,
        Algorithm::Rs512 => AllowedSignatureAlgorithm::RsaSha512,
        Algorithm::Es256 => AllowedSignatureAlgorithm::EcdsaSha256,
        Algorithm::Es384 => AllowedSignatureAlgorithm::EcdsaSha384,
    }
}
