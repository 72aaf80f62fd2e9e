#![expect(clippy::disallowed_methods, reason = "tasks end with the test")]

use aesp_sdk::{Client, Error, v1};
use aesp_tests::{Account, Contract, HOUR, HostOptions, Tenant, Worker, World, on_postgres, platform, until};
use anyhow::{Context, ensure};
use prost::Message;
use serde_json::json;

const HARMLESS: &str = r#"forbid (principal, action == AESP::Action::"tenant.delete", resource);"#;

/// An alert that there is, and stays.
const RULES: &str = "[[rules]]\nname = \"ever\"\ncount = 1\nwindow = \"1d\"\nevents = { actions = [\"session.create\"] }\nlabels = { threat = \"true\" }";
const SIGMA: &str =
    "title: t\nlogsource: {product: aesp}\ndetection:\n  s: {action: tool.invoke}\n  condition: s";
const HOUR_MS: i64 = 3_600_000;

/// A directory at which nobody answers.
pub(crate) const DIRECTORY: &str = "kind = \"ldap\"\nservers = [\"ldaps://127.0.0.1:1\"]\nbase = \"dc=x\"\nbind = \"cn=x\"\npassword = \"env:PATH\"";

/// A tenant with something of everything, and those who may do everything with it.
pub(crate) struct Owned {
    pub(crate) world: World,
    pub(crate) owner: Client,
    pub(crate) account: Account,
    /// What is suspended, resumed and deleted.
    spare: Tenant,
    session: String,
    /// What is destroyed.
    short: String,
    victim: String,
    /// Who has the role that is taken, and who is revoked.
    loser: String,
    leaver: String,
    /// The key that is revoked, of the account `keyless`.
    key: String,
    read: String,
    deleted: String,
    open: [String; 2],
    /// When their tools started: a permit has ended by the time that a slow machine gets to them.
    opened: tokio::time::Instant,
    /// What is released.
    hold: String,
    /// What is closed.
    subject_request: String,
    token: String,
    identity: String,
    alert: String,
    incident: String,
    /// What is undone.
    action: String,
    silence: String,
    until_ms: i64,
    /// What waits for a decision.
    approval: String,
    /// What has ended of another, and what lasts.
    overrides: [String; 2],
    /// What the owner asked for.
    asked: String,
    /// One that lasts, and one that is cancelled.
    reviews: [String; 2],
    /// Of an account of another tenant with the same tool.
    sandbox: String,
    _worker: Worker,
    _archive: tempfile::TempDir,
}

/// A workflow that nothing else here needs.
fn workflow(name: &str) -> v1::ApprovalWorkflow {
    v1::ApprovalWorkflow {
        name: name.into(),
        artifact_types: vec!["configuration".into()],
        when: Some(v1::ApprovalCondition { names: vec!["nothing".into()], ..Default::default() }),
        stages: vec![v1::ApprovalStage::default()],
        ..Default::default()
    }
}

/// A server that only a bridge's own file could reach.
fn server(tenant_id: &str, name: &str) -> v1::CreateServerRequest {
    v1::CreateServerRequest { tenant_id: tenant_id.into(), name: name.into(), ..Default::default() }
}

fn toolset(tenant_id: &str, name: &str) -> v1::CreateToolsetRequest {
    let definition = Some(v1::ToolsetDefinition { tools: vec!["echo".into()], ..Default::default() });
    v1::CreateToolsetRequest {
        tenant_id: tenant_id.into(),
        name: name.into(),
        definition,
        allow_unmatched: true,
    }
}

/// A server that uses OAuth, and that no bridge has the label for.
fn hosted(tenant_id: &str) -> v1::CreateServerRequest {
    let oauth = Some(v1::ServerOauth::default());
    let remote =
        Some(v1::RemoteServer { url: "https://hosted.invalid/mcp".into(), oauth, ..Default::default() });
    let labels = [("zone".to_owned(), "nowhere".to_owned())].into();
    let definition = Some(v1::ServerDefinition { remote, labels, ..Default::default() });
    v1::CreateServerRequest { definition, ..server(tenant_id, "hosted") }
}

/// Roles that nobody here has.
fn separation(name: &str) -> v1::Separation {
    let roles = ["provisioner", "enforcement-point"].map(str::to_owned).into();
    v1::Separation { name: name.into(), roles, ..Default::default() }
}

fn subject_request(tenant_id: &str) -> v1::OpenSubjectRequestRequest {
    let tenant_id = tenant_id.into();
    let subject = "C-2".into();
    let kind = v1::SubjectRequestKind::Export.into();
    v1::OpenSubjectRequestRequest { tenant_id, subject, kind, ..Default::default() }
}

fn block(tenant_id: &str, address: &str) -> v1::ContainRequest {
    v1::ContainRequest {
        tenant_id: tenant_id.into(),
        action: "block_address".into(),
        target: address.into(),
        ..Default::default()
    }
}

fn exception(
    tenant_id: &str,
    check: &str,
    owner: &Account,
    until_ms: i64,
) -> v1::AddComplianceExceptionRequest {
    let tenant_id = tenant_id.into();
    let check = check.into();
    let owner = owner.principal.principal_id.clone();
    v1::AddComplianceExceptionRequest { tenant_id, check, owner, reason: "a test".into(), until_ms }
}

fn framework(tenant_id: &str, id: &str) -> v1::PutComplianceFrameworkRequest {
    let toml = format!(
        "id = '{id}'\nname = 'Ours'\ncontrols = [{{ id = '1', title = 'One', responsibility = 'operator' }}]"
    );
    v1::PutComplianceFrameworkRequest { tenant_id: tenant_id.into(), toml }
}

fn budget(tenant_id: &str, name: &str) -> v1::CreateBudgetRequest {
    let budget = Some(v1::BudgetDefinition { name: name.into(), amount: 1, ..Default::default() });
    v1::CreateBudgetRequest { tenant_id: tenant_id.into(), budget, replace: true }
}

/// A card that starts in the year 2096 or later.
fn rate_card(tenant_id: &str, day: i64) -> v1::CreateRateCardRequest {
    let card =
        Some(v1::RateCard { starts_at_ms: 4_000_000_000_000 + day * 86_400_000, ..Default::default() });
    v1::CreateRateCardRequest { tenant_id: tenant_id.into(), card }
}

fn emergency(tenant_id: &str) -> v1::BeginOverrideRequest {
    v1::BeginOverrideRequest {
        tenant_id: tenant_id.into(),
        actions: vec!["policy.delete".into()],
        reason: "a test".into(),
        ticket: "T-1".into(),
        minutes: 5,
        ..Default::default()
    }
}

fn wanted(tenant_id: &str, role: &str) -> v1::RequestAccessRequest {
    v1::RequestAccessRequest {
        tenant_id: tenant_id.into(),
        kind: "role".into(),
        name: role.into(),
        justification: "a test".into(),
        ..Default::default()
    }
}

fn review(tenant_id: &str, due_at_ms: i64) -> v1::BeginReviewRequest {
    v1::BeginReviewRequest {
        tenant_id: tenant_id.into(),
        kind: "role".into(),
        name: "reviewed".into(),
        due_at_ms,
        ..Default::default()
    }
}

/// An identity that is bound from the start.
const BOUND: &str = "spiffe://test/person/bound";

fn ok<T>(answer: Result<tonic::Response<T>, tonic::Status>) -> T {
    answer.map_err(|status| Error::from_status(&status)).unwrap().into_inner()
}

/// An identity provider that nobody runs.
fn provider(name: &str) -> v1::IdentityProvider {
    v1::IdentityProvider {
        name: name.into(),
        issuer: format!("http://127.0.0.1:1/{name}"),
        client_id: "aesp".into(),
        ..Default::default()
    }
}

