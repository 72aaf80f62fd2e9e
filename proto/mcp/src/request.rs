use serde::{Deserialize, Serialize, de::DeserializeOwned};
use serde_json::{Map, Value, json, value::RawValue};

use crate::{Capabilities, Headers, Id, Level, Refusal, Revision, TaskMethod, extension, json::or_default};

/// A request of a client: what it asks, and how it wants it.
#[derive(Debug)]
pub struct Request {
    /// The revision that it claims, or that `initialize` negotiates. In a session, the session's own counts.
    pub revision: Revision,
    /// What it says about itself.
    pub meta: Meta,
    /// What it asks.
    pub method: Method,
}

/// What the Host can be asked.
#[derive(Debug)]
pub enum Method {
    /// To begin a session.
    Initialize {
        /// What the client declares.
        capabilities: Capabilities,
    },
    /// What the Host is and can do.
    Discover,
    /// Whether it is there.
    Ping,
    /// What there is for the caller, from this place of the list on.
    List {
        /// Of what.
        of: List,
        /// As the page before said.
        cursor: String,
    },
    /// To call a tool, read a resource or fill in a prompt.
    Call(Call),
    /// To be notified in the session when a resource has changed, or no more.
    Subscribe {
        /// The resource.
        uri: String,
        /// Whether it is wanted.
        wanted: bool,
    },
    /// From which level on log messages are wanted in the session.
    SetLevel(Level),
    /// How an argument may go on.
    Complete(Completing),
    /// To be notified of changes.
    Listen(Filter),
    /// Something about calls that run as tasks.
    Task(TaskMethod),
}

/// What can be listed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum List {
    /// What can be called.
    Tools,
    /// What can be read, each by its URI.
    Resources,
    /// What can be read by many URIs.
    Templates,
    /// What conversations can begin with.
    Prompts,
}

/// What is called: to a client they are three things, to the Host one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Sought {
    /// A tool's result.
    #[default]
    Tool,
    /// What a resource holds.
    Resource,
    /// What a prompt says.
    Prompt,
}

/// A call of a tool, resource or prompt.
#[derive(Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub struct Call {
    /// What it is to the client.
    #[serde(skip)]
    pub sought: Sought,
    /// The name, or the URI.
    #[serde(default, deserialize_with = "or_default")]
    pub name: String,
    uri: Option<String>,
    arguments: Option<Box<RawValue>>,
    input_responses: Option<Box<RawValue>>,
    request_state: Option<Box<RawValue>>,
    task: Option<Map<String, Value>>,
}

impl Call {
    /// Returns whether the client asks for a task, as it does in 2025-11-25.
    #[must_use]
    pub fn wants_task(&self) -> bool {
        self.task.is_some()
    }

    /// Returns the arguments as they were sent: JSON; an empty object where there are none.
    #[must_use]
    pub fn arguments(&self) -> &str {
        self.arguments.as_deref().map_or("{}", RawValue::get)
    }

    /// Returns what the client answers to what it was asked before, as JSON; nothing if it was not.
    #[must_use]
    pub fn inputs(&self) -> String {
        let Some(responses) = self.input_responses.as_deref() else { return String::new() };
        match self.request_state.as_deref() {
            Some(state) => {
                format!("{{\"inputResponses\":{},\"requestState\":{}}}", responses.get(), state.get())
            }
            None => format!("{{\"inputResponses\":{}}}", responses.get()),
        }
    }
}

/// An argument of a prompt, or a variable of a template, that somebody is writing.
#[derive(Debug, Deserialize)]
pub struct Completing {
    /// Of what.
    #[serde(rename = "ref")]
    pub of: Reference,
    /// What is written.
    pub argument: Written,
    /// What is written already.
    context: Option<Box<RawValue>>,
}

impl Completing {
    /// Returns the arguments that have their values, as JSON.
    #[must_use]
    pub fn context(&self) -> &str {
        self.context.as_deref().map_or("{}", RawValue::get)
    }
}

