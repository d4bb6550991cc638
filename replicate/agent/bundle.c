#include "replicate/agent/bundle.h"

#include "include/event.h"
#include "replicate/agent/arguments.h"
#include "replicate/agent/bundle_reader.h"
#include "replicate/agent/erase.h"
#include "replicate/agent/member.h"

enum { BATCH_BYTES = sizeof(struct builtin_batch) };

struct builtin_bundle {
    struct builtin_batch batch; /* first, for its alignment */
    struct bundle_reader reader;
    struct builtin_staging upload; /* where it goes */
    uint64_t received_bytes;       /* 0: no upload is in progress */
    uint64_t needed_bytes;         /* of `data`, by its header */
    uint64_t written_batches;
    uint64_t batches_left; /* to copy, plus one; 0: no copy is in progress */
};

static builtin_step consume, verify_next, copy_next;

/* --- Batches --- */

static uint64_t batch_offset(const struct builtin_agent *agent,
                             const struct builtin_staging *staging, uint64_t index)
{
    return agent->platform->layout.data.offset + staging->offset + index * BATCH_BYTES;
}

static uint64_t batch_checksum(const struct builtin_batch *batch,
                               const struct builtin_staging *staging, uint64_t index)
{
    return hash64(staging->seed + index, (const uint8_t *)batch + sizeof batch->checksum,
                  sizeof *batch - sizeof batch->checksum);
}

static bool batch_is_intact(const struct builtin_batch *batch,
                            const struct builtin_staging *staging, uint64_t index)
{
    bool is_intact = batch->checksum == batch_checksum(batch, staging, index) &&
                     batch->count <= BUILTIN_BATCH_BLOCKS;
    for (uint64_t at = 0; is_intact && at < batch->count; at++) {
        is_intact = batch->numbers[at] < staging->offset / DISK_BLOCK_BYTES;
    }
    return is_intact;
}

static void batch_add(struct builtin_batch *batch, uint64_t number, const uint8_t *content)
{
    batch->numbers[batch->count] = number;
    memcpy(batch->blocks[batch->count++], content, DISK_BLOCK_BYTES);
}

static void batch_write(struct builtin_agent *agent, builtin_step *next)
{
    struct builtin_bundle *bundle = agent->bundle;
    const uint64_t index = bundle->written_batches++;
    bundle->batch.checksum = batch_checksum(&bundle->batch, &bundle->upload, index);
    builtin_write(agent, batch_offset(agent, &bundle->upload, index), &bundle->batch, BATCH_BYTES,
                  next);
}

/* --- Refusals --- */

static void end_upload(struct builtin_bundle *bundle)
{
    bundle->received_bytes = 0;
    sodium_memzero(&bundle->reader, sizeof bundle->reader);
}

static void refuse_content(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_reply_error(agent, request, STATUS_CORRUPT, "the bundle is refused: %s",
                        agent->bundle->reader.error);
    end_upload(agent->bundle);
}

static void refuse_size(struct builtin_agent *agent, struct builtin_request *request,
                        uint64_t needed_bytes)
{
    builtin_reply_error(agent, request, STATUS_FULL,
                        "its disk has %llu MiB for data, and this needs %llu; nothing was changed; "
                        "use larger disks (see docs/troubleshooting.md)",
                        (unsigned long long)(agent->platform->layout.data.bytes >> 20),
                        (unsigned long long)(needed_bytes >> 20) + 1);
    end_upload(agent->bundle);
}

static void fail_staging(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_reply_error(agent, request, STATUS_IO_ERROR,
                        "its disk has failed to store the bundle; the node's data is unchanged");
    end_upload(agent->bundle);
}

/* --- Dropping --- */

static void forget_staged(struct builtin_agent *agent, struct builtin_request *request,
                          builtin_step *next)
{
    if (!builtin_bundle_waits(agent)) {
        builtin_wait(agent, 0, next);
        return;
    }
    struct builtin_settings *settings = builtin_settings_edit(agent);
    memset(&settings->bundle, 0, sizeof settings->bundle);
    memset(&agent->writer.rosters->staged, 0, ROSTER_BYTES);
    builtin_settings_save(agent, request, next);
}

static bool require_untaken(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->settings.bundle.state != BUILTIN_BUNDLE_COPYING) {
        return true;
    }
    builtin_reply_error(agent, request, STATUS_BUSY,
                        "a bundle is partly in place; `eidolon start` or a reboot finishes that");
    return false;
}

