// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#pragma once

#include <sys/types.h>

/// Makes this process the parent of its orphaned descendants, so that it can stop them.
void renclave_adopt_orphans(void);

/// The PID of a child that has exited, without reaping it; 0 if there is none.
pid_t renclave_ended_child(void);

/// From now on, SIGINT, SIGTERM, SIGHUP and SIGQUIT are only recorded, and a closed pipe only makes a write fail.
void renclave_hold_stop_signals(void);

/// The last of those signals that has arrived, or 0.
int renclave_held_signal(void);

/// The same, but only once, and not for a key such as Ctrl-C, which the terminal sends to the whole process group.
int renclave_signal_to_forward(void);

/// If such a signal has arrived, it ends the process now. A shell then sees the cause, and stops its script too.
void renclave_release_stop_signals(void);
