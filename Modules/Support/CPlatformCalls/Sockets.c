#define _GNU_SOURCE 1
#include "CPlatformCalls.h"

#include <netdb.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <sys/socket.h>

long toystore_send_datagram(int socket, const void *bytes, size_t count, const void *address, size_t address_size) {
    long result;
    do result = sendto(socket, bytes, count, 0, (const struct sockaddr *)address, (socklen_t)address_size);
    while (result < 0 && errno == EINTR);
    return result >= 0 ? result : -errno;
}

bool toystore_is_ready(int socket, bool to_write) {
    struct pollfd request = {.fd = socket, .events = to_write ? POLLOUT : POLLIN};
    return poll(&request, 1, 0) == 1 && request.revents == request.events;
}

int toystore_keepalive_idle_option(void) {
#ifdef __APPLE__
    return TCP_KEEPALIVE;
#else
    return TCP_KEEPIDLE;
#endif
}

int toystore_keepalive_interval_option(void) { return TCP_KEEPINTVL; }

int toystore_keepalive_count_option(void) { return TCP_KEEPCNT; }

void toystore_resolve(
    const char *name, void *context, void (*found)(void *, const struct sockaddr_in *, const struct sockaddr_in6 *)) {
    struct addrinfo hints = {.ai_socktype = SOCK_STREAM}, *list;
    if (getaddrinfo(name, NULL, &hints, &list) != 0) return;
    for (struct addrinfo *each = list; each; each = each->ai_next) {
        const void *address = each->ai_addr;
        if (each->ai_family == AF_INET) found(context, address, NULL);
        if (each->ai_family == AF_INET6) found(context, NULL, address);
    }
    freeaddrinfo(list);
}

uint32_t toystore_zone(struct sockaddr_in6 address) { return address.sin6_scope_id; }
