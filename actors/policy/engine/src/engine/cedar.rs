use cedar_policy_core::{
    ast::{BinaryOp, Expr, ExprKind, Literal, UnaryOp, ValueKind, Var},
    evaluator::Evaluator,
};

use super::{Case, Engine};
use crate::{
    CedarType, Resource,
    arguments::{Folded, Reads},
    entities::Slice,
    index::Entry,
    needs::Needs,
};

/// The built-in engine. It is asked policy by policy, so that no sets have to be kept or copied, and it can be stopped in between.
#[derive(Debug)]
pub(crate) struct Cedar;

impl Cedar {
    /// Evaluates what the index has left of a policy.
    pub(crate) fn evaluate(entry: &Entry, evaluator: Option<&Evaluator<'_>>) -> Result<bool, String> {
        let Some(residual) = &entry.residual else { return Ok(true) };
        let evaluator = evaluator.ok_or("the request was not put in Cedar's terms")?;
        let value = evaluator.interpret(residual, entry.policy.as_ref().env());
        match value.map_err(|error| error.to_string())?.value {
            ValueKind::Lit(Literal::Bool(holds)) => Ok(holds),
            _ => Err("the condition is neither true nor false".into()),
        }
    }
}

impl Engine for Cedar {
    fn holds(&self, entry: &Entry, case: &Case<'_>) -> Result<bool, String> {
        Self::evaluate(entry, case.cedar.as_ref())
    }

    fn reads(&self, entry: &Entry, tool: Option<&Resource<'_>>) -> Reads {
        if !entry.needs.intersects(Needs::HOLDERS) {
            return Reads::default();
        }
        let Some(residual) = entry.residual.as_deref() else { return Reads::default() };
        let tool = if entry.needs.contains(Needs::RESOURCE) { tool } else { None };
        let slice = tool.and_then(|tool| Slice::of_resource(tool).ok());
        fold(residual, entry, slice.as_ref().map(Slice::evaluator).as_ref()).reads()
    }
}

/// Answers what a condition asks of the tool alone, and collects what the rest of it reads.
fn fold(condition: &Expr, entry: &Entry, tool: Option<&Evaluator<'_>>) -> Folded {
    let part = |part: &Expr| fold(part, entry, tool);
    match condition.expr_kind() {
        ExprKind::And { left, right } => part(left).and(part(right)),
        ExprKind::Or { left, right } => part(left).or(part(right)),
        ExprKind::UnaryApp { op: UnaryOp::Not, arg } => !part(arg),
        ExprKind::If { test_expr, then_expr, else_expr } => {
            part(test_expr).choose(part(then_expr), part(else_expr))
        }
        _ => {
            let value = match tool {
                Some(tool) if is_about_tool(condition) => {
                    tool.interpret(condition, entry.policy.as_ref().env()).ok()
                }
                _ => None,
            };
            match value.map(|value| value.value) {
                Some(ValueKind::Lit(Literal::Bool(truth))) => Folded::Known(truth),
                _ => Folded::Open(reads(condition)),
            }
        }
    }
}

fn is_about_tool(condition: &Expr) -> bool {
    let other = |part: &Expr| matches!(part.expr_kind(), ExprKind::Var(Var::Action | Var::Context));
    !Needs::of(condition).contains(Needs::PRINCIPALS) && !condition.subexpressions().any(other)
}

fn reads(condition: &Expr) -> Reads {
    let mut reads = Reads::default();
    for part in condition.subexpressions() {
        let ExprKind::BinaryApp { op: BinaryOp::HasTag | BinaryOp::GetTag, arg1, arg2 } = part.expr_kind()
        else {
            continue;
        };
        match (holder(arg1), arg2.expr_kind()) {
            (Some(holder), ExprKind::Lit(Literal::String(pointer))) => reads.add(pointer, holder.need()),
            _ => reads.unnamed |= Needs::of(arg1) & Needs::HOLDERS,
        }
    }
    reads
}

/// Returns the type of the arguments in an entity such as `context.arguments.longs`.
fn holder(entity: &Expr) -> Option<CedarType> {
    let ExprKind::GetAttr { expr, attr } = entity.expr_kind() else { return None };
    let of_arguments = matches!(expr.expr_kind(), ExprKind::GetAttr { attr, .. } if attr == "arguments");
    CedarType::ALL.into_iter().find(|one| of_arguments && attr == one.holder())
}
