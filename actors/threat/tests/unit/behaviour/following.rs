//! The follower on a store and a log.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use aesp_audit::{Event, ReadFrom, Recorder, Writers, tail};
use aesp_cluster::{Fence, Ownership};
use aesp_follow::{Advance, Follower};
use aesp_proto::{
    Entropy, Incarnation, ManualClock, PrincipalId, TenantId, Timestamp, actions,
    v1::{AuditEvent, EventType, Outcome},
};
use aesp_storage::Store;
use async_trait::async_trait;

use super::{
    places::{BERLIN, SAO_PAULO, fixture},
    traffic::principal,
};
use crate::behaviour::{
    Behaviour, Places, Setting, Tenants, Wiring, activity::Key, baseline::Baseline, forget,
};

const DAY: Duration = Duration::from_secs(86_400);
const OUTSIDER: u32 = 9_999;

struct Switch(AtomicBool);

#[async_trait]
impl Tenants for Switch {
    async fn behaviour(&self, _: TenantId) -> Setting {
        let roles = |who: PrincipalId| (who != principal(OUTSIDER)).then(|| vec!["agent".to_owned()]);
        if self.0.load(Ordering::Relaxed) { Setting::On(Box::new(roles)) } else { Setting::Off }
    }
}

struct World {
    store: Store,
    recorder: Recorder,
    _writers: Writers,
    clock: Arc<ManualClock>,
    entropy: Entropy,
    tenant: TenantId,
    fence: Fence,
    switch: Arc<Switch>,
}

async fn take_over(store: &Store, tenant: TenantId, node: u64) -> Fence {
    let epochs = store.run(|tx| Box::pin(tx.claim_shards(node))).await.unwrap();
    Ownership::all(Incarnation(node), &epochs).fence(tenant.as_bytes()).unwrap()
}

impl World {
    /// Principal 1 has called from Berlin on twelve days, and the follower has read none of it.
    async fn new() -> Self {
        let store = Store::for_tests();
        let entropy = Entropy::from_seed(7);
        let tenant = TenantId::random(&entropy);
        let clock = Arc::new(ManualClock::new(Timestamp(1 << 40)));
        store.run(|tx| Box::pin(async move { tx.create_tenant_keys(tenant).await })).await.unwrap();
        let started = Recorder::start(store.clone(), clock.clone(), entropy.clone(), Default::default());
        let (recorder, _writers) = started.await.unwrap();
        let fence = take_over(&store, tenant, 1).await;
        let switch = Arc::new(Switch(true.into()));
        let world = Self { store, recorder, _writers, clock, entropy, tenant, fence, switch };
        world.catch_up(&world.follower()).await;
        for _ in 0..12 {
            world
                .append([world.connection(BERLIN)].into_iter().chain((0..10).map(|_| world.call(1, BERLIN))))
                .await;
            world.clock.advance(DAY);
        }
        world
    }

    fn follower(&self) -> Behaviour {
        let wiring = Wiring {
            store: self.store.clone(),
            recorder: self.recorder.clone(),
            entropy: self.entropy.clone(),
            tenants: self.switch.clone(),
            places: Some(Arc::new(Places::open(&fixture("city.mmdb")).unwrap())),
        };
        Behaviour::new(wiring, &prometheus::Registry::new()).unwrap()
    }

    fn event(&self, kind: EventType, action: &str, from: &str, fields: &[(&str, &str)]) -> Event {
        let mut event = Event::new(&self.entropy, self.tenant, kind, action, Outcome::Success);
        event.details.source_ip = from.into();
        event.details.fields =
            Vec::from_iter(fields.iter().map(|&(name, value)| (name.into(), value.into())));
        event
    }

    fn call(&self, who: u32, from: &str) -> Event {
        let fields = [
            ("result_bytes", "900"),
            ("runtime", "spiffe://files"),
            ("credential", "t"),
            ("destinations", "a.example"),
        ];
        let mut event = self.event(EventType::ToolInvocation, "tool.invoke", from, &fields);
        event.principal = Some(principal(who));
        event.details.resource = "tool:read@1.0.0".into();
        event.details.arguments = Some(self.entropy.bytes().to_vec().into());
        event
    }

    fn connection(&self, from: &str) -> Event {
        self.event(
            EventType::SystemEvent,
            "runtime.connect",
            from,
            &[("certificate_identity", "spiffe://files")],
        )
    }

    /// Does everything that can be found but `dormant`, in eleven parts.
    fn attack(&self) -> Vec<Vec<Event>> {
        let calls = |count: u32, change: &dyn Fn(&mut Event, u32)| {
            Vec::from_iter((0..count).map(|n| {
                let mut event = self.call(1, BERLIN);
                change(&mut event, n);
                event
            }))
        };
        vec![
            calls(1, &|event, _| event.details.fields[0].1 = "30000000".into()),
            calls(21, &|event, _| event.outcome = Outcome::Denied),
            calls(120, &|event, _| event.details.arguments = Some("{}".into())),
            calls(6, &|event, n| event.details.resource = format!("tool:other{n}@1.0.0")),
            calls(6, &|event, n| event.details.fields[3].1 = format!("{n}.example b{n}.example")),
            calls(150, &|_, _| ()),
            vec![self.call(1, SAO_PAULO)],
            vec![self.call(1, BERLIN)],
            vec![self.call(1, SAO_PAULO)],
            vec![self.connection(SAO_PAULO)],
            // More principals than are held at once.
            Vec::from_iter((2..400).map(|who| self.call(who, BERLIN))),
        ]
    }

    async fn append(&self, events: impl IntoIterator<Item = Event>) {
        self.recorder.append(Vec::from_iter(events)).await.unwrap();
    }

