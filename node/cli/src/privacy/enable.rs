//! `aesp privacy enable`: changes the stored rules and the mode.

use std::path::PathBuf;

use clap::{Args, ValueEnum};
use serde_json::{Map, Value};

use super::{MODE, RULES, get, read_rules, set};
use crate::{context::Context, failure::Failure};

#[derive(Args, Debug)]
pub(crate) struct Enable {
    /// Add the rules for a regulation; may be repeated.
    #[arg(long, value_enum, value_delimiter = ',', ignore_case = true)]
    preset: Vec<Preset>,
    /// Rules and types of your own, in TOML or JSON. The file replaces all stored presets, rules, types and lists of tools.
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

#[derive(Clone, Copy, Debug, PartialEq, ValueEnum)]
enum Preset {
    /// Tokenise personal data in results.
    Gdpr,
    /// Tokenise personal and health data in results, and withhold binary content.
    Hipaa,
    /// Tokenise card data in results.
    #[value(alias = "pci-dss")]
    Pci,
}

const DETECTION_LIMITS: &str = "Values are found by their keys and forms, and nothing reports a miss. Names in prose pass unless \
    their tool is in name_tools. To check what a tool returns: aesp privacy scan";
const OVERWRITES: &str = "a placeholder tool gets masks as they are. If it writes files or rows back, they overwrite the real values; \
    to undo this, see aesp tenant config history privacy.rules";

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
            let dropped = dropped(&before, &rules);
            set(ctx, RULES, Value::Object(rules).to_string(), stored.version).await?;
            if !dropped.is_empty() && !self.replace {
                ctx.warnings.show(&format!(
                    "the file has replaced the stored rules, which drops {}; to undo it: aesp tenant config rollback {RULES} {}",
                    dropped.join(", "),
                    stored.version
                ));
            }
        }
        if !self.placeholder_tool.is_empty() {
            ctx.warnings.show(OVERWRITES);
        }
        let wanted = if self.shadow { "SHADOW" } else { "ENFORCE" };
        if mode.value != wanted && !self.only_adds_placeholder_tools() {
            set(ctx, MODE, wanted.into(), mode.version).await?;
            ctx.console.note(DETECTION_LIMITS)?;
        }
        Ok(())
    }

    fn only_adds_placeholder_tools(&self) -> bool {
        let names_more = self.shadow || self.replace || self.file.is_some() || !self.preset.is_empty();
        !self.placeholder_tool.is_empty() && !names_more
    }

    /// Returns the rules that the options make of the stored ones.
    fn over(&self, mut rules: Map<String, Value>, file: Option<Value>) -> Map<String, Value> {
        if let Some(Value::Object(file)) = file {
            rules = file;
        } else if self.replace {
            rules.clear();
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

/// Returns the entries of a list of the rules. Its key may be in the singular too.
fn entries<'a>(rules: &'a Map<String, Value>, list: &str) -> &'a [Value] {
    let found = rules.get(list).or_else(|| rules.get(list.trim_end_matches('s')));
    found.and_then(Value::as_array).map_or(&[], Vec::as_slice)
}

/// Returns whether two entries of a list mean the same. A preset has several spellings, and a tool's name has one.
fn is_same(list: &str, one: &Value, other: &Value) -> bool {
    let preset = |name: &Value| Preset::from_str(&name.as_str()?.replace('_', "-"), true).ok();
    one == other || (list == "presets" && preset(one).is_some_and(|found| Some(found) == preset(other)))
}

/// Describes what the earlier rules had and the new ones lack.
fn dropped(before: &Map<String, Value>, after: &Map<String, Value>) -> Vec<String> {
    let mut dropped = Vec::new();
    for list in ["presets", "name_tools", "placeholder_tools"] {
        let is_kept = |name: &Value| entries(after, list).iter().any(|kept| is_same(list, kept, name));
        let gone = entries(before, list).iter().filter(|name| !is_kept(name));
        dropped.extend(gone.map(|name| format!("{name} from {list}")));
    }
    for list in ["rules", "types"] {
        if entries(after, list).is_empty() && !entries(before, list).is_empty() {
            dropped.push(format!("your own {list}"));
        }
    }
    if entries(after, "allow").is_empty() && !entries(before, "allow").is_empty() {
        dropped.push("the allow-list".to_owned());
    }
    dropped
}

/// Adds a name to a list of the rules, unless it is there.
fn add(rules: &mut Map<String, Value>, list: &str, name: &str) {
    let names = rules.entry(list).or_insert_with(|| Value::Array(Vec::new()));
    if let Value::Array(names) = names
        && !names.iter().any(|listed| is_same(list, listed, &name.into()))
    {
        names.push(name.into());
    }
}
