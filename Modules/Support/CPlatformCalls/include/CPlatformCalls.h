// The system calls of the libraries, with the same signatures for Linux, with glibc or musl, and for macOS.
//
// A function that can fail returns the negated error number. An interrupted call is repeated, unless it is a sync.
#ifndef TOYSTORE_CPLATFORMCALLS_H
#define TOYSTORE_CPLATFORMCALLS_H

#include <errno.h>
#include <netinet/in.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

/// Returns the name of an error number, such as "EACCES", or NULL if the C library has no names.
const char *toystore_error_name(int code);
/// Returns the system's words for an error number.
const char *toystore_error_text(int code);

// Names. Each is relative to the descriptor of a folder, unless it is absolute.

/// Returns what stands for the descriptor of the current folder.
int toystore_current_folder(void);

enum toystore_opening {
    toystore_to_read,
    /// Does not wait for the writer of a pipe.
    toystore_to_read_at_once,
    toystore_to_write,
    /// Fails if the name exists. Only the user can access the file.
    toystore_to_create,
    toystore_as_folder,
    /// These two do not follow a symbolic link. The second creates the file if it does not exist.
    toystore_as_shared_lock,
    toystore_as_exclusive_lock,
};

struct toystore_status {
    int64_t byte_count;
    uint64_t inode;
    bool is_folder;
    bool is_regular;
    /// Whether every user may read it.
    bool is_public;
};

/// Returns a descriptor that a child process does not inherit.
int toystore_open(int folder, const char *name, enum toystore_opening opening);
void toystore_close(int descriptor);
/// Examines a name, through symbolic links, or with NULL the descriptor itself.
int toystore_examine(int descriptor, const char *name, struct toystore_status *status);
/// Creates a folder that only the user can access.
int toystore_create_folder(int folder, const char *name);
int toystore_rename(int folder, const char *name, int new_folder, const char *new_name);
int toystore_link(int folder, const char *name, int new_folder, const char *new_name);
int toystore_unlink(int folder, const char *name);
/// Passes the name of each entry that is not a folder to `found`.
int toystore_list_files(int folder, const char *name, void *context, void (*found)(void *context, const char *name));
/// Gets the number of blocks that this user can still write, that of the file system, and the size of a block.
int toystore_measure_space(int folder, const char *name, uint64_t *free, uint64_t *total, uint64_t *block_size);

// Open files.

long toystore_read(int descriptor, void *bytes, size_t count);
long toystore_read_at(int descriptor, void *bytes, size_t count, int64_t offset);
/// Reads from the page cache only. Fails with EAGAIN if the read would access the disk, or if the system cannot tell.
long toystore_read_cached(int descriptor, void *bytes, size_t count, int64_t offset);
long toystore_write_at(int descriptor, const void *bytes, size_t count, int64_t offset);
long toystore_write_pieces(int descriptor, const struct iovec *pieces, int count, int64_t offset);
/// Waits until a file's bytes are on the disk, and not only in its cache.
int toystore_sync_data(int descriptor);
int toystore_sync_folder(int descriptor);
/// Takes the lock of `flock`, and fails with EWOULDBLOCK instead of waiting.
int toystore_lock(int descriptor, bool is_shared);

/// These three are only advice, which a system may ignore.
void toystore_keep_access_time(int descriptor);
void toystore_load_into_cache(int descriptor, int64_t offset, int64_t count);
void toystore_evict_from_cache(int descriptor, int64_t offset, int64_t count);

// Sockets.

/// `address` is a `struct sockaddr`.
long toystore_send_datagram(int socket, const void *bytes, size_t count, const void *address, size_t address_size);
/// Returns whether a socket would take bytes now, or has some to read.
bool toystore_is_ready(int socket, bool to_write);
/// Returns the option of TCP for the seconds of silence before the first keepalive probe.
int toystore_keepalive_idle_option(void);
int toystore_keepalive_interval_option(void);
int toystore_keepalive_count_option(void);
/// Passes each address of a host to `found`, in the system's order, as one of its two last arguments. It blocks.
void toystore_resolve(
    const char *name, void *context,
    void (*found)(void *context, const struct sockaddr_in *version4, const struct sockaddr_in6 *version6));
/// Returns the number of the zone of a link-local address, or 0.
uint32_t toystore_zone(struct sockaddr_in6 address);

#endif