impl Owned {
    pub(crate) async fn new() -> Self {
        let archive = tempfile::tempdir().unwrap();
        let set = if on_postgres() { Vec::new() } else { crate::backup::settings(archive.path()) };
        let mut world = World::with(HostOptions { set, ..HostOptions::default() }).await.unwrap();
        // A sink is one of a list, which stands in the file only; so is a witness, here one that is unavailable.
        let witness = aesp_merkle::Cosigner::new("w", [7; 32]).unwrap();
        let sink = format!(
            "\n[audit]\nwitness_quorum = 1\n\n[[audit.witness]]\nname = \"away\"\nurl = \"http://127.0.0.1:1\"\nkey = \"{witness}\"\n\n[[audit.sinks]]\nname = \"soc\"\nkind = \"objects\"\ntarget = \"file://{}\"\n",
            archive.path().join("events").display()
        ) + &format!(
            "\n[audit.archive]\ntarget = \"file://{}\"\n",
            archive.path().join("shelf").display()
        );
        let config = world.host.site().config();
        // And so is a receiver of alerts, which takes whatever it is sent.
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let hook = listener.local_addr().unwrap();
        let taking = axum::Router::new().fallback(async || axum::http::StatusCode::OK);
        tokio::spawn(async move { axum::serve(listener, taking).await.unwrap() });
        let secret = archive.path().join("hook.secret");
        std::fs::write(&secret, "s").unwrap();
        let receiver = format!(
            "\n[[alerts.receivers]]\nname = \"hook\"\nkind = \"webhook\"\ntarget = \"http://{hook}/\"\nsecret = \"file:{}\"\n",
            secret.display()
        );
        let text = std::fs::read_to_string(&config).unwrap() + &sink + &receiver;
        std::fs::write(&config, text).unwrap();
        world.host.process().stop().await.unwrap();
        world.host.restart().await.unwrap();
        if !on_postgres() {
            let backed_up = until("there is a backup", async || {
                let listed = world.administrator.backup().list_backups(v1::ListBackupsRequest {}).await?;
                ensure!(!listed.into_inner().backups.is_empty());
                Ok(())
            });
            backed_up.await.unwrap();
        }
        let runtime = world.runtime().unwrap().tool("echo", async |_, args| Ok(args));
        let worker = Worker::start(runtime).await.unwrap();
        let roles = ["tenant-admin", "agent", "operator", "auditor", "emergency", "caller"];
        let account = world.acme.account("owner", &roles).await.unwrap();
        let owner = account.client(&world.host).unwrap();
        let spare = platform::create_tenant(&world.administrator, "spare").await.unwrap();
        platform::register(&world.host, "leaving", &[&world.acme]).await.unwrap();
        let session = owner.session(HOUR).await.unwrap();
        session.call("echo", json!({ "text": "x" })).with_invocation_id("one").await.unwrap();
        let short = owner.session(HOUR).await.unwrap().id().to_owned();
        let victim = world.acme.account("victim", &["agent"]).await.unwrap();
        let loser = world.acme.account("loser", &["auditor"]).await.unwrap().principal.principal_id;
        let leaver = world.acme.account("leaver", &[]).await.unwrap().principal.principal_id;
        let principal_id = world.acme.account("keyless", &[]).await.unwrap().principal.principal_id;
        let request = v1::GetPrincipalDetailsRequest { tenant_id: world.acme.id().into(), principal_id };
        let key = ok(owner.identity().get_principal_details(request).await).api_keys[0].key_id.clone();
        world.acme.offer(Contract::new("retiree")).await.unwrap();
        world.acme.offer(Contract::new("aged")).await.unwrap();
        world.acme.role("spare-role", &["*"]).await.unwrap();
        world.acme.role("edited", &[]).await.unwrap();
        let tenant_id = world.acme.id().to_owned();
        let by_group = v1::AssignGroupRoleRequest {
            tenant_id: tenant_id.clone(),
            group: "okta:left".into(),
            role: "auditor".into(),
            ..Default::default()
        };
        ok(owner.authorization().assign_group_role(by_group).await);
        let request = v1::PutSeparationRequest {
            tenant_id: tenant_id.clone(),
            separation: Some(separation("removed")),
        };
        ok(owner.separations().put_separation(request).await);
        for name in ["left", "away"] {
            let tenant_id = tenant_id.clone();
            let provider = Some(provider(name));
            let request = v1::PutIdentityProviderRequest { tenant_id, provider };
            ok(world.administrator.identity_providers().put_identity_provider(request).await);
        }
        for name in ["draftee", "awaited", "batched"] {
            let draft = Some(Contract::new(name).0);
            let request =
                v1::CreateContractRequest { tenant_id: tenant_id.clone(), draft, replace_draft: false };
            ok(owner.catalog().create_contract(request).await);
        }
        let policy = async |name: &str| {
            let request = v1::CreatePolicyRequest {
                tenant_id: world.acme.id().into(),
                name: name.into(),
                text: HARMLESS.into(),
                ..Default::default()
            };
            ok(owner.policies().create_policy(request).await).policy_id
        };
        let read = policy("read").await;
        let deleted = policy("deleted").await;
        policy("disabled").await;
        policy("rolled").await;
        let request = v1::UpdatePolicyRequest {
            tenant_id: tenant_id.clone(),
            name: "rolled".into(),
            text: format!("{HARMLESS}\n"),
            ..Default::default()
        };
        ok(owner.policies().update_policy(request).await);
        let request = v1::ActivatePolicyRequest {
            tenant_id: tenant_id.clone(),
            policy_id: "rolled".into(),
            ..Default::default()
        };
        ok(owner.policies().activate_policy(request).await);
        let open = async || {
            let call = v1::FunctionCall {
                name: "echo".into(),
                args_json: r#"{"text":"x"}"#.into(),
                ..Default::default()
            };
            let request = v1::AuthorizeToolCallRequest {
                session_id: session.id().into(),
                call: Some(call),
                ..Default::default()
            };
            ok(owner.agent().authorize_tool_call(request).await).invocation_id
        };
        let open = [open().await, open().await];
        let opened = tokio::time::Instant::now();
        for value in ["DEVELOPMENT", "STRICT"] {
            let request = v1::SetConfigValueRequest {
                tenant_id: tenant_id.clone(),
                key: "runtime.mode".into(),
                value: value.into(),
                ..Default::default()
            };
            ok(owner.configuration().set_config_value(request).await);
        }
        let login = v1::AuthenticateServiceAccountRequest { api_key: account.api_key.clone() };
        let token = ok(owner.authentication().authenticate_service_account(login).await).access_token;
        let hold = v1::PlaceLegalHoldRequest {
            tenant_id: tenant_id.clone(),
            principal_id: leaver.clone(),
            reason: "a test".into(),
            ..Default::default()
        };
        let hold = ok(owner.retention().place_legal_hold(hold).await).hold_id;
        let subject_request =
            ok(owner.privacy().open_subject_request(subject_request(&tenant_id)).await).request_id;
        for name in ["kept", "removed"] {
            ok(owner.costs().create_budget(budget(&tenant_id, name)).await);
            ok(owner.servers().create_server(server(&tenant_id, name)).await);
        }
        ok(owner.servers().create_server(hosted(&tenant_id)).await);
        for name in ["team", "dissolved"] {
            ok(owner.toolsets().create_toolset(toolset(&tenant_id, name)).await);
        }
        ok(owner.costs().create_rate_card(rate_card(&tenant_id, 0)).await);
        let identity = world.host.issue("person").await.unwrap().identity;
        until("the log is sealed", async || {
            owner.audit().get_checkpoint(v1::GetCheckpointRequest { tenant_id: tenant_id.clone() }).await?;
            Ok(())
        })
        .await
        .unwrap();
        let rules = v1::ApplyAlertRulesRequest {
            tenant_id: tenant_id.clone(),
            text: RULES.into(),
            ..Default::default()
        };
        ok(owner.alerts().apply_alert_rules(rules).await);
        owner.session(HOUR).await.unwrap();
        let alert = until("there is an alert", async || {
            let request = v1::ListAlertsRequest { tenant_id: tenant_id.clone(), ..Default::default() };
            let listed = owner.alerts().list_alerts(request).await?.into_inner().alerts;
            listed.into_iter().next().map(|alert| (alert.alert_id, alert.began_ms)).context("none")
        });
        let (alert, began_ms) = alert.await.unwrap();
        let incident = until("there is an incident", async || {
            let request = v1::ListIncidentsRequest { tenant_id: tenant_id.clone(), ..Default::default() };
            Ok(owner
                .threats()
                .list_incidents(request)
                .await?
                .into_inner()
                .incidents
                .pop()
                .context("none")?
                .incident_id)
        });
        let incident = incident.await.unwrap();
        let action = ok(owner.threats().contain(block(&tenant_id, "192.0.2.1")).await).action_id;
        let until_ms = began_ms + HOUR_MS;
        ok(owner
            .compliance()
            .add_compliance_exception(exception(&tenant_id, "admin-mfa", &account, until_ms))
            .await);
        ok(owner.compliance().put_compliance_framework(framework(&tenant_id, "spare")).await);
        let silence = v1::SilenceAlertsRequest {
            tenant_id: tenant_id.clone(),
            matchers: vec!["alertname=nothing".into()],
            until_ms,
            reason: "a test".into(),
        };
        let silence = ok(owner.alerts().silence_alerts(silence).await).silence_id;
        let approval = v1::RequestApprovalRequest {
            tenant_id: tenant_id.clone(),
            artifact_type: "contract".into(),
            artifact_id: "awaited@1.0.0".into(),
            ..Default::default()
        };
        let approval = ok(world.administrator.governance().request_approval(approval).await).approval_id;
        for name in ["changed", "removed"] {
            let request = v1::CreateApprovalWorkflowRequest {
                tenant_id: tenant_id.clone(),
                workflow: Some(workflow(name)),
            };
            ok(owner.governance().create_approval_workflow(request).await);
        }
        let other = platform::create_tenant(&world.administrator, "sandbox").await.unwrap();
        other.offer(aesp_tests::echo()).await.unwrap();
        other.role("caller", &["*"]).await.unwrap();
        let login = v1::AuthenticateServiceAccountRequest {
            api_key: other.account("tester", &["caller"]).await.unwrap().api_key,
        };
        let sandbox = ok(owner.authentication().authenticate_service_account(login).await).access_token;
        let alone = v1::SetConfigValueRequest {
            tenant_id: tenant_id.clone(),
            key: "emergency.second_person".into(),
            value: "NOT_REQUIRED".into(),
            ..Default::default()
        };
        ok(owner.configuration().set_config_value(alone).await);
        let mut overrides = [String::new(), String::new()];
        for (number, id) in overrides.iter_mut().enumerate() {
            let holder = world.acme.account(&format!("holder-{number}"), &["emergency"]).await.unwrap();
            let begun =
                holder.client(&world.host).unwrap().governance().begin_override(emergency(&tenant_id)).await;
            *id = ok(begun).override_id;
        }
        let over = v1::EndOverrideRequest { tenant_id: tenant_id.clone(), override_id: overrides[0].clone() };
        ok(owner.governance().end_override(over).await);
        let asked = ok(owner.access().request_access(wanted(&tenant_id, "approver")).await).request_id;
        world.acme.role("reviewed", &[]).await.unwrap();
        let reviewed = v1::AssignRoleRequest {
            tenant_id: tenant_id.clone(),
            principal_id: loser.clone(),
            role: "reviewed".into(),
            ..Default::default()
        };
        ok(owner.authorization().assign_role(reviewed).await);
        let mut reviews = [String::new(), String::new()];
        for id in &mut reviews {
            *id = ok(owner.access_reviews().begin_review(review(&tenant_id, until_ms)).await).review_id;
        }
        let bind = v1::BindCertificateRequest {
            tenant_id: tenant_id.clone(),
            principal_id: victim.principal.principal_id.clone(),
            certificate_identity: BOUND.into(),
        };
        ok(world.administrator.identity().bind_certificate(bind).await);
        let session = session.id().to_owned();
        let victim = victim.principal.principal_id;
        Self {
            world,
            owner,
            account,
            spare,
            session,
            short,
            victim,
            loser,
            leaver,
            key,
            read,
            deleted,
            open,
            opened,
            hold,
            subject_request,
            token,
            identity,
            alert,
            incident,
            action,
            silence,
            until_ms,
            approval,
            overrides,
            asked,
            reviews,
            sandbox,
            _worker: worker,
            _archive: archive,
        }
    }

