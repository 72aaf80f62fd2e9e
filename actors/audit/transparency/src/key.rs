//! Log keys. One at a time signs the checkpoints of all logs and certifies the keys that sign batches. Rotation stores a handover signed
//! by both keys, and keeps only the public half of the old one. The key is sealed in the store or held by the key provider; a provider
//! signs during the sealer's transaction, and its signatures are verified.

use aesp_audit::{Handover, LogKey, PublicKey, Seals, handover_text, node_key_text};
use aesp_merkle::Checkpoint;
use aesp_proto::{TenantId, Timestamp};
use aesp_storage::{Kind, Row, Scan, Store, Transaction};
use aws_lc_rs::{
    encoding::AsBigEndian,
    signature::{ED25519, Ed25519KeyPair, KeyPair, UnparsedPublicKey},
};
use data_encoding::BASE64;
use serde::{Deserialize, Serialize};
use zeroize::{Zeroize, ZeroizeOnDrop, Zeroizing};

use crate::Error;

const PLATFORM: TenantId = TenantId::PLATFORM;
const DAMAGED: Error = Error::Key("its row is damaged");

/// The keys of a store.
#[derive(Clone, Copy, Debug)]
pub struct LogKeys;

/// A key at rest, sealed under the platform's data key. Of an old one, and of one that the key provider holds, there is only the
/// public half.
#[derive(Serialize, Deserialize, Zeroize, ZeroizeOnDrop)]
#[serde(deny_unknown_fields)]
struct KeyRow {
    public: String,
    seed: Option<String>,
    #[zeroize(skip)]
    since: Timestamp,
    /// By the key before, and by this one.
    handover: Option<(String, String)>,
}

impl Row for KeyRow {
    const KIND: Kind = Kind::LOG_KEY;
    type Key = u32;
}

impl LogKeys {
    /// Makes the first key, unless there is one.
    ///
    /// # Errors
    /// The store's, or [`Error::Key`].
    pub async fn ensure(store: &Store, now: Timestamp) -> Result<(), Error> {
        store
            .run(move |tx| {
                Box::pin(async move {
                    if newest(tx).await?.is_some() {
                        return Ok(());
                    }
                    let row = KeyRow::next(tx, now).await?;
                    Ok(tx.put(PLATFORM, &1, &row).await?)
                })
            })
            .await
    }

    /// Returns every key, the first first.
    ///
    /// # Errors
    /// The store's, or [`Error::Key`].
    pub async fn all(tx: &Transaction) -> Result<Vec<LogKey>, Error> {
        let rows = tx.scan::<KeyRow>(PLATFORM, Scan::default()).await?;
        rows.into_iter().map(|(number, row)| row.public(number)).collect()
    }

    /// Has the last key hand over to the next, which it returns: the key provider's newest, or one that is made here if that holds none.
    /// The last signs nothing more; if the store has its private half, that is removed.
    ///
    /// # Errors
    /// [`Error::Impossible`] if the key provider has no new one; the store's, or [`Error::Key`].
    pub async fn rotate(tx: &Transaction, now: Timestamp) -> Result<LogKey, Error> {
        let (number, mut old) = signing(tx).await?;
        let next = number + 1;
        let mut new = KeyRow::next(tx, now).await?;
        let public = new.public_half()?;
        if Self::all(tx).await?.iter().any(|key| key.public == public) {
            return Err(Error::Impossible(
                "the key manager's newest log key has signed already: make a new version there first".into(),
            ));
        }
        let text = handover_text(next, &old.public_half()?, &public);
        let by_previous = old.sign(tx, &text).await?;
        let by_next = new.sign(tx, &text).await?;
        new.handover = Some((BASE64.encode(&by_previous), BASE64.encode(&by_next)));
        old.seed.zeroize();
        old.seed = None;
        tx.put(PLATFORM, &number, &old).await?;
        tx.put(PLATFORM, &next, &new).await?;
        new.public(next)
    }

    /// Returns what an export is sealed with; nothing in a store whose logs were never sealed.
    ///
    /// # Errors
    /// The store's, or [`Error::Key`].
    pub async fn seals(tx: &Transaction) -> Result<Option<Seals>, Error> {
        let log_keys = Self::all(tx).await?;
        if log_keys.is_empty() {
            return Ok(None);
        }
        let (_, signer) = signing(tx).await?;
        let mut certificates = Vec::new();
        for key in aesp_audit::batch_keys(tx).await? {
            certificates.push((key, signer.sign(tx, &node_key_text(&key)).await?));
        }
        Ok(Some(Seals { log_keys, certificates }))
    }

