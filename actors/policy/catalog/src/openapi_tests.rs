//! Every tool that is drafted from an OpenAPI document must become a contract.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use aesp_openapi::{Document, Operation, Selection};
use serde_json::{Value, json};

use crate::import_mcp;

/// Returns the tools of a document, none of whose operations may be lost.
fn import(name: &str, bytes: &[u8]) -> Vec<Value> {
    let draft = Document::parse(bytes).and_then(|document| document.draft(&Selection::default()));
    let draft = draft.unwrap_or_else(|error| panic!("{name}: {error}"));
    assert!(draft.skipped.is_empty(), "{name}: {:?}", draft.skipped);
    let tools: Vec<_> = draft.operations.iter().map(Operation::tool).collect();
    for part in tools.chunks(200) {
        let import = import_mcp(&serde_json::to_vec(part).unwrap(), "1.0.0", "").unwrap();
        assert!(import.refused.is_empty(), "{name}: {:?}", import.refused);
        assert_eq!(import.drafts.len(), part.len(), "{name}");
    }
    tools
}

fn import_file(path: &Path) -> Vec<Value> {
    import(&path.to_string_lossy(), &fs::read(path).unwrap())
}

fn files_in(folder: &Path) -> Vec<PathBuf> {
    let paths = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    paths.flat_map(|path| if path.is_dir() { files_in(&path) } else { vec![path] }).collect()
}

/// Returns a folder of `scripts/install-peers`.
fn installed(name: &str) -> Option<PathBuf> {
    let home = env::var_os("HOME").map(|home| Path::new(&home).join(".cache/aesp"));
    let folder = env::var_os("AESP_PEERS_DIR").map(PathBuf::from).or(home)?.join(name);
    folder.is_dir().then_some(folder)
}

#[test]
fn careless_and_cyclic_schemas_are_accepted() {
    let corpus = Path::new(env!("AESP_REPOSITORY")).join("tests/fuzz/corpus/openapi");
    for name in ["openapi", "swagger"] {
        assert_eq!(import_file(&corpus.join(name)).len(), 2);
    }
    let patterns = [r"^\p{InBasicLatin}+$", "^.{1,65535}$", "(", r"^(?!-)[\w-.]{1,63}$"];
    let schema = json!({
        "type": "int",
        "required": true,
        "minLength": "-1",
        "maximum": u64::MAX,
        "multipleOf": 0,
        "enum": [],
        "allOf": [],
        "anyOf": patterns.map(|pattern| json!({ "pattern": pattern })),
        "patternProperties": {"*": {}},
        "properties": {"a": null, "b": {"$schema": "unknown", "items": [1]}},
    });
    let body = json!({"content": {"application/json": {"schema": schema}}});
    let document = json!({"openapi": "3.0.0", "paths": {"/": {"post": {"requestBody": body}}}});
    assert_eq!(import("careless", document.to_string().as_bytes()).len(), 1);
}

#[test]
fn every_example_of_readme_imports() {
    let Some(folder) = installed("oas-examples") else {
        return aesp_counterpart::skip("the OpenAPI examples are not installed: run scripts/install-peers");
    };
    let mut files: Vec<_> =
        ["2.0", "3.0", "3.1"].iter().flat_map(|version| files_in(&folder.join(version))).collect();
    files.retain(|file| file.extension().is_some_and(|extension| extension == "json" || extension == "yaml"));
    assert_eq!(files.len(), 129);
    assert_eq!(files.iter().map(|file| import_file(file).len()).sum::<usize>(), 1_337);
}

#[test]
#[ignore = "needs the document that make test-slow installs"]
fn githubs_document_imports() {
    let folder = installed("github-openapi").expect("run scripts/install-peers slow");
    let tools = import_file(&folder.join("generated/api.github.com.json"));
    assert_eq!(tools.len(), 1_234);
    let bytes = serde_json::to_vec(&tools).unwrap().len();
    assert!(bytes < 2_100_000, "{bytes}");
}