/// Something that has arguments.
#[derive(Debug, Deserialize)]
#[serde(tag = "type")]
pub enum Reference {
    /// A prompt.
    #[serde(rename = "ref/prompt")]
    Prompt {
        /// Its name.
        name: String,
    },
    /// A template of resources.
    #[serde(rename = "ref/resource")]
    Resource {
        /// The template.
        uri: String,
    },
}

/// An argument as far as it is written.
#[derive(Debug, Deserialize)]
pub struct Written {
    /// Its name.
    pub name: String,
    /// Its beginning.
    pub value: String,
}

/// Which changes a client wants to hear of.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "camelCase", default)]
pub struct Filter {
    /// That the list of tools is another now.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "or_default")]
    pub tools_list_changed: bool,
    /// That the list of prompts is.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "or_default")]
    pub prompts_list_changed: bool,
    /// That the list of resources is, or that of templates.
    #[serde(skip_serializing_if = "std::ops::Not::not", deserialize_with = "or_default")]
    pub resources_list_changed: bool,
    /// That what these resources hold is.
    #[serde(skip_serializing_if = "Vec::is_empty", deserialize_with = "or_default")]
    pub resource_subscriptions: Vec<String>,
}

/// What a request says about itself in `_meta`.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Meta {
    #[serde(rename = "io.modelcontextprotocol/protocolVersion")]
    version: Option<String>,
    #[serde(rename = "io.modelcontextprotocol/clientCapabilities")]
    capabilities: Option<Map<String, Value>>,
    /// From which level on log messages of this request are wanted; none without it.
    #[serde(rename = "io.modelcontextprotocol/logLevel")]
    pub log_level: Option<Level>,
    /// Names the request in messages about its progress, which are wanted if it is there.
    #[serde(rename = "progressToken")]
    pub progress_token: Option<Id>,
    /// The call's name in its session: asked again under the same, it is not made again.
    #[serde(rename = "aesp/idempotencyKey")]
    pub idempotency_key: Option<String>,
    /// The client's span (W3C Trace Context). What isn't one is ignored.
    #[serde(default)]
    pub traceparent: Value,
}

#[derive(Deserialize)]
struct About {
    #[serde(rename = "_meta", default, deserialize_with = "or_default")]
    meta: Meta,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct InitializeParams {
    protocol_version: String,
    capabilities: Option<Map<String, Value>>,
}

#[derive(Deserialize)]
struct ListParams {
    cursor: Option<String>,
}

#[derive(Deserialize)]
struct UriParams {
    uri: String,
}

#[derive(Deserialize)]
struct LevelParams {
    level: Level,
}

#[derive(Deserialize)]
struct ListenParams {
    notifications: Filter,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct CancelledParams {
    request_id: Id,
}

#[derive(Deserialize)]
#[serde(rename_all = "camelCase")]
struct TaskParams {
    task_id: String,
    input_responses: Option<Map<String, Value>>,
}

impl Meta {
    /// Returns what the client declares; nothing is known of it outside of the newest revision.
    #[must_use]
    pub fn capabilities(&self) -> Capabilities {
        Capabilities::of(self.capabilities.as_ref())
    }
}

impl Request {
    /// Reads what a request asks.
    ///
    /// # Errors
    /// The refusal that the specification names.
    pub fn read(headers: &Headers<'_>, method: &str, params: &str) -> Result<Self, Refusal> {
        let meta = read::<About>(params)?.meta;
        let revision = revision(headers, method, params, &meta)?;
        if revision == Revision::Stateless {
            if meta.version.is_none() {
                return Err(Refusal::no_metadata(extension::VERSION));
            }
            if meta.capabilities.is_none() {
                return Err(Refusal::no_metadata(extension::CAPABILITIES));
            }
        }
        let method = asked(revision, headers, method, params)?;
        if revision == Revision::Stateless && matches!(method, Method::Task(_)) && !meta.capabilities().tasks
        {
            let missing = json!({ extension::TASKS: {} });
            return Err(Refusal::incapable(Map::from_iter([("extensions".to_owned(), missing)])));
        }
        Ok(Self { revision, meta, method })
    }

