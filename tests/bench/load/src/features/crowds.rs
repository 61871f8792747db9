//! Redis work that is no pipeline of one client: lone commands, large values, and many connections.

use anyhow::Result;

use super::resp::{Connection, PIPELINE, words};
use super::stage::{Feature, Stage, in_turn, many, value};

/// The usual number of connections.
const CONNECTIONS: usize = 90;

pub(super) const FEATURES: &[Feature] = &[
    ("`GET` without a pipeline", |stage| Box::pin(alone(stage, "GET visits"))),
    ("`INCR` without a pipeline", |stage| Box::pin(alone(stage, "INCR visits"))),
    ("`SET` and `GET` of 800 KB", |stage| Box::pin(large_values(stage))),
    ("messages to subscribers", |stage| Box::pin(messages(stage, "SUBSCRIBE news.sport"))),
    ("messages to subscribers of a pattern", |stage| Box::pin(messages(stage, "PSUBSCRIBE news.*"))),
    ("jobs for blocked workers", |stage| Box::pin(jobs(stage))),
    ("connection for each command", |stage| Box::pin(connections(stage))),
];

async fn alone(stage: &Stage, line: &str) -> Result<u64> {
    let (mut client, command) = (Connection::open(stage).await?, [words(line)]);
    stage.measure(in_turn(stage.size(500), async |_| client.call(&command).await)).await
}

async fn large_values(stage: &Stage) -> Result<u64> {
    let (mut client, page) = (Connection::open(stage).await?, value(0, 800_000));
    let set_and_get = async |call| {
        let set = [words(&format!("SET page:{}", call % 8)), vec![page.clone()]].concat();
        client.call(&[set, words(&format!("GET page:{}", call % 8))]).await
    };
    stage.measure(in_turn(stage.size(10), set_and_get)).await
}

async fn messages(stage: &Stage, subscription: &str) -> Result<u64> {
    let mut subscribers = many(stage.size(CONNECTIONS), async |_| Connection::open(stage).await).await?;
    for subscriber in &mut subscribers {
        subscriber.call(&[words(subscription)]).await?;
    }

    let mut publisher = Connection::open(stage).await?;
    let burst =
        Vec::from_iter((0..PIPELINE).map(|seed| [words("PUBLISH news.sport"), vec![value(seed, 140)]].concat()));
    let deliver = async |_| {
        publisher.call(&burst).await?;
        for subscriber in &mut subscribers {
            subscriber.receive(burst.len()).await?;
        }
        Ok(())
    };
    stage.measure(in_turn(5, deliver)).await
}

async fn jobs(stage: &Stage) -> Result<u64> {
    let mut workers = many(stage.size(CONNECTIONS), async |_| Connection::open(stage).await).await?;
    let mut producer = Connection::open(stage).await?;
    let jobs = Vec::from_iter((0..workers.len()).map(|seed| [words("LPUSH jobs"), vec![value(seed, 140)]].concat()));

    let serve_all = async |_| {
        for worker in &mut workers {
            worker.send(&[words("BRPOP jobs 0")]).await?;
        }
        producer.call(&jobs).await?;
        for worker in &mut workers {
            worker.receive(1).await?;
        }
        Ok(())
    };
    stage.measure(in_turn(10, serve_all)).await
}

async fn connections(stage: &Stage) -> Result<u64> {
    Connection::open(stage).await?;
    stage.measure(in_turn(stage.size(100), async |_| Connection::open(stage).await)).await
}
