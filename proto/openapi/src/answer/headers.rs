//! Chooses the headers that a caller sees. Any other may hold a session or a credential, as `Set-Cookie` does.

use http::StatusCode;

use super::Answer;

/// Those that lead to more: further pages, what was made, a job's state, the next request's condition.
const ALWAYS: [&str; 20] = [
    "Location",
    "Link",
    "Retry-After",
    "ETag",
    "Content-Range",
    "Content-Disposition",
    "Allow",
    "Operation-Location",
    "Azure-AsyncOperation",
    "X-Total",
    "X-Total-Count",
    "X-Total-Pages",
    "X-WP-Total",
    "X-WP-TotalPages",
    "X-Next-Page",
    "X-Next-Cursor",
    "X-Pagination",
    "X-MS-Continuation",
    "Deprecation",
    "Sunset",
];
/// Those that explain a failure.
const OF_FAILURES: [&str; 7] = [
    "WWW-Authenticate",
    "RateLimit",
    "RateLimit-Remaining",
    "RateLimit-Reset",
    "X-RateLimit-Remaining",
    "X-RateLimit-Reset",
    "X-Request-Id",
];
/// Those that are the answer to `HEAD`.
const WITHOUT_BODY: [&str; 3] = ["Content-Type", "Content-Length", "Last-Modified"];

/// Returns a line for each header that is shown.
pub(super) fn shown(answer: &Answer<'_>, redact: &dyn Fn(&str) -> String) -> Vec<String> {
    let mut names: Vec<&str> = ALWAYS.to_vec();
    if !answer.has_succeeded() {
        names.extend(OF_FAILURES);
    } else if answer.body.is_empty() && answer.status == StatusCode::OK {
        names.extend(WITHOUT_BODY);
    }
    for name in answer.declared {
        if !names.iter().any(|known| known.eq_ignore_ascii_case(name)) {
            names.push(name);
        }
    }
    let mut lines = Vec::new();
    for name in names {
        for value in answer.headers.get_all(name).iter().filter(|value| !value.is_empty()) {
            lines.push(format!("{name}: {}", redact(&String::from_utf8_lossy(value.as_bytes()))));
        }
    }
    lines
}
