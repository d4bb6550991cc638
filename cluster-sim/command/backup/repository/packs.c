#include "cluster-sim/command/backup/repository/packs.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cluster-sim/command/base/try.h"

enum { DIRECTORIES = 256, REPORTED_MAX = 20, CIPHER_BLOCK_BYTES = 64 };

uint32_t blob_set_count(const uint64_t *set, uint32_t end)
{
    int count = end % 64 == 0 ? 0 : __builtin_popcountll(set[end / 64] << (64 - end % 64));
    for (uint32_t at = 0; at < end / 64; at++) {
        count += __builtin_popcountll(set[at]);
    }
    return (uint32_t)count;
}

/* --- Names --- */

const char *packs_name(struct blob_address address, uint32_t bytes,
                       char name[REPOSITORY_NAME_BYTES])
{
    (void)snprintf(name, REPOSITORY_NAME_BYTES, "packs/%02x/%016" PRIx64 "-%05x-%u",
                   address.pack % DIRECTORIES, address.run, address.pack, bytes);
    return name;
}

static const char *flag_name(struct blob_address address, char name[REPOSITORY_NAME_BYTES])
{
    (void)snprintf(name, REPOSITORY_NAME_BYTES, "damaged/%016" PRIx64 "-%05x", address.run,
                   address.pack);
    return name;
}

/* Lenient: callers compare the name with the one that the result has. */
static struct blob_address scan_name(const char *name, uint32_t *bytes)
{
    char *end;
    struct blob_address address = {.run = strtoull(strrchr(name, '/') + 1, &end, 16)};
    address.pack = *end == '-' ? (uint32_t)strtoul(end + 1, &end, 16) : 0;
    *bytes = *end == '-' ? (uint32_t)strtoul(end + 1, NULL, 10) : 0;
    return address;
}

bool packs_parse_name(const char *name, struct blob_address *address, uint32_t *bytes)
{
    char own[REPOSITORY_NAME_BYTES];
    *address = scan_name(name, bytes);
    return *bytes != 0 && strcmp(name, packs_name(*address, *bytes, own)) == 0;
}

/* --- The table --- */

/* Of the first pack that is not before `address`. */
static size_t position_of(const struct pack_table *table, struct blob_address address)
{
    size_t low = 0, high = table->count;
    while (low < high) {
        const size_t middle = low + (high - low) / 2;
        const struct pack *pack = table->all[middle];
        if (pack->run != address.run ? pack->run < address.run : pack->number < address.pack) {
            low = middle + 1;
        } else {
            high = middle;
        }
    }
    return low;
}

struct pack *packs_get(struct repository *repository, struct blob_address address)
{
    struct pack_table *table = repository->packs;
    const size_t at = position_of(table, address), count = table->count;
    if (at < count && table->all[at]->run == address.run &&
        table->all[at]->number == address.pack) {
        return table->all[at];
    }
    if ((count & (count - 1)) == 0) { /* it doubles at each power of two */
        table->all =
            repository_need(reallocarray(table->all, 2 * count + 1, sizeof(struct pack *)));
    }
    memmove(table->all + at + 1, table->all + at, (count - at) * sizeof(struct pack *));
    table->count++;
    table->all[at] = repository_need(malloc(sizeof(struct pack)));
    *table->all[at] = (struct pack){.run = address.run, .number = address.pack};
    return table->all[at];
}

static enum outcome add_file(struct repository *repository, const char *name)
{
    char path[PATH_MAX];
    struct blob_address address;
    struct stat about;
    uint32_t bytes;
    if (!packs_parse_name(name, &address, &bytes)) {
        return OUTCOME_OK;
    }
    const bool is_truncated =
        stat(repository_path(repository, name, path), &about) == 0 && about.st_size < bytes;
    struct pack *pack = packs_get(repository, address);
    pack->has_other_files = pack->bytes != 0;
    if (pack->bytes == 0 ||
        (is_truncated == pack->is_truncated ? bytes > pack->bytes : !is_truncated)) {
        pack->bytes = bytes;
        pack->is_truncated = is_truncated;
    }
    return OUTCOME_OK;
}

static enum outcome add_flag(struct repository *repository, const char *name)
{
    char own[REPOSITORY_NAME_BYTES];
    uint32_t bytes;
    const struct blob_address address = scan_name(name, &bytes);
    if (strcmp(name, flag_name(address, own)) == 0) {
        packs_get(repository, address)->is_flagged = true;
    }
    return OUTCOME_OK;
}

enum outcome packs_list(struct repository *repository, repository_visit_fn *visit)
{
    for (unsigned at = 0; at < DIRECTORIES; at++) {
        char name[REPOSITORY_NAME_BYTES];
        (void)snprintf(name, sizeof name, "packs/%02x", at);
        TRY(repository_list(repository, name, visit));
    }
    return OUTCOME_OK;
}

