/* SPDX-License-Identifier: MIT
   Copyright (c) the renclave authors

   For scripts/build.sh in debug mode. Only a debugger reads the Swift modules in an executable. They are a quarter of
   the file, and an enclave hashes its whole file each time it starts. */
SECTIONS { /DISCARD/ : { *(.swift_ast) } } INSERT AFTER .bss;
