//! Runs security tests of tools. The Host calls the tool in a sandbox tenant, with all the checks of a normal call.

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicU32, Ordering},
    time::Duration,
};

use aesp_call::{Caller, Calls, Source};
use aesp_catalog::Contract;
use aesp_governance::ToolReport;
use aesp_proto::{
    Error, ErrorCode, SessionId, TenantId, actions,
    v1::{CheckContractRequest, ContractFinding, ContractReport, FunctionCall, InvokeRequest, ResultStatus},
};
use aesp_screening::{Answer, Report, Severity, Tool, scanners};
use aesp_sdk::ToolFailure;
use aesp_session::NewSession;
use serde_json::Value;

use super::{Entry, catalog::Catalog};

/// How long the tests of one tool may take.
const SESSION: Duration = Duration::from_secs(600);
/// The most examples in a request.
const MAX_EXAMPLES: usize = 100;

/// The tool as it is called for its tests.
struct Sandbox {
    calls: Calls,
    tenant_name: String,
    caller: Caller,
    session: SessionId,
    call: FunctionCall,
    made: AtomicU32,
}

#[async_trait::async_trait]
impl Tool for Sandbox {
    fn sandbox(&self) -> &str {
        &self.tenant_name
    }

    async fn call(&self, arguments: &Value) -> Answer {
        let number = self.made.fetch_add(1, Ordering::Relaxed);
        let request = InvokeRequest {
            session_id: self.session.to_string(),
            invocation_id: format!("check-{number}"),
            call: Some(FunctionCall { args_json: arguments.to_string().into(), ..self.call.clone() }),
            ..InvokeRequest::default()
        };
        match self.calls.invoke(self.caller.clone(), request).await {
            Ok(response) => {
                let result = response.result.unwrap_or_default();
                match result.error {
                    None if result.status() != ResultStatus::Error => {
                        Answer::Result(String::from_utf8_lossy(&result.content_json).into_owned())
                    }
                    Some(error) if error.r#type == ToolFailure::RESULT_TOO_LARGE => Answer::TooLarge,
                    error => Answer::Failed(error.unwrap_or_default().message),
                }
            }
            // The arguments were looked at before.
            Err(error) if error.code() == ErrorCode::SchemaViolation => Answer::OffSchema,
            Err(error) if error.code() == ErrorCode::DeadlineExceeded => Answer::Late,
            Err(error) => Answer::Unreachable(error.message().to_owned()),
        }
    }
}

impl Catalog {
    /// Runs the security tests of a draft, and keeps the report for those who decide on it.
    pub(super) async fn check_contract(
        &self,
        entry: Entry<CheckContractRequest>,
    ) -> Result<ContractReport, Error> {
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let by = entry.caller.principal_id();
        let asked = entry.message;
        let resource = format!("contract:{}@{}", asked.name, asked.version);
        let name = asked.name.clone();
        let version = asked.version.clone();
        let found = self.base.store.run(move |tx| {
            let name = name.clone();
            let version = version.clone();
            Box::pin(async move {
                let found = aesp_catalog::get_contract(tx, tenant, &name, Some(&version)).await?;
                Ok::<_, Error>(found.1.contract())
            })
        });
        let contract = self.base.checked(&granted, &resource, found.await).await?;
        let source = entry.caller.source().clone();
        let tested = self.test_in_sandbox(tenant, &contract, &asked, source);
        let report = self.base.checked(&granted, &resource, Box::pin(tested).await).await?;
        let kept = ToolReport {
            digest: *contract.digest().as_bytes(),
            passed: report.passed,
            json: serde_json::to_string(&report).map_err(Error::internal)?,
            by,
            at: self.base.clock.now(),
        };
        let fields = [("passed", if report.passed { "true" } else { "false" })];
        let about = contract.clone();
        let row = kept.clone();
        let stored = self.base.commit_with(&granted, resource, &fields, move |tx| {
            let contract = about.clone();
            let row = row.clone();
            Box::pin(async move { Ok(aesp_governance::keep_report(tx, tenant, &contract, &row).await?) })
        });
        stored.await?;
        self.base.access.still(&granted).await?;
        Ok(wire(report, &kept, tenant, &asked))
    }

    /// Runs the tests of `tenant`'s contract in the sandbox tenant that the request's token belongs to.
    async fn test_in_sandbox(
        &self,
        tenant: TenantId,
        contract: &Contract,
        asked: &CheckContractRequest,
        source: Source,
    ) -> Result<Report, Error> {
        if asked.examples_json.len() > MAX_EXAMPLES {
            return Err(Error::invalid("examples_json allows at most 100"));
        }
        let examples: Vec<Value> = asked
            .examples_json
            .iter()
            .map(|json| serde_json::from_slice(json).map_err(|_| Error::invalid("an example is not JSON")))
            .collect::<Result<_, _>>()?;
        let caller = self.base.authenticator.by_token(&asked.sandbox_token, source).await?;
        let sandbox_tenant = caller.tenant();
        let view = self.base.views.get(sandbox_tenant).await?;
        let tested = view.catalog.find(&asked.name, Some(&asked.version)).cloned();
        let tested =
            tested.filter(|tested| sandbox_tenant != tenant && tested.contract().is_same_tool(contract));
        let tested = tested.ok_or_else(|| {
            Error::new(ErrorCode::NotFound, "this exact contract is not active in the sandbox tenant")
                .remedy("activate the same contract in another tenant, whose Runtime can do no harm")
        })?;
        if view.tenant.config().privacy().mode == aesp_privacy::Mode::Enforce {
            let message = "the sandbox tenant masks results, which would hide what the tests look for";
            return Err(Error::new(ErrorCode::StateConflict, message)
                .remedy("turn that off there: aesp privacy disable"));
        }
        let session =
            self.base.access.permit_tenant(&caller, &actions::SESSION_CREATE, sandbox_tenant).await?;
        let new = NewSession {
            principal: caller.principal_id(),
            on_behalf_of: caller.on_behalf_of(),
            suggested: None,
            metadata: BTreeMap::new(),
            ttl: Some(SESSION),
        };
        let created = Box::pin(self.calls.create_session(&session, new, false)).await?;
        let call = FunctionCall {
            name: asked.name.clone(),
            version: asked.version.clone(),
            ..FunctionCall::default()
        };
        let made = AtomicU32::new(0);
        let tenant_name = view.tenant.row().name.clone();
        let sandbox =
            Sandbox { calls: self.calls.clone(), tenant_name, caller, session: created.id, call, made };
        let report =
            Box::pin(aesp_screening::run(&tested, &sandbox, &scanners(), &self.security_tests, &examples))
                .await;
        self.sessions.destroy(sandbox_tenant, created.id, true, session.origin()).await?;
        Ok(report)
    }
}

fn wire(report: Report, kept: &ToolReport, tenant: TenantId, asked: &CheckContractRequest) -> ContractReport {
    ContractReport {
        tenant_id: tenant.to_string(),
        name: asked.name.clone(),
        version: asked.version.clone(),
        digest: kept.digest.to_vec(),
        passed: report.passed,
        calls: report.calls,
        kept_out: report.kept_out,
        slowest_ms: report.slowest_ms,
        findings: report
            .findings
            .into_iter()
            .map(|finding| ContractFinding {
                severity: match finding.severity {
                    Severity::Note => "note",
                    Severity::Warning => "warning",
                    Severity::Failure => "failure",
                }
                .into(),
                check: finding.check,
                place: finding.place,
                what: finding.what,
            })
            .collect(),
        checked_by: kept.by.to_string(),
        checked_at_ms: kept.at.0,
    }
}
