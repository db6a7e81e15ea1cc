// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors
//
// Swift's libraries name these two functions, whose newest versions need glibc 2.35. The first versions are in all.

double first_hypot(double x, double y);
float first_hypotf(float x, float y);
__asm__(".symver first_hypot, hypot@GLIBC_2.2.5");
__asm__(".symver first_hypotf, hypotf@GLIBC_2.2.5");

double __wrap_hypot(double x, double y) {
    return first_hypot(x, y);
}

float __wrap_hypotf(float x, float y) {
    return first_hypotf(x, y);
}
