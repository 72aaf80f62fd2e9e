//! Names a data subject by a token: the token stands for its value, and is never an identifier itself.

use aesp_detect::Detector;
use aesp_proto::{
    Error, ErrorCode, PrincipalId, SessionId, TenantId,
    v1::{Consent, Consents},
};
use aesp_storage::{Scan, Store, Transaction, encode};

use crate::tokens::{self, TokenId, TokenRow};

/// How many sessions one transaction searches.
const SESSIONS_AT_ONCE: usize = 100;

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
    /// Reads a name. A token is looked for in all of the tenant's sessions that have tokens.
    ///
    /// # Errors
    /// `NOT_FOUND` for a token that is unknown or was erased; the store's.
    pub async fn resolve(store: &Store, tenant: TenantId, named: &str) -> Result<Self, Error> {
        let Some(token) = token_in(named) else {
            return Ok(Self { identifier: named.to_owned(), token: None });
        };
        let wanted = token.as_str();
        let mut after = None;
        let cause = loop {
            let found = store.run_borrowing(move |tx| Box::pin(search(tx, tenant, wanted, after))).await?;
            match found {
                Search::Found(identifier) => return Ok(Self { identifier, token: Some(wanted.to_owned()) }),
                Search::Erased => break "its value was erased",
                Search::Unknown => {
                    break "it is mistyped, erased, another tenant's, or its session ended over 24 hours ago";
                }
                Search::GoOn(session) => after = session,
            }
        };
        Err(Error::new(ErrorCode::NotFound, format!("the token {token} names no subject: {cause}"))
            .remedy("give the subject's identifier instead"))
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

async fn search(
    tx: &Transaction,
    tenant: TenantId,
    token: &str,
    mut after: Option<SessionId>,
) -> Result<Search, Error> {
    let Some((data_type, id)) = tokens::parse(token) else { return Ok(Search::Unknown) };
    for _ in 0..SESSIONS_AT_ONCE {
        let behind = after.map(|session| encode(&(session, [u8::MAX; 17])));
        let mut next =
            tx.scan::<TokenRow>(tenant, Scan { after: behind, limit: 1, ..Scan::default() }).await?;
        let Some(((session, _, _), _)) = next.pop() else { return Ok(Search::Unknown) };
        if has_token(tx, tenant, session, data_type, id).await? {
            let restored = tokens::restore(tx, tenant, session, token).await?;
            return Ok(restored.map_or(Search::Erased, |restored| Search::Found(restored.value)));
        }
        after = Some(session);
    }
    Ok(Search::GoOn(after))
}

async fn has_token(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    data_type: &str,
    id: TokenId,
) -> Result<bool, Error> {
    let scan = Scan { prefix: encode(&(session, id)), limit: 1, ..Scan::default() };
    Ok(tx.scan::<TokenRow>(tenant, scan).await?.iter().any(|(_, row)| row.data_type == data_type))
}
