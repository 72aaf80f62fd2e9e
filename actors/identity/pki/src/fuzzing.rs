//! Fuzz targets for certificate requests, revocation lists and OCSP responses (`make fuzz`).

use aesp_proto::Timestamp;
use x509_parser::prelude::{FromDer, X509Certificate};

use crate::{
    Certificate, List, Request,
    ocsp::{Question, Said, Word},
};

const NOW: Timestamp = Timestamp(1_800_000_000_000);
/// An authority whose key nobody has any more, and a certificate that it made.
const AUTHORITY: &[u8] = include_bytes!("fuzzing/authority.der");
const CERTIFICATE: &[u8] = include_bytes!("fuzzing/certificate.der");

/// Reads the bytes as everything that comes from others.
///
/// # Panics
/// If a list or a responder's word is accepted that the authority did not sign: it has signed one of each.
pub fn certificates(bytes: &[u8]) {
    if let Some(read) = Certificate::read(bytes) {
        assert!(!read.key_pin().is_empty());
    }
    if let Ok(request) = Request::read(bytes) {
        assert_eq!(request.der(), bytes);
    }
    if let Some(list) = list(bytes) {
        assert_eq!(list.revoked, 1);
    }
    if let Some(said) = word(bytes) {
        assert_eq!(said.word, Word::Good);
    }
}

fn list(bytes: &[u8]) -> Option<List> {
    List::accept(bytes, &[AUTHORITY], None, NOW).ok()
}

fn word(bytes: &[u8]) -> Option<Said> {
    let (_, certificate) = X509Certificate::from_der(CERTIFICATE).expect("a certificate");
    Question::about(&certificate, AUTHORITY).expect("it names a responder").read(bytes, NOW).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn corpus(name: &str) -> Vec<u8> {
        std::fs::read(format!("{}/tests/fuzz/corpus/certificates/{name}", env!("AESP_REPOSITORY"))).unwrap()
    }

    /// The committed inputs, and everything that ever broke.
    #[test]
    fn the_corpus_does_no_harm() {
        let all =
            std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/certificates")).unwrap();
        all.for_each(|entry| certificates(&std::fs::read(entry.unwrap().path()).unwrap()));
    }

    #[test]
    fn what_others_made_is_understood_and_says_nothing_else_with_a_wrong_bit() {
        assert!(Certificate::read(&corpus("certificate")).is_some());
        assert!(Request::read(&corpus("request")).unwrap().nameless().is_ok());
        let published = corpus("list");
        let answered = corpus("word");
        let listed = list(&published).unwrap();
        let said = word(&answered).unwrap();
        for at in 0..published.len().max(answered.len()) {
            let spoilt = |bytes: &[u8]| {
                let mut bytes = bytes.to_vec();
                *bytes.get_mut(at)? ^= 1;
                Some(bytes)
            };
            let accepted = spoilt(&published).and_then(|bytes| list(&bytes));
            assert!(accepted.is_none_or(|read| read == listed), "byte {at} of the list");
            let accepted = spoilt(&answered).and_then(|bytes| word(&bytes));
            assert!(accepted.is_none_or(|read| read == said), "byte {at} of the answer");
        }
    }
}
