//! Reduces an audit event to what baselines need: hashes and numbers.

use std::net::IpAddr;

use aesp_audit::SEALED_BECAUSE;
use aesp_destination::DESTINATIONS;
use aesp_proto::{
    ErrorCode, PrincipalId, actions,
    v1::{AuditEvent, AuditLeaf, EventType, Outcome},
};
use aesp_storage::TenantKeys;
use sha2::{Digest, Sha256};

use super::{
    Places,
    places::Location,
    sketch::{Hash, ordered},
};

/// The field of a call's event with the size of its result and stream.
pub const RESULT_BYTES: &str = "result_bytes";
/// The field of a call's event with the certificate identity of the Runtime that answered.
pub const RUNTIME: &str = "runtime";
/// The field of a call's event with the id of the caller's access token.
pub const CREDENTIAL: &str = "credential";

/// Names a baseline or a role's profile: a principal's id, or the keyed hash of a Runtime's identity or a role's name.
pub(super) type Key = [u8; 16];

/// Something that a principal did, a Runtime did, or both.
#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Activity {
    pub(super) at_ms: i64,
    pub(super) principal: Option<PrincipalId>,
    pub(super) runtime: Option<Key>,
    /// Where the principal was; without one, where the Runtime was.
    pub(super) source: Option<Source>,
    pub(super) credential: Option<Hash>,
    /// The same for the same action, resource and arguments.
    pub(super) request: Hash,
    pub(super) is_denied: bool,
    /// It is denied only until somebody decides.
    pub(super) is_held: bool,
    pub(super) call: Option<Call>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(super) struct Source {
    /// The address's /16, or /32 of IPv6: about one provider in one region.
    pub(super) network: Hash,
    pub(super) is_ipv6: bool,
    pub(super) location: Option<Location>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(super) struct Call {
    pub(super) tool: Hash,
    pub(super) session: Hash,
    pub(super) result_bytes: u64,
    pub(super) destinations: Vec<Hash>,
}

/// Hashes under a tenant's key, without which the few possible networks could be tried one by one.
pub(super) struct Hasher(Key);

impl Hasher {
    pub(super) fn new(keys: &TenantKeys) -> Self {
        Self(first(&keys.digest(b"threat.behaviour")))
    }

    pub(super) fn key(&self, bytes: impl AsRef<[u8]>) -> Key {
        first(&Sha256::new().chain_update(self.0).chain_update(bytes).finalize())
    }

    fn hash(&self, bytes: impl AsRef<[u8]>) -> Hash {
        Hash::from_be_bytes(first(&self.key(bytes)))
    }

    fn source(&self, address: IpAddr, places: Option<&Places>) -> Source {
        let network = match address {
            IpAddr::V4(address) => self.hash(&address.octets()[..2]),
            IpAddr::V6(address) => self.hash(&address.octets()[..4]),
        };
        let location = places.and_then(|places| places.locate(address));
        Source { network, is_ipv6: address.is_ipv6(), location }
    }
}

fn first<const N: usize>(digest: &[u8]) -> [u8; N] {
    *digest.first_chunk().expect("only the beginning of a longer digest is asked for")
}

/// Returns whether an event may be an activity, judging by its unencrypted part.
pub(super) fn is_activity(leaf: &AuditLeaf) -> bool {
    let succeeded = leaf.outcome() == Outcome::Success;
    let by_principal = match leaf.event_type() {
        // A call's other events would count it again.
        EventType::ToolInvocation => leaf.action == actions::TOOL_INVOKE.as_str(),
        // INVARIANT: a failed login never counts against the account that it names.
        EventType::Authentication => succeeded,
        EventType::SecurityAlert | EventType::SystemEvent => false,
        _ => true,
    };
    let by_runtime = succeeded && leaf.action == actions::RUNTIME_CONNECT.as_str();
    !leaf.external && (by_runtime || by_principal && !leaf.principal_id.is_empty())
}

/// Returns the certificate identity of the Runtime that an event names.
pub(super) fn runtime_of<'a>(leaf: &AuditLeaf, inside: &'a AuditEvent) -> Option<&'a String> {
    let is_connection = leaf.action == actions::RUNTIME_CONNECT.as_str();
    inside.metadata.get(if is_connection { "certificate_identity" } else { RUNTIME })
}

pub(super) fn address_of(inside: &AuditEvent) -> Option<IpAddr> {
    inside.source_ip.parse().ok().map(|address: IpAddr| address.to_canonical())
}

impl Activity {
    /// Reads an event that [`is_activity`]. Returns nothing if it was erased, or if the Host and no client caused it.
    pub(super) fn of(
        leaf: &AuditLeaf,
        inside: &AuditEvent,
        hasher: &Hasher,
        places: Option<&Places>,
    ) -> Option<Self> {
        let field = |name: &str| inside.metadata.get(name).map(String::as_str);
        let address = address_of(inside);
        let is_call = leaf.action == actions::TOOL_INVOKE.as_str();
        if field(SEALED_BECAUSE).is_some() || address.is_none() && !is_call {
            return None;
        }
        let target = match aesp_audit::tool(&inside.resource) {
            Some(tool) if is_call => hasher.hash(tool),
            _ => hasher.hash([leaf.action.as_str(), &inside.resource].join(" ")),
        };
        // A keyed hash already.
        let arguments =
            field("arguments_digest").and_then(|hex| Hash::from_str_radix(hex.get(..8)?, 16).ok());
        let call = is_call.then(|| Call {
            tool: target,
            session: leaf.session_id.last_chunk().map_or(0, |random| Hash::from_be_bytes(*random)),
            result_bytes: field(RESULT_BYTES).and_then(|bytes| bytes.parse().ok()).unwrap_or(0),
            destinations: Vec::from_iter(
                field(DESTINATIONS).unwrap_or_default().split_whitespace().map(|host| hasher.hash(host)),
            ),
        });
        Some(Self {
            at_ms: leaf.timestamp_ms,
            principal: PrincipalId::from_slice(&leaf.principal_id).ok(),
            runtime: runtime_of(leaf, inside).map(|identity| hasher.key(identity)),
            source: address.map(|address| hasher.source(address, places)),
            credential: field(CREDENTIAL).map(|token| hasher.hash(token)),
            request: ordered(target, arguments.unwrap_or(0)),
            is_denied: leaf.outcome() == Outcome::Denied,
            is_held: inside.reason.starts_with(ErrorCode::ApprovalRequired.as_str_name()),
            call,
        })
    }
}
