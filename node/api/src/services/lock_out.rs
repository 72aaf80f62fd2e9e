//! Warns before a change that its author would lack permission to undo. It prevents mistakes and is not a security boundary: it checks the
//! node's view before the transaction.

use aesp_call::Granted;
use aesp_policy::{OwnedAuthentication, OwnedResource, Question, Snapshot, Verdict};
use aesp_proto::{Action, Error, ErrorCode, PrincipalId, TenantId, actions, v1::PrincipalStatus};
use aesp_storage::Transaction;

use super::Base;

/// What may lock its author out.
#[derive(Clone, Copy)]
pub(super) enum Change {
    PolicyText,
    PolicyRemoval,
    RoleEdit,
    Revocation,
    RoleList,
}

impl Change {
    /// Returns the actions that it is taken back with.
    fn way_back(self) -> &'static [Action] {
        match self {
            Self::PolicyText | Self::PolicyRemoval => &[actions::POLICY_ACTIVATE],
            Self::RoleEdit => &[actions::ROLE_UPDATE, actions::ROLE_CREATE, actions::ROLE_ASSIGN],
            Self::Revocation | Self::RoleList => &[actions::ROLE_ASSIGN],
        }
    }

    fn is_removal(self) -> bool {
        matches!(self, Self::PolicyRemoval | Self::Revocation | Self::RoleList)
    }

    fn remedy(self) -> &'static str {
        match self {
            Self::PolicyText | Self::PolicyRemoval => {
                "see that you keep policy.activate, or say --even-if-locked-out"
            }
            Self::RoleEdit => "keep role.update, role.create and role.assign, or say --even-if-locked-out",
            Self::Revocation => "keep role.assign by another assignment, or say --even-if-locked-out",
            Self::RoleList => {
                "keep role.assign by a role that you have already (add a new one first, with aesp role assign), \
                 or use aesp role revoke --even-if-locked-out"
            }
        }
    }
}

/// Refuses a change if its author could not undo it with the permissions that it `leaves` of those in force.
pub(super) async fn check(
    base: &Base,
    granted: &Granted,
    change: Change,
    leaves: impl FnOnce(&Snapshot) -> Result<Snapshot, Error> + Send,
) -> Result<(), Error> {
    // Operators get their permissions from the platform tenant.
    if granted.caller().tenant() != granted.tenant() {
        return Ok(());
    }
    let view = base.views.get(granted.tenant()).await?;
    let has_way_back =
        |snapshot: &Snapshot| change.way_back().iter().all(|action| may(base, granted, action, snapshot));
    // Who may only remove, as in an emergency, has nothing to lose.
    if (change.is_removal() && !has_way_back(&view.policy)) || has_way_back(&leaves(&view.policy)?) {
        return Ok(());
    }
    Err(Error::new(ErrorCode::StateConflict, "this change would lock you out of undoing it")
        .remedy(change.remedy()))
}

/// As [`check`], for replacing the roles of the principal that is `named`. Only the roles that stay count, not those that come.
pub(super) async fn check_role_list(
    base: &Base,
    granted: &Granted,
    named: &str,
    roles: &[String],
) -> Result<(), Error> {
    if !is_author(granted, named) {
        return Ok(());
    }
    let tenant = granted.tenant();
    let author = granted.caller().principal_id();
    let held = base.store.run(move |tx| {
        Box::pin(async move { Ok::<_, Error>(aesp_policy::list_assignments(tx, tenant, author).await?) })
    });
    let mut lost = held.await?;
    lost.retain(|given| !roles.contains(&given.role));
    check(base, granted, Change::RoleList, |now| {
        Ok(lost.iter().fold(now.clone(), |then, given| then.without_assignment(author, &given.role)))
    })
    .await
}

/// Refuses to revoke the platform's only administrator. It reads in the revoking transaction, so two can't leave at the same time.
pub(super) async fn check_last_administrator(tx: &Transaction, leaving: PrincipalId) -> Result<(), Error> {
    if !is_administrator(tx, leaving).await? {
        return Ok(());
    }
    let mut cursor = String::new();
    loop {
        let page = aesp_identity::list(tx, TenantId::PLATFORM, None, &cursor, 1_000).await?;
        for other in page.principals {
            if other.id != leaving
                && other.status == PrincipalStatus::PrincipalActive
                && is_administrator(tx, other.id).await?
            {
                return Ok(());
            }
        }
        if page.next_cursor.is_empty() {
            return Err(Error::new(ErrorCode::StateConflict, "you are the platform's only administrator")
                .remedy("create another first, with aesp account create NAME --role platform-admin"));
        }
        cursor = page.next_cursor;
    }
}

async fn is_administrator(tx: &Transaction, principal: PrincipalId) -> Result<bool, Error> {
    let held = aesp_policy::list_assignments(tx, TenantId::PLATFORM, principal).await?;
    Ok(held.iter().any(|given| given.role == "platform-admin"))
}

/// Returns whether a name or id is that of the author of a change.
pub(super) fn is_author(granted: &Granted, named: &str) -> bool {
    let author = granted.caller().principal();
    author.tenant == granted.tenant()
        && (author.name.as_str() == named || named.parse::<PrincipalId>().is_ok_and(|id| id == author.id))
}

/// Returns whether the author of a change could do something in the tenant under these permissions.
fn may(base: &Base, granted: &Granted, action: &str, snapshot: &Snapshot) -> bool {
    let caller = granted.caller();
    let question = Question {
        principal: caller.principal_id(),
        principal_kind: caller.principal().kind.as_str_name().to_owned(),
        tenant: caller.tenant(),
        on_behalf_of: None,
        action: action.into(),
        resource: OwnedResource::Tenant(granted.tenant()),
        now: base.clock.now(),
        source_ip: caller.source().ip,
        session: None,
        toolset: None,
        depth: 0,
        arguments: None,
        history: None,
        found: aesp_policy::Found::default(),
        threat_flags: Vec::new(),
        risk_score: 0,
        authentication: caller.proof().map(|proof| OwnedAuthentication {
            at: proof.at,
            acr: proof.acr.clone(),
            amr: proof.amr.clone(),
        }),
    };
    aesp_policy::authorize(snapshot, &base.entropy, &question.as_request()).verdict() == Verdict::Permit
}
