//! Reads what a client wants its tokens for.
//!
//! Source: RFC 8707 §2.

use aesp_identity::Audience;
use aesp_node_guard::toolset::decode;
use aesp_oauth::{Error as Refusal, ErrorKind, Parameters, Url};

use super::Server;
use crate::mcp::toolset_segment;

impl Server {
    /// Returns the toolset that a user is asked to log in for. A client that names another host would send the tokens there.
    pub(super) fn toolset_to_authorize(&self, parameters: &Parameters) -> Result<Option<String>, Refusal> {
        if !parameters.resources().iter().all(|resource| self.is_here(resource)) {
            return Err(invalid_target("the resource is not of this Host"));
        }
        Ok(audience(parameters.resources())?.toolset().map(str::to_owned))
    }

    fn is_here(&self, resource: &str) -> bool {
        let Ok(resource) = Url::parse(resource) else { return false };
        let authority = resource.authority();
        Url::parse(&self.issuer).is_ok_and(|issuer| issuer.authority() == authority)
            || self.names.admit(Some(authority), None).is_ok()
    }
}

/// Returns the one audience that a request's `resource` parameters name.
///
/// Only their paths count. Programs may send any text here, or know the Host by a proxy's name, and a toolset only narrows a token.
pub(super) fn audience(resources: &[String]) -> Result<Audience, Refusal> {
    let mut wanted = Audience::Granted;
    for resource in resources {
        let named = audience_of(resource)?;
        if wanted != Audience::Granted && wanted != named {
            return Err(invalid_target(
                "a token is for the whole Host or for one toolset; name one resource",
            ));
        }
        wanted = named;
    }
    Ok(wanted)
}

fn audience_of(resource: &str) -> Result<Audience, Refusal> {
    let url = Url::parse(resource).ok();
    let path = url.as_ref().map_or(resource, Url::path);
    // An address without its scheme, or with a proxy's prefix, must not get a token for the whole Host.
    match path.find("/mcp/").and_then(|start| toolset_segment(&path[start..])) {
        None => Ok(Audience::Host),
        Some(segment) if segment.contains('/') => {
            Err(invalid_target("a toolset's address ends in /mcp/NAME"))
        }
        Some(segment) => Ok(Audience::Toolset(decode(segment.as_bytes()))),
    }
}

fn invalid_target(why: &str) -> Refusal {
    Refusal::new(ErrorKind::InvalidTarget, why)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(resources: &[&str]) -> Result<Audience, ErrorKind> {
        let resources = Vec::from_iter(resources.iter().copied().map(str::to_owned));
        audience(&resources).map_err(|refusal| refusal.kind)
    }

    #[test]
    fn what_names_no_toolset_is_the_whole_host() {
        assert_eq!(read(&[]), Ok(Audience::Granted));
        let spellings = [
            "https://host.example",
            "https://host.example/mcp",
            "https://host.example/mcp/",
            "https://192.0.2.7:8443/v1",
            "https://mcp/v1",
            "urn:example:host",
            "aesp",
        ];
        assert_eq!(read(&spellings), Ok(Audience::Host));
    }

    #[test]
    fn every_spelling_of_a_toolsets_address_names_it() {
        let spellings = [
            "https://host.example/mcp/my%20team",
            "https://host.example/mcp/my team/",
            "HTTPS://HOST.example:443/mcp/%6Dy%20team?from=wiki",
            "https://proxy.example/aesp/mcp/my%20team",
            "localhost:8443/mcp/my%20team",
            "host.example/mcp/my%20team",
        ];
        assert_eq!(read(&spellings), Ok(Audience::Toolset("my team".into())));
    }

    #[test]
    fn what_no_token_can_be_for_is_refused() {
        let cases: [&[&str]; 3] = [&["/mcp/a/b"], &["/mcp/a", "/mcp/b"], &["/mcp/a", "/mcp"]];
        for resources in cases {
            assert_eq!(read(resources), Err(ErrorKind::InvalidTarget), "{resources:?}");
        }
    }
}
