#include "replicate/roster/roster_disk.h"

#include "include/disk/hash64.h"

static_assert(ROSTER_DISK_OFFSET + sizeof(struct roster_disk) <=
                  (uint64_t)DISK_PROBE_BULK_BLOCK * DISK_BLOCK_BYTES,
              "the copies end before the probes' blocks");

static uint64_t keyed_hash(const struct seal_keys *keys, const struct roster *roster)
{
    uint8_t tag[SEAL_TAG_BYTES];
    uint64_t hash;
    seal_members(keys, roster, offsetof(struct roster, checksum), tag);
    memcpy(&hash, tag, sizeof hash);
    return hash;
}

/* 0: it does not verify. */
static uint64_t generation_of(const struct seal_keys *keys, const struct roster *copy)
{
    const bool verifies =
        copy->head.magic == ROSTER_MAGIC && copy->checksum == keyed_hash(keys, copy);
    return verifies ? copy->head.generation : 0;
}

static unsigned better_copy(const struct seal_keys *keys, const struct roster_disk *disk)
{
    return generation_of(keys, &disk->copies[1]) > generation_of(keys, &disk->copies[0]);
}

static uint64_t copy_offset(unsigned copy)
{
    return ROSTER_DISK_OFFSET + (uint64_t)copy * ROSTER_BYTES;
}

bool roster_disk_decode(const struct seal_keys *keys, const struct roster_disk *disk,
                        struct roster *out)
{
    const struct roster *copy = &disk->copies[better_copy(keys, disk)];
    if (generation_of(keys, copy) == 0) {
        return false;
    }
    *out = *copy;
    out->checksum = hash64(ROSTER_MAGIC, out, offsetof(struct roster, checksum));
    return true;
}

void roster_disk_encode(const struct seal_keys *keys, const struct roster *roster,
                        struct roster_disk *out)
{
    out->copies[0] = *roster;
    out->copies[0].checksum = keyed_hash(keys, roster);
    out->copies[1] = out->copies[0];
}

void roster_disk_read(const struct machine *machine, struct roster_disk *out)
{
    for (unsigned copy = 0; copy < DISK_ROSTER_COPIES; copy++) {
        if (machine->disk_bytes < DISK_LOG_OFFSET ||
            machine->block_read(machine->context, copy_offset(copy), &out->copies[copy],
                                ROSTER_BYTES) != STATUS_OK) {
            memset(&out->copies[copy], 0, ROSTER_BYTES);
        }
    }
}

enum status roster_disk_write(const struct machine *machine, const struct seal_keys *keys,
                              const struct roster *roster, struct roster_disk *scratch)
{
    roster_disk_read(machine, scratch);
    const unsigned better = better_copy(keys, scratch);
    const unsigned order[DISK_ROSTER_COPIES] = {1 - better, better};
    roster_disk_encode(keys, roster, scratch);
    for (unsigned turn = 0; turn < DISK_ROSTER_COPIES; turn++) {
        if (machine->block_write(machine->context, copy_offset(order[turn]), scratch,
                                 ROSTER_BYTES) != STATUS_OK) {
            return STATUS_IO_ERROR;
        }
    }
    return STATUS_OK;
}
