//! Flags a call by where its destinations came from and by indicators. Policies see the flags.

use std::{collections::HashSet, sync::Arc};

use aesp_detect::Detector;
use aesp_proto::{
    Action, Error, ErrorCode, actions,
    v1::{EventType, Outcome},
};
use aesp_tenant::Capture;
use aesp_threat::{
    Arguments, DESTINATION_WITHHELD, Flag, Holds, Mode, Sensitive, Source, Tool, check, cut_leaking_links,
    memory::Owner,
};

use crate::{
    Calls,
    admitted::Admitted,
    approval::APPROVAL_ID,
    cause::{Cause, MAX_TARGETS, Withheld, shortened},
    inspection::{Finding, Inspection},
    masked_links::flagged_host,
    suspicion::is_hold,
    validated::Validated,
    withheld::{TargetFilter, withheld_value},
};

/// The most listed destinations of one call that are recorded.
const MAX_INDICATORS: usize = 20;

impl Validated {
    /// Returns whether its principal's destinations are followed. In the default mode, a tenant that can't read untrusted text pays nothing.
    fn is_followed(&self) -> bool {
        let view = &self.admitted.view;
        match view.tenant.config().threat().mode {
            Mode::Off => false,
            Mode::Record => self.contract.contract().exposure().untrusted || view.may_read_untrusted(),
            Mode::Approve | Mode::Confirm => true,
        }
    }

    pub(crate) fn tool(&self) -> Tool {
        let view = &self.admitted.view;
        view.judged_tools.get(&self.contract, &view.servers)
    }

    pub(crate) fn needs_inspection(&self, calls: &Calls) -> bool {
        self.is_followed() || !calls.intel().is_empty()
    }
}

impl Calls {
    pub(crate) async fn inspect(&self, validated: &Validated) -> Result<Box<Inspection>, Error> {
        let admitted = &validated.admitted;
        let contract = validated.contract.contract();
        let arguments = Arguments::read(validated.tool(), &validated.arguments);
        let mut inspection = Box::new(Inspection {
            arguments,
            flags: Vec::new(),
            causes: Vec::new(),
            holding: Vec::new(),
            holds: Holds::default(),
            allowed_by: Vec::new(),
            has_suspect_meta: false,
            memory: None,
            source: None,
            names_hosts: !admitted.scanned && admitted.capture() != Capture::Digest,
        });
        if validated.is_followed() {
            // A nested call runs in the session of the call at its origin.
            let session = &admitted.session;
            let owner = Owner {
                tenant: session.tenant,
                principal: session.principal,
                on_behalf_of: session.on_behalf_of,
            };
            let memory = self.memories().of(owner).await?;
            let is_untrusted = memory.decide(|seen| inspection.arguments.has_untrusted_result(seen)).await?;
            inspection.source = is_untrusted.then(|| Source {
                tool: contract.name().into(),
                invocation: admitted.request.invocation.as_str().into(),
                event: None,
            });
            inspection.memory = Some(memory);
        }
        if !admitted.request.meta.is_empty() {
            inspection.has_suspect_meta = Box::pin(self.is_meta_suspect(validated, &inspection)).await?;
        }
        let mut findings = self.indicators(validated, &mut inspection);
        let mut found =
            flags(validated, &inspection, &inspection.arguments, &admitted.request.arguments).await?;
        if let Some(memory) = &inspection.memory
            && found.iter().any(|flag| flagged_host(flag).is_some())
        {
            Box::pin(self.remove_masked_links(validated, memory, &mut found)).await?;
        }
        if let Some(memory) = &inspection.memory {
            found.extend(validated.lost_flags(memory, &inspection.arguments, &found).await?);
        }
        let allowed = self.remove_allowed(admitted, &mut found).await?;
        if let Some(memory) = &inspection.memory
            && !allowed.flags.is_empty()
        {
            Box::pin(memory.release(&validated.holds(&allowed.flags))).await?;
        }
        inspection.allowed_by = allowed.by;
        inspection.holds = validated.holds(&found);
        cut_leaking_links(&mut found);
        let filter = TargetFilter::new(validated, &found);
        for flag in found {
            let withheld = flag.destination.as_ref().and_then(|target| filter.withheld(target));
            if flag.destination.is_none() || findings.len() < MAX_TARGETS {
                let mut finding = self.flagged(validated, &flag, withheld);
                // Nothing tells a new hijacking from the last, so each call that runs is a finding.
                if !finding.holds && flag.finding != "destructive" {
                    finding.scope.push_str(admitted.request.invocation.as_str());
                }
                findings.push(finding);
            }
            inspection.flag(Cause::of(flag, withheld));
        }
        let (holding, others): (Vec<_>, Vec<_>) = findings.into_iter().partition(|finding| finding.holds);
        if !holding.is_empty() {
            Box::pin(renew(validated, &inspection)).await?;
        }
        inspection.holding = holding;
        self.record_findings(&inspection, others, "flagged").await?;
        Ok(inspection)
    }

