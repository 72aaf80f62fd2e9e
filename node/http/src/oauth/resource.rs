//! Reads what a client wants its tokens for.
//!
//! Source: RFC 8707 §2.

use aesp_identity::Audience;
use aesp_node_guard::toolset::decode;
use aesp_oauth::{Error as Refusal, ErrorKind, Parameters, Url};

use super::Server;
use crate::mcp::toolset_segment;

impl Server {
    /// Returns the one audience that a request's `resource` parameters name.
    pub(super) fn audience(&self, parameters: &Parameters) -> Result<Audience, Refusal> {
        let issuer = Url::parse(&self.issuer).ok();
        let is_here = |resource: &Url| {
            let authority = resource.authority();
            issuer.as_ref().is_some_and(|issuer| issuer.authority() == authority)
                || self.names.admit(Some(authority), None).is_ok()
        };
        audience(parameters.resources(), is_here)
    }
}

fn audience(resources: &[String], is_here: impl Fn(&Url) -> bool) -> Result<Audience, Refusal> {
    let mut wanted = Audience::Granted;
    for resource in resources {
        let address = Url::parse(resource).ok().filter(&is_here);
        let address = address.ok_or_else(|| invalid_target("the resource is not of this Host"))?;
        let named = audience_at(address.path())?;
        if wanted != Audience::Granted && wanted != named {
            return Err(invalid_target(
                "a token is for the whole Host or for one toolset; name one resource",
            ));
        }
        wanted = named;
    }
    Ok(wanted)
}

fn audience_at(path: &str) -> Result<Audience, Refusal> {
    match toolset_segment(path) {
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

    fn read(paths: &[&str]) -> Result<Audience, ErrorKind> {
        let resources = Vec::from_iter(paths.iter().map(|path| format!("https://host.example{path}")));
        audience(&resources, |url| url.host_str() == Some("host.example")).map_err(|refusal| refusal.kind)
    }

    #[test]
    fn only_a_toolsets_address_names_a_toolset() {
        assert_eq!(read(&[]), Ok(Audience::Granted));
        assert_eq!(read(&["", "/", "/mcp", "/mcp/", "/v1"]), Ok(Audience::Host));
        let spellings = ["/mcp/my%20team", "/mcp/my team/", ":443/mcp/%6Dy%20team?from=wiki"];
        assert_eq!(read(&spellings), Ok(Audience::Toolset("my team".into())));
    }

    #[test]
    fn what_no_token_can_be_for_is_refused() {
        let cases: [&[&str]; 5] = [
            &["/mcp/a/b"],
            &["/mcp/a", "/mcp/b"],
            &["/mcp/a", "/mcp"],
            &[".other.example/mcp/a"],
            &[":x/mcp"],
        ];
        for paths in cases {
            assert_eq!(read(paths), Err(ErrorKind::InvalidTarget), "{paths:?}");
        }
    }
}
