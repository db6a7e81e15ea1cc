// SPDX-License-Identifier: MIT
// Copyright (c) the renclave authors

#include "CPKCS11.h"

#include <dlfcn.h>
#include <p11-kit-1/p11-kit/pkcs11.h>
#include <string.h>

#define COUNT(array) (sizeof(array) / sizeof((array)[0]))

static CK_FUNCTION_LIST *calls(renclave_pkcs11 module) { return module.functions; }

renclave_pkcs11_meaning renclave_pkcs11_meaning_of(unsigned long result) {
    switch (result) {
    case CKR_OK:
        return renclave_pkcs11_done;
    case CKR_PIN_INCORRECT:
    case CKR_PIN_INVALID:
    case CKR_PIN_LEN_RANGE:
        return renclave_pkcs11_wrong_pin;
    case CKR_PIN_LOCKED:
        return renclave_pkcs11_locked;
    case CKR_DEVICE_REMOVED:
    case CKR_TOKEN_NOT_PRESENT:
    case CKR_SESSION_CLOSED:
    case CKR_SESSION_HANDLE_INVALID:
        return renclave_pkcs11_removed;
    default:
        return renclave_pkcs11_other;
    }
}

const char *renclave_pkcs11_load(renclave_pkcs11 *module, const char *path) {
    // Never unloaded: modules leave handlers for the end of the process behind.
    void *library = dlopen(path, RTLD_NOW | RTLD_LOCAL);
    if (library == NULL) return dlerror();
    CK_C_GetFunctionList list = (CK_C_GetFunctionList)dlsym(library, "C_GetFunctionList");
    CK_FUNCTION_LIST *functions = NULL;
    if (list == NULL || list(&functions) != CKR_OK || functions == NULL) return "it is another kind of library";
    module->functions = functions;
    return NULL;
}

unsigned long renclave_pkcs11_initialize(renclave_pkcs11 module) { return calls(module)->C_Initialize(NULL); }

void renclave_pkcs11_finalize(renclave_pkcs11 module) {
    if (module.session != CK_INVALID_HANDLE) {
        calls(module)->C_Logout(module.session);
        calls(module)->C_CloseSession(module.session);
    }
    calls(module)->C_Finalize(NULL);
}

unsigned long renclave_pkcs11_slots(renclave_pkcs11 module, unsigned long *slots, unsigned long *count) {
    // Modules look for tokens only when they are asked for the number.
    CK_ULONG present = 0;
    CK_RV result = calls(module)->C_GetSlotList(CK_TRUE, NULL, &present);
    return result != CKR_OK ? result : calls(module)->C_GetSlotList(CK_TRUE, slots, count);
}

unsigned long renclave_pkcs11_describe(renclave_pkcs11 module, unsigned long slot, renclave_pkcs11_token *token) {
    CK_TOKEN_INFO info = {0};
    CK_RV result = calls(module)->C_GetTokenInfo(slot, &info);
    memcpy(token->label, info.label, sizeof token->label);
    memcpy(token->serial, info.serialNumber, sizeof token->serial);
    token->is_initialized = info.flags & CKF_TOKEN_INITIALIZED;
    token->is_locked = info.flags & CKF_USER_PIN_LOCKED;
    token->is_final_try = info.flags & CKF_USER_PIN_FINAL_TRY;
    return result;
}

unsigned long renclave_pkcs11_open(renclave_pkcs11 *module, unsigned long slot, bool writes) {
    CK_FLAGS flags = CKF_SERIAL_SESSION | (writes ? CKF_RW_SESSION : 0);
    return calls(*module)->C_OpenSession(slot, flags, NULL, NULL, &module->session);
}

unsigned long renclave_pkcs11_login(renclave_pkcs11 module, bool for_signature, const uint8_t *pin, size_t count) {
    CK_USER_TYPE user = for_signature ? CKU_CONTEXT_SPECIFIC : CKU_USER;
    CK_RV result = calls(module)->C_Login(module.session, user, (CK_UTF8CHAR *)pin, count);
    // Yubico's module says this of a PIN with the wrong length.
    if (result == CKR_ARGUMENTS_BAD) {
        return CKR_PIN_LEN_RANGE;
    }
    return result == CKR_USER_ALREADY_LOGGED_IN ? CKR_OK : result;
}

unsigned long renclave_pkcs11_find(
    renclave_pkcs11 module, bool is_private, const uint8_t *id, size_t count, unsigned long keys[2],
    unsigned long *found) {
    CK_OBJECT_CLASS class = is_private ? CKO_PRIVATE_KEY : CKO_PUBLIC_KEY;
    CK_ATTRIBUTE wanted[] = {{CKA_CLASS, &class, sizeof class}, {CKA_ID, (void *)id, count}};
    CK_RV result = calls(module)->C_FindObjectsInit(module.session, wanted, COUNT(wanted));
    if (result != CKR_OK) return result;
    result = calls(module)->C_FindObjects(module.session, keys, 2, found);
    calls(module)->C_FindObjectsFinal(module.session);
    return result;
}

