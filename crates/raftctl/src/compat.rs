//! The released types.

pub mod answer;
pub mod command;
