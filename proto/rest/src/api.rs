use std::{cmp::Reverse, sync::OnceLock};

use aesp_proto::{Access, Operations};
use bytes::Bytes;
use http::Method;
use prost_reflect::{DynamicMessage, MethodDescriptor};
use serde_json::Value as Json;

use crate::{Asked, Refusal, Route, comments::Comments, openapi, shape::Shapes};

/// Everything that can be asked for over HTTP.
#[derive(Debug)]
pub struct Api {
    pub(crate) routes: Vec<Route>,
    pub(crate) shapes: Shapes,
    document: OnceLock<Bytes>,
}

/// The RPC that a request is for.
#[derive(Debug)]
pub struct Found<'a> {
    /// How it is asked for.
    pub route: &'a Route,
    values: Vec<String>,
}

impl Api {
    /// Reads the descriptors.
    ///
    /// # Panics
    /// If an RPC declares what can't be served: such a build must not serve.
    #[must_use]
    pub fn load() -> Self {
        let pool = aesp_proto::descriptors();
        let http = pool.get_extension_by_name("aesp.v1.http").expect("options.proto has it");
        let operations = Operations::load();
        let shapes = Shapes::new(pool);
        let mut routes = Vec::new();
        for service in pool.services().filter(|service| service.package_name() == "aesp.v1") {
            for rpc in service.methods() {
                let path = format!("/{}/{}", service.full_name(), rpc.name());
                let operation = operations.get(&path).expect("each RPC declares its operation").clone();
                if !is_for_clients(&rpc, operation.access) {
                    continue;
                }
                let options = rpc.options();
                let declared = options.get_extension(&http);
                let declared = match declared.as_str() {
                    Some(text) if !text.is_empty() => text.to_owned(),
                    _ => format!("POST /v1/rpc/{}/{}", service.name(), rpc.name()),
                };
                routes.push(Route::new(&shapes, rpc, operation, &declared));
            }
        }
        for place in 0..routes.len() {
            let is_versioned = routes.iter().any(|other| other.changes(&routes[place]));
            routes[place].is_versioned = is_versioned && routes[place].is_read();
        }
        // The first that matches is meant.
        routes.sort_by_key(|route| Reverse(route.template.exactness()));
        Self { routes, shapes, document: OnceLock::new() }
    }

    /// Returns the OpenAPI document, JSON. The first call makes it.
    #[must_use]
    pub fn document(&self) -> Bytes {
        let document = self.document.get_or_init(|| {
            let pool = aesp_proto::descriptors();
            openapi::document(pool, &Comments::read(), &self.shapes, &self.routes).to_string().into()
        });
        document.clone()
    }

    /// Finds what a method and a path without its query are for.
    ///
    /// # Errors
    /// [`Refusal::Path`] and [`Refusal::Method`].
    pub fn find(&self, method: &Method, path: &str) -> Result<Found<'_>, Refusal> {
        let method = if *method == Method::HEAD { &Method::GET } else { method };
        let mut others = Vec::new();
        for route in &self.routes {
            if let Some(values) = route.template.matches(path) {
                if route.method == *method {
                    return Ok(Found { route, values });
                }
                others.push(route.method.clone());
            }
        }
        if others.is_empty() { Err(Refusal::Path) } else { Err(Refusal::Method(others)) }
    }

    /// Makes the message that the RPC is asked with.
    ///
    /// # Errors
    /// [`Refusal::MediaType`] and [`Refusal::Invalid`], which names the value.
    pub fn message(&self, found: &Found<'_>, asked: &Asked<'_>) -> Result<DynamicMessage, Refusal> {
        found.route.message(&self.shapes, &found.values, asked)
    }

    /// Returns an answer as JSON.
    #[must_use]
    pub fn json(&self, message: &DynamicMessage) -> Json {
        self.shapes.write(message)
    }
}

/// Runtimes and nodes have streams of their own.
fn is_for_clients(rpc: &MethodDescriptor, access: Access) -> bool {
    matches!(access, Access::Authorized | Access::Public) && !rpc.is_client_streaming()
}
