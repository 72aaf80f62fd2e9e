//! Consent, data subjects' requests, the inventory of data flows, and previews of masking.

mod account;
mod export;
mod preview;

use std::sync::Arc;

use aesp_audit::{DATA_SUBJECT, Event};
use aesp_call::{Calls, Granted};
use aesp_privacy::{Erased, Erasure, SubjectName};
use aesp_proto::{
    Error, PrincipalId, SubjectRequestId, TenantId,
    v1::{self, Consent, Consents, EventType, Outcome, privacy_service_server::PrivacyService},
};
use aesp_retention::Enforcer;
use aesp_search::Index;
use aesp_session::Sessions;
use tonic::{Request, Response, Status};

use super::{Base, enter, limit, parse, reasons};

/// Consent, and what data subjects ask for.
pub struct Privacy {
    pub(super) base: Base,
    pub(super) calls: Calls,
    pub(super) sessions: Sessions,
    pub(super) index: Index,
    pub(super) retention: Enforcer,
}

impl Privacy {
    /// Checks an erasure against the holds, and erases what isn't sealed under the subject's own key.
    async fn begin_erasure(
        &self,
        granted: &Granted,
        subject: PrincipalId,
        name: SubjectName,
        reason: String,
    ) -> Result<(Erasure, Erased), Error> {
        let base = &self.base;
        let tenant = granted.tenant();
        name.check_identifies(&base.store, tenant, subject, base.clock.now()).await?;
        // An erased event's charge can't be rolled up any more.
        aesp_cost::caught_up(&base.store, tenant).await?;
        let holds = aesp_session::check_holds(&base.store, tenant, subject).await?;
        aesp_privacy::check_one_person(&base.store, tenant, subject, &name.identifier).await?;
        let has_other_spelling = Box::pin(self.check_other_spelling(tenant, &name, subject)).await?;
        let by = granted.caller().principal_id();
        let mut erasure = Erasure { holds, reason, by, at: base.clock.now() };
        let is_known = aesp_privacy::has_data(&base.store, tenant, subject, erasure.at).await?;
        let linked = erasure.erase_linked(&base.store).await?;
        Box::pin(aesp_session::keep_held_outcomes(&base.store, tenant, &erasure.holds)).await?;
        let view = base.views.get(tenant).await?;
        let is_account = view.identity.principal(subject).is_some();
        let captures_content = view.tenant.config().captures_content();
        let keys = base.store.run(move |tx| Box::pin(tx.audit_subjects(tenant, subject))).await?;
        // An account's events are sealed under its key, also if a request drew that.
        let has_data = is_known || !linked.is_empty() || (is_account && !keys.is_empty());
        let salt = base.entropy.bytes();
        Ok((
            erasure,
            Erased { name, is_account, has_data, has_other_spelling, captures_content, linked, salt },
        ))
    }

    /// Checks that no hold keeps a phone number's other spelling. Returns whether the Host has data under it.
    async fn check_other_spelling(
        &self,
        tenant: TenantId,
        name: &SubjectName,
        subject: PrincipalId,
    ) -> Result<bool, Error> {
        let store = &self.base.store;
        let other = aesp_privacy::other_pseudonym(store, tenant, &name.identifier, subject).await?;
        let Some(other) = other else { return Ok(false) };
        aesp_session::check_holds(store, tenant, other).await?;
        aesp_privacy::has_data(store, tenant, other, self.base.clock.now()).await
    }
}

/// Returns the record of a change to one subject's consent. It is erased with the subject.
fn consent_event(granted: &Granted, subject: PrincipalId, consent: &Consent) -> Event {
    let mut event =
        granted.event(EventType::DataAccess, Outcome::Success, format!("{DATA_SUBJECT}{subject}"));
    let times = [
        ("granted_at_ms", consent.granted_at_ms),
        ("expires_at_ms", consent.expires_at_ms),
        ("withdrawn_at_ms", consent.withdrawn_at_ms),
    ];
    let texts = [
        ("purpose", consent.purpose.as_str()),
        ("legal_basis", consent.legal_basis().as_str_name()),
        ("source", &consent.source),
    ];
    event.details.fields.extend(texts.map(|(name, text)| (name.to_owned(), text.to_owned())));
    event.details.fields.extend(
        times.iter().filter(|(_, ms)| *ms != 0).map(|(name, ms)| ((*name).to_owned(), ms.to_string())),
    );
    event
}

