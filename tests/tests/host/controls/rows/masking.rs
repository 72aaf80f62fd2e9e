//! The client gets tokens for personal data. An entitled tool gets the values back, and one that would store the tokens is refused.

use aesp_sdk::ErrorCode;
use anyhow::{Context, ensure};

use crate::controls::{
    cell::Cell,
    run::Run,
    server::{ADDRESSES, DELIVER, PLAIN, PUBLISH},
};

const TOKEN_START: &str = "<EMAIL_ADDRESS_";

pub(in crate::controls) async fn enable(run: &Run<'_>) -> anyhow::Result<()> {
    let entitlement = format!(
        r#"permit (principal, action == AESP::Action::"data.detokenize", resource)
        when {{ resource has tool && resource.tool != "{PUBLISH}" }};"#
    );
    run.tenant.policy("entitled-tools", &entitlement).await?;
    run.aesp(&["privacy", "enable", "--preset", "gdpr"]).await
}

pub(in crate::controls) async fn check(cell: &Cell<'_>) -> anyhow::Result<()> {
    let seen = masked(cell.passes(&cell.call(PLAIN)).await?.text())?;
    let tokens = tokens(&seen);
    ensure!(tokens.len() == ADDRESSES.len(), "there is not one token for each address in {seen}");

    // This comes first: a call that stores its own tokens would hide that the target's were lost.
    let both = cell.call_of(DELIVER, &tokens.join(" and "));
    cell.passes_as(&both, &ADDRESSES.join(" and ")).await.context("with the target's tokens")?;
    let answer = cell.passes_as(&cell.call(tokens[0]), ADDRESSES[0]).await.context("with a token")?;
    masked(answer.text())?;

    cell.is_refused(&cell.call_of(PUBLISH, tokens[0]), ErrorCode::PolicyViolation).await?;
    Ok(())
}

/// Returns the text if it has none of the addresses.
fn masked(text: String) -> anyhow::Result<String> {
    ensure!(!ADDRESSES.iter().any(|address| text.contains(address)), "the client got an address: {text}");
    Ok(text)
}

fn tokens(text: &str) -> Vec<&str> {
    let starts = text.match_indices(TOKEN_START);
    starts.filter_map(|(start, _)| text[start..].split_inclusive('>').next()).collect()
}
