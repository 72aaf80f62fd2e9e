//! Conditions in the Common Expression Language.
//!
//! The interpreter bounds neither time nor memory. So a condition must be short and must not build values in a loop, and each loop
//! iteration checks the deadline.
//!
//! Source: <https://github.com/google/cel-spec/blob/master/doc/langdef.md>.

mod reads;

use std::{
    collections::{BTreeSet, HashMap},
    sync::{Arc, LazyLock},
};

use cel::{
    Context, Env, IdedExpr, Value,
    common::{
        ast::{
            CallExpr, ComprehensionExpr, EntryExpr, Expr, LiteralValue,
            operators::{INDEX, LOGICAL_AND},
        },
        types::CelBool,
        value::CowVal,
    },
    context::VariableResolver,
};
use regex::RegexBuilder;
use serde_json::Value as Json;

use super::{
    Case, Deadline, Engine,
    facts::{self, MEMBERS},
};
use crate::{Resource, arguments::Reads, index::Entry};

const MAX_BYTES: usize = 2_000;
/// How deep an expression may be: the interpreter recurses with it.
const MAX_DEPTH: u16 = 16;
/// The members that only the detector can fill.
const OF_DETECTOR: [&str; 2] = ["labels", "dataClassification"];
/// The parser recurses with the text before its depth is known. Only what it touches of this is memory.
const PARSER_STACK_BYTES: usize = 64 << 20;
/// The largest compiled pattern: it is compiled again each time that it is used.
const MAX_PATTERN_BYTES: usize = 200_000;
const FUNCTIONS: [&str; 10] =
    ["size", "contains", "startsWith", "endsWith", "matches", "int", "uint", "double", "string", "bool"];
/// A variable that no text can name: whether there is time left.
const IN_TIME: &str = "@in_time";

static STANDARD: LazyLock<Arc<Env>> = LazyLock::new(|| Arc::new(Env::stdlib()));

/// A condition, ready to be asked.
#[derive(Debug)]
pub(crate) struct Cel {
    expression: IdedExpr,
    variables: BTreeSet<&'static str>,
    /// Whether it reads what the detector finds.
    pub(crate) reads_labels: bool,
}

impl Cel {
    pub(crate) fn compile(condition: &str) -> Result<Self, String> {
        if condition.len() > MAX_BYTES {
            return Err(format!("a condition has at most {MAX_BYTES} bytes"));
        }
        let compile = || {
            let parser = STANDARD.parser().max_recursion_depth(MAX_DEPTH);
            let mut expression = parser.parse(condition).map_err(|errors| errors.to_string())?;
            let mut check = Check::default();
            check.expression(&mut expression, 0)?;
            let is_quoted = |name: &&str| {
                ["'", "\""].iter().any(|quote| condition.contains(&format!("{quote}{name}{quote}")))
            };
            let reads_labels =
                check.reads_labels || (check.is_used_whole && OF_DETECTOR.iter().any(is_quoted));
            Ok(Self { expression, variables: check.variables, reads_labels })
        };
        std::thread::scope(|scope| {
            let parser =
                std::thread::Builder::new().stack_size(PARSER_STACK_BYTES).spawn_scoped(scope, compile);
            let parser = parser.map_err(|error| format!("the condition could not be read: {error}"))?;
            parser.join().unwrap_or_else(|_| Err("the condition is not CEL".into()))
        })
    }

    /// Returns whether it reads what the session did before.
    pub(crate) fn looks_back(&self) -> bool {
        self.variables.contains("history")
    }
}

impl Engine for Cel {
    fn holds(&self, _: &Entry, case: &Case<'_>) -> Result<bool, String> {
        let deadline = case.deadline();
        let facts = case.facts()?;
        let mut context = Context::with_env(Arc::clone(&STANDARD));
        context.set_variable_resolver(&deadline);
        for name in &self.variables {
            let known = facts.get(name).ok_or_else(|| format!("nothing is known of {name} here"))?;
            context.add_variable_from_value(*name, value(known));
        }
        let answer = context.resolve(&self.expression);
        // A loop that was cut off has an answer, too.
        deadline.check()?;
        match answer {
            Ok(Value::Bool(holds)) => Ok(holds),
            Ok(_) => Err("the condition is neither true nor false".into()),
            // It may quote what it compared.
            Err(error) => Err(error.to_string().chars().take(300).collect()),
        }
    }

    fn reads(&self, _: &Entry, tool: Option<&Resource<'_>>) -> Reads {
        let tool = if self.variables.contains("resource") { tool } else { None };
        let tool = tool.map(|tool| {
            let mut context = Context::with_env(Arc::clone(&STANDARD));
            context.add_variable_from_value("resource", value(&facts::resource(tool)));
            context
        });
        let answer = |part: &IdedExpr| match tool.as_ref()?.resolve(part) {
            Ok(Value::Bool(truth)) => Some(truth),
            _ => None,
        };
        reads::fold(&self.expression, &answer).reads()
    }
}

impl VariableResolver for Deadline {
    fn resolve<'b>(&'b self, variable: &str) -> Option<CowVal<'b, 'b>> {
        (variable == IN_TIME).then(|| CowVal::owned(CelBool::from(self.check().is_ok())))
    }
}

