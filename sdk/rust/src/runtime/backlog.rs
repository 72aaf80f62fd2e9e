//! Sends the frames that change a connection's offers: all of them, in order, also when the connection is busy.

use std::{collections::VecDeque, sync::Mutex};

use aesp_proto::v1::RuntimeFrame;
use tokio::sync::{
    Notify,
    mpsc::{self, error::TrySendError},
};

use crate::runtime::shared::lock;

/// The frames that wait for room in one connection's queue. They end with the connection, since the next one offers everything again.
pub(crate) struct Backlog {
    pub(crate) outgoing: mpsc::Sender<RuntimeFrame>,
    waiting: Mutex<VecDeque<RuntimeFrame>>,
    filled: Notify,
}

impl Backlog {
    pub(crate) fn new(outgoing: mpsc::Sender<RuntimeFrame>) -> Self {
        Self { outgoing, waiting: Mutex::default(), filled: Notify::new() }
    }

    /// Sends a frame after those that wait. Never blocks.
    pub(crate) fn send(&self, frame: RuntimeFrame) {
        let mut waiting = lock(&self.waiting);
        if !waiting.is_empty() {
            waiting.push_back(frame);
        } else if let Err(TrySendError::Full(frame)) = self.outgoing.try_send(frame) {
            waiting.push_back(frame);
            self.filled.notify_one();
        }
    }

    /// Moves waiting frames to the queue whenever that has room.
    pub(crate) async fn flush(&self) -> ! {
        loop {
            if self.is_empty() {
                self.filled.notified().await;
                continue;
            }
            let Ok(room) = self.outgoing.reserve().await else { std::future::pending().await };
            // Locked until the frame is queued, so that no newer one overtakes it.
            let mut waiting = lock(&self.waiting);
            if let Some(frame) = waiting.pop_front() {
                room.send(frame);
            }
        }
    }

    fn is_empty(&self) -> bool {
        lock(&self.waiting).is_empty()
    }
}
