//! Reads the labelled queries, and asks a server for vectors.

use std::{
    collections::BTreeMap,
    io::Write as _,
    path::Path,
    process::{Command, Stdio},
};

use aesp_tool_search::{Text, Vector};
use serde_json::{Value, json};

use crate::Result;

pub(crate) struct Data {
    pub(crate) tools: Vec<Text>,
    pub(crate) queries: Vec<Query>,
}

pub(crate) struct Query {
    pub(crate) text: String,
    /// The number of the tool that serves it.
    pub(crate) tool: usize,
}

impl Data {
    pub(crate) fn read(folder: &Path) -> Result<Self> {
        let described: BTreeMap<String, String> =
            serde_json::from_slice(&std::fs::read(folder.join("tools.json"))?)?;
        let tools =
            described.into_iter().map(|(name, description)| Text { name, description, ..Text::default() });
        let tools: Vec<Text> = tools.collect();
        let mut queries = Vec::new();
        for record in csv::Reader::from_path(folder.join("queries.csv"))?.deserialize() {
            let (text, name): (String, String) = record?;
            let tool = tools.binary_search_by(|tool| tool.name.cmp(&name));
            queries.push(Query { text, tool: tool.map_err(|_| format!("tools.json has no tool {name}"))? });
        }
        if queries.is_empty() {
            return Err("queries.csv has no queries".into());
        }
        Ok(Self { tools, queries })
    }
}

/// Asks an OpenAI-compatible endpoint. It uses curl, so that the benchmark builds in seconds.
pub(crate) fn embed(url: &str, model: &str, texts: &[String]) -> Result<Vec<Vector>> {
    let mut vectors = Vec::new();
    for batch in texts.chunks(32) {
        let mut curl = Command::new("curl");
        curl.args(["--silent", "--show-error", "--fail", "--header", "Content-Type: application/json"]);
        curl.args(["--data-binary", "@-", "--url", url]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut curl = curl.spawn()?;
        let request = json!({ "model": model, "input": batch }).to_string();
        curl.stdin.take().ok_or("curl has no input")?.write_all(request.as_bytes())?;
        let answer: Value = serde_json::from_slice(&curl.wait_with_output()?.stdout).unwrap_or_default();
        for number in 0..batch.len() {
            let values: Option<Vec<f32>> =
                serde_json::from_value(answer["data"][number]["embedding"].clone())?;
            vectors.push(values.and_then(|values| Vector::new(&values)).ok_or("the server gave no vector")?);
        }
    }
    Ok(vectors)
}
