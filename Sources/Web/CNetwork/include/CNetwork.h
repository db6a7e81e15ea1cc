// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Calls about network devices that Swift cannot make itself: ioctl is variadic, and most constants are macros that do
// not import. Each wraps one call or one fixed sequence and decides nothing. Unless said otherwise: 0 for success, else
// the errno. A module of its own, so that the enclave, which has no network, does not contain it.

#ifndef RENCLAVE_CNETWORK_H
#define RENCLAVE_CNETWORK_H

#include <stddef.h>
#include <stdint.h>
#include <sys/types.h>

// --- the TAP device ---

/// A descriptor of /dev/net/tun, or the errno below zero.
int renclave_network_open_tun(void);
/// Makes an interface that lives as long as the descriptor; EBUSY where there is one of that name.
int renclave_network_create_tap(int descriptor, const char *name);
/// Who may attach to it without CAP_NET_ADMIN.
int renclave_network_set_tap_owner(int descriptor, uid_t owner);
/// Lets it outlive the descriptor.
int renclave_network_keep_tap(int descriptor);

/// Runs the nft program at `path` with rules on its standard input, and waits for its end. *output_bytes is how much
/// room there is for what it says, on either stream, and then how much of that is used. The exit status is 128 and the
/// signal's number where it was killed.
int renclave_network_run_rules(
    const char *path, const void *rules, size_t rules_bytes, void *output, size_t *output_bytes, int *exit_status);

/// A socket for echo requests (ICMP, or ICMPv6 where `is_ipv6`) that needs no privilege where
/// net.ipv4.ping_group_range has a group of the process; else -EACCES. Like the next two it does not block, is closed
/// on exec, and is returned as a descriptor or -errno. What routers say about its packets comes as errors.
int renclave_network_open_echo(int is_ipv6);
/// A socket of UDP, with errors as above.
int renclave_network_open_datagram(int is_ipv6);
/// A socket of TCP.
int renclave_network_open_stream(int is_ipv6);
/// connect to 4 or 16 bytes of address in network order. EINPROGRESS where the other end has still to answer.
int renclave_network_connect(int descriptor, const uint8_t *address, size_t address_bytes, uint16_t port);
/// The error that waits at a socket, 0 for none; neither it nor any behind it is reported again.
int renclave_network_take_error(int descriptor);

/// A netlink socket to the kernel's routing tables, which does not block and is closed on exec. The descriptor or
/// -errno.
int renclave_network_open_route(void);
/// One datagram of it. The number of bytes or -errno: -EAGAIN where there is none, or it is not from the kernel;
/// -EMSGSIZE where it was too long.
ssize_t renclave_network_receive_route(int descriptor, void *buffer, size_t bytes);

#endif
