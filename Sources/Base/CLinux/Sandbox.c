// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// What a process may still ask of the kernel once it serves. The enclave has a list of what it may do, the gateway,
// which resolves names and connects to others, one of what it may not.

#define _GNU_SOURCE
#include "CLinux.h"
#include "SecurityModule.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <sched.h>
#include <stddef.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#if defined(__x86_64__)
#define ARCHITECTURE AUDIT_ARCH_X86_64
#elif defined(__aarch64__)
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#error "the filter knows the system calls of x86_64 and aarch64"
#endif

// The longest filter that the kernel accepts has 4096 instructions; these need far fewer.
enum { ROOM = 512 };

struct filter {
    struct sock_filter code[ROOM];
    unsigned short length;
};

static void add(struct filter *filter, struct sock_filter instruction) {
    filter->code[filter->length++] = instruction;
}

static void load(struct filter *filter, size_t offset) {
    add(filter, (struct sock_filter)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, (unsigned)offset));
}

static void end(struct filter *filter, unsigned result) {
    add(filter, (struct sock_filter)BPF_STMT(BPF_RET | BPF_K, result));
}

static const unsigned refused = SECCOMP_RET_ERRNO | EPERM;
static const unsigned unknown = SECCOMP_RET_ERRNO | ENOSYS;

static void begin(struct filter *filter) {
    load(filter, offsetof(struct seccomp_data, arch));
    add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0));
    end(filter, SECCOMP_RET_KILL_PROCESS);
    load(filter, offsetof(struct seccomp_data, nr));
#ifdef __x86_64__
    // The same calls under other numbers (x32).
    add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, 0x40000000, 0, 1));
    end(filter, refused);
#endif
}

static void when(struct filter *filter, int call, unsigned result) {
    add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (unsigned)call, 0, 1));
    end(filter, result);
}

// For one call, decides by the lower half of an argument: if (argument & mask) == value, then `same`, else `other`.
static void when_argument(
    struct filter *filter, int call, int argument, unsigned mask, unsigned value, unsigned same, unsigned other
) {
    add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, (unsigned)call, 0, 5));
    load(filter, offsetof(struct seccomp_data, args) + 8 * (size_t)argument);
    add(filter, (struct sock_filter)BPF_STMT(BPF_ALU | BPF_AND | BPF_K, mask));
    add(filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, value, 0, 1));
    end(filter, same);
    end(filter, other);
}

static int apply(struct filter *filter) {
    const struct sock_fprog program = {filter->length, filter->code};
    long result = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, SECCOMP_FILTER_FLAG_TSYNC, &program);
    // A positive result is a thread that has a filter of its own.
    return result == 0 ? 0 : result > 0 ? EBUSY : errno;
}

static void threads_only(struct filter *filter) {
    const unsigned namespaces = CLONE_NEWNS | CLONE_NEWCGROUP | CLONE_NEWUTS | CLONE_NEWIPC | CLONE_NEWUSER |
        CLONE_NEWPID | CLONE_NEWNET;
    // The flags of clone3 are in memory, where a filter cannot read them. The C library then uses clone.
    when(filter, SYS_clone3, unknown);
    when_argument(filter, SYS_clone, 0, CLONE_THREAD | namespaces, CLONE_THREAD, SECCOMP_RET_ALLOW, refused);
}

int renclave_has_seccomp(void) {
    const unsigned action = SECCOMP_RET_ERRNO;
    return syscall(SYS_seccomp, SECCOMP_GET_ACTION_AVAIL, 0, &action) == 0;
}

