//! Generates a company's ordinary traffic. The model is model-written, and not fitted to a real log.

use std::ops::Range;

use aesp_proto::{Entropy, PrincipalId};

use crate::behaviour::{
    DAY_MS, HOUR_MS, MINUTE_MS,
    activity::{Activity, Call, Source},
    places::Location,
};

/// Day 0 is a Monday.
pub(super) const DAYS: i64 = 45;
pub(super) const STAFF: Range<u32> = 0..64;
pub(super) const JOBS: Range<u32> = 64..80;
pub(super) const AGENTS: Range<u32> = 80..100;
/// The first three have offices; the fourth has the data centre and the VPN.
pub(super) const CITIES: [City; 7] = [
    City { latitude: 53, longitude: 13, utc_offset_hours: 1 },
    City { latitude: 41, longitude: -74, utc_offset_hours: -5 },
    City { latitude: 1, longitude: 104, utc_offset_hours: 8 },
    City { latitude: 53, longitude: -6, utc_offset_hours: 0 },
    City { latitude: 40, longitude: -4, utc_offset_hours: 1 },
    City { latitude: 38, longitude: -122, utc_offset_hours: -8 },
    City { latitude: -24, longitude: -47, utc_offset_hours: -3 },
];
const HOLIDAYS: [i64; 2] = [24, 25];
const MONTH_ENDS: [i64; 4] = [10, 11, 38, 39];
const START_MS: i64 = 20_003 * DAY_MS;

#[derive(Clone, Copy)]
pub(super) struct City {
    latitude: i16,
    longitude: i16,
    utc_offset_hours: i64,
}

/// A stay in another city.
#[derive(Default)]
struct Trip {
    end_day: i64,
    /// An index into [`CITIES`].
    city: usize,
    network: u32,
}

pub(super) fn principal(who: u32) -> PrincipalId {
    PrincipalId::from_bytes(u128::from(who).to_be_bytes())
}

/// Four roles of staff, one of jobs and two of agents.
pub(super) fn role(who: u32) -> u32 {
    match who {
        _ if STAFF.contains(&who) => who % 4,
        _ if JOBS.contains(&who) => 4,
        _ => 5 + who % 2,
    }
}

pub(super) fn source(network: u32, city: City) -> Source {
    let City { latitude, longitude, .. } = city;
    Source { network, is_ipv6: false, location: Some(Location { latitude, longitude, accuracy_km: 50 }) }
}

pub(super) fn at(day: i64, hour: i64) -> i64 {
    START_MS + day * DAY_MS + hour * HOUR_MS
}

pub(super) struct Traffic {
    pub(super) entropy: Entropy,
    pub(super) log: Vec<Activity>,
}

/// A session that makes calls one after another.
#[derive(Clone, Copy)]
struct Session {
    who: u32,
    id: u32,
    token: u32,
    from: Source,
    at_ms: i64,
}

impl Traffic {
    pub(super) fn ordinary(seed: u64) -> Self {
        let mut traffic = Self { entropy: Entropy::from_seed(seed), log: Vec::new() };
        STAFF.for_each(|who| traffic.person(who));
        JOBS.for_each(|who| traffic.job(who));
        AGENTS.for_each(|who| traffic.agent(who));
        // Runtimes are deployed about every third day, in two zones.
        for (runtime, day) in (0..4).flat_map(|runtime| (0..DAYS).map(move |day| (runtime, day))) {
            if day == 0 || traffic.chance(0.3) {
                let zones = if runtime == 3 { 0..2 } else { 0..1 };
                zones.for_each(|zone| traffic.connect(runtime, at(day, 10), 900 + zone));
            }
        }
        traffic
    }

    pub(super) fn below(&self, bound: u32) -> u32 {
        self.entropy.below(bound.into()) as u32
    }

    fn chance(&self, of: f64) -> bool {
        f64::from(self.below(1_000_000)) < of * 1e6
    }

    /// Draws from a log-normal distribution.
    fn around(&self, median: f64, sigma: f64) -> f64 {
        let uniform = || f64::from(self.below(1_000_000) + 1) / 1e6;
        let normal = (-2.0 * uniform().ln()).sqrt() * (std::f64::consts::TAU * uniform()).cos();
        median * (sigma * normal).exp()
    }

    pub(super) fn connect(&mut self, runtime: u8, at_ms: i64, network: u32) {
        let runtime = Some([runtime + 1; 16]);
        let source = Some(source(network, CITIES[3]));
        self.log.push(Activity { at_ms, runtime, source, ..Activity::default() });
    }

    fn session(&self, who: u32, from: Source, at_ms: i64) -> Session {
        let at_ms = at_ms + i64::from(self.below(HOUR_MS as u32));
        Session { who, id: self.below(u32::MAX), token: (at_ms / HOUR_MS) as u32, from, at_ms }
    }

    /// Each tool has its own usual size of results, from 1 kB to 128 kB.
    fn call(&mut self, session: &mut Session, tool: u32, pause_ms: u32) -> &mut Activity {
        session.at_ms += i64::from(self.below(2 * pause_ms));
        let result_bytes = self.around(f64::from(1_000 << (tool % 8)), 1.0) as u64;
        let is_denied = self.chance(0.015);
        self.log.push(Activity {
            at_ms: session.at_ms,
            principal: Some(principal(session.who)),
            runtime: (!is_denied).then_some([1 + (tool % 4) as u8; 16]),
            source: Some(session.from),
            credential: Some(session.token),
            request: if self.chance(0.1) { tool } else { self.below(u32::MAX) },
            is_denied,
            is_held: false,
            call: Some(Call { tool, session: session.id, result_bytes, destinations: Vec::new() }),
        });
        self.log.last_mut().unwrap()
    }

