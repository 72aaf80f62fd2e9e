use aesp_proto::v1;
use clap::{Subcommand, builder::NonEmptyStringValueParser};
use serde_json::json;

use super::{console::Format, context::Context, failure::Failure};

const COLUMNS: &[&str] = &[
    "name",
    "incarnation",
    "state",
    "shards",
    "lease_age_ms",
    "sessions",
    "calls",
    "runtimes",
    "behind",
    "version",
    "protocol",
    "datacenter",
    "zone",
    "endpoint",
];

const TOKEN_COLUMNS: &[&str] = &["token_id", "state", "node", "created_at_ms", "expires_at_ms", "used_by"];

/// The nodes of the cluster.
#[derive(Subcommand, Debug)]
pub enum Cluster {
    /// Show each node's shards, lease age, load and failing background jobs.
    #[command(visible_alias = "show", visible_alias = "list")]
    Status {
        /// List every background job of every node, not only the failing ones.
        #[arg(long)]
        jobs: bool,
    },
    /// Make a node hand over all its shards. It keeps serving as a gateway until it is stopped.
    Drain {
        /// The node's name or incarnation.
        node: String,
    },
    /// Rebalance shards across the nodes now.
    Rebalance,
    /// Create a token that lets one new node join with aesp node join. The token is shown once.
    JoinToken {
        /// The only node name that can join with the token [default: any name that no live node has].
        #[arg(long, value_parser = NonEmptyStringValueParser::new())]
        node: Option<String>,
        /// A host name or address at which clients will reach the node, for its certificate; may be repeated.
        #[arg(long = "host", value_name = "NAME")]
        hosts: Vec<String>,
        /// How long the token is valid, such as 90s, 15m or 2h; at most 24h.
        #[arg(long, default_value = "15m", value_parser = crate::when::seconds_up_to_a_day)]
        ttl: u32,
    },
    /// List open join tokens, and the outcome of the others from the last day.
    JoinTokens,
    /// Revoke a join token.
    RevokeJoinToken {
        /// The token id, from aesp cluster join-tokens.
        token_id: String,
    },
    /// Declare a node dead if it has stopped renewing its lease. A live node is drained instead.
    Remove {
        /// The node's name or incarnation.
        node: String,
    },
}

impl Cluster {
    /// Runs the command.
    pub async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut cluster = ctx.client()?.cluster();
        match self {
            Self::Status { jobs } => {
                let answer = cluster.get_cluster_status(v1::GetClusterStatusRequest {}).await?;
                ctx.console.list("ClusterStatus", answer.get_ref(), "nodes", COLUMNS)?;
                if ctx.console.format == Format::Json {
                    return Ok(());
                }
                show_jobs(ctx, answer.get_ref(), jobs)
            }
            Self::Drain { node } => {
                ctx.show("DrainNodeResponse", cluster.drain_node(v1::DrainNodeRequest { node }).await?)
            }
            Self::JoinToken { node, hosts, ttl } => {
                let node = node.unwrap_or_default();
                let request = v1::CreateJoinTokenRequest { node: node.clone(), hosts, ttl_seconds: ttl };
                let answer = cluster.create_join_token(request).await?;
                let fingerprint = answer.get_ref().ca_fingerprint.clone();
                ctx.show("CreateJoinTokenResponse", answer)?;
                let name = if node.is_empty() { "NAME" } else { &node };
                ctx.console.note(&format!(
                    "\nThe token is not shown again, and is valid for one node.\n\
                     Next, on the new machine:  aesp node join --name {name} --endpoint {endpoint} \\\n  \
                     --ca-fingerprint {fingerprint} --token-file FILE",
                    endpoint = ctx.endpoint_or("HOST")?,
                ))
            }
            Self::JoinTokens => {
                let answer = cluster.list_join_tokens(v1::ListJoinTokensRequest {}).await?;
                ctx.show_list("ListJoinTokensResponse", answer, "tokens", TOKEN_COLUMNS)
            }
            Self::RevokeJoinToken { token_id } => {
                let request = v1::RevokeJoinTokenRequest { token_id };
                ctx.show("RevokeJoinTokenResponse", cluster.revoke_join_token(request).await?)
            }
            Self::Rebalance => {
                let answer = cluster.rebalance_cluster(v1::RebalanceClusterRequest {}).await?;
                ctx.show("RebalanceClusterResponse", answer)
            }
            Self::Remove { node } => {
                ctx.show("RemoveNodeResponse", cluster.remove_node(v1::RemoveNodeRequest { node }).await?)
            }
        }
    }
}

/// Shows the nodes' background jobs: `all`, or those that fail or are more than a minute overdue.
fn show_jobs(ctx: &Context, status: &v1::ClusterStatus, all: bool) -> Result<(), Failure> {
    let jobs = status.nodes.iter().flat_map(|node| node.jobs.iter().map(move |job| (node, job)));
    let rows: Vec<_> = jobs
        .filter(|(_, job)| all || !job.error.is_empty() || job.lag_ms > 60_000)
        .map(|(node, job)| {
            json!({
                "node": node.name, "job": job.name, "last_success_at_ms": job.last_success_at_ms,
                "failures": job.failures, "lag_ms": job.lag_ms, "failed_at_ms": job.failed_at_ms, "error": job.error,
            })
        })
        .collect();
    if rows.is_empty() {
        return Ok(());
    }
    ctx.console.line("")?;
    let columns = ["node", "job", "last_success_at_ms", "failures", "lag_ms", "failed_at_ms", "error"];
    ctx.console.rows("ClusterStatus", status, |_| rows, &columns)
}
