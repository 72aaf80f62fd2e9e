//! What `aesp-saml` does once it is confined. A library for the fuzzer's sake: no other program may link it.

mod answer;
mod decrypt;
#[cfg(any(test, fuzzing))]
pub mod fuzzing;
mod logout;
mod metadata;
mod response;
mod sign;
mod signature;
#[cfg(test)]
mod tests;
mod xml;

pub use answer::answer;
