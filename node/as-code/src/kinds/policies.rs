use aesp_node_command::{failure::Failure, file};
use aesp_proto::{TenantId, v1};

use crate::{
    folder::{Folder, KEEP},
    kind::{Files, Kind},
    policy::{self, files::File},
    tenant::Tenant,
};

pub(super) const POLICIES: Policies = Policies { name: "policy", entries: &["policies"], guard_rail: false };
pub(super) const GUARD_RAILS: Policies =
    Policies { name: "guard-rail", entries: &["guard-rails"], guard_rail: true };

pub(super) struct Policies {
    name: &'static str,
    entries: &'static [&'static str; 1],
    guard_rail: bool,
}

impl Kind for Policies {
    type Object = File;

    fn name(&self) -> &'static str {
        self.name
    }

    fn entries(&self) -> &'static [&'static str] {
        self.entries
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<File>, Failure> {
        policy::active(&tenant.client, &tenant.id, |policy| policy.guard_rail == self.guard_rail).await
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<File>, Failure> {
        let policies = policy::files::read(&[folder.path().join(self.entries[0])])?;
        let read: Vec<_> = policies.iter().flat_map(File::names).collect();
        let is_read = |path: &std::path::PathBuf| read.iter().any(|name| path.ends_with(name));
        match folder.files(self.entries)?.into_iter().find(|path| !is_read(path)) {
            None => Ok(policies),
            Some(path) => {
                let next = "name a policy NAME.cedar or NAME.json, and its tests NAME.tests.toml";
                Err(Failure::usage("nothing reads it", next).about(path.display()))
            }
        }
    }

    fn key(&self, policy: &File) -> String {
        policy.name.clone()
    }

    fn text(&self, policy: &File) -> String {
        file::comparable(&policy.text) + &file::comparable(&policy.tests)
    }

    fn files(&self, policies: &[File]) -> Files {
        let files = policies.iter().flat_map(File::contents);
        let keep = (!self.guard_rail || !policies.is_empty()).then(|| (KEEP.to_owned(), String::new()));
        files.chain(keep).map(|(name, text)| (format!("{}/{name}", self.entries[0]), text)).collect()
    }

    async fn check(&self, tenant: &Tenant, wanted: &File, _: Option<&File>) -> Result<(), Failure> {
        if self.guard_rail && tenant.id != TenantId::PLATFORM.to_string() {
            return Err(Failure::usage("only the platform has guard-rails", "move it to policies/"));
        }
        let tenant_id = tenant.id.clone();
        let text = wanted.text.clone();
        let tests = wanted.tests.clone();
        let request = v1::ValidatePolicyRequest { tenant_id, text, tests };
        let answer = tenant.client.policies().validate_policy(request).await?.into_inner();
        if answer.valid && answer.failed_tests.is_empty() {
            return Ok(());
        }
        let faults = [answer.errors, answer.failed_tests].concat().join("; ");
        Err(Failure::usage(faults, "correct it, then: aesp policy test FILE").about(&wanted.contents()[0].0))
    }

    async fn put(&self, tenant: &Tenant, wanted: File, _: Option<File>) -> Result<(), Failure> {
        let (_, activation) =
            policy::propose(&tenant.client, &tenant.id, wanted, "", self.guard_rail).await?;
        if let Some(request) = activation {
            tenant.client.policies().activate_policy(request).await?;
        }
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: File) -> Result<(), Failure> {
        let request = v1::DeletePolicyRequest {
            tenant_id: tenant.id.clone(),
            policy_id: held.name,
            even_if_locked_out: false,
        };
        tenant.client.policies().delete_policy(request).await?;
        Ok(())
    }
}