    /// Records the findings that hold a call, now that it has ended with `refusal`.
    pub(crate) async fn record_holding(&self, admitted: &Admitted, refusal: &Error) -> Result<(), Error> {
        let Some(inspection) = &admitted.inspection else { return Ok(()) };
        let mut findings = inspection.holding.clone();
        let request = match refusal.code() {
            // An earlier attempt may have run.
            ErrorCode::OutcomeUnknown => return Ok(()),
            ErrorCode::ApprovalRequired => refusal.told(APPROVAL_ID),
            _ => None,
        };
        if let Some(memory) = &inspection.memory
            && !findings.is_empty()
            && is_hold(refusal)
        {
            memory.hold(&inspection.holds).await?;
        }
        let Some(request) = request else {
            return self.record_findings(inspection, findings, "refused").await;
        };
        for finding in &mut findings {
            request.clone_into(&mut finding.scope);
            finding.event.details.fields.push(("approval".into(), request.into()));
        }
        self.record_findings(inspection, findings, "held").await
    }

    /// Records those that aren't on record yet. `fate` says what became of the call.
    async fn record_findings(
        &self,
        inspection: &Inspection,
        mut findings: Vec<Finding>,
        fate: &str,
    ) -> Result<(), Error> {
        let memory = inspection.memory.as_ref();
        findings.retain(|one| !memory.is_some_and(|memory| memory.is_recorded(&one.key())));
        if findings.is_empty() {
            return Ok(());
        }
        let (keys, mut events): (Vec<_>, Vec<_>) =
            findings.into_iter().map(|one| (one.key(), one.event)).unzip();
        for event in &mut events {
            event.details.reason = format!("the call is {fate}: {}", event.details.reason);
        }
        self.recorder().append(events).await?;
        if let Some(memory) = memory {
            keys.iter().for_each(|key| memory.mark_recorded(key));
        }
        Ok(())
    }

    async fn is_meta_suspect(&self, validated: &Validated, inspection: &Inspection) -> Result<bool, Error> {
        let json = &validated.admitted.request.meta;
        // With a key twice, the server might read another value.
        let Ok(meta) = aesp_catalog::parse_document(json, json.len()) else { return Ok(true) };
        let meta = Arguments::read(validated.tool(), &meta);
        let intel = self.intel();
        let now = self.access().clock.now();
        if meta.all().any(|one| intel.destination(one, now).is_some()) {
            return Ok(true);
        }
        let flagged = flags(validated, inspection, &meta, json).await?;
        // That finding is about the tool, whatever it is sent.
        Ok(flagged.iter().any(|flag| flag.finding != "destructive"))
    }

