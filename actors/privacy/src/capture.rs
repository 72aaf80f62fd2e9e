//! Under whose key the audit log keeps a call's captured content.
//!
//! An event is sealed under the key of one subject. Content that concerns several identifiers is sealed under the key of their group, a
//! pseudonym of its own. A row links each member to the group, and a member's erasure destroys the keys of its groups.

use std::collections::BTreeSet;

use aesp_audit::fields::{ARGUMENTS_CONTENT, BETWEEN, RESULT_CONTENT, STREAM_CONTENT};
use aesp_proto::{Error, PrincipalId, TenantId, v1::AuditEvent};
use aesp_storage::{Kind, Row, Scan, Transaction, encode};
use futures::future::try_join_all;
use serde::{Deserialize, Serialize};

use crate::{CallData, Privacy};

/// The fields of an event that hold captured content.
pub const CONTENT: [&str; 3] = [ARGUMENTS_CONTENT, RESULT_CONTENT, STREAM_CONTENT];
/// The field of a call's event that says where its captured content about subjects is: in the `event`, in `privacy.access`, or `nowhere`.
pub const CONTENT_IN: &str = "content_in";
/// The field of a `privacy.access` event with the id of the call's event.
pub const CALL_EVENT: &str = "call_event";
/// Content about more identifiers isn't kept. Each takes a row.
const MAX_MEMBERS: usize = 1_000;
/// How many members an event lists. It is found by its first 128 words, and each member is one.
const LISTED_MEMBERS: usize = 100;
/// How many groups are read, and their keys destroyed, in one transaction.
pub(crate) const GROUPS_AT_ONCE: usize = 200;
const SUBJECTS: &str = "subjects";
const ONE_PERSON: &str = "one_person";

/// That a subject is in a group. It stays after an erasure: a later call may give the group a new key.
#[derive(Serialize, Deserialize)]
pub(crate) struct GroupMember;

impl Row for GroupMember {
    const KIND: Kind = Kind::SUBJECT_GROUP;
    /// The member and the group.
    type Key = (PrincipalId, PrincipalId);
}

/// Whom a call's captured content is erased with.
#[derive(Clone, Debug)]
pub struct Captured {
    /// The subject or group under whose key it is sealed.
    pub subject: PrincipalId,
    /// More fields for its event.
    pub fields: Vec<(String, String)>,
    /// Empty unless it is a group.
    members: Vec<PrincipalId>,
}

impl CallData {
    /// Returns the subjects whom the call names, or of whom it has a value.
    fn concerned(&self) -> BTreeSet<PrincipalId> {
        let all = self.subjects.iter().chain(&self.named).copied();
        all.filter(|subject| *subject != self.scope.account).collect()
    }

    /// Returns whether the call names a subject, or has a value of one.
    #[must_use]
    pub fn concerns_subjects(&self) -> bool {
        self.subjects.iter().chain(&self.named).any(|subject| *subject != self.scope.account)
    }

    /// Returns whom captured content is to be sealed for; nothing if it concerns nobody, or too many. Of many subjects only those count
    /// whose records begin in the captured part. The call's rows must be stored no later than the content.
    pub fn capture(&mut self) -> Option<Captured> {
        let captured = self.captured()?;
        self.unsaved_members.extend(captured.members.iter().map(|member| (*member, captured.subject)));
        Some(captured)
    }

    fn captured(&self) -> Option<Captured> {
        let mut members = Vec::from_iter(self.concerned());
        let is_one_person = self.most_owners >= members.len();
        if members.len() > LISTED_MEMBERS {
            members.retain(|member| self.early_subjects.contains(member) || self.named.contains(member));
        }
        if members.is_empty() || members.len() > MAX_MEMBERS {
            return None;
        }
        if let [subject] = members[..] {
            return Some(Captured { subject, fields: Vec::new(), members: Vec::new() });
        }
        let mut names: Vec<String> = members.iter().map(ToString::to_string).collect();
        let group = PrincipalId::from_bytes(self.keys.blind(Kind::SUBJECT_GROUP, &names.join(BETWEEN)).0);
        names.truncate(LISTED_MEMBERS);
        let fields = vec![
            (SUBJECTS.to_owned(), names.join(BETWEEN)),
            (ONE_PERSON.to_owned(), is_one_person.to_string()),
        ];
        Some(Captured { subject: group, fields, members })
    }
}

impl Privacy {
    /// As [`CallData::capture`], for content that is recorded before the call's rows, or without any.
    ///
    /// # Errors
    /// The store's. Then the content must not be kept.
    pub async fn capture_alone(&self, data: &CallData) -> Result<Option<Captured>, Error> {
        let Some(captured) = data.captured() else { return Ok(None) };
        let digest = data.keys.digest(&[b"group\0".as_slice(), captured.subject.as_bytes()].concat());
        if !captured.members.is_empty() && self.0.written.get(&digest).is_none() {
            let tenant = data.scope.tenant;
            let group = &captured;
            self.0.store.run_borrowing(move |tx| Box::pin(write_members(tx, tenant, group))).await?;
            self.0.written.insert(digest, ());
        }
        Ok(Some(captured))
    }
}

async fn write_members(tx: &Transaction, tenant: TenantId, group: &Captured) -> Result<(), Error> {
    for member in &group.members {
        tx.put_over_whole(tenant, &(*member, group.subject), &GroupMember).await?;
    }
    Ok(())
}

/// Returns whether an event has content about one person, of whose identifiers this is one.
pub(crate) fn is_capture_of(event: &AuditEvent, subject_id: &str) -> bool {
    let field = |name: &str| event.metadata.get(name).map_or("", String::as_str);
    !event.external
        && field(ONE_PERSON) == "true"
        && field(SUBJECTS).split(BETWEEN).any(|member| member == subject_id)
}

/// Returns the next groups of a subject.
pub(crate) async fn groups_of(
    tx: &Transaction,
    tenant: TenantId,
    subject: PrincipalId,
    after: Option<PrincipalId>,
) -> Result<Vec<PrincipalId>, Error> {
    let after = after.map(|group| encode(&(subject, group)));
    let scan = Scan { prefix: encode(&subject), after, limit: GROUPS_AT_ONCE, reverse: false };
    let rows = tx.scan::<GroupMember>(tenant, scan).await?;
    Ok(rows.into_iter().map(|((_, group), _)| group).collect())
}

/// Returns those of the groups that have a key.
pub(crate) async fn with_keys(
    tx: &Transaction,
    tenant: TenantId,
    groups: &[PrincipalId],
) -> Result<Vec<PrincipalId>, Error> {
    let keys = try_join_all(groups.iter().map(|group| tx.audit_subjects(tenant, *group))).await?;
    let live = groups.iter().zip(keys).filter(|(_, keys)| !keys.is_empty());
    Ok(live.map(|(group, _)| *group).collect())
}
