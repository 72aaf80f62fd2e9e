//! The pages on which a person decides on their agent's held call (`/confirm/ID`), and ends the targets that they have allowed
//! (`/confirm/allowed`). They use the console's login, as the pages under `/connect` do. The link is no secret: the agent has it.

use aesp_call::{ConsoleUser, ShownCall};
use aesp_governance::{Choice, Status};
use aesp_node_tls::PeerInfo;
use aesp_oauth::Parameters;
use aesp_proto::{ApprovalId, ContainmentId, Error, ErrorCode, printable_line};
use askama::Template;
use axum::{
    Extension, Router,
    extract::{DefaultBodyLimit, Path, State},
    http::{HeaderMap, Method, StatusCode, Uri},
    response::{IntoResponse, Redirect, Response},
    routing::get,
};

use crate::{Front, console, page::page};

const ALLOWED_PATH: &str = "/confirm/allowed";
const BODY_BYTES: usize = 1_024;

/// Returns the routes of the pages.
pub(super) fn router(front: Front) -> Router {
    Router::new()
        .route(ALLOWED_PATH, get(allowed).post(allowed))
        .route("/confirm/{id}", get(held).post(held))
        .layer(DefaultBodyLimit::max(BODY_BYTES))
        .with_state(front)
}

#[derive(Template)]
#[template(path = "confirm.html")]
struct Question<'a> {
    person: &'a str,
    held: ShownCall,
    /// A release is bound to the session, so only an allowance still helps.
    has_session_ended: bool,
}

#[derive(Template)]
#[template(path = "allowed.html")]
struct Allowed<'a> {
    person: &'a str,
    targets: Vec<AllowedTarget>,
}

struct AllowedTarget {
    id: String,
    name: String,
    until: String,
}

#[derive(Template)]
#[template(path = "confirmed.html")]
struct Outcome<'a> {
    title: &'a str,
    /// Empty if nothing went wrong.
    problem: &'a str,
    next: &'a str,
    /// Empty if nobody is known.
    person: &'a str,
}

/// Shows a held call, or takes the decision on it. Opening the page decides nothing.
async fn held(
    State(front): State<Front>,
    Extension(peer): Extension<PeerInfo>,
    Path(id): Path<String>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    form: String,
) -> Response {
    let user = match enter(&front, &method, &uri, &headers, &peer).await {
        Ok(user) => user,
        Err(response) => return *response,
    };
    let Ok(id) = id.parse::<ApprovalId>() else {
        return refusal(name(&user), &Error::invalid("the link is incomplete").remedy("copy all of it"));
    };
    let answer = if method == Method::POST {
        Box::pin(decide(&front, &user, id, &form)).await
    } else {
        Box::pin(ask(&front, &user, id)).await
    };
    answer.unwrap_or_else(|error| refusal(name(&user), &error))
}

async fn ask(front: &Front, user: &ConsoleUser, id: ApprovalId) -> Result<Response, Error> {
    let call = front.handles.calls.held_call(user, id).await?;
    let person = name(user);
    if call.status == Status::Pending {
        let has_session_ended = Box::pin(has_session_ended(front, user, id)).await?;
        return Ok(page(StatusCode::OK, &Question { person, held: call, has_session_ended }));
    }
    let next = format!("The request for this call of {} is {}.", call.tool, call.status.as_str());
    Ok(page(
        StatusCode::OK,
        &Outcome { title: "There is nothing to decide", problem: "", next: &next, person },
    ))
}

/// Returns whether a held call can run only in a session that takes no more calls. The user must have been found to be the call's person.
async fn has_session_ended(front: &Front, user: &ConsoleUser, id: ApprovalId) -> Result<bool, Error> {
    let handles = &front.handles;
    let tenant = user.caller.tenant();
    let read = handles
        .store
        .run(move |tx| Box::pin(async move { Ok::<_, Error>(aesp_governance::get(tx, tenant, id).await?) }));
    let approval = read.await?;
    let Some(session) = approval.artifact.only_session() else { return Ok(false) };
    let named = session.to_string();
    let view = handles.views.get(tenant).await?;
    let now = handles.clock.now();
    let is_contained =
        view.threats.measures(now).any(|one| one.target == named && one.action.name() == "end_session");
    Ok(is_contained || !handles.sessions.lives(tenant, session).await?)
}

async fn decide(front: &Front, user: &ConsoleUser, id: ApprovalId, form: &str) -> Result<Response, Error> {
    let chosen = field(form, "choice")?;
    let choice = Choice::ALL.into_iter().find(|choice| choice.as_str() == chosen).ok_or_else(unreadable)?;
    front.handles.calls.confirm(user, id, choice).await?;
    let goes_on = "Your agent goes on if it is still waiting. Otherwise, ask it to make the same call again.";
    let (title, next) = match choice {
        Choice::Once if Box::pin(has_session_ended(front, user, id)).await? => (
            "The call's session has ended",
            "Your release holds only in that session. Ask your agent to make the call again, and then allow its targets for a day.",
        ),
        Choice::Once => ("The call may run once", goes_on),
        Choice::Allow => ("The targets are allowed for a day", goes_on),
        Choice::Refuse => {
            // INVARIANT R1: a refused call is refused on every node when this returns.
            front.handles.propagation.apply(user.caller.tenant()).await?;
            (
                "The call is refused",
                "Your agent may be following a text that it read. Check what else it did.",
            )
        }
    };
    Ok(page(StatusCode::OK, &Outcome { title, problem: "", next, person: name(user) }))
}

