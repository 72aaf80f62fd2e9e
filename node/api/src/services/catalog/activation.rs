//! Activates contract versions, singly or in bulk.

use aesp_call::Granted;
use aesp_catalog::{StoredContract, Transition};
use aesp_proto::{
    Error,
    v1::{ActivateContractsResponse, ContractActivation, ContractToActivate},
};
use futures::{FutureExt as _, future::join_all};

use super::{
    Catalog,
    batch::{MAX_CHANGES, batches},
};
use crate::services::governed;

/// The most versions in one request.
const MAX_CONTRACTS: usize = 1_000;
/// The longest name and version of a contract.
const MAX_NAME_BYTES: usize = 64;
/// Longer messages of refusals are cut, so that the answer fits a message.
const MAX_REFUSAL_BYTES: usize = 2_000;

impl Catalog {
    /// Activates one version with its approval and its audit event, for `share_percent` of the sessions or, with 0, for all. The caller
    /// applies the change. Every activation passes here.
    pub(super) async fn activate(
        &self,
        granted: &Granted,
        wanted: ContractToActivate,
        share_percent: u32,
    ) -> Result<StoredContract, Error> {
        let owner = granted.tenant();
        let by = granted.caller().principal_id();
        let now = self.base.clock.now();
        let resource = format!("contract:{}@{}", wanted.name, wanted.version);
        let visible = self.analyser.check_activation(owner, &wanted.name, &wanted.version).boxed().await;
        self.base.checked(granted, &resource, visible).await?;
        let named = wanted.clone();
        let stored = self.base.commit_governed_noting(
            granted,
            resource,
            move |tx| {
                let ContractToActivate { name, version, expected_digest } = named.clone();
                Box::pin(async move {
                    let mut needed = governed::contract(tx, owner, &name, &version).await?;
                    // Nobody is asked to approve other content than the caller means: that activation is refused below.
                    needed.retain(|(artifact, _)| {
                        expected_digest.is_empty() || expected_digest == artifact.digest
                    });
                    Ok(needed)
                })
            },
            move |tx| {
                let ContractToActivate { name, version, expected_digest } = wanted.clone();
                Box::pin(async move {
                    let digest = (!expected_digest.is_empty()).then_some(expected_digest.as_slice());
                    let activation =
                        aesp_catalog::Activation { name: &name, version: &version, digest, by, at: now };
                    let transition = Transition::begin(tx, owner, &name, &version).await?;
                    let stored = if share_percent > 0 {
                        let percent = u8::try_from(share_percent).unwrap_or(u8::MAX);
                        aesp_catalog::introduce(tx, owner, activation, percent).await?
                    } else {
                        aesp_catalog::activate(tx, owner, activation).await?
                    };
                    Ok((transition.fields(tx).await?, stored))
                })
            },
        );
        stored.boxed().await
    }

    /// Activates many versions, and waits for the other nodes once.
    pub(super) async fn activate_all(
        &self,
        granted: &Granted,
        wanted: Vec<ContractToActivate>,
    ) -> Result<ActivateContractsResponse, Error> {
        self.base.checked(granted, "contracts", check(&wanted)).await?;
        let mut results = Vec::with_capacity(wanted.len());
        let finished = self.activate_batches(granted, &wanted, &mut results).boxed().await;
        // Also when it was interrupted: what is activated must hold.
        if results.iter().any(|result| result.error.is_none()) {
            self.base.propagation.apply(granted.tenant()).await?;
        }
        finished.map(|()| ActivateContractsResponse { results })
    }

    pub(super) async fn activate_batches(
        &self,
        granted: &Granted,
        wanted: &[ContractToActivate],
        results: &mut Vec<ContractActivation>,
    ) -> Result<(), Error> {
        let owner = granted.tenant();
        for some in wanted.chunks(MAX_CHANGES) {
            let sizes =
                self.base.store.run_borrowing(|tx| Box::pin(aesp_catalog::activation_bytes(tx, owner, some)));
            let sizes = sizes.await?;
            let batches = batches(some.iter().zip(sizes).map(|(one, bytes)| (one.name.clone(), bytes, one)));
            for batch in batches {
                self.base.access.still(granted).await?;
                let activations: Vec<_> =
                    batch.iter().map(|&one| self.activate(granted, one.clone(), 0)).collect();
                let outcomes = join_all(activations).await;
                results.extend(batch.into_iter().zip(outcomes).map(|(one, outcome)| result(one, outcome)));
            }
        }
        Ok(())
    }
}

fn check(wanted: &[ContractToActivate]) -> Result<(), Error> {
    if !(1..=MAX_CONTRACTS).contains(&wanted.len()) {
        let error = Error::invalid(format!("a request activates 1 to {MAX_CONTRACTS} contracts"));
        return Err(error.remedy("send more in several requests, as aesp tool activate does"));
    }
    if wanted.iter().any(|one| one.name.len().max(one.version.len()) > MAX_NAME_BYTES) {
        return Err(Error::invalid(format!("names and versions have at most {MAX_NAME_BYTES} bytes")));
    }
    Ok(())
}

fn result(wanted: &ContractToActivate, outcome: Result<StoredContract, Error>) -> ContractActivation {
    let name = wanted.name.clone();
    let version = wanted.version.clone();
    let mut result = ContractActivation { name, version, ..ContractActivation::default() };
    match outcome.map(|stored| stored.activated) {
        Ok(Some((by, at))) => (result.approved_by, result.approved_at) = (by.to_string(), at.0),
        Ok(None) => {}
        Err(error) => {
            let mut error = error.to_details();
            error.message.truncate(error.message.floor_char_boundary(MAX_REFUSAL_BYTES));
            result.error = Some(error);
        }
    }
    result
}
