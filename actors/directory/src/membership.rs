//! The groups of somebody who logs in, as the directory has them now.

use std::collections::{BTreeSet, HashSet};

use aesp_identity::GroupName;
use ldap3::{Scope, ldap_escape};

use crate::{Error, Nested, connection::Search, entry::Entry, pool::Pool, record};

/// How many names one filter has.
const NAMES: usize = 50;
/// More groups than a person may have here are of no use.
const MOST: usize = 1_001;
/// Groups within groups beyond that are a mistake.
const DEPTH: usize = 32;

/// Returns the groups that a user is in, those within groups too. Cycles are looked at once.
pub(crate) async fn groups(pool: &Pool, user: &Entry) -> Result<BTreeSet<GroupName>, Error> {
    let settings = &pool.settings;
    let primary = record::primary_group(user);
    let mut found = Found::default();
    match settings.nested {
        Nested::TokenGroups => {
            let sids = token_groups(pool, user).await?;
            for some in sids.chunks(NAMES) {
                found.add(pool, "objectSid", some).await?;
            }
            return Ok(found.names);
        }
        Nested::InChain => {
            let rule = format!("{}:1.2.840.113556.1.4.1941:", settings.member_attribute());
            if let Some(primary) = &primary {
                found.add(pool, "objectSid", std::slice::from_ref(primary)).await?;
            }
            let above = std::mem::take(&mut found.next);
            for some in [user.dn.clone()].into_iter().chain(above).collect::<Vec<_>>().chunks(NAMES) {
                found.add(pool, &rule, some).await?;
            }
            return Ok(found.names);
        }
        Nested::Direct | Nested::Recursive => {}
    }
    let own = if settings.members_are_names() {
        user.text(settings.name_attribute()).unwrap_or_default().to_owned()
    } else {
        user.dn.clone()
    };
    found.add(pool, settings.member_attribute(), &[own]).await?;
    if let Some(primary) = &primary {
        found.add(pool, "objectSid", std::slice::from_ref(primary)).await?;
    }
    // Groups that know their members by name have no groups among them.
    let deeper = settings.nested == Nested::Recursive && !settings.members_are_names();
    let levels = if deeper { DEPTH } else { 0 };
    for _ in 0..levels {
        let level = std::mem::take(&mut found.next);
        if level.is_empty() || found.names.len() >= MOST {
            break;
        }
        for some in level.chunks(NAMES) {
            found.add(pool, settings.member_attribute(), some).await?;
        }
    }
    Ok(found.names)
}

#[derive(Default)]
struct Found {
    names: BTreeSet<GroupName>,
    seen: HashSet<String>,
    /// The names of groups whose own groups are still to be found.
    next: Vec<String>,
}

impl Found {
    /// Adds the groups of which an attribute has one of these values.
    async fn add(&mut self, pool: &Pool, attribute: &str, values: &[String]) -> Result<(), Error> {
        let settings = &pool.settings;
        let any: String =
            values.iter().map(|value| format!("({attribute}={})", ldap_escape(value.as_str()))).collect();
        // The narrow term first: where it finds nothing, a server need not read its index of all groups.
        let filter = format!("(&(|{any}){})", settings.group_filter());
        let search = Search {
            base: settings.group_base(),
            scope: Scope::Subtree,
            filter: &filter,
            attributes: &[settings.group_name_attribute().to_owned()],
            most: i32::try_from(MOST).expect("is small"),
            controls: Vec::new(),
        };
        for group in pool.search(&search).await?.entries {
            let Some(name) = group.text(settings.group_name_attribute()).and_then(|name| name.parse().ok())
            else {
                continue;
            };
            if self.seen.insert(group.dn.clone()) {
                self.names.insert(name);
                self.next.push(group.dn);
            }
        }
        Ok(())
    }
}

/// Returns the security identifiers of all groups that Active Directory would put into a token of the user's.
///
/// Source: MS-ADTS 3.1.1.4.5.19.
async fn token_groups(pool: &Pool, user: &Entry) -> Result<Vec<String>, Error> {
    let search = Search {
        base: &user.dn,
        scope: Scope::Base,
        filter: crate::connection::ANYTHING,
        attributes: &["tokenGroups".to_owned()],
        most: 1,
        controls: Vec::new(),
    };
    let found = pool.search(&search).await?.entries.pop().unwrap_or_default();
    Ok(found.all("tokenGroups").iter().filter_map(|bytes| record::sid(bytes)).collect())
}
