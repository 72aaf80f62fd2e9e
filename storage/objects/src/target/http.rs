use std::time::Duration;

use aesp_http::{Endpoint, Material};
use object_store::{
    ClientOptions,
    client::{HttpClient, HttpConnector},
};

use crate::Error;

/// Gives the object stores the Host's own HTTP client.
#[derive(Clone, Debug)]
pub(super) struct Connector(pub(super) HttpClient);

impl Connector {
    /// Makes one that trusts `roots_pem`, or else the system's authorities. `address` is empty where it is the cloud's own.
    pub(super) fn new(
        address: &str,
        roots_pem: Option<&str>,
        tls12: bool,
        timeout: Duration,
    ) -> Result<Self, Error> {
        let build = || {
            let endpoint = Endpoint { tls12, ..Endpoint::new("object store", address, timeout) };
            let material = Material::read(&endpoint)?.trusting(roots_pem.map(Into::into));
            let builder = aesp_http::client(&endpoint, &material)?.read_timeout(timeout).timeout(timeout * 4);
            builder.build().map_err(|error| error.to_string())
        };
        build().map(|client| Self(HttpClient::new(client))).map_err(Error::Target)
    }
}

impl HttpConnector for Connector {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(self.0.clone())
    }
}
