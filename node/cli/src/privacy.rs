//! `aesp privacy`: turns masking on, and shows what calls carry.

mod consent;
mod enable;
mod scan;
mod subject;

use aesp_privacy::Rules;
use aesp_proto::v1;
use clap::Subcommand;
use serde_json::{Value, json};

use super::{context::Context, failure::Failure, file, page::Page};

const MODE: &str = "privacy.mode";
const RULES: &str = "privacy.rules";
const FLOWS: &[&str] = &["tool", "data_type", "labels", "direction", "principal_id", "action", "last_day_ms"];

#[derive(Subcommand, Debug)]
pub(crate) enum Privacy {
    /// Mask personal data in the tenant's calls. --preset adds to the stored rules, and --file replaces them.
    Enable(enable::Enable),
    /// Stop masking. The rules stay stored.
    Disable,
    /// Show the mode and the rules.
    #[command(visible_alias = "show")]
    Status,
    /// List which tools carry which types of data, and for whom.
    Inventory {
        /// Only this tool.
        #[arg(long, default_value = "", hide_default_value = true)]
        tool: String,
        #[command(flatten)]
        page: Page,
    },
    /// Find personal data and credentials in JSON Lines on standard input, offline. Writes one line for each.
    Scan(scan::Scan),
    /// List the types of data that are found, offline.
    Types(scan::Types),
    /// Manage data subjects' consent.
    #[command(subcommand)]
    Consent(consent::Consent),
    /// Manage data subjects' requests and their due dates.
    #[command(subcommand)]
    Request(subject::Request),
    /// Write all that the Host holds about a data subject, as JSON.
    Export(subject::Export),
    /// Erase a data subject, and get a signed certificate.
    Erase(subject::Erase),
    /// Verify an erasure certificate, offline.
    Verify(subject::Verify),
}

impl Privacy {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self {
            Self::Enable(command) => {
                command.run(ctx).await?;
                status(ctx).await
            }
            Self::Disable => {
                set(ctx, MODE, "OFF".into(), 0).await?;
                ctx.console.note("Tokens and masks that agents still hold now reach tools as they are, and may be written over real values. Have agents that write start again.")?;
                status(ctx).await
            }
            Self::Status => status(ctx).await,
            Self::Inventory { tool, page } => {
                let request = v1::ListDataFlowsRequest { tenant_id: ctx.tenant(), tool, page: page.into() };
                let answer = ctx.client()?.privacy().list_data_flows(request).await?;
                ctx.show_list("ListDataFlowsResponse", answer, "flows", FLOWS)
            }
            Self::Scan(command) => command.run().await,
            Self::Types(command) => command.run(ctx),
            Self::Consent(command) => command.run(ctx).await,
            Self::Request(command) => command.run(ctx).await,
            Self::Export(command) => command.run(ctx).await,
            Self::Erase(command) => command.run(ctx).await,
            Self::Verify(command) => command.run(ctx),
        }
    }
}

/// Reads and checks a file of rules.
fn read_rules(path: &std::path::Path) -> Result<Value, Failure> {
    let wrong = |why: String| Failure::usage(why, "docs/guides/privacy.md has the format");
    file::parse(path, |text| {
        let rules: Value = if text.trim_start().starts_with('{') {
            serde_json::from_str(text).map_err(|error| wrong(error.to_string()))?
        } else {
            toml::from_str(text).map_err(|error| wrong(file::toml_fault(text, &error)))?
        };
        if rules == json!({}) {
            return Err(wrong("it has no presets, rules or types".into()));
        }
        // The position is one in the JSON that was just made, not in the file.
        Rules::read(&rules.to_string())
            .map_err(|why| wrong(why.split(" at line ").next().unwrap_or_default().to_owned()))?;
        Ok(rules)
    })
}

async fn get(ctx: &Context, key: &str) -> Result<v1::ConfigValue, Failure> {
    let request = v1::GetConfigValueRequest { tenant_id: ctx.tenant(), key: key.into() };
    Ok(ctx.client()?.configuration().get_config_value(request).await?.into_inner())
}

/// An `expected_version` of 0 accepts any.
async fn set(ctx: &Context, key: &str, value: String, expected_version: u32) -> Result<(), Failure> {
    let request = v1::SetConfigValueRequest {
        tenant_id: ctx.tenant(),
        key: key.into(),
        value,
        expected_version,
        ..Default::default()
    };
    ctx.client()?.configuration().set_config_value(request).await?;
    Ok(())
}

async fn status(ctx: &Context) -> Result<(), Failure> {
    let mode = get(ctx, MODE).await?.value;
    let rules = get(ctx, RULES).await?.value;
    ctx.console.value(
        &json!({ "mode": mode, "rules": serde_json::from_str::<Value>(&rules).unwrap_or_default() }),
    )?;
    if mode == "ENFORCE" && rules == "{}" {
        ctx.console.note(
            "There are no rules, so only policies mask anything. Add some: aesp privacy enable --preset gdpr",
        )?;
    }
    Ok(())
}
