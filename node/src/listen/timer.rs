//! The timer of HTTP connections, whose limits end only after what has arrived was read.
//!
//! After a stall, timers fire before the sockets are polled: a connection with a waiting request would be closed as idle.
//! [`aesp_proto::stall`] would avoid that by waking every idle connection four times a second.

use std::{
    pin::Pin,
    task::{Context, Poll, ready},
    time::Duration,
};

use hyper::rt::{Sleep, Timer};
use tokio::time::{self, Instant};

/// What is added to each limit, from the moment at which the process sees that it is reached.
const CATCH_UP: Duration = Duration::from_millis(250);

pub(super) struct ConnectionTimer;

impl Timer for ConnectionTimer {
    fn sleep(&self, duration: Duration) -> Pin<Box<dyn Sleep>> {
        self.sleep_until(self.now() + duration)
    }

    fn sleep_until(&self, deadline: std::time::Instant) -> Pin<Box<dyn Sleep>> {
        let sleep = Box::pin(time::sleep_until(Instant::from_std(deadline)));
        Box::pin(Limit { sleep, is_reached: false })
    }

    fn now(&self) -> std::time::Instant {
        Instant::now().into_std()
    }
}

struct Limit {
    sleep: Pin<Box<time::Sleep>>,
    is_reached: bool,
}

impl Sleep for Limit {}

impl Future for Limit {
    type Output = ();

    fn poll(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<()> {
        if !self.is_reached {
            ready!(self.sleep.as_mut().poll(context));
            self.is_reached = true;
            self.sleep.as_mut().reset(Instant::now() + CATCH_UP);
        }
        self.sleep.as_mut().poll(context)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LIMIT: Duration = Duration::from_secs(10);

    #[tokio::test(start_paused = true)]
    async fn a_limit_that_passes_in_a_stall_ends_only_after_the_process_has_run_again() {
        let began = Instant::now();
        let limit = ConnectionTimer.sleep(LIMIT);
        tokio::join!(limit, time::advance(2 * LIMIT));
        assert_eq!(began.elapsed(), 2 * LIMIT + CATCH_UP);
    }
}