impl PrivacyService for Privacy {
    async fn put_consents(
        &self,
        request: Request<v1::PutConsentsRequest>,
    ) -> Result<Response<v1::PutConsentsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let mut asked = entry.message;
        for consent in asked.consents.iter_mut().take(aesp_privacy::MAX_CONSENTS) {
            let name =
                SubjectName::resolve(&self.base.store, tenant, &consent.subject, self.base.clock.now()).await;
            consent.subject = self.base.checked(&granted, "consents", name).await?.identifier;
        }
        let asked = Arc::new((asked, granted.clone()));
        let stored = self.base.recorder.record_for(tenant, move |tx| {
            let asked = Arc::clone(&asked);
            Box::pin(async move {
                let (asked, granted) = &*asked;
                let (answer, stored) =
                    aesp_privacy::put_consents(tx, tenant, &asked.consents, asked.reinstate, now).await?;
                let mut events = granted.changed("consents");
                events.extend(
                    stored.iter().map(|(subject, consent)| consent_event(granted, *subject, consent)),
                );
                Ok::<_, Error>((answer, events))
            })
        });
        let answer = self.base.checked(&granted, "consents", stored.await).await?;
        self.base.propagation.apply(tenant).await?;
        Ok(Response::new(answer))
    }

    async fn withdraw_consent(
        &self,
        request: Request<v1::WithdrawConsentRequest>,
    ) -> Result<Response<Consents>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let subject = self.base.consenting(tenant, &entry.message.subject).await;
        let (subject, name) = self.base.checked(&granted, "consents", subject).await?;
        let asked = v1::WithdrawConsentRequest { subject: name.identifier.clone(), ..entry.message };
        let asked = Arc::new((asked, granted.clone()));
        let withdrawn = self.base.recorder.record_for(tenant, move |tx| {
            let asked = Arc::clone(&asked);
            Box::pin(async move {
                let (asked, granted) = &*asked;
                aesp_privacy::withdraw(tx, tenant, subject, &asked.subject, &asked.purpose, now).await?;
                let consents = aesp_privacy::consents(tx, tenant, subject, now).await?;
                let mut events = granted.changed("consents");
                let changed = consents.iter().filter(|consent| consent.withdrawn_at_ms == now.0);
                events.extend(changed.map(|consent| consent_event(granted, subject, consent)));
                Ok::<_, Error>((consents, events))
            })
        });
        let consents = self.base.checked(&granted, "consents", withdrawn.await).await?;
        self.base.propagation.apply(tenant).await?;
        Ok(Response::new(name.show_consents(subject, consents)))
    }

    async fn get_consents(
        &self,
        request: Request<v1::GetConsentsRequest>,
    ) -> Result<Response<Consents>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let subject = self.base.consenting(tenant, &entry.message.subject).await;
        let (subject, name) = self.base.settled(&granted, EventType::DataAccess, "consents", subject).await?;
        let found = self.base.read(&granted, format!("subject:{subject}"), move |tx| {
            Box::pin(aesp_privacy::consents(tx, tenant, subject, now))
        });
        Ok(Response::new(name.show_consents(subject, found.await?)))
    }

    async fn list_data_flows(
        &self,
        request: Request<v1::ListDataFlowsRequest>,
    ) -> Result<Response<v1::ListDataFlowsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let tool = entry.message.tool;
        let page = entry.message.page.unwrap_or_default();
        let found = self.base.read(&granted, "data flows".into(), move |tx| {
            let tool = tool.clone();
            let page = page.clone();
            Box::pin(async move { aesp_privacy::flows(tx, tenant, &tool, &page.cursor, limit(&page)).await })
        });
        Ok(Response::new(found.await?))
    }

    async fn list_data_types(
        &self,
        request: Request<v1::ListDataTypesRequest>,
    ) -> Result<Response<v1::ListDataTypesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let view = self.base.views.get(granted.tenant()).await.map_err(Error::from)?;
        let rules = view.tenant.config().privacy().rules();
        self.base.was_read(&granted, "data types".into(), rules.as_ref().err().map(Error::code)).await?;
        Ok(Response::new(v1::ListDataTypesResponse { types: rules?.data_types() }))
    }

    async fn preview_masking(
        &self,
        request: Request<v1::PreviewMaskingRequest>,
    ) -> Result<Response<v1::MaskingPreview>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let preview = Box::pin(self.preview(&granted, entry.message)).await;
        // The event gets an error's code and not its message, so that it has nothing of the sample.
        let failure = preview.as_ref().err().map(Error::code);
        self.base.was_read(&granted, "masking preview".into(), failure).await?;
        Ok(Response::new(preview?))
    }

    async fn open_subject_request(
        &self,
        request: Request<v1::OpenSubjectRequestRequest>,
    ) -> Result<Response<v1::SubjectRequest>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let entropy = self.base.entropy.clone();
        let id = SubjectRequestId::timed(now, &entropy);
        let resource = format!("subject-request:{id}");
        let subject = self.base.data_subject(tenant, &entry.message.subject).await;
        let subject = self.base.checked(&granted, &resource, subject).await?;
        let asked = Arc::new((entry.message, granted.changed(&resource), entropy));
        let opened = self.base.recorder.record_for(tenant, move |tx| {
            let asked = Arc::clone(&asked);
            Box::pin(async move {
                let (asked, events, entropy) = &*asked;
                let opened = aesp_privacy::open_request(tx, tenant, id, subject, asked, now).await?;
                // One that is entered late raises its alert at once.
                Ok::<_, Error>((
                    opened,
                    [events.clone(), aesp_privacy::reminders(tx, tenant, entropy, now).await?].concat(),
                ))
            })
        });
        Ok(Response::new(self.base.checked(&granted, &resource, opened.await).await?))
    }

    async fn close_subject_request(
        &self,
        request: Request<v1::CloseSubjectRequestRequest>,
    ) -> Result<Response<v1::SubjectRequest>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let reason = reasons::stored(&self.base, tenant, &entry.message.reason);
        let id = parse::<SubjectRequestId>(&entry.message.request_id);
        let id = self.base.checked(&granted, "subject-request:unknown", id).await?;
        let closed = self.base.commit(&granted, format!("subject-request:{id}"), move |tx| {
            let reason = reason.clone();
            Box::pin(async move { aesp_privacy::close_request(tx, tenant, id, &reason, now).await })
        });
        Ok(Response::new(closed.await?))
    }

    async fn list_subject_requests(
        &self,
        request: Request<v1::ListSubjectRequestsRequest>,
    ) -> Result<Response<v1::ListSubjectRequestsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let now = self.base.clock.now();
        let page = entry.message.page.unwrap_or_default();
        let found = self.base.read(&granted, "subject requests".into(), move |tx| {
            let page = page.clone();
            Box::pin(async move {
                aesp_privacy::requests(tx, tenant, None, &page.cursor, limit(&page), now).await
            })
        });
        Ok(Response::new(found.await?))
    }

    async fn export_data_subject(
        &self,
        request: Request<v1::ExportDataSubjectRequest>,
    ) -> Result<Response<v1::ExportDataSubjectResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        Ok(Response::new(Box::pin(self.export(&granted, &entry.message)).await?))
    }

    async fn erase_data_subject(
        &self,
        request: Request<v1::EraseDataSubjectRequest>,
    ) -> Result<Response<v1::EraseDataSubjectResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let name =
            SubjectName::resolve(&self.base.store, tenant, &entry.message.subject, self.base.clock.now())
                .await;
        let name = self.base.checked(&granted, "subject:unknown", name).await?;
        let subject = self.base.subject_id(tenant, &name).await;
        let subject = self.base.checked(&granted, "subject:unknown", subject).await?;
        // Not `data-subject:…`: the record of an erasure must not be erased with the subject.
        let resource = format!("subject:{subject}");
        let reason = reasons::stored(&self.base, tenant, &entry.message.reason);
        let begun = Box::pin(self.begin_erasure(&granted, subject, name, reason)).await;
        let (erasure, erased) = self.base.checked(&granted, &resource, begun).await?;
        let capture_keys = erased.linked.capture_keys;
        let asked = Arc::new((erasure, erased));
        let committed = self.base.commit_noting(&granted, &resource, move |tx| {
            let asked = Arc::clone(&asked);
            Box::pin(async move {
                let (erasure, erased) = &*asked;
                let now = erasure.at;
                erasure.holds.check_unchanged(tx).await?;
                let connected_in = aesp_connections::forget(tx, tenant, subject, now).await?;
                let subjects = [subject];
                let keys = aesp_retention::erase_all(tx, tenant, &subjects, &erasure.reason, erasure.by, now)
                    .await?;
                let keys = keys.keys.len();
                aesp_threat::forget(tx, tenant, subject).await?;
                aesp_privacy::note_erasure(tx, tenant, subject, now).await?;
                let closed = erasure.forget(tx, erased.has_data).await?;
                let statement = aesp_privacy::certificate(tx, erasure, erased, keys).await?;
                let fields = vec![
                    ("keys".to_owned(), keys.to_string()),
                    ("capture_keys".to_owned(), capture_keys.to_string()),
                    ("closed_requests".to_owned(), closed.join("; ")),
                ];
                Ok((fields, (keys, statement, connected_in)))
            })
        });
        let (keys, statement, connected_in) = committed.await?;
        self.retention.metrics().erased(keys + capture_keys);
        self.retention.wake();
        self.base.propagation.apply_all(connected_in.into_iter().chain([tenant])).await?;
        let certificate = self.base.recorder.sign(aesp_privacy::CERTIFICATE, statement);
        let certificate_json = serde_json::to_vec(&certificate).map_err(Error::internal)?;
        Ok(Response::new(v1::EraseDataSubjectResponse { subject_id: subject.to_string(), certificate_json }))
    }
}
