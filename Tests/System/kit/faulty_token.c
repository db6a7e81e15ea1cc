// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

// SoftHSM2 with the faults of a real token. It appends a letter to the file LOGINS for each login: "u" for the user's,
// "c" for a signature's. FAULT chooses what goes wrong.

#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static CK_FUNCTION_LIST *real, changed;

static int has(const char *fault) { return getenv("FAULT") != NULL && strcmp(getenv("FAULT"), fault) == 0; }

static CK_RV describe(CK_SLOT_ID slot, CK_TOKEN_INFO *info) {
    CK_RV result = real->C_GetTokenInfo(slot, info);
    if (has("locked")) info->flags |= CKF_USER_PIN_LOCKED;
    return result;
}

static CK_RV login(CK_SESSION_HANDLE session, CK_USER_TYPE user, CK_UTF8CHAR *pin, CK_ULONG count) {
    FILE *logins = fopen(getenv("LOGINS"), "a");
    fputc(user == CKU_USER ? 'u' : 'c', logins);
    fclose(logins);
    if (has("locked at login")) return CKR_PIN_LOCKED;
    if (has("second login") && user == CKU_CONTEXT_SPECIFIC) return CKR_PIN_INCORRECT;
    return real->C_Login(session, user, pin, count);
}

static CK_RV sign(CK_SESSION_HANDLE session, CK_BYTE *digest, CK_ULONG count, CK_BYTE *signature, CK_ULONG *length) {
    if (has("pulled out")) return CKR_DEVICE_REMOVED;
    CK_RV result = real->C_Sign(session, digest, count, signature, length);
    if (has("bad signature")) signature[40] ^= 1;
    return result;
}

CK_RV C_GetFunctionList(CK_FUNCTION_LIST **list) {
    ((CK_C_GetFunctionList)dlsym(dlopen(MODULE, RTLD_NOW), "C_GetFunctionList"))(&real);
    changed = *real;
    changed.C_GetTokenInfo = describe;
    changed.C_Login = login;
    changed.C_Sign = sign;
    *list = &changed;
    return CKR_OK;
}
