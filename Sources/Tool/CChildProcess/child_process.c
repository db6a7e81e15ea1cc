// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#define _GNU_SOURCE

#include "CChildProcess.h"

#include <signal.h>
#include <stdatomic.h>
#include <sys/prctl.h>
#include <sys/wait.h>

static const int stop_signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT};
// These are global because a signal handler can reach nothing else.
static atomic_int held;
static atomic_int to_forward;

void renclave_adopt_orphans(void) {
    // A shell can pass this signal on as ignored, which discards the exit status of children.
    signal(SIGCHLD, SIG_DFL);
    prctl(PR_SET_CHILD_SUBREAPER, 1);
}

pid_t renclave_ended_child(void) {
    siginfo_t details = {0};
    return waitid(P_ALL, 0, &details, WEXITED | WNOHANG | WNOWAIT) == 0 ? details.si_pid : 0;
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
