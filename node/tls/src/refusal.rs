use aesp_proto::actions::{self, Action};
use rustls::{CertificateError, Error};

/// The listener has as many connections as it may.
pub(super) const CONNECTION_LIMIT: &str = "connection_limit";
/// One address opens far more connections than a client does. They are reported, and served.
pub(super) const CONNECTION_RATE: &str = "connection_rate";
/// The peer closed the connection during the handshake.
pub(super) const DISCONNECTED: &str = "disconnected";

/// Returns the audit action for a reason that a [`RefusalObserver`](crate::RefusalObserver) is given.
pub fn action_of(reason: &str) -> Action {
    match reason {
        CONNECTION_LIMIT | CONNECTION_RATE => actions::CONNECTION_FLOOD,
        _ => actions::TLS_HANDSHAKE,
    }
}

/// Returns the reason of a failed handshake as a constant, for counters and the audit log.
pub(super) fn reason(error: &std::io::Error) -> &'static str {
    let Some(tls) = error.get_ref().and_then(|inner| inner.downcast_ref::<Error>()) else {
        return DISCONNECTED;
    };
    match tls {
        Error::InvalidCertificate(certificate) => certificate_reason(certificate),
        // The other side refused our certificate, most often for its name or authority.
        Error::AlertReceived(_) => "refused_by_client",
        Error::PeerIncompatible(_) => "incompatible",
        Error::NoApplicationProtocol => "protocol",
        Error::InvalidMessage(_)
        | Error::InappropriateMessage { .. }
        | Error::InappropriateHandshakeMessage { .. } => "not_tls",
        _ => "failed",
    }
}

/// Returns why a certificate was refused, as a constant.
pub(super) fn certificate_reason(error: &CertificateError) -> &'static str {
    use CertificateError as E;
    match error {
        E::Expired | E::ExpiredContext { .. } => "expired",
        E::NotValidYet | E::NotValidYetContext { .. } => "not_yet_valid",
        E::Revoked => "revoked",
        E::UnknownIssuer | E::BadSignature => "unknown_authority",
        E::UnknownRevocationStatus => "revocation_unknown",
        E::ExpiredRevocationList | E::ExpiredRevocationListContext { .. } => "revocation_list_expired",
        E::InvalidPurpose | E::InvalidPurposeContext { .. } => "wrong_purpose",
        _ => "bad_certificate",
    }
}
