//! Reads SAML responses and their assertions.
//!
//! Source: SAML Core §2, §3.3.3; SAML Profiles §4.1.4; SAML Bindings §3.5.5.2.

use aesp_saml_protocol::{Answer, Assertion, Confirmation, Envelope, NameId, Refusal, Response, Trust};
use data_encoding::BASE64;

use crate::{
    decrypt::decrypt,
    signature::{is_signed, signed},
    xml::{self, ASSERTION, Element, PROTOCOL},
};

pub(crate) const SUCCESS: &str = "urn:oasis:names:tc:SAML:2.0:status:Success";
const ENTITY: &str = "urn:oasis:names:tc:SAML:2.0:nameid-format:entity";
const BEARER: &str = "urn:oasis:names:tc:SAML:2.0:cm:bearer";

/// Returns what the provider has signed of somebody.
pub(crate) fn read(message: &str, trust: &Trust, keys: &[String]) -> Result<Answer, Refusal> {
    let text = decoded(message)?;
    let text = xml::plain(&text)?;
    let response = xml::read(text)?;
    response.expect(PROTOCOL, "Response")?;
    version(&response)?;
    let status = response.need(PROTOCOL, "Status")?.need(PROTOCOL, "StatusCode")?;
    if status.need_attribute("Value")? != SUCCESS {
        return Ok(Answer::Declined { status: reason(status)? });
    }
    let open = response.all(ASSERTION, "Assertion").count();
    let sealed = response.all(ASSERTION, "EncryptedAssertion").count();
    if open + sealed != 1 || response.count(ASSERTION, "Assertion") != open {
        return Err(Refusal::Several);
    }
    if sealed == 0 {
        let verified = signed(text, &response, trust)?;
        let (envelope, assertion) = if verified.is(PROTOCOL, "Response") {
            (&verified, verified.need(ASSERTION, "Assertion")?)
        } else {
            (&response, verified.expect(ASSERTION, "Assertion")?)
        };
        return answer(envelope, verified.is(PROTOCOL, "Response"), assertion, false);
    }
    // Of an encrypted assertion the signature is around it, or within, or both.
    let around = is_signed(&response).then(|| signed(text, &response, trust)).transpose()?;
    let envelope = around.as_ref().unwrap_or(&response).expect(PROTOCOL, "Response")?;
    let text = decrypt(envelope.need(ASSERTION, "EncryptedAssertion")?, keys, around.is_some())?;
    let text = xml::plain(&text)?;
    let within = xml::read(text)?;
    within.expect(ASSERTION, "Assertion")?;
    if within.count(ASSERTION, "Assertion") != 1 {
        return Err(Refusal::Several);
    }
    let assertion =
        if around.is_none() || is_signed(&within) { signed(text, &within, trust)? } else { within };
    answer(envelope, around.is_some(), assertion.expect(ASSERTION, "Assertion")?, true)
}

/// Returns the text that a form has in base64, in lines or in one.
pub(crate) fn decoded(message: &str) -> Result<String, Refusal> {
    let one_line: String = message.split_ascii_whitespace().collect();
    let bytes = BASE64.decode(one_line.as_bytes()).map_err(|_| Refusal::Malformed)?;
    String::from_utf8(bytes).map_err(|_| Refusal::Malformed)
}

pub(crate) fn version(message: &Element) -> Result<(), Refusal> {
    if message.attribute("Version") == Some("2.0") { Ok(()) } else { Err(Refusal::Malformed) }
}

/// Returns the last part of the innermost status code, which says most.
pub(crate) fn reason(status: &Element) -> Result<String, Refusal> {
    let innermost = status.one(PROTOCOL, "StatusCode")?.unwrap_or(status).need_attribute("Value")?;
    let reason = innermost.rsplit(':').next().unwrap_or_default();
    Ok(reason.chars().filter(char::is_ascii_alphanumeric).take(64).collect())
}

/// Returns the entity id in an `Issuer`.
pub(crate) fn issuer(issuer: &Element) -> Result<&str, Refusal> {
    if issuer.attribute("Format").is_some_and(|format| format != ENTITY) {
        return Err(Refusal::Profile);
    }
    issuer.text()
}

