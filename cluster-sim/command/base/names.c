#include "cluster-sim/command/base/names.h"

#include <glib.h>
#include <string.h>

size_t name_character_bytes(const char *name)
{
    const gunichar character = g_utf8_get_char_validated(name, -1);
    return character != 0 && g_unichar_validate(character)
               ? (size_t)g_unichar_to_utf8(character, NULL)
               : 0;
}

bool name_to_world(const char *name, char *to, size_t bytes_max)
{
    const unsigned char *at = (const unsigned char *)name;
    size_t filled = 0;
    while (*at != 0) {
        size_t bytes = name_character_bytes((const char *)at);
        if (filled + (bytes == 0 ? 3 : bytes) >= bytes_max) {
            return false;
        }
        if (bytes == 0) {
            to[filled++] = (char)0xed; /* U+DC00 and the byte */
            to[filled++] = (char)(0xb0 | (*at >> 6));
            to[filled++] = (char)(0x80 | (*at & 0x3f));
            at++;
        } else {
            memcpy(to + filled, at, bytes);
            filled += bytes;
            at += bytes;
        }
    }
    to[filled] = 0;
    return true;
}

bool name_from_world(const char *name, char *to, size_t bytes_max)
{
    const unsigned char *at = (const unsigned char *)name;
    size_t filled = 0;
    for (; *at != 0; at++) {
        if (filled + 1 >= bytes_max) {
            return false;
        }
        if (at[0] == 0xed && (at[1] == 0xb2 || at[1] == 0xb3) && (at[2] & 0xc0) == 0x80) {
            to[filled++] = (char)((at[1] & 3) << 6 | (at[2] & 0x3f));
            at += 2;
        } else {
            to[filled++] = (char)*at;
        }
    }
    to[filled] = 0;
    return true;
}
