//! TLS 1.3 without session resumption. The peer's certificate is verified and mapped to an identity once per connection, and verified again
//! when the certificate or revocation files change.

mod acceptor;
pub mod ca;
mod clock;
mod connection;
mod connections;
mod error;
mod flood;
mod forwarded_for;
mod key_usage;
mod live;
mod material;
mod metrics;
mod naming;
mod peer;
mod peers;
mod pem;
mod proxies;
mod refusal;
mod watch;

pub use acceptor::{Acceptor, RefusalObserver};
pub use connection::Connection;
pub use connections::Connections;
pub use live::{Live, Protocol};
pub use material::{Material, refusal};
pub use metrics::Metrics;
pub use peers::{names, peers};
pub use proxies::Proxies;
pub use refusal::action_of;
pub use watch::{Stamps, Watch, stamp, stamps};

use aesp_node_config::NamedBy;
pub use error::Error;
pub use peer::{PeerIdentity, PeerInfo};

#[cfg(test)]
mod tests;