int renclave_confine_enclave(void) {
    static const int allowed[] = {
        // Serving connections. Sockets exist already; new ones come only from accept4.
        SYS_read, SYS_write, SYS_readv, SYS_writev, SYS_recvfrom, SYS_sendto, SYS_ppoll, SYS_accept4, SYS_close,
        SYS_shutdown, SYS_getsockopt, SYS_setsockopt, SYS_getpeername, SYS_getsockname, SYS_fcntl, SYS_fstat,
        SYS_lseek,
        // Threads and memory.
        SYS_futex, SYS_munmap, SYS_mremap, SYS_madvise, SYS_mlock, SYS_munlock, SYS_brk, SYS_set_robust_list, SYS_rseq,
        SYS_sched_yield, SYS_sched_getaffinity, SYS_exit, SYS_exit_group, SYS_gettid, SYS_getpid, SYS_geteuid,
        SYS_getuid, SYS_rt_sigprocmask, SYS_rt_sigaction, SYS_rt_sigreturn, SYS_sigaltstack,
        SYS_restart_syscall, SYS_getrandom,
        // Time: real calls where the kernel maps no clock into the process.
        SYS_clock_gettime, SYS_clock_getres, SYS_clock_nanosleep, SYS_nanosleep, SYS_gettimeofday, SYS_getcpu,
        // The socket is removed at the end.
        SYS_unlinkat,
#ifdef __x86_64__
        SYS_poll, SYS_time, SYS_unlink,
#endif
    };
    struct filter filter = {.length = 0};
    begin(&filter);
    for (size_t index = 0; index < sizeof allowed / sizeof allowed[0]; index++) {
        when(&filter, allowed[index], SECCOMP_RET_ALLOW);
    }
    threads_only(&filter);
    when_argument(&filter, SYS_mmap, 2, PROT_EXEC, 0, SECCOMP_RET_ALLOW, refused);
    when_argument(&filter, SYS_mprotect, 2, PROT_EXEC, 0, SECCOMP_RET_ALLOW, refused);
    when_argument(&filter, SYS_tgkill, 0, ~0u, (unsigned)getpid(), SECCOMP_RET_ALLOW, refused);
    when_argument(&filter, SYS_prctl, 0, ~0u, PR_SET_NAME, SECCOMP_RET_ALLOW, refused);
    when_argument(&filter, SYS_ioctl, 1, ~0u, (unsigned)SECURITY_MODULE_CALL, SECCOMP_RET_ALLOW, refused);
    end(&filter, refused);
    return apply(&filter);
}

