//! Responses that no provider would send, signed with a provider's key by `xmlsec1`.

use std::{path::PathBuf, process::Stdio};

use aesp_proto::{Clock, SystemClock};
use data_encoding::BASE64;
use time::{OffsetDateTime, format_description::well_known::Rfc3339};
use tokio::{io::AsyncWriteExt, process::Command};

use crate::{
    saml::AUDIENCE,
    saml_idp::{Form, SamlIdp},
};

const SHA256: &str = "http://www.w3.org/2001/04/xmldsig-more#rsa-sha256";
const SHA1: &str = "http://www.w3.org/2000/09/xmldsig#rsa-sha1";
const CANONICAL: &str = "http://www.w3.org/2001/10/xml-exc-c14n#";

pub(crate) struct Forged {
    key: PathBuf,
    request: String,
    place: String,
    now: i64,
}

/// What a response says. Times are seconds from now.
#[derive(Clone)]
pub(crate) struct Says {
    issuer: String,
    audience: String,
    recipient: String,
    destination: String,
    request: String,
    issued: i64,
    from: i64,
    until: i64,
    name: String,
    method: &'static str,
}

impl Forged {
    /// Reads in a real response which request is to be answered.
    pub(crate) fn new(folder: &std::path::Path, real: &Form, place: &str) -> Self {
        let xml = String::from_utf8(BASE64.decode(real.response.as_bytes()).unwrap()).unwrap();
        let request = xml.split("InResponseTo=\"").nth(1).unwrap().split('"').next().unwrap().to_owned();
        Self {
            key: folder.join("idp.key"),
            request,
            place: place.to_owned(),
            now: SystemClock.now().0 / 1_000,
        }
    }

    pub(crate) fn good(&self) -> Says {
        Says {
            issuer: SamlIdp::ISSUER.into(),
            audience: AUDIENCE.into(),
            recipient: self.place.clone(),
            destination: self.place.clone(),
            request: self.request.clone(),
            issued: 0,
            from: -1,
            until: 120,
            name: "id-of-eve".into(),
            method: SHA256,
        }
    }

    fn at(&self, seconds: i64) -> String {
        OffsetDateTime::from_unix_timestamp(self.now + seconds).unwrap().format(&Rfc3339).unwrap()
    }

    /// Returns an assertion; with a place for a signature if `method` is named.
    fn assertion(&self, says: &Says, id: &str, method: Option<&str>) -> String {
        let signature = method.map(|method| template(id, method, "")).unwrap_or_default();
        format!(
            "<saml:Assertion xmlns:saml=\"urn:oasis:names:tc:SAML:2.0:assertion\" ID=\"{id}\" Version=\"2.0\" IssueInstant=\"{}\">\
             <saml:Issuer>{}</saml:Issuer>{signature}<saml:Subject><saml:NameID>{}</saml:NameID>\
             <saml:SubjectConfirmation Method=\"urn:oasis:names:tc:SAML:2.0:cm:bearer\"><saml:SubjectConfirmationData NotOnOrAfter=\"{}\" \
             Recipient=\"{}\" InResponseTo=\"{}\"/></saml:SubjectConfirmation></saml:Subject><saml:Conditions NotBefore=\"{}\" \
             NotOnOrAfter=\"{}\"><saml:AudienceRestriction><saml:Audience>{}</saml:Audience></saml:AudienceRestriction></saml:Conditions>\
             <saml:AuthnStatement AuthnInstant=\"{}\"/></saml:Assertion>",
            self.at(says.issued),
            says.issuer,
            says.name,
            self.at(says.until),
            says.recipient,
            says.request,
            self.at(says.from),
            self.at(says.until),
            says.audience,
            self.at(says.issued),
        )
    }

    fn response(&self, says: &Says, content: &str) -> String {
        format!(
            "<samlp:Response xmlns:samlp=\"urn:oasis:names:tc:SAML:2.0:protocol\" ID=\"_r\" Version=\"2.0\" IssueInstant=\"{}\" \
             Destination=\"{}\"><samlp:Status><samlp:StatusCode Value=\"urn:oasis:names:tc:SAML:2.0:status:Success\"/></samlp:Status>{content}\
             </samlp:Response>",
            self.at(says.issued),
            says.destination,
        )
    }

