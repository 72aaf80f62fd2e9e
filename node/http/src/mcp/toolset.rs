//! Serves a toolset at `/mcp/NAME`. The path becomes the header that the guard reads, so all that is done for the request goes through the
//! toolset, on every node.

use aesp_mcp::{Refusal, refusal};
use aesp_node_guard::toolset::{HEADER, decode, header_value, named};
use aesp_node_tls::PeerInfo;
use aesp_proto::Error;
use axum::{extract::Request, response::Response};

use super::endpoint::{Endpoint, McpRequest, json};

/// Returns what follows `/mcp/` in a path: a toolset's name, still percent-encoded.
pub(crate) fn toolset_segment(path: &str) -> Option<&str> {
    let rest = path.strip_prefix("/mcp/")?;
    let segment = rest.strip_suffix('/').unwrap_or(rest);
    (!segment.is_empty()).then_some(segment)
}

/// Makes a request go through the toolset in its path. Whether there is one is not looked up before its sender is known.
pub(super) fn direct(request: &mut Request) -> Result<(), Error> {
    let name = toolset_segment(request.uri().path()).map(|segment| decode(segment.as_bytes()));
    if named(request.headers()).is_some_and(|other| name.as_deref() != Some(&*other)) {
        return Err(Error::invalid("an MCP client chooses its toolset by the address")
            .remedy("leave out the header aesp-toolset, and connect to /mcp/NAME"));
    }
    if let Some(name) = name {
        request.headers_mut().insert(HEADER, header_value(&name));
        request.extensions_mut().get_or_insert_default::<PeerInfo>().at_toolset = true;
    }
    Ok(())
}

impl Endpoint {
    /// Refuses a request to a toolset that its caller's tenant doesn't have, and notes the mode of one that it has.
    pub(super) async fn check_toolset(&self, mcp_request: &mut McpRequest) -> Result<(), Response> {
        let caller = &mcp_request.client.caller;
        if caller.toolset().is_none() {
            return Ok(());
        }
        let view = self.front.handles.views.get(caller.tenant()).await;
        let view = view.map_err(|error| mcp_request.failed(&Error::from(error)))?;
        let Some(error) = view.offer_to(caller).err() else {
            mcp_request.searches = view.is_searched_by(caller);
            return Ok(());
        };
        self.metrics.refused.with_label_values(&["toolset"]).inc();
        // In a session, clients take 404 for its end, and don't show why.
        let status = if mcp_request.named.is_some() { 200 } else { 404 };
        Err(json(status, refusal(Some(&mcp_request.id), &Refusal::of(&error).not_started())))
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;

    use super::*;

    /// Returns the toolset that the guard finds.
    fn directed(path: &str, header: Option<&str>) -> Result<Option<String>, Error> {
        let mut request = Request::post(path).body(Body::empty()).unwrap();
        request.headers_mut().extend(header.map(|name| (HEADER, header_value(name))));
        direct(&mut request)?;
        let name = named(request.headers()).map(|name| name.to_string());
        let is_marked = request.extensions().get::<PeerInfo>().is_some_and(|peer| peer.at_toolset);
        assert_eq!(is_marked, name.is_some());
        Ok(name)
    }

    #[test]
    fn the_path_names_the_toolset_and_no_header_changes_it() {
        for (path, expected) in [
            ("/mcp", None),
            ("/mcp/", None),
            ("/mcp/sales", Some("sales")),
            ("/mcp/sales/?from=wiki", Some("sales")),
            ("/mcp/mcp/", Some("mcp")),
            ("/mcp/50%25%2Fday", Some("50%/day")),
            ("/.well-known/oauth-protected-resource/mcp/sales", None),
        ] {
            assert_eq!(directed(path, None).unwrap().as_deref(), expected, "{path}");
            assert!(directed(path, Some("support")).is_err(), "{path}");
        }
        assert_eq!(directed("/mcp/sales", Some("sales")).unwrap().as_deref(), Some("sales"));
    }
}
