//! Calls that take more than one request, by a short name in list mode and through a wrapper in search mode.

use aesp_sdk::v1;
use aesp_tests::{Account, McpClient, World, command::json_of, soon};
use futures::future::join;
use serde_json::{Value, json};

use super::{Office, result, said, wrapped};
use crate::{
    mcp_toolsets::{client, tokens::token_for},
    support::aesp,
};

/// The clerk at one of the toolsets.
struct Route<'a> {
    office: &'a Office,
    toolset: &'static str,
    client: McpClient,
}

pub(super) async fn check(office: &Office) {
    let World { administrator, acme, certificate, .. } = &office.world;
    let officer = acme.account("officer", &["tenant-admin"]).await.unwrap();
    let runtime = acme.account("worker-account", &["caller"]).await.unwrap();
    let request = v1::BindCertificateRequest {
        tenant_id: acme.id().into(),
        principal_id: runtime.principal.principal_id.clone(),
        certificate_identity: certificate.identity.clone(),
    };
    administrator.identity().bind_certificate(request).await.unwrap();
    for toolset in ["team", "desk"] {
        let route = Route { office, toolset, client: office.at(toolset) };
        Box::pin(route.runs_a_task()).await;
        Box::pin(route.waits_for_an_approval(&officer)).await;
        Box::pin(route.answers_a_question()).await;
        Box::pin(route.cancels_a_call()).await;
        Box::pin(route.nests_a_call(&runtime)).await;
    }
}

impl Route<'_> {
    fn params(&self, tool: &str, text: &str) -> Value {
        if self.toolset == "desk" {
            return wrapped("call_tool", tool, text);
        }
        json!({ "name": tool, "arguments": { "text": text } })
    }

    async fn runs_a_task(&self) {
        let client = self.client.clone().shake_hands().await.unwrap();
        let mut params = self.params("inbox", "later");
        params["task"] = json!({});
        let task = json!({ "taskId": result(&client, params).await["task"]["taskId"] });
        assert_eq!(said(&client.ask("tasks/result", task).await.unwrap()["result"]), "later");
    }

    async fn waits_for_an_approval(&self, officer: &Account) {
        let host = &self.office.world.host;
        let params = self.params("settle", self.toolset);
        let held = result(&self.client, params.clone()).await;
        assert_eq!(said(&held), "APPROVAL_REQUIRED");
        let id = held["_meta"]["aesp/error"]["approvalId"].as_str().unwrap();
        let requested = self.office.events("approval.request").await.remove(0);
        assert_eq!(
            [&requested.metadata["tool"], &requested.metadata["toolset"]],
            ["pay@1.0.0", self.toolset]
        );
        json_of(aesp(host, officer, &["approval", "approve", id])).await.unwrap();
        assert_eq!(said(&result(&self.client, params).await), self.toolset);
    }

    async fn answers_a_question(&self) {
        let mut params = self.params("ask", "x");
        params["_meta"] =
            json!({ "io.modelcontextprotocol/clientCapabilities": { "elicitation": { "form": {} } } });
        let asked = result(&self.client, params.clone()).await;
        assert_eq!(asked["resultType"], "input_required", "{asked}");
        params["inputResponses"] = json!({ "who": { "action": "accept", "content": { "name": "Ada" } } });
        params["requestState"] = asked["requestState"].clone();
        let answered = result(&self.client, params).await;
        assert_eq!(answered["structuredContent"], json!({ "text": "Ada", "state": "asked" }), "{answered}");
    }

    /// The same account's token for the other toolset can't cancel it.
    async fn cancels_a_call(&self) {
        let office = self.office;
        let host = &office.world.host;
        let own = self.client.clone().shake_hands().await.unwrap();
        let other_path = if self.toolset == "desk" { "/mcp/team" } else { "/mcp/desk" };
        let token = token_for(host, &office.clerk.api_key, other_path).await;
        let stray = client(host, other_path, &token).within(own.session().unwrap());
        let notice =
            json!({ "jsonrpc": "2.0", "method": "notifications/cancelled", "params": { "requestId": 1 } });
        office.started.lock().unwrap().clear();
        let cancel = async {
            office.wait_for_start("ponder").await;
            let before = office.events("tool.cancel").await.len();
            for (sender, cancelled) in [(&stray, 0), (&own, 1)] {
                assert_eq!(sender.post().json(&notice).send().await.unwrap().status(), 202);
                assert_eq!(office.events("tool.cancel").await.len(), before + cancelled, "{}", sender.url());
            }
        };
        let both = Box::pin(join(result(&own, self.params("ponder", "x")), cancel));
        let (ended, ()) = soon("the call ends", both).await.unwrap();
        assert_eq!(said(&ended), "CANCELLED");
    }

    /// The Runtime uses real names, stays within the toolset, and learns why it is refused.
    async fn nests_a_call(&self, runtime: &Account) {
        for (tool, expected) in
            [("erase_mail", "POLICY_VIOLATION"), ("export_mail", "TOOL_NOT_FOUND"), ("read_mail", "inner")]
        {
            assert_eq!(said(&result(&self.client, self.params("pass_on", tool)).await), expected, "{tool}");
        }
        let events = self.office.events("tool.invoke").await;
        let inner = events.iter().find(|event| event.principal_id == runtime.principal.principal_id).unwrap();
        assert_eq!([&inner.resource, &inner.metadata["toolset"]], ["tool:read_mail@1.0.0", self.toolset]);
    }
}
