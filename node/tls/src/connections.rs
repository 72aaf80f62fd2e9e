use std::{
    collections::HashMap,
    sync::{Arc, Mutex, MutexGuard},
};

use aesp_pki::Responders;
use aesp_proto::Timestamp;
use futures::{StreamExt, stream};
use rustls::{pki_types::CertificateDer, server::danger::ClientCertVerifier};
use tokio_util::sync::CancellationToken;

use super::{Metrics, PeerIdentity, clock::unix_time, refusal::certificate_reason};

/// How many connections are checked with OCSP responders at once: an unavailable responder takes seconds to time out.
const ASKED_AT_ONCE: usize = 16;

/// The open connections of a node, so that those of a certificate that lost its standing are found and closed.
#[derive(Clone)]
pub struct Connections {
    inner: Arc<Mutex<Inner>>,
    metrics: Metrics,
}

#[derive(Default)]
struct Inner {
    next: u64,
    live: HashMap<u64, Entry>,
}

struct Entry {
    cancel: CancellationToken,
    shown: Option<Shown>,
}

/// The certificates that a peer showed, and what they say.
#[derive(Clone)]
pub(super) struct Shown {
    pub(super) identity: Arc<PeerIdentity>,
    pub(super) chain: Arc<[CertificateDer<'static>]>,
}

impl Shown {
    /// Returns why the certificate would be refused now, if it would.
    pub(super) fn refusal(&self, verifier: &dyn ClientCertVerifier, now: Timestamp) -> Option<&'static str> {
        let (end_entity, intermediates) = self.chain.split_first()?;
        let Some(now) = unix_time(now) else { return Some("clock") };
        match verifier.verify_client_cert(end_entity, intermediates, now) {
            Ok(_) => None,
            Err(rustls::Error::InvalidCertificate(error)) => Some(certificate_reason(&error)),
            Err(_) => Some("bad_certificate"),
        }
    }
}

impl Connections {
    /// Starts with no connections.
    pub fn new(metrics: Metrics) -> Self {
        Self { inner: Arc::default(), metrics }
    }

    /// Adds a connection; it is forgotten when the returned guard is dropped.
    pub(super) fn register(&self, shown: Option<Shown>) -> Registered {
        let cancel = CancellationToken::new();
        let mut inner = self.lock();
        inner.next += 1;
        let id = inner.next;
        inner.live.insert(id, Entry { cancel: cancel.clone(), shown });
        Registered { id, cancel, connections: self.clone() }
    }

    /// Returns how many connections are open.
    pub fn count(&self) -> usize {
        self.lock().live.len()
    }

    /// Closes every connection.
    pub fn close_all(&self) {
        self.lock().live.values().for_each(|entry| entry.cancel.cancel());
    }

    /// Closes the connections whose certificate has ended; cheap enough for every second.
    pub(super) fn close_expired(&self, now: Timestamp) {
        self.close(|shown| (shown.identity.not_after < now).then_some("expired"));
    }

    /// Closes the connections whose certificate the verifier would refuse now.
    pub(super) fn close_refused(&self, verifier: &dyn ClientCertVerifier, now: Timestamp) {
        self.close(|shown| shown.refusal(verifier, now));
    }

    /// Closes the connections of which a responder says that their certificate holds no more. It is asked again when it is time.
    pub async fn close_disowned(&self, responders: &Responders) {
        let ask = |(cancel, shown): (CancellationToken, Shown)| async move {
            if let Err(reason) = responders.check(&shown.chain).await {
                self.end(&cancel, &shown, reason);
            }
        };
        stream::iter(self.shown()).for_each_concurrent(ASKED_AT_ONCE, ask).await;
    }

    fn close(&self, verdict: impl Fn(&Shown) -> Option<&'static str>) {
        for (cancel, shown) in self.shown() {
            if let Some(reason) = verdict(&shown) {
                self.end(&cancel, &shown, reason);
            }
        }
    }

    /// Returns what open connections showed: verified outside the lock, for that takes a signature check each.
    fn shown(&self) -> Vec<(CancellationToken, Shown)> {
        let inner = self.lock();
        let open = inner.live.values().filter(|entry| !entry.cancel.is_cancelled());
        open.filter_map(|entry| Some((entry.cancel.clone(), entry.shown.clone()?))).collect()
    }

    fn end(&self, cancel: &CancellationToken, shown: &Shown, reason: &'static str) {
        let PeerIdentity { identity, serial, .. } = &*shown.identity;
        tracing::warn!(%identity, %serial, reason, "connection closed for its certificate");
        self.metrics.closed.with_label_values(&[reason]).inc();
        cancel.cancel();
    }

    fn lock(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }
}

/// A connection's place in the registry.
pub(super) struct Registered {
    id: u64,
    pub(super) cancel: CancellationToken,
    connections: Connections,
}

impl Drop for Registered {
    fn drop(&mut self) {
        self.connections.lock().live.remove(&self.id);
    }
}
