mod advice;
mod precautions;
mod records;
mod rollback;

use aesp_analysis::{Analyser, Review};
use aesp_call::Granted;
use aesp_governance::{Sort, TenantView};
use aesp_policy::{Canary, Change, Policy, PolicyVersion, Proposal, StoredPolicy, Tested, Version};
use aesp_proto::{
    Error, TenantId, TokenId, actions,
    v1::{
        ActivatePolicyRequest, CreatePolicyRequest, DeletePolicyRequest, DeletePolicyResponse,
        DisablePolicyRequest, GetPolicyRequest, ListPoliciesRequest, ListPoliciesResponse,
        ListPolicyVersionsRequest, ListPolicyVersionsResponse, Policy as Wire, PolicyVersion as WireVersion,
        RollbackPolicyRequest, SimulatePolicyRequest, SimulatePolicyResponse, UpdatePolicyRequest,
        ValidatePolicyRequest, ValidatePolicyResponse, enterprise_policy_service_server,
    },
};
use aesp_storage::Transaction;
use serde_json::json;
use tonic::{Request, Response, Status};

use self::{
    precautions::missing_stages,
    records::{fields, fields_of, tried_with},
};
use super::{Base, aside, enter, governed};

/// The Cedar policies of a tenant.
pub struct Policies {
    pub(super) base: Base,
    pub(super) analyser: Analyser,
}

impl Policies {
    /// Says who changes a policy under a grant, and what they saw of it.
    fn change(&self, granted: &Granted, seen: Option<u32>) -> Change {
        Change { by: granted.caller().principal_id(), at: self.base.clock.now(), seen }
    }

    /// Validates a text, compares it with the contracts and runs its tests. A refusal is recorded.
    async fn test(
        &self,
        granted: &Granted,
        resource: &str,
        text: &str,
        tests: &str,
        guard_rail: bool,
    ) -> Result<(Tested, Review), Error> {
        let text = text.to_owned();
        let tests = tests.to_owned();
        let view = self.base.views.get(granted.tenant()).await?;
        let view = TenantView::from(&*view);
        let tested = aside::compute(move || {
            let tested = Tested::against(&text, &tests, &|name, version| {
                aesp_analysis::offered(&view, name, version)
            })?;
            let review = Review::of(&view, &text);
            Ok((tested, if guard_rail { review.of_guard_rail() } else { review }))
        });
        let accepted = tested.await.and_then(|(tested, review)| Ok((tested, review.accept()?)));
        self.base.checked(granted, resource, accepted).await
    }

    /// Compares a valid text with the contracts.
    async fn review(&self, tenant: TenantId, text: String) -> Result<Review, Error> {
        let view = self.base.views.get(tenant).await?;
        let view = TenantView::from(&*view);
        aside::compute(move || Ok(Review::of(&view, &text))).await
    }

    /// Answers with a policy that was just changed, and its warnings.
    async fn answer(&self, tenant: TenantId, policy: &Policy, review: Review) -> Response<Wire> {
        let advice = self.advise(tenant, &policy.name, review).await;
        let warnings = advice.warnings.clone();
        advice.respond(Wire { warnings, ..policy.to_wire(tenant) })
    }

    async fn find(&self, granted: &Granted, named: &str) -> Result<Policy, Error> {
        let tenant = granted.tenant();
        let named = named.to_owned();
        let found = self.base.store.run(move |tx| {
            let named = named.clone();
            Box::pin(async move { Ok::<_, Error>(aesp_policy::find_policy(tx, tenant, &named).await?) })
        });
        found.await
    }

    async fn find_version(
        &self,
        granted: &Granted,
        named: &str,
        version: Option<Version>,
    ) -> Result<(Policy, PolicyVersion), Error> {
        let tenant = granted.tenant();
        let named = named.to_owned();
        let found = self.base.store.run(move |tx| {
            let named = named.clone();
            let version = version.clone();
            Box::pin(async move { chosen(tx, tenant, &named, version.as_ref()).await })
        });
        found.await
    }
}

fn version(text: &str) -> Result<Option<Version>, Error> {
    let malformed = |_| Error::invalid("version is written as MAJOR.MINOR.PATCH");
    (!text.is_empty()).then(|| text.parse().map_err(malformed)).transpose()
}