fn answer(
    envelope: &Element,
    is_signed: bool,
    assertion: &Element,
    encrypted: bool,
) -> Result<Answer, Refusal> {
    let owned = |text: Option<&str>| text.map(str::to_owned);
    let issuer = envelope.one(ASSERTION, "Issuer")?.map(issuer).transpose()?;
    if (issuer.is_none() && (is_signed || encrypted))
        || (is_signed && envelope.attribute("Destination").is_none())
    {
        return Err(Refusal::Profile);
    }
    let envelope = Envelope {
        issuer: owned(issuer),
        destination: owned(envelope.attribute("Destination")),
        in_response_to: owned(envelope.attribute("InResponseTo")),
    };
    let assertion = Assertion { encrypted, ..self::assertion(assertion)? };
    Ok(Answer::Response(Response { envelope, assertion }.into()))
}

pub(crate) fn assertion(assertion: &Element) -> Result<Assertion, Refusal> {
    version(assertion)?;
    let mut read = Assertion {
        id: assertion.need_attribute("ID")?.to_owned(),
        issuer: issuer(assertion.need(ASSERTION, "Issuer")?)?.to_owned(),
        issued_at: assertion.time("IssueInstant")?.ok_or(Refusal::Malformed)?,
        ..Assertion::default()
    };
    let subject = assertion.need(ASSERTION, "Subject")?;
    read.name_id = subject.one(ASSERTION, "NameID")?.map(name_id).transpose()?;
    for confirmation in subject.all(ASSERTION, "SubjectConfirmation") {
        let data = confirmation.one(ASSERTION, "SubjectConfirmationData")?;
        if let Some(data) = data
            && confirmation.attribute("Method") == Some(BEARER)
        {
            if data.attribute("NotBefore").is_some() {
                return Err(Refusal::Profile);
            }
            read.confirmations.push(Confirmation {
                recipient: data.attribute("Recipient").map(str::to_owned),
                in_response_to: data.attribute("InResponseTo").map(str::to_owned),
                not_on_or_after: data.time("NotOnOrAfter")?,
            });
        }
    }
    if let Some(conditions) = assertion.one(ASSERTION, "Conditions")? {
        read.not_before = conditions.time("NotBefore")?;
        read.not_on_or_after = conditions.time("NotOnOrAfter")?;
        for condition in &conditions.children {
            if condition.is(ASSERTION, "AudienceRestriction") {
                let audiences = condition.all(ASSERTION, "Audience").map(|one| one.text().map(str::to_owned));
                read.audiences.push(audiences.collect::<Result<_, _>>()?);
            } else if !condition.is(ASSERTION, "OneTimeUse") && !condition.is(ASSERTION, "ProxyRestriction") {
                // Core §2.5.1: with a condition that nobody understands an assertion is not valid.
                return Err(Refusal::Malformed);
            }
        }
    }
    // Without one, the assertion says who somebody is and not that they have logged in.
    let login = assertion.all(ASSERTION, "AuthnStatement").next().ok_or(Refusal::Profile)?;
    read.authenticated_at = Some(login.time("AuthnInstant")?.ok_or(Refusal::Profile)?);
    read.session = login.attribute("SessionIndex").map(str::to_owned);
    let context = login.one(ASSERTION, "AuthnContext")?;
    let class = context.map(|context| context.one(ASSERTION, "AuthnContextClassRef")).transpose()?.flatten();
    read.context = class.map(|class| class.text().map(str::to_owned)).transpose()?;
    for login in assertion.all(ASSERTION, "AuthnStatement") {
        read.session_ends_at =
            read.session_ends_at.into_iter().chain(login.time("SessionNotOnOrAfter")?).min();
    }
    for statement in assertion.all(ASSERTION, "AttributeStatement") {
        for attribute in statement.all(ASSERTION, "Attribute") {
            let values = attribute.all(ASSERTION, "AttributeValue");
            // Values that are XML themselves are nothing that a policy asks for.
            let values = values.filter_map(|value| value.text().ok()).filter(|value| !value.is_empty());
            let values = values.map(str::to_owned).collect();
            read.attributes.push((attribute.need_attribute("Name")?.to_owned(), values));
        }
    }
    Ok(read)
}

pub(crate) fn name_id(name: &Element) -> Result<NameId, Refusal> {
    let attribute = |attribute| name.attribute(attribute).map(str::to_owned);
    Ok(NameId {
        value: name.text()?.to_owned(),
        format: attribute("Format"),
        qualifier: attribute("NameQualifier"),
        sp_qualifier: attribute("SPNameQualifier"),
    })
}