int renclave_confine_gateway(void) {
    static const int forbidden[] = {
        // Other programs, and other processes.
        SYS_execve, SYS_execveat, SYS_ptrace, SYS_process_vm_readv, SYS_process_vm_writev, SYS_pidfd_getfd, SYS_kcmp,
        SYS_process_madvise,
        // Changes to files, mounts, namespaces and the kernel.
        SYS_unlinkat, SYS_renameat, SYS_renameat2, SYS_mkdirat, SYS_mknodat, SYS_linkat, SYS_symlinkat, SYS_fchmodat,
        SYS_fchmod, SYS_fchownat, SYS_fchown, SYS_truncate, SYS_ftruncate, SYS_utimensat, SYS_setxattr, SYS_lsetxattr,
        SYS_fsetxattr, SYS_removexattr, SYS_lremovexattr, SYS_fremovexattr, SYS_mount, SYS_umount2, SYS_open_tree,
        SYS_move_mount, SYS_fsopen, SYS_fsconfig, SYS_fsmount, SYS_mount_setattr, SYS_pivot_root, SYS_chroot,
        SYS_unshare, SYS_setns, SYS_open_by_handle_at, SYS_init_module, SYS_finit_module, SYS_delete_module,
        SYS_kexec_load, SYS_kexec_file_load, SYS_reboot, SYS_swapon, SYS_swapoff, SYS_acct, SYS_bpf,
        SYS_perf_event_open, SYS_userfaultfd, SYS_keyctl, SYS_add_key, SYS_request_key, SYS_personality,
        SYS_memfd_create,
        // Two more ways to run code that was written into memory.
        SYS_pkey_mprotect, SYS_shmat,
#ifdef __x86_64__
        SYS_fork, SYS_vfork, SYS_creat, SYS_unlink, SYS_rename, SYS_mkdir, SYS_rmdir, SYS_mknod, SYS_link, SYS_symlink,
        SYS_chmod, SYS_chown, SYS_lchown, SYS_utime, SYS_utimes, SYS_futimesat, SYS_iopl, SYS_ioperm,
#endif
    };
    const unsigned writing = O_ACCMODE | O_CREAT | O_TRUNC;
    struct filter filter = {.length = 0};
    begin(&filter);
    // Calls that are younger than this list, which ends with Linux 6.1.
    add(&filter, (struct sock_filter)BPF_JUMP(BPF_JMP | BPF_JGE | BPF_K, SYS_set_mempolicy_home_node + 1, 0, 1));
    end(&filter, unknown);
    for (size_t index = 0; index < sizeof forbidden / sizeof forbidden[0]; index++) {
        when(&filter, forbidden[index], refused);
    }
    threads_only(&filter);
    // These two can do what the calls above may not, with arguments that a filter cannot read.
    when(&filter, SYS_openat2, unknown);
    when(&filter, SYS_io_uring_setup, unknown);
    // Typing into the terminal that it was started from.
    when_argument(&filter, SYS_ioctl, 1, ~0u, TIOCSTI, refused, SECCOMP_RET_ALLOW);
    when_argument(&filter, SYS_openat, 2, writing, O_RDONLY, SECCOMP_RET_ALLOW, refused);
#ifdef __x86_64__
    when_argument(&filter, SYS_open, 1, writing, O_RDONLY, SECCOMP_RET_ALLOW, refused);
#endif
    // Name lookups may load libraries, whose code is mapped from files. Code that was written into memory cannot run.
    when_argument(&filter, SYS_mprotect, 2, PROT_EXEC, 0, SECCOMP_RET_ALLOW, refused);
    when_argument(&filter, SYS_mmap, 2, PROT_WRITE | PROT_EXEC, PROT_WRITE | PROT_EXEC, refused, SECCOMP_RET_ALLOW);
    end(&filter, SECCOMP_RET_ALLOW);
    return apply(&filter);
}

// --- Landlock -------------------------------------------------------------------------------------------------------

// From linux/landlock.h, which is younger than the systems that this is built on.
struct ruleset {
    uint64_t files, network, scopes;
};
struct place {
    uint64_t allowed;
    int directory;
} __attribute__((packed));
enum {
    CREATE_RULESET = 444, ADD_RULE = 445, RESTRICT_SELF = 446, ASK_VERSION = 1, PATH_BENEATH = 1,
    REMOVE_FILE = 1 << 5,
};

int renclave_restrict_files(const char *directory) {
    long version = syscall(CREATE_RULESET, NULL, 0, ASK_VERSION);
    if (version <= 0) {
        return 0;
    }
    // Each version has more rights: files 13, 14, 15 and 16 of them, then TCP, then sockets and signals of others.
    static const unsigned char rights[] = {13, 14, 15, 15, 16};
    const struct ruleset everything = {
        (1u << rights[version < 5 ? version - 1 : 4]) - 1, version >= 4 ? 3 : 0, version >= 6 ? 3 : 0
    };
    const size_t size = version >= 6 ? 24 : version >= 4 ? 16 : 8;
    int rules = (int)syscall(CREATE_RULESET, &everything, size, 0);
    if (rules < 0) {
        return -errno;
    }
    int failed = 0;
    if (directory != NULL) {
        const struct place removal = {REMOVE_FILE, open(directory, O_PATH | O_DIRECTORY | O_CLOEXEC)};
        failed = removal.directory < 0 || syscall(ADD_RULE, rules, PATH_BENEATH, &removal, 0) != 0;
        close(removal.directory);
    }
    failed = failed || syscall(RESTRICT_SELF, rules, 0) != 0;
    int error = errno;
    close(rules);
    return failed ? -error : (int)version;
}
