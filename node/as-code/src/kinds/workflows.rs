use aesp_governance::Workflow;
use aesp_node_command::{failure::Failure, file, render};
use aesp_policy::{NameKind, Reference};
use aesp_proto::{Error, PrincipalId, TenantId, v1};
use serde_json::Value;

use crate::{
    folder::{Folder, KEEP},
    kind::{Files, Kind, to_toml},
    tenant::Tenant,
};

const FOLDER: &str = "workflows";
const PRINCIPAL: &str = "principal:";

pub(crate) struct Workflows;

/// Returns every approver that is one principal.
fn principals(workflow: &mut v1::ApprovalWorkflow) -> impl Iterator<Item = &mut String> {
    let approvers =
        workflow.stages.iter_mut().flat_map(|stage| stage.approvers.iter_mut().chain(&mut stage.escalate_to));
    approvers.filter(|approver| approver.starts_with(PRINCIPAL))
}

/// Names the approvers, so that the file fits another tenant too.
async fn with_names(
    tenant: &Tenant,
    mut workflow: v1::ApprovalWorkflow,
) -> Result<v1::ApprovalWorkflow, Failure> {
    for approver in principals(&mut workflow) {
        *approver = format!("{PRINCIPAL}{}", tenant.name(&approver[PRINCIPAL.len()..]).await?);
    }
    for stage in &mut workflow.stages {
        stage.approvers.sort();
        stage.escalate_to.sort();
    }
    Ok(workflow)
}

/// Returns the workflow as the Host would store it.
async fn normal(
    tenant: &Tenant,
    mut workflow: v1::ApprovalWorkflow,
) -> Result<v1::ApprovalWorkflow, Failure> {
    for approver in principals(&mut workflow) {
        let principal_id = approver[PRINCIPAL.len()..].to_owned();
        if principal_id.parse::<PrincipalId>().is_err() {
            let request = v1::GetPrincipalDetailsRequest { tenant_id: tenant.id.clone(), principal_id };
            let found = tenant.client.identity().get_principal_details(request).await;
            let found = found.map_err(|status| Failure::from(status).about(&*approver))?;
            *approver = format!("{PRINCIPAL}{}", found.into_inner().principal_id);
        }
    }
    let checked = Workflow::from_wire(workflow).map_err(Error::from)?;
    with_names(tenant, checked.to_wire(TenantId::PLATFORM)).await
}

/// Removes the fields that have their default.
fn trim(value: &mut Value) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(trim),
        Value::Object(fields) => {
            fields.values_mut().for_each(trim);
            fields.retain(|_, field| !render::is_default(field));
        }
        _ => {}
    }
}

impl Kind for Workflows {
    type Object = v1::ApprovalWorkflow;

    fn name(&self) -> &'static str {
        "workflow"
    }

    fn entries(&self) -> &'static [&'static str] {
        &[FOLDER]
    }

    async fn fetch(&self, tenant: &Tenant) -> Result<Vec<Self::Object>, Failure> {
        let request = v1::ListApprovalWorkflowsRequest { tenant_id: tenant.id.clone() };
        let listed =
            tenant.client.governance().list_approval_workflows(request).await?.into_inner().workflows;
        let is_platform = tenant.id == TenantId::PLATFORM.to_string();
        let mut own = Vec::new();
        for workflow in listed.into_iter().filter(|workflow| is_platform || !workflow.everywhere) {
            own.push(with_names(tenant, workflow).await?);
        }
        Ok(own)
    }

    async fn read(&self, tenant: &Tenant, folder: &Folder) -> Result<Vec<Self::Object>, Failure> {
        let mut all = Vec::new();
        for path in folder.files(&[FOLDER])? {
            let workflow = file::parse(&path, crate::workflow::read)?;
            all.push(normal(tenant, workflow).await.map_err(|failure| failure.about(path.display()))?);
        }
        Ok(all)
    }

    fn defines(&self, workflow: &Self::Object) -> Vec<Reference> {
        vec![Reference::new(NameKind::Workflow, &workflow.name)]
    }

    fn key(&self, workflow: &Self::Object) -> String {
        workflow.name.clone()
    }

    fn text(&self, workflow: &Self::Object) -> String {
        let plain = Self::Object { tenant_id: String::new(), version: 0, ..workflow.clone() };
        let mut value = render::to_json("ApprovalWorkflow", &plain).expect("the message is part of aesp.v1");
        trim(&mut value);
        to_toml(&value)
    }

    fn files(&self, all: &[Self::Object]) -> Files {
        let files =
            all.iter().map(|workflow| (format!("{FOLDER}/{}.toml", workflow.name), self.text(workflow)));
        files.chain([(format!("{FOLDER}/{KEEP}"), String::new())]).collect()
    }

    async fn put(
        &self,
        tenant: &Tenant,
        wanted: Self::Object,
        held: Option<Self::Object>,
    ) -> Result<(), Failure> {
        let workflow = Self::Object { version: held.map_or(0, |held| held.version), ..wanted };
        crate::workflow::store(&tenant.client, tenant.id.clone(), workflow).await.map(drop)
    }

    async fn remove(&self, tenant: &Tenant, held: Self::Object) -> Result<(), Failure> {
        let request = v1::DeleteApprovalWorkflowRequest { tenant_id: tenant.id.clone(), name: held.name };
        tenant.client.governance().delete_approval_workflow(request).await?;
        Ok(())
    }
}
