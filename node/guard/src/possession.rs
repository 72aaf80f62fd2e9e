//! Verifies DPoP proofs of key possession, once, at the node that receives the request. Later stages see only [`Shown`], which identifies
//! the proven key; authentication compares it with the key that the token is bound to.
//!
//! Source: RFC 9449.

use std::sync::Arc;

use aesp_call::Shown;
use aesp_identity::{Possession, Refusal};
use aesp_mcp::Threshold;
use aesp_node_config::Config;
use aesp_node_tls::PeerInfo;
use aesp_proto::{Clock, Error, ErrorCode};
use http::{HeaderName, HeaderValue, Request, header};
use quick_cache::sync::Cache;

use crate::guard::{bearer, credentials};

const PROOF: HeaderName = HeaderName::from_static("dpop");
/// Proofs that are remembered, so that none is good twice. Those of a minute are enough.
const REMEMBERED: usize = 100_000;

/// Checks proofs. Cheap to clone.
#[derive(Clone)]
pub struct Possessions(Arc<Inner>);

struct Inner {
    /// What clients call this Host.
    names: Threshold,
    seen: Cache<[u8; 32], ()>,
    clock: Arc<dyn Clock>,
}

impl Possessions {
    /// Starts with no proofs seen.
    pub fn new(config: &Config, clock: Arc<dyn Clock>) -> Self {
        let issuer = aesp_outbound::url(&config.issuer());
        let mut names = config.mcp.hosts.clone();
        names.extend(issuer.and_then(|issuer| issuer.host_str().map(str::to_owned)));
        Self(Arc::new(Inner { names: Threshold::new(&names, &[]), seen: Cache::new(REMEMBERED), clock }))
    }

    /// Notes which key a request shows, if it shows one. Its token is then taken as that of a bearer.
    ///
    /// # Errors
    /// `INVALID_CREDENTIALS` if the proof proves nothing, or was used before at this node.
    pub(crate) fn take<B>(&self, request: &mut Request<B>) -> Result<(), Error> {
        if !request.headers().contains_key(PROOF) {
            return Ok(());
        }
        let headers = request.headers();
        let mut proofs = headers.get_all(PROOF).iter();
        let Some(proof) = proofs.next().and_then(|proof| proof.to_str().ok()) else {
            return Err(refused(Refusal::Malformed));
        };
        if proofs.next().is_some() {
            return Err(refused(Refusal::Malformed));
        }
        let token = credentials(headers, "DPoP").or_else(|| bearer(headers));
        let path = request.uri().path();
        let is_here = |address: &str| {
            aesp_outbound::url(address).is_some_and(|address| {
                address.path() == path && self.0.names.admit(address.host_str(), None).is_ok()
            })
        };
        let now = self.0.clock.now();
        let read =
            Possession::read(proof, request.method().as_str(), is_here, token, now).map_err(refused)?;
        let mut is_new = false;
        let noted = self.0.seen.get_or_insert_with(&read.id, || {
            is_new = true;
            Ok::<_, Error>(())
        });
        noted?;
        if !is_new {
            return Err(refused(Refusal::Reused));
        }
        let bearer = token.map(|token| HeaderValue::try_from(format!("Bearer {token}"))).transpose();
        if let Some(mut bearer) = bearer.map_err(|_| refused(Refusal::Malformed))? {
            bearer.set_sensitive(true);
            request.headers_mut().insert(header::AUTHORIZATION, bearer);
        }
        request.headers_mut().remove(PROOF);
        request.extensions_mut().get_or_insert_default::<PeerInfo>().shown = Shown::Key(read.key);
        Ok(())
    }
}

fn refused(refusal: Refusal) -> Error {
    let why = match refusal {
        Refusal::Reused => "it was used before",
        Refusal::Expired | Refusal::NotYetValid => "its timestamp is out of range",
        Refusal::Audience => "it is for another request",
        Refusal::Bound => "it is for another token",
        Refusal::Signature => "its signature is wrong",
        _ => "it is malformed",
    };
    Error::new(ErrorCode::InvalidCredentials, format!("the client's DPoP proof is not valid: {why}"))
        .remedy("make a new proof for each request, with the clock set right (RFC 9449 §4)")
}
