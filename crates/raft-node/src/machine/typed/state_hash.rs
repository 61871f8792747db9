//! The hash of a serde value, for the comparison of replicas.
//!
//! Equal states must have equal hashes, or a sound replica would be quarantined. A `HashMap` or a `HashSet` lists its items in another
//! order on each replica, and serde does not distinguish a set from a list. So the order within any collection does not count.

use std::cell::{Cell, RefCell};
use std::fmt::Display;

use serde::Serialize;
use serde::ser::{self, Serializer};
use xxhash_rust::xxh3::xxh3_64_with_seed;

use super::field_sums::{FieldNumber, FieldSums, ROOT};
use super::format;

/// So many values are hashed in some tens of milliseconds.
const MAX_VALUES: usize = 1_000_000;
/// So many bytes of a string count as a value.
const BYTES_PER_VALUE: usize = 64;
/// The decoder takes 1,023 nested structs or collections, and each may lie within a few options, newtypes and variants.
pub(super) const MAX_DEPTH: u16 = 8_192;

/// `None` if the value cannot be serialised.
pub(super) fn of(value: &impl Serialize) -> Option<u128> {
    Walk::new().hash(value, None).map(u128::from)
}

/// Also `None` if it would take long.
pub(super) fn if_small(value: &impl Serialize) -> Option<u128> {
    Walk { values_left: Cell::new(MAX_VALUES), ..Walk::new() }.hash(value, None).map(u128::from)
}

/// A stricter hash for tests. It depends on the names of types, which may differ from compiler to compiler.
pub(crate) fn with_list_order(value: &impl Serialize) -> Option<u128> {
    Walk { does_order_count: true, ..Walk::new() }.hash(value, None).map(u128::from)
}

pub(crate) fn by_field(value: &impl Serialize) -> FieldSums {
    by_field_unless_too_deep(value).unwrap_or_else(FieldSums::new)
}

/// Stricter, and for tests, like [`with_list_order`].
pub(super) fn by_field_with_list_order(value: &impl Serialize) -> FieldSums {
    Walk { does_order_count: true, ..Walk::new() }.sums(value).unwrap_or_else(FieldSums::new)
}

pub(super) fn by_field_unless_too_deep(value: &impl Serialize) -> Option<FieldSums> {
    Walk::new().sums(value)
}

/// What all parts of a value share while it is hashed.
struct Walk {
    values_left: Cell<usize>,
    does_order_count: bool,
    fields: RefCell<FieldSums>,
    /// How many `Some` so far are encoded like `None`.
    empty_somes: Cell<u64>,
    is_too_deep: Cell<bool>,
}

impl Walk {
    fn new() -> Self {
        Self {
            values_left: Cell::new(usize::MAX),
            does_order_count: false,
            fields: RefCell::new(FieldSums::new()),
            empty_somes: Cell::new(0),
            is_too_deep: Cell::new(false),
        }
    }

    fn hash(&self, value: &impl Serialize, field: Option<FieldNumber>) -> Option<u64> {
        Hasher { walk: self, field, is_list: false, depth: 0 }.value(value).ok()
    }

    fn sums(self, value: &impl Serialize) -> Option<FieldSums> {
        let hash = self.hash(value, Some(ROOT));

        let mut fields = self.fields.into_inner();
        fields.add(ROOT, hash.unwrap_or_default(), self.empty_somes.get());
        (!self.is_too_deep.get()).then_some(fields)
    }
}

/// Whether `T` is one of the standard library's lists, or points to one.
fn is_list<T: ?Sized>() -> bool {
    let layers = std::any::type_name::<T>().split('<').map(|layer| layer.trim_start_matches('&'));
    let is_one_of =
        |layer: &str, names: &[&str]| layer.starts_with("alloc::") && names.iter().any(|name| layer.ends_with(name));

    let mut contents = layers.skip_while(|layer| is_one_of(layer, &["::Box", "::Arc"]));
    contents
        .next()
        .is_some_and(|layer| layer.starts_with('[') || is_one_of(layer, &["::Vec", "::VecDeque", "::LinkedList"]))
}

