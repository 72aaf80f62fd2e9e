//! Writes the Host's SAML messages. They are small and of fixed form, so no XML library is needed; text is escaped.

use std::{borrow::Cow, fmt::Write as _, io::Write as _};

use aesp_proto::Timestamp;
use data_encoding::BASE64;
use flate2::{Compression, write::DeflateEncoder};

use crate::{Credential, NameId};

const RSA_SHA256: &str = "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256";
const PROTOCOL: &str = "urn:oasis:names:tc:SAML:2.0:protocol";
const ASSERTION: &str = "urn:oasis:names:tc:SAML:2.0:assertion";

/// Asks a provider to log somebody in.
///
/// Source: SAML Core §3.4.1.
#[derive(Clone, Copy, Debug)]
pub struct LoginRequest<'a> {
    /// Names the request. An XML name: it begins with a letter or `_`.
    pub id: &'a str,
    /// Now.
    pub at: Timestamp,
    /// What the provider calls this Host.
    pub issuer: &'a str,
    /// Where the request goes.
    pub destination: &'a str,
    /// Where the answer is to go.
    pub answer_to: &'a str,
}

/// Asks a provider to end somebody's login there.
///
/// Source: SAML Core §3.7.1.
#[derive(Clone, Copy, Debug)]
pub struct LogoutRequest<'a> {
    /// Names the request. An XML name: it begins with a letter or `_`.
    pub id: &'a str,
    /// Now.
    pub at: Timestamp,
    /// What the provider calls this Host.
    pub issuer: &'a str,
    /// Where the request goes.
    pub destination: &'a str,
    /// What the provider calls the person.
    pub name_id: &'a NameId,
    /// What it calls the login; absent for all of them.
    pub session: Option<&'a str>,
}

/// Notifies a provider that somebody is logged out here.
///
/// Source: SAML Core §3.7.2.
#[derive(Clone, Copy, Debug)]
pub struct LogoutAnswer<'a> {
    /// Names the answer.
    pub id: &'a str,
    /// The request.
    pub request: &'a str,
    /// Now.
    pub at: Timestamp,
    /// What the provider calls this Host.
    pub issuer: &'a str,
    /// Where the answer goes.
    pub destination: &'a str,
}

/// What the Host says of itself to a provider.
///
/// Source: SAML Metadata §2.4.4.
#[derive(Clone, Copy)]
pub struct OwnMetadata<'a> {
    /// What the provider calls this Host.
    pub entity_id: &'a str,
    /// Where answers to logins go.
    pub login: &'a str,
    /// Where word of logouts goes.
    pub logout: &'a str,
    /// The keys, the one that signs first.
    pub keys: &'a [Credential],
}

impl LoginRequest<'_> {
    /// Returns the XML.
    #[must_use]
    pub fn to_xml(&self) -> String {
        format!(
            "<samlp:AuthnRequest xmlns:samlp=\"{PROTOCOL}\" xmlns:saml=\"{ASSERTION}\" ID=\"{}\" Version=\"2.0\" IssueInstant=\"{}\" \
             Destination=\"{}\" AssertionConsumerServiceURL=\"{}\" ProtocolBinding=\"urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST\">\
             <saml:Issuer>{}</saml:Issuer><samlp:NameIDPolicy AllowCreate=\"true\"/></samlp:AuthnRequest>",
            escape(self.id),
            instant(self.at),
            escape(self.destination),
            escape(self.answer_to),
            escape(self.issuer),
        )
    }
}

impl LogoutRequest<'_> {
    /// Returns the XML.
    #[must_use]
    pub fn to_xml(&self) -> String {
        let optional = |name: &str, value: Option<&str>| {
            value.map(|value| format!(" {name}=\"{}\"", escape(value))).unwrap_or_default()
        };
        let session = self
            .session
            .map(|session| format!("<samlp:SessionIndex>{}</samlp:SessionIndex>", escape(session)));
        format!(
            "<samlp:LogoutRequest xmlns:samlp=\"{PROTOCOL}\" xmlns:saml=\"{ASSERTION}\" ID=\"{}\" Version=\"2.0\" IssueInstant=\"{}\" \
             Destination=\"{}\"><saml:Issuer>{}</saml:Issuer><saml:NameID{}{}{}>{}</saml:NameID>{}</samlp:LogoutRequest>",
            escape(self.id),
            instant(self.at),
            escape(self.destination),
            escape(self.issuer),
            optional("Format", self.name_id.format.as_deref()),
            optional("NameQualifier", self.name_id.qualifier.as_deref()),
            optional("SPNameQualifier", self.name_id.sp_qualifier.as_deref()),
            escape(&self.name_id.value),
            session.unwrap_or_default(),
        )
    }
}

impl LogoutAnswer<'_> {
    /// Returns the XML.
    #[must_use]
    pub fn to_xml(&self) -> String {
        format!(
            "<samlp:LogoutResponse xmlns:samlp=\"{PROTOCOL}\" xmlns:saml=\"{ASSERTION}\" ID=\"{}\" InResponseTo=\"{}\" Version=\"2.0\" \
             IssueInstant=\"{}\" Destination=\"{}\"><saml:Issuer>{}</saml:Issuer><samlp:Status>\
             <samlp:StatusCode Value=\"urn:oasis:names:tc:SAML:2.0:status:Success\"/></samlp:Status></samlp:LogoutResponse>",
            escape(self.id),
            escape(self.request),
            instant(self.at),
            escape(self.destination),
            escape(self.issuer),
        )
    }
}

