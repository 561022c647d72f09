#ifndef TOYSTORE_CPOSIXDISK_H
#define TOYSTORE_CPOSIXDISK_H

#include <stddef.h>
#include <sys/types.h>

/// Reads at an offset from the page cache only (Linux's preadv2 with RWF_NOWAIT, which Swift's Glibc module does not
/// export). Returns what pread returns, or -1 with EAGAIN if the read would access the disk.
ssize_t toystore_read_cached(int descriptor, void *bytes, size_t count, off_t offset);

/// Keeps reads through a descriptor from updating the file's access time (Linux's O_NOATIME). Has no effect if the
/// file belongs to another user, whereas opening it with this flag would fail.
void toystore_keep_access_time(int descriptor);

/// Returns the name of an error number, such as "EACCES", or NULL if it has none (glibc's strerrorname_np).
const char *toystore_error_name(int code);

#endif
