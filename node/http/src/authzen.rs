//! The AuthZEN endpoint under `/access/v1`, for gateways and applications that delegate authorisation decisions to the Host. It evaluates
//! requests about other principals as `AuthorizeAction` does.
//!
//! Source: OpenID AuthZEN Authorization API 1.0, <https://openid.net/specs/authorization-api-1_0.html>.

use aesp_node_tls::PeerInfo;
use aesp_proto::{
    Error,
    v1::{
        AccessAnswer, AccessEntity, AccessQuestion, AccessSemantic, AccessSought, EvaluateAccessRequest,
        SearchAccessRequest, access_evaluation_service_client::AccessEvaluationServiceClient as Services,
    },
};
use axum::{
    Extension, Json, Router,
    body::{Body, to_bytes},
    extract::{Request, State},
    http::{HeaderMap, HeaderName, Uri, header, request::Parts},
    response::{IntoResponse, Response},
    routing::{get, post},
};
use serde::Deserialize;
use serde_json::{Map, Value, json};

use super::{Front, address, inside::AsClient, problem::problem};

const ROOT: &str = "/access/v1";
const MAX_BYTES: usize = 1 << 20;
/// What a client calls its request by; the answer repeats it.
const REQUEST_ID: HeaderName = HeaderName::from_static("x-request-id");

pub(super) fn router(front: Front) -> Router {
    let routes = Router::new().route("/.well-known/authzen-configuration", get(metadata));
    let paths = ["evaluation", "evaluations", "search/subject", "search/resource", "search/action"];
    let with = |routes: Router<Front>, path| routes.route(&format!("{ROOT}/{path}"), post(serve));
    paths.into_iter().fold(routes, with).with_state(front)
}

/// What may be left to the defaults of a request with several questions. Members that nobody knows are for others.
#[derive(Clone, Debug, Default, Deserialize)]
struct Question {
    subject: Option<Entity>,
    action: Option<Action>,
    resource: Option<Entity>,
    context: Option<Map<String, Value>>,
}

#[derive(Clone, Debug, Deserialize)]
struct Entity {
    r#type: String,
    #[serde(default)]
    id: String,
    #[serde(default)]
    properties: Map<String, Value>,
}

#[derive(Clone, Debug, Deserialize)]
struct Action {
    name: String,
    #[serde(default)]
    properties: Map<String, Value>,
}

#[derive(Debug, Deserialize)]
struct Questions {
    #[serde(flatten)]
    defaults: Question,
    #[serde(default)]
    evaluations: Vec<Question>,
    #[serde(default)]
    options: Options,
}

#[derive(Debug, Default, Deserialize)]
struct Options {
    #[serde(default)]
    evaluations_semantic: Semantic,
}

#[derive(Clone, Copy, Debug, Default, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Semantic {
    #[default]
    ExecuteAll,
    DenyOnFirstDeny,
    PermitOnFirstPermit,
}

#[derive(Debug, Deserialize)]
struct Search {
    #[serde(flatten)]
    question: Question,
    #[serde(default)]
    page: Page,
}

#[derive(Debug, Default, Deserialize)]
struct Page {
    #[serde(default)]
    token: String,
    #[serde(default)]
    limit: u32,
}

impl Question {
    /// Returns the question with what it leaves to the defaults.
    fn or(self, defaults: &Self) -> Self {
        let defaults = defaults.clone();
        Self {
            subject: self.subject.or(defaults.subject),
            action: self.action.or(defaults.action),
            resource: self.resource.or(defaults.resource),
            context: self.context.or(defaults.context),
        }
    }

    /// Checks that nothing but what is `sought` is left open.
    fn complete(self, sought: AccessSought) -> Result<AccessQuestion, Error> {
        let missing = |what: &str| Error::invalid(format!("{what} is missing"));
        let named = |entity: &Option<Entity>| entity.as_ref().is_some_and(|entity| !entity.id.is_empty());
        if sought != AccessSought::Subject && !named(&self.subject) {
            return Err(missing("subject with type and id"));
        }
        if sought != AccessSought::Resource && !named(&self.resource) {
            return Err(missing("resource with type and id"));
        }
        if sought != AccessSought::Action && self.action.is_none() {
            return Err(missing("action with name"));
        }
        let (action, properties) =
            self.action.map(|action| (action.name, action.properties)).unwrap_or_default();
        Ok(AccessQuestion {
            subject: self.subject.map(Entity::into_wire),
            action,
            action_properties_json: object(properties),
            resource: self.resource.map(Entity::into_wire),
            context_json: object(self.context.unwrap_or_default()),
        })
    }
}