/// Lists the targets that the user has allowed, or ends one.
async fn allowed(
    State(front): State<Front>,
    Extension(peer): Extension<PeerInfo>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    form: String,
) -> Response {
    let user = match enter(&front, &method, &uri, &headers, &peer).await {
        Ok(user) => user,
        Err(response) => return *response,
    };
    let answer = if method == Method::POST {
        Box::pin(end(&front, &user, &form)).await
    } else {
        Box::pin(list(&front, &user)).await
    };
    answer.unwrap_or_else(|error| refusal(name(&user), &error))
}

async fn list(front: &Front, user: &ConsoleUser) -> Result<Response, Error> {
    let allowances = front.handles.calls.allowed_targets(user).await?;
    let targets = allowances.iter().map(|allowance| AllowedTarget {
        id: allowance.id.to_string(),
        name: printable_line(&allowance.name),
        until: allowance.until().rfc3339().unwrap_or_default(),
    });
    Ok(page(StatusCode::OK, &Allowed { person: name(user), targets: targets.collect() }))
}

async fn end(front: &Front, user: &ConsoleUser, form: &str) -> Result<Response, Error> {
    let id = field(form, "end")?.parse::<ContainmentId>().map_err(|_| unreadable())?;
    front.handles.calls.end_allowance(user, id).await?;
    Ok(Redirect::to(ALLOWED_PATH).into_response())
}

/// Returns who is logged in. Refuses a form that another site has sent.
async fn enter(
    front: &Front,
    method: &Method,
    uri: &Uri,
    headers: &HeaderMap,
    peer: &PeerInfo,
) -> Result<ConsoleUser, Box<Response>> {
    if *method == Method::POST && !console::is_same_origin(headers) {
        let error = Error::new(ErrorCode::PermissionDenied, "another site sent this form");
        return Err(Box::new(refusal("", &error.remedy("open the link yourself"))));
    }
    let user = Box::pin(console::person(front, headers, peer)).await;
    user.map_err(|absent| Box::new(absent.into_response(uri, |error| refusal("", error))))
}

fn name(user: &ConsoleUser) -> &str {
    user.caller.principal().name.as_str()
}

fn field(form: &str, key: &str) -> Result<String, Error> {
    let sent = Parameters::read(form).map_err(|_| unreadable())?;
    sent.get(key).map(str::to_owned).ok_or_else(unreadable)
}

fn unreadable() -> Error {
    Error::invalid("the form can't be read").remedy("reload the page")
}

fn refusal(person: &str, error: &Error) -> Response {
    let status = StatusCode::from_u16(error.http_status()).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let next = error.remediation().map(|next| format!("Next: {next}")).unwrap_or_default();
    page(status, &Outcome { title: "This can't go on", problem: error.message(), next: &next, person })
}

#[cfg(test)]
mod tests {
    use aesp_call::ShownTarget;

    use super::*;

    #[test]
    fn a_call_whose_session_has_ended_can_only_be_allowed_or_refused() {
        for has_session_ended in [false, true] {
            let held = ShownCall {
                account: "ann".into(),
                tool: "send".into(),
                arguments: "{}".into(),
                tokens: Vec::new(),
                targets: Vec::new(),
                status: Status::Pending,
            };
            let text = Question { person: "ann", held, has_session_ended }.to_string();
            assert_eq!(text.contains("session has ended"), has_session_ended);
            assert_eq!(text.contains("value=\"once\""), !has_session_ended);
            assert!(text.contains("value=\"allow\""));
        }
    }

    #[test]
    fn what_an_outsider_or_the_agent_wrote_stays_text() {
        let markup = "\"><script>alert('x')</script>";
        let shown = |target| ShownTarget {
            target,
            masked: Some(markup.into()),
            planted_hosts: vec![markup.into()],
            planted_programs: vec![markup.into()],
            source_tool: markup.into(),
        };
        let call = ShownCall {
            account: markup.into(),
            tool: markup.into(),
            arguments: markup.into(),
            tokens: vec![markup.into()],
            targets: vec![shown(Some(markup.into())), shown(None)],
            status: Status::Pending,
        };
        let targets = vec![AllowedTarget { id: markup.into(), name: markup.into(), until: markup.into() }];
        let pages = [
            Question { person: markup, held: call, has_session_ended: false }.to_string(),
            Allowed { person: markup, targets }.to_string(),
            Outcome { title: markup, problem: markup, next: markup, person: markup }.to_string(),
        ];
        for text in pages {
            assert!(!text.contains("<script") && text.contains("&#60;script&#62;"), "{text}");
        }
    }
}
