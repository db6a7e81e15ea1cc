// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// A target needs a source file. This one only names executables in Package.swift.
