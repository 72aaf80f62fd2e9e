//! What the fuzz target `postgres_url` and the property tests assert of any text.

use crate::PostgresUrl;

/// Reads a URL.
///
/// # Panics
/// If what is written of it has a password, or reads as other settings.
pub fn url(text: &str) {
    let Ok(url) = text.parse::<PostgresUrl>() else { return };
    let written = url.to_string();
    let again: PostgresUrl = written.parse().expect("what was written can be read");
    assert!(again.password().is_none(), "{written} has a password");
    assert!(written.bytes().all(|byte| byte.is_ascii_graphic()), "{written:?} is not encoded");
    assert_eq!(again.hosts, url.hosts);
    assert_eq!(again.tls, url.tls);
    assert_eq!(again.driver, url.driver);
    assert_eq!(again.to_string(), written);
    let whole: PostgresUrl = url.to_secret_text().expose().parse().expect("what was written can be read");
    assert_eq!(whole.password(), url.password());
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn the_corpus_is_read() {
        let folder = format!("{}/tests/fuzz/corpus/postgres_url", env!("AESP_REPOSITORY"));
        let files: Vec<_> = fs::read_dir(folder).unwrap().collect();
        assert!(!files.is_empty());
        for file in files {
            url(&fs::read_to_string(file.unwrap().path()).unwrap());
        }
    }
}
