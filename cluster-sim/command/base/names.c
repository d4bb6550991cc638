#include "cluster-sim/command/base/names.h"

#include <stdint.h>
#include <string.h>

size_t name_character_bytes(const char *name)
{
    const unsigned char *text = (const unsigned char *)name;
    static const struct {
        unsigned char first, last; /* of the first byte */
        unsigned char least, most; /* of the second one; the others are 80 to bf */
        size_t bytes;
    } forms[] = {
        {0x01, 0x7f, 0, 0, 1},       {0xc2, 0xdf, 0x80, 0xbf, 2}, {0xe0, 0xe0, 0xa0, 0xbf, 3},
        {0xe1, 0xec, 0x80, 0xbf, 3}, {0xed, 0xed, 0x80, 0x9f, 3}, {0xee, 0xef, 0x80, 0xbf, 3},
        {0xf0, 0xf0, 0x90, 0xbf, 4}, {0xf1, 0xf3, 0x80, 0xbf, 4}, {0xf4, 0xf4, 0x80, 0x8f, 4},
    };
    for (size_t form = 0; form < sizeof forms / sizeof forms[0]; form++) {
        if (text[0] < forms[form].first || text[0] > forms[form].last) {
            continue;
        }
        size_t bytes = forms[form].bytes;
        if (bytes > 1 && (text[1] < forms[form].least || text[1] > forms[form].most)) {
            return 0;
        }
        for (size_t at = 2; at < bytes; at++) {
            if ((text[at] & 0xc0) != 0x80) {
                return 0;
            }
        }
        return bytes;
    }
    return 0;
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
