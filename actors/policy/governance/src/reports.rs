use aesp_catalog::Contract;
use aesp_proto::{PrincipalId, TenantId, Timestamp};
use aesp_storage::{Blind, Kind, Row, Transaction};
use serde::{Deserialize, Serialize};

use crate::{Artifact, Error, Sort};

/// What came of the last security tests of a version of a contract.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ToolReport {
    /// Of the contract that was tested.
    pub digest: [u8; 32],
    /// Whether nothing failed.
    pub passed: bool,
    /// The whole report, as JSON.
    pub json: String,
    /// Who had it tested.
    pub by: PrincipalId,
    /// When.
    pub at: Timestamp,
}

/// By the name and version of the contract.
impl Row for ToolReport {
    const KIND: Kind = Kind::TOOL_REPORT;
    type Key = Blind;
}

/// Keeps a report, over the last one of the same version.
///
/// # Errors
/// [`Error::Store`].
pub async fn keep_report(
    tx: &Transaction,
    tenant: TenantId,
    contract: &Contract,
    report: &ToolReport,
) -> Result<(), Error> {
    let key = tx.blind(tenant, Kind::TOOL_REPORT, &Artifact::contract(contract).id).await?;
    Ok(tx.put(tenant, &key, report).await?)
}

/// Returns the last report about exactly this contract.
///
/// # Errors
/// [`Error::Store`].
pub async fn report_of(
    tx: &Transaction,
    tenant: TenantId,
    artifact: &Artifact,
) -> Result<Option<ToolReport>, Error> {
    if artifact.sort != Sort::Contract {
        return Ok(None);
    }
    let key = tx.blind(tenant, Kind::TOOL_REPORT, &artifact.id).await?;
    Ok(tx.get::<ToolReport>(tenant, &key).await?.filter(|report| report.digest == artifact.digest))
}
