//! A shared transport for all unary methods.
//!
//! tonic's framing, compression and bodies are generic over the message types. The compiler would instantiate them for about two hundred
//! methods, as server and as client: a third of the node's code. Here only encoding and decoding are per method. The wire format is
//! unchanged.

use prost::{
    Message,
    bytes::{Buf as _, Bytes},
};
use tonic::{
    Request, Response, Status,
    codec::{self, DecodeBuf, Decoder, EncodeBuf, Encoder},
    codegen::BoxFuture,
    server::UnaryService,
};

/// Any message, on its way out.
pub(crate) struct Outgoing(Box<dyn FnOnce(&mut EncodeBuf<'_>) + Send + Sync>);

impl Outgoing {
    pub(crate) fn new(message: impl Message + 'static) -> Self {
        Self(Box::new(move |buffer| message.encode(buffer).expect("the buffer grows")))
    }
}

/// Sends any message, and leaves what comes as it is.
pub(crate) struct Codec;

impl codec::Codec for Codec {
    type Encode = Outgoing;
    type Decode = Bytes;
    type Encoder = Self;
    type Decoder = Self;

    fn encoder(&mut self) -> Self {
        Self
    }

    fn decoder(&mut self) -> Self {
        Self
    }
}

impl Encoder for Codec {
    type Item = Outgoing;
    type Error = Status;

    fn encode(&mut self, message: Outgoing, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        message.0(buffer);
        Ok(())
    }
}

impl Decoder for Codec {
    type Item = Bytes;
    type Error = Status;

    fn decode(&mut self, buffer: &mut DecodeBuf<'_>) -> Result<Option<Bytes>, Status> {
        Ok(Some(buffer.copy_to_bytes(buffer.remaining())))
    }
}

/// gRPC calls a message that can't be parsed `INTERNAL`.
fn decode<M: Message + Default>(bytes: Bytes) -> Result<M, Status> {
    M::decode(bytes).map_err(|error| Status::internal(error.to_string()))
}

/// Decodes what a server answered.
pub(crate) fn decoded<M: Message + Default>(response: Response<Bytes>) -> Result<Response<M>, Status> {
    let (metadata, bytes, extensions) = response.into_parts();
    Ok(Response::from_parts(metadata, decode(bytes)?, extensions))
}

type Answer = BoxFuture<Response<Outgoing>, Status>;

/// Any unary method of a server.
pub(crate) struct Handler(Box<dyn FnMut(Request<Bytes>) -> Answer + Send>);

impl Handler {
    pub(crate) fn new<M, S>(mut method: S) -> Self
    where
        M: Message + Default,
        S: UnaryService<M, Response: Message + 'static, Future: Send + 'static> + Send + 'static,
    {
        Self(Box::new(move |request| {
            let (metadata, extensions, bytes) = request.into_parts();
            let answer =
                decode(bytes).map(|message| method.call(Request::from_parts(metadata, extensions, message)));
            Box::pin(async move { Ok(answer?.await?.map(Outgoing::new)) })
        }))
    }
}

impl UnaryService<Bytes> for Handler {
    type Response = Outgoing;
    type Future = Answer;

    fn call(&mut self, request: Request<Bytes>) -> Answer {
        self.0(request)
    }
}
