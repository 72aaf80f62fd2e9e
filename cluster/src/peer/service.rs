use aesp_proto::Incarnation;
use bytes::Bytes;
use futures::stream::BoxStream;

use super::Topic;

/// What a node does for its peers. The calls of one link come one after the other and in the order of the link, so none may
/// wait: an answer is a stream, which runs in a task of its own and is dropped when the caller or the link goes.
pub trait PeerService: Send + Sync + 'static {
    /// Answers a request.
    fn request(
        &self,
        from: Incarnation,
        topic: Topic,
        payload: Bytes,
    ) -> BoxStream<'static, Result<Bytes, aesp_proto::Error>>;

    /// Handles a one-way message.
    fn receive(&self, from: Incarnation, topic: Topic, payload: Bytes);

    /// Called when a link opens, before any of its messages.
    fn up(&self, peer: Incarnation);

    /// Called when a link closes, after all of its messages.
    fn down(&self, peer: Incarnation);
}
