//! How a command makes a reply that may be large.

use std::ops::Range;

use redis_state::{Excerpt, Order};

use super::core::{Collection, Db};
use crate::error::Result;
use crate::response::{Builder, Form, Listing, Output, Response, Shape};

impl Db {
    /// Lists the elements that have these ranks, as they are now. It copies only the first ones, whatever their number.
    pub(crate) fn list(&self, collection: &Collection, ranks: Range<usize>, order: Order, form: Form) -> Response {
        let ranks = self.absolute(collection, ranks);
        let prefix_bytes = self.prefix_bytes(collection);
        let mut output = Output::default();
        output.writer(self.protocol).begin(form.shape, ranks.len() * form.items_per_element);

        let mut pairs = self.tree().pairs(ranks.clone());
        while let Some((key, value)) = if order == Order::Ascending { pairs.next() } else { pairs.next_back() } {
            if output.encoded_bytes() + key.len() + value.len() > self.room.copied_bytes() {
                let left = pairs.len() + 1;
                let start = if order == Order::Ascending { ranks.end - left } else { ranks.start };
                let excerpt = Excerpt::new(self.tree(), start..start + left, order);
                output.push_listing(Listing::new(excerpt, prefix_bytes, form, self.protocol));
                break;
            }
            (form.write)(&mut output.writer(self.protocol), key.split_at(prefix_bytes).1, value);
        }
        Response::Encoded(output)
    }

    /// Lists all elements.
    pub(crate) fn list_all(&self, collection: &Collection, form: Form) -> Response {
        self.list(collection, 0..usize::MAX, Order::Ascending, form)
    }

    pub(crate) fn builder(&self) -> Builder {
        Builder::new(self.protocol, &self.room)
    }

    /// Builds a reply from these items.
    pub(crate) fn build(&self, shape: Shape, items: impl IntoIterator<Item: Into<Response>>) -> Result<Response> {
        let mut builder = self.builder();
        builder.extend(items)?;
        Ok(builder.finish(shape))
    }
}
