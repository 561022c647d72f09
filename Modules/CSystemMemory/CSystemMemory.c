#include "CSystemMemory.h"

#include <stdlib.h>

#ifdef __GLIBC__
#include <malloc.h>

void toystore_return_blocks(int byteCount) {
    // Setting the threshold once fixes it. Otherwise it grows whenever such a block is freed, up to 32 MiB.
    mallopt(M_MMAP_THRESHOLD, byteCount);
    // That also fixes this one at 128 KiB, so that the heap would shrink and grow again for each batch of a transfer.
    mallopt(M_TRIM_THRESHOLD, 8 * byteCount);
}
#else
void toystore_return_blocks(int byteCount) { (void)byteCount; }
#endif
