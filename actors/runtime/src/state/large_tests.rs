//! Tests a connection's cost with a large catalogue, in lookups and bytes.

use std::sync::{
    Arc, Mutex,
    atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst},
};

use aesp_proto::{
    ConnectionId, TenantId,
    v1::{ContractDraft, ContractReference, FulfillTools, host_frame::Frame as Host, runtime_frame::Frame},
};
use prost::Message as _;
use tokio::time::Instant;

use super::{Effect, Event, State, tests::limits};
use crate::{
    ContractChanges, Directory, Registration, Revisions,
    offers::Change,
    testing::{FakeDirectory, announcement, lease, peer, tenant},
};

const MESSAGE_BYTES: usize = 4 << 20;

/// A catalogue of the tools `name(0)` to `name(size - 1)`, for one tenant.
struct Catalog {
    size: usize,
    registration: Arc<Registration>,
    /// In the order of their retirement.
    retired: Mutex<Vec<String>>,
    suspended: AtomicBool,
    lookups: AtomicUsize,
}

fn name(number: usize) -> String {
    format!("a_server_with_a_long_name_tool_{number:05}")
}

impl Catalog {
    fn new(size: usize) -> Arc<Self> {
        let usual = Registration::clone(&FakeDirectory::new().registration("git").unwrap());
        let registration = Registration { tenants: vec![tenant(1)], contracts: vec!["*".into()], ..usual };
        Arc::new(Self {
            size,
            registration: Arc::new(registration),
            retired: Mutex::default(),
            suspended: false.into(),
            lookups: 0.into(),
        })
    }
}

fn reference(name: String) -> ContractReference {
    let version = "1.0.0".into();
    let digest = vec![0; 32];
    let source = "f".repeat(55);
    ContractReference { name, version, digest, source, ..ContractReference::default() }
}

impl Directory for Catalog {
    fn registration(&self, _: &str) -> Option<Arc<Registration>> {
        Some(Arc::clone(&self.registration))
    }

    fn tenant(&self, _: &str) -> Option<TenantId> {
        None
    }

    fn contract(&self, _: TenantId, name: &str, _: Option<&str>) -> Result<ContractReference, String> {
        self.lookups.fetch_add(1, SeqCst);
        if self.suspended.load(SeqCst) || self.retired.lock().unwrap().iter().any(|one| one == name) {
            return Err("it can't be served, for a reason that takes many words. ".repeat(10));
        }
        Ok(reference(name.to_owned()))
    }

    fn revisions(&self, _: TenantId) -> Option<Revisions> {
        Some(Revisions::default())
    }

    fn contracts(&self, _: TenantId) -> Vec<ContractReference> {
        (0..self.size).map(name).map(reference).collect()
    }

    fn contract_changes(&self, _: TenantId, since: Option<u64>) -> ContractChanges {
        if self.suspended.load(SeqCst) {
            return ContractChanges::default();
        }
        let retired = self.retired.lock().unwrap();
        let names = since.map(|since| retired[usize::try_from(since).unwrap()..].to_vec());
        ContractChanges { position: Some(retired.len() as u64), names }
    }

    fn development(&self, _: TenantId) -> bool {
        false
    }

    fn check_draft(&self, _: &ContractDraft) -> Result<(), String> {
        Ok(())
    }
}

/// Applies an event, and returns the frame that it sends and how the offers change.
fn step(state: &mut State<u64>, event: Event<u64>) -> (Option<Host>, Change) {
    let mut frame = None;
    let mut change = Change::default();
    for effect in state.step(Instant::now(), event) {
        match effect {
            Effect::Send(sent) => frame = Some(sent),
            Effect::Offers(changed) => change = changed,
            _ => {}
        }
    }
    (frame, change)
}

fn admitted(catalog: &Arc<Catalog>) -> (State<u64>, Option<Host>) {
    let id = ConnectionId::from_bytes([1; 16]);
    let mut state = State::new(id, peer(), catalog.clone(), lease(), limits(), Instant::now());
    step(&mut state, Event::Frame(Frame::Announce(announcement(1))));
    let (answer, _) = step(&mut state, Event::Admitted(Ok(())));
    (state, answer)
}

fn fulfil(numbers: std::ops::Range<usize>) -> Event<u64> {
    Event::Frame(Frame::Fulfill(FulfillTools {
        tool_names: numbers.map(name).collect(),
        ..FulfillTools::default()
    }))
}

#[test]
fn a_change_costs_one_lookup_among_ten_thousand_offers() {
    let catalog = Catalog::new(10_000);
    let (mut state, _) = admitted(&catalog);
    assert_eq!(step(&mut state, fulfil(0..10_000)).1.added.len(), 10_000);
    assert_eq!(catalog.lookups.swap(0, SeqCst), 20_000);

    assert_eq!(step(&mut state, Event::Recheck).1, Change::default());
    assert_eq!(catalog.lookups.swap(0, SeqCst), 0, "no contract has changed");

    catalog.retired.lock().unwrap().extend([name(7), "not_offered".into()]);
    let (_, change) = step(&mut state, Event::Recheck);
    assert_eq!(change.removed.iter().map(|offer| offer.name.to_string()).collect::<Vec<_>>(), [name(7)]);
    assert_eq!(catalog.lookups.swap(0, SeqCst), 1);

    assert_eq!(step(&mut state, fulfil(10_000..10_001)).1.added.len(), 1);
    assert_eq!(catalog.lookups.swap(0, SeqCst), 2, "one more offer");

    catalog.suspended.store(true, SeqCst);
    assert_eq!(step(&mut state, Event::Recheck).1.removed.len(), 10_000);
    catalog.suspended.store(false, SeqCst);
    assert_eq!(step(&mut state, Event::Recheck).1.added.len(), 10_000);
}

#[test]
fn answers_about_a_large_catalogue_fit_a_message() {
    let catalog = Catalog::new(50_000);
    let (mut state, Some(Host::Announced(answer))) = admitted(&catalog) else { panic!("not announced") };
    assert!(answer.encoded_len() < MESSAGE_BYTES && answer.available_contracts.len() > 10_000);
    assert_eq!(answer.available_contracts.len() + answer.omitted_contracts as usize, 50_000);

    catalog.suspended.store(true, SeqCst);
    let (Some(Host::Fulfilled(answer)), _) = step(&mut state, fulfil(0..50_000)) else { panic!("no answer") };
    assert!(answer.encoded_len() < MESSAGE_BYTES && answer.rejected[0].reason.contains("many words"));
    assert_eq!(answer.rejected.len(), 50_000);
}
