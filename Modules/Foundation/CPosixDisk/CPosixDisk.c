#define _GNU_SOURCE
#include "CPosixDisk.h"

#include <fcntl.h>
#include <string.h>
#include <sys/uio.h>

ssize_t toystore_read_cached(int descriptor, void *bytes, size_t count, off_t offset) {
    struct iovec vector = {.iov_base = bytes, .iov_len = count};
    return preadv2(descriptor, &vector, 1, offset, RWF_NOWAIT);
}

void toystore_keep_access_time(int descriptor) {
    int flags = fcntl(descriptor, F_GETFL);
    if (flags >= 0) fcntl(descriptor, F_SETFL, flags | O_NOATIME);
}

const char *toystore_error_name(int code) {
    return strerrorname_np(code);
}
