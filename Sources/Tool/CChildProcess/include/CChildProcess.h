// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#pragma once

#include <sys/types.h>

/// How a child process is connected. A descriptor of -1 leaves the parent's stream in place.
struct renclave_child_setup {
    int input;
    /// For standard output and standard error.
    int output;
    /// Whether it gets its own process group, so that Ctrl-C doesn't reach it.
    _Bool is_detached;
};

/// Starts a program in `directory`. Both lists end with NULL. Returns its process ID, or a negative error number.
pid_t renclave_start_child(
    const char *path, char *const arguments[], char *const environment[], const char *directory,
    struct renclave_child_setup setup);

/// Creates a pipe that other programs don't inherit. Returns 0, or an error number.
int renclave_open_pipe(int *reader, int *writer);

/// Makes this process the parent of its orphaned descendants, so that it can stop them.
void renclave_adopt_orphans(void);

/// From now on, SIGINT, SIGTERM, SIGHUP and SIGQUIT are only recorded, and a closed pipe only makes a write fail.
void renclave_hold_stop_signals(void);

/// The last of those signals that has arrived, or 0.
int renclave_held_signal(void);

/// The same, but only once, and not for a key such as Ctrl-C, which the terminal sends to the whole process group.
int renclave_signal_to_forward(void);

/// If such a signal has arrived, it ends the process now. A shell then sees the cause, and stops its script too.
void renclave_release_stop_signals(void);
