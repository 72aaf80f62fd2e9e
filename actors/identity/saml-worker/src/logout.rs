//! Reads SAML logout messages.
//!
//! Source: SAML Core §3.7; SAML Bindings §3.4.4.1, §3.5.4.

use std::io::Read as _;

use aesp_saml_protocol::{Algorithm, Answer, LoggedOut, Logout, Message, Refusal, Trust};
use data_encoding::BASE64;
use flate2::read::DeflateDecoder;
use openssl::{hash::MessageDigest, sign::Verifier, x509::X509};

use crate::{
    response::{SUCCESS, decoded, issuer, name_id, reason, version},
    signature::signed,
    xml::{self, ASSERTION, Element, PROTOCOL},
};

/// The most that a query may unfold to.
const MESSAGE_BYTES: u64 = 64 << 10;

/// Returns whom the provider has logged out, or what became of a logout that it was asked for, by its signed word.
pub(crate) fn read(message: &Message, trust: &Trust) -> Result<Answer, Refusal> {
    let message = match message {
        Message::Query(query) => xml::read(xml::plain(&of_query(query, trust)?)?)?,
        Message::Form(form) => {
            let text = decoded(form)?;
            let text = xml::plain(&text)?;
            signed(text, &xml::read(text)?, trust)?
        }
    };
    version(&message)?;
    if message.is(PROTOCOL, "LogoutResponse") {
        return answer(&message).map(Answer::LoggedOut);
    }
    request(message.expect(PROTOCOL, "LogoutRequest")?).map(Answer::Logout)
}

fn request(request: &Element) -> Result<Logout, Refusal> {
    Ok(Logout {
        id: request.need_attribute("ID")?.to_owned(),
        issuer: issuer(request.need(ASSERTION, "Issuer")?)?.to_owned(),
        issued_at: request.time("IssueInstant")?.ok_or(Refusal::Malformed)?,
        destination: request.attribute("Destination").map(str::to_owned),
        not_on_or_after: request.time("NotOnOrAfter")?,
        name_id: name_id(request.need(ASSERTION, "NameID")?)?,
    })
}

fn answer(answer: &Element) -> Result<LoggedOut, Refusal> {
    let status = answer.need(PROTOCOL, "Status")?.need(PROTOCOL, "StatusCode")?;
    // `PartialLogout` stands within a success, too (Core §3.7.3.2).
    let is_done = status.need_attribute("Value")? == SUCCESS && status.children.is_empty();
    Ok(LoggedOut {
        in_response_to: answer.attribute("InResponseTo").map(str::to_owned),
        issuer: issuer(answer.need(ASSERTION, "Issuer")?)?.to_owned(),
        issued_at: answer.time("IssueInstant")?.ok_or(Refusal::Malformed)?,
        destination: answer.attribute("Destination").map(str::to_owned),
        problem: if is_done { None } else { Some(reason(status)?) },
    })
}

/// Returns the message of a query whose signature is the provider's.
fn of_query(query: &str, trust: &Trust) -> Result<String, Refusal> {
    // Each once: of two readers, one might take the first and the other the last.
    let raw = |name: &str| {
        let mut values =
            query.split('&').filter_map(|pair| pair.split_once('=')).filter(|(key, _)| *key == name);
        match (values.next(), values.next()) {
            (value, None) => Ok(value.map(|(_, value)| value)),
            _ => Err(Refusal::Malformed),
        }
    };
    let (kind, packed) = match (raw("SAMLRequest")?, raw("SAMLResponse")?) {
        (Some(request), None) => ("SAMLRequest", request),
        (None, Some(answer)) => ("SAMLResponse", answer),
        _ => return Err(Refusal::Malformed),
    };
    let method = raw("SigAlg")?;
    let signature = raw("Signature")?;
    let method = method.ok_or(Refusal::Unsigned)?;
    let signature = signature.ok_or(Refusal::Unsigned)?;
    let relayed = raw("RelayState")?.map(|state| format!("&RelayState={state}")).unwrap_or_default();
    let text = format!("{kind}={packed}{relayed}&SigAlg={method}");
    let (algorithm, digest) = match &*unescaped(method) {
        "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256" => (Algorithm::Rs256, MessageDigest::sha256()),
        "http://www.w3.org/2001/04/xmldsig-more#rsa-sha384" => (Algorithm::Rs384, MessageDigest::sha384()),
        "http://www.w3.org/2001/04/xmldsig-more#rsa-sha512" => (Algorithm::Rs512, MessageDigest::sha512()),
        _ => return Err(Refusal::Algorithm),
    };
    if !trust.algorithms.contains(&algorithm) {
        return Err(Refusal::Algorithm);
    }
    let signature = BASE64.decode(unescaped(signature).as_bytes()).map_err(|_| Refusal::Malformed)?;
    let is_signer = |certificate: &String| {
        let der = BASE64.decode(certificate.as_bytes()).ok()?;
        let key = X509::from_der(&der).and_then(|certificate| certificate.public_key()).ok()?;
        // Another kind of key would be asked for another kind of signature.
        key.rsa().ok()?;
        Verifier::new(digest, &key)
            .and_then(|mut verifier| verifier.verify_oneshot(&signature, text.as_bytes()))
            .ok()
    };
    if !trust.certificates.iter().any(|certificate| is_signer(certificate) == Some(true)) {
        return Err(Refusal::Signature);
    }
    let packed = BASE64.decode(unescaped(packed).as_bytes()).map_err(|_| Refusal::Malformed)?;
    let mut message = String::new();
    let unpacked = DeflateDecoder::new(&*packed).take(MESSAGE_BYTES + 1).read_to_string(&mut message);
    match unpacked {
        Ok(bytes) if bytes as u64 <= MESSAGE_BYTES => Ok(message),
        _ => Err(Refusal::Malformed),
    }
}

fn unescaped(text: &str) -> String {
    let pair = format!("v={text}");
    form_urlencoded::parse(pair.as_bytes()).next().map(|(_, value)| value.into_owned()).unwrap_or_default()
}
