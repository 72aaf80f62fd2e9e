use std::collections::HashSet;

use aesp_outbound::Failure;
use ldap3::Scope;
use tokio::sync::mpsc;

use super::{News, send_update};
use crate::{
    Settings, ber,
    budget::Reading,
    connection::{Connection, Filter, Search},
    mirror::Sort,
};

/// Entries a page.
const PAGE: i32 = 500;

/// Sends every user and every group.
pub(super) async fn all(
    connection: &mut Connection,
    settings: &Settings,
    news: &mpsc::Sender<News>,
) -> Result<(), Failure> {
    of(&[Sort::Users, Sort::Groups], connection, settings, news).await
}

/// Sends every entry of some sorts.
pub(super) async fn of(
    sorts: &[Sort],
    connection: &mut Connection,
    settings: &Settings,
    news: &mpsc::Sender<News>,
) -> Result<(), Failure> {
    for &sort in sorts {
        let mut named = HashSet::new();
        let mut cookie = Vec::new();
        let mut reading = Reading::default();
        loop {
            let mut controls = vec![ber::page(PAGE, &cookie)];
            if settings.is_active_directory() {
                controls.push(ber::extended_names());
            }
            let search = Search {
                base: settings.base(sort),
                scope: Scope::Subtree,
                filter: Filter::Text(settings.filter(sort)),
                attributes: &settings.wanted(sort),
                most: 0,
                controls,
            };
            let found = connection.search(&search).await?;
            reading.page(found.entries.len())?;
            cookie = found.control(ber::PAGED_RESULTS).and_then(ber::next_page).unwrap_or_default();
            for entry in found.entries {
                if let Some((id, record)) = settings.record(sort, entry).await? {
                    named.insert(id.clone());
                    send_update(news, News::Put(id, record)).await?;
                }
            }
            if cookie.is_empty() {
                break;
            }
        }
        send_update(news, News::Whole(sort, named)).await?;
    }
    Ok(())
}
