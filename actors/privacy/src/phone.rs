//! The two spellings of an international phone number: `+49 30 …` and `+49 (0)30 …`.
//!
//! Each has a pseudonym of its own, under which keys, consent and holds are stored. So a request looks at both.

use aesp_detect::phones::{has_trunk_zero, split_country_code};
use aesp_proto::{Error, PrincipalId, TenantId, Timestamp};
use aesp_storage::Store;

use crate::{has_data, pseudonym, subject::normalised};

/// What the Host has under a pseudonym.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Trace {
    Nothing,
    /// The key of a request, or one that was destroyed.
    Key,
    Data,
}

/// Returns an international number with `(0)` if it has none, and without if it has. Digits without `+` may be a customer's id.
pub(crate) fn other_spelling(named: &str) -> Option<String> {
    let digits = normalised(named);
    let is_international = named.trim_start_matches([' ', '(']).starts_with('+');
    if !is_international || !digits.bytes().all(|byte| byte.is_ascii_digit()) {
        return None;
    }
    let (code, national) = split_country_code(&digits);
    if !has_trunk_zero(code) {
        return None;
    }
    Some(match national.strip_prefix('0') {
        Some(rest) => format!("+{code} {rest}"),
        None => format!("+{code} (0){national}"),
    })
}

/// Returns the pseudonym of the identifier's spelling that isn't `subject`'s, if it has two.
///
/// # Errors
/// The store's.
pub async fn other_pseudonym(
    store: &Store,
    tenant: TenantId,
    identifier: &str,
    subject: PrincipalId,
) -> Result<Option<PrincipalId>, Error> {
    let Some(spelling) = other_spelling(identifier) else { return Ok(None) };
    let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
    let both = [pseudonym(&keys, identifier)?, pseudonym(&keys, &spelling)?];
    Ok(both.into_iter().find(|one| *one != subject))
}

/// Returns the identifier's pseudonym, or its other spelling's if the Host has more under that.
///
/// # Errors
/// Those of [`pseudonym`]; the store's.
pub async fn known_pseudonym(
    store: &Store,
    tenant: TenantId,
    identifier: &str,
    now: Timestamp,
) -> Result<PrincipalId, Error> {
    let keys = store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
    let own = pseudonym(&keys, identifier)?;
    let Some(spelling) = other_spelling(identifier) else { return Ok(own) };
    let other = pseudonym(&keys, &spelling)?;
    let own_trace = trace(store, tenant, own, now).await?;
    let other_trace = trace(store, tenant, other, now).await?;
    Ok(if other_trace > own_trace { other } else { own })
}

async fn trace(
    store: &Store,
    tenant: TenantId,
    subject: PrincipalId,
    now: Timestamp,
) -> Result<Trace, Error> {
    if has_data(store, tenant, subject, now).await? {
        return Ok(Trace::Data);
    }
    let live = store.run(move |tx| Box::pin(tx.audit_subjects(tenant, subject))).await?;
    let destroyed = store.run(move |tx| Box::pin(tx.destroyed_subjects(tenant, subject))).await?;
    Ok(if live.is_empty() && destroyed.is_empty() { Trace::Nothing } else { Trace::Key })
}

#[cfg(test)]
mod tests {
    use super::other_spelling;

    #[test]
    fn only_an_international_number_with_a_trunk_zero_has_another_spelling() {
        assert_eq!(other_spelling("+49 30 901820").unwrap(), "+49 (0)30901820");
        assert_eq!(other_spelling("+353 (0)21 555-0132").unwrap(), "+353 215550132");
        for named in
            ["4930901820", "030 901820", "+39 0331 234567", "+1 415 555 0132", "+49", "+ada@example.org"]
        {
            assert_eq!(other_spelling(named), None, "{named}");
        }
    }
}
