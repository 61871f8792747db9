//! The replies that have not become true yet, and the records of their requests.

use std::collections::BTreeMap;

use crate::activity::Ledger;
use crate::clients::Parcel;
use crate::dependency::Watermark;
use crate::environment::ClientId;

/// What waits for one mark, in the order of execution.
#[derive(Debug, Default)]
pub(crate) struct Group {
    pub(crate) parcels: Vec<(ClientId, Parcel)>,
    pub(crate) ledgers: Vec<Ledger>,
    size_bytes: usize,
}

#[derive(Debug, Default)]
pub(crate) struct Held {
    groups: BTreeMap<Watermark, Group>,
    size_bytes: usize,
}

impl Held {
    pub(crate) fn is_empty(&self) -> bool {
        self.groups.is_empty()
    }

    pub(crate) const fn size_bytes(&self) -> usize {
        self.size_bytes
    }

    pub(crate) fn add_parcel(&mut self, mark: Watermark, client: ClientId, parcel: Parcel) {
        self.grow(mark, parcel.size_bytes()).parcels.push((client, parcel));
    }

    pub(crate) fn add_ledger(&mut self, mark: Watermark, ledger: Ledger) {
        self.grow(mark, ledger.size_bytes()).ledgers.push(ledger);
    }

    fn grow(&mut self, mark: Watermark, size_bytes: usize) -> &mut Group {
        let group = self.groups.entry(mark).or_default();
        group.size_bytes += size_bytes;
        self.size_bytes += size_bytes;
        group
    }

    /// Takes the groups whose marks are reached, the lowest first.
    pub(crate) fn take_reached(&mut self, reached: Watermark) -> impl Iterator<Item = Group> {
        let groups = self.groups.extract_if(..=reached, move |mark, _| mark.proof <= reached.proof);
        groups.map(|(_, group)| group).inspect(|group| self.size_bytes -= group.size_bytes)
    }

    /// Those of one client are in their order.
    pub(crate) fn parcels_mut(&mut self) -> impl Iterator<Item = &mut (ClientId, Parcel)> {
        self.groups.values_mut().flat_map(|group| &mut group.parcels)
    }

    pub(crate) fn into_ledgers(self) -> impl Iterator<Item = Ledger> {
        self.groups.into_values().flat_map(|group| group.ledgers)
    }
}
