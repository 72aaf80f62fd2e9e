//! A subject's export, page by page: consent, recipients, requests, each session's tokens and outcomes, audit events, and an account's own rows.

use std::collections::HashSet;

use aesp_audit::{Filter, Query, words};
use aesp_call::{Granted, View};
use aesp_privacy::{SubjectName, SubjectTokens, is_about, next_session};
use aesp_proto::{
    Error, PrincipalId, SessionId, TenantId,
    v1::{
        EventType, ExportDataSubjectRequest, ExportDataSubjectResponse as Page, SubjectRequestKind,
        SubjectReview,
    },
};
use aesp_storage::Blind;
use data_encoding::HEXLOWER;

use super::Privacy;
use crate::services::parse;

const REQUESTS: usize = 1_000;
const EVENTS: usize = 200;
/// How many pages without data one request goes past.
const EMPTY_PAGES: usize = 100;

impl Privacy {
    async fn exported_subject(&self, tenant: TenantId, named: &str) -> Result<PrincipalId, Error> {
        let name = SubjectName::resolve(&self.base.store, tenant, named, self.base.clock.now()).await?;
        let subject = self.base.subject_id(tenant, &name).await?;
        name.check_identifies(&self.base.store, tenant, subject, self.base.clock.now()).await?;
        Ok(subject)
    }

    pub(super) async fn export(
        &self,
        granted: &Granted,
        asked: &ExportDataSubjectRequest,
    ) -> Result<Page, Error> {
        let base = &self.base;
        let tenant = granted.tenant();
        let subject = self.exported_subject(tenant, &asked.subject).await;
        let subject = base.settled(granted, EventType::DataAccess, "subject:unknown", subject).await?;
        let resource = format!("subject:{subject}");
        let now = base.clock.now();
        if asked.cursor.is_empty() {
            let alone = aesp_privacy::check_one_person(&base.store, tenant, subject, &asked.subject).await;
            base.settled(granted, EventType::DataAccess, &resource, alone).await?;
        }
        let page = self.next_filled_page(tenant, subject, &asked.cursor).await;
        base.was_read(granted, resource.clone(), page.as_ref().err().map(Error::code)).await?;
        let page = page?;
        if page.next_cursor.is_empty() {
            let is_account = base.views.get(tenant).await?.identity.principal(subject).is_some();
            let has_data = is_account || aesp_privacy::has_data(&base.store, tenant, subject, now).await?;
            let closed = base.commit_noting(granted, &resource, move |tx| {
                Box::pin(async move {
                    let closed = aesp_privacy::close_requests_of(
                        tx,
                        tenant,
                        subject,
                        SubjectRequestKind::Export,
                        has_data,
                        now,
                    )
                    .await?;
                    Ok((vec![("closed_requests".to_owned(), closed.join("; "))], ()))
                })
            });
            closed.await?;
            base.access.still(granted).await?;
        }
        Ok(page)
    }

    /// Goes past the pages without data, since each page that is sent is an audit event.
    async fn next_filled_page(
        &self,
        tenant: TenantId,
        subject: PrincipalId,
        cursor: &str,
    ) -> Result<Page, Error> {
        let mut page = self.page(tenant, subject, cursor).await?;
        for _ in 0..EMPTY_PAGES {
            if page.next_cursor.is_empty() || !is_empty(&page) {
                break;
            }
            page = self.page(tenant, subject, &page.next_cursor).await?;
        }
        Ok(page)
    }

    /// A cursor is `PART:REST`. For tokens and outcomes, the rest is `SESSION:KEY`.
    async fn page(&self, tenant: TenantId, subject: PrincipalId, cursor: &str) -> Result<Page, Error> {
        let store = &self.base.store;
        let now = self.base.clock.now();
        let view = self.base.views.get(tenant).await?;
        let mut page = Page { subject_id: subject.to_string(), ..Page::default() };
        let (part, rest) = cursor.split_once(':').unwrap_or((cursor, ""));
        let malformed = || Error::invalid("the cursor is malformed");
        let within = || {
            let (session, key) = rest.split_once(':').ok_or_else(malformed)?;
            let key =
                HEXLOWER.decode(key.as_bytes()).ok().filter(|key| key.len() <= 32).ok_or_else(malformed)?;
            Ok::<_, Error>((parse::<SessionId>(session)?, Some(key).filter(|key| !key.is_empty())))
        };
        page.next_cursor = match part {
            "" => {
                self.first_page(tenant, subject, &view, &mut page).await?;
                "requests:".into()
            }
            "requests" => {
                let found = store
                    .run_borrowing(|tx| {
                        Box::pin(aesp_privacy::requests(tx, tenant, Some(subject), rest, REQUESTS, now))
                    })
                    .await?;
                page.requests = found.requests;
                match found.next_cursor.as_str() {
                    "" => self.after_session(tenant, subject, None).await?,
                    next => format!("requests:{next}"),
                }
            }
            "tokens" => {
                let (session, after) = within()?;
                let found = store.run(move |tx| {
                    Box::pin(aesp_privacy::tokens_of(tx, tenant, session, subject, after.clone()))
                });
                let SubjectTokens { mut certain, mut doubtful, next } = found.await?;
                let rules = view.tenant.config().privacy().rules()?;
                let is_secret =
                    |name: &str| rules.detector().data_type(name).is_some_and(|data| data.is_secret());
                // A value is stored once for each record that had it.
                let mut listed = HashSet::new();
                for values in [&mut certain, &mut doubtful] {
                    values.retain(|one| {
                        !is_secret(&one.data_type)
                            && listed.insert((one.data_type.clone(), one.value.clone()))
                    });
                    listed.clear();
                }
                page.values = certain;
                page.needs_review.get_or_insert_default().values = doubtful;
                next.map_or(format!("outcomes:{session}:"), |key| {
                    format!("tokens:{session}:{}", HEXLOWER.encode(&key))
                })
            }
            "outcomes" => {
                let (session, after) = within()?;
                let after =
                    after.map(|key| key.try_into().map(Blind).map_err(|_| malformed())).transpose()?;
                match self.calls.export_outcomes(tenant, session, subject, after, &mut page).await? {
                    Some(Blind(key)) => format!("outcomes:{session}:{}", HEXLOWER.encode(&key)),
                    None => self.after_session(tenant, subject, Some(session)).await?,
                }
            }
            "about" | "by" | "named" => self.events(subject, &view, part, rest, &mut page).await?,
            "sessions" => self.sessions(tenant, subject, rest, &mut page).await?,
            "approvals" => self.approvals(tenant, subject, rest, &mut page).await?,
            _ => return Err(malformed()),
        };
        Ok(page)
    }

