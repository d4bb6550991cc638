/* The header of a tar member, in POSIX 1003.1 (ustar) and GNU format.
 *
 * For code that needs the offsets in an archive, or that changes single headers and keeps all other
 * bytes. New archives are written by libarchive, except for disks/pax_writer.h. */
#ifndef EIDOLON_COMMAND_TAR_HEAD_H
#define EIDOLON_COMMAND_TAR_HEAD_H

#include <stdbool.h>
#include <stdint.h>

enum { TAR_BLOCK_BYTES = 512 };

struct tar_head {
    char name[100], mode[8], user[8], group[8], size[12], changed[12], sum[8], type, link[100];
    char magic[6], version[2], owner[64], device[16], prefix[155], unused[12];
};

_Static_assert(sizeof(struct tar_head) == TAR_BLOCK_BYTES, "a head is a block");

/* Set *bytes to the member's size. False: the header is invalid. */
bool tar_head_read(const struct tar_head *head, uint64_t *bytes);

/* Set the member's size, which must be below 8 GiB. */
void tar_head_set_bytes(struct tar_head *head, uint64_t bytes);

#endif
