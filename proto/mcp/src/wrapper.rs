//! The three tools of a toolset in search mode: their definitions, and what a call of one of them means.
//!
//! The outer name is always one of the three or a direct call, and the inner name is always a tool of the catalogue. So nothing is
//! unwrapped twice, and a tool that has the name of a wrapper is still reached through one.

#[cfg(test)]
mod tests;

use aesp_proto::{Error, ErrorCode, v1::ToolWrapper};
use serde_json::{Value, json, value::RawValue};

use crate::{
    Call, Listing, Revision, Sought,
    json::{Object, raw},
};

/// The tool that finds the others.
pub const FIND_TOOLS: &str = "find_tools";
/// The tool that calls those whose contracts are read-only.
pub const CALL_READ_ONLY_TOOL: &str = "call_read_only_tool";
/// The tool that calls any.
pub const CALL_TOOL: &str = "call_tool";

const MAX_NAME_BYTES: usize = 64;
const SEARCH_FORM: &str = r#"send {"query": "what you want to do"}, with a "limit" if you want one"#;
const CALL_FORM: &str =
    r#"send {"name": "the tool", "arguments": {…}}, with all of the tool's own arguments in "arguments""#;

/// What a client of a toolset in search mode asks for.
#[derive(Debug, PartialEq, Eq)]
pub enum Unwrapped {
    /// To find tools.
    Search(Search),
    /// To make the call, through this wrapper or directly.
    Call(ToolWrapper),
}

/// The arguments of [`FIND_TOOLS`].
#[derive(Debug, PartialEq, Eq)]
pub struct Search {
    /// Words, or the name of a tool.
    pub query: String,
    /// How many tools are wanted; 0 if the client doesn't say.
    pub limit: u32,
}

impl Call {
    /// Turns a call of a wrapper into the call inside it. Its `_meta`, its task and its answers stay as they are.
    ///
    /// # Errors
    /// `INVALID_REQUEST` with the form that is expected; `TOOL_NOT_FOUND` for a name that no tool can have.
    pub fn unwrap_once(&mut self) -> Result<Unwrapped, Error> {
        let wrapper = match (self.sought, self.name.as_str()) {
            (Sought::Tool, FIND_TOOLS) => {
                let search = search(self.arguments.as_deref());
                return search.map(Unwrapped::Search).map_err(|why| Error::invalid(why).remedy(SEARCH_FORM));
            }
            (Sought::Tool, CALL_READ_ONLY_TOOL) => ToolWrapper::ReadOnly,
            (Sought::Tool, CALL_TOOL) => ToolWrapper::Any,
            _ => return Ok(Unwrapped::Call(ToolWrapper::Unspecified)),
        };
        let inner = inner(self.arguments.as_deref()).map_err(|why| Error::invalid(why).remedy(CALL_FORM))?;
        // The Host would take a name with a colon for the URI of a resource.
        if inner.name.len() > MAX_NAME_BYTES || inner.name.contains(':') {
            return Err(not_found());
        }
        self.name = inner.name;
        self.arguments = inner.arguments;
        Ok(Unwrapped::Call(wrapper))
    }
}

/// Returns the one answer, in search mode, for a tool that doesn't exist and for one that the caller may not call.
#[must_use]
pub fn not_found() -> Error {
    Error::new(ErrorCode::ToolNotFound, "there is no such tool, or it is not offered to you")
        .remedy(format!("search with {FIND_TOOLS}, and use a name exactly as it is returned"))
}

struct Inner {
    name: String,
    arguments: Option<Box<RawValue>>,
}

fn inner(arguments: Option<&RawValue>) -> Result<Inner, String> {
    let members = members(arguments, ["name", "arguments"])?;
    let name = members.read::<String>("name").filter(|name| !name.is_empty());
    let name = name.ok_or("name is missing, or is not a string")?;
    Ok(Inner { name, arguments: object(members.get("arguments"))? })
}

fn search(arguments: Option<&RawValue>) -> Result<Search, String> {
    let members = members(arguments, ["query", "limit"])?;
    let query = members.read::<String>("query").ok_or("query is missing, or is not a string")?;
    let limit = match members.get("limit") {
        Some(limit) => count(limit).ok_or("limit is not a whole number from 1")?,
        None => 0,
    };
    Ok(Search { query, limit })
}

/// Reads `5`, `5.0` or `"5"`.
fn count(value: &RawValue) -> Option<u32> {
    let text = value.get().trim_matches('"');
    text.strip_suffix(".0").unwrap_or(text).parse().ok()
}

