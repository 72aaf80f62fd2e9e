use aesp_proto::v1::FunctionResult;
use serde::Deserialize;
use serde_json::{Map, Value, json};

use crate::{Capabilities, Refusal, Revision, extension, upstream::well_formed};

/// What a client can be asked.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Abilities {
    /// Something that a person fills in.
    pub elicitation: bool,
    /// What its model says to something.
    pub sampling: bool,
    /// In which folders it works.
    pub roots: bool,
}

/// The capabilities, and the methods that need them.
const ASKED: [(&str, &str); 3] =
    [("elicitation", "elicitation/create"), ("sampling", "sampling/createMessage"), ("roots", "roots/list")];

/// What a tool asks its caller before it answers.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Question {
    /// Requests, by the names that their answers get.
    #[serde(rename = "inputRequests")]
    pub requests: Map<String, Value>,
    /// What comes back with the answers.
    #[serde(rename = "requestState")]
    pub state: Option<String>,
    /// The server's message, if it has refused the call until its user has visited these URLs.
    #[serde(rename = "urlElicitationRequired")]
    pub url_required: Option<String>,
}

impl Abilities {
    pub(crate) fn of(capabilities: Option<&Map<String, Value>>) -> Self {
        let has = |name: &str| capabilities.is_some_and(|all| all.get(name).is_some_and(Value::is_object));
        Self { elicitation: has("elicitation"), sampling: has("sampling"), roots: has("roots") }
    }

    /// Reads what [`to_text`](Self::to_text) wrote.
    #[must_use]
    pub fn from_text(text: &str) -> Self {
        let has = |name: &str| text.split(' ').any(|one| one == name);
        Self { elicitation: has("elicitation"), sampling: has("sampling"), roots: has("roots") }
    }

    /// Returns the names of the capabilities, for a session to keep.
    #[must_use]
    pub fn to_text(self) -> String {
        ASKED.map(|(name, _)| if self.has(name) { name } else { "" }).join(" ").trim().to_owned()
    }

    /// Returns it as a client declares it.
    #[must_use]
    pub fn to_capabilities(self) -> Value {
        let able = ASKED.into_iter().filter(|(name, _)| self.has(name));
        Value::Object(able.map(|(name, _)| (name.to_owned(), json!({}))).collect())
    }

    /// Returns whether the client can be asked by this method.
    #[must_use]
    pub fn has_method(self, method: &Value) -> bool {
        ASKED.iter().any(|(name, known)| method == known && self.has(name))
    }

    fn has(self, name: &str) -> bool {
        match name {
            "elicitation" => self.elicitation,
            "sampling" => self.sampling,
            _ => self.roots,
        }
    }
}

impl Question {
    /// Reads what a tool asks, as far as the client can be asked it.
    ///
    /// # Errors
    /// The refusal that names what the client would have to be capable of, if nothing is left.
    ///
    /// Source: MCP 2026-07-28, "Multi Round-Trip Requests" and "Missing Required Capabilities".
    pub fn read(result: &FunctionResult, capabilities: Capabilities) -> Result<Self, Refusal> {
        let mut question: Self = serde_json::from_str(&well_formed(&result.content_json)).unwrap_or_default();
        let needed = |request: &Value| ASKED.iter().find(|(_, method)| request["method"] == *method);
        let mut missing = Map::new();
        question.requests.retain(|_, request| {
            let Some(&(name, _)) = needed(request) else { return false };
            let mode =
                if name == "elicitation" { capabilities.missing_mode(&request["params"]) } else { None };
            if capabilities.asks.has(name) && mode.is_none() {
                return true;
            }
            missing.insert(name.to_owned(), mode.map_or_else(|| json!({}), |mode| json!({ mode: {} })));
            false
        });
        if question.requests.is_empty() { Err(Refusal::incapable(missing)) } else { Ok(question) }
    }

