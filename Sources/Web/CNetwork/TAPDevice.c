// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#define _GNU_SOURCE
#include "CNetwork.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/if_tun.h>
#include <net/if.h>
#include <signal.h>
#include <spawn.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

// --- /dev/net/tun -------------------------------------------------------------------------------------------------

int renclave_network_open_tun(void) {
    int descriptor = open("/dev/net/tun", O_RDWR | O_CLOEXEC);
    return descriptor >= 0 ? descriptor : -errno;
}

int renclave_network_create_tap(int descriptor, const char *name) {
    struct ifreq request = {0};
    if (strlen(name) >= sizeof request.ifr_name) {
        return ENAMETOOLONG;
    }
    strcpy(request.ifr_name, name);
    // Without IFF_TUN_EXCL this would attach to an interface of that name instead.
    request.ifr_flags = (short)(IFF_TAP | IFF_NO_PI | IFF_TUN_EXCL);
    return ioctl(descriptor, TUNSETIFF, &request) == 0 ? 0 : errno;
}

int renclave_network_set_tap_owner(int descriptor, uid_t owner) {
    return ioctl(descriptor, TUNSETOWNER, (unsigned long)owner) == 0 ? 0 : errno;
}

int renclave_network_keep_tap(int descriptor) {
    return ioctl(descriptor, TUNSETPERSIST, 1UL) == 0 ? 0 : errno;
}

// --- other programs -----------------------------------------------------------------------------------------------

// A file in memory instead of a pipe: neither side ever waits for the other, or writes to one that has gone.
static int memory_file(const void *content, size_t bytes) {
    int descriptor = memfd_create("renclave", MFD_CLOEXEC);
    if (descriptor < 0) {
        return -errno;
    }
    for (size_t written = 0; written < bytes;) {
        ssize_t step = write(descriptor, (const char *)content + written, bytes - written);
        if (step < 0) {
            int error = errno;
            close(descriptor);
            return -error;
        }
        written += (size_t)step;
    }
    if (lseek(descriptor, 0, SEEK_SET) != 0) {
        int error = errno;
        close(descriptor);
        return -error;
    }
    return descriptor;
}

static int spawn(pid_t *child, const char *path, char *const arguments[], int input, int output) {
    // Its messages are to be the ones that are known, in English.
    char *const environment[] = {"LC_ALL=C", "PATH=/usr/sbin:/usr/bin:/sbin:/bin", NULL};
    posix_spawn_file_actions_t files;
    posix_spawnattr_t attributes;
    sigset_t none, all;
    sigemptyset(&none);
    sigfillset(&all);
    int error = posix_spawn_file_actions_init(&files);
    if (error != 0) {
        return error;
    }
    error = posix_spawnattr_init(&attributes);
    if (error != 0) {
        posix_spawn_file_actions_destroy(&files);
        return error;
    }
    if ((error = posix_spawn_file_actions_adddup2(&files, input, STDIN_FILENO)) == 0 &&
        (error = posix_spawn_file_actions_adddup2(&files, output, STDOUT_FILENO)) == 0 &&
        (error = posix_spawn_file_actions_adddup2(&files, output, STDERR_FILENO)) == 0 &&
        (error = posix_spawnattr_setsigmask(&attributes, &none)) == 0 &&
        (error = posix_spawnattr_setsigdefault(&attributes, &all)) == 0 &&
        (error = posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF)) == 0) {
        error = posix_spawn(child, path, &files, &attributes, arguments, environment);
    }
    posix_spawnattr_destroy(&attributes);
    posix_spawn_file_actions_destroy(&files);
    return error;
}

static int wait_for(pid_t child, int *exit_status) {
    int status = 0;
    while (waitpid(child, &status, 0) < 0) {
        if (errno != EINTR) {
            return errno;
        }
    }
    *exit_status = WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
    return 0;
}

int renclave_network_run_rules(
    const char *path, const void *rules, size_t rules_bytes, void *output, size_t *output_bytes, int *exit_status
) {
    char *const arguments[] = {"nft", "-f", "-", NULL};
    pid_t child = 0;
    int input = memory_file(rules, rules_bytes);
    if (input < 0) {
        return -input;
    }
    int said = memory_file("", 0);
    if (said < 0) {
        close(input);
        return -said;
    }
    int error = spawn(&child, path, arguments, input, said);
    if (error == 0) {
        error = wait_for(child, exit_status);
    }
    if (error == 0) {
        ssize_t length = pread(said, output, *output_bytes, 0);
        error = length < 0 ? errno : 0;
        *output_bytes = length < 0 ? 0 : (size_t)length;
    }
    close(input);
    close(said);
    return error;
}