    /// Returns since when each key signs, in the order of [`all`](Self::all).
    ///
    /// # Errors
    /// The store's.
    pub async fn since(tx: &Transaction) -> Result<Vec<Timestamp>, Error> {
        let rows = tx.scan::<KeyRow>(PLATFORM, Scan::default()).await?;
        Ok(rows.iter().map(|(_, row)| row.since).collect())
    }

    /// Reads a stored checkpoint, which one of the keys signed.
    pub(crate) async fn opened(tx: &Transaction, note: &str) -> Result<Checkpoint, Error> {
        let keys = Self::all(tx).await?;
        let head = keys.iter().find_map(|key| Checkpoint::open(note, key.public.0).ok());
        head.ok_or_else(|| Error::Damaged("the last checkpoint is not signed by a log key".into()))
    }

    /// Signs a checkpoint with the key of now.
    pub(crate) async fn note(tx: &Transaction, head: &Checkpoint) -> Result<String, Error> {
        let (_, key) = signing(tx).await?;
        let signature = key.sign(tx, head.text().as_bytes()).await?;
        head.signed(key.public_half()?.0, &signature).map_err(|_| Error::Key("it can't sign"))
    }
}

async fn signing(tx: &Transaction) -> Result<(u32, KeyRow), Error> {
    newest(tx).await?.ok_or(Error::Key("there is none yet"))
}

async fn newest(tx: &Transaction) -> Result<Option<(u32, KeyRow)>, Error> {
    let newest = Scan { limit: 1, reverse: true, ..Scan::default() };
    Ok(tx.scan::<KeyRow>(PLATFORM, newest).await?.into_iter().next())
}

impl KeyRow {
    /// Returns the key provider's newest key, or makes one if that is to hold none.
    async fn next(tx: &Transaction, since: Timestamp) -> Result<Self, Error> {
        const UNREADABLE: Error = Error::Key("its seed can't be read");
        if let Some(public) = tx.key_provider().log_key().await? {
            return Ok(Self { public: BASE64.encode(&public), seed: None, since, handover: None });
        }
        let pair = Ed25519KeyPair::generate().map_err(|_| Error::Key("it can't be generated"))?;
        let seed = pair.seed().map_err(|_| UNREADABLE)?;
        let seed = seed.as_be_bytes().map_err(|_| UNREADABLE)?;
        let public = BASE64.encode(pair.public_key().as_ref());
        let seed = Some(BASE64.encode(seed.as_ref()));
        Ok(Self { public, seed, since, handover: None })
    }

    async fn sign(&self, tx: &Transaction, text: &[u8]) -> Result<Vec<u8>, Error> {
        let PublicKey(public) = self.public_half()?;
        let Some(seed) = &self.seed else {
            let signature = tx.key_provider().sign(&public, text).await?;
            // A checkpoint that does not verify would end its log for good.
            let checked = UnparsedPublicKey::new(&ED25519, public).verify(text, &signature);
            return checked
                .map(|()| signature)
                .map_err(|_| Error::Key("the key provider signed with another key"));
        };
        let seed = BASE64.decode(seed.as_bytes()).map(Zeroizing::new).map_err(|_| DAMAGED)?;
        let pair = Ed25519KeyPair::from_seed_and_public_key(&seed, &public).map_err(|_| DAMAGED)?;
        Ok(pair.sign(text).as_ref().to_vec())
    }

    fn public_half(&self) -> Result<PublicKey, Error> {
        let bytes = BASE64.decode(self.public.as_bytes()).map_err(|_| DAMAGED)?;
        bytes.try_into().map(PublicKey).map_err(|_| DAMAGED)
    }

    fn public(&self, number: u32) -> Result<LogKey, Error> {
        let read = |text: &str| BASE64.decode(text.as_bytes()).map_err(|_| DAMAGED);
        let handover = match &self.handover {
            None => None,
            Some((previous, next)) => Some(Handover { by_previous: read(previous)?, by_next: read(next)? }),
        };
        let public = self.public_half()?;
        Ok(LogKey { number, public, handover })
    }
}
