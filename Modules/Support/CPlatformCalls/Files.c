#define _GNU_SOURCE 1
#include "CPlatformCalls.h"

#include <dirent.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#define RETURN_RESULT(call) \
    for (;;) { \
        __typeof__(call) result = (call); \
        if (result >= 0) return result; \
        if (errno != EINTR) return -errno; \
    }

const char *toystore_error_name(int code) {
#if defined(__GLIBC__) && (__GLIBC__ > 2 || __GLIBC_MINOR__ >= 32)
    return strerrorname_np(code);
#else
    (void)code;
    return NULL;
#endif
}

const char *toystore_error_text(int code) { return strerror(code); }

int toystore_current_folder(void) { return AT_FDCWD; }

int toystore_open(int folder, const char *name, enum toystore_opening opening) {
    static const int flags[] = {
        [toystore_to_read] = O_RDONLY,
        [toystore_to_read_at_once] = O_RDONLY | O_NONBLOCK,
        [toystore_to_write] = O_RDWR,
        [toystore_to_create] = O_RDWR | O_CREAT | O_EXCL,
        [toystore_as_folder] = O_RDONLY | O_DIRECTORY,
        [toystore_as_shared_lock] = O_RDONLY | O_NOFOLLOW,
        [toystore_as_exclusive_lock] = O_RDWR | O_CREAT | O_NOFOLLOW,
    };
    RETURN_RESULT(openat(folder, name, flags[opening] | O_CLOEXEC, 0600))
}

void toystore_close(int descriptor) { close(descriptor); }

int toystore_examine(int descriptor, const char *name, struct toystore_status *status) {
    struct stat found;
    if ((name ? fstatat(descriptor, name, &found, 0) : fstat(descriptor, &found)) != 0) return -errno;
    *status = (struct toystore_status){
        .byte_count = found.st_size,
        .inode = found.st_ino,
        .is_folder = S_ISDIR(found.st_mode),
        .is_regular = S_ISREG(found.st_mode),
        .is_public = (found.st_mode & S_IROTH) != 0,
    };
    return 0;
}

int toystore_create_folder(int folder, const char *name) { RETURN_RESULT(mkdirat(folder, name, 0700)) }

int toystore_rename(int folder, const char *name, int new_folder, const char *new_name) {
    RETURN_RESULT(renameat(folder, name, new_folder, new_name))
}

int toystore_link(int folder, const char *name, int new_folder, const char *new_name) {
    RETURN_RESULT(linkat(folder, name, new_folder, new_name, 0))
}

int toystore_unlink(int folder, const char *name) { RETURN_RESULT(unlinkat(folder, name, 0)) }

int toystore_list_files(int folder, const char *name, void *context, void (*found)(void *, const char *)) {
    int descriptor = toystore_open(folder, name, toystore_as_folder);
    if (descriptor < 0) return descriptor;
    DIR *stream = fdopendir(descriptor);
    struct dirent *entry;
    while (stream && (errno = 0, entry = readdir(stream))) {
        struct toystore_status status;
        if (toystore_examine(descriptor, entry->d_name, &status) != 0 || !status.is_folder) found(context, entry->d_name);
    }
    int result = -errno;
    stream ? closedir(stream) : close(descriptor);
    return result;
}

int toystore_measure_space(int folder, const char *name, uint64_t *free, uint64_t *total, uint64_t *block_size) {
    struct statvfs found;
    int result;
    // There is no call for a name in a folder. The first two ways need no further descriptor, of which none may be left.
    if (folder == AT_FDCWD) {
        result = statvfs(name, &found) == 0 ? 0 : -errno;
    } else if (strcmp(name, ".") == 0) {
        result = fstatvfs(folder, &found) == 0 ? 0 : -errno;
    } else {
        int descriptor = toystore_open(folder, name, toystore_to_read_at_once);
        if (descriptor < 0) return descriptor;
        result = fstatvfs(descriptor, &found) == 0 ? 0 : -errno;
        close(descriptor);
    }
    if (result == 0) *free = found.f_bavail, *total = found.f_blocks, *block_size = found.f_frsize;
    return result;
}

long toystore_read(int descriptor, void *bytes, size_t count) { RETURN_RESULT(read(descriptor, bytes, count)) }

long toystore_read_at(int descriptor, void *bytes, size_t count, int64_t offset) {
    RETURN_RESULT(pread(descriptor, bytes, count, offset))
}

long toystore_read_cached(int descriptor, void *bytes, size_t count, int64_t offset) {
#if defined(__GLIBC__) && defined(RWF_NOWAIT)
    struct iovec piece = {.iov_base = bytes, .iov_len = count};
    long result = preadv2(descriptor, &piece, 1, offset, RWF_NOWAIT);
    return result >= 0 ? result : errno == EOPNOTSUPP || errno == EINTR ? -EAGAIN : -errno;
#else
    (void)descriptor, (void)bytes, (void)count, (void)offset;
    return -EAGAIN;
#endif
}

long toystore_write_at(int descriptor, const void *bytes, size_t count, int64_t offset) {
    RETURN_RESULT(pwrite(descriptor, bytes, count, offset))
}

long toystore_write_pieces(int descriptor, const struct iovec *pieces, int count, int64_t offset) {
    RETURN_RESULT(pwritev(descriptor, pieces, count, offset))
}

#ifdef __APPLE__
// Here, fsync leaves the bytes in the disk's cache. Some network file systems have nothing better.
int toystore_sync_data(int descriptor) {
    if (fcntl(descriptor, F_FULLFSYNC) != -1) return 0;
    if (errno != ENOTSUP && errno != ENOTTY && errno != EINVAL) return -errno;
    return fsync(descriptor) == 0 ? 0 : -errno;
}

int toystore_sync_folder(int descriptor) { return toystore_sync_data(descriptor); }

void toystore_keep_access_time(int descriptor) { (void)descriptor; }

void toystore_load_into_cache(int descriptor, int64_t offset, int64_t count) {
    struct radvisory range = {.ra_offset = offset, .ra_count = count < INT_MAX ? (int)count : INT_MAX};
    fcntl(descriptor, F_RDADVISE, &range);
}

void toystore_evict_from_cache(int descriptor, int64_t offset, int64_t count) {
    (void)descriptor, (void)offset, (void)count;
}
#else
int toystore_sync_data(int descriptor) { return fdatasync(descriptor) == 0 ? 0 : -errno; }

int toystore_sync_folder(int descriptor) { return fsync(descriptor) == 0 ? 0 : -errno; }

// An open with this flag would fail for the file of another user.
void toystore_keep_access_time(int descriptor) {
    int flags = fcntl(descriptor, F_GETFL);
    if (flags >= 0) fcntl(descriptor, F_SETFL, flags | O_NOATIME);
}

void toystore_load_into_cache(int descriptor, int64_t offset, int64_t count) {
    posix_fadvise(descriptor, offset, count, POSIX_FADV_WILLNEED);
}

void toystore_evict_from_cache(int descriptor, int64_t offset, int64_t count) {
    // A count of zero would mean the rest of the file.
    if (count > 0) posix_fadvise(descriptor, offset, count, POSIX_FADV_DONTNEED);
}
#endif

int toystore_lock(int descriptor, bool is_shared) {
    RETURN_RESULT(flock(descriptor, (is_shared ? LOCK_SH : LOCK_EX) | LOCK_NB))
}
