//! Fuzz targets for requests from unregistered OAuth clients (`make fuzz`).

use aesp_proto::Timestamp;
use url::Url;

use crate::{Parameters, Registration, RegistrationRequest, document_address};

/// Reads the bytes as parameters, as a metadata document and its address, and as a registration whose addresses must then be safe.
///
/// # Panics
/// If a code could be sent over a network in the clear, or to a script.
pub fn oauth(bytes: &[u8]) {
    let Ok(text) = str::from_utf8(bytes) else { return };
    drop(Parameters::read(text));
    drop(Registration::from_document("https://app.example/client.json", bytes));
    assert!(document_address(text).ok().is_none_or(|address| address.scheme() == "https"), "{text}");
    let request = RegistrationRequest { redirect_uris: vec![text.to_owned()], client_name: text.to_owned() };
    let Ok(client) = Registration::new(request, Timestamp(0)) else { return };
    assert!(client.takes(text), "an address that was registered is taken: {text}");
    let address = Url::parse(text).expect("an address");
    assert!(!["javascript", "data", "vbscript", "file"].contains(&address.scheme()), "{text}");
    let host = address.host_str().unwrap_or_default();
    let here = host == "localhost" || host == "[::1]" || host.starts_with("127.");
    assert!(address.scheme() != "http" || here, "{text}");
}

#[cfg(test)]
mod tests {
    /// The committed inputs, and everything that ever broke.
    #[test]
    fn the_corpus_does_no_harm() {
        let corpus = std::fs::read_dir(concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/oauth")).unwrap();
        let inputs: Vec<_> = corpus.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
        assert!(!inputs.is_empty());
        inputs.iter().for_each(|input| super::oauth(input));
    }
}
