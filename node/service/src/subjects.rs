//! Finds the data subject that a request names.

use aesp_privacy::SubjectName;
use aesp_proto::{Error, ErrorCode, PrincipalId, TenantId};

use super::Base;

impl Base {
    /// Returns the id of a data subject: the id itself, that of the account with this name, or a customer's pseudonym.
    pub async fn data_subject(&self, tenant: TenantId, named: &str) -> Result<PrincipalId, Error> {
        let name = SubjectName::resolve(&self.store, tenant, named, self.clock.now()).await?;
        self.subject_id(tenant, &name).await
    }

    /// As [`Base::data_subject`], but refuses a name under which a legal hold would protect nothing.
    pub async fn held_subject(&self, tenant: TenantId, named: &str) -> Result<PrincipalId, Error> {
        let name = SubjectName::resolve(&self.store, tenant, named, self.clock.now()).await?;
        let subject = self.subject_id(tenant, &name).await?;
        name.check_can_be_held(&self.store, tenant, subject).await?;
        Ok(subject)
    }

    /// Returns a warning if a hold went to an account whose name is an e-mail address, and so keeps nothing that tools say about its person.
    pub async fn account_hold_warning(&self, tenant: TenantId, named: &str) -> Result<Option<String>, Error> {
        let is_account = self.views.get(tenant).await?.identity.by_name(named.trim()).is_some();
        if !is_account || !named.contains('@') {
            return Ok(None);
        }
        let customer = self.customer(tenant, named).await?;
        Ok(Some(format!(
            "the hold covers only the account of this name; to also keep what tools return with this address, \
             place a second one: aesp audit hold place --subject {customer} --reason TEXT"
        )))
    }

    /// As [`Base::data_subject`], for a name that is resolved.
    pub async fn subject_id(&self, tenant: TenantId, name: &SubjectName) -> Result<PrincipalId, Error> {
        let named = name.identifier.as_str();
        // A token stands for a value in a tool's data, never for an account.
        if name.token.is_some() {
            return self.customer(tenant, named).await;
        }
        if let Ok(id) = named.trim().parse() {
            return Ok(id);
        }
        let found = self.store.run_borrowing(|tx| {
            Box::pin(async move {
                let customer = aesp_privacy::pseudonym(&*tx.tenant_keys(tenant).await?, named)?;
                let has_key = !tx.audit_subjects(tenant, customer).await?.is_empty();
                // A repeated erasure must not go on to an account of the same name.
                Ok::<_, Error>((
                    customer,
                    has_key || !tx.destroyed_subjects(tenant, customer).await?.is_empty(),
                ))
            })
        });
        let (customer, is_known) = found.await?;
        match self.views.get(tenant).await?.identity.by_name(named.trim()) {
            None => {
                Box::pin(aesp_privacy::known_pseudonym(&self.store, tenant, named, self.clock.now())).await
            }
            Some(account) if !is_known => Ok(account.id),
            Some(account) => {
                Err(Error::new(ErrorCode::StateConflict, "both an account and a customer have this name")
                    .remedy(format!(
                        "give the id: {} for the account, {customer} for the customer",
                        account.id
                    )))
            }
        }
    }

    async fn customer(&self, tenant: TenantId, identifier: &str) -> Result<PrincipalId, Error> {
        let keys = self.store.run(move |tx| Box::pin(tx.tenant_keys(tenant))).await?;
        aesp_privacy::pseudonym(&keys, identifier)
    }

    /// Returns the pseudonym under which calls look for a subject's consent.
    pub async fn consenting(
        &self,
        tenant: TenantId,
        named: &str,
    ) -> Result<(PrincipalId, SubjectName), Error> {
        let name = SubjectName::resolve(&self.store, tenant, named, self.clock.now()).await?;
        Ok((self.customer(tenant, &name.identifier).await?, name))
    }
}