void builtin_bundle_drop(struct builtin_agent *agent, struct builtin_request *request)
{
    if (require_untaken(agent, request)) {
        end_upload(agent->bundle);
        forget_staged(agent, request, builtin_reply_ok);
    }
}

/* --- Receiving: `position` is the offset in the chunk --- */

static void begin_batch(struct builtin_agent *agent, struct builtin_request *request)
{
    memset(&agent->bundle->batch, 0, BATCH_BYTES);
    (void)request;
    builtin_wait(agent, 0, consume);
}

static void consume(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_bundle *bundle = agent->bundle;
    struct bundle_reader *reader = &bundle->reader;
    while (request->position < request->data_bytes) {
        bool has_block;
        request->position +=
            bundle_reader_feed(reader, request->data + request->position,
                               request->data_bytes - request->position, &has_block);
        if (reader->error != NULL) {
            refuse_content(agent, request);
            return;
        }
        if (!has_block) {
            continue;
        }
        batch_add(&bundle->batch, reader->block.number, reader->block.content);
        if (bundle->batch.count == BUILTIN_BATCH_BLOCKS || reader->part != BUNDLE_FIRST_WORLD) {
            batch_write(agent, begin_batch);
            return;
        }
    }
    bundle->received_bytes += request->data_bytes;
    builtin_reply_ok(agent, request);
}

/* The size of the store that begins with `head`, or 0 if it may be overwritten. */
static uint64_t present_store_bytes(const struct builtin_agent *agent, const uint8_t *head)
{
    struct boot_owner owner;
    memcpy(&owner, agent->settings.module.data + BOOT_OWNER_OFFSET, sizeof owner);
    uint64_t bytes = (uint64_t)owner.disk_mib << 20;
    for (size_t at = 0; at < BUNDLE_SUPERBLOCKS; at++) {
        struct disk_superblock superblock;
        memcpy(&superblock, head + at * DISK_BLOCK_BYTES, sizeof superblock);
        if (superblock.magic == DISK_MAGIC && superblock.disk_bytes > bytes &&
            superblock.disk_bytes <= DISK_BYTES_MAX) {
            bytes = superblock.disk_bytes;
        }
    }
    return builtin_store_is_empty(head) ? 0 : bytes;
}

/* The batches must lie behind the present store, and behind the blocks of the new one. The last
 * batch has the superblocks. Without a world, `done` decides whether there is one at all. */
static void place_upload(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_bundle *bundle = agent->bundle;
    const uint64_t data_bytes = agent->platform->layout.data.bytes;
    const uint64_t blocks =
        bundle->reader.header.part_bytes[BUNDLE_FIRST_WORLD] / sizeof(struct first_world_block);
    const uint64_t batches = (blocks + BUILTIN_BATCH_BLOCKS - 1) / BUILTIN_BATCH_BLOCKS + 1;
    const uint64_t old_bytes = present_store_bytes(agent, (const uint8_t *)&bundle->batch);
    const uint64_t new_bytes = disk_store_offset(data_bytes) + blocks * DISK_BLOCK_BYTES;
    bundle->needed_bytes = (old_bytes > new_bytes ? old_bytes : new_bytes) + batches * BATCH_BYTES;
    if (blocks > 0 && bundle->needed_bytes > data_bytes) {
        refuse_size(agent, request, bundle->needed_bytes);
        return;
    }
    bundle->upload =
        (struct builtin_staging){.offset = data_bytes - batches * BATCH_BYTES, .batches = batches};
    agent->platform->entropy(agent->platform->context, &bundle->upload.seed,
                             sizeof bundle->upload.seed);
    bundle->written_batches = 0;
    request->position = bundle->reader.header.bytes;
    forget_staged(agent, request, begin_batch);
}

static void begin_upload(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_bundle *bundle = agent->bundle;
    bundle->received_bytes = 0;
    bundle_reader_begin(&bundle->reader, request->data, request->data_bytes);
    if (bundle->reader.error != NULL) {
        refuse_content(agent, request);
        return;
    }
    builtin_read(agent, agent->platform->layout.data.offset, &bundle->batch,
                 BUILTIN_STORE_HEAD_BYTES, place_upload);
}

void builtin_bundle_chunk(struct builtin_agent *agent, struct builtin_request *request)
{
    uint64_t from;
    if (!builtin_require_down(agent, request) || !builtin_require_state(agent, request) ||
        !builtin_require_disk(agent, request) || !require_untaken(agent, request)) {
        return;
    }
    request->on_error = fail_staging;
    if (!builtin_parse_number(request->arguments, INT64_MAX, &from)) {
        builtin_reply_error(agent, request, STATUS_INVALID, "a chunk needs an offset and data");
    } else if (from == 0) {
        begin_upload(agent, request);
    } else if (from == agent->bundle->received_bytes) {
        consume(agent, request);
    } else {
        builtin_reply_error(agent, request, STATUS_STALE,
                            "the upload was interrupted; send the bundle again");
    }
}