    /// Signs the first signature's template of a document.
    async fn sign(&self, xml: &str, key: &std::path::Path) -> String {
        let mut command = Command::new("xmlsec1");
        command.args([
            "--sign",
            "--id-attr:ID",
            "urn:oasis:names:tc:SAML:2.0:assertion:Assertion",
            "--id-attr:ID",
            "urn:oasis:names:tc:SAML:2.0:protocol:Response",
            "--privkey-pem",
        ]);
        command.arg(key).arg("-").stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::piped());
        let mut child = command.spawn().unwrap();
        child.stdin.take().unwrap().write_all(xml.as_bytes()).await.unwrap();
        let output = child.wait_with_output().await.unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        let signed = String::from_utf8(output.stdout).unwrap();
        signed.split_once("?>").map_or(signed.as_str(), |(_, rest)| rest).trim().to_owned()
    }

    async fn signed_xml(&self, says: &Says) -> String {
        self.sign(&self.response(says, &self.assertion(says, "_a", Some(says.method))), &self.key).await
    }

    pub(crate) async fn signed(&self, says: &Says) -> String {
        encode(&self.signed_xml(says).await)
    }

    /// Returns responses with a good signature that SAML's profiles forbid.
    async fn against_the_profiles(&self) -> Vec<(&'static str, &'static str, String)> {
        let good = self.good();
        let xml = self.response(&good, &self.assertion(&good, "_a", Some(SHA256)));
        let transform = |algorithm: &str| format!("<ds:Transform Algorithm=\"{algorithm}\"/>");
        let exclusive = transform(CANONICAL);
        let inclusive = transform("http://www.w3.org/TR/2001/REC-xml-c14n-20010315");
        let not_before = format!("NotBefore=\"{}\" Recipient=", self.at(-1));
        let persistent = "<saml:Issuer Format=\"urn:oasis:names:tc:SAML:2.0:nameid-format:persistent\">";
        let mut all = Vec::new();
        for (what, why, from, to) in [
            ("of no login", "profile", "saml:AuthnStatement", "saml:Statement"),
            ("a bearer's NotBefore", "profile", "Recipient=", &not_before),
            ("an issuer that is no entity", "profile", "<saml:Issuer>", persistent),
            ("transformed inclusively", "algorithm", &exclusive, &inclusive),
            ("transformed twice", "algorithm", &exclusive, &exclusive.repeat(2)),
        ] {
            all.push((what, why, encode(&self.sign(&xml.replace(from, to), &self.key).await)));
        }
        let unsigned = self.assertion(&good, "_a", None);
        let issuer =
            format!("<Issuer xmlns=\"urn:oasis:names:tc:SAML:2.0:assertion\">{}</Issuer>", good.issuer);
        for (what, issuer, destination) in [
            ("signed without its issuer", "", "Destination"),
            ("signed without its destination", issuer.as_str(), "Consent"),
        ] {
            let head = format!("{issuer}{}<samlp:Status>", template("_r", SHA256, ""));
            let xml = self
                .response(&good, &unsigned)
                .replace("<samlp:Status>", &head)
                .replace("Destination", destination);
            all.push((what, "profile", encode(&self.sign(&xml, &self.key).await)));
        }
        all
    }

    /// Returns correctly signed responses that each make one wrong statement, in the form of [`Self::hostile`].
    async fn with_wrong_statements(&self) -> Vec<(&'static str, &'static str, String)> {
        type Spoil = fn(&mut Says);
        let said: [(&str, &str, Spoil); 11] = [
            ("of another issuer", "issuer", |says| says.issuer = "urn:evil".into()),
            ("for another audience", "audience", |says| says.audience = "urn:other".into()),
            ("for another recipient", "recipient", |says| {
                says.recipient = "https://evil.example/saml".into()
            }),
            ("sent elsewhere", "destination", |says| says.destination = "https://evil.example/saml".into()),
            ("to another login", "request", |says| says.request = "_other".into()),
            ("expired", "expired", |says| says.until = -61),
            ("said long ago", "expired", |says| says.issued = -700),
            ("not valid yet", "not_yet_valid", |says| says.from = 90),
            ("said in the future", "not_yet_valid", |says| says.issued = 90),
            ("signed with SHA-1", "algorithm", |says| says.method = SHA1),
            ("a comment in the name", "markup", |says| says.name = "id-of-ann<!-- -->.evil".into()),
        ];
        let mut all = Vec::new();
        for (what, why, spoil) in said {
            let mut says = self.good();
            spoil(&mut says);
            all.push((what, why, self.signed(&says).await));
        }
        all
    }

    /// Returns what each is, why it must be refused, and the response in base64.
    pub(crate) async fn hostile(&self) -> Vec<(&'static str, &'static str, String)> {
        let mut all = self.with_wrong_statements().await;
        all.extend(self.against_the_profiles().await);
        let good = self.good();
        let victim = Says { name: "id-of-root".into(), ..good.clone() };
        let signed = self.signed_xml(&good).await;
        let forged = self.assertion(&victim, "_f", None);
        let assertion = signed.split_once("</samlp:Status>").unwrap().1.trim_end_matches("</samlp:Response>");
        let signature =
            &assertion[assertion.find("<ds:Signature").unwrap()..assertion.find("<saml:Subject>").unwrap()];
        let doctype = |rest: &str| format!("<!DOCTYPE r [{rest}]>{}", signed.replace("id-of-eve", "&e;"));
        let bomb = "<!ENTITY a \"aaaaaaaaaa\"><!ENTITY b \"&a;&a;&a;&a;&a;&a;\"><!ENTITY e \"&b;&b;&b;&b;&b;&b;&b;\">";
        let moved = signature
            .replace("</ds:Signature>", &format!("<ds:Object>{assertion}</ds:Object></ds:Signature>"));
        let wrapping = forged.replace("</saml:Issuer>", &format!("</saml:Issuer>{moved}"));
        let borrowed = forged.replace("</saml:Issuer>", &format!("</saml:Issuer>{signature}"));
        let untrusted_key = self.key.with_file_name("untrusted.key");
        let generated =
            rcgen::KeyPair::generate_rsa_for(&rcgen::PKCS_RSA_SHA256, rcgen::RsaKeySize::_2048).unwrap();
        std::fs::write(&untrusted_key, generated.serialize_pem()).unwrap();
        let program = "<ds:Transform Algorithm=\"http://www.w3.org/TR/1999/REC-xslt-19991116\"/>";
        let by_program =
            forged.replace("</saml:Issuer>", &format!("</saml:Issuer>{}", template("_f", SHA256, program)));
        let documents = [
            ("not signed", "unsigned", self.response(&good, &forged)),
            ("changed after it was signed", "signature", signed.replace("id-of-eve", "id-of-ann")),
            ("of an untrusted key", "signature", {
                let xml = self.response(&good, &self.assertion(&good, "_a", Some(SHA256)));
                self.sign(&xml, &untrusted_key).await
            }),
            (
                "a second assertion before",
                "several",
                signed.replace("</samlp:Status>", &format!("</samlp:Status>{forged}")),
            ),
            (
                "a second assertion after",
                "several",
                signed.replace("</samlp:Response>", &format!("{forged}</samlp:Response>")),
            ),
            ("the signed one in the signature of another", "several", self.response(&good, &wrapping)),
            ("the signed one in an extension", "several", {
                let hidden = format!("<samlp:Extensions>{assertion}</samlp:Extensions>{borrowed}");
                self.response(&good, &hidden)
            }),
            ("the signature of another", "malformed", self.response(&good, &borrowed)),
            ("transformed by a program", "algorithm", self.response(&good, &by_program)),
            ("a file in an entity", "markup", doctype("<!ENTITY e SYSTEM \"file:///etc/passwd\">")),
            ("a bomb of entities", "markup", doctype(bomb)),
            (
                "in another encoding",
                "malformed",
                format!("<?xml version=\"1.0\" encoding=\"UTF-7\"?>{}", signed.replace('<', "+ADw-")),
            ),
            ("no XML", "malformed", "SAML".into()),
            ("nested without end", "malformed", "<a>".repeat(50_000)),
            ("half of it", "malformed", signed[..signed.len() / 2].to_owned()),
        ];
        all.extend(documents.into_iter().map(|(what, why, xml)| (what, why, encode(&xml))));
        all.push(("no base64", "malformed", "<samlp:Response/>".into()));
        all
    }
}

fn encode(xml: &str) -> String {
    BASE64.encode(xml.as_bytes())
}

/// Returns what `xmlsec1` fills in.
fn template(id: &str, method: &str, transform: &str) -> String {
    let digest = if method == SHA1 {
        "http://www.w3.org/2000/09/xmldsig#sha1"
    } else {
        "http://www.w3.org/2001/04/xmlenc#sha256"
    };
    format!(
        "<ds:Signature xmlns:ds=\"http://www.w3.org/2000/09/xmldsig#\"><ds:SignedInfo><ds:CanonicalizationMethod Algorithm=\"{CANONICAL}\"/>\
         <ds:SignatureMethod Algorithm=\"{method}\"/><ds:Reference URI=\"#{id}\"><ds:Transforms>\
         <ds:Transform Algorithm=\"http://www.w3.org/2000/09/xmldsig#enveloped-signature\"/>{transform}\
         <ds:Transform Algorithm=\"{CANONICAL}\"/></ds:Transforms><ds:DigestMethod Algorithm=\"{digest}\"/><ds:DigestValue></ds:DigestValue>\
         </ds:Reference></ds:SignedInfo><ds:SignatureValue></ds:SignatureValue></ds:Signature>"
    )
}
