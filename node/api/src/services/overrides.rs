use std::time::Duration;

use aesp_governance::{Artifact, Emergency, Override, Scope, Sort};
use aesp_proto::{
    Error, OverrideId, TenantId, Timestamp,
    v1::{
        BeginOverrideRequest, EmergencyOverride, EndOverrideRequest, ListOverridesRequest,
        ListOverridesResponse, ReviewOverrideRequest,
    },
};
use serde_json::json;

use super::{Entry, governance::Governance};

fn wire(one: Override, tenant: TenantId, now: Timestamp) -> EmergencyOverride {
    let status = match (&one.review, one.holds(now)) {
        (Some(_), _) => "reviewed",
        (None, true) => "active",
        (None, false) => "ended",
    };
    let (ended_ms, ended_by) = one.ended.map_or((0, None), |(at, by)| (at.0, by));
    let review = one.review;
    EmergencyOverride {
        override_id: one.id.to_string(),
        tenant_id: tenant.to_string(),
        holder: one.holder.to_string(),
        actions: one.scope.actions.into_iter().collect(),
        tools: one.scope.tools.into_iter().collect(),
        reason: one.reason,
        ticket: one.ticket,
        status: status.into(),
        from_ms: one.from.0,
        until_ms: one.until.0,
        ended_ms,
        ended_by: ended_by.map(|by| by.to_string()).unwrap_or_default(),
        reviewed_by: review.as_ref().map(|review| review.by.to_string()).unwrap_or_default(),
        reviewed_at_ms: review.as_ref().map_or(0, |review| review.at.0),
        findings: review.map(|review| review.findings).unwrap_or_default(),
    }
}

impl Governance {
    pub(super) async fn begin(&self, entry: Entry<BeginOverrideRequest>) -> Result<EmergencyOverride, Error> {
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let holder = entry.caller.principal_id();
        let now = self.base.clock.now();
        let asked = entry.message;
        let scope =
            Scope { actions: asked.actions.into_iter().collect(), tools: asked.tools.into_iter().collect() };
        let checked = if entry.caller.tenant() == tenant {
            scope.check().map_err(Error::from)
        } else {
            Err(Error::invalid("an emergency override is for one's own tenant"))
        };
        self.base.checked(&granted, "override", checked).await?;
        let content = json!({
            "holder": holder,
            "actions": scope.actions,
            "tools": scope.tools,
            "reason": asked.reason,
            "ticket": asked.ticket,
            "minutes": asked.minutes,
        });
        let view = self.base.views.get(tenant).await?;
        let id = format!("{holder} {}", asked.ticket);
        let artifact = Artifact {
            always: !view.tenant.config().alone_in_emergencies(),
            ..Artifact::change(Sort::Override, asked.ticket.clone(), id, content.to_string().as_bytes())
        };
        let wanted = Emergency {
            id: OverrideId::timed(now, &self.base.entropy),
            holder,
            scope,
            reason: asked.reason,
            ticket: asked.ticket,
            lasts: Duration::from_secs(u64::from(asked.minutes) * 60),
        };
        let begun = self.base.governed(
            &granted,
            format!("override:{}", wanted.id),
            move |_| {
                let needed = vec![(artifact.clone(), content.clone())];
                Box::pin(async move { Ok(needed) })
            },
            move |tx| {
                let wanted = wanted.clone();
                Box::pin(async move { Ok(aesp_governance::begin_override(tx, tenant, &wanted, now).await?) })
            },
        );
        Ok(wire(begun.await?, tenant, now))
    }

    pub(super) async fn end(&self, entry: Entry<EndOverrideRequest>) -> Result<EmergencyOverride, Error> {
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let by = entry.caller.principal_id();
        let now = self.base.clock.now();
        let id = super::parse::<OverrideId>(&entry.message.override_id);
        let id = self.base.checked(&granted, "override", id).await?;
        let ended = self.base.change(&granted, format!("override:{id}"), move |tx| {
            Box::pin(async move { Ok(aesp_governance::end_override(tx, tenant, id, by, now).await?) })
        });
        Ok(wire(ended.await?, tenant, now))
    }

    pub(super) async fn review(
        &self,
        entry: Entry<ReviewOverrideRequest>,
    ) -> Result<EmergencyOverride, Error> {
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let by = entry.caller.principal_id();
        let now = self.base.clock.now();
        let id = super::parse::<OverrideId>(&entry.message.override_id);
        let id = self.base.checked(&granted, "override", id).await?;
        let findings = entry.message.findings;
        let reviewed = self.base.commit(&granted, format!("override:{id}"), move |tx| {
            let findings = findings.clone();
            Box::pin(async move {
                Ok(aesp_governance::review_override(tx, tenant, id, by, &findings, now).await?)
            })
        });
        Ok(wire(reviewed.await?, tenant, now))
    }

    pub(super) async fn list(
        &self,
        entry: Entry<ListOverridesRequest>,
    ) -> Result<ListOverridesResponse, Error> {
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let page = entry.message.page.unwrap_or_default();
        let before = super::cursor::<OverrideId>(&page)?;
        let limit = super::limit(&page);
        let read = self.base.read(&granted, "overrides".into(), move |tx| {
            Box::pin(async move { Ok(aesp_governance::list_overrides(tx, tenant, before, limit).await?) })
        });
        let found = read.await?;
        let next = if found.len() == limit { found.last().map(|last| last.id.to_string()) } else { None };
        Ok(ListOverridesResponse {
            overrides: found.into_iter().map(|one| wire(one, tenant, now)).collect(),
            next_cursor: next.unwrap_or_default(),
        })
    }
}