    async fn first_page(
        &self,
        tenant: TenantId,
        subject: PrincipalId,
        view: &View,
        page: &mut Page,
    ) -> Result<(), Error> {
        let store = &self.base.store;
        let now = self.base.clock.now();
        page.consents =
            store.run(move |tx| Box::pin(aesp_privacy::consents(tx, tenant, subject, now))).await?;
        page.connections =
            store.run(move |tx| Box::pin(aesp_connections::of_subject(tx, tenant, subject, now))).await?;
        page.recipients =
            store.run(move |tx| Box::pin(aesp_privacy::recipients(tx, tenant, subject, now))).await?;
        for recipient in &mut page.recipients {
            let name = |id: &str| Some(view.identity.principal(id.parse().ok()?)?.name.to_string());
            recipient.account = name(&recipient.principal_id).unwrap_or_default();
            recipient.agent = name(&recipient.agent_id).unwrap_or_default();
        }
        let account = view.identity.principal(subject);
        page.left_out = aesp_privacy::left_out(account.is_some());
        let unlinked = Box::pin(aesp_privacy::unlinked_values(store, tenant, subject)).await?;
        page.left_out.extend(unlinked.omissions());
        let Some(account) = account else { return Ok(()) };
        self.account(view, account, page).await
    }

    /// Adds one page of the events about the subject's id, by the subject, or about an account's name. Returns the next cursor.
    async fn events(
        &self,
        subject: PrincipalId,
        view: &View,
        part: &str,
        cursor: &str,
        page: &mut Page,
    ) -> Result<String, Error> {
        let id = subject.to_string();
        let name = view.identity.principal(subject).map(|account| account.name.to_string());
        let about = if part == "named" { name.as_deref().unwrap_or(&id) } else { id.as_str() };
        let filter = match part {
            "by" => Filter { principals: vec![subject], ..Filter::default() },
            _ => Filter { words: words(about), ..Filter::default() },
        };
        let query =
            Query { filter, limit: EVENTS, cursor: cursor.to_owned(), ..Query::new(view.tenant.id()) };
        let found = self.index.search(&query).await?.page;
        page.events = found.events;
        if part == "by" {
            page.events.retain(|event| {
                !is_about(event, &id) && !name.as_ref().is_some_and(|name| is_about(event, name))
            });
            page.events.iter_mut().for_each(aesp_privacy::remove_subjects_content);
        } else {
            page.events.retain(|event| is_about(event, about));
        }
        let captured = page.events.iter_mut().filter_map(aesp_privacy::take_content).collect();
        page.needs_review.get_or_insert_default().events = captured;
        Ok(match (found.next_cursor.as_str(), part) {
            ("", "about") => "by:".into(),
            ("", "by") if name.is_some() => "sessions:".into(),
            ("", _) => String::new(),
            (next, _) => format!("{part}:{next}"),
        })
    }

    async fn after_session(
        &self,
        tenant: TenantId,
        subject: PrincipalId,
        after: Option<SessionId>,
    ) -> Result<String, Error> {
        let next = self.base.store.run(move |tx| Box::pin(next_session(tx, tenant, subject, after))).await?;
        Ok(next.map_or("about:".into(), |session| format!("tokens:{session}:")))
    }
}

fn is_empty(page: &Page) -> bool {
    let empty = Page {
        subject_id: page.subject_id.clone(),
        next_cursor: page.next_cursor.clone(),
        needs_review: page.needs_review.as_ref().map(|_| SubjectReview::default()),
        ..Page::default()
    };
    *page == empty
}
