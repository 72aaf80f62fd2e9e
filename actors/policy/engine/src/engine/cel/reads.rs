//! Finds the arguments that a CEL condition reads, and infers their types from its literals.

use cel::{
    IdedExpr,
    common::ast::{
        CallExpr, EntryExpr, Expr, LiteralValue,
        operators::{
            CONDITIONAL, EQUALS, GREATER, GREATER_EQUALS, IN, INDEX, LESS, LESS_EQUALS, LOGICAL_AND,
            LOGICAL_NOT, LOGICAL_OR, NOT_EQUALS,
        },
    },
};

use crate::{
    arguments::{Folded, Reads},
    needs::Needs,
};

/// Has `answer` decide what a condition asks of the tool alone, and collects what the rest of it reads.
pub(super) fn fold(condition: &IdedExpr, answer: &dyn Fn(&IdedExpr) -> Option<bool>) -> Folded {
    let part = |part: &IdedExpr| fold(part, answer);
    if let Expr::Call(call) = &condition.expr {
        match (call.func_name.as_str(), call.args.as_slice()) {
            (LOGICAL_AND, [left, right]) => return part(left).and(part(right)),
            (LOGICAL_OR, [left, right]) => return part(left).or(part(right)),
            (LOGICAL_NOT, [operand]) => return !part(operand),
            (CONDITIONAL, [test, then, otherwise]) => return part(test).choose(part(then), part(otherwise)),
            _ => {}
        }
    }
    if is_about_tool(condition)
        && let Some(truth) = answer(condition)
    {
        return Folded::Known(truth);
    }
    let mut reads = Reads::default();
    collect(condition, Needs::empty(), &mut reads);
    Folded::Open(reads)
}

fn is_about_tool(expression: &IdedExpr) -> bool {
    match &expression.expr {
        Expr::Ident(name) => name == "resource",
        _ => operands(expression).into_iter().all(is_about_tool),
    }
}

fn collect(expression: &IdedExpr, expected: Needs, reads: &mut Reads) {
    match (member(expression), &expression.expr) {
        (Some((map, pointer)), _) if is_arguments(map) => reads.add(pointer, expected),
        _ if is_arguments(expression) || is_context(expression) => reads.unnamed = Needs::HOLDERS,
        (Some((map, _)), _) if is_context(map) => {}
        (_, Expr::Call(call)) if let Some(pointer) = asked_for(call) => reads.add(pointer, Needs::empty()),
        _ => {
            for (place, operand) in operands(expression).into_iter().enumerate() {
                collect(operand, expects(expression, place), reads);
            }
        }
    }
}

/// Returns the pointer of `'/a' in context.arguments`.
fn asked_for(call: &CallExpr) -> Option<&str> {
    let [key, map] = call.args.as_slice() else { return None };
    if call.func_name == IN && is_arguments(map) { text(key) } else { None }
}

/// Returns the types that make sense for an operand; none where that is not plain.
fn expects(expression: &IdedExpr, place: usize) -> Needs {
    match &expression.expr {
        Expr::Comprehension(_) if place == 0 => Needs::SETS,
        Expr::Call(call) => match (call.func_name.as_str(), call.args.as_slice()) {
            (EQUALS | NOT_EQUALS | LESS | LESS_EQUALS | GREATER | GREATER_EQUALS, [left, right]) => {
                type_of(left) | type_of(right)
            }
            (IN, _) if place == 1 => Needs::SETS,
            (IN, [_, list]) if matches!(list.expr, Expr::List(_)) => {
                operands(list).into_iter().map(type_of).collect()
            }
            ("startsWith" | "endsWith" | "contains" | "matches", _) => Needs::STRINGS,
            _ => Needs::empty(),
        },
        _ => Needs::empty(),
    }
}

fn type_of(literal: &IdedExpr) -> Needs {
    match &literal.expr {
        Expr::Literal(LiteralValue::String(_)) => Needs::STRINGS,
        Expr::Literal(LiteralValue::Int(_) | LiteralValue::UInt(_) | LiteralValue::Double(_)) => {
            Needs::LONGS | Needs::DECIMALS
        }
        Expr::Literal(LiteralValue::Boolean(_)) => Needs::BOOLEANS,
        Expr::List(_) => Needs::SETS,
        _ => Needs::empty(),
    }
}

/// Splits `map.key` and `map['key']`.
fn member(expression: &IdedExpr) -> Option<(&IdedExpr, &str)> {
    match &expression.expr {
        Expr::Select(select) => Some((&select.operand, &select.field)),
        Expr::Call(call) if call.func_name == INDEX => Some((call.args.first()?, text(call.args.get(1)?)?)),
        _ => None,
    }
}

fn text(expression: &IdedExpr) -> Option<&str> {
    let Expr::Literal(LiteralValue::String(text)) = &expression.expr else { return None };
    Some(text.inner())
}

fn is_context(expression: &IdedExpr) -> bool {
    matches!(&expression.expr, Expr::Ident(name) if name == "context")
}

fn is_arguments(expression: &IdedExpr) -> bool {
    member(expression).is_some_and(|(map, key)| is_context(map) && key == "arguments")
}

fn operands(expression: &IdedExpr) -> Vec<&IdedExpr> {
    match &expression.expr {
        Expr::Select(select) => vec![&select.operand],
        Expr::Call(call) => call.target.as_deref().into_iter().chain(&call.args).collect(),
        Expr::List(list) => list.elements.iter().collect(),
        Expr::Map(map) => {
            let entries = map.entries.iter().flat_map(|entry| match &entry.expr {
                EntryExpr::MapEntry(entry) => vec![&entry.key, &entry.value],
                EntryExpr::StructField(field) => vec![&field.value],
            });
            entries.collect()
        }
        Expr::Comprehension(rounds) => vec![&rounds.iter_range, &rounds.loop_step, &rounds.result],
        Expr::Ident(_) | Expr::Literal(_) | Expr::Struct(_) | Expr::Unspecified => Vec::new(),
    }
}
