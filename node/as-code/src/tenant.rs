//! The tenant that is exported or changed.

use std::{
    cell::{OnceCell, RefCell},
    collections::BTreeMap,
};

use aesp_node_command::{context::Context, failure::Failure, page};
use aesp_proto::v1;
use aesp_sdk::Client;

/// The tenant that the files describe. Lists that several kinds need are fetched once, before anything is changed.
pub(crate) struct Tenant {
    pub(crate) client: Client,
    pub(crate) id: String,
    pub(crate) quotas: v1::Quotas,
    /// Side effects of the changes that are planned or were made.
    pub(crate) warnings: RefCell<Vec<String>>,
    /// Whether the changes are only planned, so that the Host gives no warnings about them.
    pub(crate) is_dry_run: bool,
    /// The names and tags of the contracts in the files.
    pub(crate) contracts_in_files: RefCell<Vec<v1::EnterpriseToolContract>>,
    principals: OnceCell<Vec<v1::Principal>>,
    contracts: OnceCell<Vec<v1::EnterpriseToolContract>>,
}

/// The names of the principals that aren't revoked, by name and by id.
pub(crate) struct Accounts<'a>(BTreeMap<&'a str, &'a str>);

impl Accounts<'_> {
    pub(crate) fn find(&self, name_or_id: &str) -> Option<&str> {
        self.0.get(name_or_id).copied()
    }

    /// Returns the name of an account that a file refers to.
    pub(crate) fn named_in(&self, file: &str, name_or_id: &str) -> Result<String, Failure> {
        self.find(name_or_id).map(str::to_owned).ok_or_else(|| {
            let next = "create it first, or let the user log in once: aesp account create NAME";
            Failure::usage(format!("there is no account {name_or_id:?}"), next).about(file)
        })
    }
}

impl Tenant {
    pub(crate) async fn find(ctx: &Context) -> Result<Self, Failure> {
        let client = ctx.client()?;
        let request = v1::GetTenantRequest { tenant_id: ctx.tenant() };
        let found = client.tenants().get_tenant(request).await?.into_inner();
        Ok(Self {
            client,
            id: found.tenant_id,
            quotas: found.quotas.unwrap_or_default(),
            warnings: RefCell::default(),
            is_dry_run: false,
            contracts_in_files: RefCell::default(),
            principals: OnceCell::new(),
            contracts: OnceCell::new(),
        })
    }

    /// Returns the name of a principal or tenant, or the text itself if it isn't an id that the caller may read.
    pub(crate) async fn name(&self, id: &str) -> Result<String, Failure> {
        let request = v1::GetNamesRequest { tenant_id: self.id.clone(), ids: vec![id.to_owned()] };
        let mut names = self.client.authentication().get_names(request).await?.into_inner().names;
        Ok(names.remove(id).unwrap_or_else(|| id.to_owned()))
    }

    /// Returns the principals that aren't revoked.
    pub(crate) async fn principals(&self) -> Result<&[v1::Principal], Failure> {
        if let Some(known) = self.principals.get() {
            return Ok(known);
        }
        let listed = page::all(async |page| {
            let request =
                v1::ListPrincipalsRequest { tenant_id: self.id.clone(), page, ..Default::default() };
            let listed = self.client.identity().list_principals(request).await?.into_inner();
            Ok((listed.principals, listed.next_cursor))
        });
        let mut all = listed.await?;
        all.retain(|principal| principal.status() != v1::PrincipalStatus::PrincipalRevoked);
        Ok(self.principals.get_or_init(|| all))
    }

    pub(crate) async fn accounts(&self) -> Result<Accounts<'_>, Failure> {
        let mut names = BTreeMap::new();
        for principal in self.principals().await? {
            names.insert(principal.name.as_str(), principal.name.as_str());
            names.insert(principal.principal_id.as_str(), principal.name.as_str());
        }
        Ok(Accounts(names))
    }

    /// Returns every version of the tenant's own contracts.
    pub(crate) async fn contracts(&self) -> Result<&[v1::EnterpriseToolContract], Failure> {
        if let Some(known) = self.contracts.get() {
            return Ok(known);
        }
        let listed = page::all(async |page| {
            let request = v1::ListContractsRequest {
                tenant_id: self.id.clone(),
                owner_tenant_id: self.id.clone(),
                page,
                ..Default::default()
            };
            let listed = self.client.catalog().list_contracts(request).await?.into_inner();
            Ok((listed.contracts, listed.next_cursor))
        });
        let all = listed.await?;
        Ok(self.contracts.get_or_init(|| all))
    }
}
