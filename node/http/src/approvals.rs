//! Approval links (`/approvals/TOKEN`). Opening a link decides nothing, because mail scanners open links too. The page shows a confirmation
//! form, and submitting it records the decision.

use std::sync::Arc;

use aesp_node_tls::PeerInfo;
use aesp_oauth::Parameters;
use aesp_proto::{
    Error, ErrorCode,
    v1::{
        ApprovalLink, DecideByLinkRequest, ReadApprovalLinkRequest,
        approval_link_service_client::ApprovalLinkServiceClient,
    },
};
use askama::Template;
use axum::{
    Extension, Router,
    extract::{DefaultBodyLimit, Path, State},
    http::{HeaderMap, StatusCode},
    response::Response,
    routing::get,
};

use super::{
    Front,
    inside::AsClient,
    page::{Notice, page},
};

/// A comment is at most 4 KiB, written in more.
const BODY_BYTES: usize = 16 * 1024;

/// Returns the routes of the endpoint.
pub(super) fn router(front: Front) -> Router {
    Router::new()
        .route("/approvals/{token}", get(ask).post(decide))
        .layer(DefaultBodyLimit::max(BODY_BYTES))
        .with_state(Arc::new(front))
}

fn links(front: &Front, headers: &HeaderMap, peer: &PeerInfo) -> ApprovalLinkServiceClient<AsClient> {
    ApprovalLinkServiceClient::new(front.inside.as_client(headers, peer))
}

/// Shows what a link is for.
async fn ask(
    State(front): State<Arc<Front>>,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    Path(token): Path<String>,
) -> Response {
    match links(&front, &headers, &peer).read_approval_link(ReadApprovalLinkRequest { token }).await {
        Ok(link) => page(StatusCode::OK, &Question { link: link.into_inner() }),
        Err(status) => problem(&Error::from_status(&status)),
    }
}

/// Takes the decision.
async fn decide(
    State(front): State<Arc<Front>>,
    Extension(peer): Extension<PeerInfo>,
    headers: HeaderMap,
    Path(token): Path<String>,
    body: String,
) -> Response {
    let comments = match Parameters::read(&body) {
        Ok(sent) => sent.get("comments").unwrap_or_default().trim().to_owned(),
        Err(refusal) => return problem(&Error::invalid(refusal.description)),
    };
    match links(&front, &headers, &peer).decide_by_link(DecideByLinkRequest { token, comments }).await {
        Ok(link) => {
            let link = link.into_inner();
            let title =
                if link.decision == "APPROVE" { "You have approved it" } else { "You have rejected it" };
            let what = format!("{} {}", link.artifact_type, link.artifact_id);
            let now = format!("The request is {} now.", link.status.to_lowercase());
            page(StatusCode::OK, &Notice { title, problem: "", lines: &[&what, &now] })
        }
        Err(status) => problem(&Error::from_status(&status)),
    }
}

#[derive(Template)]
#[template(path = "question.html")]
struct Question {
    link: ApprovalLink,
}

fn problem(error: &Error) -> Response {
    let status = match error.code() {
        ErrorCode::StateConflict => StatusCode::CONFLICT,
        _ if error.is_retryable() => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::FORBIDDEN,
    };
    let next = error.remediation();
    page(
        status,
        &Notice { title: "This link decides nothing", problem: error.message(), lines: next.as_slice() },
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_others_say_stays_text() {
        let evil = "<script>alert('x')</script>".to_owned();
        let link = ApprovalLink {
            artifact_id: evil.clone(),
            content: evil.clone(),
            requester_name: evil.clone(),
            justification: evil,
            decision: "APPROVE".into(),
            status: "PENDING".into(),
            ..ApprovalLink::default()
        };
        let shown = Question { link: link.clone() }.to_string();
        assert!(!shown.contains("<script") && shown.contains("<button>Approve</button>"), "{shown}");
        let over = Question { link: ApprovalLink { status: "APPROVED".into(), ..link } }.to_string();
        assert!(!over.contains("<button>"), "{over}");
    }
}