enum outcome packs_load(struct repository *repository)
{
    repository->packs = repository_need(calloc(1, sizeof *repository->packs));
    repository->packs->decompressor = repository_need(ZSTD_createDCtx());
    TRY(packs_list(repository, add_file));
    return repository_list(repository, "damaged", add_flag);
}

static struct open_pack *slot_of(struct pack_table *table, const struct pack *pack)
{
    return &table->open[(pack->run + pack->number) % PACKS_OPEN_MAX];
}

static void close_slot(struct open_pack *slot)
{
    if (slot->pack != NULL) {
        close(slot->descriptor);
    }
    slot->pack = NULL;
}

void packs_set_file(struct repository *repository, struct pack *pack, uint32_t bytes)
{
    close_slot(slot_of(repository->packs, pack));
    pack->bytes = bytes;
    pack->fault = NULL;
    pack->is_loaded = pack->is_truncated = false;
}

void packs_free(struct pack_table *table)
{
    if (table == NULL) {
        return;
    }
    for (size_t at = 0; at < PACKS_OPEN_MAX; at++) {
        close_slot(&table->open[at]);
    }
    for (size_t at = 0; at < table->count; at++) {
        free(table->all[at]);
    }
    ZSTD_freeDCtx(table->decompressor);
    free(table->all);
    free(table);
}

/* --- Reading. False: the pack has a fault. --- */

static bool note_fault(struct pack *pack, const char *fault, int error)
{
    if (pack->fault == NULL) {
        pack->fault = fault;
        pack->error = error;
    }
    return false;
}

bool packs_reject(struct repository *repository, struct blob_address address)
{
    return note_fault(packs_get(repository, address), "is damaged", 0);
}

static bool read_at(struct repository *repository, struct pack *pack, size_t offset, void *data,
                    size_t bytes)
{
    char name[REPOSITORY_NAME_BYTES], path[PATH_MAX];
    struct open_pack *slot = slot_of(repository->packs, pack);
    if (pack->bytes == 0) {
        return note_fault(pack, "is missing", 0);
    }
    if (slot->pack != pack) {
        close_slot(slot);
        repository_path(repository, packs_name(pack_address(pack, 0), pack->bytes, name), path);
        slot->descriptor = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
        slot->pack = slot->descriptor >= 0 ? pack : NULL;
    }
    const ssize_t got =
        slot->pack == NULL ? -1 : pread(slot->descriptor, data, bytes, (off_t)offset);
    if (got < 0) {
        return note_fault(pack, "cannot be read: ", errno);
    }
    repository->read_bytes += (size_t)got;
    return (size_t)got == bytes || note_fault(pack, "is damaged", 0);
}

void packs_load_header(struct repository *repository, struct pack *pack)
{
    uint8_t box[PACK_EXTENTS_OFFSET];
    if (pack->is_loaded) {
        return;
    }
    pack->is_loaded = true;
    if (pack->is_truncated) {
        note_fault(pack, "ends too early", 0);
    }
    const bool is_read = read_at(repository, pack, 0, box, sizeof box);
    for (unsigned key = 0; is_read && key < repository->key_count; key++) {
        if (repository_unbox(repository->keys[key].headers, pack_address(pack, 0), box,
                             sizeof pack->header, &pack->header)) {
            pack->key = key;
            memcpy(pack->nonce, box, sizeof pack->nonce);
            return;
        }
    }
    memset(&pack->header, 0, sizeof pack->header);
    note_fault(pack, "is damaged", 0);
}

static bool has_blob(struct repository *repository, struct pack *pack, uint32_t blob)
{
    packs_load_header(repository, pack);
    return (blob < PACK_BLOBS_MAX && blob_set_has(pack->header.present, blob)) ||
           note_fault(pack, "lacks data that was pruned", 0);
}

bool packs_is_sound(struct repository *repository, struct blob_address address)
{
    struct pack *pack = packs_get(repository, address);
    return has_blob(repository, pack, address.blob) && pack->fault == NULL && !pack->is_flagged;
}

bool packs_read_extents(struct repository *repository, struct pack *pack,
                        struct pack_extent extents[PACK_BLOBS_MAX])
{
    packs_load_header(repository, pack);
    const size_t bytes = blob_set_count(pack->header.present, PACK_BLOBS_MAX) * sizeof *extents;
    return read_at(repository, pack, PACK_EXTENTS_OFFSET, extents, bytes) &&
           crypto_stream_xchacha20_xor((uint8_t *)extents, (uint8_t *)extents, bytes, pack->nonce,
                                       repository->keys[pack->key].extents) == 0;
}

