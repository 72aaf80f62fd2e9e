//! Prices and a hard budget for the workload's tenant, and what the Host says was spent.

use std::{fs, path::Path};

use aesp_proto::Entropy;
use aesp_sdk::v1::{
    BudgetDefinition, CreateBudgetRequest, CreateRateCardRequest, GetUsageReportRequest, ListBudgetsRequest,
    Rate, RateCard,
};
use aesp_tests::until;
use anyhow::{Context, ensure};
use tokio_util::sync::CancellationToken;

use super::{Ground, agent::Agent, open};
use crate::{access::Access, history::Recorder, tools::Tool};

/// Lasts for the first hundred calls or so.
const FIRST_AMOUNT: i64 = 100_000;

/// How the budget stands, in micro-units.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Standing {
    pub(crate) amount: i64,
    pub(crate) spent: i64,
    pub(crate) held: i64,
}

impl Standing {
    pub(crate) fn left(self) -> i64 {
        self.amount - self.spent - self.held
    }
}

/// What the Host reports after the last call, in micro-units.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Books {
    pub(crate) budget: Standing,
    pub(crate) reported: i64,
    pub(crate) exported: i64,
}

/// The costs of the workload's tenant, as its administrator sees them.
pub(crate) struct Spending<'a> {
    pub(crate) access: &'a Access,
    pub(crate) ground: &'a Ground,
}

impl Spending<'_> {
    fn tenant_id(&self) -> String {
        self.ground.tenant.id().to_owned()
    }

    /// Creates the rate card and the budget, before the first call.
    pub(crate) async fn begin(&self) -> anyhow::Result<()> {
        let rate = |tool: Tool| Rate {
            tool: tool.name().into(),
            unit: "call".into(),
            price_micros: tool.price_micros(),
            ..Rate::default()
        };
        let card = RateCard { rates: Tool::PRICED.map(rate).into(), ..RateCard::default() };
        let request = CreateRateCardRequest { tenant_id: self.tenant_id(), card: Some(card) };
        self.access.administrator()?.costs().create_rate_card(request).await?;
        self.set_amount(FIRST_AMOUNT).await
    }

    pub(crate) async fn set_amount(&self, amount: i64) -> anyhow::Result<()> {
        let budget =
            BudgetDefinition { name: "chaos".into(), amount, auto_shutdown: true, ..Default::default() };
        let request =
            CreateBudgetRequest { tenant_id: self.tenant_id(), budget: Some(budget), replace: true };
        let client = self.access.administrator()?;
        let set = async || {
            client.costs().create_budget(request.clone()).await?;
            Ok(())
        };
        until("the budget is set", set).await
    }

    pub(crate) async fn standing(&self) -> anyhow::Result<Standing> {
        let client = self.access.administrator()?;
        let list = async || {
            let request = ListBudgetsRequest { tenant_id: self.tenant_id(), ..Default::default() };
            Ok(client.costs().list_budgets(request).await?.into_inner().budgets)
        };
        let status = until("the budget is listed", list).await?.pop().context("the budget is gone")?;
        let amount = status.budget.context("the budget has no definition")?.amount;
        Ok(Standing { amount, spent: status.spent_micros, held: status.held_micros })
    }

    /// Calls each priced tool at each node until a call fails. Returns those failures that the budget could have covered.
    pub(crate) async fn drain(&self, recorder: &Recorder) -> anyhow::Result<Vec<String>> {
        let mut wrong = Vec::new();
        for node in 0..self.access.endpoints.len() {
            let clients = self.access.clients(&self.ground.credentials(), node)?;
            let stop = CancellationToken::new();
            let agent = Agent {
                session: open(&clients[0], &stop).await?,
                clients,
                name: String::new(),
                pace: Default::default(),
                random: Entropy::from_seed(0),
                recorder: recorder.clone(),
                stop,
            };
            for tool in Tool::PRICED {
                let price = tool.price_micros();
                let before = self.standing().await?.left();
                // The last of these is one too many.
                for number in 0..=before.max(0) / price {
                    let call = agent.call(tool, format!("{}-{number}", tool.name()), &mut 0).await;
                    let key = call.key.clone();
                    let end = call.end.clone();
                    recorder.call(call);
                    if !end.is_success() {
                        // A late outcome may have released a reservation since the refusal.
                        let left = self.standing().await?.left().min(before - number * price);
                        if left >= price {
                            wrong.push(format!(
                                "{key} costs {price} of the {left} left, and ended as {}",
                                end.name()
                            ));
                        }
                        break;
                    }
                }
            }
        }
        Ok(wrong)
    }

    /// Reads the budget, the usage report and the FOCUS export, which `folder` gets.
    pub(crate) async fn books(&self, folder: &Path) -> anyhow::Result<Books> {
        let client = self.access.administrator()?;
        let report = async || {
            let request = GetUsageReportRequest { tenant_id: self.tenant_id(), ..Default::default() };
            Ok(client.costs().get_usage_report(request).await?.into_inner().total_micros)
        };
        let reported = until("the usage is reported", report).await?;
        let file = folder.join("focus.csv");
        let mut command = self.access.command();
        command.args(["cost", "export", "--format", "focus", "--tenant", self.ground.tenant.name(), "-f"]);
        let output = command.arg(&file).output().await.context("aesp cost export does not start")?;
        ensure!(
            output.status.success(),
            "aesp cost export: {}",
            String::from_utf8_lossy(&output.stderr).trim()
        );
        Ok(Books { budget: self.standing().await?, reported, exported: billed(&fs::read_to_string(file)?)? })
    }
}

/// Sums the column `BilledCost`, in micro-units.
fn billed(focus: &str) -> anyhow::Result<i64> {
    let mut cells = focus.lines().filter_map(|line| line.split(',').next());
    ensure!(cells.next() == Some("BilledCost"), "the export's first column is not BilledCost");
    let micros = |cell: &str| -> anyhow::Result<i64> {
        let (units, fraction) = cell.split_once('.').unwrap_or((cell, ""));
        format!("{units}{fraction:0<6}").parse().with_context(|| format!("BilledCost is {cell:?}"))
    };
    cells.map(micros).sum()
}
