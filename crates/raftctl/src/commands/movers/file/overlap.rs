//! Looks up the keys of a file in the cluster, all at one revision.

use std::collections::BTreeMap;

use bytes::Bytes;
use kv_client::internal::Pages;
use kv_client::{Client, Consistency, Error, Get, KeyValue, Keys, LeaseId};
use kv_store::protocol::Wanted;

use super::record::Record;
use crate::commands::movers::preflight::Amount;

/// The keys of a file that exist here.
#[derive(Debug, Default)]
pub(super) struct Overlap {
    /// As they are here, and as they are in the file.
    pub(super) here: Amount,
    pub(super) in_file: Amount,
    /// Their size in the file, without what the quota adds.
    pub(super) size_bytes: u64,
    /// How many of them an import would change, and the first of those.
    pub(super) differing: u64,
    pub(super) first_differing: Option<Bytes>,
}

pub(super) struct Lookup<'a> {
    client: &'a Client,
    /// It keeps the revision.
    first_read: Pages,
    pub(super) overlap: Overlap,
}

impl<'a> Lookup<'a> {
    /// `span` has all keys of the file. Returns `None` if the cluster has no key in it, so that no lookup is needed.
    pub(super) async fn start(client: &'a Client, span: &Keys) -> Result<Option<Self>, Error> {
        let read = |keys| {
            let wanted = Wanted::of(&Get { keys: span.clone(), limit: 1, keys_only: true, count: false });
            client.pages(keys, None, wanted, Consistency::Linearizable)
        };

        let mut first_read = read(span.clone());
        match first_read.next().await {
            Ok(_) if first_read.count() == 0 && first_read.has_ended() => return Ok(None),
            Ok(_) => {}
            // A user may have rights to these keys, but not to those between them.
            Err(error) if error.is_denied() => {
                first_read = read(Keys::Key(span.start().clone()));
                first_read.next().await?;
            }
            Err(error) => return Err(error),
        }
        Ok(Some(Self { client, first_read, overlap: Overlap::default() }))
    }

    pub(super) async fn add(&mut self, records: &[Record]) -> Result<(), Error> {
        let mut by_key: BTreeMap<&Bytes, Vec<&Record>> = BTreeMap::new();
        for record in records {
            by_key.entry(&record.key).or_default().push(record);
        }

        let keys = Vec::from_iter(by_key.keys().map(|key| Keys::Key((*key).clone())));
        let mut pages = self.first_read.again(keys, Wanted::of(&Get::all(Keys::Prefix(Bytes::new()))));
        while let Some(page) = pages.next().await? {
            let items = Vec::from_iter(page.into_iter().map(|listed| listed.item));
            let ids: Vec<LeaseId> = items.iter().filter_map(|item| item.lease).collect();
            let mut leases = self.client.lease_states(&ids, Consistency::Linearizable).await?.into_iter();

            for item in &items {
                let has_holder = item.lease.is_some() && leases.next().flatten().is_some_and(|lease| !lease.is_of_key);
                self.overlap.here.add(item.key.len() + item.value.len());
                for record in by_key.get(&item.key).into_iter().flatten() {
                    self.overlap.add(record, item, has_holder);
                }
            }
        }
        Ok(())
    }
}

impl Overlap {
    /// `has_holder` says that the key here belongs to a granted lease, from which an import would take it.
    fn add(&mut self, record: &Record, here: &KeyValue, has_holder: bool) {
        self.in_file.add(record.size_bytes());
        self.size_bytes += record.size_bytes() as u64;

        let expires_alike = here.lease.is_some() == record.ttl_ms.is_some() && !has_holder;
        if here.value != record.value || !expires_alike {
            self.differing += 1;
            self.first_differing.get_or_insert_with(|| record.key.clone());
        }
    }
}