static bool read_extent(struct repository *repository, struct pack *pack, uint32_t blob,
                        struct pack_extent *extent)
{
    uint8_t block[CIPHER_BLOCK_BYTES] = {0};
    const size_t offset = blob_set_count(pack->header.present, blob) * sizeof *extent;
    uint8_t *place = block + offset % sizeof block;
    if (!read_at(repository, pack, PACK_EXTENTS_OFFSET + offset, place, sizeof *extent)) {
        return false;
    }
    crypto_stream_xchacha20_xor_ic(block, block, sizeof block, pack->nonce, offset / sizeof block,
                                   repository->keys[pack->key].extents);
    memcpy(extent, place, sizeof *extent);
    return extent->bytes <= BLOB_BYTES_MAX;
}

/* Returns the size of `stored`, or 0. */
static uint32_t read_blob(struct repository *repository, struct blob_address address,
                          uint8_t stored[BLOB_BYTES_MAX], uint8_t frame[BLOB_BYTES_MAX])
{
    struct pack *pack = packs_get(repository, address);
    struct pack_extent extent;
    uint8_t nonce[REPOSITORY_NONCE_BYTES] = {0};
    memcpy(nonce, &address, sizeof address);
    if (has_blob(repository, pack, address.blob) &&
        read_extent(repository, pack, address.blob, &extent) &&
        read_at(repository, pack, extent.offset, stored, extent.bytes) &&
        crypto_aead_xchacha20poly1305_ietf_decrypt(frame, NULL, NULL, stored, extent.bytes, NULL, 0,
                                                   nonce, repository->keys[pack->key].blobs) == 0) {
        return extent.bytes;
    }
    packs_reject(repository, address);
    return 0;
}

uint32_t packs_read_stored(struct repository *repository, struct blob_address address,
                           uint8_t stored[BLOB_BYTES_MAX], size_t *content_bytes)
{
    uint8_t frame[BLOB_BYTES_MAX];
    const uint32_t got = read_blob(repository, address, stored, frame);
    if (got != 0) {
        *content_bytes = ZSTD_getFrameContentSize(frame, got - REPOSITORY_TAG_BYTES);
    }
    return got;
}

bool packs_read(struct repository *repository, struct blob_address address, void *content,
                size_t bytes)
{
    uint8_t stored[BLOB_BYTES_MAX], frame[BLOB_BYTES_MAX];
    const uint32_t got = read_blob(repository, address, stored, frame);
    return (got != 0 && ZSTD_decompressDCtx(repository->packs->decompressor, content, bytes, frame,
                                            got - REPOSITORY_TAG_BYTES) == bytes) ||
           packs_reject(repository, address);
}

struct blob_address packs_last_blob(struct repository *repository, uint64_t run)
{
    const struct pack_table *table = repository->packs;
    size_t at = position_of(table, (struct blob_address){.run = run, .pack = UINT32_MAX});
    while (at-- > 0 && table->all[at]->run == run) {
        packs_load_header(repository, table->all[at]);
        for (uint32_t blob = PACK_BLOBS_MAX; blob-- > 0;) {
            if (blob_set_has(table->all[at]->header.present, blob)) {
                return pack_address(table->all[at], blob);
            }
        }
    }
    return (struct blob_address){.run = 0};
}

/* --- Damage --- */

/* Returns 0 or an errno value. */
static int flag(const struct repository *repository, const struct pack *pack)
{
    char name[REPOSITORY_NAME_BYTES];
    return repository_try_write(repository, flag_name(pack_address(pack, 0), name), "", 0);
}

size_t packs_report(struct repository *repository)
{
    char name[REPOSITORY_NAME_BYTES];
    size_t count = 0;
    int error = 0;
    for (size_t at = 0; at < repository->packs->count; at++) {
        const struct pack *pack = repository->packs->all[at];
        if (pack->fault == NULL) {
            continue;
        }
        packs_name(pack_address(pack, 0), pack->bytes, name);
        if (pack->bytes == 0) {
            name[strlen(name) - 1] = '*';
        } else if (!pack->is_truncated && !pack->is_flagged && error == 0) {
            error = flag(repository, pack); /* the other faults show without reading */
        }
        if (count++ < REPORTED_MAX) {
            progress("%s/%s %s%s%s", repository->shown, name, pack->fault,
                     pack->error != 0 ? strerror(pack->error) : "",
                     pack->has_other_files ? "; move it aside to use the other file of that pack"
                                           : "");
        }
    }
    if (count > REPORTED_MAX) {
        progress("... and %zu more files", count - REPORTED_MAX);
    }
    if (error != 0) {
        progress("cannot record the damage in %s/damaged (%s); give its next backup --read-all",
                 repository->shown, strerror(error));
    }
    return count;
}

enum outcome packs_unflag(struct repository *repository, struct pack *pack)
{
    char name[REPOSITORY_NAME_BYTES];
    if (!pack->is_flagged) {
        return OUTCOME_OK;
    }
    pack->is_flagged = false;
    return repository_delete(repository, flag_name(pack_address(pack, 0), name));
}