    /// Returns which request a client does not want an answer to any more, if that is what a notification says.
    #[must_use]
    pub fn cancelled(method: &str, params: &str) -> Option<Id> {
        let read = || serde_json::from_str::<CancelledParams>(params).ok();
        (method == "notifications/cancelled").then(read).flatten().map(|params| params.request_id)
    }
}

/// Finds the revision that a request is in.
///
/// Source: MCP 2026-07-28, "Versioning and Compatibility" and Streamable HTTP, "Protocol Version Header".
fn revision(headers: &Headers<'_>, method: &str, params: &str, meta: &Meta) -> Result<Revision, Refusal> {
    let newest = Some(Revision::Stateless.as_str());
    match (headers.version, meta.version.as_deref()) {
        // The handshake negotiates: its header, if there is one, says nothing that the parameters don't.
        (shown, None) if method == "initialize" && shown != newest => {
            Ok(Revision::negotiate(&read::<InitializeParams>(params)?.protocol_version))
        }
        (Some(shown), Some(said)) if shown != said => {
            Err(Refusal::other_headers("MCP-Protocol-Version is not the version in _meta"))
        }
        (None, Some(said)) => Revision::parse(said)
            .filter(|revision| revision.has_sessions())
            .ok_or_else(|| Refusal::other_headers("the header MCP-Protocol-Version is missing")),
        _ => headers.revision(),
    }
}

fn asked(revision: Revision, headers: &Headers<'_>, method: &str, params: &str) -> Result<Method, Refusal> {
    let sessions = revision.has_sessions();
    let found = match method {
        "tools/call" | "resources/read" | "prompts/get" => {
            let sought = match method {
                "resources/read" => Sought::Resource,
                "prompts/get" => Sought::Prompt,
                _ => Sought::Tool,
            };
            let mut call = Call { sought, ..read(params)? };
            if let Some(uri) = call.uri.take()
                && sought == Sought::Resource
            {
                call.name = uri;
            }
            if call.name.is_empty() {
                let missing = if sought == Sought::Resource { "uri" } else { "name" };
                return Err(Refusal::invalid_params(format!("params: {missing} is missing")));
            }
            if !sessions {
                headers.agree(method, Some(&call.name))?;
            }
            // Names have no colons, and URIs do: neither is taken for the other.
            if call.name.contains(':') != (sought == Sought::Resource) {
                return Err(Refusal::unknown(sought, &call.name));
            }
            return Ok(Method::Call(call));
        }
        "initialize" if sessions => {
            let capabilities = read::<InitializeParams>(params)?.capabilities;
            Method::Initialize { capabilities: Capabilities::of(capabilities.as_ref()) }
        }
        "ping" if sessions => Method::Ping,
        "logging/setLevel" if sessions => Method::SetLevel(read::<LevelParams>(params)?.level),
        "server/discover" if !sessions => Method::Discover,
        "subscriptions/listen" if !sessions => Method::Listen(read::<ListenParams>(params)?.notifications),
        "tools/list" => list(List::Tools, params)?,
        "resources/list" => list(List::Resources, params)?,
        "resources/templates/list" => list(List::Templates, params)?,
        "prompts/list" => list(List::Prompts, params)?,
        "resources/subscribe" if sessions => {
            Method::Subscribe { uri: read::<UriParams>(params)?.uri, wanted: true }
        }
        "resources/unsubscribe" if sessions => {
            Method::Subscribe { uri: read::<UriParams>(params)?.uri, wanted: false }
        }
        "completion/complete" => Method::Complete(read(params)?),
        "tasks/list" if sessions => {
            Method::Task(TaskMethod::List(read::<ListParams>(params)?.cursor.unwrap_or_default()))
        }
        "tasks/get" | "tasks/cancel" => task(revision, headers, method, params)?,
        "tasks/result" if sessions => task(revision, headers, method, params)?,
        "tasks/update" if !sessions => task(revision, headers, method, params)?,
        _ => return Err(Refusal::unknown_method(revision)),
    };
    if !sessions {
        headers.agree(method, None)?;
    }
    Ok(found)
}

fn task(revision: Revision, headers: &Headers<'_>, method: &str, params: &str) -> Result<Method, Refusal> {
    let TaskParams { task_id: id, input_responses } = read(params)?;
    if !revision.has_sessions() {
        headers.agree(method, Some(&id))?;
    }
    Ok(Method::Task(match method {
        "tasks/get" => TaskMethod::Get(id),
        "tasks/result" => TaskMethod::Result(id),
        "tasks/cancel" => TaskMethod::Cancel(id),
        _ => TaskMethod::Update { id, responses: input_responses.unwrap_or_default() },
    }))
}

fn list(of: List, params: &str) -> Result<Method, Refusal> {
    Ok(Method::List { of, cursor: read::<ListParams>(params)?.cursor.unwrap_or_default() })
}

/// The parser's own words may quote the parameters, which are the client's, so it may have them.
fn read<T: DeserializeOwned>(params: &str) -> Result<T, Refusal> {
    serde_json::from_str(params).map_err(|error| Refusal::invalid_params(format!("params: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stateless<'a>(method: &'a str, name: Option<&'a str>) -> Headers<'a> {
        Headers { version: Some("2026-07-28"), method: Some(method), name, session: None }
    }

    fn meta() -> Value {
        json!({ extension::VERSION: "2026-07-28", extension::CAPABILITIES: {} })
    }

    fn refused(headers: &Headers<'_>, method: &str, params: &Value) -> (i32, u16) {
        let refusal = Request::read(headers, method, &params.to_string()).expect_err(method);
        (refusal.code(), refusal.status())
    }

    #[test]
    fn a_request_without_its_metadata_is_malformed() {
        let discover = stateless("server/discover", None);
        assert_eq!(refused(&discover, "server/discover", &json!({})), (-32_602, 400));
        for missing in [extension::VERSION, extension::CAPABILITIES] {
            let mut meta = meta();
            meta.as_object_mut().unwrap().remove(missing);
            let found = refused(&discover, "server/discover", &json!({ "_meta": meta }));
            assert_eq!(found, (-32_602, 400), "{missing}");
        }
        let asked = Request::read(&discover, "server/discover", &json!({ "_meta": meta() }).to_string());
        assert!(matches!(asked.unwrap().method, Method::Discover));
    }

    #[test]
    fn headers_and_message_say_the_same_version() {
        let mut other = meta();
        other[extension::VERSION] = "1999-01-01".into();
        let params = json!({ "_meta": other });
        assert_eq!(refused(&stateless("tools/list", None), "tools/list", &params), (-32_020, 400));
        let unknown = Headers { version: Some("1999-01-01"), ..stateless("tools/list", None) };
        assert_eq!(refused(&unknown, "tools/list", &params), (-32_022, 400));
        let none = Headers { version: None, ..stateless("tools/list", None) };
        assert_eq!(refused(&none, "tools/list", &json!({ "_meta": meta() })), (-32_020, 400));
        assert_eq!(Request::read(&none, "tools/list", "{}").unwrap().revision, Revision::Batching);
    }

    #[test]
    fn each_revision_has_its_own_methods() {
        let params = json!({ "_meta": meta() });
        for gone in ["initialize", "ping", "logging/setLevel", "resources/subscribe", "x"] {
            assert_eq!(refused(&stateless(gone, None), gone, &params), (-32_601, 404), "{gone}");
        }
        let handshake = Headers { version: Some("2025-11-25"), ..Headers::default() };
        for new in ["server/discover", "subscriptions/listen", "x"] {
            assert_eq!(refused(&handshake, new, &json!({})), (-32_601, 200), "{new}");
        }
        let ping = Request::read(&handshake, "ping", "{}").unwrap();
        assert_eq!(ping.revision, Revision::Handshake);
    }

    #[test]
    fn a_handshake_begins_whatever_version_it_wants() {
        for shown in [None, Some("2025-11-25"), Some("2030-01-01")] {
            let headers = Headers { version: shown, ..Headers::default() };
            for (wanted, expected) in [
                ("2024-11-05", "2024-11-05"),
                ("2025-03-26", "2025-03-26"),
                ("2025-06-18", "2025-06-18"),
                ("2025-11-25", "2025-11-25"),
                ("2026-07-28", "2025-11-25"),
                ("2030-01-01", "2025-11-25"),
            ] {
                let params = json!({ "protocolVersion": wanted, "capabilities": {}, "clientInfo": {} });
                let asked = Request::read(&headers, "initialize", &params.to_string()).unwrap();
                assert_eq!(asked.revision.as_str(), expected);
            }
        }
    }

    #[test]
    fn what_is_optional_may_be_null() {
        for (method, params) in [
            ("initialize", json!({"protocolVersion": "2025-03-26", "capabilities": null, "_meta": null})),
            ("tools/list", json!({"cursor": null, "_meta": {"progressToken": null}})),
            ("tools/call", json!({"name": "a", "uri": null, "arguments": null, "inputResponses": null})),
            ("resources/read", json!({"uri": "a:b", "name": null})),
        ] {
            Request::read(&Headers::default(), method, &params.to_string()).expect(method);
        }
        let filter =
            json!({"toolsListChanged": true, "promptsListChanged": null, "resourceSubscriptions": null});
        let expected = Filter { tools_list_changed: true, ..Filter::default() };
        assert_eq!(serde_json::from_value::<Filter>(filter).unwrap(), expected);
    }

    #[test]
    fn a_call_keeps_its_arguments_and_takes_its_key_from_its_metadata() {
        let mut meta = meta();
        meta["aesp/idempotencyKey"] = "order-7".into();
        meta["progressToken"] = 5.into();
        let params = format!(r#"{{"name":"echo","arguments":{{"n": 1.50}},"_meta":{meta}}}"#);
        let asked = Request::read(&stateless("tools/call", Some("echo")), "tools/call", &params).unwrap();
        assert_eq!(asked.meta.idempotency_key.as_deref(), Some("order-7"));
        assert_eq!(asked.meta.progress_token, Some(Id::from(5)));
        let Method::Call(call) = asked.method else { panic!("is a call") };
        assert_eq!((call.name.as_str(), call.arguments()), ("echo", r#"{"n": 1.50}"#));
        let other = stateless("tools/call", Some("other"));
        assert_eq!(Request::read(&other, "tools/call", &params).unwrap_err().code(), -32_020);
    }

    #[test]
    fn resources_are_read_by_their_uris_and_prompts_by_their_names() {
        let read = |method: &str, params: Value| {
            let headers = Headers { version: Some("2025-11-25"), ..Headers::default() };
            Request::read(&headers, method, &params.to_string()).map(|asked| asked.method)
        };
        let found = read("resources/read", json!({"uri": "file:///a"})).unwrap();
        let Method::Call(call) = found else { panic!("is a call") };
        assert_eq!(
            (call.sought, call.name.as_str(), call.inputs()),
            (Sought::Resource, "file:///a", String::new())
        );
        for (method, params) in [
            ("resources/read", json!({"uri": "read_file"})),
            ("tools/call", json!({"name": "file:///a"})),
            ("prompts/get", json!({})),
        ] {
            assert_eq!(read(method, params).unwrap_err().code(), -32_602, "{method}");
        }
        let answered = json!({"name": "t", "inputResponses": {"a": {}}, "requestState": "s"});
        let Method::Call(call) = read("tools/call", answered).unwrap() else { panic!("is a call") };
        assert_eq!(call.inputs(), r#"{"inputResponses":{"a":{}},"requestState":"s"}"#);
    }

    #[test]
    fn a_cancellation_names_its_request() {
        let params = r#"{"requestId":"a","reason":"tired"}"#;
        assert_eq!(Request::cancelled("notifications/cancelled", params), Some(Id::from("a")));
        assert_eq!(Request::cancelled("notifications/initialized", params), None);
        assert_eq!(Request::cancelled("notifications/cancelled", "{}"), None);
    }
}
