//! Fuzz targets for documents and streams (`make fuzz`).

use std::sync::{Arc, LazyLock};

use data_encoding::BASE64;
use serde_json::{Value, json};

use crate::{DataType, Detector, Error, Finding, Hints, Place, StreamScanner, splice};

static DETECTOR: LazyLock<Arc<Detector>> = LazyLock::new(|| {
    let types =
        r#"[{"name": "BADGE", "patterns": ["B-\\d+|é.*z"], "words": ["Blue Heron"], "fields": ["badge"]}]"#;
    Detector::with_types(types).expect("valid")
});

fn known() -> Vec<(Arc<DataType>, String)> {
    let person = DETECTOR.data_type("PERSON").expect("built in");
    ["Zoë Quill", "Quill. Zoë\nQuill"].map(|name| (Arc::clone(person), name.into())).into()
}

/// Returns the input with each finding replaced by its type's name.
pub(crate) fn masked(input: &[u8], findings: &[Finding]) -> String {
    let output = splice(input, findings, |finding| {
        assert!(!finding.span.is_empty(), "{finding:?}");
        Some(match finding.place {
            Place::Number => "0".into(),
            Place::Continuation => String::new(),
            Place::Text | Place::Name => format!("[{}]", finding.data_type.name),
        })
    });
    String::from_utf8(output).expect("findings don't split characters")
}

/// Scans the bytes as a document and as text, as a blob, and as a string of a document inside a string.
///
/// # Panics
/// If findings overlap, split a character or an escape, or leave invalid JSON when they are masked.
pub fn detect(bytes: &[u8]) {
    let known = known();
    let hints = Hints { schema: None, known: &known };
    let mask = |json: &[u8]| DETECTOR.scan(json, &hints).map(|findings| masked(json, &findings));
    let is_json = serde_json::from_slice::<Value>(bytes).is_ok();
    match mask(bytes) {
        Ok(masked) => assert!(!is_json || serde_json::from_str::<Value>(&masked).is_ok(), "{masked}"),
        Err(error) => assert!(!is_json || !matches!(error, Error::Malformed { .. })),
    }
    if let Ok(masked) =
        mask(json!({ "mimeType": "text/plain", "blob": BASE64.encode(bytes) }).to_string().as_bytes())
    {
        serde_json::from_str::<Value>(&masked).expect("the resource");
    }
    let Ok(text) = str::from_utf8(bytes) else { return };
    assert!(DETECTOR.aliases_in(text).iter().all(|(alias, column)| !alias.is_empty() && !column.is_empty()));
    assert!(DETECTOR.certain_credentials(text).iter().all(|data_type| data_type.is_secret()));
    for finding in crate::flattened(DETECTOR.scan_text(text, &hints).unwrap_or_default()) {
        let points: String = text.chars().take(finding.end).skip(finding.start).collect();
        assert_eq!(points, text[finding.span]);
    }
    if let Ok(masked) = mask(json!(json!({ "note": text }).to_string()).to_string().as_bytes()) {
        let inner: String = serde_json::from_str(&masked).expect("the outer document");
        serde_json::from_str::<Value>(&inner).expect("the inner document");
    }
}

/// Returns the masked text of a stream of these parts, and the values found.
pub(crate) fn streamed(parts: &[&str]) -> Result<(String, Vec<String>), Error> {
    let mut scanner = StreamScanner::new(Arc::clone(&DETECTOR), None, known());
    let mut chunks = Vec::new();
    for part in parts {
        chunks.extend(scanner.push(json!({ "delta": part }).to_string().into_bytes())?);
    }
    chunks.extend(scanner.finish()?);
    assert_eq!(chunks.len(), parts.len());
    let mut text = String::new();
    let mut values = Vec::new();
    for chunk in chunks {
        let masked: Value = serde_json::from_str(&masked(&chunk.json, &chunk.findings)).expect("still JSON");
        text.push_str(masked["delta"].as_str().expect("still a string"));
        values.extend(chunk.findings.into_iter().filter(|one| one.place == Place::Text).map(|one| one.value));
    }
    Ok((text, values))
}

/// Streams a text whole, and cut at the lengths that its first four bytes give.
///
/// # Panics
/// If the cuts change the masked text or the values found.
pub fn detect_stream(bytes: &[u8]) {
    let Some((lengths, text)) = bytes.split_first_chunk::<4>() else { return };
    let text = String::from_utf8_lossy(text);
    let mut rest = &*text;
    let mut parts = Vec::new();
    while !rest.is_empty() {
        let (part, after) =
            rest.split_at(rest.ceil_char_boundary(usize::from(lengths[parts.len() % 4] % 32) + 1));
        parts.push(part);
        rest = after;
    }
    assert_eq!(streamed(&parts), streamed(&[&text]));
}

#[cfg(test)]
mod tests {
    /// The committed inputs, and everything that ever broke.
    #[test]
    fn the_corpus_does_no_harm() {
        for (name, target) in
            [("detect", super::detect as fn(&[u8])), ("detect_stream", super::detect_stream)]
        {
            let corpus =
                std::fs::read_dir(format!("{}/tests/fuzz/corpus/{name}", env!("AESP_REPOSITORY"))).unwrap();
            let inputs: Vec<_> = corpus.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()).collect();
            assert!(!inputs.is_empty());
            inputs.iter().for_each(|input| target(input));
        }
    }
}
