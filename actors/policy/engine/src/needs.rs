use cedar_policy_core::ast::{BinaryOp, EntityUID, Expr, ExprKind, Literal, Var};

bitflags::bitflags! {
    /// What the conditions of policies read. What none of the candidates reads is not built for a decision: putting a request in
    /// Cedar's terms costs more than evaluating it.
    ///
    /// INVARIANT: a condition comes to the same with what it needs as with everything. Entities are compared by name, so that an
    /// attribute of theirs matters only where it is named; records are compared as wholes, and are built as wholes.
    #[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
    pub(crate) struct Needs: u32 {
        // Of the context.
        const NOW = 1;
        const SOURCE_IP = 1 << 1;
        const SESSION = 1 << 2;
        const ARGUMENTS = 1 << 3;
        const AUTHENTICATION = 1 << 4;
        const HISTORY = 1 << 5;
        const ENVIRONMENT = 1 << 6;
        const BUDGET = 1 << 7;
        // The entities that hold the arguments.
        const STRINGS = 1 << 8;
        const LONGS = 1 << 9;
        const BOOLEANS = 1 << 10;
        const DECIMALS = 1 << 11;
        const SETS = 1 << 12;
        /// The one who asks, and those whom the request names.
        const PRINCIPALS = 1 << 13;
        const RESOURCE = 1 << 14;
        /// The ancestors of any entity.
        const HIERARCHY = 1 << 15;
        // Of a tool.
        const NAME = 1 << 16;
        const VERSION = 1 << 17;
        const EFFECTS = 1 << 18;
        const RISK = 1 << 19;
        const CLASSIFICATION = 1 << 20;
        const TAGS = 1 << 21;
        const DEVELOPMENT = 1 << 22;
        /// What the detector finds.
        const LABELS = 1 << 23;
        const THREAT = 1 << 24;
        const TOOLSET = 1 << 25;
    }
}

impl Needs {
    /// Arguments of every type.
    pub(crate) const HOLDERS: Self =
        Self::STRINGS.union(Self::LONGS).union(Self::BOOLEANS).union(Self::DECIMALS).union(Self::SETS);

    /// Returns what a condition reads; everything when that is not plain to see.
    pub(crate) fn of(condition: &Expr) -> Self {
        let is_context = |part: &Expr| matches!(part.expr_kind(), ExprKind::Var(Var::Context));
        let mut needs = Self::empty();
        let mut contexts = 0;
        let mut accesses = 0;
        for part in condition.subexpressions() {
            contexts += usize::from(is_context(part));
            needs |= match part.expr_kind() {
                ExprKind::GetAttr { expr, attr } | ExprKind::HasAttr { expr, attr } => {
                    accesses += usize::from(is_context(expr));
                    Self::of_attribute(attr)
                }
                ExprKind::ExtHasAttr { expr, attrs } => {
                    accesses += usize::from(is_context(expr));
                    attrs.iter().map(|attr| Self::of_attribute(attr)).collect()
                }
                ExprKind::Var(Var::Principal) => Self::PRINCIPALS,
                ExprKind::Var(Var::Resource) => Self::RESOURCE,
                ExprKind::Lit(Literal::EntityUID(entity)) => Self::of_entity(entity),
                ExprKind::BinaryApp { op: BinaryOp::In, .. } => Self::HIERARCHY,
                // No wildcard: whatever Cedar adds has to be thought about here.
                ExprKind::Var(Var::Action | Var::Context)
                | ExprKind::Lit(_)
                | ExprKind::Slot(_)
                | ExprKind::Unknown(_)
                | ExprKind::If { .. }
                | ExprKind::And { .. }
                | ExprKind::Or { .. }
                | ExprKind::UnaryApp { .. }
                | ExprKind::BinaryApp { .. }
                | ExprKind::ExtensionFunctionApp { .. }
                | ExprKind::Like { .. }
                | ExprKind::Is { .. }
                | ExprKind::Set(_)
                | ExprKind::Record(_) => Self::empty(),
            };
        }
        // Otherwise the context is used as a whole.
        if contexts == accesses { needs } else { Self::all() }
    }

    /// Returns what an attribute of this name needs, whoever has it. The others are there whenever their entity or record is.
    fn of_attribute(name: &str) -> Self {
        match name {
            "now" => Self::NOW,
            "sourceIp" => Self::SOURCE_IP,
            "session" => Self::SESSION,
            "toolset" => Self::TOOLSET,
            "arguments" => Self::ARGUMENTS,
            "authentication" => Self::AUTHENTICATION,
            "history" => Self::HISTORY,
            "environment" => Self::ENVIRONMENT,
            "budget" | "costCenter" | "project" => Self::BUDGET,
            "riskScore" | "threatFlags" => Self::THREAT,
            "strings" => Self::STRINGS,
            "longs" => Self::LONGS,
            "booleans" => Self::BOOLEANS,
            "decimals" => Self::DECIMALS,
            "sets" => Self::SETS,
            "onBehalfOf" | "owner" => Self::PRINCIPALS,
            "name" => Self::NAME,
            "version" => Self::VERSION,
            "effects" => Self::EFFECTS,
            "risk" => Self::RISK,
            "classification" => Self::CLASSIFICATION,
            "tags" => Self::TAGS,
            "development" => Self::DEVELOPMENT,
            "labels" | "dataClassification" => Self::LABELS,
            _ => Self::empty(),
        }
    }

    /// An entity that a condition names may be one of the request's.
    fn of_entity(entity: &EntityUID) -> Self {
        match entity.entity_type().name().basename().as_ref() {
            "Role" | "Group" | "Tag" | "Classification" | "Action" => Self::empty(),
            "Principal" => Self::PRINCIPALS,
            "Tenant" | "Session" | "Tool" | "Data" => Self::RESOURCE,
            _ => Self::all(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_read_is_needed() {
        for (condition, needs) in [
            ("context.depth > 1", Needs::empty()),
            (r#"context["n\u{6f}w"] > datetime("2026-01-01")"#, Needs::NOW),
            ("if true then context has sourceIp else false", Needs::SOURCE_IP),
            ("context has authentication.acr", Needs::AUTHENTICATION),
            (r#"[context.arguments.longs.hasTag("/n")].contains(true)"#, Needs::ARGUMENTS | Needs::LONGS),
            (r#"context.history.tools.contains("t")"#, Needs::HISTORY),
            (r#"resource.risk == "HIGH""#, Needs::RESOURCE | Needs::RISK),
            (r#"principal in AESP::Role::"r""#, Needs::PRINCIPALS | Needs::HIERARCHY),
            (r#"AESP::Tool::"t".development"#, Needs::RESOURCE | Needs::DEVELOPMENT),
            ("context has onBehalfOf", Needs::PRINCIPALS),
            ("context == {}", Needs::all()),
            ("{a: context}.a.now == 1", Needs::all()),
            ("(if true then context else context).depth == 1", Needs::all()),
            (r#"AESP::Counts::"total".hasTag("t")"#, Needs::all()),
        ] {
            assert_eq!(Needs::of(&condition.parse().expect(condition)), needs, "{condition}");
        }
    }
}
