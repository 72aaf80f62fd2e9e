use std::collections::HashMap;

use aesp_identity::{Person, PrincipalName, SourceName, Update};
use aesp_proto::{PrincipalId, TenantId, v1::PrincipalStatus};
use aesp_storage::{Mark, Store};

use crate::Error;

/// The people of one directory who are principals, or may be again if they are shut out, as the store has them.
#[derive(Debug, Default)]
pub(crate) struct KnownUsers {
    /// By the ids of their entries.
    pub(crate) known: HashMap<String, Person>,
    /// Users who so far are known only from other systems.
    pub(crate) others: HashMap<PrincipalId, PrincipalName>,
    /// Whether one of those may have an entry that nobody has looked for.
    pub(crate) unmatched: bool,
    mark: Option<Mark>,
}

impl KnownUsers {
    /// Reads the principals that were written since the last time, and returns the ids of their entries.
    pub(crate) async fn catch_up(
        &mut self,
        store: &Store,
        tenant: TenantId,
        source: &SourceName,
    ) -> Result<Vec<String>, Error> {
        let last = self.mark;
        let read = store.run(move |tx| {
            Box::pin(async move {
                let changes = tx.changes_since(tenant, last).await?;
                Ok::<_, Error>((changes.mark(), Update::read(tx, &changes).await?))
            })
        });
        let (mark, update) = read.await?;
        self.mark = Some(mark);
        let mut written = Vec::new();
        // A principal is revoked and never deleted, and keeps its persons.
        for principal in update.principals().filter_map(|(_, principal)| principal) {
            self.others.remove(&principal.id);
            let Some(person) = principal.persons.iter().find(|person| person.source == *source) else {
                let is_person = principal.persons.first().is_some_and(|person| !person.machine);
                if is_person && principal.status != PrincipalStatus::PrincipalRevoked {
                    self.others.insert(principal.id, principal.name.clone());
                    self.unmatched = true;
                }
                continue;
            };
            if principal.status == PrincipalStatus::PrincipalRevoked {
                self.known.remove(&person.external_id);
            } else {
                self.known.insert(person.external_id.clone(), person.clone());
            }
            written.push(person.external_id.clone());
        }
        Ok(written)
    }
}
