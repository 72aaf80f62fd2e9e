use axum::http::{HeaderMap, Uri, header};

/// Returns the address of the Host as the client calls it, without a path.
pub(super) fn base(uri: &Uri, headers: &HeaderMap) -> String {
    let named = headers.get(header::HOST).and_then(|host| host.to_str().ok());
    let host = uri.authority().map(|authority| authority.as_str()).or(named).unwrap_or("localhost");
    format!("https://{host}")
}
