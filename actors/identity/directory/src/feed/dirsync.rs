//! Active Directory feed: a persistent search signals a change, the DirSync control names the entries, and a third search reads them.
//!
//! DirSync reports only the requested attributes, never `memberOf`, and not the entries below a moved container. In those cases, and
//! periodically, all entries are read again.
//!
//! Source: Microsoft, "Polling for Changes Using the DirSync Control".

use std::{collections::BTreeMap, fmt::Write as _, time::Duration};

use aesp_outbound::{Cause, Failure};
use futures::try_join;
use ldap3::{Ldap, Scope};
use tokio::{
    sync::{Notify, mpsc},
    time::{Instant, timeout},
};

use super::{ALIVE, News, listing, reconcile::Schedule, send_update};
use crate::{
    Settings, ber,
    budget::Reading,
    connection::{ANYTHING, Connection, Filter, Search, failure, garbled},
    entry::Entry,
    mirror::Sort,
    record::guid,
};

/// How many changed entries one search reads.
const ENTRIES: usize = 50;
/// How long changes are let gather once there are some: a script makes many.
const GATHER: Duration = Duration::from_millis(50);

/// Whose changes can matter. The class of an entry outlives its deletion.
const WATCHED: &str =
    "(|(objectClass=user)(objectClass=group)(objectClass=organizationalUnit)(objectClass=container))";
const SORTS: [Sort; 2] = [Sort::Users, Sort::Groups];

pub(super) async fn follow(
    connection: &mut Connection,
    ldap: Ldap,
    settings: &Settings,
    server: &Entry,
    cookie: Vec<u8>,
    news: &mpsc::Sender<News>,
) -> Result<!, Failure> {
    // Changes are reported for whole domains only.
    let domain = server.text("defaultNamingContext").ok_or_else(garbled)?;
    let changed = Notify::new();
    let notified = notified(ldap, domain, &changed);
    let reading_changes = changes(connection, settings, domain, cookie, &changed, news);
    let (never, _) = try_join!(reading_changes, notified)?;
    Ok(never)
}

/// Waits for word that anything has changed.
async fn notified(mut ldap: Ldap, domain: &str, changed: &Notify) -> Result<!, Failure> {
    ldap.with_controls(vec![ber::notification()]);
    let begun = ldap.streaming_search(domain, Scope::Subtree, ANYTHING, vec!["objectGUID"]).await;
    let mut messages = begun.map_err(failure)?;
    while messages.next().await.map_err(failure)?.is_some() {
        changed.notify_one();
    }
    Err(Failure::new(Cause::Unreachable, "it no longer reports changes"))
}

async fn changes(
    connection: &mut Connection,
    settings: &Settings,
    domain: &str,
    mut cookie: Vec<u8>,
    changed: &Notify,
    news: &mpsc::Sender<News>,
) -> Result<!, Failure> {
    let mut attributes: Vec<String> = settings.user_attributes();
    attributes.extend(settings.group_attributes());
    // Whoever is moved has another name.
    attributes.extend(["isDeleted", "name", "member"].map(str::to_owned));
    let filtered = SORTS.into_iter().flat_map(|sort| settings.filtered(sort));
    attributes.extend(filtered.filter(|name| !name.eq_ignore_ascii_case("memberOf")).map(str::to_owned));
    attributes.sort_by_key(|name| name.to_ascii_lowercase());
    attributes.dedup_by_key(|name| name.to_ascii_lowercase());
    let asked = Asked { settings, domain, attributes };
    // After a cookie, too, everything is due: whoever followed before may have stopped with a reading pending.
    let mut schedule = Schedule::new(Instant::now());
    let mut is_known = !cookie.is_empty();
    if !is_known {
        // Begun before everything is read, so that nothing slips through between.
        cookie = asked.since(connection, cookie).await?.1;
    }
    send_update(news, News::Mode("dirsync")).await?;
    loop {
        let due = schedule.due(Instant::now());
        let began = Instant::now();
        // What has changed since a cookie comes first.
        if !std::mem::take(&mut is_known) && !due.is_empty() {
            listing::of(&due, connection, settings, news).await?;
            schedule.done(&due, began, Instant::now());
        }
        let (found, next) = asked.since(connection, cookie).await?;
        for sort in asked.affected(connection, &found).await? {
            schedule.request(sort, Instant::now());
        }
        asked.read(connection, found, news).await?;
        cookie = next;
        send_update(news, News::Cookie(Sort::Users, cookie.clone())).await?;
        send_update(news, News::Current).await?;
        if schedule.due(Instant::now()).is_empty() && timeout(ALIVE, changed.notified()).await.is_ok() {
            tokio::time::sleep(GATHER).await;
        }
    }
}

