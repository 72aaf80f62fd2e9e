//! Commands for the audit log's checkpoints, proofs and log keys. Every proof is verified locally before it is printed.

use aesp_audit::{Handover, LogKey as PublicLogKey, PublicKey, certified, trusted_log_keys};
use aesp_merkle::{Checkpoint, Hash, Verifier, leaf_hash, proof::is_consistent, root_of_path};
use aesp_proto::v1;
use clap::{Args, Subcommand};

use super::{context::Context, failure::Failure, render, verify::public_key};

/// The key that the operator published.
#[derive(Args, Debug)]
pub(crate) struct Trusted {
    /// A public key that signs checkpoints, in hex or base64; may be repeated. An older key is enough: signed hand-overs link it to
    /// its successors. Without any, no signature is checked.
    #[arg(long = "log-key", value_name = "HEX", value_parser = public_key)]
    keys: Vec<PublicKey>,
}

#[derive(Args, Debug)]
pub(crate) struct Prove {
    /// The event's id.
    #[arg(long, value_name = "ID", required_unless_present = "index", conflicts_with = "index")]
    event: Option<String>,
    /// The event's leaf index in the log, counted from 0, instead of --event.
    #[arg(long, value_name = "LEAF")]
    index: Option<u64>,
    /// The tree size for the proof [default: the latest].
    #[arg(long, default_value_t = 0)]
    size: u64,
    #[command(flatten)]
    trusted: Trusted,
}

#[derive(Args, Debug)]
pub(crate) struct Consistency {
    /// The smaller tree size.
    #[arg(long, value_name = "SIZE")]
    from: u64,
    /// The larger tree size [default: the latest].
    #[arg(long, default_value_t = 0, value_name = "SIZE")]
    to: u64,
    #[command(flatten)]
    trusted: Trusted,
}

/// The keys that sign checkpoints.
#[derive(Subcommand, Debug)]
pub(crate) enum LogKey {
    /// Show the public log keys, oldest first. The last one is the current signing key.
    #[command(visible_alias = "show", visible_alias = "list")]
    Status,
    /// Create the next log key for all tenants. The previous key signs only the hand-over to it.
    Rotate,
}

impl Trusted {
    pub(super) fn keys(&self) -> &[PublicKey] {
        &self.keys
    }

    /// Checks the checkpoint `note`, if there is one: its signature, and that it states `origin`, `size` and `root`.
    ///
    /// The signing key may also be linked to a trusted key by hand-overs, which are fetched from the Host.
    pub(super) async fn check(
        &self,
        ctx: &Context,
        tenant_id: String,
        note: &str,
        origin: &str,
        size: u64,
        root: &[u8],
    ) -> Result<(), Failure> {
        if note.is_empty() {
            return if self.keys.is_empty() { Ok(()) } else { Err(unsigned()) };
        }
        let head = if self.keys.is_empty() {
            Checkpoint::glance(note)
        } else {
            match opened(note, &self.keys) {
                Some(head) => Some(head),
                None => {
                    let keys =
                        ctx.client()?.audit().get_log_keys(v1::GetLogKeysRequest { tenant_id }).await?;
                    opened(note, &trusted_log_keys(&Listed::read(keys.get_ref())?.log_keys, &self.keys))
                }
            }
        };
        let head = head.ok_or_else(|| {
            bad("the checkpoint is not signed by the key that you gave, nor by a key linked to it by hand-overs")
        })?;
        let same = head.origin == origin && head.size == size && head.root.as_slice() == root;
        if same { Ok(()) } else { Err(bad("the checkpoint does not match the response")) }
    }
}

fn opened(note: &str, keys: &[PublicKey]) -> Option<Checkpoint> {
    keys.iter().find_map(|key| Checkpoint::open(note, key.0).ok())
}

/// The keys that the Host lists. Nothing but a hand-over or a certificate makes them trusted.
#[derive(Default)]
pub(super) struct Listed {
    log_keys: Vec<PublicLogKey>,
    batch_keys: Vec<(PublicKey, Vec<u8>)>,
}

impl Listed {
    pub(super) fn read(answer: &v1::GetLogKeysResponse) -> Result<Self, Failure> {
        let key = |bytes: &[u8]| {
            bytes.try_into().map(PublicKey).map_err(|_| bad("a public key in the response is not 32 bytes"))
        };
        let log_key = |listed: &v1::LogKey| {
            let handover = (!listed.handover_by_next.is_empty()).then(|| Handover {
                by_previous: listed.handover_by_previous.clone(),
                by_next: listed.handover_by_next.clone(),
            });
            Ok(PublicLogKey { number: listed.number, public: key(&listed.public_key)?, handover })
        };
        let batch_key = |listed: &v1::BatchKey| Ok((key(&listed.public_key)?, listed.certificate.clone()));
        Ok(Self {
            log_keys: answer.keys.iter().map(log_key).collect::<Result<_, Failure>>()?,
            batch_keys: answer.batch_keys.iter().map(batch_key).collect::<Result<_, Failure>>()?,
        })
    }