#[derive(Debug, thiserror::Error)]
#[error("the state has no hash")]
struct NoHash;

impl ser::Error for NoHash {
    fn custom<T: Display>(_: T) -> Self {
        Self
    }
}

type Hashed = Result<u64, NoHash>;

/// Hashes one value, and counts it against the values that are left.
#[derive(Clone, Copy)]
struct Hasher<'a> {
    walk: &'a Walk,
    /// The field that the value is in, if sums are kept for that.
    field: Option<FieldNumber>,
    /// Whether the order of the value's items counts.
    is_list: bool,
    depth: u16,
}

impl<'a> Hasher<'a> {
    fn value<T: Serialize + ?Sized>(self, value: &T) -> Hashed {
        if self.depth == MAX_DEPTH {
            self.walk.is_too_deep.set(true);
            return Err(NoHash);
        }

        let is_list = self.walk.does_order_count && is_list::<T>();
        value.serialize(Self { is_list, depth: self.depth + 1, ..self })
    }

    fn bytes(self, bytes: &[u8]) -> Hashed {
        let left = &self.walk.values_left;
        left.set(left.get().checked_sub(1 + bytes.len() / BYTES_PER_VALUE).ok_or(NoHash)?);
        Ok(xxh3_64_with_seed(bytes, 0))
    }

    /// Begins a value with parts. `tag` distinguishes the variants of an enum.
    fn parts(self, tag: &str) -> Result<Parts<'a>, NoHash> {
        Ok(Parts { hasher: self, sum: self.bytes(tag.as_bytes())?, key: 0 })
    }

    /// Begins a value with named fields.
    fn record(self, name: &'static str, tag: &str) -> Result<Parts<'a>, NoHash> {
        if let Some(field) = self.field {
            self.walk.fields.borrow_mut().note_record(field, name);
        }
        self.parts(tag)
    }
}

fn pair(first: u64, second: u64) -> u64 {
    xxh3_64_with_seed(&second.to_le_bytes(), first)
}

/// Implements the methods for values that are hashed as these bytes.
macro_rules! scalars {
    ($($method:ident($value:ident: $type:ty) => $bytes:expr;)*) => {
        $(fn $method(self, $value: $type) -> Hashed {
            self.bytes($bytes)
        })*
    };
}

impl<'a> Serializer for Hasher<'a> {
    type Ok = u64;
    type Error = NoHash;
    type SerializeSeq = Parts<'a>;
    type SerializeTuple = Parts<'a>;
    type SerializeTupleStruct = Parts<'a>;
    type SerializeTupleVariant = Parts<'a>;
    type SerializeMap = Parts<'a>;
    type SerializeStruct = Parts<'a>;
    type SerializeStructVariant = Parts<'a>;

