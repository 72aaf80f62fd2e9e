//! A tenant's books on one node, kept and read as the services do it.

use std::cell::Cell;

use aesp_audit::{Export, Statement};
use futures::{FutureExt, future::LocalBoxFuture};

use super::*;

pub(super) struct Books {
    pub(super) cluster: Cluster,
    pub(super) node: Costs,
    keys: Cell<u32>,
}

pub(super) fn shared_by(cost_center: &str, weights: &[(&str, u32)]) -> v1::SharedCost {
    let weights = weights.iter().map(|(name, weight)| ((*name).to_owned(), *weight)).collect();
    v1::SharedCost { cost_center: cost_center.into(), weights }
}

pub(super) fn signed(invoice: &v1::Invoice) -> Statement {
    serde_json::from_slice(&invoice.statement_json).unwrap()
}

impl Books {
    pub(super) async fn open(now: &str) -> Self {
        let cluster = Cluster::start(now).await;
        let node = cluster.node().await;
        Self { cluster, node, keys: Cell::new(0) }
    }

    pub(super) fn now(&self) -> Timestamp {
        self.cluster.clock.now()
    }

    pub(super) fn zone(&self) -> &Zone {
        &self.cluster.view.settings().zone
    }

    pub(super) fn event(&self, action: &str) -> Event {
        Event::new(&self.cluster.entropy, TENANT, EventType::ConfigurationChange, action, Outcome::Success)
    }

    /// Does some work while the log is followed.
    fn following<'a, T: 'a>(&'a self, work: impl Future<Output = T> + 'a) -> LocalBoxFuture<'a, T> {
        let follow: LocalBoxFuture<'a, T> = Box::pin(async move {
            loop {
                self.cluster.roll_up().await;
                tokio::time::sleep(Duration::from_millis(10)).await;
            }
        });
        futures::future::select(work.boxed_local(), follow).map(|first| first.factor_first().0).boxed_local()
    }

    async fn reload(&mut self) {
        let update = self.cluster.store.run(|tx| {
            Box::pin(async move {
                Ok::<_, Error>(Update::read(tx, &tx.changes_since(TENANT, None).await?).await?)
            })
        });
        let update = update.await.unwrap();
        self.cluster.view = Snapshot::empty(TENANT).updated(update);
    }

    pub(super) async fn configure(&mut self, settings: &v1::CostSettings) -> Result<(), Error> {
        self.cluster.store.run_borrowing(|tx| Box::pin(set_settings(tx, TENANT, settings))).await?;
        self.reload().await;
        Ok(())
    }

    /// Returns its version.
    pub(super) async fn add_card(&mut self, card: &v1::RateCard) -> Result<u32, Error> {
        let now = self.now();
        let added = self.cluster.store.run_borrowing(|tx| Box::pin(add_card(tx, TENANT, card, now))).await?;
        self.reload().await;
        Ok(added.version)
    }

    pub(super) async fn delete_card(&mut self, version: u32) -> Result<(), Error> {
        let now = self.now();
        self.cluster.store.run(move |tx| Box::pin(delete_card(tx, TENANT, version, now))).await?;
        self.reload().await;
        Ok(())
    }

    /// Returns what was charged.
    pub(super) async fn record(&self, usage: &v1::AccountingEvent) -> Result<i64, Error> {
        let key = self.keys.replace(self.keys.get() + 1).to_string();
        let events = vec![self.event("cost.record")];
        let view = &self.cluster.view;
        Ok(Box::pin(self.node.record_usage(view, usage, &key, attribution(), events)).await?.cost_micros)
    }

    pub(super) async fn correct(
        &self,
        wire: &v1::CostCorrection,
        key: &str,
    ) -> Result<v1::CreateCostCorrectionResponse, Error> {
        let new = NewCorrection::from_wire(wire, key, None, self.cluster.view.settings(), self.now())?;
        let new = Arc::new(new);
        let event = self.event("cost.correct");
        let recorded = self.cluster.recorder.record_for(TENANT, move |tx| {
            let new = Arc::clone(&new);
            let mut event = event.clone();
            Box::pin(async move {
                let recorded = new.record(tx, TENANT).await?;
                event.details.fields = recorded.fields;
                Ok::<_, Error>((recorded.answer, vec![event]))
            })
        });
        recorded.await
    }

    pub(super) async fn close(&self, month: &str) -> Result<v1::Invoice, Error> {
        let events = vec![self.event("cost.close")];
        self.following(self.node.close(&self.cluster.view, month, events)).await
    }

    pub(super) async fn rebuild(&self) {
        self.cluster.store.run(|tx| Box::pin(rebuild(tx, TENANT))).await.unwrap();
    }

    pub(super) async fn report(&self, span: Span, by: &[&str]) -> v1::UsageReport {
        let group_by = by.iter().map(|name| (*name).to_owned()).collect();
        let asked = v1::GetUsageReportRequest {
            start_ms: span.start.0,
            end_ms: span.end.0,
            group_by,
            as_billed: true,
            ..Default::default()
        };
        self.following(self.node.report(&self.cluster.view, &asked, |_| None)).await.unwrap()
    }

    pub(super) async fn chargeback(&self, span: Span) -> v1::TenantCosts {
        self.following(self.node.chargeback(&self.cluster.view, span.start.0, span.end.0)).await.unwrap()
    }

    pub(super) async fn focus(&self, span: Span) -> String {
        let closed = self.cluster.store.run(|tx| Box::pin(statements(tx, TENANT, ""))).await.unwrap();
        let account = export::Account {
            id: TENANT.to_string(),
            name: "acme".into(),
            currency: "USD".into(),
            zone: self.zone().clone(),
            range: span,
            closed: closed.invoices.into_iter().map(|invoice| invoice.period).collect(),
            first_form: Vec::new(),
            without_symbols: Vec::new(),
            merged_accounts: Vec::new(),
            without_punctuation: Vec::new(),
        };
        let mut out = Vec::new();
        export::focus_head(&mut out);
        for row in self.report(span, &export::GROUP_BY).await.rows {
            export::focus(&mut out, &account, &row);
        }
        String::from_utf8(out).unwrap()
    }

    pub(super) async fn audit_export(&self) -> Vec<u8> {
        let opened = Export::open(&self.cluster.store, &*self.cluster.clock, TENANT);
        let mut parts = Box::pin(opened).await.unwrap();
        let mut lines = Vec::new();
        while let Some(part) = Box::pin(parts.next()).await.unwrap() {
            lines.extend_from_slice(&part);
        }
        lines
    }
}
