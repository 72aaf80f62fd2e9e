//! Lists arguments that policies read and contracts hide, each with a fix.

use aesp_catalog::{CedarType, Contract, Declared};
use aesp_governance::TenantView;
use aesp_policy::{BlindSpot, Resource, Snapshot};

/// Longer pointers are cut in messages. No contract shows one.
const MAX_POINTER_BYTES: usize = 200;

/// An argument that a policy reads and one version of a contract hides.
pub(crate) struct Hidden {
    /// The policy's id, with `platform:` before that of a guard-rail.
    pub(crate) policy: String,
    pub(crate) tool: String,
    pub(crate) version: String,
    pub(crate) pointer: String,
    /// As that of [`BlindSpot`].
    pub(crate) strict: bool,
    /// Whether another version is the default one.
    pub(super) is_replaced: bool,
    cause: String,
    pub(crate) remedy: String,
}

impl Hidden {
    /// Says what is wrong, with these words for the policy.
    pub(crate) fn describe(&self, policy: &str) -> String {
        format!("{policy} reads the argument {:?}{}", self.pointer, self.cause)
    }
}

/// Finds what the versions in service hide from these policies, by tool.
pub(crate) fn in_service(policies: &Snapshot, view: &TenantView) -> Vec<Hidden> {
    let mut found = Vec::new();
    for compiled in view.catalog.all().take_while(|_| policies.reads_arguments()) {
        let contract = compiled.contract();
        let default = view.catalog.find(contract.name(), None).map(|default| default.contract().version());
        for mut hidden in of(policies, &compiled.resource(view.id), contract, view) {
            if let Some(default) = default.filter(|default| *default != contract.version()) {
                hidden.is_replaced = true;
                hidden.remedy = format!(
                    "retire it: aesp tool retire {} {} --reason 'replaced by {default}' --tenant {}",
                    hidden.tool, hidden.version, view.name
                );
            }
            found.push(hidden);
        }
    }
    found.sort_by(|a, b| (&a.tool, &a.version).cmp(&(&b.tool, &b.version)));
    found
}

/// Finds what a contract hides from these policies. The remedies are commands for the tenant of `view`.
pub(super) fn of(
    policies: &Snapshot,
    tool: &Resource<'_>,
    contract: &Contract,
    view: &TenantView,
) -> Vec<Hidden> {
    let spots = policies.blind_spots(tool, contract.policy_visible()).into_iter();
    let found = spots.filter_map(|mut spot| {
        let declared = contract.declares(&spot.pointer);
        // A rule about many tools doesn't expect each of them to take the argument.
        if declared == Declared::Not && !spot.is_sole_tool {
            return None;
        }
        spot.pointer.truncate(spot.pointer.floor_char_boundary(MAX_POINTER_BYTES));
        let (cause, remedy) = explain(&spot, declared, contract, view);
        Some(Hidden {
            policy: spot.source.split('@').next().unwrap_or_default().to_owned(),
            tool: contract.name().to_owned(),
            version: contract.version().to_string(),
            pointer: spot.pointer,
            strict: spot.strict,
            is_replaced: false,
            cause,
            remedy,
        })
    });
    found.collect()
}

fn explain(spot: &BlindSpot, declared: Declared, contract: &Contract, view: &TenantView) -> (String, String) {
    let name = contract.name();
    let version = contract.version();
    let invisible = format!(", which the contract {name}@{version} doesn't make visible to policies");
    let read_as = spot.read_as.iter().map(|one| one.as_str()).collect::<Vec<_>>().join(" or ");
    let narrow = "or leave the tool out with a condition on resource.name or resource.version";
    let retype = |real: CedarType| {
        format!("read it as {} (in Cedar: context.arguments.{}), {narrow}", real.as_str(), real.holder())
    };
    let expose = |listed: Option<CedarType>| {
        let argument = listed.map(|listed| {
            format!(" --argument '{}={}'", spot.pointer.replace('\'', r"'\''"), listed.as_str())
        });
        let tenant = &view.name;
        format!(
            "make it visible: aesp tool expose {name} --contract {version}{} --tenant {tenant}",
            argument.unwrap_or_default()
        )
    };
    match (spot.shown_as, declared) {
        (Some(shown), _) => (
            format!(
                " as {read_as}, but the contract {name}@{version} makes it visible as {}",
                shown.as_str()
            ),
            retype(shown),
        ),
        (None, Declared::Not) => (
            format!("{invisible}: its parameters don't declare it"),
            format!(
                "correct the pointer (aesp tool show {name} --contract {version} lists the parameters), {narrow}"
            ),
        ),
        (None, Declared::Structured) => (
            format!("{invisible}: it is neither a scalar nor a list of strings"),
            format!("read a member of it, {narrow}"),
        ),
        (None, Declared::Untyped) => {
            (invisible, expose(Some(spot.read_as.first().copied().unwrap_or(CedarType::String))))
        }
        (None, Declared::As(real)) if spot.read_as.is_empty() || spot.read_as.contains(&real) => {
            let needs_type = !contract.shows_by_default(&spot.pointer);
            (invisible, expose(needs_type.then_some(real)))
        }
        (None, Declared::As(real)) => {
            (format!(" as {read_as}{invisible} and declares as {}", real.as_str()), retype(real))
        }
    }
}
