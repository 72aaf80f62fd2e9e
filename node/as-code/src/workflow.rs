//! Reads and stores approval workflows.

use aesp_node_command::{failure::Failure, render};
use aesp_proto::v1;

/// Reads a workflow as `--output json` shows it, in either form.
pub fn read(text: &str) -> Result<v1::ApprovalWorkflow, Failure> {
    let parse = if text.trim_start().starts_with('{') { render::from_json } else { render::from_toml };
    let mut workflow: v1::ApprovalWorkflow = parse("ApprovalWorkflow", text)?;
    workflow.artifact_types.iter_mut().for_each(|kind| kind.make_ascii_lowercase());
    for when in workflow.stages.iter_mut().map(|stage| &mut stage.when).chain([&mut workflow.when]).flatten()
    {
        when.min_risk.make_ascii_uppercase();
        when.min_classification.make_ascii_uppercase();
    }
    Ok(workflow)
}

/// Creates a workflow, or updates it if it names the version that it replaces.
pub async fn store(
    client: &aesp_sdk::Client,
    tenant_id: String,
    workflow: v1::ApprovalWorkflow,
) -> Result<tonic::Response<v1::ApprovalWorkflow>, Failure> {
    let mut governance = client.governance();
    let is_new = workflow.version == 0;
    let workflow = Some(workflow);
    Ok(if is_new {
        governance.create_approval_workflow(v1::CreateApprovalWorkflowRequest { tenant_id, workflow }).await?
    } else {
        governance.update_approval_workflow(v1::UpdateApprovalWorkflowRequest { tenant_id, workflow }).await?
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_workflow_is_read_from_toml_and_from_what_json_output_shows() {
        let text = "name = \"contracts\"\nartifact_types = [\"contract\"]\nwhen = { min_risk = \"HIGH\" }\n\
            [[stages]]\napprovers = [\"role:security\"]\nquorum = 2\n";
        let first = read(text).unwrap();
        assert_eq!((first.stages[0].quorum, first.when.clone().unwrap().min_risk), (2, "HIGH".into()));
        let shown = render::to_json("ApprovalWorkflow", &first).unwrap();
        assert_eq!(read(&shown.to_string()).unwrap(), first);
        assert_eq!(read("name = ").unwrap_err().exit_code(), 64);
        assert!(read("name = \"x\"\nnmae = \"x\"").unwrap_err().message().contains("line 2"));
        assert_eq!(read(&text.replace("HIGH", "High")).unwrap(), first);
    }
}