impl Entity {
    fn into_wire(self) -> AccessEntity {
        AccessEntity { r#type: self.r#type, id: self.id, properties_json: object(self.properties) }
    }
}

fn object(members: Map<String, Value>) -> Vec<u8> {
    if members.is_empty() { Vec::new() } else { Value::Object(members).to_string().into_bytes() }
}

/// Returns an answer in the terms of the protocol.
fn decision(answer: AccessAnswer) -> Value {
    let mut context = Map::new();
    let texts = [("id", answer.decision_id), ("code", answer.code), ("reason", answer.reason)];
    for (name, text) in texts.into_iter().filter(|(_, text)| !text.is_empty()) {
        context.insert(name.into(), text.into());
    }
    if !answer.conditions.is_empty() {
        context.insert("conditions".into(), answer.conditions.into());
    }
    json!({ "decision": answer.decision, "context": context })
}

async fn metadata(uri: Uri, headers: HeaderMap) -> Response {
    let base = address::base(&uri, &headers);
    let at = |path: &str| format!("{base}{ROOT}/{path}");
    let document = json!({
        "policy_decision_point": base,
        "access_evaluation_endpoint": at("evaluation"),
        "access_evaluations_endpoint": at("evaluations"),
        "search_subject_endpoint": at("search/subject"),
        "search_resource_endpoint": at("search/resource"),
        "search_action_endpoint": at("search/action"),
    });
    ([(header::CACHE_CONTROL, "public, max-age=300")], Json(document)).into_response()
}

async fn serve(
    State(front): State<Front>,
    Extension(peer): Extension<PeerInfo>,
    request: Request,
) -> Response {
    let (parts, body) = request.into_parts();
    let mut response = match answer(&front, &peer, &parts, body).await {
        Ok(answer) => ([(header::CACHE_CONTROL, "no-store")], Json(answer)).into_response(),
        Err(error) => problem(&error),
    };
    if let Some(id) = parts.headers.get(&REQUEST_ID) {
        response.headers_mut().insert(REQUEST_ID, id.clone());
    }
    response
}

async fn answer(front: &Front, peer: &PeerInfo, parts: &Parts, body: Body) -> Result<Value, Error> {
    let services = Services::new(front.authenticate(&parts.headers, peer).await?.services);
    let body = to_bytes(body, MAX_BYTES).await;
    let body =
        body.map_err(|_| Error::invalid(format!("the body has more than {MAX_BYTES} bytes, or broke off")))?;
    match parts.uri.path().strip_prefix(ROOT).unwrap_or_default() {
        "/evaluation" => one(services, read(&body)?).await,
        "/evaluations" => several(services, read(&body)?).await,
        "/search/subject" => search(services, AccessSought::Subject, read(&body)?).await,
        "/search/resource" => search(services, AccessSought::Resource, read(&body)?).await,
        _ => search(services, AccessSought::Action, read(&body)?).await,
    }
}

async fn one(services: Services<AsClient>, question: Question) -> Result<Value, Error> {
    let question = question.complete(AccessSought::Unspecified)?;
    let mut answers = ask(services, vec![question], AccessSemantic::All).await?;
    answers.pop().ok_or_else(|| Error::internal("a question has no answer"))
}

async fn several(services: Services<AsClient>, asked: Questions) -> Result<Value, Error> {
    let Questions { defaults, evaluations, options } = asked;
    if evaluations.is_empty() {
        return one(services, defaults).await;
    }
    let semantic = match options.evaluations_semantic {
        Semantic::ExecuteAll => AccessSemantic::All,
        Semantic::DenyOnFirstDeny => AccessSemantic::DenyOnFirstDeny,
        Semantic::PermitOnFirstPermit => AccessSemantic::PermitOnFirstPermit,
    };
    let questions = evaluations.into_iter().map(|one| one.or(&defaults).complete(AccessSought::Unspecified));
    let answers = ask(services, questions.collect::<Result<_, _>>()?, semantic).await?;
    Ok(json!({ "evaluations": answers }))
}

async fn ask(
    mut services: Services<AsClient>,
    questions: Vec<AccessQuestion>,
    semantic: AccessSemantic,
) -> Result<Vec<Value>, Error> {
    let request =
        EvaluateAccessRequest { questions, semantic: semantic.into(), ..EvaluateAccessRequest::default() };
    let answered = services.evaluate_access(request).await.map_err(|status| Error::from_status(&status))?;
    Ok(answered.into_inner().answers.into_iter().map(decision).collect())
}

async fn search(
    mut services: Services<AsClient>,
    sought: AccessSought,
    asked: Search,
) -> Result<Value, Error> {
    let request = SearchAccessRequest {
        question: Some(asked.question.complete(sought)?),
        sought: sought.into(),
        limit: asked.page.limit,
        cursor: asked.page.token,
        ..SearchAccessRequest::default()
    };
    let found = services.search_access(request).await.map_err(|status| Error::from_status(&status))?;
    let found = found.into_inner();
    let shown = |entity: AccessEntity| {
        if sought == AccessSought::Action {
            return json!({ "name": entity.id });
        }
        let properties: Value = serde_json::from_slice(&entity.properties_json).unwrap_or_default();
        json!({ "type": entity.r#type, "id": entity.id, "properties": properties })
    };
    let results: Vec<_> = found.found.into_iter().map(shown).collect();
    Ok(json!({ "page": { "next_token": found.next_cursor, "count": results.len() }, "results": results }))
}

fn read<'a, T: Deserialize<'a>>(body: &'a [u8]) -> Result<T, Error> {
    serde_json::from_slice(body).map_err(|error| Error::invalid(format!("the body can't be read: {error}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_takes_from_the_defaults_what_it_leaves_out() {
        let body = br#"{
            "subject": {"type": "user", "id": "ann"}, "action": {"name": "tool.invoke"},
            "evaluations": [{"resource": {"type": "tool", "id": "a"}}, {"resource": {"type": "tool"}}],
            "options": {"evaluations_semantic": "deny_on_first_deny"}, "later": 1}"#;
        let Questions { defaults, evaluations, options } = read(body).unwrap();
        assert!(matches!(options.evaluations_semantic, Semantic::DenyOnFirstDeny));
        let mut all =
            evaluations.into_iter().map(|one| one.or(&defaults).complete(AccessSought::Unspecified));
        let first = all.next().unwrap().unwrap();
        assert_eq!((first.subject.unwrap().id.as_str(), first.action.as_str()), ("ann", "tool.invoke"));
        assert!(all.next().unwrap().is_err(), "a resource without an id is no question");
        assert!(defaults.clone().complete(AccessSought::Resource).is_ok());
        assert!(defaults.complete(AccessSought::Subject).is_err());
    }
}
