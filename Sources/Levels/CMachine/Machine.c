// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Prepares a machine whose only program is the enclave. The image has a kernel, empty directories and this executable,
// so nothing else could mount file systems or load modules. It must happen before the Swift runtime starts, which needs
// /proc. The settings are words of the kernel's command line: the kernel puts `NAME=value` into the environment.

#define _GNU_SOURCE

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static void attach(const char *type, const char *place, unsigned long flags, const char *options) {
    mkdir(place, 0755);
    if (mount(type, place, type, flags | MS_NOSUID | MS_NOEXEC, options) != 0 && errno != EBUSY) {
        fprintf(stderr, "mounting %s failed: %s\n", place, strerror(errno));
    }
}

// Where the devices are that the machine names on the command line, for a kernel that does not look there itself.
static void find_devices(char *list, size_t room) {
    static const char name[] = "virtio_mmio.device=";
    char line[4096], *rest = line;
    FILE *file = fopen("/proc/cmdline", "re");
    size_t length = (size_t)snprintf(list, room, "device=");
    if (file != NULL && fgets(line, sizeof line, file) != NULL) {
        for (char *word; (word = strsep(&rest, " \n")) != NULL;) {
            if (strncmp(word, name, sizeof name - 1) == 0 && length + strlen(word) < room) {
                const char *comma = length > sizeof "device=" - 1 ? "," : "";
                length += (size_t)snprintf(list + length, room - length, "%s%s", comma, word + sizeof name - 1);
            }
        }
    }
    if (file != NULL) {
        fclose(file);
    }
}

// Loads the modules that the image has for its kernel, in the order of /modules/order, one name a line.
static void load_modules(void) {
    char name[128], path[160], devices[1024];
    FILE *order = fopen("/modules/order", "re");
    if (order == NULL) {
        return;
    }
    find_devices(devices, sizeof devices);
    while (fscanf(order, "%127s", name) == 1) {
        snprintf(path, sizeof path, "/modules/%s", name);
        int file = open(path, O_RDONLY | O_CLOEXEC);
        const char *options = strcmp(name, "mmio_devices.ko") == 0 ? devices : "";
        if (file < 0 || (syscall(SYS_finit_module, file, options, 0) != 0 && errno != EEXIST)) {
            fprintf(stderr, "loading %s failed: %s\n", path, strerror(errno));
        }
        if (file >= 0) {
            close(file);
        }
    }
    fclose(order);
}

// The security module belongs to the user that the enclave becomes.
static void give_devices(char **settings) {
    static const char name[] = "ENCLAVE_USER=";
    for (; *settings != NULL; settings++) {
        const char *user = *settings + sizeof name - 1;
        if (strncmp(*settings, name, sizeof name - 1) == 0 &&
            chown("/dev/nsm", (uid_t)strtoul(user, NULL, 10), (gid_t)-1) != 0 && errno != ENOENT) {
            fprintf(stderr, "giving /dev/nsm to %s failed: %s\n", user, strerror(errno));
        }
    }
}

// Without a console, this process starts with closed standard streams. A file that is opened must not become one.
static void fill_standard_streams(void) {
    int descriptor;
    do {
        descriptor = open("/dev/null", O_RDWR);
    } while (descriptor >= 0 && descriptor <= STDERR_FILENO);
    close(descriptor);
}

static void prepare(int count, char **arguments, char **settings) {
    (void)count;
    (void)arguments;
    // The first process of a container finds /proc mounted.
    if (getpid() != 1 || access("/proc/self", F_OK) == 0) {
        return;
    }
    attach("devtmpfs", "/dev", 0, NULL);
    fill_standard_streams();
    attach("proc", "/proc", MS_NODEV, NULL);
    load_modules();
    give_devices(settings);
    const struct rlimit lockable = {16 << 20, 16 << 20};
    setrlimit(RLIMIT_MEMLOCK, &lockable);
}

// Runs before the constructors of all libraries, and so before the Swift runtime.
__attribute__((section(".preinit_array"), used)) static void (*const first)(int, char **, char **) = prepare;
