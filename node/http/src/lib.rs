//! The endpoints of the HTTPS listener, for clients that don't use gRPC.
//!
//! An endpoint only translates requests and makes no access decisions. It identifies the caller (an API key is exchanged for an access
//! token, which is cached) and calls the gRPC services in process, through [`Inside`] and the same guard. Authentication, forwarding to a
//! session's owner node, limits and auditing are therefore the same for every protocol. Only the pages that confirm a held call have no RPC,
//! because no token may do that; they call `aesp-call`, which decides.

mod address;
mod approvals;
mod authzen;
mod confirm;
mod connect;
mod console;
mod cookies;
mod inside;
mod login;
mod mcp;
mod oauth;
mod page;
mod problem;
mod refresh;
mod rest;
mod scim;
mod tiles;
mod unknown_route;

use std::sync::Arc;

use aesp_audit::Recorder;
use aesp_call::{Authenticator, Calls, Views};
use aesp_cluster::Ownership;
use aesp_identity::Tokens;
use aesp_node_config::Config;
use aesp_node_guard::{Others, guard::Guard};
use aesp_node_propagation::Propagation;
use aesp_node_tls::PeerInfo;
use aesp_oauth::Seal;
use aesp_proto::{Clock, Entropy, Error, TenantId};
use aesp_storage::Store;
use axum::{
    Router,
    extract::{Request, State},
    http::{HeaderName, header},
    middleware::{self, Next},
    response::Response,
    routing::MethodRouter,
};
use prometheus::Registry;

use login::Logins;

pub use inside::Inside;
pub use mcp::Conversations;

/// What the endpoints use besides the services. Cheap to clone.
#[derive(Clone)]
pub struct Handles {
    /// Has the key that seals OAuth state.
    pub store: Store,
    /// Names the issuer.
    pub tokens: Arc<Tokens>,
    /// Signals changes to MCP clients that listen.
    pub views: Views,
    /// Checks those clients again while they listen.
    pub authenticator: Authenticator,
    /// Finds which of their tools changed.
    pub calls: Calls,
    /// Keeps their tasks.
    pub sessions: aesp_session::Sessions,
    /// Says whether this node may act.
    pub ownership: Ownership,
    /// Relays what MCP clients send to the node that has their stream.
    pub others: Others,
    /// Makes a person's refusal of a call hold on every node.
    pub propagation: Propagation,
    /// Counts refusals.
    pub recorder: Recorder,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For ids.
    pub entropy: Entropy,
}

/// What the endpoints have in common. Cheap to clone.
#[derive(Clone)]
pub struct Front {
    pub(crate) handles: Handles,
    pub(crate) guard: Guard,
    /// The Host's own services, behind the guard.
    pub(crate) inside: Inside,
    /// Other nodes' messages about MCP clients arrive here, too.
    pub conversations: Conversations,
    logins: Arc<Logins>,
}

impl Front {
    /// Creates the state that the endpoints share.
    pub fn new(handles: Handles, guard: Guard, inside: Inside) -> Self {
        Self {
            handles,
            guard,
            logins: Arc::new(Logins::new(inside.clone())),
            inside,
            conversations: Conversations::default(),
        }
    }

    /// Returns the key for what browsers and OAuth clients keep for the Host. Every node has the same.
    async fn seal(&self) -> Result<Seal, Error> {
        let store = &self.handles.store;
        let keys = store
            .run(|tx| Box::pin(async move { Ok::<_, Error>(tx.tenant_keys(TenantId::PLATFORM).await?) }));
        Ok(Seal::new(&*keys.await?))
    }
}

/// Returns the routes of every endpoint.
///
/// # Errors
/// When the registry has metrics of the same names, or the authorities for client metadata documents can't be read.
pub fn router(front: Front, config: &Config, registry: &Registry) -> anyhow::Result<Router> {
    let guard = front.guard.clone();
    let tiles = tiles::router(front.clone(), config.audit.public_platform_log);
    let rest = rest::router(front.clone(), config.limits.message_bytes as usize);
    let oauth = oauth::router(front.clone(), config, registry)?;
    let routes = tiles.merge(rest).merge(oauth).merge(scim::router(front.clone()));
    let routes = routes.merge(authzen::router(front.clone())).merge(console::router(front.clone()));
    let routes = routes.merge(connect::router(front.clone())).merge(confirm::router(front.clone()));
    let routes = routes.merge(approvals::router(front.clone())).merge(unknown_route::router(front.clone()));
    Ok(routes
        .merge(mcp::router(front, config, registry)?)
        .layer(middleware::from_fn_with_state(Arc::new(guard), come_in)))
}

/// Routes each path with and without a trailing slash. A redirect would not do: clients drop the body or the credentials, or don't follow.
fn with_slashes<S, const N: usize>(routes: [(&str, MethodRouter<S>); N]) -> Router<S>
where
    S: Clone + Send + Sync + 'static,
{
    routes.into_iter().fold(Router::new(), |router, (path, methods)| {
        router.route(path, methods.clone()).route(&format!("{path}/"), methods)
    })
}

/// Has a browser's certificate prove nothing: browsers show it whatever page has them send a request. Notes which key a client shows.
async fn come_in(State(guard): State<Arc<Guard>>, mut request: Request, next: Next) -> Response {
    let of_a_browser = [header::ORIGIN, HeaderName::from_static("sec-fetch-site")]
        .iter()
        .any(|name| request.headers().contains_key(name));
    if of_a_browser && let Some(peer) = request.extensions_mut().get_mut::<PeerInfo>() {
        peer.identity = None;
    }
    match guard.take_possession(&mut request) {
        Ok(()) => next.run(request).await,
        Err(error) => oauth::unproven(request.uri().path(), &error),
    }
}
