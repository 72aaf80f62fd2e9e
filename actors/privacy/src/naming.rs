//! Names a data subject by a token: the token stands for its value, and is never an identifier itself.

use aesp_detect::Detector;
use aesp_proto::{
    Error, ErrorCode, PrincipalId, SessionId, TenantId, Timestamp,
    v1::{Consent, Consents},
};
use aesp_storage::{Scan, Store, Transaction, encode};

use crate::{
    pasted::kept_spelling,
    subject::{has_data, next_session},
    tokens::{self, TokenRow},
    warnings::is_full_name,
};

/// How many sessions one transaction searches.
const SESSIONS_AT_ONCE: usize = 100;
/// How many are searched in all. Each takes two reads; an index would double the rows of every call with tokens.
const MAX_SESSIONS: usize = 10_000;

/// What a request names a subject by.
#[derive(Clone)]
pub struct SubjectName {
    /// The identifier, or the value behind the token.
    pub identifier: String,
    /// The token, if it was one. Answers then show it in place of the identifier.
    pub token: Option<String>,
}

enum Search {
    Found(String),
    Erased,
    Unknown,
    GoOn(Option<SessionId>),
}

/// Returns the token that a text is, or is meant to be. One of a built-in type may lack its brackets, which shells make awkward.
#[must_use]
pub fn token_in(text: &str) -> Option<String> {
    let text = text.trim();
    if let Some(inner) = text.strip_prefix('<') {
        let (data_type, id) = inner.strip_suffix('>')?.rsplit_once('_')?;
        let is_token =
            [data_type, id].concat().bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_');
        return is_token.then(|| format!("<{}_{}>", data_type.to_ascii_uppercase(), id.to_ascii_lowercase()));
    }
    let token = format!("<{text}>");
    let (data_type, _) = tokens::parse(&token)?;
    let is_builtin = Detector::builtin().data_type(data_type).is_some();
    is_builtin.then_some(token)
}

impl SubjectName {
    /// Reads a name. A token is looked for in the tenant's sessions that have tokens; `TOKEN@SESSION` only in that one.
    ///
    /// # Errors
    /// `NOT_FOUND` for a token that is unknown or was erased; `INVALID_REQUEST` if it needs its session; the store's.
    pub async fn resolve(
        store: &Store,
        tenant: TenantId,
        named: &str,
        now: Timestamp,
    ) -> Result<Self, Error> {
        let (text, session) = split_session(named);
        let Some(token) = token_in(text) else {
            let identifier = kept_spelling(store, tenant, named, now).await?.into_owned();
            return Ok(Self { identifier, token: None });
        };
        let wanted = token.as_str();
        let found = match session {
            Some(session) => {
                store.run_borrowing(move |tx| Box::pin(search_session(tx, tenant, session, wanted))).await?
            }
            None => search_sessions(store, tenant, wanted).await?,
        };
        let cause = match found {
            Search::Found(identifier) => return Ok(Self { identifier, token: Some(token) }),
            Search::Erased => "its value was erased",
            Search::Unknown => {
                "it is mistyped, erased, from elsewhere, or its session ended over 24 hours ago"
            }
            Search::GoOn(_) => {
                let message = format!(
                    "the tenant has {MAX_SESSIONS} or more sessions with tokens, too many to search for {token}"
                );
                let remedy =
                    format!("add the id of its session, as in {token}@SESSION, or give the identifier");
                return Err(Error::invalid(message).remedy(remedy));
            }
        };
        Err(Error::new(ErrorCode::NotFound, format!("the token {token} names no subject: {cause}")).remedy(
            "give the subject's identifier instead, or the subject id that aesp privacy request list shows",
        ))
    }

    /// Checks that a legal hold on this name, whose id is `subject`, would cover a person. It may be placed before her first call.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for a token of a value that is no identifier, a name, or an identifier amid other text; the store's.
    pub async fn check_can_be_held(
        &self,
        store: &Store,
        tenant: TenantId,
        subject: PrincipalId,
    ) -> Result<(), Error> {
        let cause = match &self.token {
            Some(token) => format!("the value of the token {token} is no identifier"),
            None if has_other_text(self.identifier.trim()) => {
                "the subject is not an identifier alone".to_owned()
            }
            None if is_full_name(self.identifier.trim()) => "a person's name is no identifier".to_owned(),
            None => return Ok(()),
        };
        if has_session(store, tenant, subject).await? {
            return Ok(());
        }
        let remedy =
            "give one e-mail address or other identifier, without a name or brackets, or the token of one";
        Err(Error::invalid(format!("a hold would protect nothing: {cause}")).remedy(remedy))
    }

