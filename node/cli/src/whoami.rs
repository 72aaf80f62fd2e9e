use aesp_proto::v1::{RoleOrigin, WhoAmIRequest, WhoAmIResponse};
use serde_json::json;

use super::{console::Format, context::Context, failure::Failure};

pub(crate) async fn run(ctx: &Context) -> Result<(), Failure> {
    let answer = ctx.client()?.authentication().who_am_i(WhoAmIRequest {}).await?;
    if ctx.console.format == Format::Json {
        return ctx.show("WhoAmIResponse", answer);
    }
    let WhoAmIResponse { principal, roles, on_behalf_of, sessions, expires_at_ms, .. } =
        answer.get_ref().clone();
    let (r#type, principal) = principal.map(|one| (one.r#type().as_str_name(), one)).unwrap_or_default();
    let persons = &principal.persons;
    let groups: Vec<_> = persons.iter().flat_map(|person| person.groups.clone()).collect();
    let sources: Vec<_> = persons.iter().map(|person| person.source.clone()).collect();
    let mut shown = json!({
        "name": principal.name,
        "principal_id": principal.principal_id,
        "type": r#type,
        "tenant_id": principal.tenant_id,
        "from": if sources.is_empty() { vec!["the Host itself".to_owned()] } else { sources },
        "groups": groups,
        "roles": roles.iter().map(describe).collect::<Vec<_>>(),
        "sessions": sessions.len(),
        "token_expires_at": expires_at_ms,
    });
    if let Some(person) = on_behalf_of {
        shown["on_behalf_of"] = person.name.into();
    }
    ctx.console.value(&shown)
}

/// Says where a role comes from.
fn describe(origin: &RoleOrigin) -> String {
    let by = |what: &str, name: &str| if name.is_empty() { String::new() } else { format!(" {what} {name}") };
    let through = by("through", &origin.inherited_by) + &by("by the group", &origin.group);
    format!("{}{through}{}", origin.role, by("as asked for in", &origin.access_request))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_role_says_where_it_comes_from() {
        let origin = |inherited_by: &str, group: &str| RoleOrigin {
            role: "agent".into(),
            inherited_by: inherited_by.into(),
            group: group.into(),
            access_request: String::new(),
        };
        assert_eq!(describe(&origin("", "")), "agent");
        assert_eq!(describe(&origin("git", "okta:eng")), "agent through git by the group okta:eng");
        let asked = RoleOrigin { access_request: "apr_1".into(), ..origin("", "") };
        assert_eq!(describe(&asked), "agent as asked for in apr_1");
    }
}
