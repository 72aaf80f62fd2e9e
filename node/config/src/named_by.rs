use serde::{Deserialize, Serialize};

/// A name in a certificate that can say who its holder is. Identities of other kinds than the first two say which they are, so that nobody
/// is taken for somebody else whose name reads alike.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", rename_all = "lowercase")]
pub enum NamedBy {
    /// The one URI, which must be a SPIFFE id.
    Spiffe,
    /// The first DNS name. One with a colon is none, and could read like an identity of another kind.
    Dns,
    /// The user principal name of Active Directory: `upn:ada@example.com`.
    Upn,
    /// The first e-mail address: `email:ada@example.com`.
    Email,
    /// The whole subject: `subject:C=DE,O=Example,CN=Ada`.
    Subject,
}
aesp_proto::any_case!(NamedBy);

impl NamedBy {
    /// What holds unless the configuration says otherwise.
    pub const USUAL: [Self; 2] = [Self::Spiffe, Self::Dns];
}
