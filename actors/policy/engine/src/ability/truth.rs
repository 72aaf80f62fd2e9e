//! Evaluates a condition without the context of a request, in Kleene's three-valued logic.

use cedar_policy_core::{
    ast::{Expr, ExprKind, Literal, UnaryOp, ValueKind, Var},
    evaluator::Evaluator,
};

use crate::index::Entry;

/// In this order, a conjunction is the minimum and a disjunction the maximum.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Truth {
    #[default]
    False,
    /// It depends on the request.
    Open,
    True,
}

impl Truth {
    /// Returns what is known if it may be this or the other.
    pub(super) fn either(self, other: Self) -> Self {
        if self == other { self } else { Self::Open }
    }
}

/// Returns whether a policy applies to a request within its scope. Only Cedar's conditions can be looked into.
pub(super) fn of(entry: &Entry, evaluator: Option<&Evaluator<'_>>) -> Truth {
    let cedar = match (entry.residual.as_deref(), evaluator) {
        (None, _) => Truth::True,
        (Some(condition), Some(evaluator)) => fold(condition, entry, evaluator),
        (Some(_), None) => Truth::Open,
    };
    if entry.engine.is_some() { cedar.min(Truth::Open) } else { cedar }
}

fn fold(condition: &Expr, entry: &Entry, evaluator: &Evaluator<'_>) -> Truth {
    let part = |part: &Expr| fold(part, entry, evaluator);
    match condition.expr_kind() {
        ExprKind::And { left, right } => part(left).min(part(right)),
        ExprKind::Or { left, right } => part(left).max(part(right)),
        ExprKind::UnaryApp { op: UnaryOp::Not, arg } => match part(arg) {
            Truth::False => Truth::True,
            Truth::Open => Truth::Open,
            Truth::True => Truth::False,
        },
        ExprKind::If { test_expr, then_expr, else_expr } => match part(test_expr) {
            Truth::False => part(else_expr),
            Truth::Open => part(then_expr).either(part(else_expr)),
            Truth::True => part(then_expr),
        },
        _ if reads_request(condition) => Truth::Open,
        _ => match evaluator.interpret(condition, entry.policy.as_ref().env()).map(|value| value.value) {
            Ok(ValueKind::Lit(Literal::Bool(true))) => Truth::True,
            Ok(ValueKind::Lit(Literal::Bool(false))) => Truth::False,
            _ => Truth::Open,
        },
    }
}

/// Returns whether it reads more of the context than the environment, which is a setting of the tenant.
fn reads_request(condition: &Expr) -> bool {
    let is_context = |part: &Expr| matches!(part.expr_kind(), ExprKind::Var(Var::Context));
    let is_environment = |part: &Expr| match part.expr_kind() {
        ExprKind::GetAttr { expr, attr } => attr == "environment" && is_context(expr),
        _ => false,
    };
    let contexts = condition.subexpressions().filter(|part| is_context(part)).count();
    contexts > condition.subexpressions().filter(|part| is_environment(part)).count()
}
