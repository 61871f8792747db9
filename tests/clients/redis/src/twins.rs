//! Both servers side by side. Each event goes to both, and all that their connections receive is compared.

use anyhow::{Context, Result, ensure};

use crate::frame::{Frame, Word, encode, keyword, list, show};
use crate::promises::normalize;
use crate::side::{Event, Side};

/// What each connection has received.
pub(crate) type Received = Vec<Vec<Frame>>;

pub(crate) struct Twins<'a> {
    /// Ours, and then Redis.
    sides: [&'a mut dyn Side; 2],
    /// What has happened, a line for each event and for what Redis has sent.
    pub(crate) transcript: Vec<String>,
}

impl<'a> Twins<'a> {
    pub(crate) fn new(ours: &'a mut dyn Side, theirs: &'a mut dyn Side) -> Result<Self> {
        ours.reset()?;
        theirs.reset()?;
        Ok(Self { sides: [ours, theirs], transcript: Vec::new() })
    }

    /// Returns what both have sent, if it is equal once `normalize` has seen the frames of each connection.
    pub(crate) fn compare(
        &mut self,
        title: String,
        event: &Event,
        normalize: impl Fn(usize, &mut Vec<Frame>),
    ) -> Result<[Received; 2]> {
        self.transcript.push(title.clone());
        let [ours, theirs] = self.sides.each_mut().map(|side| receive(*side, event));
        let (ours, theirs) = (ours?, theirs.with_context(|| title.clone())?);
        for (index, (ours, theirs)) in ours.iter().zip(&theirs).enumerate() {
            let [left, right] = [ours, theirs].map(|frames| {
                let mut frames = frames.clone();
                normalize(index, &mut frames);
                frames
            });
            ensure!(left == right, "{title}\n  raftd to {index}: {}\n  Redis to {index}: {}", list(ours), list(theirs));
            self.transcript.extend((!theirs.is_empty()).then(|| format!("    to {index}: {}", list(theirs))));
        }
        Ok([ours, theirs])
    }

    /// Compares the replies to a pipeline on the first connection, and returns how many are errors. They may have millions of
    /// elements, so it keeps no transcript and reports only the first difference. A `SPOP` must take its whole set.
    pub(crate) fn compare_large(&mut self, pipeline: &[Vec<Word>]) -> Result<usize> {
        let requests: Vec<_> = pipeline.iter().map(|request| encode(request)).collect();
        let event = Event::Send(0, requests.concat());
        let [ours, theirs] = self.sides.each_mut().map(|side| receive(*side, &event));
        let [mut ours, mut theirs] = [ours?, theirs?].map(|received| received.into_iter().flatten());
        let mut errors = 0;
        for request in pipeline {
            let mut ours = ours.next().with_context(|| format!("raftd does not answer {:.200}", show(request)))?;
            let mut theirs = theirs.next().with_context(|| format!("Redis does not answer {:.200}", show(request)))?;
            for reply in [&mut ours, &mut theirs] {
                if keyword(request, 0) == "spop" { reply.items.sort() } else { normalize(request, reply) }
            }
            ensure!(ours == theirs, "{:.200}\n  {}", show(request), first_difference(&ours, &theirs));
            errors += usize::from(ours.is_error(""));
        }
        ensure!(ours.chain(theirs).next().is_none(), "a server sends more than the replies");
        Ok(errors)
    }

    /// Lets each server answer questions of its own, which must change nothing.
    pub(crate) fn ask_each<T>(
        &mut self,
        connection: usize,
        questions: impl Fn(&mut dyn FnMut(&[Word]) -> Result<Frame>) -> Result<T>,
    ) -> Result<[T; 2]> {
        let [ours, theirs] = self.sides.each_mut().map(|side| {
            questions(&mut |request| {
                let received = receive(*side, &Event::Send(connection, encode(request)))?;
                received.into_iter().nth(connection).into_iter().flatten().next().with_context(|| show(request))
            })
        });
        Ok([ours?, theirs?])
    }
}

fn first_difference(ours: &Frame, theirs: &Frame) -> String {
    let mut items = ours.items.iter().zip(&theirs.items).enumerate();
    match items.find(|(_, (ours, theirs))| ours != theirs) {
        Some((index, (ours, theirs))) => format!("item {index}: {}", first_difference(ours, theirs)),
        None => format!("raftd {:.200}, Redis {:.200}", ours.to_string(), theirs.to_string()),
    }
}

fn receive(side: &mut dyn Side, event: &Event) -> Result<Received> {
    let parse =
        |bytes: &Vec<u8>| Frame::parse_all(bytes).with_context(|| format!("not RESP: {}", bytes.escape_ascii()));
    side.handle(event)?.iter().map(parse).collect()
}
