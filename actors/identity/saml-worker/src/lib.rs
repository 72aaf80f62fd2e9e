//! The logic that `aesp-saml` runs inside its sandbox. It is a library only for the fuzzer; no other program may link it.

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