    /// Returns whether a revision has a form for all that is asked. Nothing can stand in for what it lacks, since the answer must fit the question.
    #[must_use]
    pub fn fits(&self, revision: Revision) -> bool {
        self.requests.values().all(|request| revision >= introduced(&request["params"]))
    }

    /// Returns the error by which 2025-11-25 sends a user to URLs before a call can succeed, if the server has answered with that.
    #[must_use]
    pub fn url_refusal(&self) -> Option<Refusal> {
        let elicitations = self.requests.values().map(|request| request["params"].clone());
        Some(Refusal::url_required(self.url_required.as_deref()?, elicitations.collect()))
    }

    /// Returns it as the result of a request, which the client then makes again.
    #[must_use]
    pub fn into_result(self, event: &str) -> Value {
        let mut result = json!({ "inputRequests": self.requests, "_meta": { extension::EVENT: event } });
        if let Some(state) = self.state {
            result["requestState"] = state.into();
        }
        result
    }

    /// Returns the answers as the Host's services take them.
    #[must_use]
    pub fn answered(&self, responses: Map<String, Value>) -> Vec<u8> {
        let mut inputs = json!({ "inputResponses": responses });
        if let Some(state) = &self.state {
            inputs["requestState"] = state.clone().into();
        }
        inputs.to_string().into_bytes()
    }
}

/// Returns the first revision that can express these parameters of elicitation or sampling.
fn introduced(params: &Value) -> Revision {
    let contents = || params["messages"].as_array().into_iter().flatten().map(|message| &message["content"]);
    let plain = |content: &Value| ["text", "image", "audio"].iter().any(|kind| content["type"] == *kind);
    let mut fields = params["requestedSchema"]["properties"].as_object().into_iter().flat_map(Map::values);
    if params["mode"] == "url"
        || params["tools"].is_array()
        || !contents().all(plain)
        || fields.any(|field| field["type"] == "array")
    {
        Revision::Handshake
    } else if contents().any(|content| content["type"] == "audio") {
        Revision::Batching
    } else {
        Revision::Initial
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_needs_the_revision_that_introduced_its_form() {
        let sampled = |content: Value| json!({"messages": [{"role": "user", "content": content}]});
        for (params, first) in [
            (sampled(json!({"type": "text"})), Revision::Initial),
            (sampled(json!({"type": "audio"})), Revision::Batching),
            (sampled(json!([{"type": "text"}])), Revision::Handshake),
            (json!({"mode": "url"}), Revision::Handshake),
            (json!({"requestedSchema": {"properties": {"days": {"type": "array"}}}}), Revision::Handshake),
        ] {
            let requests = Map::from_iter([("a".to_owned(), json!({ "params": params }))]);
            let question = Question { requests, ..Question::default() };
            for revision in Revision::ALL {
                assert_eq!(question.fits(revision), revision >= first, "{params} in {revision:?}");
            }
        }
    }

    #[test]
    fn a_client_is_asked_what_it_can_answer() {
        let asked = json!({
            "inputRequests": {"name": {"method": "elicitation/create"}, "joke": {"method": "sampling/createMessage"}},
            "requestState": "s",
        });
        let result = FunctionResult { content_json: asked.to_string().into(), ..FunctionResult::default() };
        let can = |names: &str| Question::read(&result, Capabilities::from_text(names));
        let question = can("sampling roots").expect("can be asked");
        assert_eq!(question.requests.keys().collect::<Vec<_>>(), ["joke"]);
        assert_eq!(can("elicitation sampling").unwrap().requests.len(), 2);
        let refusal = can("roots").unwrap_err();
        assert_eq!((refusal.code(), refusal.status()), (-32_021, 400));
        assert_eq!(
            refusal.body()["data"]["requiredCapabilities"],
            json!({"elicitation": {}, "sampling": {}})
        );
        let all = Abilities::from_text("elicitation roots");
        assert_eq!(Abilities::from_text(&all.to_text()), all);
    }
}
