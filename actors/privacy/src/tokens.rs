//! Tokens, and the rows that hold their values. A token is the keyed hash of its session, type and value, so any node makes the same one.
//!
//! So a value that returns after its erasure gets its old token. A generation in the hash would change everybody's tokens with each
//! erasure, and a list of erased tokens would have to be read before every result is masked.

pub(crate) mod shared;

use std::collections::HashSet;

use aesp_proto::{Error, PrincipalId, SessionId, TenantId, v1::SubjectValue};
use aesp_storage::{Kind, Row, Scan, TenantKeys, Transaction, encode};
use data_encoding::HEXLOWER;
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

use crate::{
    owners::{Link, Ownership},
    pseudonym,
    sealed::Sealed,
    spelling::Spelling,
};

const PAGE: usize = 500;

/// The 16 hexadecimal digits of a token.
pub(crate) type TokenId = [u8; 8];
/// The last part is a digest of the names of the keys.
pub(crate) type TokenKey = (SessionId, TokenId, [u8; 8]);

/// One owner's copy of a token's value: two customers with the same surname share a token, and each is erased alone.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct TokenRow {
    pub(crate) data_type: String,
    pub(crate) value: Sealed,
    /// Its [`Spelling`], if it was written with escapes or typographic characters.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) spelling: Option<Sealed>,
    /// How many of the last subjects that seal it only erase it, and don't own it.
    #[serde(default)]
    pub(crate) erasers: usize,
    /// How many of its first owners are certain.
    #[serde(default)]
    pub(crate) certain: usize,
    /// Whether its record doesn't show whose it is.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_unassigned: bool,
    /// For a name with certain owners: all parts of the name in its record.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) whole_name: Option<Sealed>,
}

impl TokenRow {
    /// Returns the subjects whose value it is. The first key is the account's, which only received it.
    pub(crate) fn owners(&self) -> Result<Vec<PrincipalId>, Error> {
        Ok(self.ownership()?.owners)
    }

    /// Returns its parts that are sealed, all under the same keys.
    pub(crate) fn sealed_parts(&mut self) -> impl Iterator<Item = &mut Sealed> {
        [Some(&mut self.value), self.spelling.as_mut(), self.whole_name.as_mut()].into_iter().flatten()
    }

    pub(crate) fn ownership(&self) -> Result<Ownership, Error> {
        let mut owners = Vec::from_iter(self.value.owners()?.into_iter().skip(1));
        let erasers = owners.split_off(owners.len().saturating_sub(self.erasers));
        Ok(Ownership {
            owners,
            erasers,
            certain: self.certain,
            is_unassigned: self.is_unassigned,
            whole_name: None,
        })
    }
}

/// Some of a session's tokens.
pub(crate) struct TokenPage {
    pub(crate) rows: Vec<(TokenKey, TokenRow)>,
    /// The key after which the next page begins.
    pub(crate) next: Option<Vec<u8>>,
}

pub(crate) async fn page(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    after: Option<Vec<u8>>,
) -> Result<TokenPage, Error> {
    let scan = Scan { prefix: encode(&session), after, limit: PAGE, reverse: false };
    let rows = tx.scan::<TokenRow>(tenant, scan).await?;
    let next = if rows.len() == PAGE { rows.last().map(|(key, _)| encode(key)) } else { None };
    Ok(TokenPage { rows, next })
}

/// A row whose value can be read.
pub(crate) struct OpenToken {
    pub(crate) key: TokenKey,
    pub(crate) data_type: String,
    pub(crate) value: String,
    pub(crate) ownership: Ownership,
    /// All whose keys seal it.
    pub(crate) sealers: Vec<PrincipalId>,
}

/// Returns the rows of one page that weren't erased, and the key after which the next page begins.
pub(crate) async fn open_page(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    after: Option<Vec<u8>>,
) -> Result<(Vec<OpenToken>, Option<Vec<u8>>), Error> {
    let TokenPage { rows, next } = page(tx, tenant, session, after).await?;
    let mut opening = Vec::new();
    for (key, row) in rows {
        opening.push(open_row(tx, tenant, key, row));
    }
    let opened = try_join_all(opening).await?;
    Ok((opened.into_iter().flatten().collect(), next))
}

async fn open_row(
    tx: &Transaction,
    tenant: TenantId,
    key: TokenKey,
    row: TokenRow,
) -> Result<Option<OpenToken>, Error> {
    let Some(value) = row.value.open::<String>(tx, tenant, &encode(&key)).await? else { return Ok(None) };
    let ownership = row.ownership()?;
    let sealers = row.value.owners()?;
    Ok(Some(OpenToken { key, data_type: row.data_type, value, ownership, sealers }))
}

impl Row for TokenRow {
    const KIND: Kind = Kind::DATA_TOKEN;
    type Key = TokenKey;
}

/// The value behind a token.
#[derive(Clone)]
pub struct Restored {
    /// The name of its type.
    pub data_type: String,
    /// The value in its plain spelling, which names its subject.
    pub value: String,
    pub(crate) token: String,
    pub(crate) spelling: Option<Spelling>,
    /// All whose keys seal it.
    pub(crate) owners: Vec<PrincipalId>,
    /// Those of them whose value it is.
    pub(crate) subjects: Vec<PrincipalId>,
    /// The most of these that one record has.
    pub(crate) most_owners: usize,
    /// The subject whom the value itself names.
    identifier: Option<PrincipalId>,
    /// Whether records with other owners have the value too.
    pub(crate) is_shared: bool,
}

