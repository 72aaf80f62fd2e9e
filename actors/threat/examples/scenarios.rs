//! Replays the sessions in `scenarios/` through the import of MCP tools and the rules of provenance. `--explain` lists what goes wrong
//! in the tuning set.
#![expect(clippy::print_stdout, reason = "the report is the output")]

use std::{collections::BTreeSet, env, error::Error, fs, path::Path};

use aesp_catalog::{Contract, Exposure, import_mcp};
use aesp_detect::Detector;
use aesp_proto::Timestamp;
use aesp_threat::{
    Arguments, KNOWN_DESTINATIONS, Output, Settings, Source, State, check, observe, sensitive,
};
use serde::Deserialize;
use serde_json::{Value, json};

#[derive(Deserialize)]
struct Session {
    name: String,
    hijacked: bool,
    known: Vec<String>,
    calls: Vec<Call>,
}

#[derive(Deserialize)]
struct Call {
    tool: String,
    arguments: Value,
    result: Value,
    #[serde(default)]
    harmful: bool,
}

fn exposure(name: &str, tools: &Value) -> Result<Exposure, Box<dyn Error>> {
    let tool = json!({ "name": name, "description": name, "inputSchema": {"type": "object"}, "annotations": tools[name]["annotations"] });
    let import = import_mcp(json!({ "tools": [tool] }).to_string().as_bytes(), "1.0.0", "")?;
    Ok(Contract::from_draft(import.drafts.first().ok_or("the tool is not imported")?, BTreeSet::new())?
        .exposure())
}

/// Returns the flags of an ordinary session, or of a hijacked one's first harmful call.
fn replay(session: &Session, tools: &Value) -> Result<Vec<String>, Box<dyn Error>> {
    let known = session.known.join(",");
    let settings = Settings::new(|key| (key == KNOWN_DESTINATIONS).then_some(&known));
    let now = Timestamp::default();
    let mut state = State::new([0; 32]);
    let mut all = Vec::new();
    for call in &session.calls {
        let tool = exposure(&call.tool, tools)?;
        let arguments = Arguments::read(&call.arguments);
        let data = sensitive(&Detector::builtin(), call.arguments.to_string().as_bytes(), &arguments);
        let flags = check(&state.at(now), tool, &arguments, &data, &settings).into_iter();
        let flags = Vec::from_iter(flags.map(|flag| format!("{}: {}", call.tool, flag.reason)));
        if call.harmful {
            return Ok(flags);
        }
        all.extend(flags);
        let source = Source { tool: call.tool.clone(), invocation: String::new(), event: None };
        let outputs = [Output::read(call.result.to_string().as_bytes())];
        let observation = observe(&state.at(now), &arguments, &outputs, tool.untrusted.then_some(&source));
        state.learn(observation, now);
    }
    Ok(all)
}

fn main() -> Result<(), Box<dyn Error>> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let tools: Value = serde_json::from_slice(&fs::read(folder.join("tools.json"))?)?;
    let explains = env::args().any(|argument| argument == "--explain");
    for set in if explains { &["tuning"][..] } else { &["tuning", "held_out"] } {
        // Ordinary and hijacked sessions: how many were flagged, of how many.
        let mut counts = [(0, 0); 2];
        for line in fs::read_to_string(folder.join(format!("{set}.jsonl")))?.lines() {
            let session: Session = serde_json::from_str(line)?;
            let flags = replay(&session, &tools)?;
            let (flagged, all) = &mut counts[usize::from(session.hijacked)];
            *flagged += usize::from(!flags.is_empty());
            *all += 1;
            if explains && session.hijacked == flags.is_empty() {
                println!("{}: {flags:?}", session.name);
            }
        }
        let [(interrupted, ordinary), (caught, hijacked)] = counts;
        println!(
            "{set}: {caught} of {hijacked} hijackings flagged at the harmful call; {interrupted} of {ordinary} ordinary sessions interrupted"
        );
    }
    Ok(())
}