impl enterprise_policy_service_server::EnterprisePolicyService for Policies {
    async fn create_policy(&self, request: Request<CreatePolicyRequest>) -> Result<Response<Wire>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let author = entry.caller.principal_id();
        let now = self.base.clock.now();
        let CreatePolicyRequest { name, description, text, .. } = entry.message;
        let version = Some(Version::new(1, 0, 0));
        let proposal = Proposal { name, description, text, ..Proposal::default() };
        let id = TokenId::random(&self.base.entropy);
        let resource = format!("policy:{}", proposal.name);
        let granted = granted.noting(fields(id, version.as_ref(), None));
        let in_order = self.in_order(&granted, Some("aesp policy apply FILE")).await;
        self.base.checked(&granted, &resource, in_order).await?;
        let (tested, review) =
            self.test(&granted, &resource, &proposal.text, &proposal.tests, proposal.guard_rail).await?;
        let kept = self.keeps_author(&granted, id, proposal.text.clone()).await;
        self.base.checked(&granted, &resource, kept).await?;
        let wanted = governed::known(Sort::Policy, &proposal.name, json!({ "text": proposal.text }));
        let created = self.base.governed(&granted, resource, wanted, move |tx| {
            let proposal = proposal.clone();
            let tested = tested.clone();
            Box::pin(async move {
                Ok(aesp_policy::create_policy(tx, tenant, id, &proposal, &tested, author, now).await?)
            })
        });
        let policy = created.await?;
        Ok(self.answer(tenant, &policy, review).await)
    }

    async fn update_policy(
        &self,
        request: Request<UpdatePolicyRequest>,
    ) -> Result<Response<WireVersion>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let asked = entry.message;
        let resource = format!("policy:{}", asked.name);
        let version = self.base.checked(&granted, &resource, version(&asked.version)).await?;
        let change = self.change(&granted, asked.expected_version);
        let proposal = Proposal {
            name: asked.name,
            description: asked.description,
            text: asked.text,
            tests: asked.tests,
            version,
            comment: asked.comment,
            guard_rail: asked.guard_rail,
        };
        let id = TokenId::random(&self.base.entropy);
        let tenant = granted.tenant();
        let (tested, review) =
            self.test(&granted, &resource, &proposal.text, &proposal.tests, proposal.guard_rail).await?;
        let failed_tests = tested.failed().to_vec();
        let proposed = self.base.commit_noting(&granted, &resource, move |tx| {
            let proposal = proposal.clone();
            let tested = tested.clone();
            Box::pin(async move {
                let (policy, version) =
                    aesp_policy::propose_policy(tx, tenant, id, &proposal, &tested, change).await?;
                Ok((fields(policy.id, Some(&version.version), None), (policy, version)))
            })
        });
        let (policy, version) = proposed.await?;
        let advice = self.advise(tenant, &policy.name, review).await;
        let warnings = advice.warnings.clone();
        Ok(advice.respond(WireVersion { failed_tests, warnings, ..version.to_wire(&policy) }))
    }

    async fn activate_policy(
        &self,
        request: Request<ActivatePolicyRequest>,
    ) -> Result<Response<Wire>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let mut asked = entry.message;
        let tenant = granted.tenant();
        let resource = format!("policy:{}", asked.policy_id);
        if let Some(canary) = &mut asked.canary {
            let resolved = self.base.resolve_principals(&granted, "", &mut canary.principal_ids).await;
            self.base.checked(&granted, &resource, resolved).await?;
        }
        let rollout = version(&asked.version).and_then(|version| {
            let canary = asked.canary.as_ref().map(Canary::from_wire).transpose()?;
            Ok((version, canary))
        });
        let (version, canary) = self.base.checked(&granted, &resource, rollout).await?;
        let found = self.find_version(&granted, &asked.policy_id, version).await;
        let (policy, chosen) = self.base.checked(&granted, &resource, found).await?;
        let granted = granted.noting(fields_of(&policy, Some(&chosen.version), canary.as_ref()));
        let missing = missing_stages(&policy, &chosen, canary.as_ref());
        let in_order = self.in_order(&granted, missing.as_deref()).await;
        self.base.checked(&granted, &resource, in_order).await?;
        if !asked.even_if_locked_out && !policy.guard_rail {
            let author = granted.caller().principal_id();
            let taken =
                canary.as_ref().is_none_or(|canary| !canary.shadow && canary.takes(policy.id, author, None));
            // Who is left out of this canary may have had their right from the one before.
            let text = if taken { &chosen.text } else { &policy.text };
            let kept = self.keeps_author(&granted, policy.id, text.clone()).await;
            self.base.checked(&granted, &resource, kept).await?;
        }
        let (tested, review) =
            self.test(&granted, &resource, &chosen.text, &chosen.tests, policy.guard_rail).await?;
        let tried_with = canary.as_ref().map(tried_with);
        // By its id: the name may be another policy's by then.
        let named = policy.id.to_string();
        let version = chosen.version;
        let content = json!({ "version": version.to_string(), "text": chosen.text, "canary": tried_with });
        let wanted = governed::known(Sort::Policy, &policy.name, content);
        let change = self.change(&granted, asked.expected_version);
        let activated = self.base.governed(&granted, resource, wanted, move |tx| {
            let named = named.clone();
            let version = version.clone();
            let canary = canary.clone();
            let tested = tested.clone();
            Box::pin(async move {
                // What was looked at, whatever has come meanwhile.
                let version = Some(&version);
                Ok(aesp_policy::activate_policy(tx, tenant, &named, version, &tested, canary, change).await?)
            })
        });
        let policy = activated.await?;
        Ok(self.answer(tenant, &policy, review).await)
    }

    async fn simulate_policy(
        &self,
        request: Request<SimulatePolicyRequest>,
    ) -> Result<Response<SimulatePolicyResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let asked = entry.message;
        // The response reveals who called what.
        self.base.access.permit_tenant(&entry.caller, &actions::AUDIT_QUERY, tenant).await?;
        let resource = format!("policy:{}", asked.policy_id);
        let wanted = self.base.checked(&granted, &resource, version(&asked.version)).await?;
        let named = asked.policy_id.clone();
        let text = asked.text.clone();
        let found = self.base.store.run(move |tx| {
            let named = named.clone();
            let text = text.clone();
            let wanted = wanted.clone();
            Box::pin(async move {
                if text.is_empty() {
                    let (policy, version) = chosen(tx, tenant, &named, wanted.as_ref()).await?;
                    return Ok::<_, Error>((Some(policy), version.text, Some(version.version)));
                }
                match aesp_policy::find_policy(tx, tenant, &named).await {
                    Ok(policy) => Ok((Some(policy), text, None)),
                    Err(aesp_policy::Error::NoSuchPolicy) => Ok((None, text, None)),
                    Err(error) => Err(error.into()),
                }
            })
        });
        let (policy, text, stored) = self.base.checked(&granted, &resource, found.await).await?;
        let about = policy.as_ref().map(|policy| fields_of(policy, stored.as_ref(), None));
        let granted = granted.noting(about.unwrap_or_default());
        let id = policy.map_or_else(|| TokenId::random(&self.base.entropy), |policy| policy.id);
        let change = self.change(&granted, None);
        let tried = StoredPolicy::new(id, "", text, change.by, change.at).map_err(Error::from);
        let tried = self.base.checked(&granted, &resource, tried).await?;
        // Of a policy that can't see its arguments, "nothing would change" would mislead.
        let reviewed = self.review(tenant, tried.text.clone()).await.and_then(Review::accept);
        self.base.checked(&granted, &resource, reviewed).await?;
        let view = self.base.views.get(tenant).await.map_err(Error::from)?;
        let then = view.policy.with_policy(&tried);
        let replayed = self.analyser.simulate(&TenantView::from(&*view), &then, &asked).await;
        let answer = self.base.checked(&granted, &resource, replayed).await?;
        // A range without calls has shown nothing about the version.
        let stored = if answer.replayed > 0 { stored } else { None };
        let noted = self.base.read(&granted, resource, move |tx| {
            let stored = stored.clone();
            Box::pin(async move {
                if let Some(version) = stored {
                    aesp_policy::note_simulation(tx, tenant, id, &version, change).await?;
                }
                Ok(())
            })
        });
        noted.await?;
        Ok(Response::new(answer))
    }

    async fn rollback_policy(
        &self,
        request: Request<RollbackPolicyRequest>,
    ) -> Result<Response<Wire>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let policy = Box::pin(self.roll_back(&granted, entry.message)).await?;
        if policy.active.is_none() {
            return Ok(Response::new(policy.to_wire(tenant)));
        }
        // The way back is never barred, so what would be refused is a warning here.
        let mut review = self.review(tenant, policy.text.clone()).await?;
        if policy.guard_rail {
            review = review.of_guard_rail();
        }
        review.warnings = [review.errors(), review.warnings.clone()].concat();
        Ok(self.answer(tenant, &policy, review).await)
    }

    async fn disable_policy(&self, request: Request<DisablePolicyRequest>) -> Result<Response<Wire>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let policy = Box::pin(self.disable(&granted, entry.message)).await?;
        Ok(Response::new(policy.to_wire(granted.tenant())))
    }

    async fn delete_policy(
        &self,
        request: Request<DeletePolicyRequest>,
    ) -> Result<Response<DeletePolicyResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let named = entry.message.policy_id;
        let resource = format!("policy:{named}");
        let found = self.find(&granted, &named).await;
        let policy = self.base.checked(&granted, &resource, found).await?;
        let granted = granted.noting(fields_of(&policy, policy.active.as_ref(), None));
        let Policy { id, name, .. } = policy;
        if !entry.message.even_if_locked_out {
            let kept = self.keeps_author(&granted, id, String::new()).await;
            self.base.checked(&granted, &resource, kept).await?;
        }
        let wanted = governed::known(Sort::Policy, &name, json!({ "deleted": name }));
        let deleted = self.base.governed(&granted, resource, wanted, move |tx| {
            Box::pin(async move { Ok(aesp_policy::delete_policy(tx, tenant, &id.to_string()).await?) })
        });
        deleted.await?;
        Ok(Response::new(DeletePolicyResponse {}))
    }

    async fn get_policy(&self, request: Request<GetPolicyRequest>) -> Result<Response<Wire>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let named = entry.message.policy_id;
        let read = self.base.read(&granted, format!("policy:{named}"), move |tx| {
            let named = named.clone();
            Box::pin(async move { Ok(aesp_policy::find_policy(tx, tenant, &named).await?) })
        });
        Ok(Response::new(read.await?.to_wire(tenant)))
    }

    async fn list_policies(
        &self,
        request: Request<ListPoliciesRequest>,
    ) -> Result<Response<ListPoliciesResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let page = entry.message.page.unwrap_or_default();
        let after = super::cursor::<TokenId>(&page)?;
        let limit = super::limit(&page);
        let read = self.base.read(&granted, "policies".into(), move |tx| {
            Box::pin(async move { Ok(aesp_policy::list_policies(tx, tenant, after, limit).await?) })
        });
        let listed = read.await?;
        let full = listed.len() == limit;
        let next_cursor = match listed.last() {
            Some(last) if full => last.id.to_string(),
            _ => String::new(),
        };
        let policies = listed.iter().map(|policy| policy.to_wire(tenant)).collect();
        Ok(Response::new(ListPoliciesResponse { policies, next_cursor }))
    }

    async fn list_policy_versions(
        &self,
        request: Request<ListPolicyVersionsRequest>,
    ) -> Result<Response<ListPolicyVersionsResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        let tenant = granted.tenant();
        let named = entry.message.policy_id;
        let read = self.base.read(&granted, format!("policy:{named}"), move |tx| {
            let named = named.clone();
            Box::pin(async move {
                let policy = aesp_policy::find_policy(tx, tenant, &named).await?;
                let versions = aesp_policy::list_versions(tx, tenant, &policy).await?;
                Ok((policy, versions))
            })
        });
        let (policy, versions) = read.await?;
        let versions = versions.iter().rev().map(|version| version.to_wire(&policy)).collect();
        Ok(Response::new(ListPolicyVersionsResponse { versions }))
    }

    async fn validate_policy(
        &self,
        request: Request<ValidatePolicyRequest>,
    ) -> Result<Response<ValidatePolicyResponse>, Status> {
        let entry = enter(request)?;
        let granted = self.base.grant(&entry, &entry.message.tenant_id).await?;
        self.base.read(&granted, "policy text".into(), |_| Box::pin(async { Ok(()) })).await?;
        let ValidatePolicyRequest { text, tests, .. } = entry.message;
        let view = self.base.views.get(granted.tenant()).await.map_err(Error::from)?;
        let validated = aside::compute(move || {
            let errors = aesp_policy::validate_policy(&text);
            if !errors.is_empty() {
                return Ok((ValidatePolicyResponse { errors, ..Default::default() }, Review::default()));
            }
            let view = TenantView::from(&*view);
            let offered = |name: &str, version: Option<&str>| aesp_analysis::offered(&view, name, version);
            let failed_tests = aesp_policy::run_tests_against(&text, &tests, &offered)?;
            let review = Review::of(&view, &text);
            let errors = review.errors();
            let answer = ValidatePolicyResponse {
                valid: errors.is_empty(),
                errors,
                failed_tests,
                warnings: Vec::new(),
            };
            Ok((answer, review))
        });
        let (mut answer, review) = validated.await?;
        let advice = self.advise(granted.tenant(), "", review).await;
        answer.warnings.clone_from(&advice.warnings);
        Ok(advice.respond(answer))
    }
}

/// Reads the version of a policy that is named; the latest if none is.
async fn chosen(
    tx: &Transaction,
    tenant: TenantId,
    named: &str,
    version: Option<&Version>,
) -> Result<(Policy, PolicyVersion), Error> {
    let policy = aesp_policy::find_policy(tx, tenant, named).await?;
    let versions = aesp_policy::list_versions(tx, tenant, &policy).await?;
    let mut latest_first = versions.into_iter().rev();
    let chosen = latest_first.find(|known| version.is_none_or(|version| known.version == *version));
    Ok((policy, chosen.ok_or(aesp_policy::Error::NoSuchVersion)?))
}