    /// Returns a request that is right in everything, of a whole RPC path.
    pub(crate) fn request(&self, path: &str) -> Vec<u8> {
        let tenant_id = self.world.acme.id().to_owned();
        let spare = self.spare.id().to_owned();
        let session_id = self.session.clone();
        let principal_id = self.victim.clone();
        let page: Option<v1::Page> = None;
        let call = Some(v1::FunctionCall {
            name: "echo".into(),
            args_json: r#"{"text":"x"}"#.into(),
            ..Default::default()
        });
        let question = v1::AuthorizeActionRequest {
            tenant_id: tenant_id.clone(),
            principal_id: principal_id.clone(),
            action: "session.create".into(),
            ..Default::default()
        };
        let key = "runtime.mode".to_owned();
        let name = "echo".to_owned();
        let version = "1.0.0".to_owned();
        match path.rsplit('/').next().unwrap() {
            "CreateSession" => v1::CreateSessionRequest::default().encode_to_vec(),
            "PutCredential" => {
                let name = "tools".into();
                let secret = "opaque".into();
                v1::PutCredentialRequest { name, secret, expires_at_ms: 0 }.encode_to_vec()
            }
            "ListCredentials" => v1::ListCredentialsRequest {}.encode_to_vec(),
            "ListOwnTools" => v1::ListOwnToolsRequest::default().encode_to_vec(),
            "ListOwnCalls" => v1::ListOwnCallsRequest::default().encode_to_vec(),
            "ListOwnHeldCalls" => v1::ListOwnHeldCallsRequest::default().encode_to_vec(),
            "ListRequestableAccess" => v1::ListRequestableAccessRequest::default().encode_to_vec(),
            "DeleteCredential" => v1::DeleteCredentialRequest { name: "tools".into() }.encode_to_vec(),
            "OpenConnection" => {
                v1::OpenConnectionRequest { tenant_id, server: "hosted".into(), scopes: vec![] }
                    .encode_to_vec()
            }
            "AuthorizeConnection" => v1::AuthorizeConnectionRequest::default().encode_to_vec(),
            "CompleteConnection" => v1::CompleteConnectionRequest::default().encode_to_vec(),
            "ListConnections" => {
                v1::ListConnectionsRequest { tenant_id, all: true, ..Default::default() }.encode_to_vec()
            }
            "DeleteConnection" => {
                v1::DeleteConnectionRequest { tenant_id, server: "hosted".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "CreateServer" => server(&tenant_id, "added").encode_to_vec(),
            "ParseServers" => {
                let text = "https://tools.example/mcp".into();
                v1::ParseServersRequest { tenant_id, text, ..Default::default() }.encode_to_vec()
            }
            "GetServer" => v1::GetServerRequest { tenant_id, name: "kept".into() }.encode_to_vec(),
            "ListServers" => v1::ListServersRequest { tenant_id, page }.encode_to_vec(),
            "UpdateServer" => {
                let definition = Some(v1::ServerDefinition { timeout_ms: 1_000, ..Default::default() });
                v1::UpdateServerRequest { tenant_id, name: "kept".into(), definition, ..Default::default() }
                    .encode_to_vec()
            }
            "UpgradeServer" => {
                let tools_json = br#"{"tools":[{"name":"look","inputSchema":{"type":"object"}}]}"#.to_vec();
                v1::UpgradeServerRequest { tenant_id, name: "kept".into(), tools_json, ..Default::default() }
                    .encode_to_vec()
            }
            "RestartServer" => v1::RestartServerRequest { tenant_id, name: "kept".into() }.encode_to_vec(),
            "GetServerLogs" => v1::GetServerLogsRequest { tenant_id, name: "kept".into() }.encode_to_vec(),
            "GetServerDocument" => {
                v1::GetServerDocumentRequest { tenant_id, name: "kept".into() }.encode_to_vec()
            }
            "DeleteServer" => v1::DeleteServerRequest { tenant_id, name: "removed".into() }.encode_to_vec(),
            "CreateToolset" => toolset(&tenant_id, "founded").encode_to_vec(),
            "GetToolset" => v1::GetToolsetRequest { tenant_id, name: "team".into() }.encode_to_vec(),
            "ListToolsets" => v1::ListToolsetsRequest { tenant_id, page }.encode_to_vec(),
            "UpdateToolset" => {
                let definition =
                    Some(v1::ToolsetDefinition { tools: vec!["*".into()], ..Default::default() });
                v1::UpdateToolsetRequest { tenant_id, name: "team".into(), definition, ..Default::default() }
                    .encode_to_vec()
            }
            "DeleteToolset" => {
                v1::DeleteToolsetRequest { tenant_id, name: "dissolved".into(), restore_server: false }
                    .encode_to_vec()
            }
            "PreviewToolset" => {
                let definition = v1::ToolsetDefinition { tools: vec!["echo".into()], ..Default::default() };
                v1::PreviewToolsetRequest { tenant_id, definition: Some(definition) }.encode_to_vec()
            }
            "GetToolsetOffer" => {
                v1::GetToolsetOfferRequest { tenant_id, name: "team".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "GetSession" => v1::GetSessionRequest { session_id }.encode_to_vec(),
            "ListSessions" => v1::ListSessionsRequest { tenant_id, page }.encode_to_vec(),
            "ListOpenInvocations" => v1::ListOpenInvocationsRequest { tenant_id }.encode_to_vec(),
            "RenewSession" => v1::RenewSessionRequest { session_id }.encode_to_vec(),
            "DestroySession" => {
                v1::DestroySessionRequest { session_id: self.short.clone(), force: true }.encode_to_vec()
            }
            "ListTools" => v1::ListToolsRequest { session_id, page, kind: 0 }.encode_to_vec(),
            "SearchTools" => {
                v1::SearchToolsRequest { session_id, query: "echo".into(), limit: 0 }.encode_to_vec()
            }
            rpc @ ("Invoke" | "InvokeStream") => {
                let invocation_id = rpc.to_owned();
                v1::InvokeRequest { session_id, invocation_id, call, ..Default::default() }.encode_to_vec()
            }
            "CancelInvocation" => {
                v1::CancelInvocationRequest { session_id, invocation_id: "one".into() }.encode_to_vec()
            }
            "GetInvocation" => {
                v1::GetInvocationRequest { session_id, invocation_id: "one".into() }.encode_to_vec()
            }
            "ResolveInvocation" => v1::ResolveInvocationRequest {
                session_id,
                invocation_id: self.open[0].clone(),
                status: v1::InvocationStatus::InvocationFailed.into(),
                justification: "a test".into(),
            }
            .encode_to_vec(),
            "AuthorizeToolCall" => {
                v1::AuthorizeToolCallRequest { session_id, call, ..Default::default() }.encode_to_vec()
            }
            "LogToolResult" => v1::LogToolResultRequest {
                session_id,
                invocation_id: self.open[1].clone(),
                execution_time_ms: self.opened.elapsed().as_millis().try_into().unwrap(),
                result: Some(v1::FunctionResult { name, ..Default::default() }),
                ..Default::default()
            }
            .encode_to_vec(),
            "LogEvent" => {
                let mut event =
                    v1::AuditEvent { tenant_id, action: "door.open".into(), ..Default::default() };
                event.set_event_type(v1::EventType::SystemEvent);
                event.set_outcome(v1::Outcome::Success);
                v1::LogEventRequest { event: Some(event) }.encode_to_vec()
            }
            "QueryEvents" => v1::QueryEventsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "ExportAuditLogs" => {
                v1::ExportAuditLogsRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "GetAuditStatistics" => {
                v1::GetAuditStatisticsRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "FollowEvents" => v1::FollowEventsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetAuditIndex" => v1::GetAuditIndexRequest { tenant_id }.encode_to_vec(),
            "RebuildAuditIndex" => v1::RebuildAuditIndexRequest { tenant_id }.encode_to_vec(),
            "GetCheckpoint" => v1::GetCheckpointRequest { tenant_id }.encode_to_vec(),
            "GetLogTile" => v1::GetLogTileRequest { tenant_id, path: "checkpoint".into() }.encode_to_vec(),
            "GetInclusionProof" => {
                v1::GetInclusionProofRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "GetConsistencyProof" => {
                v1::GetConsistencyProofRequest { tenant_id, from_size: 1, to_size: 0 }.encode_to_vec()
            }
            "GetLogKeys" => v1::GetLogKeysRequest { tenant_id }.encode_to_vec(),
            "RotateLogKey" => v1::RotateLogKeyRequest {}.encode_to_vec(),
            "ValidateToken" => v1::ValidateTokenRequest { token: self.token.clone() }.encode_to_vec(),
            "RevokeToken" => v1::RevokeTokenRequest { token: String::new(), principal_id }.encode_to_vec(),
            "GetUserRoles" => v1::GetUserRolesRequest { tenant_id, principal_id }.encode_to_vec(),
            "GetUserPermissions" | "GetEffectivePermissions" => {
                v1::GetUserPermissionsRequest { tenant_id, principal_id }.encode_to_vec()
            }
            "RotateSigningKey" => v1::RotateSigningKeyRequest {}.encode_to_vec(),
            "ExchangeToken" => {
                v1::ExchangeTokenRequest { subject_token: self.token.clone(), ..Default::default() }
                    .encode_to_vec()
            }
            "PutIdentityProvider" => {
                let provider = Some(provider("made"));
                v1::PutIdentityProviderRequest { tenant_id, provider }.encode_to_vec()
            }
            "RemoveIdentityProvider" => {
                v1::RemoveIdentityProviderRequest { tenant_id, name: "left".into() }.encode_to_vec()
            }
            "ListIdentityProviders" => v1::ListIdentityProvidersRequest { tenant_id }.encode_to_vec(),
            "TestIdentityProvider" => {
                v1::TestIdentityProviderRequest { tenant_id, name: "away".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "AuthorizeAction" => question.encode_to_vec(),
            "CheckPermission" => v1::CheckPermissionRequest {
                tenant_id,
                principal_id,
                permission: "session.create".into(),
                resource: String::new(),
            }
            .encode_to_vec(),
            "EvaluatePolicy" => {
                v1::EvaluatePolicyRequest { tenant_id, policy_text: HARMLESS.into(), request: Some(question) }
                    .encode_to_vec()
            }
            "SimulatePolicy" => v1::SimulatePolicyRequest {
                tenant_id,
                policy_id: "tried".into(),
                text: HARMLESS.into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "CreateRole" => {
                let role = Some(v1::Role { name: "made".into(), ..Default::default() });
                v1::CreateRoleRequest { tenant_id, role }.encode_to_vec()
            }
            "UpdateRole" => {
                let role = v1::Role { name: "edited".into(), ..Default::default() };
                let expected = Some(v1::Role { inherits: vec!["agent".into()], ..role.clone() });
                v1::UpdateRoleRequest { tenant_id, role: Some(role), expected, even_if_locked_out: false }
                    .encode_to_vec()
            }
            "DeleteRole" => v1::DeleteRoleRequest { tenant_id, name: "spare-role".into() }.encode_to_vec(),
            "ListRoles" => v1::ListRolesRequest { tenant_id, page }.encode_to_vec(),
            "AssignRole" => v1::AssignRoleRequest {
                tenant_id,
                principal_id,
                role: "auditor".into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "AssignGroupRole" => v1::AssignGroupRoleRequest {
                tenant_id,
                group: "okta:eng".into(),
                role: "auditor".into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "RevokeGroupRole" => v1::RevokeGroupRoleRequest {
                tenant_id,
                group: "okta:left".into(),
                role: "auditor".into(),
                even_if_locked_out: false,
            }
            .encode_to_vec(),
            "ListGroupRoles" => v1::ListGroupRolesRequest { tenant_id }.encode_to_vec(),
            "RevokeRole" => v1::RevokeRoleRequest {
                tenant_id,
                principal_id: self.loser.clone(),
                role: "auditor".into(),
                even_if_locked_out: false,
            }
            .encode_to_vec(),
            "CreatePolicy" => v1::CreatePolicyRequest {
                tenant_id,
                name: "made".into(),
                text: HARMLESS.into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "DeletePolicy" => v1::DeletePolicyRequest {
                tenant_id,
                policy_id: self.deleted.clone(),
                even_if_locked_out: false,
            }
            .encode_to_vec(),
            "UpdatePolicy" => v1::UpdatePolicyRequest {
                tenant_id,
                name: "read".into(),
                text: format!("{HARMLESS}\n"),
                ..Default::default()
            }
            .encode_to_vec(),
            "ActivatePolicy" => {
                v1::ActivatePolicyRequest { tenant_id, policy_id: self.read.clone(), ..Default::default() }
                    .encode_to_vec()
            }
            "RollbackPolicy" => v1::RollbackPolicyRequest {
                tenant_id,
                policy_id: "rolled".into(),
                expected_version: None,
                even_if_locked_out: false,
            }
            .encode_to_vec(),
            "DisablePolicy" => {
                v1::DisablePolicyRequest { tenant_id, policy_id: "disabled".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "ListPolicyVersions" => {
                v1::ListPolicyVersionsRequest { tenant_id, policy_id: self.read.clone() }.encode_to_vec()
            }
            "GetPolicy" => v1::GetPolicyRequest { tenant_id, policy_id: self.read.clone() }.encode_to_vec(),
            "ListPolicies" => v1::ListPoliciesRequest { tenant_id, page }.encode_to_vec(),
            "ValidatePolicy" => {
                v1::ValidatePolicyRequest { tenant_id, text: HARMLESS.into(), ..Default::default() }
                    .encode_to_vec()
            }
            "EvaluateAccess" => {
                let questions = vec![v1::AccessQuestion::default()];
                v1::EvaluateAccessRequest { tenant_id, questions, ..Default::default() }.encode_to_vec()
            }
            "SearchAccess" => {
                let tools = v1::AccessEntity { r#type: "tool".into(), ..Default::default() };
                let question = Some(v1::AccessQuestion { resource: Some(tools), ..Default::default() });
                let sought = v1::AccessSought::Resource.into();
                v1::SearchAccessRequest { tenant_id, question, sought, ..Default::default() }.encode_to_vec()
            }
            "GetSessionHistory" => v1::GetSessionHistoryRequest { session_id, tenant_id }.encode_to_vec(),
            "PutSeparation" => {
                v1::PutSeparationRequest { tenant_id, separation: Some(separation("made")) }.encode_to_vec()
            }
            "DeleteSeparation" => {
                v1::DeleteSeparationRequest { tenant_id, name: "removed".into() }.encode_to_vec()
            }
            "PutConsents" => {
                let consent =
                    v1::Consent { subject: "C-1".into(), purpose: "support".into(), ..Default::default() };
                v1::PutConsentsRequest { tenant_id, consents: vec![consent], reinstate: false }
                    .encode_to_vec()
            }
            "WithdrawConsent" => {
                v1::WithdrawConsentRequest { tenant_id, subject: "C-1".into(), purpose: "support".into() }
                    .encode_to_vec()
            }
            "GetConsents" => v1::GetConsentsRequest { tenant_id, subject: "C-1".into() }.encode_to_vec(),
            "ListDataFlows" => v1::ListDataFlowsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "ListDataTypes" => v1::ListDataTypesRequest { tenant_id }.encode_to_vec(),
            "PreviewMasking" => v1::PreviewMaskingRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "OpenSubjectRequest" => subject_request(&tenant_id).encode_to_vec(),
            "CloseSubjectRequest" => v1::CloseSubjectRequestRequest {
                tenant_id,
                request_id: self.subject_request.clone(),
                reason: "a test".into(),
            }
            .encode_to_vec(),
            "ListSubjectRequests" => v1::ListSubjectRequestsRequest { tenant_id, page: None }.encode_to_vec(),
            "ExportDataSubject" => {
                v1::ExportDataSubjectRequest { tenant_id, subject: "C-1".into(), cursor: String::new() }
                    .encode_to_vec()
            }
            "EraseDataSubject" => {
                v1::EraseDataSubjectRequest { tenant_id, subject: "C-1".into(), reason: "a test".into() }
                    .encode_to_vec()
            }
            "RecordUsage" => {
                let event = v1::AccountingEvent {
                    resource_type: "gpu".into(),
                    unit: "hour".into(),
                    total_cost: Some(1),
                    ..Default::default()
                };
                v1::RecordUsageRequest { tenant_id, event: Some(event), idempotency_key: "one".into() }
                    .encode_to_vec()
            }
            "CreateBudget" => budget(&tenant_id, "new").encode_to_vec(),
            "CreateRateCard" => rate_card(&tenant_id, 1).encode_to_vec(),
            "GetUsageReport" => v1::GetUsageReportRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetTenantCosts" => v1::GetTenantCostsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetPlatformCosts" => v1::GetPlatformCostsRequest::default().encode_to_vec(),
            "ListBudgets" => v1::ListBudgetsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetCostForecast" => {
                v1::GetCostForecastRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "ListInvoices" => v1::ListInvoicesRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "ListRateCards" => v1::ListRateCardsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "SetCostSettings" => {
                v1::SetCostSettingsRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "GetCostRecommendations" => v1::GetCostRecommendationsRequest { tenant_id }.encode_to_vec(),
            "GetCostSettings" => v1::GetCostSettingsRequest { tenant_id }.encode_to_vec(),
            "ListCostAssignments" => {
                v1::ListCostAssignmentsRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "RebuildCostLedger" => v1::RebuildCostLedgerRequest { tenant_id }.encode_to_vec(),
            "SetBudgetAlerts" => {
                v1::SetBudgetAlertsRequest { tenant_id, name: "kept".into(), alert_thresholds: vec![80] }
                    .encode_to_vec()
            }
            "DeleteBudget" => v1::DeleteBudgetRequest { tenant_id, name: "removed".into() }.encode_to_vec(),
            "DeleteRateCard" => v1::DeleteRateCardRequest { tenant_id, version: 1 }.encode_to_vec(),
            "CreateCostCorrection" => {
                let correction = v1::CostCorrection {
                    category: "credit".into(),
                    cost_micros: -1,
                    reason: "a test".into(),
                    ..Default::default()
                };
                v1::CreateCostCorrectionRequest {
                    tenant_id,
                    correction: Some(correction),
                    ..Default::default()
                }
                .encode_to_vec()
            }
            "GenerateInvoice" => {
                v1::GenerateInvoiceRequest { tenant_id, period: "2025-01".into() }.encode_to_vec()
            }
            "AssignCostCenter" => v1::AssignCostCenterRequest {
                tenant_id,
                assignment: Some(v1::CostAssignment {
                    principal_id: "owner".into(),
                    cost_center: "sales".into(),
                    project: String::new(),
                }),
            }
            .encode_to_vec(),
            "ListSeparations" => v1::ListSeparationsRequest { tenant_id }.encode_to_vec(),
            "CreateContract" => v1::CreateContractRequest {
                tenant_id,
                draft: Some(Contract::new("made").0),
                replace_draft: false,
            }
            .encode_to_vec(),
            "ActivateContract" => v1::ActivateContractRequest {
                tenant_id,
                name: "draftee".into(),
                version,
                ..Default::default()
            }
            .encode_to_vec(),
            "ActivateContracts" => {
                let one = v1::ContractToActivate { name: "batched".into(), version, ..Default::default() };
                v1::ActivateContractsRequest { tenant_id, contracts: vec![one] }.encode_to_vec()
            }
            "GetToolUsage" => v1::GetToolUsageRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "CheckContract" => {
                let sandbox_token = self.sandbox.clone();
                v1::CheckContractRequest { tenant_id, name, version, sandbox_token, ..Default::default() }
                    .encode_to_vec()
            }
            "DeprecateContract" => v1::DeprecateContractRequest {
                tenant_id,
                name: "aged".into(),
                version,
                reason: "a test".into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "RetireContract" => v1::RetireContractRequest {
                tenant_id,
                name: "retiree".into(),
                version,
                reason: "a test".into(),
            }
            .encode_to_vec(),
            "GetContract" => {
                v1::GetContractRequest { tenant_id, name, version, allow_draft: false }.encode_to_vec()
            }
            "ListContracts" => {
                v1::ListContractsRequest { tenant_id, page, ..Default::default() }.encode_to_vec()
            }
            "ImportAdm" => {
                let declaration = json!({ "name": "adm_tool", "description": "x", "parameters": { "type": "OBJECT", "properties": {} } });
                let manifest =
                    json!({ "version": "1.0.0", "tools": [{ "function_declarations": [declaration] }] });
                v1::ImportAdmRequest {
                    tenant_id,
                    manifest_json: manifest.to_string().into(),
                    version,
                    offered_to: Vec::new(),
                }
                .encode_to_vec()
            }
            "ImportMcp" => {
                let tools = json!({ "tools": [{ "name": "mcp_tool", "inputSchema": { "type": "object" } }] });
                v1::ImportMcpRequest {
                    tenant_id,
                    tools_json: tools.to_string().into(),
                    version,
                    ..Default::default()
                }
                .encode_to_vec()
            }
            "GetConfigValue" => v1::GetConfigValueRequest { tenant_id, key }.encode_to_vec(),
            "SetConfigValue" => {
                v1::SetConfigValueRequest { tenant_id, key, value: "STRICT".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "ListConfigKeys" => v1::ListConfigKeysRequest { tenant_id }.encode_to_vec(),
            "SubscribeToChanges" => {
                v1::SubscribeToChangesRequest { tenant_id, keys: vec![key] }.encode_to_vec()
            }
            "GetConfigHistory" => v1::GetConfigHistoryRequest { tenant_id, key, page }.encode_to_vec(),
            "RollbackConfig" => v1::RollbackConfigRequest { tenant_id, key, version: 1 }.encode_to_vec(),
            "CreateServiceAccount" => {
                v1::CreateServiceAccountRequest { tenant_id, name: "made".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "ListServiceAccounts" => v1::ListServiceAccountsRequest { tenant_id, page }.encode_to_vec(),
            "RevokeServiceAccount" => {
                v1::RevokeServiceAccountRequest { tenant_id, principal_id: self.leaver.clone() }
                    .encode_to_vec()
            }
            "RotateApiKey" => {
                v1::RotateApiKeyRequest { tenant_id, principal_id, overlap_seconds: 0 }.encode_to_vec()
            }
            "RevokeApiKey" => v1::RevokeApiKeyRequest {
                tenant_id,
                principal_id: "keyless".into(),
                key_id: self.key.clone(),
            }
            .encode_to_vec(),
            "UpdateServiceAccount" => {
                v1::UpdateServiceAccountRequest { tenant_id, principal_id, ..Default::default() }
                    .encode_to_vec()
            }
            "ResetOneTimeCodes" => v1::ResetOneTimeCodesRequest { tenant_id, principal_id }.encode_to_vec(),
            "EnrollOneTimeCodes" => v1::EnrollOneTimeCodesRequest { code: String::new() }.encode_to_vec(),
            "BindCertificate" => v1::BindCertificateRequest {
                tenant_id,
                principal_id,
                certificate_identity: self.identity.clone(),
            }
            .encode_to_vec(),
            "UnbindCertificate" => {
                v1::UnbindCertificateRequest { tenant_id, principal_id, certificate_identity: BOUND.into() }
                    .encode_to_vec()
            }
            "ListPrincipals" => v1::ListPrincipalsRequest { tenant_id, r#type: 0, page }.encode_to_vec(),
            "GetPrincipalDetails" => {
                v1::GetPrincipalDetailsRequest { tenant_id, principal_id }.encode_to_vec()
            }
            "UpdatePrincipalRoles" => {
                v1::UpdatePrincipalRolesRequest { tenant_id, principal_id, roles: vec!["agent".into()] }
                    .encode_to_vec()
            }
            "GetPrincipalAuditTrail" => {
                v1::GetPrincipalAuditTrailRequest { tenant_id, principal_id, page }.encode_to_vec()
            }
            "RegisterRuntime" => v1::RegisterRuntimeRequest {
                runtime_id: "made".into(),
                certificate_identity: "spiffe://test/runtime/made".into(),
                tenant_ids: vec![tenant_id],
                contracts: vec!["*".into()],
                ..Default::default()
            }
            .encode_to_vec(),
            "ListRuntimeRegistrations" => v1::ListRuntimeRegistrationsRequest { page }.encode_to_vec(),
            "RevokeRuntime" => v1::RevokeRuntimeRequest { runtime_id: "leaving".into() }.encode_to_vec(),
            "ListRuntimes" => v1::ListRuntimesRequest { tenant_id }.encode_to_vec(),
            "DrainRuntime" => {
                v1::DrainRuntimeRequest { runtime_id: "leaving".into(), reason: "a test".into() }
                    .encode_to_vec()
            }
            "CreateTenant" => {
                let quotas = Some(platform::generous());
                v1::CreateTenantRequest { name: "made".into(), quotas, ..Default::default() }.encode_to_vec()
            }
            "GetTenant" => v1::GetTenantRequest { tenant_id }.encode_to_vec(),
            "ListTenants" => v1::ListTenantsRequest { page }.encode_to_vec(),
            "UpdateTenantQuotas" => {
                let quotas = Some(platform::generous());
                v1::UpdateTenantQuotasRequest { tenant_id, quotas }.encode_to_vec()
            }
            "SuspendTenant" => {
                v1::SuspendTenantRequest { tenant_id: spare, reason: "a test".into() }.encode_to_vec()
            }
            "ResumeTenant" => v1::ResumeTenantRequest { tenant_id: spare }.encode_to_vec(),
            "DeleteTenant" => {
                v1::DeleteTenantRequest { tenant_id: spare, confirm_name: "spare".into() }.encode_to_vec()
            }
            "GetClusterStatus" => v1::GetClusterStatusRequest {}.encode_to_vec(),
            "ListDeadNodes" => v1::ListDeadNodesRequest {}.encode_to_vec(),
            "RebalanceCluster" => v1::RebalanceClusterRequest {}.encode_to_vec(),
            "DrainNode" => v1::DrainNodeRequest { node: "node-1".into() }.encode_to_vec(),
            "RemoveNode" => v1::RemoveNodeRequest { node: "node-1".into() }.encode_to_vec(),
            "CreateJoinToken" => {
                v1::CreateJoinTokenRequest { node: "node-2".into(), ..Default::default() }.encode_to_vec()
            }
            "ListJoinTokens" => v1::ListJoinTokensRequest {}.encode_to_vec(),
            "RevokeJoinToken" => {
                v1::RevokeJoinTokenRequest { token_id: format!("tok_{}", "0".repeat(26)) }.encode_to_vec()
            }
            "GetKeyStatus" => v1::GetKeyStatusRequest::default().encode_to_vec(),
            "RotateMasterKey" => v1::RotateMasterKeyRequest {}.encode_to_vec(),
            "RewrapKeys" => v1::RewrapKeysRequest {}.encode_to_vec(),
            "RotateDataKey" => v1::RotateDataKeyRequest { tenant_id }.encode_to_vec(),
            "GetBackupStatus" => v1::GetBackupStatusRequest {}.encode_to_vec(),
            "StartBackup" => v1::StartBackupRequest {}.encode_to_vec(),
            "ListBackups" => v1::ListBackupsRequest {}.encode_to_vec(),
            "VerifyBackup" => v1::VerifyBackupRequest::default().encode_to_vec(),
            "ApplyDirectory" => v1::ApplyDirectoryRequest {
                tenant_id,
                name: "corp".into(),
                settings: DIRECTORY.into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "ListDirectories" => v1::ListDirectoriesRequest { tenant_id }.encode_to_vec(),
            "TestDirectory" => {
                v1::TestDirectoryRequest { tenant_id, name: "corp".into(), username: String::new() }
                    .encode_to_vec()
            }
            "SyncDirectory" => {
                v1::SyncDirectoryRequest { tenant_id, name: "corp".into(), accept: true }.encode_to_vec()
            }
            "RemoveDirectory" => {
                v1::RemoveDirectoryRequest { tenant_id, name: "corp".into() }.encode_to_vec()
            }
            "ReadScim" => {
                let method = "GET".into();
                let path = "Users".into();
                v1::ScimRequest { tenant_id, method, path, ..Default::default() }.encode_to_vec()
            }
            "WriteScim" => {
                let method = "POST".into();
                let path = "Users".into();
                let body = br#"{"userName":"told"}"#.to_vec();
                v1::ScimRequest { tenant_id, method, path, body, ..Default::default() }.encode_to_vec()
            }
            "ApplyAlertRules" => {
                v1::ApplyAlertRulesRequest { tenant_id, text: RULES.into(), ..Default::default() }
                    .encode_to_vec()
            }
            "RollbackAlertRules" => {
                v1::RollbackAlertRulesRequest { tenant_id, version: 1, ..Default::default() }.encode_to_vec()
            }
            "ListAlertRules" => v1::ListAlertRulesRequest { tenant_id }.encode_to_vec(),
            "GetAlertRule" => {
                v1::GetAlertRuleRequest { tenant_id, name: "repeated-denials".into() }.encode_to_vec()
            }
            "GetAlertRules" => v1::GetAlertRulesRequest { tenant_id, version: 1 }.encode_to_vec(),
            "ListAlertRuleVersions" => {
                v1::ListAlertRuleVersionsRequest { tenant_id, page: None }.encode_to_vec()
            }
            "TestAlertRules" => {
                v1::TestAlertRulesRequest { tenant_id, from_ms: 1, ..Default::default() }.encode_to_vec()
            }
            "ImportSigmaRules" => {
                v1::ImportSigmaRulesRequest { tenant_id, yaml: SIGMA.into() }.encode_to_vec()
            }
            "GetComplianceStatus" | "RunComplianceChecks" => {
                v1::GetComplianceStatusRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "GetComplianceReport" => {
                v1::GetComplianceReportRequest { tenant_id, framework: "soc2".into(), ..Default::default() }
                    .encode_to_vec()
            }
            "AddComplianceException" => {
                exception(&tenant_id, "playbooks", &self.account, self.until_ms).encode_to_vec()
            }
            "EndComplianceException" => {
                v1::EndComplianceExceptionRequest { tenant_id, check: "admin-mfa".into() }.encode_to_vec()
            }
            "SetComplianceLimit" => {
                v1::SetComplianceLimitRequest { tenant_id, check: "admin-count".into(), limit: "3".into() }
                    .encode_to_vec()
            }
            "ApplyComplianceProfile" => {
                v1::ApplyComplianceProfileRequest { tenant_id, name: "soc2".into(), dry_run: true }
                    .encode_to_vec()
            }
            "RemoveComplianceProfile" => {
                v1::RemoveComplianceProfileRequest { tenant_id, name: "soc2".into() }.encode_to_vec()
            }
            "ListComplianceFrameworks" => {
                v1::ListComplianceFrameworksRequest { tenant_id, own_files: true }.encode_to_vec()
            }
            "PutComplianceFramework" => framework(&tenant_id, "added").encode_to_vec(),
            "DeleteComplianceFramework" => {
                v1::DeleteComplianceFrameworkRequest { tenant_id, framework: "spare".into() }.encode_to_vec()
            }
            "GetThreatStatus" => v1::GetThreatStatusRequest { tenant_id }.encode_to_vec(),
            "ListIncidents" => v1::ListIncidentsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetIncident" => {
                v1::GetIncidentRequest { tenant_id, incident_id: self.incident.clone() }.encode_to_vec()
            }
            "UpdateIncident" => {
                let incident_id = self.incident.clone();
                let note = "a test".into();
                v1::UpdateIncidentRequest { tenant_id, incident_id, note, ..Default::default() }
                    .encode_to_vec()
            }
            "Contain" => block(&tenant_id, "192.0.2.2").encode_to_vec(),
            "UndoAction" => {
                v1::UndoActionRequest { tenant_id, action_id: self.action.clone() }.encode_to_vec()
            }
            "ListAlerts" => v1::ListAlertsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetAlert" => v1::GetAlertRequest { tenant_id, alert_id: self.alert.clone() }.encode_to_vec(),
            "AcknowledgeAlert" => {
                v1::AcknowledgeAlertRequest { tenant_id, alert_id: self.alert.clone(), ..Default::default() }
                    .encode_to_vec()
            }
            "SilenceAlerts" => v1::SilenceAlertsRequest {
                tenant_id,
                matchers: vec!["alertname=none".into()],
                until_ms: self.until_ms,
                reason: "a test".into(),
            }
            .encode_to_vec(),
            "ListSilences" => v1::ListSilencesRequest { tenant_id, all: true }.encode_to_vec(),
            "ExpireSilence" => {
                v1::ExpireSilenceRequest { tenant_id, silence_id: self.silence.clone() }.encode_to_vec()
            }
            "ListDeliveries" => v1::ListDeliveriesRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "ListAlertReceivers" => v1::ListAlertReceiversRequest { tenant_id }.encode_to_vec(),
            "TestAlertReceiver" => v1::TestAlertReceiverRequest { name: "hook".into() }.encode_to_vec(),
            "RequestApproval" => v1::RequestApprovalRequest {
                tenant_id,
                artifact_type: "contract".into(),
                artifact_id: "awaited@1.0.0".into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "AdjudicateApproval" => v1::AdjudicateApprovalRequest {
                tenant_id,
                approval_id: self.approval.clone(),
                decision: v1::ApprovalDecision::Approve.into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "ListPendingApprovals" => v1::ListPendingApprovalsRequest { tenant_id, page }.encode_to_vec(),
            "GetApproval" => {
                v1::GetApprovalRequest { tenant_id, approval_id: self.approval.clone() }.encode_to_vec()
            }
            "GetApprovalHistory" => {
                v1::GetApprovalHistoryRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "DelegateApprovals" => {
                v1::DelegateApprovalsRequest { tenant_id, delegate_id: principal_id, until_ms: self.until_ms }
                    .encode_to_vec()
            }
            "CreateApprovalWorkflow" => {
                v1::CreateApprovalWorkflowRequest { tenant_id, workflow: Some(workflow("made")) }
                    .encode_to_vec()
            }
            "UpdateApprovalWorkflow" => {
                let workflow = Some(v1::ApprovalWorkflow { version: 1, ..workflow("changed") });
                v1::UpdateApprovalWorkflowRequest { tenant_id, workflow }.encode_to_vec()
            }
            "DeleteApprovalWorkflow" => {
                v1::DeleteApprovalWorkflowRequest { tenant_id, name: "removed".into() }.encode_to_vec()
            }
            "SetOwners" => v1::SetOwnersRequest {
                tenant_id,
                kind: "tool".into(),
                name,
                owners: vec!["role:tenant-admin".into()],
            }
            .encode_to_vec(),
            "ListOwners" => v1::ListOwnersRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "RequestAccess" => wanted(&tenant_id, "spare-role").encode_to_vec(),
            "ListAccessRequests" => {
                v1::ListAccessRequestsRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "GetAccessRequest" => {
                v1::GetAccessRequestRequest { tenant_id, request_id: self.asked.clone() }.encode_to_vec()
            }
            "ListHolders" => {
                v1::ListHoldersRequest { tenant_id, kind: "tool".into(), name, page }.encode_to_vec()
            }
            "BeginReview" => review(&tenant_id, self.until_ms).encode_to_vec(),
            "ListReviews" => v1::ListReviewsRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "GetReview" => {
                let review_id = self.reviews[0].clone();
                v1::GetReviewRequest { tenant_id, review_id, ..Default::default() }.encode_to_vec()
            }
            "DecideReview" => v1::DecideReviewRequest {
                tenant_id,
                review_id: self.reviews[0].clone(),
                item_id: "0".into(),
                decision: "CONFIRM".into(),
                reason: "a test".into(),
            }
            .encode_to_vec(),
            "CancelReview" => {
                let review_id = self.reviews[1].clone();
                v1::CancelReviewRequest { tenant_id, review_id, reason: "a test".into() }.encode_to_vec()
            }
            "GetReviewReport" => {
                let review_id = self.reviews[0].clone();
                v1::GetReviewReportRequest { tenant_id, review_id, format: "csv".into() }.encode_to_vec()
            }
            "SetContact" => {
                v1::SetContactRequest { tenant_id, principal_id, email: "victim@example.com".into() }
                    .encode_to_vec()
            }
            "GetContact" => v1::GetContactRequest { tenant_id, principal_id }.encode_to_vec(),
            "ListUnusedAccounts" => {
                v1::ListUnusedAccountsRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "ExemptAccount" => v1::ExemptAccountRequest {
                tenant_id,
                principal_id,
                reason: "a test".into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "EnableAccount" => v1::EnableAccountRequest { tenant_id, principal_id }.encode_to_vec(),
            "SetSuccessor" => {
                v1::SetSuccessorRequest { tenant_id, principal_id, successor: "owner".into() }.encode_to_vec()
            }
            "HandOverAccounts" => {
                v1::HandOverAccountsRequest { tenant_id, principal_id, to: String::new() }.encode_to_vec()
            }
            "LintPolicies" => v1::LintPoliciesRequest { tenant_id, ..Default::default() }.encode_to_vec(),
            "BeginOverride" => emergency(&tenant_id).encode_to_vec(),
            "EndOverride" => {
                v1::EndOverrideRequest { tenant_id, override_id: self.overrides[1].clone() }.encode_to_vec()
            }
            "ReviewOverride" => {
                let override_id = self.overrides[0].clone();
                v1::ReviewOverrideRequest { tenant_id, override_id, findings: "a test".into() }
                    .encode_to_vec()
            }
            "ListOverrides" => v1::ListOverridesRequest { tenant_id, page }.encode_to_vec(),
            "ListApprovalWorkflows" => v1::ListApprovalWorkflowsRequest { tenant_id }.encode_to_vec(),
            "ListAuditSinks" => v1::ListAuditSinksRequest {}.encode_to_vec(),
            "GetAuditSink" => v1::GetAuditSinkRequest { name: "soc".into() }.encode_to_vec(),
            "TestAuditSink" => v1::TestAuditSinkRequest { name: "soc".into() }.encode_to_vec(),
            "ListAuditDeadLetters" => {
                v1::ListAuditDeadLettersRequest { name: "soc".into(), tenant_id, page: None }.encode_to_vec()
            }
            "RetryAuditDeadLetters" => {
                v1::RetryAuditDeadLettersRequest { name: "soc".into(), tenant_id }.encode_to_vec()
            }
            "GetRetentionPolicy" => v1::GetRetentionPolicyRequest { tenant_id, version: 0 }.encode_to_vec(),
            "SetRetentionPolicy" => {
                v1::SetRetentionPolicyRequest { tenant_id, standard_days: Some(365), ..Default::default() }
                    .encode_to_vec()
            }
            "PlaceLegalHold" => v1::PlaceLegalHoldRequest {
                tenant_id,
                principal_id: self.leaver.clone(),
                reason: "a test".into(),
                ..Default::default()
            }
            .encode_to_vec(),
            "ReleaseLegalHold" => {
                v1::ReleaseLegalHoldRequest { tenant_id, hold_id: self.hold.clone(), reason: "a test".into() }
                    .encode_to_vec()
            }
            "ListLegalHolds" => v1::ListLegalHoldsRequest { tenant_id }.encode_to_vec(),
            "EraseSubject" => {
                let principal_id = self.account.principal.principal_id.clone();
                v1::EraseSubjectRequest { tenant_id, principal_id, reason: "a test".into() }.encode_to_vec()
            }
            "ListDestructions" => v1::ListDestructionsRequest { tenant_id, page }.encode_to_vec(),
            "ListAuditPartitions" => v1::ListAuditPartitionsRequest { tenant_id }.encode_to_vec(),
            "GetAuditArchive" => v1::GetAuditArchiveRequest { tenant_id }.encode_to_vec(),
            "RunAuditArchive" => v1::RunAuditArchiveRequest { tenant_id }.encode_to_vec(),
            "GetAccessReport" => {
                v1::GetAccessReportRequest { tenant_id, ..Default::default() }.encode_to_vec()
            }
            "GetPlatformLog" => v1::GetPlatformLogRequest { tenant_id }.encode_to_vec(),
            "GetHeadProof" => v1::GetHeadProofRequest { tenant_id, size: 0 }.encode_to_vec(),
            "GetPlatformConsistencyProof" => {
                v1::GetPlatformConsistencyProofRequest { tenant_id, from_size: 1, ..Default::default() }
                    .encode_to_vec()
            }
            "ListWitnesses" => v1::ListWitnessesRequest {}.encode_to_vec(),
            "ResetWitness" => v1::ResetWitnessRequest { name: "away".into() }.encode_to_vec(),
            "GetPkiStatus" => v1::GetPkiStatusRequest {}.encode_to_vec(),
            "RenewNodeCertificates" => v1::RenewNodeCertificatesRequest::default().encode_to_vec(),
            "CreateRuntimeToken" => {
                v1::CreateRuntimeTokenRequest { runtime_id: "worker".into(), ttl_seconds: 60 }.encode_to_vec()
            }
            "ListRuntimeTokens" => v1::ListRuntimeTokensRequest {}.encode_to_vec(),
            "RevokeRuntimeToken" => {
                v1::RevokeRuntimeTokenRequest { token_id: self.read.clone() }.encode_to_vec()
            }
            "GetTenantUsage" => v1::GetTenantUsageRequest { tenant_id }.encode_to_vec(),
            other => panic!("nobody knows a right request of {other}: add one"),
        }
    }

    /// Returns who may do it, and the id of that principal.
    pub(crate) async fn performer(&self, path: &str) -> (&Client, String) {
        let platform = [
            "RotateSigningKey",
            "RotateLogKey",
            "CreateTenant",
            "ListTenants",
            "GetPlatformCosts",
            "UpdateTenantQuotas",
            "SuspendTenant",
            "ResumeTenant",
            "DeleteTenant",
            "RegisterRuntime",
            "ListRuntimeRegistrations",
            "RevokeRuntime",
            "DrainRuntime",
            "BindCertificate",
            "GetClusterStatus",
            "ListDeadNodes",
            "RebalanceCluster",
            "ListJoinTokens",
            "GetKeyStatus",
            "RotateMasterKey",
            "RewrapKeys",
            "RotateDataKey",
            "GetBackupStatus",
            "StartBackup",
            "ListBackups",
            "VerifyBackup",
            "TestAlertReceiver",
            "ApplyDirectory",
            "RemoveDirectory",
            "ListWitnesses",
            "ResetWitness",
            "GetPkiStatus",
            "CreateRuntimeToken",
            "ListRuntimeTokens",
            "PutIdentityProvider",
            "RemoveIdentityProvider",
            "TestIdentityProvider",
            "ListAuditSinks",
            "GetAuditSink",
            "TestAuditSink",
            "ListAuditDeadLetters",
            "RetryAuditDeadLetters",
        ];
        if !platform.iter().any(|rpc| path.ends_with(&format!("/{rpc}"))) {
            return (&self.owner, self.account.principal.principal_id.clone());
        }
        let login =
            v1::AuthenticateServiceAccountRequest { api_key: self.world.host.administrator_key().to_owned() };
        let answer = self.world.administrator.authentication().authenticate_service_account(login).await;
        (&self.world.administrator, ok(answer).principal_id)
    }

    /// Counts what the logs say that `principal` did under `action`.
    pub(crate) async fn done(&self, principal: &str, action: &str) -> usize {
        let mut done = 0;
        for tenant in [self.world.acme.id(), ""] {
            let request = v1::QueryEventsRequest {
                tenant_id: tenant.into(),
                principal_id: principal.into(),
                action: action.into(),
                outcome: v1::Outcome::Success.into(),
                page: Some(v1::Page { limit: 1000, ..Default::default() }),
                newest_first: true,
                ..Default::default()
            };
            done += ok(self.world.administrator.audit().query_events(request).await).events.len();
        }
        done
    }
}