/// Reads a wrapper's own arguments. An unknown key is refused: it may be an argument that was meant for the tool, or a second spelling
/// of `name` that a client showed to its user.
fn members(arguments: Option<&RawValue>, known: [&str; 2]) -> Result<Object, String> {
    let Some(text) = object(arguments)? else { return Ok(Object::default()) };
    let members = Object::parse(text.get()).ok_or("a key is not valid Unicode")?;
    if let Some(unknown) = members.names().find(|name| !known.contains(name)) {
        let unknown: String = unknown.chars().take(MAX_NAME_BYTES).collect();
        return Err(format!("the key {unknown:?} is unknown here"));
    }
    for key in known {
        if members.names().filter(|name| *name == key).count() > 1 {
            return Err(format!("the key {key:?} is given twice"));
        }
    }
    Ok(members)
}

/// Returns the text of an object that is written as such, or inside a string. `null` and an empty string are no arguments.
fn object(value: Option<&RawValue>) -> Result<Option<Box<RawValue>>, String> {
    let Some(value) = value else { return Ok(None) };
    let unquoted = if value.get().starts_with('"') {
        let text: String = serde_json::from_str(value.get()).map_err(not_json)?;
        if text.trim().is_empty() {
            return Ok(None);
        }
        serde_json::from_str::<Box<RawValue>>(&text).map_err(not_json)?
    } else {
        value.to_owned()
    };
    if unquoted.get() == "null" {
        return Ok(None);
    }
    if !unquoted.get().starts_with('{') {
        return Err("the arguments are not a JSON object".to_owned());
    }
    Ok(Some(unquoted))
}

fn not_json(error: serde_json::Error) -> String {
    format!("the arguments are a string that is not JSON: {error}")
}

impl Listing {
    /// Returns the list of a toolset in search mode, which depends on nothing but the revision.
    #[must_use]
    pub fn of_wrappers(revision: Revision) -> Self {
        let entries = [finder(), read_only_caller(), caller()].map(|tool| raw(&tool.entry(revision)));
        Self::of_tools(revision, entries.into())
    }
}

struct Definition {
    name: &'static str,
    description: String,
    schema: Value,
    annotations: Value,
}

impl Definition {
    fn entry(&self, revision: Revision) -> Object {
        let mut entry = Object::default()
            .with("name", self.name)
            .with("description", &self.description)
            .with("inputSchema", &self.schema);
        if revision >= Revision::Batching {
            entry.set("annotations", &self.annotations);
        }
        // Without it, a client of this revision could run no tool as a task.
        if revision == Revision::Handshake && self.name != FIND_TOOLS {
            entry.set("execution", json!({ "taskSupport": "optional" }));
        }
        entry
    }
}

fn finder() -> Definition {
    Definition {
        name: FIND_TOOLS,
        description: "Finds this server's tools, which are too many to list. Returns the best matches with their input schemas, and in \
                      callWith the tool that calls each. Search before you conclude that something can't be done, and try other words \
                      if nothing fits."
            .to_owned(),
        schema: json!({
            "type": "object",
            "properties": {
                "query": { "type": "string", "description": "What you want to do, in a few words, or the exact name of a tool." },
                "limit": { "type": "integer", "description": "How many tools to return: 5 by default, 20 at most." },
            },
            "required": ["query"],
        }),
        annotations: json!({ "readOnlyHint": true, "openWorldHint": false }),
    }
}

fn read_only_caller() -> Definition {
    Definition {
        name: CALL_READ_ONLY_TOOL,
        description: format!(
            "Calls a tool that {FIND_TOOLS} returned and that only reads. Refuses any other tool."
        ),
        schema: call_schema(),
        annotations: json!({ "readOnlyHint": true }),
    }
}

fn caller() -> Definition {
    Definition {
        name: CALL_TOOL,
        description: format!(
            "Calls a tool that {FIND_TOOLS} returned and that may change something. Use {CALL_READ_ONLY_TOOL} for those that only read."
        ),
        schema: call_schema(),
        annotations: json!({ "readOnlyHint": false, "destructiveHint": true, "idempotentHint": false }),
    }
}

fn call_schema() -> Value {
    json!({
        "type": "object",
        "properties": {
            "name": { "type": "string", "description": "The tool's name." },
            "arguments": {
                "type": "object",
                "description": "The tool's arguments, as its inputSchema describes them.",
                "additionalProperties": true,
            },
        },
        "required": ["name"],
    })
}
