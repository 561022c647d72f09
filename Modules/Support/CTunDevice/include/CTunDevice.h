#ifndef TOYSTORE_CTUNDEVICE_H
#define TOYSTORE_CTUNDEVICE_H

#include <poll.h>
#include <stdint.h>

/// Creates a TUN device with this name in the current network namespace, and returns a descriptor that reads and writes
/// its IP packets without a header; or -1 with errno. The device ends with the descriptor.
int toystore_open_tun(const char *name);

/// Waits like poll, but with a limit in nanoseconds (Linux's ppoll, which Swift's Glibc module does not export).
int toystore_poll(struct pollfd *requests, int count, int64_t nanoseconds);

#endif