unsigned long renclave_pkcs11_point(renclave_pkcs11 module, unsigned long key, uint8_t *point, unsigned long *count) {
    CK_ATTRIBUTE attribute = {CKA_EC_POINT, point, *count};
    CK_RV result = calls(module)->C_GetAttributeValue(module.session, key, &attribute, 1);
    // A key of another kind has no point, or a longer one.
    bool is_other = result == CKR_ATTRIBUTE_TYPE_INVALID || result == CKR_BUFFER_TOO_SMALL;
    *count = result == CKR_OK ? attribute.ulValueLen : 0;
    return is_other ? CKR_OK : result;
}

unsigned long renclave_pkcs11_inspect(renclave_pkcs11 module, unsigned long key, renclave_pkcs11_traits *traits) {
    CK_BBOOL sensitive = CK_FALSE, extractable = CK_TRUE, always = CK_FALSE;
    CK_ATTRIBUTE attributes[] = {
        {CKA_SENSITIVE, &sensitive, 1}, {CKA_EXTRACTABLE, &extractable, 1}, {CKA_ALWAYS_AUTHENTICATE, &always, 1}};
    CK_RV result = calls(module)->C_GetAttributeValue(module.session, key, attributes, COUNT(attributes));
    traits->is_confined = sensitive && !extractable;
    traits->needs_pin_always = always;
    // An attribute that the module does not know keeps its value from above.
    return result == CKR_ATTRIBUTE_TYPE_INVALID ? CKR_OK : result;
}

unsigned long renclave_pkcs11_generate(
    renclave_pkcs11 module, bool signs, const uint8_t *id, size_t count, const char *label) {
    // The object identifier of P-256, in DER.
    CK_BYTE curve[] = {0x06, 0x08, 0x2A, 0x86, 0x48, 0xCE, 0x3D, 0x03, 0x01, 0x07};
    CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
    CK_ATTRIBUTE public[] = {
        {CKA_TOKEN, &yes, 1},        {CKA_EC_PARAMS, curve, sizeof curve},      {CKA_VERIFY, signs ? &yes : &no, 1},
        {CKA_ID, (void *)id, count}, {CKA_LABEL, (void *)label, strlen(label)},
    };
    CK_ATTRIBUTE private[] = {
        {CKA_TOKEN, &yes, 1},
        {CKA_PRIVATE, &yes, 1},
        {CKA_SENSITIVE, &yes, 1},
        {CKA_EXTRACTABLE, &no, 1},
        {CKA_SIGN, signs ? &yes : &no, 1},
        {CKA_DERIVE, signs ? &no : &yes, 1},
        {CKA_ID, (void *)id, count},
        {CKA_LABEL, (void *)label, strlen(label)},
    };
    CK_MECHANISM mechanism = {CKM_EC_KEY_PAIR_GEN, NULL, 0};
    CK_OBJECT_HANDLE public_key, private_key;
    return calls(module)->C_GenerateKeyPair(
        module.session, &mechanism, public, COUNT(public), private, COUNT(private), &public_key, &private_key);
}

unsigned long renclave_pkcs11_begin_signature(renclave_pkcs11 module, unsigned long key) {
    CK_MECHANISM mechanism = {CKM_ECDSA, NULL, 0};
    return calls(module)->C_SignInit(module.session, &mechanism, key);
}

unsigned long renclave_pkcs11_sign(renclave_pkcs11 module, const uint8_t digest[32], uint8_t signature[64]) {
    CK_ULONG count = 64;
    CK_RV result = calls(module)->C_Sign(module.session, (CK_BYTE *)digest, 32, signature, &count);
    return result == CKR_OK && count != 64 ? CKR_SIGNATURE_LEN_RANGE : result;
}

unsigned long renclave_pkcs11_agree(
    renclave_pkcs11 module, unsigned long key, const uint8_t point[65], uint8_t shared[32]) {
    CK_ECDH1_DERIVE_PARAMS parameters = {CKD_NULL, 0, NULL, 65, (CK_BYTE *)point};
    CK_MECHANISM mechanism = {CKM_ECDH1_DERIVE, &parameters, sizeof parameters};
    CK_OBJECT_CLASS class = CKO_SECRET_KEY;
    CK_KEY_TYPE type = CKK_GENERIC_SECRET;
    CK_BBOOL yes = CK_TRUE, no = CK_FALSE;
    CK_ULONG count = 32;
    // An object of the session, which ends with it.
    CK_ATTRIBUTE wanted[] = {
        {CKA_CLASS, &class, sizeof class}, {CKA_KEY_TYPE, &type, sizeof type}, {CKA_TOKEN, &no, 1},
        {CKA_SENSITIVE, &no, 1},           {CKA_EXTRACTABLE, &yes, 1},         {CKA_VALUE_LEN, &count, sizeof count},
    };
    CK_OBJECT_HANDLE secret;
    CK_RV result = calls(module)->C_DeriveKey(module.session, &mechanism, key, wanted, COUNT(wanted), &secret);
    if (result != CKR_OK) return result;
    CK_ATTRIBUTE value = {CKA_VALUE, shared, 32};
    result = calls(module)->C_GetAttributeValue(module.session, secret, &value, 1);
    return result == CKR_OK && value.ulValueLen != 32 ? CKR_KEY_SIZE_RANGE : result;
}
