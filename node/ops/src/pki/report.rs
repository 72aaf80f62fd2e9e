use std::path::Path;

use aesp_node_config as config;
use aesp_pki::{Certificate, CertificateState, List, Lists, Name, chain};
use aesp_proto::{
    Timestamp,
    v1::{CertificateStatus, NodeCertificates, RevocationStatus},
};

use super::Pki;

/// The purposes that a report distinguishes.
const NODE: &str = "node";
const LINKS: &str = "links";
const DATABASE: &str = "database";
const AUTHORITY: &str = "authority";

impl Pki {
    /// Looks at every certificate and revocation list that the node uses.
    pub(super) async fn look(&self, incarnation: u64, now: Timestamp) -> NodeCertificates {
        let mut certificates = Vec::new();
        let tls = &self.0.tls;
        let own = self.0.own.lock().await;
        for mut status in read(&tls.certificate, NODE, now).into_iter().take(1) {
            if let Some(own) = &*own {
                own.issuer().clone_into(&mut status.renewed_by);
                status.renews_at_ms = own.renewal().next().0;
                if let Some(trouble) = own.renewal().trouble() {
                    status.trouble.clone_from(&trouble.why);
                    status.failures = trouble.failures;
                    status.failing_since_ms = trouble.since.0;
                }
            }
            certificates.push(status);
        }
        drop(own);
        if let Some(links) = &self.0.links {
            certificates.extend(read(&links.certificate, LINKS, now).into_iter().take(1));
        }
        if let Some(file) = &self.0.database {
            certificates.extend(read(file, DATABASE, now).into_iter().take(1));
        }
        certificates.extend(read(&tls.client_ca, AUTHORITY, now));
        for purpose in [NODE, LINKS, DATABASE, AUTHORITY] {
            let ends = certificates.iter().filter(|one| one.purpose == purpose).map(|one| one.not_after_ms);
            if let Some(first) = ends.min() {
                self.0.metrics.ends(purpose, Timestamp(first));
            }
        }
        let revocation = revocation(tls, &*self.0.lists.lock().await, now);
        if let Some(first) = revocation.iter().map(|list| list.next_update_ms).min() {
            self.0.metrics.list_ends(Timestamp(first));
        }
        NodeCertificates {
            node: self.0.node.clone(),
            incarnation,
            seen_at_ms: now.0,
            certificates,
            revocation,
            issuer: self.issuer().into(),
        }
    }
}

/// Describes the certificates of a file. An unreadable one is reported as such.
fn read(file: &Path, purpose: &str, now: Timestamp) -> Vec<CertificateStatus> {
    let place = || CertificateStatus {
        purpose: purpose.into(),
        file: file.display().to_string(),
        ..Default::default()
    };
    let damaged = |trouble: String| vec![CertificateStatus { state: "damaged".into(), trouble, ..place() }];
    let pem = match std::fs::read(file) {
        Ok(pem) => zeroize::Zeroizing::new(pem),
        Err(error) => return damaged(error.to_string()),
    };
    let read = chain(&pem).unwrap_or_default();
    if read.is_empty() {
        return damaged("it holds no certificate in PEM".into());
    }
    let describe = |der: &rustls::pki_types::CertificateDer<'_>| match Certificate::read(der) {
        None => {
            CertificateStatus { state: "damaged".into(), trouble: "it can't be parsed".into(), ..place() }
        }
        Some(one) => CertificateStatus {
            key_pin: one.key_pin(),
            names: one.names.iter().map(Name::to_string).collect(),
            state: CertificateState::of(one.not_before, one.not_after, now).name().into(),
            subject: one.subject,
            issuer: one.issuer,
            serial: one.serial,
            not_before_ms: one.not_before.0,
            not_after_ms: one.not_after.0,
            ..place()
        },
    };
    read.iter().map(describe).collect()
}

fn revocation(tls: &config::Tls, lists: &Lists, now: Timestamp) -> Vec<RevocationStatus> {
    let known = |list: Option<&List>| {
        let ended = list.is_none_or(|list| list.has_ended(now));
        RevocationStatus {
            kind: "crl".into(),
            issuer: list.map(|list| list.issuer.clone()).unwrap_or_default(),
            this_update_ms: list.map_or(0, |list| list.this_update.0),
            next_update_ms: list.and_then(|list| list.next_update).map_or(0, |next| next.0),
            revoked: list.map_or(0, |list| list.revoked as u64),
            state: if ended { "ended" } else { "good" }.into(),
            ..Default::default()
        }
    };
    let fetched = lists.sources().iter().map(|source| {
        let mut status = known(source.list());
        source.url().clone_into(&mut status.source);
        status.fetched_at_ms = source.fetched_at().map_or(0, |at| at.0);
        if let Some((trouble, failures)) = source.trouble() {
            trouble.clone_into(&mut status.trouble);
            status.failures = failures;
            if status.state == "good" {
                status.state = "stale".into();
            }
        }
        status
    });
    let own =
        |file: &&std::path::PathBuf| !lists.sources().iter().any(|source| source.file() == file.as_path());
    let files = tls.crls.iter().filter(own).map(|file| {
        let read = std::fs::read(file).ok().and_then(|bytes| List::read(&bytes));
        RevocationStatus { source: file.display().to_string(), ..known(read.as_ref()) }
    });
    files.chain(fetched).collect()
}