/// Whole numbers become `int`, as the literals are; the library's own conversion makes `uint` of most.
fn value(json: &Json) -> Value {
    match json {
        Json::Null => Value::Null,
        Json::Bool(truth) => Value::Bool(*truth),
        Json::Number(number) => {
            number.as_i64().map(Value::Int).or(number.as_f64().map(Value::Float)).unwrap_or(Value::Null)
        }
        Json::String(text) => text.as_str().into(),
        Json::Array(items) => items.iter().map(value).collect::<Vec<_>>().into(),
        Json::Object(members) => members
            .iter()
            .map(|(name, member)| (name.clone(), value(member)))
            .collect::<HashMap<_, _>>()
            .into(),
    }
}

/// Refuses what names nothing or could explode, and has loops look at the clock.
#[derive(Default)]
struct Check {
    variables: BTreeSet<&'static str>,
    reads_labels: bool,
    /// Whether a variable is used other than by naming a member, as in `context['labels']`.
    is_used_whole: bool,
    /// Those of the loops around.
    bound: Vec<String>,
}

impl Check {
    fn expression(&mut self, expression: &mut IdedExpr, depth: u16) -> Result<(), String> {
        if depth > MAX_DEPTH {
            return Err(format!("the condition nests deeper than {MAX_DEPTH} levels"));
        }
        let depth = depth + 1;
        match &mut expression.expr {
            Expr::Literal(_) => Ok(()),
            Expr::Ident(name) => self.name(name, None),
            Expr::Select(select) => match &select.operand.expr {
                Expr::Ident(name) => self.name(name, Some(&select.field)),
                _ => self.expression(&mut select.operand, depth),
            },
            Expr::Call(call) => {
                function(call)?;
                let mut operands = call.target.as_deref_mut().into_iter().chain(&mut call.args);
                operands.try_for_each(|operand| self.expression(operand, depth))
            }
            Expr::List(list) => list.elements.iter_mut().try_for_each(|item| self.expression(item, depth)),
            Expr::Map(map) => map.entries.iter_mut().try_for_each(|entry| match &mut entry.expr {
                EntryExpr::MapEntry(entry) => {
                    self.expression(&mut entry.key, depth).and(self.expression(&mut entry.value, depth))
                }
                EntryExpr::StructField(_) => Err("there are no messages".into()),
            }),
            Expr::Comprehension(rounds) => self.rounds(rounds, depth),
            Expr::Struct(_) | Expr::Unspecified => Err("there are no messages".into()),
        }
    }

    fn name(&mut self, name: &str, member: Option<&str>) -> Result<(), String> {
        if self.bound.iter().any(|bound| bound == name) {
            return Ok(());
        }
        let Some((variable, members)) = MEMBERS.into_iter().find(|(variable, _)| *variable == name) else {
            return Err(format!(
                "there is no {name}, but {}",
                MEMBERS.map(|(variable, _)| variable).join(", ")
            ));
        };
        self.variables.insert(variable);
        self.reads_labels |= member.is_some_and(|member| OF_DETECTOR.contains(&member));
        self.is_used_whole |= member.is_none();
        match member.filter(|member| !members.split(' ').any(|known| known == *member)) {
            Some(member) => Err(format!("{name} has no {member}; it has: {members}")),
            None => Ok(()),
        }
    }

    fn rounds(&mut self, rounds: &mut ComprehensionExpr, depth: u16) -> Result<(), String> {
        self.expression(&mut rounds.iter_range, depth)?;
        let counts = matches!(rounds.accu_init.expr, Expr::Literal(_)) && rounds.accu_var.starts_with('@');
        if !counts || !is_given(&rounds.iter_range) {
            return Err(
                "loops are all, exists and exists_one, over a part of the request or a list of literals"
                    .into(),
            );
        }
        let around = self.bound.len();
        self.bound.extend([&rounds.iter_var, &rounds.accu_var].into_iter().chain(&rounds.iter_var2).cloned());
        self.expression(&mut rounds.loop_step, depth)?;
        self.expression(&mut rounds.result, depth)?;
        self.bound.truncate(around);
        let args = vec![
            IdedExpr { id: 0, expr: Expr::Ident(IN_TIME.into()) },
            std::mem::take(&mut rounds.loop_cond),
        ];
        rounds.loop_cond.expr = Expr::Call(CallExpr { func_name: LOGICAL_AND.into(), target: None, args });
        Ok(())
    }
}

/// Returns whether a value is there without being built, so that loops within loops can't make it grow.
fn is_given(expression: &IdedExpr) -> bool {
    match &expression.expr {
        Expr::Ident(_) => true,
        Expr::Select(select) => is_given(&select.operand),
        Expr::Call(call) => call.func_name == INDEX && call.args.first().is_some_and(is_given),
        Expr::List(list) => list.elements.iter().all(|item| matches!(item.expr, Expr::Literal(_))),
        _ => false,
    }
}

fn function(call: &CallExpr) -> Result<(), String> {
    let name = call.func_name.as_str();
    let is_operator = name.contains(|c: char| !c.is_alphanumeric() && c != '_' && c != '.');
    if !is_operator && !FUNCTIONS.contains(&name) {
        return Err(format!("there is no function {name}, but {}", FUNCTIONS.join(", ")));
    }
    if name != "matches" {
        return Ok(());
    }
    let Some(Expr::Literal(LiteralValue::String(pattern))) = call.args.last().map(|last| &last.expr) else {
        return Err("the pattern of matches is a literal".into());
    };
    RegexBuilder::new(pattern.inner())
        .size_limit(MAX_PATTERN_BYTES)
        .build()
        .map(drop)
        .map_err(|error| error.to_string())
}
