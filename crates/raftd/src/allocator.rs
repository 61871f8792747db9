//! The program's allocator: mimalloc, and the system's for large blocks.
//!
//! Compaction frees hundreds of thousands of small blocks at once. The C library's allocator visits each of them again
//! at a later allocation, which takes a tenth of all time under load, even if the store recycles more values. mimalloc
//! avoids that, for about 10 MiB more memory on a small node.
//!
//! However, mimalloc copies a block to grow it. The rows of millions of keys are one block, and copying it takes longer
//! than an election timeout. So large blocks come from the C library, which grows them by remapping pages. Containers
//! made of small blocks would avoid the copy too, but add a step to each lookup. The library crates choose no
//! allocator.
//!
//! The process turns off transparent huge pages, because the first use of each stalls the event loop, which quadruples
//! the p99 of a write. mimalloc's `no_thp` is not enough: it only stops asking for them.
//!
//! Both allocators return free memory when writes pause or memory is short. mimalloc collects only the calling thread's
//! pages, so the event loop has to call it too.
//!
//! Under writes, mimalloc keeps about a twentieth of the memory for reuse. `MIMALLOC_ARENA_PURGE_IMMEDIATE_SIZE=4096` would return
//! that at once, but writes of 16 KB then take half as much CPU time again.
#![expect(unsafe_code, reason = "the trait is unsafe; each call is passed on")]

use std::alloc::{GlobalAlloc, Layout, System};

use libmimalloc_sys::{mi_free, mi_malloc, mi_malloc_aligned, mi_realloc_aligned};

/// Above all buffers that come and go with requests. A copy of this size takes a few milliseconds.
const LARGE_BYTES: usize = 8 << 20;
/// Every block of mimalloc has this alignment. To ask for it, as the crate `mimalloc` does, takes a slower way to a larger block.
const WORD_BYTES: usize = size_of::<usize>();

pub(crate) struct Allocator;

// SAFETY: the size decides which allocator has a block, and callers name the same size for as long as the block exists.
unsafe impl GlobalAlloc for Allocator {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        match (layout.size(), layout.align()) {
            (LARGE_BYTES.., _) => unsafe { System.alloc(layout) },
            (size, ..=WORD_BYTES) => unsafe { mi_malloc(size).cast() },
            (size, align) => unsafe { mi_malloc_aligned(size, align).cast() },
        }
    }

    unsafe fn dealloc(&self, block: *mut u8, layout: Layout) {
        unsafe { if layout.size() < LARGE_BYTES { mi_free(block.cast()) } else { System.dealloc(block, layout) } }
    }

    unsafe fn realloc(&self, block: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        match (layout.size() < LARGE_BYTES, new_size < LARGE_BYTES) {
            (true, true) => unsafe { mi_realloc_aligned(block.cast(), new_size, layout.align()).cast() },
            (false, false) => unsafe { System.realloc(block, layout, new_size) },
            // SAFETY: the caller promises that the new layout is valid. The blocks are apart, and both have the bytes that are copied.
            (true, false) | (false, true) => unsafe {
                let moved = self.alloc(Layout::from_size_align_unchecked(new_size, layout.align()));
                if !moved.is_null() {
                    moved.copy_from_nonoverlapping(block, layout.size().min(new_size));
                    self.dealloc(block, layout);
                }
                moved
            },
        }
    }
}

#[cfg(test)]
mod tests {
    //! They run on this allocator.

    use super::*;

    #[test]
    fn blocks_have_the_alignment_of_their_type() {
        #[derive(Clone, Copy, Default)]
        #[repr(align(128))]
        struct Line(#[expect(dead_code, reason = "it gives the type a size")] u8);
        fn check<T: Copy + Default>() {
            let mut blocks: Vec<Vec<T>> = (1..200).map(|count| vec![T::default(); count]).collect();
            assert!(blocks.iter().all(|block| block.as_ptr().is_aligned()));
            blocks.iter_mut().for_each(|block| block.reserve_exact(3));
            assert!(blocks.iter().all(|block| block.as_ptr().is_aligned()));
        }
        check::<u64>();
        check::<u128>();
        check::<Line>();
    }

    #[test]
    fn a_block_keeps_its_bytes_as_it_grows_and_shrinks_across_the_limit() {
        let sizes = [1, LARGE_BYTES - 1, LARGE_BYTES, 2 * LARGE_BYTES, LARGE_BYTES, LARGE_BYTES - 1, 1];
        let mut block = vec![0_u8; LARGE_BYTES];
        assert!(block == vec![0; LARGE_BYTES]);
        for (size, byte) in sizes.into_iter().zip(1..) {
            block.truncate(size);
            block.shrink_to_fit();
            block.reserve_exact(size - block.len());
            assert!(block.capacity() == size && block == vec![byte - 1; block.len()], "at {size} bytes");
            block.clear();
            block.resize(size, byte);
        }
    }
}