    async fn catch_up(&self, follower: &Behaviour) {
        while follower.step(self.tenant, self.fence).await.unwrap() != Advance::AtEnd {}
    }

    async fn findings(&self) -> Vec<AuditEvent> {
        let log =
            self.store.run(|tx| Box::pin(tail(tx, self.tenant, ReadFrom::Beginning, 9_999, usize::MAX)));
        let events = log.await.unwrap().events.into_iter().map(|(_, event)| event.unwrap());
        Vec::from_iter(events.filter(|event| event.action == actions::THREAT_BEHAVIOUR.as_str()))
    }

    async fn stored(&self) -> Vec<Key> {
        let rows = self.store.run(|tx| Box::pin(tx.scan::<Baseline>(self.tenant, Default::default())));
        Vec::from_iter(rows.await.unwrap().into_iter().map(|(key, _)| key))
    }
}

#[tokio::test]
async fn findings_are_recorded_once_however_the_log_is_cut_and_the_node_restarts() {
    let mut first = None;
    for seed in 0..5 {
        let mut world = World::new().await;
        let choices = Entropy::from_seed(seed);
        let mut follower = world.follower();
        for part in world.attack() {
            world.append(part).await;
            if seed > 0 && choices.below(3) > 0 {
                follower.step(world.tenant, world.fence).await.unwrap();
                match choices.below(4) {
                    0 => follower = world.follower(),
                    1 => follower.store_older(Duration::ZERO).await.unwrap(),
                    2 => world.fence = take_over(&world.store, world.tenant, 2).await,
                    _ => {}
                }
            }
        }
        world.clock.advance(40 * DAY);
        world.append([world.call(1, BERLIN)]).await;
        world.catch_up(&follower).await;
        let found = world.findings().await;
        let found =
            Vec::from_iter(found.into_iter().map(|event| (event.metadata["finding"].clone(), event.reason)));
        assert_eq!(
            Vec::from_iter(found.iter().map(|(finding, _)| finding.as_str())).join(" "),
            "bulk_read answer_size probing loop new_tools new_destinations rate new_network impossible_travel two_places runtime_network dormant"
        );
        assert_eq!(first.get_or_insert_with(|| found.clone()), &found, "seed {seed}");
    }
}

#[tokio::test]
async fn a_finding_names_its_source() {
    let world = World::new().await;
    let call = world.call(1, SAO_PAULO);
    world.append([call.clone(), world.connection(SAO_PAULO)]).await;
    assert_eq!(world.follower().advance(world.tenant, world.fence).await.unwrap(), Advance::AtEnd);
    let [of_principal, of_runtime] = &world.findings().await[..] else { panic!("not two findings") };
    assert_eq!(of_principal.reason, "Came from a new network, after using only 1 on 12 active days.");
    assert_eq!(
        (&of_principal.principal_id, &*of_principal.source_ip),
        (&principal(1).to_string(), SAO_PAULO)
    );
    assert_eq!(of_principal.metadata["source_event"], call.id.to_string());
    assert_eq!(of_principal.metadata["place"], "São Paulo, BR");
    assert_eq!((&*of_runtime.principal_id, &*of_runtime.metadata["runtime"]), ("", "spiffe://files"));
}

#[tokio::test]
async fn failed_logins_reported_events_and_outsiders_count_against_nobody() {
    let world = World::new().await;
    for kind in [EventType::Authentication, EventType::SecurityAlert] {
        let failed = (0..50).map(|n| {
            let mut event = world.event(kind, "authentication.login", SAO_PAULO, &[]);
            event.details.resource = n.to_string();
            Event { principal: Some(principal(1)), outcome: Outcome::Denied, ..event }
        });
        world.append(failed).await;
    }
    world.append([Event { external: true, ..world.call(1, SAO_PAULO) }, world.call(OUTSIDER, BERLIN)]).await;
    let follower = world.follower();
    world.catch_up(&follower).await;
    follower.store_older(Duration::ZERO).await.unwrap();
    assert_eq!(world.findings().await, []);
    assert_eq!(world.stored().await.len(), 2, "principal 1 and the Runtime");
}

#[tokio::test]
async fn a_former_owner_records_nothing() {
    let world = World::new().await;
    world.append([world.call(1, SAO_PAULO)]).await;
    take_over(&world.store, world.tenant, 2).await;
    assert!(world.follower().advance(world.tenant, world.fence).await.unwrap_err().is_fenced());
    assert_eq!(world.findings().await, []);
}

#[tokio::test]
async fn a_forgotten_baseline_is_not_stored_again_from_memory() {
    let world = World::new().await;
    let follower = world.follower();
    let key = *principal(1).as_bytes();
    world.catch_up(&follower).await;
    follower.store_older(Duration::ZERO).await.unwrap();
    assert!(world.stored().await.contains(&key));
    world.append([world.call(1, BERLIN)]).await;
    world.catch_up(&follower).await;
    world.store.run(|tx| Box::pin(forget(tx, world.tenant, principal(1)))).await.unwrap();
    follower.store_older(Duration::ZERO).await.unwrap();
    assert!(!world.stored().await.contains(&key));
}

#[tokio::test]
async fn switching_off_deletes_baselines_and_the_past_is_not_read_afterwards() {
    let world = World::new().await;
    let follower = world.follower();
    world.catch_up(&follower).await;
    follower.store_older(Duration::ZERO).await.unwrap();
    for is_on in [false, true, true] {
        world.switch.0.store(is_on, Ordering::Relaxed);
        if !is_on {
            world.append([world.call(1, SAO_PAULO)]).await;
        }
        world.catch_up(&follower).await;
        follower.store_older(Duration::ZERO).await.unwrap();
        assert_eq!((world.stored().await, world.findings().await), (vec![], vec![]));
    }
}