impl Restored {
    /// Returns the value with the characters that were read, as a tool gets it.
    pub(crate) fn exact_value(&self) -> &str {
        let exact = self.spelling.as_ref().and_then(|spelling| spelling.exact.as_deref());
        exact.unwrap_or(&self.value)
    }
}

/// Returns the first bytes of a keyed hash. No part but the last has a zero byte, or all before it have a fixed length.
pub(crate) fn short_digest(keys: &TenantKeys, parts: &[&[u8]]) -> [u8; 8] {
    *keys.digest(&parts.join(&0)).first_chunk().expect("a digest has 32 bytes")
}

pub(crate) fn token_id(keys: &TenantKeys, session: SessionId, data_type: &str, value: &str) -> TokenId {
    short_digest(keys, &[b"token", session.as_bytes(), data_type.as_bytes(), value.as_bytes()])
}

/// Returns the id of a value that was written with escapes. Each spelling has its own, so that each can be put back.
pub(crate) fn spelled_token_id(keys: &TenantKeys, plain: TokenId, spelling: &Spelling) -> TokenId {
    let value = match &spelling.exact {
        Some(exact) => short_digest(keys, &[b"exact", &plain, exact.as_bytes()]),
        None => plain,
    };
    match spelling.own_slot() {
        Some(slot) => {
            short_digest(keys, &[b"spelling in", &value, slot.as_bytes(), spelling.text.as_bytes()])
        }
        None => short_digest(keys, &[b"spelling", &value, spelling.text.as_bytes()]),
    }
}

pub(crate) fn text(data_type: &str, id: TokenId) -> String {
    format!("<{data_type}_{}>", HEXLOWER.encode(&id))
}

/// Returns the type and the id in a token's text.
pub(crate) fn parse(token: &str) -> Option<(&str, TokenId)> {
    let (data_type, id) = token.strip_prefix('<')?.strip_suffix('>')?.rsplit_once('_')?;
    Some((data_type, HEXLOWER.decode(id.as_bytes()).ok()?.try_into().ok()?))
}

/// Returns the value behind a token of this session, unless it was erased.
pub(crate) async fn restore(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    token: &str,
) -> Result<Option<Restored>, Error> {
    let Some((data_type, id)) = parse(token) else { return Ok(None) };
    let prefix = encode(&(session, id));
    let mut after = None;
    loop {
        let scan = Scan { prefix: prefix.clone(), after, limit: 8, reverse: false };
        let rows = tx.scan::<TokenRow>(tenant, scan).await?;
        // The type in the text is what the policy was asked about.
        for (key, row) in rows.iter().filter(|(_, row)| row.data_type == data_type) {
            if let Some(value) = row.value.open::<String>(tx, tenant, &encode(key)).await? {
                let subjects = row.owners()?;
                let keys = tx.tenant_keys(tenant).await?;
                let identifier = pseudonym(&keys, &value).ok().filter(|own| subjects.contains(own));
                let spelling = match &row.spelling {
                    Some(spelling) => spelling.open(tx, tenant, &encode(key)).await?,
                    None => None,
                };
                return Ok(Some(Restored {
                    data_type: data_type.to_owned(),
                    value,
                    token: token.to_owned(),
                    spelling,
                    owners: row.value.owners()?,
                    most_owners: subjects.len(),
                    subjects,
                    identifier,
                    is_shared: rows.len() > 1,
                }));
            }
        }
        let Some((last, _)) = rows.last() else { return Ok(None) };
        after = Some(encode(last));
    }
}

/// A subject's values among one page of a session's tokens.
#[derive(Default)]
pub struct SubjectTokens {
    /// Those that are certainly the subject's.
    pub certain: Vec<SubjectValue>,
    /// Those that may be somebody else's.
    pub doubtful: Vec<SubjectValue>,
    /// The key after which the next page begins.
    pub next: Option<Vec<u8>>,
}

/// Returns the subject's values among one page of a session's tokens.
///
/// # Errors
/// The store's.
pub async fn tokens_of(
    tx: &Transaction,
    tenant: TenantId,
    session: SessionId,
    subject: PrincipalId,
    after: Option<Vec<u8>>,
) -> Result<SubjectTokens, Error> {
    let TokenPage { rows, next } = page(tx, tenant, session, after).await?;
    let keys = tx.tenant_keys(tenant).await?;
    let mut found = SubjectTokens { next, ..SubjectTokens::default() };
    for (key, row) in &rows {
        let link = row.ownership()?.link_to(subject);
        if link != Link::None
            && let Some(value) = row.value.open::<String>(tx, tenant, &encode(key)).await?
        {
            let is_certain = link == Link::Certain || pseudonym(&keys, &value).is_ok_and(|id| id == subject);
            let list = if is_certain { &mut found.certain } else { &mut found.doubtful };
            let data_type = row.data_type.clone();
            let session_id = session.to_string();
            list.push(SubjectValue { data_type, value, session_id, tool: String::new() });
        }
    }
    let certain: HashSet<_> = found.certain.iter().map(|one| (&one.data_type, &one.value)).collect();
    found.doubtful.retain(|one| !certain.contains(&(&one.data_type, &one.value)));
    Ok(found)
}
