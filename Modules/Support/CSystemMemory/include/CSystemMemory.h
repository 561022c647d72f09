#ifndef TOYSTORE_CSYSTEMMEMORY_H
#define TOYSTORE_CSYSTEMMEMORY_H

#include <stddef.h>

/// Makes the allocator return each block of at least byteCount bytes to the system as soon as it is freed (glibc's
/// mallopt, which Swift's Glibc module does not export). Each thread's heap keeps at most keptByteCount free bytes at
/// its end, which toystore_trim_heap does not reach. Does nothing with another C library.
void toystore_return_blocks(int byteCount, int keptByteCount);

/// Returns the allocator's free pages to the system (glibc's malloc_trim). Does nothing with another C library.
void toystore_trim_heap(void);

/// Changes the size of a region of memory and keeps its contents, like realloc. A new region is NULL with 0 bytes.
/// Returns its address, or NULL if the region is unchanged for lack of memory. Unless a region is small, it has pages
/// of its own: on Linux they move without being copied, and they go back to the system when it shrinks.
void *toystore_resize_region(void *start, size_t byteCount, size_t newByteCount);

/// Frees a region of toystore_resize_region.
void toystore_free_region(void *start, size_t byteCount);

/// Starts to load the memory at an address into the processor's caches. Any address is allowed.
static inline void toystore_prefetch(unsigned long address) {
    __builtin_prefetch((const void *)address);
}

#endif
