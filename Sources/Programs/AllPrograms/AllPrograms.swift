// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// This module is empty. Building it compiles the executables that Package.swift lists for it, in parallel.
