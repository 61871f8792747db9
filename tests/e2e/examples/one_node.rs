//! The key-value database inside a program: one node, in memory, with its log in a folder.

use std::error::Error;

use raftd::Server;

#[tokio::main]
async fn main() -> Result<(), Box<dyn Error>> {
    println!("started {} times", count_starts("data").await?);
    Ok(())
}

/// Increments a number that survives restarts of the program.
pub async fn count_starts(folder: &str) -> Result<i64, Box<dyn Error>> {
    let server = Server::single_node(folder).start().await?;
    let client = server.client()?; // reaches the server through memory
    let starts = client.increment("starts", 1).await?;
    server.shutdown().await?;
    Ok(starts.result) // acknowledged, so it is on disk
}
