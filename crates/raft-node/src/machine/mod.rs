//! The kinds of machine that a program can write instead of a whole [`StateMachine`](crate::StateMachine).

pub(crate) mod durable;
pub(crate) mod small;
pub(crate) mod typed;
