//! The parts of a page.
//!
//! | part | fields, with their bytes |
//! |---|---|
//! | header | number of the page 8, kind 2, count of elements 2, count of further pages 4 |
//! | element of a branch | distance from the element to its key 4, size of the key 4, child page 8 |
//! | element of a leaf | flags 4, distance from the element to its key 4, size of the key 4, size of the value 4 |
//! | value of a bucket | root page 8, sequence 8; if the root is 0, a leaf follows |
//! | meta | magic 4, version 4, page size 4, flags 4, root page 8, sequence 8, free list 8, pages 8, transaction 8, checksum 8 |

pub(super) const HEADER_BYTES: usize = 16;
pub(super) const ELEMENT_BYTES: usize = 16;
pub(super) const BUCKET_BYTES: usize = 16;
/// Without its checksum.
pub(super) const META_BYTES: usize = 56;

pub(super) const BRANCH: u16 = 0x01;
pub(super) const LEAF: u16 = 0x02;
pub(super) const META: u16 = 0x04;
pub(super) const FREE_LIST: u16 = 0x10;

/// The flag of a leaf's element whose value is a bucket.
pub(super) const IS_BUCKET: u32 = 1;

pub(super) const MAGIC: u32 = 0xED0C_DAED;
pub(super) const VERSION: u32 = 2;

/// FNV-1a, the checksum of a meta page.
pub(super) fn checksum(bytes: &[u8]) -> u64 {
    bytes.iter().fold(0xCBF2_9CE4_8422_2325, |hash, byte| (hash ^ u64::from(*byte)).wrapping_mul(0x0100_0000_01B3))
}
