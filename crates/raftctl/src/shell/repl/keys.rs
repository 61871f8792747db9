//! Existing keys, for completion.

use std::time::Duration;

use bytes::Bytes;
use kv_client::{Client, ClientConfig, Consistency, Error, Keys, Page, ScanRequest};
use tokio::runtime::Handle;
use tokio::task::JoinSet;
use tokio::time::timeout;

use super::choices::Choices;
use crate::commands::keys::range::is_separator;
use crate::session::Options;

/// The time limit of the first answer, beside its round trips.
const TIMEOUT: Duration = Duration::from_millis(140);
/// Enough for the first one, which connects and logs in.
const ROUND_TRIPS: u32 = 8;
/// The time limit of all later answers, from a node that is known to respond.
const LATER_TIMEOUT: Duration = Duration::from_secs(1);
/// How many keys one answer has.
const PAGE_KEYS: u32 = 200;

/// Sends a local read to every endpoint and takes the first answer, which may be stale. This needs no quorum.
#[derive(Debug)]
pub(super) struct LiveKeys {
    runtime: Handle,
    clients: Vec<Client>,
    /// Stays connected to the nodes, and so knows how far away they are.
    observer: Option<Client>,
}

impl LiveKeys {
    pub(super) fn new(runtime: Handle, config: &ClientConfig, options: &Options, observer: Option<Client>) -> Self {
        let alone = |endpoint: &String| ClientConfig { endpoints: vec![endpoint.clone()], ..config.clone() };
        // The session has rejected invalid endpoints already.
        let clients =
            config.endpoints.iter().filter_map(|endpoint| options.builder(alone(endpoint)).build().ok()).collect();
        Self { runtime, clients, observer }
    }

    /// Returns the keys that begin with `prefix`, each up to the end of its next part; none if no endpoint answers in time.
    pub(super) fn with_prefix(&self, prefix: &[u8]) -> Choices {
        let mut choices = Choices::default();

        self.runtime.block_on(async {
            let round_trip = self.observer.as_ref().and_then(Client::round_trip).unwrap_or_default();
            let first = timeout(TIMEOUT + ROUND_TRIPS * round_trip, self.first_answer(prefix)).await;
            let Ok(Some((client, page))) = first else { return };

            let adding = async {
                match page {
                    Some(page) => add_parts(&client, prefix, page, &mut choices).await,
                    None => add_readable(&client, prefix, &mut choices).await,
                }
            };
            let is_complete = matches!(timeout(LATER_TIMEOUT, adding).await, Ok(Ok(())));
            choices.has_more |= !is_complete;
        });

        choices
    }

    /// Returns the client that has answered first, and its page unless the user may not read all of these keys.
    async fn first_answer(&self, prefix: &[u8]) -> Option<(Client, Option<Page>)> {
        let mut asked = JoinSet::new();
        for client in self.clients.clone() {
            let request = request(prefix, None);
            asked.spawn(async move { (client.scan(request).await, client) });
        }

        while let Some(answer) = asked.join_next().await {
            match answer {
                Ok((Ok(page), client)) => return Some((client, Some(page))),
                Ok((Err(error), client)) if error.is_denied() => return Some((client, None)),
                Ok((Err(_), _)) | Err(_) => {}
            }
        }
        None
    }
}

fn request(prefix: &[u8], from: Option<Bytes>) -> ScanRequest {
    let (prefix, consistency) = (Bytes::copy_from_slice(prefix), Consistency::Local);
    ScanRequest { prefix, from, limit: PAGE_KEYS, keys_only: true, consistency, revision: None }
}

/// The beginning of `key` up to the first separator after `prefix`, if it has one.
fn folder<'k>(key: &'k [u8], prefix: &[u8]) -> Option<&'k [u8]> {
    key.get(..=prefix.len() + key.get(prefix.len()..)?.iter().position(is_separator)?)
}

/// Skips the rest of each folder, so that a large one takes one request.
async fn add_parts(client: &Client, prefix: &[u8], mut page: Page, choices: &mut Choices) -> Result<(), Error> {
    if let ([only], None) = (&*page.items, &page.next) {
        choices.add(&only.key, true);
        return Ok(());
    }

    loop {
        for item in &page.items {
            let folder = folder(&item.key, prefix);
            choices.add(folder.unwrap_or(&item.key), folder.is_none());
        }

        let last_folder = page.items.last().and_then(|item| folder(&item.key, prefix));
        let folder_end = last_folder.and_then(|folder| Keys::Prefix(Bytes::copy_from_slice(folder)).end());
        let Some(next) = page.next.filter(|_| !choices.has_more) else { return Ok(()) };
        page = client.scan(request(prefix, folder_end.max(Some(next)))).await?;
    }
}

/// Offers the way to the keys that the user may read.
async fn add_readable(client: &Client, prefix: &[u8], choices: &mut Choices) -> Result<(), Error> {
    for keys in client.readable_keys().await?.iter().filter(|keys| keys.start().starts_with(prefix)) {
        let folder = folder(keys.start(), prefix);
        choices.add(folder.unwrap_or(keys.start()), folder.is_none() && matches!(keys, Keys::Key(_)));
    }
    Ok(())
}
