use std::{
    collections::BTreeMap,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use aesp_audit::{Event, Outbox};
use aesp_pki::{CertificateState, Happening};
use aesp_proto::{
    Action, Clock, Entropy, Error, Incarnation, TenantId, Timestamp, actions,
    v1::{EventType, NodeCertificates, Outcome},
};
use aesp_storage::Store;
use aesp_supervision::{Job, JobError, Jobs, Schedule};
use async_trait::async_trait;

use super::Pki;

/// How often it is looked whether something is to be renewed or fetched.
const LOOK: Duration = Duration::from_millis(500);
/// How often the node looks at all its certificates, and hears whether it was asked to renew its own.
const REPORT: Duration = Duration::from_secs(2);
/// How often it says so if nothing has changed.
const SAY_AGAIN: Duration = Duration::from_secs(60);
/// How often it is put on record that a certificate ends soon: an alert on it lasts a little longer.
const REMIND: Duration = Duration::from_secs(24 * 3_600);

/// What the certificate jobs need of the node.
#[derive(Clone)]
pub struct Wiring {
    /// Has each node's report of its certificates.
    pub store: Store,
    /// Records renewals and failures.
    pub events: Outbox,
    /// This node.
    pub node: Incarnation,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// For the ids of events.
    pub entropy: Entropy,
}

impl Pki {
    /// Starts the jobs that renew the node's certificate, fetch revocation lists, and report both. They are separate, so that a slow
    /// list doesn't hold up the certificate.
    pub fn start(&self, jobs: &Jobs, wiring: Wiring) {
        let work = Work { pki: self.clone(), wiring };
        jobs.every(Schedule::new("certificate-renewal", LOOK), work.clone(), |work| async move {
            work.renew().await;
            Ok::<_, !>(())
        });
        jobs.every(Schedule::new("revocation-lists", LOOK), work.clone(), |work| async move {
            work.fetch().await;
            Ok::<_, !>(())
        });
        jobs.start(Schedule::new("certificate-report", REPORT), move || ReportJob {
            work: work.clone(),
            reported: Reported::default(),
        });
    }
}

#[derive(Clone)]
struct Work {
    pki: Pki,
    wiring: Wiring,
}

struct ReportJob {
    work: Work,
    reported: Reported,
}

#[async_trait]
impl Job for ReportJob {
    async fn run(&mut self) -> Result<(), JobError> {
        Ok(self.work.report_certificates(&mut self.reported).await?)
    }
}

/// What the other nodes and the record know.
#[derive(Default)]
struct Reported {
    report: Option<NodeCertificates>,
    /// Certificates that end soon, and when that was last put on record.
    ending: BTreeMap<String, Timestamp>,
}

impl Work {
    async fn renew(&self) {
        let mut own = self.pki.0.own.lock().await;
        let Some(own) = &mut *own else { return };
        let asked = Timestamp(self.pki.0.asked.load(Ordering::Relaxed));
        let metrics = self.pki.metrics();
        let happening = own.step(self.wiring.clock.now(), asked).await;
        let certificate = own.certificate();
        let fields =
            [("serial", certificate.serial.clone()), ("not_after_ms", certificate.not_after.0.to_string())];
        match happening {
            None => {}
            Some(Happening::Renewed) => {
                metrics.renewed("succeeded");
                self.note(actions::PKI_RENEW, Outcome::Success, String::new(), &fields);
            }
            Some(Happening::Failed { why, first }) => {
                metrics.renewed("failed");
                if first {
                    self.note(actions::PKI_RENEWAL_FAILED, Outcome::Failure, why, &fields);
                }
            }
        }
    }

    async fn fetch(&self) {
        let (unavailable, back) = self.pki.0.lists.lock().await.step(self.wiring.clock.now()).await;
        for url in unavailable {
            let why = "what was fetched before holds until its end";
            self.note(actions::PKI_LIST_AWAY, Outcome::Failure, why.into(), &[("url", url)]);
        }
        for url in back {
            self.note(actions::PKI_LIST_BACK, Outcome::Success, String::new(), &[("url", url)]);
        }
    }

    /// Looks at everything, and stores what has changed.
    async fn report_certificates(&self, reported: &mut Reported) -> Result<(), Error> {
        let now = self.wiring.clock.now();
        let report = self.pki.look(self.wiring.node.0, now).await;
        for one in report.certificates.iter().filter(|one| one.state != CertificateState::Good.name()) {
            let recorded = reported.ending.entry(format!("{} {}", one.serial, one.state)).or_default();
            if now.since(*recorded) >= REMIND {
                *recorded = now;
                let fields = [
                    ("purpose", one.purpose.clone()),
                    ("serial", one.serial.clone()),
                    ("not_after_ms", one.not_after_ms.to_string()),
                ];
                self.note(
                    actions::PKI_ENDING,
                    Outcome::Failure,
                    format!("{} is {}", one.file, one.state),
                    &fields,
                );
            }
        }
        let known = reported.report.as_ref().is_some_and(|before| {
            let same = NodeCertificates { seen_at_ms: before.seen_at_ms, ..report.clone() } == *before;
            same && now.since(Timestamp(before.seen_at_ms)) < SAY_AGAIN
        });
        let node = report.node.clone();
        let to_store = (!known).then(|| report.clone());
        let asked = self.wiring.store.run(move |tx| {
            let node = node.clone();
            let to_store = to_store.clone();
            Box::pin(async move {
                if let Some(report) = to_store {
                    aesp_pki::put_report(tx, report, now).await?;
                }
                Ok::<_, Error>(aesp_pki::asked_for_renewal(tx, &node).await?)
            })
        });
        self.pki.0.asked.store(asked.await?.unwrap_or_default().0, Ordering::Relaxed);
        if !known {
            reported.report = Some(report);
        }
        Ok(())
    }

    fn note(&self, action: Action, outcome: Outcome, reason: String, fields: &[(&str, String)]) {
        let kind = EventType::SystemEvent;
        let mut event = Event::new(&self.wiring.entropy, TenantId::PLATFORM, kind, action, outcome);
        event.details.resource = format!("node:{}", self.pki.0.node);
        event.details.reason = reason;
        event.details.fields =
            fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        self.wiring.events.push(event);
    }
}
