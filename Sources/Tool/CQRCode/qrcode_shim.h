// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include <qrcodegen/qrcodegen.h>

/// The size of both buffers of qrcodegen_encodeText. Swift cannot read the library's macro.
static const int renclave_qrcode_bytes = qrcodegen_BUFFER_LEN_MAX;
