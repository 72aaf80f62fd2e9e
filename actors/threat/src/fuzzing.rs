//! An entry point for `make fuzz`, which feeds it arbitrary bytes as results and arguments.

use aesp_catalog::Exposure;
use aesp_proto::Timestamp;
use serde_json::{Value, json};

use crate::{Arguments, Output, Sensitive, Settings, Source, State, Tool, check, observe};

/// Reads the bytes as the results of several kinds of tool, and as the arguments of a later call.
///
/// # Panics
/// If a reader does, or if a call is flagged although nothing was read.
pub fn provenance(bytes: &[u8]) {
    let text = String::from_utf8_lossy(bytes);
    let exposure =
        Exposure { untrusted: true, acts: true, changes: true, declares_change: false, destructive: true };
    let source = Source { tool: "read".into(), invocation: String::new(), event: None };
    let now = Timestamp(0);
    let mut state = State::new([0; 32]);
    let block = json!({ "content": [{ "type": "text", "text": text }] }).to_string();
    for (name, arguments) in [
        ("read_mail", json!({})),
        ("search_mail", json!({})),
        ("fetch", json!({ "url": "https://site.example/a/b" })),
        ("list_folder", json!({ "path": "/srv" })),
        ("run", json!({ "command": "ls -l src" })),
        ("run", json!({ "command": "grep -rn a src" })),
    ] {
        let arguments = Arguments::read(Tool::new(name, exposure), &arguments);
        let outputs = [Output::read(bytes, &arguments), Output::read(block.as_bytes(), &arguments)];
        let observation = observe(&state.at(now), &arguments, &outputs, Some(&source));
        state.learn(observation, now);
    }
    let fields = json!({ "to": text, "url": text, "path": text, "repo": text, "text": text, "raw": text, "command": text });
    for arguments in [serde_json::from_slice(bytes).unwrap_or(Value::Null), fields] {
        let arguments = Arguments::read(Tool::new("send", exposure), &arguments);
        let flags =
            |state: &State| check(&state.at(now), &arguments, &Sensitive::default(), &Settings::default());
        assert_eq!(flags(&State::new([0; 32])), []);
        flags(&state);
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    /// The committed inputs, and everything that ever broke.
    #[test]
    fn the_corpus_does_no_harm() {
        let folder = concat!(env!("AESP_REPOSITORY"), "/tests/fuzz/corpus/threat_provenance");
        let corpus = std::fs::read_dir(folder).unwrap();
        let inputs = Vec::from_iter(corpus.map(|entry| std::fs::read(entry.unwrap().path()).unwrap()));
        assert!(!inputs.is_empty());
        inputs.iter().for_each(|input| super::provenance(input));
    }

    proptest! {
        #[test]
        fn no_mix_of_signs_does_harm(text in r#"(https://|a\.example|From: |Subject: |\.\.|\]\(|%c3|\\u00|":|DATA|[é語İa1 \n/\\.:@#?&=<>{},"~_+-]){0,24}"#) {
            super::provenance(text.as_bytes());
        }
    }
}
