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
    page::{escape, page},
};

/// A comment is at most 4 KiB, written in more.
const BODY_BYTES: usize = 16 * 1024;

/// Returns the routes of the door.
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
        Ok(link) => page(StatusCode::OK, &question(&link.into_inner())),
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
            let what = if link.decision == "APPROVE" { "approved" } else { "rejected" };
            let body = format!(
                "<h1>You have {what} it</h1><p>{} {}</p><p>The request is {} now.</p>",
                escape(&link.artifact_type),
                escape(&link.artifact_id),
                escape(&link.status.to_lowercase())
            );
            page(StatusCode::OK, &body)
        }
        Err(status) => problem(&Error::from_status(&status)),
    }
}

fn question(link: &ApprovalLink) -> String {
    let decides = link.decision == "APPROVE";
    let (verb, button) = if decides { ("agree to", "Approve") } else { ("refuse", "Reject") };
    let mut body = format!(
        "<h1>Do you {verb} this?</h1><p>{} asks in {}, and you decide as {}.</p><p><strong>{} {}</strong></p>",
        escape(&link.requester_name),
        escape(&link.tenant_name),
        escape(&link.approver_name),
        escape(&link.artifact_type),
        escape(&link.artifact_id),
    );
    if !link.justification.is_empty() {
        body.push_str(&format!("<p>{}</p>", escape(&link.justification)));
    }
    body.push_str(&format!("<pre><code>{}</code></pre>", escape(&link.content)));
    if link.status == "PENDING" {
        // Without an action it is sent to this page's own address.
        body.push_str(&format!(
            "<form method=\"post\"><label for=\"comments\">Comment</label>\
             <input id=\"comments\" name=\"comments\" maxlength=\"1000\"><button>{button}</button></form>"
        ));
    } else {
        body.push_str(&format!(
            "<p>There is nothing to decide: it is {}.</p>",
            escape(&link.status.to_lowercase())
        ));
    }
    body
}

fn problem(error: &Error) -> Response {
    let status = match error.code() {
        ErrorCode::StateConflict => StatusCode::CONFLICT,
        _ if error.is_retryable() => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::FORBIDDEN,
    };
    let next = error.remediation().map(|next| format!("<p>{}</p>", escape(next))).unwrap_or_default();
    let text = escape(error.message());
    page(
        status,
        &format!("<h1>This link decides nothing</h1><p class=\"problem\" role=\"alert\">{text}</p>{next}"),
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
        let shown = question(&link);
        assert!(!shown.contains("<script") && shown.contains("<button>Approve</button>"), "{shown}");
        let over = question(&ApprovalLink { status: "APPROVED".into(), ..link });
        assert!(!over.contains("<button>"), "{over}");
    }
}
