use std::collections::HashMap;

use aesp_audit::fields;
use aesp_proto::v1;
use clap::Args;

use crate::{context::Context, failure::Failure};

const COLUMNS: &[&str] = &[
    "timestamp_ms",
    "action",
    "outcome",
    "principal_id",
    "resource",
    "reason",
    "policy_violations",
    "metadata",
];

#[derive(Args, Debug)]
pub(crate) struct Explain {
    /// The decision id from a denial, to explain from the audit log. Omit it to see how a request would be decided now.
    #[arg(conflicts_with_all = ["principal", "action", "resource", "args", "circumstances"])]
    decision: Option<String>,
    /// The principal, by name or id [default: you].
    #[arg(long, default_value = "")]
    principal: String,
    /// The action to decide on.
    #[arg(long, default_value = "tool.invoke")]
    action: String,
    /// tool:NAME, session:ID or tenant:ID.
    #[arg(long, default_value = "")]
    resource: String,
    /// The tool's arguments as JSON, for policies that read them; @FILE reads a file, and - standard input.
    #[arg(long, default_value = "")]
    args: String,
    /// A context value: now, sourceIp, session, toolset, depth, threatFlags (separated by commas) or riskScore; may be repeated.
    #[arg(long = "context", value_name = "NAME=VALUE", value_parser = pair)]
    circumstances: Vec<(String, String)>,
}

fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("write NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

impl Explain {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let tenant_id = ctx.tenant();
        let client = ctx.client()?;
        if let Some(decision) = self.decision {
            let filter = v1::AuditFilter { decision_ids: vec![decision], ..Default::default() };
            let request = v1::QueryEventsRequest { tenant_id, filter: Some(filter), ..Default::default() };
            let answer = client.audit().query_events(request).await?;
            if answer.get_ref().events.is_empty() {
                return Err(Failure::local(
                    "no audit event has this decision id",
                    "name the caller's tenant: --tenant",
                ));
            }
            let hint = answer.get_ref().events.iter().find_map(|event| hint(&ctx.tenant(), event));
            ctx.show_list("QueryEventsResponse", answer, "events", COLUMNS)?;
            return hint.map_or(Ok(()), |hint| ctx.console.note(&hint));
        }
        let request = v1::AuthorizeActionRequest {
            tenant_id,
            principal_id: self.principal,
            action: self.action,
            resource: self.resource,
            context: self.circumstances.into_iter().collect::<HashMap<_, _>>(),
            args_json: crate::file::arguments(&self.args)?.into_bytes(),
        };
        ctx.show("AuthorizeActionResponse", client.authorization().authorize_action(request).await?)
    }
}

/// Returns the command that explains a refused request, which shows what would have to change.
fn hint(tenant: &str, event: &v1::AuditEvent) -> Option<String> {
    if event.outcome() == v1::Outcome::Success || event.principal_id.is_empty() {
        return None;
    }
    // Everything else is decided about the tenant.
    let named = matches!(event.resource.split_once(':'), Some(("tool" | "session" | "tenant" | "data", _)));
    let field = |name: &str| event.metadata.get(name).map_or("", String::as_str);
    let threat_flags = field(fields::THREAT_FLAGS).replace(fields::BETWEEN, ",");
    let flags = [
        ("--tenant ", tenant),
        ("--principal ", event.principal_id.as_str()),
        ("--action ", event.action.as_str()),
        ("--resource ", if named { event.resource.as_str() } else { "" }),
        ("--context sourceIp=", event.source_ip.as_str()),
        ("--context session=", event.session_id.as_str()),
        ("--context toolset=", field(fields::TOOLSET)),
        ("--context depth=", field(fields::DEPTH)),
        ("--context threatFlags=", threat_flags.as_str()),
        ("--context riskScore=", field(fields::PRINCIPAL_RISK)),
    ];
    let mut text = "what would have to change, under current permissions:\n  aesp policy explain".to_owned();
    for (flag, value) in flags.into_iter().filter(|(_, value)| !value.is_empty()) {
        // Whoever was refused chose some of these, and the line is pasted into a shell.
        if !value.chars().all(|one| one.is_ascii_alphanumeric() || "_-.:@+/,".contains(one)) {
            return None;
        }
        text.extend([" ", flag, value]);
    }
    if event.metadata.contains_key(fields::POLICY_ARGUMENTS) {
        text.push_str("\nadd the call's --args: the record has only those that are visible and not redacted");
    } else if event.resource.starts_with("tool:") && !event.policy_violations.is_empty() {
        text.push_str("\nadd the call's --args if the policy reads them: the record doesn't have them");
    }
    if !event.on_behalf_of.is_empty() {
        text.push_str("\nalso check the principal on whose behalf it was made: both must be permitted");
    }
    Some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_refusal_leads_to_a_command_that_is_safe_to_paste() {
        let refusal = |resource: &str| v1::AuditEvent {
            outcome: v1::Outcome::Denied.into(),
            principal_id: "ann".into(),
            action: "tool.invoke".into(),
            resource: resource.into(),
            ..Default::default()
        };
        let suggestion = hint("acme", &refusal("tool:echo")).unwrap();
        let command = "explain --tenant acme --principal ann --action tool.invoke --resource tool:echo";
        assert!(suggestion.ends_with(command), "{suggestion}");
        assert_eq!(hint("acme", &refusal("tool:$(id)")), None);
    }
}
