//! What the Host sends to others over the network, whatever it is: audit events to sinks, alerts to receivers.
//!
//! Bounded requests by the client of `aesp-http` ([`Http`]), secrets that
//! are read late and followed ([`LateSecret`]), signatures after Standard Webhooks ([`sign_webhook`]), one set of causes why something
//! was not taken ([`Cause`]), and the pauses between attempts ([`Backoff`]).

mod answer;
mod failure;
mod http;
mod secret;
mod webhook;

pub use aesp_http::{Endpoint, Material, url};
pub use answer::Answer;
pub use failure::{Cause, Failure, cut};
pub use http::{Http, credential};
pub use secret::LateSecret;
pub use webhook::sign_webhook;