struct Asked<'a> {
    settings: &'a Settings,
    domain: &'a str,
    attributes: Vec<String>,
}

impl Asked<'_> {
    /// Returns the ids of what has changed since, in the form of filters, with whether it was deleted; and from where to ask next.
    async fn since(
        &self,
        connection: &mut Connection,
        mut cookie: Vec<u8>,
    ) -> Result<(BTreeMap<Vec<u8>, bool>, Vec<u8>), Failure> {
        let mut changed = BTreeMap::new();
        let mut reading = Reading::default();
        loop {
            let search = Search {
                base: self.domain,
                scope: Scope::Subtree,
                filter: Filter::Text(WATCHED),
                attributes: &self.attributes,
                most: 0,
                controls: vec![ber::changes_since(&cookie)],
            };
            let found = connection.search(&search).await?;
            reading.page(found.entries.len())?;
            for entry in &found.entries {
                let id = entry.bytes("objectGUID").filter(|id| id.len() == 16).ok_or_else(garbled)?;
                changed.insert(
                    id.to_vec(),
                    entry.text("isDeleted").is_some_and(|deleted| deleted.eq_ignore_ascii_case("true")),
                );
            }
            let control = found.control(ber::DIRSYNC).and_then(ber::next_changes);
            let (more, next) = control.ok_or_else(garbled)?;
            cookie = next;
            if !more {
                return Ok((changed, cookie));
            }
        }
    }

    /// Returns the sorts of which entries may have come or gone with these changes, without a change of their own.
    async fn affected(
        &self,
        connection: &mut Connection,
        changed: &BTreeMap<Vec<u8>, bool>,
    ) -> Result<Vec<Sort>, Failure> {
        // What was deleted may have been a group.
        let mut has_group = changed.values().any(|deleted| *deleted);
        let ids: Vec<_> = changed.iter().filter(|(_, deleted)| !**deleted).map(|(id, _)| id).collect();
        for some in ids.chunks(ENTRIES) {
            let any: String = some.iter().map(|id| format!("(objectGUID={})", escaped(id))).collect();
            let search = Search {
                base: self.domain,
                scope: Scope::Subtree,
                filter: Filter::Text(&format!("(&(|{any})(!(objectClass=user)))")),
                attributes: &["objectClass".to_owned()],
                most: 0,
                controls: Vec::new(),
            };
            for entry in connection.search(&search).await?.entries {
                if !entry.texts("objectClass").any(|class| class.eq_ignore_ascii_case("group")) {
                    return Ok(SORTS.to_vec());
                }
                has_group = true;
            }
        }
        Ok(SORTS.into_iter().filter(|sort| has_group && self.settings.filters_by_group(*sort)).collect())
    }

    /// Sends the current state of the changed entries.
    async fn read(
        &self,
        connection: &mut Connection,
        changed: BTreeMap<Vec<u8>, bool>,
        news: &mpsc::Sender<News>,
    ) -> Result<(), Failure> {
        let text = |id: &[u8]| guid(id).ok_or_else(garbled);
        let (deleted, changed): (Vec<_>, Vec<_>) = changed.into_iter().partition(|(_, deleted)| *deleted);
        for (id, _) in deleted {
            send_update(news, News::Gone(text(&id)?)).await?;
        }
        for some in changed.chunks(ENTRIES) {
            let mut left = some.iter().map(|(id, _)| text(id)).collect::<Result<Vec<_>, _>>()?;
            let any: String = some.iter().map(|(id, _)| format!("(objectGUID={})", escaped(id))).collect();
            for sort in SORTS {
                let filter = format!("(&{}(|{any}))", self.settings.filter(sort));
                let search = Search {
                    base: self.settings.base(sort),
                    scope: Scope::Subtree,
                    filter: Filter::Text(&filter),
                    attributes: &self.settings.wanted(sort),
                    most: 0,
                    controls: vec![ber::extended_names()],
                };
                for entry in connection.search(&search).await?.entries {
                    if let Some((id, record)) = self.settings.record(sort, entry).await? {
                        left.retain(|one| *one != id);
                        send_update(news, News::Put(id, record)).await?;
                    }
                }
            }
            // Moved out of scope, or nothing that counts any more.
            for id in left {
                send_update(news, News::Gone(id)).await?;
            }
        }
        Ok(())
    }
}

/// Returns bytes as they stand in a filter.
///
/// Source: RFC 4515 §3.
fn escaped(bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len() * 3);
    for byte in bytes {
        write!(text, "\\{byte:02x}").expect("memory takes what is written");
    }
    text
}
