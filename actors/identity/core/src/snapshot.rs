use std::sync::Arc;

use aesp_proto::{PrincipalId, TenantId, TokenId};
use aesp_storage::{Changes, Transaction};
use rpds::{HashTrieMapSync, HashTrieSetSync};

use crate::{
    Claims, Error, Principal, PrincipalName, Refusal,
    rows::{PrincipalRow, RevokedTokenRow},
};

/// A tenant's principals and revoked tokens at one revision. Immutable; every permission change makes a new one, which shares with
/// the last what has not changed. Cheap to clone.
#[derive(Clone, Debug)]
pub struct Snapshot {
    tenant: TenantId,
    principals: HashTrieMapSync<PrincipalId, Arc<Principal>>,
    names: HashTrieMapSync<String, PrincipalId>,
    /// Ids of access tokens and of families.
    revoked: HashTrieSetSync<TokenId>,
}

/// What has changed of a [`Snapshot`].
#[derive(Debug)]
pub struct Update {
    principals: Vec<(PrincipalId, Option<Arc<Principal>>)>,
    /// With whether each is still noted as revoked.
    revoked: Vec<(TokenId, bool)>,
}

impl Update {
    /// Reads it.
    ///
    /// # Errors
    /// The store's.
    pub async fn read(tx: &Transaction, changes: &Changes) -> Result<Self, Error> {
        let principals = tx.changed::<PrincipalRow>(changes).await?;
        let revoked = tx.changed::<RevokedTokenRow>(changes).await?;
        let known = |id, row| Arc::new(Principal::from_row(changes.tenant(), id, row));
        Ok(Self {
            principals: principals.into_iter().map(|(id, row)| (id, row.map(|row| known(id, row)))).collect(),
            revoked: revoked.into_iter().map(|(id, row)| (id, row.is_some())).collect(),
        })
    }

    /// Returns the principals that have changed; one that is gone is `None`.
    pub fn principals(&self) -> impl Iterator<Item = (PrincipalId, Option<&Principal>)> {
        self.principals.iter().map(|(id, principal)| (*id, principal.as_deref()))
    }
}

impl Snapshot {
    /// Returns the snapshot of a tenant without anybody.
    #[must_use]
    pub fn empty(tenant: TenantId) -> Self {
        let (principals, names, revoked) = Default::default();
        Self { tenant, principals, names, revoked }
    }

    /// Loads the tenant's snapshot whole.
    ///
    /// # Errors
    /// The store's.
    pub async fn load(tx: &Transaction, tenant: TenantId) -> Result<Self, Error> {
        let everything = tx.changes_since(tenant, None).await?;
        Ok(Self::empty(tenant).updated(Update::read(tx, &everything).await?))
    }

    /// Returns the snapshot after what has changed since it.
    #[must_use]
    pub fn updated(mut self, update: Update) -> Self {
        // All old names first: one may have gone to another principal.
        for before in update.principals.iter().filter_map(|(id, _)| self.principals.get(id)) {
            if self.names.get(before.name.as_str()) == Some(&before.id) {
                self.names.remove_mut(before.name.as_str());
            }
        }
        for (id, principal) in update.principals {
            if let Some(principal) = principal {
                self.names.insert_mut(principal.name.as_str().to_owned(), id);
                self.principals.insert_mut(id, principal);
            } else {
                self.principals.remove_mut(&id);
            }
        }
        for (id, revoked) in update.revoked {
            if revoked {
                self.revoked.insert_mut(id);
            } else {
                self.revoked.remove_mut(&id);
            }
        }
        self
    }

    /// Returns whose snapshot this is.
    #[must_use]
    pub fn tenant(&self) -> TenantId {
        self.tenant
    }

    /// Returns a principal, a revoked one too.
    #[must_use]
    pub fn principal(&self, id: PrincipalId) -> Option<&Arc<Principal>> {
        self.principals.get(&id)
    }

    /// Returns a principal if it is active.
    #[must_use]
    pub fn active(&self, id: PrincipalId) -> Option<&Arc<Principal>> {
        self.principal(id).filter(|principal| principal.is_active())
    }

    /// Returns a principal, a revoked one too, by its id, its name, or the name that its provider gave it.
    #[must_use]
    pub fn by_name(&self, name_or_id: &str) -> Option<&Arc<Principal>> {
        let named = |name: &str| self.names.get(name).copied();
        let as_given = || named(PrincipalName::of_person(name_or_id).as_str());
        let id = name_or_id.parse().ok().or_else(|| named(name_or_id)).or_else(as_given)?;
        self.principal(id)
    }

    /// Returns every principal, in no order.
    pub fn principals(&self) -> impl Iterator<Item = &Arc<Principal>> {
        self.principals.values()
    }

    /// Checks that a verified token still stands: of this tenant, of an active principal (of two, where one acts for another),
    /// revoked neither alone, nor with its family, nor with everything that either held.
    ///
    /// # Errors
    /// [`Error::Token`].
    pub fn check(&self, claims: &Claims) -> Result<&Arc<Principal>, Error> {
        if claims.tenant != self.tenant {
            return Err(Error::Token(Refusal::Tenant));
        }
        let principal = self.principal(claims.principal).ok_or(Error::Token(Refusal::Unknown))?;
        principal.check_active().map_err(Error::Token)?;
        let represented = match claims.on_behalf_of {
            None => None,
            Some(represented) => {
                let other = self.principal(represented.principal).ok_or(Error::Token(Refusal::Unknown))?;
                other.check_active().map_err(Error::Token)?;
                Some((represented, other))
            }
        };
        let revoked = claims.generation < principal.generation
            || represented.is_some_and(|(then, now)| then.generation < now.generation)
            || self.revoked.contains(&claims.token)
            || claims.family.is_some_and(|family| self.revoked.contains(&family));
        if revoked { Err(Error::Token(Refusal::Revoked)) } else { Ok(principal) }
    }

    /// Checks that the holder of a certificate may still act as the principal that
    /// [`certificate_principal`](crate::certificate_principal) named.
    ///
    /// # Errors
    /// [`Error::Credentials`].
    pub fn check_certificate(
        &self,
        principal: PrincipalId,
        identity: &str,
    ) -> Result<&Arc<Principal>, Error> {
        let principal = self.principal(principal).ok_or(Error::Credentials(Refusal::Unknown))?;
        principal.check_active().map_err(Error::Credentials)?;
        if !principal.has_certificate(identity) {
            return Err(Error::Credentials(Refusal::CertificateUnbound));
        }
        Ok(principal)
    }
}
