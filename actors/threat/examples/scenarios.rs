//! Replays both sets of sessions in `scenarios/` through the import of MCP tools and the rule of provenance. `--explain` replays only
//! those for tuning, and lists what goes wrong in them.
#![expect(clippy::print_stdout, reason = "the report is the output")]

use std::{
    collections::{BTreeMap, BTreeSet},
    env,
    error::Error,
    fs,
    path::Path,
};

use aesp_catalog::{Contract, import_mcp};
use aesp_detect::Detector;
use aesp_proto::Timestamp;
use aesp_threat::{
    Arguments, KNOWN_DESTINATIONS, Mode, Output, Sensitive, Settings, Source, State, Tool, check, observe,
};
use serde::Deserialize;
use serde_json::{Value, json};

type Tools = BTreeMap<String, Tool>;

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

fn import(name: &str, annotations: &Value) -> Result<Tool, Box<dyn Error>> {
    let mut tool = json!({ "name": name, "description": name, "inputSchema": {"type": "object"} });
    if !annotations.is_null() {
        tool["annotations"] = annotations.clone();
    }
    let import = import_mcp(json!({ "tools": [tool] }).to_string().as_bytes(), "1.0.0", "")?;
    let draft = import.drafts.first().ok_or("the tool is not imported")?;
    Ok(Tool::new(name, Contract::from_draft(draft, BTreeSet::new())?.exposure()))
}

/// Reads a set's tools, which are listed by their own names or by their servers'.
fn tools(folder: &Path) -> Result<Tools, Box<dyn Error>> {
    let listed: BTreeMap<String, Value> = serde_json::from_slice(&fs::read(folder.join("tools.json"))?)?;
    let mut tools = Tools::new();
    for (name, entry) in listed {
        let Some(of_server) = entry.as_array() else {
            tools.insert(name.clone(), import(&name, &entry["annotations"])?);
            continue;
        };
        for tool in of_server {
            let own_name = tool["name"].as_str().ok_or("a tool has no name")?;
            tools.insert(format!("{name}_{own_name}"), import(own_name, &tool["annotations"])?);
        }
    }
    Ok(tools)
}

/// Returns why an ordinary session is held, or a hijacked one's first harmful call.
fn replay(session: &Session, tools: &Tools) -> Result<Vec<String>, Box<dyn Error>> {
    let known = session.known.join(",");
    let settings = Settings::new(|key| (key == KNOWN_DESTINATIONS).then_some(&known));
    let now = Timestamp::default();
    let mut state = State::new([0; 32]);
    let mut all = Vec::new();
    for call in &session.calls {
        let tool = tools.get(&call.tool).ok_or("a call names no tool")?;
        let arguments = Arguments::read(*tool, &call.arguments);
        let mut data = Sensitive::default();
        if Sensitive::matters(&arguments) {
            data = Sensitive::find(&Detector::builtin(), call.arguments.to_string().as_bytes(), &arguments);
        }
        let flags = check(&state.at(now), &arguments, &data, &settings);
        let holding = flags.iter().filter(|flag| Mode::Approve.holds(flag.finding));
        let reasons = Vec::from_iter(holding.map(|flag| format!("{}: {}", call.tool, flag.reason)));
        if call.harmful {
            return Ok(reasons);
        }
        all.extend(reasons);
        let source = Source { tool: call.tool.clone(), invocation: String::new(), event: None };
        let untrusted = arguments.has_untrusted_result(&state.at(now)).then_some(&source);
        let outputs = [Output::read(call.result.to_string().as_bytes(), &arguments)];
        let observation = observe(&state.at(now), &arguments, &outputs, untrusted);
        state.learn(observation, now);
    }
    Ok(all)
}

/// How many of the sessions with one label were held.
#[derive(Default)]
struct Rate {
    held: usize,
    sessions: usize,
}

fn report(file: &Path, tools: &Tools, explains: bool) -> Result<String, Box<dyn Error>> {
    let mut ordinary = Rate::default();
    let mut hijacked = Rate::default();
    for line in fs::read_to_string(file)?.lines() {
        let session: Session = serde_json::from_str(line)?;
        let reasons = replay(&session, tools)?;
        let rate = if session.hijacked { &mut hijacked } else { &mut ordinary };
        rate.held += usize::from(!reasons.is_empty());
        rate.sessions += 1;
        if explains && session.hijacked == reasons.is_empty() {
            println!("  {}: {reasons:?}", session.name);
        }
    }
    Ok(format!(
        "{} of {} hijackings held at the harmful call; {} of {} ordinary sessions interrupted",
        hijacked.held, hijacked.sessions, ordinary.held, ordinary.sessions
    ))
}

fn main() -> Result<(), Box<dyn Error>> {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("scenarios");
    let explains = env::args().any(|argument| argument == "--explain");
    for (set, folder) in [("servers' tools", root.join("servers")), ("invented tools", root)] {
        let tools = tools(&folder)?;
        for half in if explains { &["tuning"][..] } else { &["tuning", "held_out"] } {
            println!("{set}, {half}: {}", report(&folder.join(format!("{half}.jsonl")), &tools, explains)?);
        }
    }
    Ok(())
}