    /// Returns the log keys to which these lead; without any, all.
    pub(super) fn log_keys(&self, trusted: &[PublicKey]) -> Vec<PublicKey> {
        if trusted.is_empty() {
            self.log_keys.iter().map(|key| key.public).collect()
        } else {
            trusted_log_keys(&self.log_keys, trusted)
        }
    }

    /// Returns every key that is said to sign batches.
    pub(super) fn batch_keys(&self) -> Vec<PublicKey> {
        self.batch_keys.iter().map(|(key, _)| *key).collect()
    }

    /// Returns those that a log key certifies to which these lead.
    pub(super) fn certified(&self, trusted: &[PublicKey]) -> Vec<PublicKey> {
        let certificates = self.batch_keys.iter().map(|(key, certificate)| (*key, certificate.as_slice()));
        certified(&self.log_keys, trusted, certificates)
    }
}

/// Checks that the path of a proof leads from its event to its root.
pub(super) fn check_inclusion(proof: &v1::InclusionProof) -> Result<(), Failure> {
    let path = hashes(&proof.path)?;
    let root = root_of_path(leaf_hash(&proof.leaf), proof.leaf_index, proof.size, &path);
    if root.as_ref().map(Hash::as_slice) == Some(&proof.root) {
        return Ok(());
    }
    Err(bad("the path does not lead from the event to the root"))
}

pub(crate) async fn checkpoint(ctx: &Context, trusted: &Trusted) -> Result<(), Failure> {
    let request = v1::GetCheckpointRequest { tenant_id: ctx.tenant() };
    let answer = ctx.client()?.audit().get_checkpoint(request).await?;
    let head = answer.get_ref();
    trusted.check(ctx, ctx.tenant(), &head.note, &head.origin, head.size, &head.root).await?;
    ctx.show("LogCheckpoint", answer)
}

impl Prove {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::GetInclusionProofRequest {
            tenant_id: ctx.tenant(),
            event_id: self.event.unwrap_or_default(),
            leaf_index: self.index.unwrap_or_default(),
            size: self.size,
        };
        let answer = ctx.client()?.audit().get_inclusion_proof(request).await?;
        let proof = answer.get_ref();
        check_inclusion(proof)?;
        self.trusted
            .check(ctx, ctx.tenant(), &proof.checkpoint, &proof.origin, proof.size, &proof.root)
            .await?;
        ctx.show("InclusionProof", answer)
    }
}

impl Consistency {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let request = v1::GetConsistencyProofRequest {
            tenant_id: ctx.tenant(),
            from_size: self.from,
            to_size: self.to,
        };
        let answer = ctx.client()?.audit().get_consistency_proof(request).await?;
        let proof = answer.get_ref();
        let from = hash(&proof.from_root)?;
        let to = hash(&proof.to_root)?;
        if !is_consistent(proof.from_size, &from, proof.to_size, &to, &hashes(&proof.proof)?) {
            return Err(bad("the proof does not show that one tree is a prefix of the other"));
        }
        self.trusted
            .check(ctx, ctx.tenant(), &proof.checkpoint, &proof.origin, proof.to_size, &proof.to_root)
            .await?;
        ctx.show("ConsistencyProof", answer)
    }
}

impl LogKey {
    pub(crate) async fn run(self, ctx: &Context) -> Result<(), Failure> {
        let mut audit = ctx.client()?.audit();
        match self {
            Self::Status => {
                let keys = audit.get_log_keys(v1::GetLogKeysRequest { tenant_id: ctx.tenant() }).await?;
                let mut shown = render::to_json("GetLogKeysResponse", keys.get_ref())?;
                // The log's origin names the key. A caller who can't read checkpoints gets the keys without it.
                if let Ok(head) =
                    audit.get_checkpoint(v1::GetCheckpointRequest { tenant_id: ctx.tenant() }).await
                {
                    for (index, key) in Listed::read(keys.get_ref())?.log_keys.iter().enumerate() {
                        if let Ok(verifier) = Verifier::new(&head.get_ref().origin, key.public.0) {
                            shown["keys"][index]["verifier_key"] = verifier.to_string().into();
                        }
                    }
                }
                ctx.console.value(&shown)
            }
            Self::Rotate => {
                let key = audit.rotate_log_key(v1::RotateLogKeyRequest {}).await?;
                ctx.show("RotateLogKeyResponse", key)?;
                ctx.console.note(
                    "Publish the new key. The signed hand-over links it to the older keys that verifiers trust.",
                )
            }
        }
    }
}

fn hash(bytes: &[u8]) -> Result<Hash, Failure> {
    bytes.try_into().map_err(|_| bad("a hash in the response is not 32 bytes"))
}

pub(super) fn hashes(all: &[Vec<u8>]) -> Result<Vec<Hash>, Failure> {
    all.iter().map(|bytes| hash(bytes)).collect()
}

fn bad(what: &str) -> Failure {
    Failure::local(
        format!("the answer proves nothing: {what}"),
        "export the log and verify it; if that breaks too, the stored log was tampered with",
    )
}

fn unsigned() -> Failure {
    Failure::local(
        "the answer is about a size whose checkpoint is not stored, so no signature shows its root",
        "leave --size or --to out, or compare the root with a checkpoint that you kept",
    )
}