    /// Follows one of the role's twelve workflows, with detours. Each role gets three new tools on day 22, and three on day 33.
    fn task(&mut self, mut session: Session, day: i64, detours: f64) {
        let first = role(session.who) * 100;
        let workflow = self.below(12).min(self.below(12));
        let tools = 24 + 3 * (u32::from(day >= 22) + u32::from(day >= 33));
        for step in 0..self.around(5.0, 0.6) as u32 + 1 {
            let tool = if self.chance(detours) { self.below(tools) } else { (workflow * 2 + step * 5) % 24 };
            let host =
                if self.chance(0.1) { self.below(u32::MAX) } else { self.below(60).min(self.below(60)) };
            let call = self.call(&mut session, first + tool, 8_000).call.as_mut().unwrap();
            call.destinations.extend((tool % 4 == 0).then_some(host));
        }
    }

    /// Waits for a job, retries a denied call, or reads around on the web.
    fn oddity(&mut self, mut session: Session) {
        let sort = self.below(3);
        let request = self.below(u32::MAX);
        let first = role(session.who) * 100;
        for _ in 0..self.around([20.0, 6.0, 3.0][sort as usize], 0.7) as u32 {
            let host = self.below(u32::MAX);
            let call = self.call(&mut session, first + 8, 3_000);
            match sort {
                0 => call.request = request,
                1 => (call.request, call.is_denied, call.runtime) = (request, true, None),
                _ => call.call.as_mut().unwrap().destinations.push(host),
            }
        }
    }

    /// Of every eight, one has a desktop, four also work at home, and three have a laptop that goes anywhere. The last six are new.
    fn person(&mut self, who: u32) {
        let office = who % 3;
        let habit = who / 8;
        let has_vpn = self.chance(0.25);
        let joins = if who >= STAFF.end - 6 { 15 + i64::from(self.below(25)) } else { 0 };
        let leave = i64::from(self.below(120));
        let leave = leave..leave + 5 + i64::from(self.below(16));
        let home = 1_000 + office * 100 + self.below(40);
        let tasks = self.around(6.0, 0.7);
        let mut trip = Trip::default();
        for day in (joins..DAYS).filter(|day| !leave.contains(day) || who < 8) {
            if (day % 7 >= 5 || HOLIDAYS.contains(&day)) && !self.chance(0.05) {
                continue;
            }
            if habit > 0 && day >= trip.end_day && self.chance(if habit > 4 { 0.03 } else { 0.005 }) {
                trip = Trip { end_day: day + 4, city: self.below(6) as usize, network: self.below(u32::MAX) };
                continue;
            }
            let city = CITIES[if day < trip.end_day { trip.city } else { office as usize }];
            let network = match () {
                () if day < trip.end_day => trip.network,
                () if habit > 4 && self.chance(0.25) => self.below(u32::MAX),
                () if habit > 0 && self.chance(0.4) => home,
                () => office,
            };
            let rush = if role(who) == 0 && MONTH_ENDS.contains(&day) { 3.0 } else { 1.0 };
            for _ in 0..self.around(tasks * rush, 0.6) as u32 + 1 {
                let hour = if self.chance(0.03) { 18 + self.below(5) } else { 8 + self.below(9) };
                let from = match () {
                    () if has_vpn && network != office && self.chance(0.4) => source(800, CITIES[3]),
                    () if habit > 4 && self.chance(0.05) => source(2_000 + self.below(6), city),
                    () => source(network, city),
                };
                let session = self.session(who, from, at(day, i64::from(hour) - city.utc_offset_hours));
                if self.chance(0.03) { self.oddity(session) } else { self.task(session, day, 0.15) }
            }
        }
    }

    /// Runs nightly, on weekdays or weekly; grows, is three times as large at a month's end, and is sometimes run again by day.
    fn job(&mut self, who: u32) {
        let hour = self.below(6);
        let calls = self.around(120.0, 0.7);
        let first = 400 + self.below(20);
        for day in (0..DAYS).filter(|day| day % 7 < [7, 7, 5, 1][who as usize % 4]) {
            let size = calls * (1.0 + day as f64 / 100.0) * if MONTH_ENDS.contains(&day) { 3.0 } else { 1.0 };
            let again = self.chance(0.05).then(|| 9 + self.below(8));
            for hour in [hour].into_iter().chain(again) {
                let mut session = self.session(who, source(900, CITIES[3]), at(day, hour.into()));
                for step in 0..self.around(size, 0.25) as u32 {
                    self.call(&mut session, first + step % 3, 1_000);
                }
            }
        }
    }

    /// Follows the load of the day with spikes. Replicas are in up to four networks, and those of some agents share a token.
    fn agent(&mut self, who: u32) {
        let tasks = self.around(1.0, 0.8);
        let mut networks = 1 + self.below(3);
        let shares = self.chance(0.3);
        for day in 0..DAYS {
            networks += u32::from(self.chance(0.004));
            let today = self.around(if day % 7 >= 5 || HOLIDAYS.contains(&day) { 0.3 } else { 1.0 }, 0.3);
            for hour in 0..24 {
                let spike = if self.chance(0.01) { 5.0 } else { 1.0 };
                let load = tasks * today * spike * if (7..20).contains(&hour) { 1.5 } else { 0.3 };
                for _ in 0..(self.around(load, 0.4) + f64::from(self.below(100)) / 100.0) as u32 {
                    let replica = self.below(networks);
                    let mut session = self.session(who, source(900 + replica, CITIES[3]), at(day, hour));
                    session.token += if shares { 0 } else { replica << 24 };
                    session.at_ms += i64::from(replica) * MINUTE_MS;
                    if self.chance(0.005) { self.oddity(session) } else { self.task(session, day, 0.05) }
                }
            }
        }
    }
}
