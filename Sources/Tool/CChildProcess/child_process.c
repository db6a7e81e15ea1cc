// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#define _GNU_SOURCE

#include "CChildProcess.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdatomic.h>
#include <sys/prctl.h>
#include <unistd.h>

static const int stop_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
// These are global because a signal handler can reach nothing else.
static atomic_int held;
static atomic_int to_forward;

pid_t renclave_start_child(
    const char *path, char *const arguments[], char *const environment[], const char *directory,
    struct renclave_child_setup setup) {
    posix_spawn_file_actions_t actions;
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addchdir_np(&actions, directory);
    if (setup.input >= 0) posix_spawn_file_actions_adddup2(&actions, setup.input, STDIN_FILENO);
    if (setup.output >= 0) {
        posix_spawn_file_actions_adddup2(&actions, setup.output, STDOUT_FILENO);
        posix_spawn_file_actions_adddup2(&actions, setup.output, STDERR_FILENO);
    }
    // Swift's threads block signals, and this process ignores SIGPIPE. The child must inherit neither.
    posix_spawnattr_t attributes;
    posix_spawnattr_init(&attributes);
    sigset_t signals;
    sigemptyset(&signals);
    posix_spawnattr_setsigmask(&attributes, &signals);
    sigaddset(&signals, SIGPIPE);
    posix_spawnattr_setsigdefault(&attributes, &signals);
    posix_spawnattr_setflags(
        &attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | (setup.is_detached ? POSIX_SPAWN_SETPGROUP : 0));
    pid_t child;
    int error = posix_spawn(&child, path, &actions, &attributes, arguments, environment);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return error == 0 ? child : -error;
}

int renclave_open_pipe(int *reader, int *writer) {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return errno;
    *reader = ends[0];
    *writer = ends[1];
    return 0;
}

void renclave_adopt_orphans(void) {
    // A shell can pass this signal on as ignored, which discards the exit status of children.
    signal(SIGCHLD, SIG_DFL);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
}

static void record(int number, siginfo_t *origin, void *context) {
    (void)context;
    held = number;
    // The kernel sends a hangup only to the leader of the session.
    if (origin->si_code != SI_KERNEL || number == SIGHUP) to_forward = number;
}

void renclave_hold_stop_signals(void) {
    struct sigaction action = {.sa_sigaction = record, .sa_flags = SA_SIGINFO | SA_RESTART};
    for (size_t index = 0; index < sizeof stop_signals / sizeof *stop_signals; index++) {
        struct sigaction before;
        sigaction(stop_signals[index], &action, &before);
        _Bool is_under_nohup = stop_signals[index] == SIGHUP && before.sa_handler == SIG_IGN;
        if (is_under_nohup) signal(SIGHUP, SIG_IGN);
    }
    signal(SIGPIPE, SIG_IGN);
}

int renclave_held_signal(void) { return held; }

int renclave_signal_to_forward(void) { return atomic_exchange(&to_forward, 0); }

void renclave_release_stop_signals(void) {
    int number = held;
    if (number == 0) return;
    signal(number, SIG_DFL);
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_UNBLOCK, &all, NULL);
    raise(number);
}
