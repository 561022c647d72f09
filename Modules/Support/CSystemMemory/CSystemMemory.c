// For mremap.
#define _GNU_SOURCE 1
#include "CSystemMemory.h"

#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>

static int has_own_pages(size_t byteCount) { return byteCount >= 64 << 10; }

void *toystore_resize_region(void *start, size_t byteCount, size_t newByteCount) {
    void *moved;
#ifdef __linux__
    if (has_own_pages(byteCount) && has_own_pages(newByteCount)) {
        moved = mremap(start, byteCount, newByteCount, MREMAP_MAYMOVE);
        return moved == MAP_FAILED ? NULL : moved;
    }
#endif
    moved = has_own_pages(newByteCount)
                ? mmap(NULL, newByteCount, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0)
                : malloc(newByteCount);
    if (moved == NULL || moved == MAP_FAILED) return NULL;
    if (start != NULL) memcpy(moved, start, byteCount < newByteCount ? byteCount : newByteCount);
    toystore_free_region(start, byteCount);
    return moved;
}

void toystore_free_region(void *start, size_t byteCount) {
    if (has_own_pages(byteCount)) {
        munmap(start, byteCount);
    } else {
        free(start);
    }
}

#ifdef __GLIBC__
#include <malloc.h>

void toystore_return_blocks(int byteCount, int keptByteCount) {
    // Setting the threshold once fixes it. Otherwise it grows whenever such a block is freed, up to 32 MiB.
    mallopt(M_MMAP_THRESHOLD, byteCount);
    // That also fixes this one at 128 KiB, so that the heap would shrink and grow again for each batch of a transfer.
    mallopt(M_TRIM_THRESHOLD, keptByteCount);
}

void toystore_trim_heap(void) { malloc_trim(0); }
#else
void toystore_return_blocks(int byteCount, int keptByteCount) { (void)byteCount, (void)keptByteCount; }
void toystore_trim_heap(void) {}
#endif
