//! `aesp privacy enable`: changes the stored rules and the mode.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use serde_json::{Map, Value};

use super::{MODE, RULES, get, read_rules, set};
use crate::{context::Context, failure::Failure};

/// Keys of the rules that have two spellings.
const SYNONYMS: [[&str; 2]; 2] = [["rules", "rule"], ["types", "type"]];

#[derive(Args, Debug)]
pub(crate) struct Enable {
    /// Add the rules for a regulation; may be repeated.
    #[arg(long, value_enum, value_delimiter = ',', ignore_case = true)]
    preset: Vec<Preset>,
    /// Rules and types of your own, in TOML or JSON. Each key of the file replaces the stored one.
    #[arg(long, short)]
    file: Option<PathBuf>,
    /// Let a tool that changes things take tokens and other placeholders as they are; may be repeated. Given alone, it leaves the mode
    /// unchanged.
    #[arg(long, value_name = "TOOL", value_parser = clap::builder::NonEmptyStringValueParser::new())]
    placeholder_tool: Vec<String>,
    /// Drop the stored presets, rules, types and lists of tools first.
    #[arg(long)]
    replace: bool,
    /// Only record what would be masked or refused. Refused while the tenant masks.
    #[arg(long)]
    shadow: bool,
}

#[derive(Clone, Copy, Debug, ValueEnum)]
enum Preset {
    /// Tokenise personal data in results.
    Gdpr,
    /// Tokenise personal and health data in results, and withhold binary content.
    Hipaa,
    /// Tokenise card data in results.
    #[value(alias = "pci-dss")]
    Pci,
}

impl Enable {
    pub(super) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let file = self.file.as_deref().map(read_rules).transpose()?;
        let mode = get(ctx, MODE).await?;
        if self.shadow && mode.value == "ENFORCE" {
            return Err(Failure::local(
                "the tenant masks personal data, and --shadow would stop that; nothing was changed",
                "leave out --shadow to go on masking; to stop masking, run aesp privacy disable first",
            ));
        }
        let stored = get(ctx, RULES).await?;
        let before: Map<String, Value> = serde_json::from_str(&stored.value).map_err(anyhow::Error::from)?;
        let rules = self.over(before.clone(), file);
        if rules != before {
            set(ctx, RULES, Value::Object(rules).to_string(), stored.version).await?;
        }
        let wanted = if self.shadow { "SHADOW" } else { "ENFORCE" };
        if mode.value != wanted && !self.only_adds_placeholder_tools() {
            set(ctx, MODE, wanted.into(), mode.version).await?;
        }
        Ok(())
    }

    fn only_adds_placeholder_tools(&self) -> bool {
        let names_more = self.shadow || self.replace || self.file.is_some() || !self.preset.is_empty();
        !self.placeholder_tool.is_empty() && !names_more
    }

    /// Returns the rules that the options make of the stored ones.
    fn over(&self, mut rules: Map<String, Value>, file: Option<Value>) -> Map<String, Value> {
        if self.replace {
            rules.clear();
        }
        if let Some(Value::Object(file)) = file {
            for spellings in SYNONYMS {
                if spellings.iter().any(|key| file.contains_key(*key)) {
                    rules.retain(|key, _| !spellings.contains(&key.as_str()));
                }
            }
            rules.extend(file);
        }
        for preset in &self.preset {
            add(&mut rules, "presets", &format!("{preset:?}").to_lowercase());
        }
        for tool in &self.placeholder_tool {
            add(&mut rules, "placeholder_tools", tool);
        }
        rules
    }
}

/// Adds a name to a list of the rules, unless it is there.
fn add(rules: &mut Map<String, Value>, list: &str, name: &str) {
    let names = rules.entry(list).or_insert_with(|| Value::Array(Vec::new()));
    if let Value::Array(names) = names
        && names.iter().all(|listed| listed != name)
    {
        names.push(name.into());
    }
}
