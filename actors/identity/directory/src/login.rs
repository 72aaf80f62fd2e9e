use std::net::IpAddr;

use aesp_identity::{Person, SourceName};
use aesp_proto::{TenantId, Timestamp};
use aesp_storage::Store;
use futures::FutureExt as _;
use ldap3::{Scope, ldap_escape};

use crate::{
    Error, Refusal,
    connection::{Filter, Search},
    entry::Entry,
    membership,
    pool::Pool,
    username::{Username, Wanted},
    verdict::Verdict,
};

/// The name to bind as when no user matches, so that refusing an unknown user takes as long as refusing a wrong password.
const NOBODY: &str = "cn=nobody-of-this-name";

/// Has a directory say who somebody is, by name and password.
pub(crate) async fn log_in(
    store: &Store,
    tenant: TenantId,
    pool: &Pool,
    source: &SourceName,
    username: Username<'_>,
    password: &str,
    from: Option<IpAddr>,
    now: Timestamp,
) -> Result<Person, Error> {
    if password.is_empty() {
        return Err(Error::Refused(Refusal::Malformed));
    }
    let nobody = format!("{NOBODY},{}", pool.settings.base);
    let entry = find(pool, username).await?;
    let id = entry.as_ref().and_then(|entry| pool.settings.id(entry)).unwrap_or_default();
    // INVARIANT: an unknown name, a wrong password and an account that is held back each read the store once, so that the time does not
    // distinguish them.
    let familiar = is_familiar(store.clone(), tenant, source.clone(), id, from).boxed().shared();
    let Some(entry) = entry else {
        familiar.await;
        pool.check(&nobody, password).await?;
        return Err(Error::Refused(Refusal::Unknown));
    };
    let check = Box::pin(pool.check(&entry.dn, password));
    let Some(verdict) = pool.guesses.judge(&entry.dn, from, password, familiar.clone(), check).await? else {
        pool.check(&nobody, password).await?;
        return Err(Error::Refused(Refusal::Locked));
    };
    match verdict {
        Verdict::Right => {}
        Verdict::Wrong(refusal) => {
            familiar.await;
            return Err(Error::Refused(refusal));
        }
        Verdict::None(why) => return Err(aesp_outbound::Failure::new(aesp_outbound::Cause::Busy, why).into()),
    }
    let person = describe(pool, source, &entry, now).await?;
    if person.active { Ok(person) } else { Err(Error::Refused(Refusal::Disabled)) }
}

/// Returns whether somebody has logged in from an address, at whichever node. If the store fails, the address counts as unfamiliar.
async fn is_familiar(
    store: Store,
    tenant: TenantId,
    source: SourceName,
    id: String,
    from: Option<IpAddr>,
) -> bool {
    let Some(from) = from else { return false };
    let read = store.run(move |tx| {
        let source = source.clone();
        let id = id.clone();
        Box::pin(async move { aesp_identity::is_familiar(tx, tenant, &source, &id, from).await })
    });
    read.await.unwrap_or_else(|error| {
        tracing::warn!(%tenant, %error, "failed to read known login addresses");
        false
    })
}

/// Finds the one user of a name; nothing if there is none, or more than one.
pub(crate) async fn find(pool: &Pool, username: Username<'_>) -> Result<Option<Entry>, Error> {
    let settings = &pool.settings;
    let wanted = username.wanted(settings);
    let (attribute, value) = match wanted {
        Wanted::Name(name) => (settings.name_attribute(), name),
        Wanted::LoginOrName(login) => (settings.login_attribute(), login),
    };
    let mut term = format!("({attribute}={})", ldap_escape(value));
    let may_be_a_name = matches!(wanted, Wanted::LoginOrName(_));
    if may_be_a_name {
        // Names, too, can have an `@`.
        term = format!("(|{term}({}={}))", settings.name_attribute(), ldap_escape(value));
    }
    let filter = format!("(&{}{term})", settings.user_filter());
    let search = Search {
        base: settings.user_base(),
        scope: Scope::Subtree,
        filter: Filter::Text(&filter),
        attributes: &settings.user_attributes(),
        most: if may_be_a_name { 3 } else { 2 },
        controls: Vec::new(),
    };
    let mut found = pool.search(&search).await?.entries;
    // Whose login it is comes before whose name it is.
    let has_it = |entry: &Entry| entry.texts(attribute).any(|own| own.to_lowercase() == value.to_lowercase());
    if may_be_a_name && found.len() == 2 {
        found.retain(has_it);
    }
    Ok(if found.len() == 1 { found.pop() } else { None })
}

/// Returns the person behind an entry, with its groups.
pub(crate) async fn describe(
    pool: &Pool,
    source: &SourceName,
    entry: &Entry,
    now: Timestamp,
) -> Result<Person, Error> {
    let (id, user) = pool.settings.user(entry).ok_or(Error::Refused(Refusal::Unknown))?;
    let groups = membership::groups(pool, entry).await?;
    Ok(user.person(source, &id, groups, now))
}
