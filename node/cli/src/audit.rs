mod export;
mod filter;
mod index;
mod manifest;
mod retention;
mod search;
mod stats;
mod tiles;

use clap::Subcommand;

pub(super) use self::{filter::Times, search::follow};
use super::{
    audit_sink::AuditSink,
    context::Context,
    failure::Failure,
    platform_log::{self, HeadProof, VerifyAnchors},
    proof::{self, Consistency, LogKey, Prove, Trusted},
    receipt::VerifyReceipt,
    verify::Verify,
};

#[derive(Subcommand, Debug)]
pub(crate) enum Audit {
    /// Search events, or follow them as they happen.
    #[command(visible_alias = "query", visible_alias = "list")]
    Search(Box<search::Search>),
    /// Count events.
    Stats(Box<stats::Stats>),
    /// Export a tenant's log: as JSON Lines, complete and with proofs, or in a format for other programs.
    Export(Box<export::Export>),
    /// Write the sealed log to a directory in the C2SP tlog-tiles layout.
    Tiles(tiles::Tiles),
    /// Verify an export offline, and report the first event that was changed, removed, inserted or moved.
    Verify(Verify),
    /// Verify receipts: that the Host acknowledged their events, and that the log still contains them.
    VerifyReceipt(VerifyReceipt),
    /// Manage the search index.
    #[command(subcommand)]
    Index(index::Index),
    /// Show the latest signed checkpoint of the log.
    Checkpoint {
        #[command(flatten)]
        trusted: Trusted,
    },
    /// Prove that an event is in the log.
    Prove(Prove),
    /// Prove that the log was only appended to between two sizes.
    Consistency(Consistency),
    /// Manage the log keys, which sign checkpoints.
    Key {
        #[command(subcommand)]
        key: LogKey,
    },
    /// Show the checkpoint of the platform log, whose leaves are the heads of all audit logs.
    PlatformLog {
        #[command(flatten)]
        trusted: platform_log::Trusted,
    },
    /// Prove that a checkpoint of the log is in the platform log.
    HeadProof(HeadProof),
    /// List the witnesses of the platform log, and the last checkpoint that each cosigned.
    Witnesses,
    /// Clear a witness's recorded cosignature and faults, so that the Host starts over with it.
    ResetWitness {
        /// The witness's name, from aesp audit witnesses.
        name: String,
    },
    /// Verify the anchored checkpoints of the platform log, and report the first inconsistent one.
    VerifyAnchors(Box<VerifyAnchors>),
    /// Manage sinks, the external systems to which events are streamed.
    #[command(subcommand)]
    Sink(AuditSink),
    /// Manage how long events are kept.
    #[command(subcommand)]
    Retention(retention::Retention),
    /// Manage legal holds, which keep events beyond their retention period.
    #[command(subcommand)]
    Hold(retention::Hold),
    /// Permanently erase the recorded data of a user or account by destroying its key.
    Erase(retention::Erase),
    /// List erasures: when, by which rule or principal, and how many events.
    Destructions(retention::Destructions),
    /// Manage the cold archive, which holds the oldest events.
    #[command(subcommand)]
    Archive(retention::Archive),
    /// Report who could use each tool, and who did.
    AccessReport(retention::AccessReport),
}

impl Audit {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        match self {
            Self::Search(search) => search.run(ctx).await,
            Self::Stats(stats) => stats.run(ctx).await,
            Self::Export(export) => export.run(ctx).await,
            Self::Tiles(tiles) => tiles.run(ctx).await,
            Self::Verify(verify) => match verify.manifest() {
                Some(manifest) => manifest::verify(ctx, verify.file(), manifest, verify.keys()),
                None => verify.run(ctx).await,
            },
            Self::VerifyReceipt(verify) => verify.run(ctx).await,
            Self::Index(index) => index.run(ctx).await,
            Self::Checkpoint { trusted } => proof::checkpoint(ctx, &trusted).await,
            Self::Prove(prove) => prove.run(ctx).await,
            Self::Consistency(consistency) => consistency.run(ctx).await,
            Self::Key { key } => key.run(ctx).await,
            Self::PlatformLog { trusted } => platform_log::platform_log(ctx, &trusted).await,
            Self::HeadProof(proof) => proof.run(ctx).await,
            Self::Witnesses => platform_log::witnesses(ctx).await,
            Self::ResetWitness { name } => platform_log::reset_witness(ctx, name).await,
            Self::VerifyAnchors(verify) => verify.run(ctx).await,
            Self::Sink(sink) => sink.run(ctx).await,
            Self::Retention(retention) => retention.run(ctx).await,
            Self::Hold(hold) => hold.run(ctx).await,
            Self::Erase(erase) => erase.run(ctx).await,
            Self::Destructions(destructions) => destructions.run(ctx).await,
            Self::Archive(archive) => archive.run(ctx).await,
            Self::AccessReport(report) => report.run(ctx).await,
        }
    }
}