impl OwnMetadata<'_> {
    /// Returns the XML.
    #[must_use]
    pub fn to_xml(&self) -> String {
        let mut keys = String::new();
        for (purpose, key) in ["signing", "encryption"]
            .iter()
            .flat_map(|purpose| self.keys.iter().map(move |key| (purpose, key)))
        {
            let method = match *purpose {
                "encryption" => {
                    "<md:EncryptionMethod Algorithm=\"http://www.w3.org/2009/xmlenc11#aes256-gcm\"/>"
                }
                _ => "",
            };
            write!(
                keys,
                "<md:KeyDescriptor use=\"{purpose}\"><ds:KeyInfo><ds:X509Data><ds:X509Certificate>{}</ds:X509Certificate></ds:X509Data>\
                 </ds:KeyInfo>{method}</md:KeyDescriptor>",
                key.certificate()
            )
            .expect("a text takes everything");
        }
        let logout = escape(self.logout);
        format!(
            "<md:EntityDescriptor xmlns:md=\"urn:oasis:names:tc:SAML:2.0:metadata\" xmlns:ds=\"http://www.w3.org/2000/09/xmldsig#\" \
             entityID=\"{}\" cacheDuration=\"PT1H\"><md:SPSSODescriptor protocolSupportEnumeration=\"{PROTOCOL}\" \
             AuthnRequestsSigned=\"{}\" WantAssertionsSigned=\"true\">{keys}\
             <md:SingleLogoutService Binding=\"urn:oasis:names:tc:SAML:2.0:bindings:HTTP-Redirect\" Location=\"{logout}\"/>\
             <md:SingleLogoutService Binding=\"urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST\" Location=\"{logout}\"/>\
             <md:AssertionConsumerService Binding=\"urn:oasis:names:tc:SAML:2.0:bindings:HTTP-POST\" Location=\"{}\" index=\"0\" \
             isDefault=\"true\"/></md:SPSSODescriptor></md:EntityDescriptor>",
            escape(self.entity_id),
            !self.keys.is_empty(),
            escape(self.login),
        )
    }
}

/// Returns the address by which a browser takes a message, signed if there is a key. `kind` is `SAMLRequest` or `SAMLResponse`.
///
/// Source: SAML Bindings §3.4.4.
#[must_use]
pub fn redirect(
    address: &str,
    kind: &str,
    xml: &str,
    relay_state: Option<&str>,
    key: Option<&Credential>,
) -> String {
    let mut packed = DeflateEncoder::new(Vec::new(), Compression::default());
    packed.write_all(xml.as_bytes()).expect("memory takes everything");
    let packed = BASE64.encode(&packed.finish().expect("memory takes everything"));
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.append_pair(kind, &packed);
    if let Some(state) = relay_state {
        query.append_pair("RelayState", state);
    }
    if key.is_some() {
        query.append_pair("SigAlg", RSA_SHA256);
    }
    let mut query = query.finish();
    if let Some(key) = key {
        let signature = key.sign(&query);
        query = form_urlencoded::Serializer::new(query).append_pair("Signature", &signature).finish();
    }
    let join = if address.contains('?') { '&' } else { '?' };
    format!("{address}{join}{query}")
}

/// Returns a message of the Host's with an empty signature where one belongs, for the [`Worker`](crate::Worker) to fill in.
///
/// Source: SAML Core §5.4.
#[must_use]
pub fn unsigned(xml: &str, id: &str) -> String {
    const CANONICAL: &str = "http://www.w3.org/2001/10/xml-exc-c14n#";
    let signature = format!(
        "</saml:Issuer><ds:Signature xmlns:ds=\"http://www.w3.org/2000/09/xmldsig#\"><ds:SignedInfo>\
         <ds:CanonicalizationMethod Algorithm=\"{CANONICAL}\"/><ds:SignatureMethod Algorithm=\"{RSA_SHA256}\"/>\
         <ds:Reference URI=\"#{}\"><ds:Transforms><ds:Transform Algorithm=\"http://www.w3.org/2000/09/xmldsig#enveloped-signature\"/>\
         <ds:Transform Algorithm=\"{CANONICAL}\"/></ds:Transforms>\
         <ds:DigestMethod Algorithm=\"http://www.w3.org/2001/04/xmlenc#sha256\"/><ds:DigestValue/></ds:Reference></ds:SignedInfo>\
         <ds:SignatureValue/></ds:Signature>",
        escape(id)
    );
    // Texts are escaped, so that this is the tag itself.
    xml.replacen("</saml:Issuer>", &signature, 1)
}

fn instant(at: Timestamp) -> String {
    // Whole seconds: some providers read no fractions.
    Timestamp(at.0 - at.0.rem_euclid(1_000)).rfc3339().unwrap_or_default()
}

fn escape(text: &str) -> Cow<'_, str> {
    if !text.contains(['&', '<', '>', '"', '\'']) {
        return text.into();
    }
    let escaped = text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;");
    escaped.replace('"', "&quot;").replace('\'', "&#39;").into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn texts_stay_texts() {
        let evil = "\"><x a='&";
        let at = Timestamp(1_800_000_000_123);
        let request =
            LoginRequest { id: "_1", at, issuer: evil, destination: evil, answer_to: evil }.to_xml();
        assert!(
            !request.contains("<x") && request.contains("IssueInstant=\"2027-01-15T08:00:00Z\""),
            "{request}"
        );
        assert!(request.contains("<saml:Issuer>&quot;&gt;&lt;x a=&#39;&amp;</saml:Issuer>"));
    }

    #[test]
    fn an_address_with_a_query_keeps_it() {
        let address = redirect("https://idp.example/sso?tenant=1", "SAMLRequest", "<a/>", Some("s"), None);
        assert!(address.starts_with("https://idp.example/sso?tenant=1&SAMLRequest="), "{address}");
        assert!(address.ends_with("&RelayState=s"));
    }
}
