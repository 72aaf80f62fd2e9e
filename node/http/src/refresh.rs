//! Requests to refresh a login, as the HTTPS endpoints make them.

use aesp_identity::RefreshClient;
use aesp_proto::v1::RefreshTokenRequest;
use tonic::Request;

/// Returns a request that names its client, which decides whether the token is accepted, and about its grace period.
pub(crate) fn request(refresh_token: String, client: RefreshClient) -> Request<RefreshTokenRequest> {
    let mut request = Request::new(RefreshTokenRequest { refresh_token });
    request.extensions_mut().insert(client);
    request
}
