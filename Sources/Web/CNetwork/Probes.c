// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#define _GNU_SOURCE
#include "CNetwork.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netlink.h>
#include <netinet/in.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static int open_socket(int is_ipv6, int type, int protocol, int reports_errors) {
    int descriptor = socket(is_ipv6 ? AF_INET6 : AF_INET, type | SOCK_CLOEXEC | SOCK_NONBLOCK, protocol);
    if (descriptor < 0) {
        return -errno;
    }
    const int on = 1;
    int option = is_ipv6 ? IPV6_RECVERR : IP_RECVERR;
    if (reports_errors &&
        setsockopt(descriptor, is_ipv6 ? IPPROTO_IPV6 : IPPROTO_IP, option, &on, sizeof on) != 0) {
        int error = errno;
        close(descriptor);
        return -error;
    }
    return descriptor;
}

int renclave_network_open_echo(int is_ipv6) {
    return open_socket(is_ipv6, SOCK_DGRAM, is_ipv6 ? IPPROTO_ICMPV6 : IPPROTO_ICMP, 1);
}

int renclave_network_open_datagram(int is_ipv6) {
    return open_socket(is_ipv6, SOCK_DGRAM, IPPROTO_UDP, 1);
}

int renclave_network_open_stream(int is_ipv6) {
    return open_socket(is_ipv6, SOCK_STREAM, IPPROTO_TCP, 0);
}

int renclave_network_connect(int descriptor, const uint8_t *address, size_t address_bytes, uint16_t port) {
    struct sockaddr_in four = {.sin_family = AF_INET, .sin_port = htons(port)};
    struct sockaddr_in6 six = {.sin6_family = AF_INET6, .sin6_port = htons(port)};
    int returned;
    if (address_bytes == sizeof four.sin_addr) {
        memcpy(&four.sin_addr, address, sizeof four.sin_addr);
        returned = connect(descriptor, (const struct sockaddr *)&four, sizeof four);
    } else if (address_bytes == sizeof six.sin6_addr) {
        memcpy(&six.sin6_addr, address, sizeof six.sin6_addr);
        returned = connect(descriptor, (const struct sockaddr *)&six, sizeof six);
    } else {
        return EAFNOSUPPORT;
    }
    return returned == 0 ? 0 : errno;
}

int renclave_network_take_error(int descriptor) {
    int error = 0;
    socklen_t length = sizeof error;
    if (getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &length) != 0) {
        return errno;
    }
    // What stays in the queue would be polled again and again. Each message is read into nothing; the bound is for a
    // flood of them.
    for (int count = 0; count < 64; count++) {
        struct msghdr message = {0};
        if (recvmsg(descriptor, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0) {
            break;
        }
    }
    return error;
}

int renclave_network_open_route(void) {
    int descriptor = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC | SOCK_NONBLOCK, NETLINK_ROUTE);
    if (descriptor < 0) {
        return -errno;
    }
    const struct sockaddr_nl kernel = {.nl_family = AF_NETLINK};
    if (connect(descriptor, (const struct sockaddr *)&kernel, sizeof kernel) != 0) {
        int error = errno;
        close(descriptor);
        return -error;
    }
    return descriptor;
}

ssize_t renclave_network_receive_route(int descriptor, void *buffer, size_t bytes) {
    struct sockaddr_nl sender = {0};
    socklen_t length = sizeof sender;
    ssize_t count = recvfrom(descriptor, buffer, bytes, MSG_TRUNC, (struct sockaddr *)&sender, &length);
    if (count < 0) {
        return -errno;
    }
    if (length != sizeof sender || sender.nl_family != AF_NETLINK || sender.nl_pid != 0) {
        return -EAGAIN;
    }
    return (size_t)count <= bytes ? count : -EMSGSIZE;
}
