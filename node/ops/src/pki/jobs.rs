use std::{collections::BTreeMap, sync::atomic::Ordering, time::Duration};

use aesp_audit::Event;
use aesp_pki::{Happening, Standing};
use aesp_proto::{
    Error, TenantId, Timestamp,
    v1::{EventType, NodeCertificates, Outcome},
};
use tokio::{
    sync::mpsc,
    time::{Interval, MissedTickBehavior, interval},
};
use tokio_util::sync::CancellationToken;
use tracing::warn;

use super::Pki;
use crate::services::Context;

/// How often it is looked whether something is to be renewed or fetched.
const LOOK: Duration = Duration::from_millis(500);
/// How often the node looks at all its certificates, and hears whether it was asked to renew its own.
const REPORT: Duration = Duration::from_secs(2);
/// How often it says so if nothing has changed.
const SAY_AGAIN: Duration = Duration::from_secs(60);
/// How often it is put on record that a certificate ends soon: an alert on it lasts a little longer.
const REMIND: Duration = Duration::from_secs(24 * 3_600);
/// Events that may wait for a store that is away.
const WAITING: usize = 256;

impl Pki {
    /// Begins to renew the node's certificate, to fetch revocation lists, and to tell of both, until `closing`.
    pub(crate) fn start(&self, context: &Context, closing: CancellationToken) {
        let (events, waiting) = mpsc::channel(WAITING);
        let duty = Duty { pki: self.clone(), context: context.clone(), events };
        tokio::spawn(record(context.clone(), waiting));
        // Each goes its own way: a source that is slow must not hold up the certificate.
        let (renewing, closed) = (duty.clone(), closing.clone());
        tokio::spawn(async move {
            let mut looks = every(LOOK);
            while closed.run_until_cancelled(looks.tick()).await.is_some() {
                renewing.renew().await;
            }
        });
        let (fetching, closed) = (duty.clone(), closing.clone());
        tokio::spawn(async move {
            let mut looks = every(LOOK);
            while closed.run_until_cancelled(looks.tick()).await.is_some() {
                fetching.fetch().await;
            }
        });
        tokio::spawn(async move {
            let (mut looks, mut told) = (every(REPORT), Told::default());
            while closing.run_until_cancelled(looks.tick()).await.is_some() {
                if let Err(error) = duty.tell(&mut told).await {
                    warn!(%error, "the other nodes were not told of this one's certificates; told again later");
                }
            }
        });
    }
}

fn every(time: Duration) -> Interval {
    let mut ticks = interval(time);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    ticks
}

async fn record(context: Context, mut waiting: mpsc::Receiver<Event>) {
    while let Some(event) = waiting.recv().await {
        while let Err(error) = context.recorder.append(vec![event.clone()]).await {
            if matches!(error, aesp_audit::Error::Stopped) {
                return;
            }
            warn!(%error, action = event.action, "an event of certificates waits for the audit log");
            tokio::time::sleep(REPORT).await;
        }
    }
}

#[derive(Clone)]
struct Duty {
    pki: Pki,
    context: Context,
    events: mpsc::Sender<Event>,
}

/// What the other nodes and the record know.
#[derive(Default)]
struct Told {
    report: Option<NodeCertificates>,
    /// Certificates that end soon, and when that was last put on record.
    ending: BTreeMap<String, Timestamp>,
}

impl Duty {
    async fn renew(&self) {
        let mut own = self.pki.0.own.lock().await;
        let Some(own) = &mut *own else { return };
        let asked = Timestamp(self.pki.0.asked.load(Ordering::Relaxed));
        let metrics = self.pki.metrics();
        let happening = own.step(self.context.clock.now(), asked).await;
        let certificate = own.certificate();
        let fields =
            [("serial", certificate.serial.clone()), ("not_after_ms", certificate.not_after.0.to_string())];
        match happening {
            None => {}
            Some(Happening::Renewed) => {
                metrics.renewed("succeeded");
                self.note("pki.renew", Outcome::Success, String::new(), &fields);
            }
            Some(Happening::Failed { why, first }) => {
                metrics.renewed("failed");
                if first {
                    self.note("pki.renewal_failed", Outcome::Failure, why, &fields);
                }
            }
        }
    }

    async fn fetch(&self) {
        let (away, back) = self.pki.0.lists.lock().await.step(self.context.clock.now()).await;
        for url in away {
            let why = "what was fetched before holds until its end";
            self.note("pki.list_away", Outcome::Failure, why.into(), &[("url", url)]);
        }
        for url in back {
            self.note("pki.list_back", Outcome::Success, String::new(), &[("url", url)]);
        }
    }

    /// Looks at everything, and stores what has changed.
    async fn tell(&self, told: &mut Told) -> Result<(), Error> {
        let now = self.context.clock.now();
        let report = self.pki.look(self.context.cluster.own().0, now).await;
        for one in report.certificates.iter().filter(|one| one.state != Standing::Good.name()) {
            let recorded = told.ending.entry(format!("{} {}", one.serial, one.state)).or_default();
            if now.since(*recorded) >= REMIND {
                *recorded = now;
                let fields = [
                    ("purpose", one.purpose.clone()),
                    ("serial", one.serial.clone()),
                    ("not_after_ms", one.not_after_ms.to_string()),
                ];
                self.note("pki.ending", Outcome::Failure, format!("{} is {}", one.file, one.state), &fields);
            }
        }
        let known = told.report.as_ref().is_some_and(|before| {
            let same = NodeCertificates { seen_at_ms: before.seen_at_ms, ..report.clone() } == *before;
            same && now.since(Timestamp(before.seen_at_ms)) < SAY_AGAIN
        });
        let (node, telling) = (report.node.clone(), (!known).then(|| report.clone()));
        let asked = self.context.store.run(move |tx| {
            let (node, telling) = (node.clone(), telling.clone());
            Box::pin(async move {
                if let Some(report) = telling {
                    aesp_pki::tell(tx, report, now).await?;
                }
                Ok::<_, Error>(aesp_pki::asked_for_renewal(tx, &node).await?)
            })
        });
        self.pki.0.asked.store(asked.await?.unwrap_or_default().0, Ordering::Relaxed);
        if !known {
            told.report = Some(report);
        }
        Ok(())
    }

    fn note(&self, action: &'static str, outcome: Outcome, reason: String, fields: &[(&str, String)]) {
        let kind = EventType::SystemEvent;
        let mut event = Event::new(&self.context.entropy, TenantId::PLATFORM, kind, action, outcome);
        event.details.resource = format!("node:{}", self.pki.0.node);
        event.details.reason = reason;
        event.details.fields =
            fields.iter().map(|(name, value)| ((*name).to_owned(), value.clone())).collect();
        if self.events.try_send(event).is_err() {
            tracing::error!(
                action,
                "an event of certificates is not in the audit log: too many wait for the store"
            );
        }
    }
}
