//! Directory change feeds: all entries once, then changes as they happen, by the mechanism that the server supports.

mod dirsync;
mod listing;
mod reconcile;
mod syncrepl;

use std::{collections::HashSet, time::Duration};

use aesp_outbound::{Cause, Failure};
use tokio::{sync::mpsc, task::spawn_blocking, time::sleep};

use crate::{
    Settings, ber,
    connection::{Connection, garbled},
    entry::Entry,
    mirror::Sort,
    pool::Pool,
    record::Record,
};

/// An update that a directory reports.
#[derive(Debug)]
pub(crate) enum News {
    /// An entry is there, as it is now.
    Put(String, Record),
    /// An entry is not there any more, or is nothing that counts.
    Gone(String),
    /// All entries of a sort were reported: what is not among these is gone.
    Whole(Sort, HashSet<String>),
    /// Where the feed can resume, once everything before this is stored.
    Cookie(Sort, Vec<u8>),
    /// How changes are read: `dirsync`, `syncrepl` or `poll`.
    Mode(&'static str),
    /// The feed has caught up with the directory.
    Current,
}

/// Where a feed resumes; empty to read from the start.
#[derive(Clone, Debug, Default)]
pub(crate) struct Cookies {
    pub(crate) users: Vec<u8>,
    pub(crate) groups: Vec<u8>,
}

/// How often a server is asked whether it is still there. One that is silent is left for another.
const ALIVE: Duration = Duration::from_secs(2);
/// So many names take milliseconds to read, for which no call on the same thread should wait.
const MANY_MEMBERS: usize = 1_000;

/// Streams a directory's updates to `news` until that fails.
pub(crate) async fn follow(pool: &Pool, from: Cookies, news: &mpsc::Sender<News>) -> Result<!, Failure> {
    let (mut connection, ldap) = pool.reader().await?.share().await?;
    let server = connection.greet().await?;
    let speaks = |oid: &str| server.texts("supportedControl").any(|one| one == oid);
    let followed = if pool.settings.is_active_directory() && speaks(ber::DIRSYNC) {
        dirsync::follow(&mut connection, ldap, &pool.settings, &server, from.users, news).await
    } else if !pool.settings.is_active_directory() && speaks(ber::SYNC_REQUEST) {
        syncrepl::follow(&mut connection, ldap, &pool.settings, from, news).await
    } else {
        Err(Failure::new(Cause::Refused, "it does not support change notifications"))
    };
    match followed {
        // The Host's own account may have no right to that; reading is enough for the next best.
        Err(failure) if failure.cause == Cause::Refused => {
            tracing::warn!(why = failure.why, "directory does not report changes; falling back to polling");
            // A page of large groups may be longer than a dialogue takes.
            let (connection, _) = pool.reader().await?.share().await?;
            poll(connection, &pool.settings, news).await
        }
        followed => followed,
    }
}

async fn poll(
    mut connection: Connection,
    settings: &Settings,
    news: &mpsc::Sender<News>,
) -> Result<!, Failure> {
    send_update(news, News::Mode("poll")).await?;
    loop {
        listing::all(&mut connection, settings, news).await?;
        send_update(news, News::Current).await?;
        sleep(Duration::from_secs(settings.poll_seconds.into())).await;
    }
}

/// Waits until whoever keeps the news has room for it.
async fn send_update(news: &mpsc::Sender<News>, one: News) -> Result<(), Failure> {
    news.send(one).await.map_err(|_| Failure::new(Cause::Unreachable, "nobody listens any more"))
}

impl Settings {
    fn base(&self, sort: Sort) -> &str {
        match sort {
            Sort::Users => self.user_base(),
            Sort::Groups => self.group_base(),
        }
    }

    fn filter(&self, sort: Sort) -> &str {
        match sort {
            Sort::Users => self.user_filter(),
            Sort::Groups => self.group_filter(),
        }
    }

    /// Returns the attributes that the filter of a sort reads.
    fn filtered(&self, sort: Sort) -> impl Iterator<Item = &str> {
        // Parentheses within values are escaped (RFC 4515 §3), so that each one here begins a term.
        let terms = self.filter(sort).split('(');
        let names = terms.filter_map(|term| Some(&term[..term.find(['=', '<', '>', '~', ':', ';'])?]));
        names.filter(|name| !name.is_empty())
    }

    /// Returns whether the filter of a sort reads `memberOf`. Servers derive that from groups, and report no change of the member.
    pub(crate) fn filters_by_group(&self, sort: Sort) -> bool {
        self.filtered(sort).any(|name| name.eq_ignore_ascii_case("memberOf"))
    }

    fn wanted(&self, sort: Sort) -> Vec<String> {
        match sort {
            Sort::Users => self.user_attributes(),
            Sort::Groups => self.group_attributes(),
        }
    }

    /// Reads what is kept of an entry; nothing if it is nothing that counts.
    async fn record(&self, sort: Sort, entry: Entry) -> Result<Option<(String, Record)>, Failure> {
        let group = match sort {
            Sort::Users => return Ok(self.user(&entry).map(|(id, user)| (id, Record::User(user)))),
            Sort::Groups if entry.all(self.member_attribute()).len() < MANY_MEMBERS => self.group(&entry),
            Sort::Groups => {
                let settings = self.clone();
                spawn_blocking(move || settings.group(&entry)).await.map_err(|_| garbled())?
            }
        };
        Ok(group.map(|(id, group)| (id, Record::Group(group))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::settings::tests::LDAP;

    #[test]
    fn what_a_filter_reads_is_known() {
        let filter = r"(&(employeeType=a\28b=c)(!(flags:1.2.840.113556.1.4.803:=2))(|(level>=7)(MEMBEROF=cn=g,dc=x))(:dn:2.5.13.2:=x))";
        let settings = Settings::parse(&format!("user_filter = '{filter}'\n{LDAP}"), "").unwrap();
        assert!(settings.filtered(Sort::Users).eq(["employeeType", "flags", "level", "MEMBEROF"]));
        assert!(settings.filters_by_group(Sort::Users) && !settings.filters_by_group(Sort::Groups));
    }
}
