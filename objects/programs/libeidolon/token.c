#include "objects/programs/libeidolon/token.h"

#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static const char hex[] = "0123456789abcdef";

size_t token_server_bytes(const char *text, uid_t *uid)
{
    const size_t digits = strspn(text, "0123456789");
    if (digits == 0 || digits > 10 || text[digits] != '-' ||
        strspn(text + digits + 1, hex) != SERVER_DIGITS)
        return 0;
    const unsigned long long number = strtoull(text, NULL, 10);
    *uid = (uid_t)number;
    return number < UINT32_MAX ? digits + 1 + SERVER_DIGITS : 0;
}

bool token_is_valid(const char *text)
{
    uid_t uid;
    const size_t bytes = text == NULL ? 0 : token_server_bytes(text, &uid);
    return bytes != 0 && text[bytes] == '.' && strspn(text + bytes + 1, hex) == SECRET_DIGITS &&
           text[bytes + 1 + SECRET_DIGITS] == '\0';
}

bool token_random(char *text, size_t digits)
{
    if (getentropy(text, digits) != 0)
        return false;
    for (size_t at = 0; at < digits; at++)
        text[at] = hex[text[at] & 15];
    text[digits] = '\0';
    return true;
}

const char *token_directory(void)
{
    const char *named = secure_getenv("EIDOLON_REFERENCES");
    return named != NULL && named[0] != '\0' ? named : "/usr/lib/eidolon/references";
}
