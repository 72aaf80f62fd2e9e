//! A call about a person runs only while that person consents.

use aesp_sdk::{
    ErrorCode,
    v1::{Consent, PutConsentsRequest, WithdrawConsentRequest},
};
use anyhow::Context;

use super::{approval::SENSITIVE, argument_policy::FORBIDDEN};
use crate::controls::{
    cell::Cell,
    column::Target,
    server::{ADDRESSES, PLAIN, SLOW, note_uri},
};

pub(in crate::controls) const PURPOSE: &str = "support";

/// Records consent for all calls of a cell. A resource's only argument is its URI, so each URI is a data subject.
pub(in crate::controls) async fn give(cell: &Cell<'_>) -> anyhow::Result<()> {
    let mut subjects = vec![cell.customer.clone()];
    if cell.column.target == Target::Resource {
        let texts = [PLAIN, SLOW, FORBIDDEN, SENSITIVE, ADDRESSES[0]];
        subjects.extend(texts.map(|text| note_uri(&cell.customer, text)));
    }
    let consent = |subject| Consent { subject, purpose: PURPOSE.into(), ..Consent::default() };
    let consents = subjects.into_iter().map(consent).collect();
    let request = PutConsentsRequest { consents, ..PutConsentsRequest::default() };
    cell.run.officer.privacy().put_consents(request).await?;
    Ok(())
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    cell.passes(&cell.call(PLAIN)).await?;
    let subject = match cell.column.target {
        Target::Resource => note_uri(&cell.customer, PLAIN),
        Target::ReadOnlyTool
        | Target::UnannotatedTool
        | Target::StreamingTool
        | Target::Prompt
        | Target::RestOperation => cell.customer.clone(),
    };
    let request = WithdrawConsentRequest { subject, ..WithdrawConsentRequest::default() };
    cell.run.officer.privacy().withdraw_consent(request).await?;
    cell.is_refused(&cell.call(PLAIN), ErrorCode::ComplianceViolation)
        .await
        .context("after the withdrawal")?;
    Ok(())
}