/* --- Verifying: `position` is the batch --- */

static void verify_batch(struct builtin_agent *agent, struct builtin_request *request)
{
    if (batch_is_intact(&agent->bundle->batch, &agent->bundle->upload, request->position++)) {
        verify_next(agent, request);
    } else {
        fail_staging(agent, request);
    }
}

static void verify_next(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_bundle *bundle = agent->bundle;
    if (request->position < bundle->upload.batches) {
        builtin_read(agent, batch_offset(agent, &bundle->upload, request->position), &bundle->batch,
                     BATCH_BYTES, verify_batch);
        return;
    }
    struct builtin_staged_bundle *staged = &builtin_settings_edit(agent)->bundle;
    staged->state = BUILTIN_BUNDLE_STAGED;
    staged->staging = bundle->upload;
    memcpy(staged->module, bundle->reader.module, BOOT_OWNER_OFFSET);
    memcpy(&agent->writer.rosters->staged, bundle->reader.module + BOOT_OWNER_OFFSET, ROSTER_BYTES);
    end_upload(bundle);
    builtin_settings_save(agent, request, builtin_reply_ok);
}

static void flush_upload(struct builtin_agent *agent, struct builtin_request *request)
{
    (void)request;
    builtin_flush(agent, verify_next);
}

static void stage_superblocks(struct builtin_agent *agent, struct builtin_request *request,
                              uint64_t store_bytes)
{
    struct builtin_bundle *bundle = agent->bundle;
    uint64_t needed =
        bundle->reader.next_block * DISK_BLOCK_BYTES + bundle->upload.batches * BATCH_BYTES;
    needed = needed > bundle->needed_bytes ? needed : bundle->needed_bytes;
    needed = needed > store_bytes ? needed : store_bytes;
    if (needed > agent->platform->layout.data.bytes) {
        refuse_size(agent, request, needed);
        return;
    }
    for (size_t at = 0; at < BUNDLE_SUPERBLOCKS; at++) {
        batch_add(&bundle->batch, at, bundle->reader.superblocks + at * DISK_BLOCK_BYTES);
    }
    batch_write(agent, flush_upload);
}

/* Returns NULL, or why the upload's trailer, or its lack of one, is refused. */
static const char *check_roster(struct builtin_agent *agent)
{
    const uint8_t *module = agent->bundle->reader.module;
    struct roster *offered = &agent->roster.offered;
    struct boot_owner_module parts = {0};
    const char *refusal = NULL;
    memcpy(&parts, module, BOOT_OWNER_OFFSET);
    memcpy(offered, module + BOOT_OWNER_OFFSET, sizeof *offered);
    if (!sodium_is_zero(module + BOOT_OWNER_OFFSET, ROSTER_BYTES) &&
        !member_trusts(&parts, NULL, offered)) {
        refusal = "its roster is damaged, or of a later release";
    } else if (member_trusts(&parts, offered, &agent->roster.newest)) {
        refusal = "the node has a later roster; `eidolon status` updates the directory";
    }
    sodium_memzero(&parts, sizeof parts);
    return refusal;
}

void builtin_bundle_done(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_bundle *bundle = agent->bundle;
    if (!builtin_require_down(agent, request) || !builtin_require_state(agent, request)) {
        return;
    }
    if (bundle->received_bytes == 0) {
        builtin_reply_error(agent, request, STATUS_STALE, "no bundle is being uploaded");
        return;
    }
    request->on_error = fail_staging;
    const uint64_t store_bytes = bundle_reader_finish(&bundle->reader, agent->settings.module.data);
    if (bundle->reader.error == NULL) {
        bundle->reader.error = check_roster(agent);
    }
    if (bundle->reader.error != NULL) {
        refuse_content(agent, request);
    } else if (store_bytes > 0) {
        stage_superblocks(agent, request, store_bytes);
    } else {
        bundle->upload.batches = 0;
        verify_next(agent, request);
    }
}

/* --- Copying: `position` is the batch, and `count` the block in it --- */

static void fail_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->bundle->batches_left = 0;
    builtin_reply_error(agent, request, STATUS_IO_ERROR,
                        "the disk has failed while a bundle was copied into place");
}

