// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Nothing to call: linking this module prepares the machine, if the process is the only program of one.
