/* Boot-time reads that treat an unreadable sector as a corrupt block. */
#ifndef EIDOLON_MACHINE_READ_H
#define EIDOLON_MACHINE_READ_H

#include <string.h>

#include "include/machine.h"

/* A block filled with this byte is not blank, and fails all verification. */
enum { MACHINE_UNREADABLE_BYTE = 0xff };

/* As block_read, of whole blocks. Each one that cannot be read is filled with
 * MACHINE_UNREADABLE_BYTE, and takes one from *tolerated. IO_ERROR: there are more of them. */
MUST_CHECK static inline enum status machine_read_around(const struct machine *machine,
                                                         uint64_t offset, uint8_t *buffer,
                                                         size_t bytes, uint32_t *tolerated)
{
    const enum status status = machine->block_read(machine->context, offset, buffer, bytes);
    if (status != STATUS_IO_ERROR) {
        return status;
    }
    for (size_t at = 0; at < bytes; at += MACHINE_BLOCK_BYTES) {
        if (machine->block_read(machine->context, offset + at, buffer + at, MACHINE_BLOCK_BYTES) ==
            STATUS_OK) {
            continue;
        }
        if (*tolerated == 0) {
            return STATUS_IO_ERROR;
        }
        --*tolerated;
        memset(buffer + at, MACHINE_UNREADABLE_BYTE, MACHINE_BLOCK_BYTES);
    }
    return STATUS_OK;
}

#endif
