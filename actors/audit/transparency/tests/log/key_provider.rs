//! Log keys that a key provider holds.

use std::sync::{Arc, Mutex};

use aesp_audit::LogKey;
use aesp_follow::Follower;
use aesp_proto::Timestamp;
use aesp_storage::{Error, KeyProvider, KeyVersion, MemoryOptions, Store};
use aesp_transparency::{LogKeys, Options};
use async_trait::async_trait;
use aws_lc_rs::signature::{Ed25519KeyPair, KeyPair};

use crate::world::World;

#[derive(Default)]
struct Holder {
    pairs: Mutex<Vec<Ed25519KeyPair>>,
    /// What it answers instead of signing.
    instead: Mutex<Option<Result<Vec<u8>, Error>>>,
}

impl Holder {
    fn new_version(&self) -> [u8; 32] {
        let pair = Ed25519KeyPair::generate().unwrap();
        let public = public_of(&pair);
        self.pairs.lock().unwrap().push(pair);
        public
    }
}

fn public_of(pair: &Ed25519KeyPair) -> [u8; 32] {
    pair.public_key().as_ref().try_into().unwrap()
}

#[async_trait]
impl KeyProvider for Holder {
    async fn wrap(&self, key: &[u8], _: &[u8]) -> Result<Vec<u8>, Error> {
        Ok(key.to_vec())
    }

    async fn unwrap(&self, wrapped: &[u8], _: &[u8]) -> Result<Vec<u8>, Error> {
        Ok(wrapped.to_vec())
    }

    fn version_of(&self, _: &[u8]) -> Result<KeyVersion, Error> {
        Ok(1.into())
    }

    async fn current(&self) -> Result<KeyVersion, Error> {
        Ok(1.into())
    }

    async fn rotate(&self) -> Result<KeyVersion, Error> {
        Ok(1.into())
    }

    fn describe(&self) -> String {
        "holder".into()
    }

    async fn log_key(&self) -> Result<Option<[u8; 32]>, Error> {
        Ok(self.pairs.lock().unwrap().last().map(public_of))
    }

    async fn sign(&self, public: &[u8; 32], text: &[u8]) -> Result<Vec<u8>, Error> {
        let pairs = self.pairs.lock().unwrap();
        let pair = pairs.iter().find(|pair| public_of(pair) == *public).unwrap();
        self.instead.lock().unwrap().clone().unwrap_or_else(|| Ok(pair.sign(text).as_ref().to_vec()))
    }
}

async fn world() -> (World, Arc<Holder>) {
    let holder = Arc::new(Holder::default());
    let store = Store::memory(MemoryOptions::default(), Arc::clone(&holder) as Arc<dyn KeyProvider>);
    store.initialise().await.unwrap();
    (World::on(store, 1).await, holder)
}

async fn rotate(world: &World) -> Result<LogKey, aesp_transparency::Error> {
    world.store.run(|tx| Box::pin(LogKeys::rotate(tx, Timestamp(1)))).await
}

#[tokio::test]
async fn a_key_of_the_store_hands_over_to_the_key_provider_and_each_version_to_the_next() {
    let (world, holder) = world().await;
    let tenant = world.tenant().await;
    let sealer = world.sealer(Options::default()).await;
    let fence = world.take(1, tenant).await;
    let mut signing = world.log_keys().await[0].public.0;
    for _ in 0..3 {
        // A new version signs nothing before the hand-over.
        let next = holder.new_version();
        world.record(tenant, 4).await;
        world.seal(&sealer, tenant, fence).await;
        aesp_merkle::Checkpoint::open(&world.log(tenant).checkpoint().await.unwrap(), signing).unwrap();
        signing = rotate(&world).await.unwrap().public.0;
        assert_eq!(signing, next);
        assert!(rotate(&world).await.unwrap_err().to_string().contains("make a new version"));
    }
    let report = world.verify(&world.export(tenant).await).await.unwrap();
    assert_eq!((report.events, report.unsealed()), (12, 0));
}

#[tokio::test]
async fn a_key_provider_that_refuses_or_signs_wrongly_only_delays_the_seal() {
    let (world, holder) = world().await;
    let public = holder.new_version();
    let tenant = world.tenant().await;
    let sealer = world.sealer(Options::default()).await;
    let fence = world.take(1, tenant).await;
    assert_eq!(world.log_keys().await[0].public.0, public);
    holder.new_version();
    for answer in [Err(Error::KeyProviderDenied("no".into())), Ok(vec![7; 64])] {
        *holder.instead.lock().unwrap() = Some(answer);
        world.record(tenant, 2).await;
        sealer.advance(tenant, fence).await.unwrap_err();
        rotate(&world).await.unwrap_err();
        assert_eq!(world.head(tenant).await, None);
    }
    *holder.instead.lock().unwrap() = None;
    world.seal(&sealer, tenant, fence).await;
    assert_eq!(world.head(tenant).await.unwrap().size, 4);
}