    fn indicators(&self, validated: &Validated, inspection: &mut Inspection) -> Vec<Finding> {
        let intel = self.intel();
        if intel.is_empty() {
            return Vec::new();
        }
        let now = self.access().clock.now();
        let source = validated.admitted.caller.source().ip.and_then(|address| intel.source(address, now));
        let mut known = HashSet::new();
        let listed = inspection.arguments.all().filter_map(|one| intel.destination(one, now));
        let distinct = listed.filter(|hit| known.insert(hit.indicator.clone())).take(MAX_INDICATORS);
        let mut hits = Vec::from_iter(source.map(|hit| ("source", hit)));
        hits.extend(distinct.map(|hit| ("destination", hit)));
        let mut findings = Vec::new();
        for (side, hit) in hits {
            let what = if side == "source" { "its source" } else { "a value in its arguments" };
            let mut reason = format!("{what} is listed by the feed {}", hit.feed);
            let withheld =
                if side == "source" { None } else { withheld_value(&validated.admitted, &hit.indicator) };
            let named = match withheld {
                Some(withheld) => (DESTINATION_WITHHELD, withheld.reason().to_owned()),
                None => ("indicator", hit.indicator.clone()),
            };
            let fields = vec![("feed", hit.feed), ("match", side.into()), named];
            let action = actions::THREAT_INDICATOR;
            let mut finding = self.finding(validated, action, "indicator", &hit.indicator, &reason, fields);
            // A listed source is the same for all calls of its session, and each call has its own destination.
            if side == "destination" && !finding.holds {
                finding.scope.push_str(validated.admitted.request.invocation.as_str());
            }
            findings.push(finding);
            // A request for approval can't be erased, and an indicator may be somebody's address.
            if side == "destination" && inspection.names_hosts {
                reason = format!("{reason} ({:?})", shortened(&hit.indicator));
            }
            inspection.flag(Cause { flag: "indicator", reason, target: None });
        }
        findings
    }

    fn flagged(&self, validated: &Validated, flag: &Flag, withheld: Option<Withheld>) -> Finding {
        let Source { tool, invocation, event } = flag.source.clone();
        let destination = flag.destination.as_ref().map_or("", |one| &one.value);
        let mut fields =
            vec![("finding", flag.finding.into()), ("source_tool", tool), ("source_invocation", invocation)];
        fields.extend(event.map(|event| ("source_event", event.to_string())));
        if let Some(withheld) = withheld {
            fields.push((DESTINATION_WITHHELD, withheld.reason().into()));
        } else if !destination.is_empty() {
            fields.push(("destination", destination.into()));
        }
        self.finding(validated, actions::THREAT_PROVENANCE, flag.finding, destination, &flag.reason, fields)
    }

    /// A finding is recorded once in a session for each tool, and once for each request that it leads to. Not once for the principal: a
    /// playbook that has ended a session must answer the same finding in the next one.
    fn finding(
        &self,
        validated: &Validated,
        action: Action,
        flag: &str,
        what: &str,
        reason: &str,
        fields: Vec<(&str, String)>,
    ) -> Finding {
        let holds = validated.admitted.view.tenant.config().threat().mode.holds(flag);
        let outcome = if holds { Outcome::Denied } else { Outcome::Success };
        let mut event = self.event_of(&validated.admitted, EventType::SecurityAlert, action, outcome);
        let tool = validated.contract.contract().name();
        event.details.resource = format!("tool:{tool}");
        event.details.reason = reason.into();
        event.details.fields.extend(fields.into_iter().map(|(name, value)| (name.to_owned(), value)));
        let session = validated.admitted.session.id;
        let scope = format!("{session} {:?}", holds.then_some(validated.digest));
        Finding { words: format!("{tool} {flag} {what}"), scope, holds, event }
    }
}

/// Returns the flags for a document of the call, whose destinations are `arguments`.
async fn flags(
    validated: &Validated,
    inspection: &Inspection,
    arguments: &Arguments,
    json: &[u8],
) -> Result<Vec<Flag>, Error> {
    let Some(memory) = &inspection.memory else { return Ok(Vec::new()) };
    let data = sensitive(&validated.admitted, arguments, json);
    let settings = validated.admitted.view.tenant.config().threat();
    Ok(memory.decide(|seen| check(seen, arguments, &data, settings)).await?)
}

/// Keeps what holds a call from fading while its request waits.
async fn renew(validated: &Validated, inspection: &Inspection) -> Result<(), Error> {
    let Some(memory) = &inspection.memory else { return Ok(()) };
    let admitted = &validated.admitted;
    let data = sensitive(admitted, &inspection.arguments, &admitted.request.arguments);
    let settings = admitted.view.tenant.config().threat();
    Ok(memory.renew(|seen| drop(check(seen, &inspection.arguments, &data, settings))).await?)
}

fn sensitive(admitted: &Admitted, arguments: &Arguments, json: &[u8]) -> Sensitive {
    if !Sensitive::matters(arguments) {
        return Sensitive::default();
    }
    let own = admitted.protection.as_ref().map(|protection| Arc::clone(&protection.data.detector));
    Sensitive::find(&own.unwrap_or_else(Detector::builtin), json, arguments)
}
