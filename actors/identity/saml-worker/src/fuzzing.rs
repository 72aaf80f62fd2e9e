//! Fuzz targets for SAML messages.

use aesp_saml_protocol::{Algorithm, Answer, Message, Question, Trust};
use data_encoding::BASE64;

use crate::{answer, response, xml};

/// Of a key that has signed no message.
const CERTIFICATE: &[u8] = include_bytes!("../../pki/src/fuzzing/certificate.der");

/// Reads bytes as every kind of message: nobody is logged in or out by them.
pub fn message(bytes: &[u8]) {
    let trust = || Trust {
        certificates: vec![BASE64.encode(CERTIFICATE)],
        algorithms: vec![Algorithm::Rs256, Algorithm::Es256],
    };
    let form = BASE64.encode(bytes);
    let text = String::from_utf8_lossy(bytes).into_owned();
    for question in [
        Question::Response { message: form.clone(), trust: trust(), keys: Vec::new() },
        Question::Logout { message: Message::Form(form), trust: trust() },
        Question::Logout { message: Message::Query(text.clone()), trust: trust() },
    ] {
        let answered = answer(question);
        assert!(matches!(answered, Answer::Refused(_) | Answer::Declined { .. }), "{answered:?}");
    }
    // No fuzzer finds a signature, so what is read behind one is given the bytes directly.
    if let Ok(root) = xml::plain(&text).and_then(xml::read) {
        root.children.iter().for_each(|child| drop(response::assertion(child)));
    }
    drop(answer(Question::Metadata { xml: text, entity_id: "urn:idp".into() }));
}

#[cfg(test)]
mod tests {
    use std::fs;

    #[test]
    fn the_corpus_holds() {
        for file in fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/saml_xml")).unwrap() {
            super::message(&fs::read(file.unwrap().path()).unwrap());
        }
    }
}
