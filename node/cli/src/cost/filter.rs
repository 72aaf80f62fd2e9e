//! The flags that filter a report.

use aesp_proto::v1;
use clap::Args;

use crate::failure::Failure;

#[derive(Args, Debug)]
#[command(next_help_heading = "Filters")]
pub(super) struct Filter {
    /// Only the calls of these principals, by name or id.
    #[arg(long, value_delimiter = ',', value_name = "NAME")]
    principal: Vec<String>,
    /// Only calls on behalf of these users, by name or id; '' for those on nobody's.
    #[arg(long, value_delimiter = ',', value_name = "NAME")]
    user: Vec<String>,
    /// Only these tools or outside resources, by name or as prefix*.
    #[arg(long, value_delimiter = ',', value_name = "NAME")]
    tool: Vec<String>,
    /// Only these sessions; '' for charges without one.
    #[arg(long, value_delimiter = ',', value_name = "ID")]
    session: Vec<String>,
    /// Only this cost centre; '' for charges without one. Repeat it for several.
    #[arg(long, alias = "cost-centre", value_name = "NAME")]
    cost_center: Vec<String>,
    /// Only this project; '' for charges without one. Repeat it for several.
    #[arg(long, value_name = "NAME")]
    project: Vec<String>,
    /// Only the cost of these units.
    #[arg(long, value_delimiter = ',')]
    unit: Vec<String>,
    /// Only what adjusts these closed months; '' for what adjusts none.
    #[arg(long, value_delimiter = ',', value_name = "MONTH")]
    adjusts: Vec<String>,
}

impl Filter {
    /// Returns nothing if no flag is given.
    pub(super) fn into_wire(self) -> Option<v1::CostFilter> {
        let filter = v1::CostFilter {
            principals: self.principal,
            users: self.user,
            tools: self.tool,
            sessions: self.session,
            cost_centers: self.cost_center,
            projects: self.project,
            units: self.unit,
            adjusts: self.adjusts,
        };
        (filter != v1::CostFilter::default()).then_some(filter)
    }

    /// Returns the cost centres for a chargeback, which has no other filter.
    pub(super) fn into_cost_centers(mut self) -> Result<Vec<String>, Failure> {
        let cost_centers = std::mem::take(&mut self.cost_center);
        if self.into_wire().is_some() {
            return Err(Failure::usage(
                "--chargeback splits all costs, so its only filter is --cost-center",
                "leave the other filters out, or use --by cost-center in place of --chargeback",
            ));
        }
        Ok(cost_centers)
    }
}

/// The failure for an answer that shows more than was asked for.
pub(super) fn ignored() -> Failure {
    Failure::local(
        "the node ignored the filter",
        "it runs an earlier release: upgrade it, or use another node",
    )
}
