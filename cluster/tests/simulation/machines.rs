use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, mpsc},
    time::Duration,
};

use futures::future::BoxFuture;
use turmoil::{Builder, Sim};

/// How long a message takes at most on a healthy link; a fifth of it on average.
pub(super) const LATENCY: Duration = Duration::from_millis(10);
/// After so much simulated time a script hangs.
const LONGEST: Duration = Duration::from_secs(300);

type Order = Box<dyn FnOnce(&mut Sim<'static>) + Send>;

/// Turmoil's hosts, as a script that runs among them can order them about. Orders are carried out before the next tick.
#[derive(Clone)]
pub(super) struct Machines {
    orders: mpsc::Sender<Order>,
    /// What each machine runs when it boots next.
    programs: Arc<Mutex<BTreeMap<String, Option<BoxFuture<'static, ()>>>>>,
}

/// Returns the time since the simulation began. An `Instant` will not do: it begins again when a machine boots.
pub(super) fn now() -> Duration {
    turmoil::sim_elapsed().expect("asked on a simulated machine")
}

impl Machines {
    /// Runs a script to its end. The machines take turns, each for one `tick` of its time.
    pub(super) fn run(seed: u64, tick: Duration, script: impl AsyncFnOnce(Self) + 'static) {
        let mut sim = Builder::new()
            .rng_seed(seed)
            .tick_duration(tick)
            .simulation_duration(LONGEST)
            .max_message_latency(LATENCY)
            .enable_random_order()
            .build();
        let (orders, ordered) = mpsc::channel();
        sim.client("script", async move {
            script(Self { orders, programs: Arc::default() }).await;
            Ok(())
        });
        while !sim.step().unwrap() {
            ordered.try_iter().for_each(|order| order(&mut sim));
        }
    }

    pub(super) fn boot(&self, name: &str, program: BoxFuture<'static, ()>) {
        let name = name.to_owned();
        let programs = Arc::clone(&self.programs);
        self.order(move |sim| {
            if programs.lock().unwrap().insert(name.clone(), Some(program)).is_some() {
                return sim.bounce(name);
            }
            sim.host(name.clone(), move || {
                let program = programs.lock().unwrap().get_mut(&name).and_then(Option::take).unwrap();
                async move {
                    program.await;
                    Ok(())
                }
            });
        });
    }

    pub(super) fn crash(&self, name: &str) {
        let name = name.to_owned();
        self.order(move |sim| sim.crash(name));
    }

    pub(super) fn order(&self, order: impl FnOnce(&mut Sim<'static>) + Send + 'static) {
        self.orders.send(Box::new(order)).unwrap();
    }
}
