/* The format of an installed disk's two kernel slots, and of GRUB's environment. Written by the
 * command and by replicate/agent/slots.c; read by GRUB
 * (cluster-sim/command/install/media/boot_script.h).
 *
 * A slot is one header block, then the kernel's ELF file. The header and the environment both have
 * the form of a GRUB environment block. GRUB boots the good slot of the highest generation. The
 * environment only requests one boot of the untested slot, so losing it is harmless.
 *
 * GRUB reports its choice on the kernel's command line:
 *   slot=0|1 state=good|test|lost generation=0xN hash=HEX failed=HEX
 * `lost`: the header was unreadable, so `hash` is empty. `failed` is the kernel that should run
 * instead, or empty. An installed GRUB is never updated, so none of this can change. */
#ifndef EIDOLON_AGENT_KERNEL_SLOT_H
#define EIDOLON_AGENT_KERNEL_SLOT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "include/disk/layout.h"

enum {
    KERNEL_SLOT_BLOCK_BYTES = 4096, /* of a header, and of the environment */
    KERNEL_SLOT_FILE_BYTES_MAX = DISK_KERNEL_SLOT_BYTES - KERNEL_SLOT_BLOCK_BYTES,
    KERNEL_HASH_BYTES = 16, /* BLAKE2b of the unchanged ELF file */
    KERNEL_HASH_TEXT_BYTES = 2 * KERNEL_HASH_BYTES + 1,
    /* ELF's e_shnum, 16 bits. It is zero in a slot, or GRUB would load all debug sections. */
    KERNEL_SECTION_COUNT_OFFSET = 60,
};

/* Begins a line of `agent status`. */
#define KERNEL_STATUS_PREFIX "kernel hash "

enum kernel_slot_state {
    KERNEL_SLOT_VOID, /* empty or being written */
    KERNEL_SLOT_TEST, /* complete, but not confirmed */
    KERNEL_SLOT_GOOD,
};

/* GRUB's command line. An empty hash is unknown or absent. */
struct kernel_slot_boot {
    unsigned slot;
    bool is_trial;
    uint32_t generation;
    char hash[KERNEL_HASH_TEXT_BYTES];
    char failed[KERNEL_HASH_TEXT_BYTES];
};

/* Is it an ELF file, or the start of one, that fits a slot? */
bool kernel_slot_accepts(const void *file, size_t bytes);

/* The hash of a kernel file, in hexadecimal. */
void kernel_slot_hash(const void *file, size_t bytes, char hash[KERNEL_HASH_TEXT_BYTES]);

/* Encode a slot's header. */
void kernel_slot_header(enum kernel_slot_state state, uint32_t generation, const char *hash,
                        uint8_t block[KERNEL_SLOT_BLOCK_BYTES]);

/* Encode the environment. GRUB changes `trial=next` to `trial=used` before it starts the trial. */
void kernel_slot_environment(bool wants_trial, uint8_t block[KERNEL_SLOT_BLOCK_BYTES]);

/* For a new disk: encode the headers of both slots, and change `file` into what follows the header
 * of slot 0. False, with nothing changed: it is no ELF file, or too large. */
bool kernel_slot_install(uint8_t *file, size_t bytes,
                         uint8_t headers[DISK_KERNEL_SLOTS][KERNEL_SLOT_BLOCK_BYTES]);

/* Parse the kernel's command line. False: the kernel was not loaded from a slot. */
bool kernel_slot_parse_boot(const char *line, struct kernel_slot_boot *boot);

#endif