    scalars! {
        serialize_bool(value: bool) => &[value.into()];
        serialize_i8(value: i8) => &value.to_le_bytes();
        serialize_i16(value: i16) => &value.to_le_bytes();
        serialize_i32(value: i32) => &value.to_le_bytes();
        serialize_i64(value: i64) => &value.to_le_bytes();
        serialize_i128(value: i128) => &value.to_le_bytes();
        serialize_u8(value: u8) => &[value];
        serialize_u16(value: u16) => &value.to_le_bytes();
        serialize_u32(value: u32) => &value.to_le_bytes();
        serialize_u64(value: u64) => &value.to_le_bytes();
        serialize_u128(value: u128) => &value.to_le_bytes();
        serialize_char(value: char) => &u32::from(value).to_le_bytes();
        serialize_str(value: &str) => value.as_bytes();
        serialize_bytes(value: &[u8]) => value;
        serialize_unit_struct(_name: &'static str) => &[];
    }

    fn serialize_f32(self, value: f32) -> Hashed {
        self.serialize_f64(value.into())
    }

    /// Processors produce different bits for NaN.
    fn serialize_f64(self, value: f64) -> Hashed {
        if value.is_nan() { self.bytes(b"NaN") } else { self.bytes(&value.to_le_bytes()) }
    }

    fn serialize_unit(self) -> Hashed {
        self.bytes(&[])
    }

    fn serialize_none(self) -> Hashed {
        self.bytes(b"None")
    }

    fn serialize_some<T: Serialize + ?Sized>(self, value: &T) -> Hashed {
        let inner = self.value(value)?;

        // Some texts have these hashes too, so the encoder has the last word.
        let may_be_empty = [&b""[..], b"None"].iter().any(|empty| xxh3_64_with_seed(empty, 0) == inner);
        if may_be_empty && format::is_nil(&value) {
            self.walk.empty_somes.update(|count| count + 1);
        }

        Ok(pair(self.bytes(b"Some")?, inner))
    }

    fn serialize_unit_variant(self, _: &'static str, _: u32, variant: &'static str) -> Hashed {
        self.bytes(variant.as_bytes())
    }

    fn serialize_newtype_struct<T: Serialize + ?Sized>(self, _: &'static str, value: &T) -> Hashed {
        self.value(value)
    }

    fn serialize_newtype_variant<T: Serialize + ?Sized>(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        value: &T,
    ) -> Hashed {
        Ok(pair(self.bytes(variant.as_bytes())?, self.value(value)?))
    }

    fn serialize_seq(self, _: Option<usize>) -> Result<Parts<'a>, NoHash> {
        self.parts("")
    }

    fn serialize_tuple(self, _: usize) -> Result<Parts<'a>, NoHash> {
        self.parts("")
    }

    fn serialize_tuple_struct(self, _: &'static str, _: usize) -> Result<Parts<'a>, NoHash> {
        self.parts("")
    }

    fn serialize_tuple_variant(
        self,
        _: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, NoHash> {
        self.parts(variant)
    }

    fn serialize_map(self, length: Option<usize>) -> Result<Parts<'a>, NoHash> {
        // A collection knows its length.
        if let Some(field) = self.field.filter(|_| length.is_none()) {
            self.walk.fields.borrow_mut().note_flattened(field);
        }
        self.parts("")
    }

    fn serialize_struct(self, name: &'static str, _: usize) -> Result<Parts<'a>, NoHash> {
        self.record(name, "")
    }

    fn serialize_struct_variant(
        self,
        name: &'static str,
        _: u32,
        variant: &'static str,
        _: usize,
    ) -> Result<Parts<'a>, NoHash> {
        self.record(name, variant)
    }

    /// As in MessagePack, so that the hash covers what a snapshot holds.
    fn is_human_readable(&self) -> bool {
        false
    }
}

/// A value with parts. Each is hashed with its key, and the results are added, which ignores their order.
struct Parts<'a> {
    hasher: Hasher<'a>,
    sum: u64,
    /// The key of the next part: its place in a tuple, the hash of its key in a map, or 0 in a sequence.
    key: u64,
}

impl Parts<'_> {
    fn add(&mut self, value: &(impl Serialize + ?Sized)) -> Result<(), NoHash> {
        self.sum = self.sum.wrapping_add(pair(self.key, self.hasher.value(value)?));
        Ok(())
    }

    fn add_next(&mut self, value: &(impl Serialize + ?Sized)) -> Result<(), NoHash> {
        self.key += 1;
        self.add(value)
    }

    fn add_item(&mut self, value: &(impl Serialize + ?Sized)) -> Result<(), NoHash> {
        if self.hasher.is_list { self.add_next(value) } else { self.add(value) }
    }

    fn add_named(&mut self, name: &'static str, value: &(impl Serialize + ?Sized)) -> Result<(), NoHash> {
        let Walk { fields, empty_somes, .. } = self.hasher.walk;
        let field = self.hasher.field.and_then(|parent| fields.borrow_mut().enter(parent, name));

        let before = empty_somes.get();
        let hash = Hasher { field, ..self.hasher }.value(value)?;
        if let Some(field) = field {
            fields.borrow_mut().add(field, hash, empty_somes.get() - before);
        }

        self.sum = self.sum.wrapping_add(pair(xxh3_64_with_seed(name.as_bytes(), 0), hash));
        Ok(())
    }
}

