//! Resolves a user's current groups at login.

use std::{
    collections::{BTreeSet, HashSet},
    sync::Arc,
};

use aesp_identity::GroupName;
use aesp_outbound::Cause;
use ldap3::{Scope, ldap_escape};

use crate::{
    Error, Nested,
    connection::{ANYTHING, Filter, Search},
    entry::Entry,
    expected::{self, Expected, Group},
    pool::Pool,
    record,
};

/// How many names one filter has.
const NAMES: usize = 50;
/// More groups than a person may have here are of no use.
const MOST: usize = 1_001;
/// Groups within groups beyond that are a mistake.
const DEPTH: usize = 32;

/// Returns the groups that a user is in, those within groups too. Cycles are looked at once.
pub(crate) async fn groups(pool: &Pool, user: &Entry) -> Result<BTreeSet<GroupName>, Error> {
    if record::primary_group(user).is_none()
        && let Some(expected) = pool.expected.get(&user.dn)
    {
        if let Some(names) = confirmed(pool, &expected).await? {
            return Ok(names);
        }
        pool.expected.remove(&user.dn);
    }
    Box::pin(find(pool, user)).await
}

/// Returns the groups that are expected if the directory says that they are all, and all still the user's.
async fn confirmed(pool: &Pool, expected: &Expected) -> Result<Option<BTreeSet<GroupName>>, Error> {
    match matching(pool, Filter::Encoded(&expected.filter)).await {
        Ok((groups, is_cut)) => Ok(if is_cut { None } else { expected.confirm(groups) }),
        // It may take simple filters only.
        Err(Error::Unavailable(failure)) if failure.cause == Cause::Refused => Ok(None),
        Err(error) => Err(error),
    }
}

/// Returns the groups that a filter finds, and whether the server has left some out.
async fn matching(pool: &Pool, filter: Filter<'_>) -> Result<(Vec<Group>, bool), Error> {
    let settings = &pool.settings;
    let mut attributes = vec![settings.group_name_attribute().to_owned()];
    if !settings.is_active_directory() {
        attributes.push(expected::ID.to_owned());
    }
    let search = Search {
        base: settings.group_base(),
        scope: Scope::Subtree,
        filter,
        attributes: &attributes,
        most: i32::try_from(MOST).expect("is small"),
        controls: Vec::new(),
    };
    let found = pool.search(&search).await?;
    let groups = found.entries.into_iter().filter_map(|entry| Group::read(settings, entry)).collect();
    Ok((groups, found.is_cut))
}

/// Finds them from nothing.
async fn find(pool: &Pool, user: &Entry) -> Result<BTreeSet<GroupName>, Error> {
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
            let mut members = vec![user.dn.clone()];
            members.extend(found.next.drain(..).map(|group| group.dn));
            for some in members.chunks(NAMES) {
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
    let mut levels = Vec::new();
    while deeper && levels.len() < DEPTH {
        let level = std::mem::take(&mut found.next);
        if level.is_empty() || found.names.len() >= MOST {
            break;
        }
        let members: Vec<String> = level.iter().map(|group| group.dn.clone()).collect();
        for some in members.chunks(NAMES) {
            found.add(pool, settings.member_attribute(), some).await?;
        }
        levels.push(level);
    }
    if let Some(expected) = Expected::new(settings, &user.dn, levels) {
        pool.expected.insert(user.dn.clone(), Arc::new(expected));
    }
    Ok(found.names)
}

#[derive(Default)]
struct Found {
    names: BTreeSet<GroupName>,
    seen: HashSet<String>,
    /// Groups whose own groups are still to be found.
    next: Vec<Group>,
}

impl Found {
    /// Adds the groups of which an attribute has one of these values.
    async fn add(&mut self, pool: &Pool, attribute: &str, values: &[String]) -> Result<(), Error> {
        let settings = &pool.settings;
        let any: String =
            values.iter().map(|value| format!("({attribute}={})", ldap_escape(value.as_str()))).collect();
        // The narrow term first: where it finds nothing, a server need not read its index of all groups.
        let filter = format!("(&(|{any}){})", settings.group_filter());
        let (groups, _) = matching(pool, Filter::Text(&filter)).await?;
        for group in groups {
            if self.seen.insert(group.dn.clone()) {
                self.names.insert(group.name.clone());
                self.next.push(group);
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
        filter: Filter::Text(ANYTHING),
        attributes: &["tokenGroups".to_owned()],
        most: 1,
        controls: Vec::new(),
    };
    let found = pool.search(&search).await?.entries.pop().unwrap_or_default();
    Ok(found.all("tokenGroups").iter().filter_map(|bytes| record::sid(bytes)).collect())
}
