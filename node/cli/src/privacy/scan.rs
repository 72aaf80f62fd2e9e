//! The detector on the command line.

use std::{
    io::{self, BufRead, BufWriter, Write},
    path::PathBuf,
    sync::Arc,
};

use aesp_privacy::{Finding, Hints, NameModel, Rules, TOKEN, texts};
use clap::Args;
use serde_json::{Value, json};

use super::read_rules;
use crate::{context::Context, failure::Failure, file};

#[derive(Args, Debug)]
pub(crate) struct Types {
    /// Rules with types of your own, as for aesp privacy enable.
    #[arg(long, short)]
    file: Option<PathBuf>,
}

#[derive(Args, Debug)]
pub(crate) struct Scan {
    #[command(flatten)]
    types: Types,
    /// The address of a model that finds names in free text, such as http://127.0.0.1:5002.
    #[arg(long, value_name = "URL")]
    names: Option<String>,
    /// Also apply the entries of the file's allow-list that are limited to this tool.
    #[arg(long, value_name = "NAME", requires = "file")]
    tool: Option<String>,
}

impl Types {
    fn rules(&self) -> Result<Arc<Rules>, Failure> {
        let written = self.file.as_deref().map(read_rules).transpose()?.unwrap_or_else(|| json!({}));
        Rules::read(&written.to_string()).map_err(|why| Failure::usage(why, "correct the file"))
    }

    pub(crate) fn run(self, ctx: &Context) -> Result<(), Failure> {
        let rules = self.rules()?;
        let types = rules.detector().types().filter(|data| data.name != TOKEN).map(|data| {
            json!({ "type": data.name, "labels": data.labels, "classification": data.classification, "description": data.description })
        });
        ctx.console.listing(
            &json!({ "types": Value::from_iter(types) }),
            "types",
            &["type", "labels", "classification", "description"],
        )
    }
}

impl Scan {
    /// A line that can't be scanned gets `error` instead of `findings`, and the command fails at the end.
    pub(crate) async fn run(self) -> Result<(), Failure> {
        let rules = self.types.rules()?;
        let detector = rules.detector();
        let allowed = rules.allow_list(self.tool.as_deref().unwrap_or_default());
        let remedy = "give --names an https address, or http on this machine";
        if self.names.as_deref().is_some_and(|address| aesp_outbound::url(address).is_none()) {
            return Err(Failure::usage("the address of --names can't be used", remedy));
        }
        let model = self.names.map(|address| NameModel::new(&address, None)).transpose();
        let model = model.map_err(|why| Failure::usage(why, remedy))?;
        let mut out = BufWriter::new(io::stdout());
        let mut failed = None;
        for (number, line) in (1_u64..).zip(lines()?) {
            let line = line?;
            let json = line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(&line).trim_ascii();
            let mut known = Vec::new();
            if let (Some(model), Some(person), Ok(texts)) =
                (&model, detector.data_type("PERSON"), texts(&[json]))
            {
                known.extend(
                    model.names(&texts.join("\n")).await?.into_iter().map(|name| (Arc::clone(person), name)),
                );
            }
            let answer = match detector.scan(json, &Hints { schema: None, known: &known }) {
                Ok(mut findings) => {
                    allowed.apply(json, &mut findings, |_| false);
                    let findings =
                        findings.iter().filter(|found| found.data_type.name != TOKEN).map(described);
                    json!({ "findings": Value::from_iter(findings) })
                }
                Err(error) => {
                    failed.get_or_insert_with(|| format!("line {number} can't be scanned: {error}"));
                    json!({ "error": error.to_string() })
                }
            };
            // A program at the other end of a pipe may wait for each answer.
            writeln!(out, "{answer}").and_then(|()| out.flush()).map_err(Failure::of_output)?;
        }
        failed.map_or(Ok(()), |why| {
            Err(Failure::usage(why, "give one JSON value on each line; for plain text, use jq -R"))
        })
    }
}

/// Reads UTF-8 as it comes, and UTF-16 as a whole.
fn lines() -> Result<Box<dyn Iterator<Item = io::Result<Vec<u8>>>>, Failure> {
    let mut input = io::stdin().lock();
    if !matches!(input.fill_buf()?, [0xFF, 0xFE, ..] | [0xFE, 0xFF, ..]) {
        return Ok(Box::new(input.split(b'\n')));
    }
    drop(input);
    Ok(Box::new(io::Cursor::new(file::text("-".as_ref())?).split(b'\n')))
}

fn described(found: &Finding) -> Value {
    let confidence = (f64::from(found.confidence) * 100.0).round() / 100.0;
    let mut entry = json!({
        "type": found.data_type.name, "pointer": found.pointer, "start": found.start, "end": found.end,
        "confidence": confidence, "rule": found.rule,
    });
    if !found.covered.is_empty() {
        entry["covers"] = found.covered.iter().map(described).collect();
    }
    entry
}
