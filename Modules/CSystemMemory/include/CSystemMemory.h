#ifndef TOYSTORE_CSYSTEMMEMORY_H
#define TOYSTORE_CSYSTEMMEMORY_H

/// Makes the allocator return each block of at least byteCount bytes to the system as soon as it is freed (glibc's
/// mallopt, which Swift's Glibc module does not export). Does nothing with another C library.
void toystore_return_blocks(int byteCount);

/// Starts to load the memory at an address into the processor's caches. Any address is allowed.
static inline void toystore_prefetch(unsigned long address) {
    __builtin_prefetch((const void *)address);
}

#endif
