// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// The sources of the console's page, as UTF-8 with a zero byte at the end. Only the tool contains them.

#ifndef RENCLAVE_CONSOLE_PAGE_H
#define RENCLAVE_CONSOLE_PAGE_H

const unsigned char *_Nonnull renclave_console_html(void);
const unsigned char *_Nonnull renclave_console_style(void);

// All scripts, one after the other.
const unsigned char *_Nonnull renclave_console_script(void);

#endif
