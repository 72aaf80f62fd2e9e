//! `aesp privacy`: turns masking on, and shows what calls carry.

mod consent;
mod scan;
mod subject;

use std::path::PathBuf;

use aesp_privacy::Rules;
use aesp_proto::v1;
use clap::{Subcommand, ValueEnum};
use serde_json::{Value, json};

use super::{context::Context, failure::Failure, file, page::Page};

const MODE: &str = "privacy.mode";
const RULES: &str = "privacy.rules";
const FLOWS: &[&str] = &["tool", "data_type", "labels", "direction", "principal_id", "action", "last_day_ms"];

#[derive(Subcommand, Debug)]
pub(crate) enum Privacy {
    /// Mask personal data in the tenant's calls. Without --preset and --file, the stored rules stay.
    Enable {
        /// Rules for a regulation; may be repeated.
        #[arg(long, value_enum, value_delimiter = ',')]
        preset: Vec<Preset>,
        /// Rules and types of your own, in TOML or JSON.
        #[arg(long, short)]
        file: Option<PathBuf>,
        /// Only record what would be masked or refused.
        #[arg(long)]
        shadow: bool,
    },
    /// Stop masking. The rules stay stored.
    Disable,
    /// Show the mode and the rules.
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

#[derive(Clone, Copy, Debug, ValueEnum)]
pub(crate) enum Preset {
    /// Tokenise personal data in results.
    Gdpr,
    /// Tokenise personal and health data in results, and withhold binary content.
    Hipaa,
    /// Tokenise card data in results.
    #[value(alias = "pci-dss")]
    Pci,
}

impl Privacy {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self {
            Self::Enable { preset, file, shadow } => {
                let mut rules = file.as_deref().map(read_rules).transpose()?;
                for preset in preset {
                    let name = format!("{preset:?}").to_lowercase();
                    match &mut rules.get_or_insert_with(|| json!({}))["presets"] {
                        Value::Array(presets) => presets.push(name.into()),
                        none => *none = json!([name]),
                    }
                }
                if let Some(rules) = rules {
                    set(ctx, RULES, rules.to_string()).await?;
                }
                set(ctx, MODE, if shadow { "SHADOW" } else { "ENFORCE" }.into()).await?;
                status(ctx).await
            }
            Self::Disable => {
                set(ctx, MODE, "OFF".into()).await?;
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

async fn set(ctx: &Context, key: &str, value: String) -> Result<(), Failure> {
    let request =
        v1::SetConfigValueRequest { tenant_id: ctx.tenant(), key: key.into(), value, ..Default::default() };
    ctx.client()?.configuration().set_config_value(request).await?;
    Ok(())
}

async fn status(ctx: &Context) -> Result<(), Failure> {
    let mut configuration = ctx.client()?.configuration();
    let mut get = async |key: &str| {
        let request = v1::GetConfigValueRequest { tenant_id: ctx.tenant(), key: key.into() };
        Ok::<_, Failure>(configuration.get_config_value(request).await?.into_inner().value)
    };
    let (mode, rules) = (get(MODE).await?, get(RULES).await?);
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
