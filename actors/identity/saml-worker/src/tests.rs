//! What is refused before any key matters. That signatures, of real providers and of hostile ones, are distinguished, the tests of
//! `aesp-federation` show, through the program itself.

use aesp_saml_protocol::{Algorithm, Answer, Message, Question, Refusal, Trust};
use data_encoding::BASE64;

use crate::{answer, xml};

const METADATA: &str = "urn:oasis:names:tc:SAML:2.0:metadata";

fn trust() -> Trust {
    Trust { certificates: vec![], algorithms: vec![Algorithm::Rs256] }
}

#[test]
fn two_readers_understand_a_plain_message_in_one_way() {
    for (text, expected) in [
        ("<a/>", Ok("<a/>")),
        ("\u{feff} <?xml version=\"1.0\"?><a/>", Ok("<a/>")),
        ("<!DOCTYPE a><a/>", Err(Refusal::Markup)),
        ("<a><!-- --></a>", Err(Refusal::Markup)),
        ("<a><![CDATA[x]]></a>", Err(Refusal::Markup)),
        ("<a/><?b c?>", Err(Refusal::Markup)),
        ("<?xml version=\"1.0\"", Err(Refusal::Malformed)),
    ] {
        assert_eq!(xml::plain(text), expected, "{text}");
    }
    let with = |count: usize| {
        let attributes: Vec<_> = (0..count).map(|n| format!("a{n}=''")).collect();
        format!("<b {}/>", attributes.join(" "))
    };
    assert!(xml::plain(&with(20).repeat(1_000)).is_ok());
    assert!(xml::plain(&format!("<b>{}</b>", "CN=a;".repeat(1_000))).is_ok());
    for slow in [with(1_000), with(1_000).replace("/>", "").replacen("''", "'>'", 1)] {
        assert_eq!(xml::plain(&slow), Err(Refusal::Malformed));
    }
    assert!(xml::commented("<a><!-- --></a>").is_ok() && xml::commented("<!DOCTYPE a><a/>").is_err());
    for text in ["", "a", "<a>", "<a></b>", "<a b='1' b='2'/>", "<a>&b;</a>", "<a/><a/>", &"<a>".repeat(300)]
    {
        assert!(matches!(xml::read(text), Err(Refusal::Malformed)), "{text}");
    }
}

#[test]
fn a_provider_without_a_key_is_none() {
    let ask = |role: &str| {
        let xml =
            format!("<EntityDescriptor xmlns=\"{METADATA}\" entityID=\"urn:idp\">{role}</EntityDescriptor>");
        answer(Question::Metadata { xml, entity_id: "urn:idp".into() })
    };
    let role = "<IDPSSODescriptor protocolSupportEnumeration=\"urn:oasis:names:tc:SAML:2.0:protocol\"/>";
    assert_eq!(ask(role), Answer::Refused(Refusal::Unsigned));
    assert_eq!(ask(""), Answer::Refused(Refusal::Malformed));
}

#[test]
fn without_a_signature_nothing_is_accepted() {
    let logout =
        "<p:LogoutRequest xmlns:p=\"urn:oasis:names:tc:SAML:2.0:protocol\" ID=\"a\" Version=\"2.0\"/>";
    for message in [Message::Form(BASE64.encode(logout.as_bytes())), Message::Query("SAMLRequest=x".into())] {
        assert_eq!(answer(Question::Logout { message, trust: trust() }), Answer::Refused(Refusal::Unsigned));
    }
    let twice = Message::Query("SAMLRequest=x&SAMLRequest=y&SigAlg=z&Signature=s".into());
    assert_eq!(
        answer(Question::Logout { message: twice, trust: trust() }),
        Answer::Refused(Refusal::Malformed)
    );
    let message = BASE64.encode(b"<a/>");
    let question = Question::Response { message, trust: trust(), keys: vec![] };
    assert_eq!(answer(question), Answer::Refused(Refusal::Malformed));
}
