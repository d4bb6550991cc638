#include "replicate/agent/erase.h"

#include <sodium.h>

#include "include/disk/format.h"
#include "include/disk/hash64.h"
#include "include/event.h"

enum {
    VOTES_OFFSET = DISK_VOTE_BLOCK_FIRST * DISK_BLOCK_BYTES,
    VOTES_BYTES = DISK_VOTE_BLOCKS * DISK_BLOCK_BYTES,
    PARTITION_TABLE_BYTES = 1 << 20, /* with all that must be zeros on a blank disk */
};

static_assert(VOTES_OFFSET + VOTES_BYTES == BUILTIN_STORE_HEAD_BYTES, "superblocks, then votes");

/* --- Zeroing --- */

/* `count` is the extent, and `position` the offset in it. Each is durable before the next. */
static void zero_next(struct builtin_agent *agent, struct builtin_request *request)
{
    if (request->count == BUILTIN_ERASE_EXTENTS) {
        request->count = 0;
        builtin_wait(agent, 0, agent->eraser.next);
        return;
    }
    const struct disk_extent *extent = &agent->eraser.extents[request->count];
    const uint64_t done = request->position, left = extent->bytes - done;
    if (left == 0) {
        request->count++;
        request->position = 0;
        builtin_flush(agent, zero_next);
        return;
    }
    const size_t bytes = left < BUILTIN_DATA_BYTES_MAX ? (size_t)left : BUILTIN_DATA_BYTES_MAX;
    request->position += bytes;
    builtin_write(agent, extent->offset + done, request->data, bytes, zero_next);
}

static void zero(struct builtin_agent *agent, struct builtin_request *request,
                 const struct builtin_eraser *eraser)
{
    agent->eraser = *eraser;
    request->position = request->count = 0;
    memset(request->data, 0, BUILTIN_DATA_BYTES_MAX);
    zero_next(agent, request);
}

/* --- The store --- */

bool builtin_require_disk(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->platform->layout.data.bytes >= DISK_BYTES_MIN) {
        return true;
    }
    builtin_reply_error(agent, request, STATUS_NOT_FOUND,
                        "the machine has no disk that the node may use; its log says why");
    return false;
}

bool builtin_store_is_empty(const uint8_t head[BUILTIN_STORE_HEAD_BYTES])
{
    bool is_joining = true;
    for (size_t at = 0; at < VOTES_OFFSET; at += DISK_BLOCK_BYTES) {
        struct disk_superblock block;
        memcpy(&block, head + at, sizeof block);
        /* One that rejoins after damage has a world record, and keeps its pages. */
        is_joining &= block.joining == 1 && block.world_record.slot == 0 &&
                      block.checksum ==
                          hash64(DISK_MAGIC, &block, offsetof(struct disk_superblock, checksum));
    }
    return is_joining || sodium_is_zero(head, BUILTIN_STORE_HEAD_BYTES);
}

/* NO-AMNESIA: no superblock may outlive its log or votes. The votes go last, as the store looks
 * blank without them. The whole log goes, because a node that is given its first incarnation again
 * would accept the old entries. */
void builtin_erase_store(struct builtin_agent *agent, struct builtin_request *request,
                         builtin_step *next)
{
    const struct disk_extent *data = &agent->platform->layout.data;
    if (!builtin_require_disk(agent, request)) {
        return;
    }
    const struct builtin_eraser eraser = {
        .extents = {{data->offset, VOTES_OFFSET},
                    {data->offset + BUILTIN_STORE_HEAD_BYTES,
                     disk_store_offset(data->bytes) - BUILTIN_STORE_HEAD_BYTES},
                    /* An old store may reach the disk's end, where a blank disk has zeros. */
                    agent->platform->layout.state.bytes == 0 ? agent->platform->layout.end
                                                             : (struct disk_extent){0},
                    {data->offset + VOTES_OFFSET, VOTES_BYTES}},
        .next = next};
    zero(agent, request, &eraser);
}

/* --- agent lose-disk --- */

static void report_lost(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_event(agent, LOG_WARNING, EVENT_DISK,
                  "the disk of node %u was made blank by `eidolon node lose-disk`",
                  builtin_node_number(agent));
    builtin_reply_ok(agent, request);
}

static void lose_if_empty(struct builtin_agent *agent, struct builtin_request *request)
{
    if (builtin_store_is_empty(request->data)) {
        builtin_erase_store(agent, request, report_lost);
        return;
    }
    builtin_reply_error(agent, request, STATUS_REFUSED,
                        "its disk may have the only copy of the world, and is unchanged; start the "
                        "other nodes first, or save the world with `eidolon backup`");
}

void builtin_lose_disk(struct builtin_agent *agent, struct builtin_request *request)
{
    if (!builtin_require_down(agent, request) || !builtin_require_disk(agent, request)) {
        return;
    }
    if (request->arguments[0] == 0) {
        builtin_erase_store(agent, request, report_lost);
    } else if (strcmp(request->arguments, "keep") == 0) {
        builtin_read(agent, agent->platform->layout.data.offset, request->data,
                     BUILTIN_STORE_HEAD_BYTES, lose_if_empty);
    } else {
        builtin_reply_error(agent, request, STATUS_INVALID, "lose-disk takes only `keep`");
    }
}

/* --- agent erase --- */

/* A node that boots from a medium would claim the blank disk again, so it does not reboot. */
static void report_erased(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_log(agent, LOG_WARNING, "node %u was erased by `eidolon destroy`",
                builtin_node_number(agent));
    builtin_reply_ok(agent, request);
    if (disk_layout_is_installed(&agent->platform->layout)) {
        builtin_reboot(agent, "its disk was erased");
    }
}

/* An installed machine answers after a power cut for as long as it has its configuration. Without
 * that, the keys in the state region cannot be decrypted either. */
static void erase_keys(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct disk_layout *layout = &agent->platform->layout;
    agent->has_state = false;
    if (agent->journal.is_in_flight) {
        builtin_wait(agent, BUILTIN_POLL_MS, erase_keys);
        return;
    }
    const struct builtin_eraser eraser = {
        .extents = {layout->configuration, layout->state, layout->end, {0, PARTITION_TABLE_BYTES}},
        .next = report_erased};
    zero(agent, request, &eraser);
}

/* A bundle's last batch ends with `data`, and has superblocks too. */
static void erase_staged(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct disk_extent *data = &agent->platform->layout.data;
    const uint64_t bytes = sizeof(struct builtin_batch);
    const struct builtin_eraser eraser = {.extents = {{data->offset + data->bytes - bytes, bytes}},
                                          .next = erase_keys};
    zero(agent, request, &eraser);
}

void builtin_erase(struct builtin_agent *agent, struct builtin_request *request)
{
    if (builtin_require_down(agent, request)) {
        builtin_erase_store(agent, request, erase_staged);
    }
}
