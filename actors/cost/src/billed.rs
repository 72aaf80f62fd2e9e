//! All that is billed: the charges, the corrections, and the discounts of closed months. Reports read it, so they agree with statements.

use aesp_proto::{Error, PrincipalId, TenantId, Timestamp};

use crate::{
    Attribution, Costs, Span,
    calendar::{DAY_MS, floor},
    closings,
    correction::{self, Correction},
    rollup::{self, Line, RollUp, SESSION_DAYS, Sum},
};

/// Stands for the principal of a correction that names none. It is never stored or shown.
pub(crate) const NOBODY: PrincipalId = PrincipalId::from_bytes([0; 16]);

impl From<Correction> for RollUp {
    fn from(correction: Correction) -> Self {
        let to = Attribution {
            principal: correction.principal.unwrap_or(NOBODY),
            user: None,
            session: None,
            tool: correction.tool,
            cost_center: correction.cost_center,
            project: correction.project,
        };
        let line = Line {
            to,
            adjusts: correction.adjusts,
            rate_card: None,
            category: correction.category,
            reason: correction.reason,
        };
        let sum = Sum { cost: correction.cost_micros.into(), ..Sum::default() };
        Self { line, charges: 0, units: [(correction.unit, sum)].into() }
    }
}

impl Costs {
    /// Visits the charges of consecutive spans, each row with the index of its span.
    pub(crate) async fn visit_charges(
        &self,
        tenant: TenantId,
        spans: &[Span],
        by_session: bool,
        mut visit: impl FnMut(usize, RollUp) -> Result<(), Error> + Send,
    ) -> Result<(), Error> {
        let store = &self.0.store;
        if !by_session {
            return rollup::visit(store, tenant, spans, false, &mut visit).await;
        }
        // The sums by session are deleted in time. Older charges still count, without their session.
        let kept = floor(Timestamp(self.0.clock.now().0 - (SESSION_DAYS - 1) * DAY_MS), DAY_MS);
        let older = |span: &Span| Span { start: span.start.min(kept), end: span.end.min(kept) };
        let newer = |span: &Span| Span { start: span.start.max(kept), end: span.end.max(kept) };
        let older = Vec::from_iter(spans.iter().map(older));
        let newer = Vec::from_iter(spans.iter().map(newer));
        rollup::visit(store, tenant, &older, false, &mut visit).await?;
        rollup::visit(store, tenant, &newer, true, &mut visit).await
    }

    /// Visits their corrections and their closed months' discounts in the same way.
    pub(crate) async fn visit_corrections(
        &self,
        tenant: TenantId,
        spans: &[Span],
        mut visit: impl FnMut(usize, RollUp) -> Result<(), Error> + Send,
    ) -> Result<(), Error> {
        let Some(last) = spans.last() else { return Ok(()) };
        let whole = Span { start: spans[0].start, end: last.end };
        let store = &self.0.store;
        let mut corrections = correction::within(store, tenant, whole).await?;
        for month in closings::stated_months(store, tenant).await? {
            if whole.contains(month.last()) {
                corrections.extend(closings::content(store, tenant, month).await?.booked_discounts()?);
            }
        }
        for correction in corrections {
            let at = spans.partition_point(|span| span.end <= correction.at_ms);
            visit(at, correction.into())?;
        }
        Ok(())
    }
}
