//! Contract properties beyond a plain tool call: its kind (tool, resource or prompt), its URI, and what it may request from the caller.

use aesp_mcp::HTTP_REQUEST;
use aesp_proto::v1;
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

use crate::{Effects, Error, document, draft::check_name, uris::Uris};

/// Icons may be whole pictures.
const MAX_MCP_JSON_BYTES: usize = 256 * 1024;

/// What agents see a contract as.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// Something to call.
    #[default]
    Tool,
    /// Something to read.
    Resource,
    /// Something to begin a conversation with.
    Prompt,
}

/// What a tool may ask of its caller before it answers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Asking {
    /// Something that a person fills in.
    Elicitation,
    /// What the caller's model says to something.
    Sampling,
    /// Which folders the caller works in.
    Roots,
}

/// What a contract is besides a tool. Fields that say nothing are not part of the digest.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Traits {
    /// What agents see it as.
    pub kind: Kind,
    /// Of a resource: its URI, or a template of URIs.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub uri: String,
    /// Of a resource: the media type of all that it gives, if there is one.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mime_type: String,
    /// What people call it.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// The contract that proposes values for its variables or arguments.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub completed_by: String,
    /// What it may ask of its caller.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub may_ask: Vec<Asking>,
    /// Which of the caller's own credentials goes with each call; with `audience:NAME`, a token that identifies the caller to NAME.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub credential: String,
    /// Of an imported contract: the other members of the MCP server's list entry, as a JSON object.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub mcp_json: String,
}

impl Asking {
    const ALL: [Self; 3] = [Self::Elicitation, Self::Sampling, Self::Roots];

    /// Returns the name in contracts, which is that of the client's capability.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Elicitation => "elicitation",
            Self::Sampling => "sampling",
            Self::Roots => "roots",
        }
    }

    /// Returns what a method of MCP asks for.
    #[must_use]
    pub fn of_method(method: &str) -> Option<Self> {
        match method {
            "elicitation/create" => Some(Self::Elicitation),
            "sampling/createMessage" => Some(Self::Sampling),
            "roots/list" => Some(Self::Roots),
            _ => None,
        }
    }
}

impl Kind {
    /// Reads what a caller wants to see.
    ///
    /// # Errors
    /// [`Error::InvalidContract`] if there is no such kind.
    pub fn parse(kind: i32) -> Result<Self, Error> {
        match v1::ContractKind::try_from(kind) {
            Ok(v1::ContractKind::Tool) => Ok(Self::Tool),
            Ok(v1::ContractKind::Resource) => Ok(Self::Resource),
            Ok(v1::ContractKind::Prompt) => Ok(Self::Prompt),
            Err(_) => Err(invalid("a contract is a tool, a resource or a prompt")),
        }
    }
}

impl Traits {
    /// Checks what a draft says. Without anything that is not so of every tool there is nothing to keep.
    pub(crate) fn parse(
        wire: Option<&v1::ContractTraits>,
        parameters: &Value,
        effects: Effects,
    ) -> Result<Option<Self>, Error> {
        let Some(wire) = wire else { return Ok(None) };
        let asking = |name: &String| {
            let found =
                Asking::ALL.into_iter().find(|asking| aesp_proto::choice::matches(name, asking.as_str()));
            found.ok_or_else(|| invalid("may_ask are elicitation, sampling and roots"))
        };
        let traits = Self {
            kind: Kind::parse(wire.kind)?,
            uri: wire.uri.clone(),
            mime_type: wire.mime_type.clone(),
            title: wire.title.clone(),
            completed_by: wire.completed_by.clone(),
            may_ask: wire.may_ask.iter().map(asking).collect::<Result<_, _>>()?,
            credential: wire.credential.clone(),
            mcp_json: wire.mcp_json.clone(),
        };
        traits.check(parameters, effects)?;
        Ok((traits != Self::default()).then_some(traits))
    }

    fn check(&self, parameters: &Value, effects: Effects) -> Result<(), Error> {
        if (self.kind == Kind::Resource) == self.uri.is_empty() {
            return Err(invalid("a resource has a URI, and nothing else has one"));
        }
        // Clients read what they list without asking anybody.
        if self.kind != Kind::Tool && effects != Effects::ReadOnly {
            return Err(invalid("the effects of a resource or prompt are READ_ONLY"));
        }
        if self.kind == Kind::Resource {
            Uris::parse(&self.uri).map_err(|reason| invalid(&reason))?;
            if parameters.pointer("/properties/uri").is_none() {
                return Err(invalid("a resource's parameters have the property \"uri\""));
            }
        }
        let texts = [&self.mime_type, &self.title, &self.credential];
        if texts.into_iter().any(|text| text.len() > 1000 || text.chars().any(char::is_control)) {
            return Err(invalid("mime_type, title and credential are texts of at most 1000 bytes"));
        }
        let entry = || document::parse(self.mcp_json.as_bytes(), MAX_MCP_JSON_BYTES);
        if !self.mcp_json.is_empty() && !entry().is_ok_and(|entry| entry.is_object()) {
            return Err(invalid("mcp_json is a JSON object of at most 256 KiB"));
        }
        if !self.completed_by.is_empty() {
            check_name(&self.completed_by)?;
        }
        Ok(())
    }

    /// Returns it as agents see it: without where a REST API's requests go.
    #[must_use]
    pub fn to_listed(&self) -> v1::ContractTraits {
        let mut wire = self.to_wire();
        if self.mcp_json.contains(HTTP_REQUEST)
            && let Ok(mut entry) = serde_json::from_str::<Map<String, Value>>(&self.mcp_json)
            && entry.remove(HTTP_REQUEST).is_some()
        {
            wire.mcp_json = Value::Object(entry).to_string();
        }
        wire
    }

    /// Returns it as it travels.
    #[must_use]
    pub fn to_wire(&self) -> v1::ContractTraits {
        let kind = match self.kind {
            Kind::Tool => v1::ContractKind::Tool,
            Kind::Resource => v1::ContractKind::Resource,
            Kind::Prompt => v1::ContractKind::Prompt,
        };
        v1::ContractTraits {
            kind: kind.into(),
            uri: self.uri.clone(),
            mime_type: self.mime_type.clone(),
            title: self.title.clone(),
            completed_by: self.completed_by.clone(),
            may_ask: self.may_ask.iter().map(|asking| asking.as_str().to_owned()).collect(),
            credential: self.credential.clone(),
            mcp_json: self.mcp_json.clone(),
        }
    }
}

fn invalid(what: &str) -> Error {
    Error::InvalidContract(what.to_owned())
}
