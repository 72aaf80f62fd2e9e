use aesp_compliance::Framework;
use aesp_node_command::{failure::Failure, file};
use aesp_proto::v1;

use crate::{
    folder::{Folder, KEEP},
    kind::{Files, Kind},
    tenant::Tenant,
};

const FOLDER: &str = "frameworks";

pub(super) struct Frameworks;

fn parse(text: &str) -> Result<Framework, Failure> {
    Ok(Framework::read(text)?)
}

impl Kind for Frameworks {
    type Object = Framework;

    fn name(&self) -> &'static str {
        "framework"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FOLDER]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Framework>, Failure> {
        let request = v1::ListComplianceFrameworksRequest { tenant_id: tenant.id.clone(), own_files: true };
        let listed = tenant.client.compliance().list_compliance_frameworks(request).await?.into_inner();
        if listed.frameworks.iter().any(|framework| framework.toml.is_empty()) {
            return Err(Failure::local(
                "the node doesn't return the files of frameworks",
                "upgrade the nodes to this release",
            ));
        }
        listed.frameworks.iter().map(|framework| parse(&framework.toml)).collect()
    }

    async fn read(&self, _: &Tenant, folder: &Folder) -> Result<Vec<Framework>, Failure> {
        folder.files(&[FOLDER])?.iter().map(|path| file::parse(path, parse)).collect()
    }

    fn key(&self, framework: &Framework) -> String {
        framework.id.clone()
    }

    fn text(&self, framework: &Framework) -> String {
        framework.to_toml()
    }

    fn files(&self, all: &[Framework]) -> Files {
        let files =
            all.iter().map(|framework| (format!("{FOLDER}/{}.toml", framework.id), framework.to_toml()));
        files.chain([(format!("{FOLDER}/{KEEP}"), String::new())]).collect()
    }

    async fn put(&self, tenant: &Tenant, wanted: Framework, _: Option<Framework>) -> Result<(), Failure> {
        let request =
            v1::PutComplianceFrameworkRequest { tenant_id: tenant.id.clone(), toml: wanted.to_toml() };
        tenant.client.compliance().put_compliance_framework(request).await?;
        Ok(())
    }

    async fn remove(&self, tenant: &Tenant, held: Framework) -> Result<(), Failure> {
        let request =
            v1::DeleteComplianceFrameworkRequest { tenant_id: tenant.id.clone(), framework: held.id };
        tenant.client.compliance().delete_compliance_framework(request).await?;
        Ok(())
    }
}