/// Implements serde's traits for values with parts, each of whose methods calls one of ours.
macro_rules! parts {
    ($($trait:ident::$method:ident($($name:ident)?) => $add:ident;)*) => {
        $(impl ser::$trait for Parts<'_> {
            type Ok = u64;
            type Error = NoHash;

            fn $method<T: Serialize + ?Sized>(&mut self, $($name: &'static str,)? value: &T) -> Result<(), NoHash> {
                self.$add($($name,)? value)
            }

            $(fn skip_field(&mut self, $name: &'static str) -> Result<(), NoHash> {
                if let Some(parent) = self.hasher.field {
                    self.hasher.walk.fields.borrow_mut().note_omitted(parent, $name);
                }
                Ok(())
            })?

            fn end(self) -> Hashed {
                Ok(self.sum)
            }
        })*
    };
}

parts! {
    SerializeSeq::serialize_element() => add_item;
    SerializeTuple::serialize_element() => add_next;
    SerializeTupleStruct::serialize_field() => add_next;
    SerializeTupleVariant::serialize_field() => add_next;
    SerializeStruct::serialize_field(name) => add_named;
    SerializeStructVariant::serialize_field(name) => add_named;
}

impl ser::SerializeMap for Parts<'_> {
    type Ok = u64;
    type Error = NoHash;

    fn serialize_key<T: Serialize + ?Sized>(&mut self, key: &T) -> Result<(), NoHash> {
        self.key = self.hasher.value(key)?;
        Ok(())
    }

    fn serialize_value<T: Serialize + ?Sized>(&mut self, value: &T) -> Result<(), NoHash> {
        self.add(value)
    }

    fn end(self) -> Hashed {
        Ok(self.sum)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

    use super::*;

    #[test]
    fn the_order_in_hashed_collections_does_not_count() {
        let state = || (0..100).map(|key| (key, (0..key).collect())).collect::<HashMap<u8, HashSet<u8>>>();
        assert!(of(&state()).is_some());
        assert_eq!(of(&state()), of(&state()));
    }

    #[test]
    fn different_states_have_different_hashes() {
        #[derive(Serialize)]
        enum State {
            Unit,
            Pair(u8, u8),
            Fields { one: Option<u8>, other: Option<u8> },
            Map(BTreeMap<u8, u8>),
            Lists(Vec<Vec<u8>>),
        }
        let states = [
            State::Unit,
            State::Pair(1, 2),
            State::Pair(2, 1),
            State::Fields { one: Some(0), other: None },
            State::Fields { one: None, other: Some(0) },
            State::Map([(1, 1), (2, 2)].into()),
            State::Map([(1, 2), (2, 1)].into()),
            State::Lists(vec![]),
            State::Lists(vec![vec![]]),
            State::Lists(vec![vec![1, 1], vec![2]]),
            State::Lists(vec![vec![1], vec![1, 2]]),
        ];
        assert_eq!(states.iter().filter_map(of).collect::<BTreeSet<_>>().len(), states.len());
    }

    #[test]
    fn a_large_state_is_not_hashed() {
        assert!(if_small(&"x".repeat(MAX_VALUES * BYTES_PER_VALUE / 2)).is_some());
        assert_eq!(if_small(&"x".repeat(MAX_VALUES * BYTES_PER_VALUE)), None);
    }
}