static void end_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->bundle->batches_left = 0;
    builtin_reply_ok(agent, request);
}

static void commit_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    forget_staged(agent, request, end_copy);
}

static void abandon_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_event(agent, LOG_ERROR, EVENT_DISK,
                  "the disk of node %u has lost a part of its bundle; `eidolon start` sends it "
                  "again",
                  builtin_node_number(agent));
    request->on_error = fail_copy;
    builtin_erase_store(agent, request, commit_copy);
}

/* Write one run of consecutive blocks. The superblocks have a flush before and after them. */
static void copy_run(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct builtin_batch *batch = &agent->bundle->batch;
    const uint64_t first = request->count;
    if (first == batch->count) {
        if (++request->position + 1 >= agent->settings.bundle.staging.batches) {
            builtin_flush(agent, copy_next);
        } else {
            copy_next(agent, request);
        }
        return;
    }
    do {
        request->count++;
    } while (request->count < batch->count &&
             batch->numbers[request->count] == batch->numbers[request->count - 1] + 1);
    builtin_write(agent,
                  agent->platform->layout.data.offset + batch->numbers[first] * DISK_BLOCK_BYTES,
                  batch->blocks[first], (request->count - first) * DISK_BLOCK_BYTES, copy_run);
}

static void copy_batch(struct builtin_agent *agent, struct builtin_request *request)
{
    request->on_error = fail_copy;
    request->count = 0;
    if (batch_is_intact(&agent->bundle->batch, &agent->settings.bundle.staging,
                        request->position)) {
        copy_run(agent, request);
    } else {
        abandon_copy(agent, request);
    }
}

static void copy_next(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct builtin_staging *staging = &agent->settings.bundle.staging;
    agent->bundle->batches_left = staging->batches - request->position + 1;
    if (request->position == staging->batches) {
        builtin_event(agent, LOG_INFO, EVENT_DISK, "node %u has got a new disk from its owner",
                      builtin_node_number(agent));
        commit_copy(agent, request);
        return;
    }
    request->on_error = abandon_copy;
    builtin_read(agent, batch_offset(agent, staging, request->position), &agent->bundle->batch,
                 BATCH_BYTES, copy_batch);
}

static void begin_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    request->on_error = fail_copy;
    if (builtin_require_state(agent, request)) {
        builtin_erase_store(agent, request, copy_next);
    }
}

static void queue_copy(struct builtin_agent *agent)
{
    if (agent->settings.bundle.state == BUILTIN_BUNDLE_COPYING &&
        agent->bundle->batches_left == 0 && builtin_queue_internal(agent, begin_copy)) {
        agent->bundle->batches_left = agent->settings.bundle.staging.batches + 1;
    }
}

/* The reply frees a place in the queue. */
static void reply_and_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_reply_ok(agent, request);
    queue_copy(agent);
}

void builtin_bundle_take(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->settings.bundle.state != BUILTIN_BUNDLE_STAGED) {
        reply_and_copy(agent, request);
        return;
    }
    struct builtin_settings *settings = builtin_settings_edit(agent);
    settings->bundle.state = BUILTIN_BUNDLE_COPYING;
    memcpy(settings->module.data, settings->bundle.module, BOOT_OWNER_OFFSET);
    agent->writer.rosters->current = agent->writer.rosters->staged;
    /* NO-AMNESIA: the owner records that the node has this disk before it starts the node. */
    strcpy(settings->stopped, "it has got a new disk, and waits for `eidolon start`");
    builtin_settings_save(agent, request, reply_and_copy);
}

/* --- For the agent's core --- */

enum status builtin_bundle_init(struct builtin_agent *agent)
{
    agent->bundle = agent->platform->reserve(agent->platform->context, sizeof *agent->bundle,
                                             MACHINE_BLOCK_BYTES);
    if (agent->bundle == NULL) {
        return STATUS_NO_MEMORY;
    }
    queue_copy(agent);
    return STATUS_OK;
}

bool builtin_bundle_waits(const struct builtin_agent *agent)
{
    return agent->settings.bundle.state != BUILTIN_BUNDLE_NONE;
}

void builtin_bundle_describe(struct builtin_agent *agent)
{
    if (builtin_bundle_waits(agent)) {
        builtin_add_line(agent, "bundle waits");
    }
    if (agent->bundle->batches_left > 0) {
        builtin_add_line(agent, "bundle copying left_mib %llu",
                         (unsigned long long)(agent->bundle->batches_left * BATCH_BYTES >> 20) + 1);
    }
}
