//! Translates Sigma rules and their correlations into a rules document. Pure.
//!
//! Source: SigmaHQ, Sigma specification 2.1: rules, correlation rules, and the appendix on modifiers.

mod detection;
mod read;
#[cfg(test)]
mod tests;

use std::collections::BTreeMap;

use aesp_audit_formats::Severity;
use aesp_proto::TenantId;
use rsigma_parser::{
    ConditionOperator, CorrelationCondition, CorrelationRule, CorrelationType, Level, SigmaRule, WindowMode,
};

use crate::{
    Document, Kind, Match, RuleForm, Step, Wait, document::DOCUMENT_BYTES, rules::Rules, sequence::STEPS,
};

/// How long the alert of a plain rule lasts after its last event.
const PLAIN_WINDOW: Wait = Wait::seconds(300);

/// Returns the TOML text of a rules document that means what the Sigma documents in `yaml` (at most 256 KiB) mean.
///
/// It parses and compiles every rule, so run it away from the threads that serve requests.
///
/// # Errors
/// Which rule can't be read or expressed exactly, and why.
pub fn import(yaml: &str) -> Result<String, String> {
    let (rules, correlations) = read::documents(yaml)?;
    let mut text = String::new();
    let mut detections = Vec::new();
    for rule in &rules {
        let refused = |why| format!("`{}`: {why}", rule.title);
        let form = plain(rule).map_err(refused)?;
        let written = write(&form).map_err(refused)?;
        let users = || correlations.iter().filter(|one| one.rules.iter().any(|name| is_called(rule, name)));
        if users().next().is_none() || users().any(|one| one.generate) {
            text += &written;
        }
        detections.push((rule, form.events));
    }
    for rule in &correlations {
        let written = correlation(rule, &detections, &correlations).and_then(|form| write(&form));
        text += &written.map_err(|why| format!("`{}`: {why}", rule.title))?;
    }
    Rules::compile(TenantId::PLATFORM, &Document::read(&text)?)?;
    Ok(text)
}

fn write(form: &RuleForm) -> Result<String, String> {
    let text = toml::to_string(&BTreeMap::from([("rules", [form])])).map_err(|error| error.to_string())?;
    if text.len() > DOCUMENT_BYTES {
        return Err(format!("its translation has more than {} KiB", DOCUMENT_BYTES >> 10));
    }
    Ok(text + "\n")
}

fn is_called(rule: &SigmaRule, reference: &str) -> bool {
    [&rule.name, &rule.id].into_iter().flatten().any(|name| name == reference)
}

fn plain(rule: &SigmaRule) -> Result<RuleForm, String> {
    let source = &rule.logsource;
    if source.product.as_deref() != Some("aesp") || source.category.is_some() || source.service.is_some() {
        return Err(
            "it is about another log: `logsource` must be `product: aesp`, without a category or service"
                .into(),
        );
    }
    Ok(RuleForm {
        events: detection::translate(&rule.detection)?,
        count: Some(1),
        window: Some(PLAIN_WINDOW),
        group_by: vec!["principal".into()],
        ..described(
            &rule.title,
            [&rule.name, &rule.id, &rule.description, &rule.author],
            rule.level,
            &rule.tags,
        )
    })
}

fn correlation(
    rule: &CorrelationRule,
    detections: &[(&SigmaRule, Match)],
    correlations: &[CorrelationRule],
) -> Result<RuleForm, String> {
    if rule.window != WindowMode::Sliding {
        return Err("only sliding windows are supported".into());
    }
    if !(1..=STEPS).contains(&rule.rules.len()) {
        return Err(format!("`rules` must name 1 to {STEPS} rules"));
    }
    let find = |name: &String| {
        let mut found = detections.iter().filter(|(rule, _)| is_called(rule, name));
        match (found.next(), found.next()) {
            (Some((_, events)), None) => Ok(events.clone()),
            (Some(_), Some(_)) => Err(format!("two rules are called `{name}`")),
            _ if correlations
                .iter()
                .any(|one| [&one.name, &one.id].into_iter().flatten().any(|own| own == name)) =>
            {
                Err(format!(
                    "`{name}` is a correlation, and chains are not supported: write a `sequence` rule with counts"
                ))
            }
            _ => Err(format!("there is no rule `{name}`: import its file together with this one")),
        }
    };
    let events = rule.rules.iter().map(find).collect::<Result<Vec<_>, _>>()?;
    let CorrelationCondition::Threshold { predicates, field, .. } = &rule.condition else {
        return Err("a `condition` that is an expression is not supported".into());
    };
    let count = match predicates[..] {
        [(ConditionOperator::Gte, count)] => count,
        [(ConditionOperator::Gt, count)] => count.saturating_add(1),
        _ => return Err("`condition` must be one `gte` or `gt`: a rule fires when a count is reached".into()),
    };
    let form = RuleForm {
        window: Some(Wait::seconds(rule.timespan.seconds)),
        group_by: rule.group_by.clone(),
        ..described(
            &rule.title,
            [&rule.name, &rule.id, &rule.description, &rule.author],
            rule.level,
            &rule.tags,
        )
    };
    match (rule.correlation_type, field.as_deref()) {
        (CorrelationType::EventCount, None) => {
            Ok(RuleForm { events: detection::or(events), count: Some(count), ..form })
        }
        (CorrelationType::ValueCount, Some([field])) => Ok(RuleForm {
            kind: Kind::Distinct,
            events: detection::or(events),
            distinct: Some(field.clone()),
            count: Some(count),
            ..form
        }),
        (kind @ (CorrelationType::Temporal | CorrelationType::TemporalOrdered), None) => {
            if count != events.len() as u64 {
                return Err("`condition` must ask for all of the rules, or be left out".into());
            }
            let steps = events.into_iter().map(|events| Step { events, count: None }).collect();
            Ok(RuleForm { kind: Kind::Sequence, steps, any_order: kind == CorrelationType::Temporal, ..form })
        }
        (CorrelationType::ValueCount, _) => Err("`condition` must name exactly one `field`".into()),
        (CorrelationType::EventCount | CorrelationType::Temporal | CorrelationType::TemporalOrdered, _) => {
            Err("`field` goes with `value_count` only".into())
        }
        (kind, _) => Err(format!("the type `{}` is not supported", kind.as_str())),
    }
}

/// Returns a rule with what Sigma says about it, and no condition yet.
fn described(
    title: &str,
    [name, id, description, author]: [&Option<String>; 4],
    level: Option<Level>,
    tags: &[String],
) -> RuleForm {
    let literal = |text: &str| text.replace('{', "{{").replace('}', "}}");
    let tags = (!tags.is_empty()).then(|| tags.join(" "));
    let present = |(name, text): (&str, Option<String>)| Some((name.to_owned(), text?));
    let words = name.as_deref().unwrap_or(title).split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
    let mut name = words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-").to_ascii_lowercase();
    name.truncate(63);
    RuleForm {
        name,
        description: description.as_deref().unwrap_or_default().trim().to_owned(),
        severity: level.map(|level| match level {
            Level::Informational => Severity::Informational,
            Level::Low => Severity::Low,
            Level::Medium => Severity::Medium,
            Level::High => Severity::High,
            Level::Critical => Severity::Critical,
        }),
        labels: [("sigma_id", id.clone()), ("tags", tags)].into_iter().filter_map(present).collect(),
        annotations: [("summary", Some(literal(title))), ("author", author.as_deref().map(literal))]
            .into_iter()
            .filter_map(present)
            .collect(),
        ..RuleForm::default()
    }
}