    /// Checks that an export or an erasure of this name, whose id is `subject`, would be a person's.
    ///
    /// # Errors
    /// `INVALID_REQUEST` for a token of a value that is no identifier, or an address amid other text; the store's.
    pub async fn check_identifies(
        &self,
        store: &Store,
        tenant: TenantId,
        subject: PrincipalId,
        now: Timestamp,
    ) -> Result<(), Error> {
        let named = self.identifier.trim();
        let is_mistaken = if named.contains('@') { has_other_text(named) } else { is_mask_or_link(named) };
        if is_mistaken && !has_data(store, tenant, subject, now).await? {
            let what = if named.contains('@') { "an e-mail address" } else { "an identifier" };
            return Err(Error::invalid(format!("the subject is not {what} alone, so it names nobody"))
                .remedy("give one identifier or its token, and no mask, name, brackets, full stop, mailto: or tel:"));
        }
        let Some(token) = &self.token else { return Ok(()) };
        if has_session(store, tenant, subject).await? {
            return Ok(());
        }
        Err(Error::invalid(format!("the token {token} names no subject: its value is no identifier"))
            .remedy("give an e-mail address or other identifier, or the token of one"))
    }

    /// Returns the subject's consent records. Asking for them by a token doesn't disclose its value.
    #[must_use]
    pub fn show_consents(&self, subject: PrincipalId, mut consents: Vec<Consent>) -> Consents {
        if let Some(token) = &self.token {
            for consent in &mut consents {
                consent.subject.clone_from(token);
            }
        }
        Consents { subject_id: subject.to_string(), consents }
    }
}

/// Without the identifier.
impl std::fmt::Debug for SubjectName {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SubjectName").field("token", &self.token).finish_non_exhaustive()
    }
}

/// A tool's data-subject tag can make any text an identifier, so only the sessions show what is one.
async fn has_session(store: &Store, tenant: TenantId, subject: PrincipalId) -> Result<bool, Error> {
    let session = store.run(move |tx| Box::pin(next_session(tx, tenant, subject, None))).await?;
    Ok(session.is_some())
}

/// Returns whether a text is a mailbox with a name, a link, a list or a mask, and so no identifier as it stands.
pub(crate) fn has_other_text(named: &str) -> bool {
    let is_separator = |sign: char| sign.is_whitespace() || ",;:()".contains(sign);
    named.contains(['<', '>', '[', '"', '*'])
        || named.starts_with('\'')
        || is_mask_or_link(named)
        || (named.contains('@') && named.ends_with('.'))
        || (named.contains('@') && named.contains(is_separator))
}

/// Returns whether a text is like `[PHONE_NUMBER:89b2a2363a8f9e3d]` or `tel:+442079460958`.
pub(crate) fn is_mask_or_link(named: &str) -> bool {
    let inside = named.strip_prefix('[').and_then(|rest| rest.strip_suffix(']')).unwrap_or_default();
    let data_type = inside.split(':').next().unwrap_or_default();
    Detector::builtin().data_type(data_type).is_some()
        || ["tel:", "sms:"].iter().any(|scheme| named.to_ascii_lowercase().starts_with(scheme))
}

fn split_session(named: &str) -> (&str, Option<SessionId>) {
    if let Some((text, session)) = named.rsplit_once('@')
        && let Ok(session) = session.trim().parse::<SessionId>()
    {
        return (text, Some(session));
    }
    (named, None)
}

async fn search_sessions(store: &Store, tenant: TenantId, token: &str) -> Result<Search, Error> {
    let mut after = None;
    for _ in 0..MAX_SESSIONS / SESSIONS_AT_ONCE {
        let found = store.run_borrowing(move |tx| Box::pin(search_some(tx, tenant, token, after))).await?;
        let Search::GoOn(last) = found else { return Ok(found) };
        after = last;
    }
    Ok(Search::GoOn(after))
}

async fn search_some(
    tx: &Transaction,
    tenant: TenantId,
    token: &str,
    mut after: Option<SessionId>,
) -> Result<Search, Error> {
    if tokens::parse(token).is_none() {
        return Ok(Search::Unknown);
    }
    for _ in 0..SESSIONS_AT_ONCE {
        let behind = after.map(|session| encode(&(session, [u8::MAX; 17])));
        let mut next =
            tx.scan::<TokenRow>(tenant, Scan { after: behind, limit: 1, ..Scan::default() }).await?;
        let Some(((session, _, _), _)) = next.pop() else { return Ok(Search::Unknown) };
        let found = search_session(tx, tenant, session, token).await?;
        if !matches!(found, Search::Unknown) {
            return Ok(found);
        }
        after = Some(session);
    }
    Ok(Search::GoOn(after))
}

async fn search_session(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    token: &str,
) -> Result<Search, Error> {
    let Some((data_type, id)) = tokens::parse(token) else { return Ok(Search::Unknown) };
    let scan = Scan { prefix: encode(&(session, id)), limit: 1, ..Scan::default() };
    let rows = tx.scan::<TokenRow>(tenant, scan).await?;
    if !rows.iter().any(|(_, row)| row.data_type == data_type) {
        return Ok(Search::Unknown);
    }
    let restored = tokens::restore(tx, tenant, session, token).await?;
    Ok(restored.map_or(Search::Erased, |restored| Search::Found(restored.value)))
}
