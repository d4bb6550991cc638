#include "replicate/agent/slots.h"

#include <string.h>

#include "include/event.h"
#include "replicate/agent/arguments.h"
#include "replicate/agent/request.h"

enum {
    BLOCK_BYTES = KERNEL_SLOT_BLOCK_BYTES,
    CHUNK_BYTES = OWNER_DATA_BYTES_MAX, /* also what one round of the loop hashes */
};

static_assert(CHUNK_BYTES + BLOCK_BYTES <= (int)BUILTIN_DATA_BYTES_MAX, "a chunk and a header");

static void extend_trial(struct builtin_agent *agent)
{
    agent->slots.trial_end_ns = builtin_now_ns(agent) + BUILTIN_TRIAL_MS * 1000000ull;
}

void builtin_slots_start(struct builtin_agent *agent)
{
    struct builtin_slots *slots = &agent->slots;
    const struct builtin_platform *platform = agent->platform;
    /* A trial must end even if its kernel cannot find the disk. */
    slots->is_booted = platform->command_line != NULL &&
                       kernel_slot_parse_boot(platform->command_line, &slots->boot);
    extend_trial(agent);
    if (slots->boot.is_trial) {
        builtin_event(agent, LOG_INFO, EVENT_UPGRADE, "node %u runs the kernel %s on trial",
                      builtin_node_number(agent), slots->boot.hash);
    } else if (slots->boot.failed[0] != 0) {
        builtin_event(agent, LOG_WARNING, EVENT_UPGRADE,
                      "node %u fell back from the kernel %s to its previous one",
                      builtin_node_number(agent), slots->boot.failed);
    }
}

uint64_t builtin_slots_poll(struct builtin_agent *agent)
{
    if (!agent->slots.boot.is_trial || agent->reboot_why != NULL) {
        return UINT64_MAX;
    }
    if (builtin_now_ns(agent) >= agent->slots.trial_end_ns) {
        builtin_reboot(agent, "the new kernel was not confirmed in time");
    }
    return agent->slots.trial_end_ns;
}

static const char *or_else(const char *text, const char *fallback)
{
    return text[0] != 0 ? text : fallback;
}

void builtin_slots_add_status(struct builtin_agent *agent)
{
    const struct builtin_slots *slots = &agent->slots;
    if (slots->is_booted) {
        builtin_add_line(agent, KERNEL_STATUS_PREFIX "%s state %s next %s failed %s",
                         or_else(slots->boot.hash, "unknown"),
                         slots->boot.is_trial ? "trial" : "good", or_else(slots->next, "-"),
                         or_else(slots->boot.failed, "-"));
    }
}

/* --- The disk --- */

static uint64_t spare_offset(const struct builtin_agent *agent)
{
    return agent->platform->layout.kernels[1 - agent->slots.boot.slot].offset;
}

static size_t whole_blocks(size_t bytes)
{
    return (bytes + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
}

static void flush_block(struct builtin_agent *agent, struct builtin_request *request)
{
    (void)request;
    builtin_flush(agent, agent->slots.after_flush);
}

/* For a header or the environment. */
static uint8_t *block_of(const struct builtin_request *request)
{
    return request->data + CHUNK_BYTES;
}

static void store_block(struct builtin_agent *agent, struct builtin_request *request,
                        uint64_t offset, builtin_step *next)
{
    agent->slots.after_flush = next;
    builtin_write(agent, offset, block_of(request), BLOCK_BYTES, flush_block);
}

/* --- Uploading --- */

static void finish_chunk(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->slots.received = request->position + request->data_bytes;
    builtin_reply_ok(agent, request);
}

static void write_chunk(struct builtin_agent *agent, struct builtin_request *request)
{
    const size_t bytes = whole_blocks(request->data_bytes);
    memset(request->data + request->data_bytes, 0, bytes - request->data_bytes);
    builtin_write(agent, spare_offset(agent) + BLOCK_BYTES + request->position, request->data,
                  bytes, finish_chunk);
}

static void cancel_trial(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->slots.next[0] = agent->slots.boot.failed[0] = 0;
    kernel_slot_environment(false, block_of(request));
    store_block(agent, request, agent->platform->layout.environment.offset,
                request->data_bytes != 0 ? write_chunk : builtin_reply_ok);
}

static void write_void_header(struct builtin_agent *agent, struct builtin_request *request)
{
    kernel_slot_header(KERNEL_SLOT_VOID, 0, "", block_of(request));
    store_block(agent, request, spare_offset(agent), cancel_trial);
}

/* Flush first: after a reset, the header that made this slot good may be only in the disk's
 * cache. */
static void clear_spare(struct builtin_agent *agent)
{
    agent->slots.received = 0;
    builtin_flush(agent, write_void_header);
}

static void begin_upload(struct builtin_agent *agent, struct builtin_request *request)
{
    uint8_t *section_count = request->data + KERNEL_SECTION_COUNT_OFFSET;
    if (!kernel_slot_accepts(request->data, request->data_bytes)) {
        builtin_reply_error(agent, request, STATUS_INVALID, "the kernel is not an ELF file");
        return;
    }
    memcpy(agent->slots.section_count, section_count, sizeof agent->slots.section_count);
    memset(section_count, 0, sizeof agent->slots.section_count);
    clear_spare(agent);
}

static void take_chunk(struct builtin_agent *agent, struct builtin_request *request)
{
    const char *rest = request->arguments;
    if (!builtin_take_number(&rest, UINT32_MAX, &request->position) || rest[0] != 0 ||
        request->data_bytes == 0 || request->data_bytes > CHUNK_BYTES) {
        builtin_reply_error(agent, request, STATUS_INVALID, "expected an offset and binary data");
    } else if (request->position == 0) {
        begin_upload(agent, request);
    } else if (request->position != agent->slots.received || request->position % BLOCK_BYTES != 0) {
        builtin_reply_error(agent, request, STATUS_INVALID,
                            "this chunk does not continue the upload; start again");
    } else if (request->position + request->data_bytes > KERNEL_SLOT_FILE_BYTES_MAX) {
        agent->slots.received = 0;
        builtin_reply_error(agent, request, STATUS_NO_SPACE, "a kernel has at most %d bytes",
                            KERNEL_SLOT_FILE_BYTES_MAX);
    } else {
        write_chunk(agent, request);
    }
}

/* --- Verifying: `position` of `count` bytes are hashed --- */

static const char *named_hash(const struct builtin_request *request)
{
    return strchr(request->arguments, ' ') + 1;
}

static void finish_upload(struct builtin_agent *agent, struct builtin_request *request)
{
    memcpy(agent->slots.next, named_hash(request), sizeof agent->slots.next);
    builtin_reply_ok(agent, request);
}

static void request_trial(struct builtin_agent *agent, struct builtin_request *request)
{
    kernel_slot_environment(true, block_of(request));
    store_block(agent, request, agent->platform->layout.environment.offset, finish_upload);
}

static void check_hash(struct builtin_agent *agent, struct builtin_request *request)
{
    uint8_t digest[KERNEL_HASH_BYTES];
    char hash[KERNEL_HASH_TEXT_BYTES];
    crypto_generichash_final(&agent->slots.hash, digest, sizeof digest);
    sodium_bin2hex(hash, sizeof hash, digest, sizeof digest);
    if (strcmp(hash, named_hash(request)) != 0) {
        builtin_reply_error(agent, request, STATUS_CORRUPT,
                            "the kernel read back from the disk has another hash, and will not be "
                            "booted; if this happens again, replace the disk");
        return;
    }
    kernel_slot_header(KERNEL_SLOT_TEST, agent->slots.boot.generation + 1, hash, block_of(request));
    store_block(agent, request, spare_offset(agent), request_trial);
}

static size_t next_chunk_bytes(const struct builtin_request *request)
{
    const uint64_t left = request->count - request->position;
    return left < CHUNK_BYTES ? left : CHUNK_BYTES;
}

static builtin_step hash_chunk;

static void read_chunk(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_read(agent, spare_offset(agent) + BLOCK_BYTES + request->position, request->data,
                 whole_blocks(next_chunk_bytes(request)), hash_chunk);
}

static void hash_chunk(struct builtin_agent *agent, struct builtin_request *request)
{
    struct builtin_slots *slots = &agent->slots;
    const size_t bytes = next_chunk_bytes(request);
    /* XOR restores the field only if it reads as zero. */
    for (size_t at = 0; request->position == 0 && at < sizeof slots->section_count; at++) {
        request->data[KERNEL_SECTION_COUNT_OFFSET + at] ^= slots->section_count[at];
    }
    crypto_generichash_update(&slots->hash, request->data, bytes);
    request->position += bytes;
    (request->position < request->count ? read_chunk : check_hash)(agent, request);
}

static void verify(struct builtin_agent *agent, struct builtin_request *request)
{
    if (agent->slots.received == 0) {
        builtin_reply_error(agent, request, STATUS_INVALID, "no kernel was uploaded; start again");
        return;
    }
    request->count = agent->slots.received;
    agent->slots.received = 0;
    crypto_generichash_init(&agent->slots.hash, NULL, 0, KERNEL_HASH_BYTES);
    builtin_flush(agent, read_chunk);
}

/* --- Ending a trial --- */

struct readiness {
    bool votes, has_image;
};

static void note_readiness(void *user, const char *line)
{
    struct readiness *readiness = user;
    readiness->votes |= strncmp(line, "raft ", 5) == 0 && strstr(line, " voter 1 majority 1");
    readiness->has_image |= strncmp(line, "behind ", 7) == 0 && strstr(line, " start over ");
}

static bool has_caught_up(const struct builtin_agent *agent)
{
    struct readiness readiness = {0};
    if (agent->node == BUILTIN_NODE_RUNNING) {
        agent->platform->manage(agent->platform->context, "status", strlen("status"),
                                note_readiness, &readiness);
    }
    return readiness.votes && readiness.has_image;
}

static void finish_trial(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->slots.boot.is_trial = false;
    builtin_event(agent, LOG_INFO, EVENT_UPGRADE, "node %u keeps the kernel %s",
                  builtin_node_number(agent), agent->slots.boot.hash);
    builtin_reply_ok(agent, request);
}

static void confirm(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct kernel_slot_boot *boot = &agent->slots.boot;
    if (strcmp(named_hash(request), boot->hash) != 0) {
        builtin_reply_error(agent, request, STATUS_STALE, "the node runs another kernel");
    } else if (!boot->is_trial) {
        builtin_reply_ok(agent, request);
    } else if (!has_caught_up(agent)) {
        builtin_reply_error(agent, request, STATUS_BUSY, "the node has not caught up yet");
    } else {
        kernel_slot_header(KERNEL_SLOT_GOOD, boot->generation, boot->hash, block_of(request));
        store_block(agent, request, agent->platform->layout.kernels[boot->slot].offset,
                    finish_trial);
    }
}

/* --- Dispatching --- */

static bool has_slots(const struct builtin_agent *agent)
{
    const struct disk_layout *layout = &agent->platform->layout;
    return agent->slots.is_booted && disk_layout_is_installed(layout) &&
           layout->kernels[0].bytes >= DISK_KERNEL_SLOT_BYTES &&
           layout->kernels[1].bytes >= DISK_KERNEL_SLOT_BYTES;
}

void builtin_slots_request(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct builtin_slots *slots = &agent->slots;
    const bool is_drop = strcmp(request->arguments, "drop") == 0 && request->data_bytes == 0;
    if (is_drop && slots->boot.is_trial) {
        builtin_reply_ok(agent, request);
        builtin_reboot(agent, "the owner rejected the new kernel");
    } else if (!has_slots(agent)) {
        builtin_reply_error(agent, request, STATUS_UNSUPPORTED, "%s",
                            slots->is_booted
                                ? "the node has not found its disk; see `eidolon log`"
                                : "the node boots from its own ISO; write a new one with `eidolon "
                                  "image`, and boot from that");
    } else if (strcmp(request->arguments, "extend") == 0) {
        extend_trial(agent);
        builtin_reply_ok(agent, request);
    } else if (strncmp(request->arguments, "confirm ", 8) == 0) {
        confirm(agent, request);
    } else if (slots->boot.is_trial) {
        builtin_reply_error(agent, request, STATUS_BUSY,
                            "another kernel is on trial; run `eidolon upgrade` again");
    } else if (strncmp(request->arguments, "done ", 5) == 0) {
        verify(agent, request);
    } else if (!is_drop) {
        take_chunk(agent, request);
    } else if (slots->next[0] != 0 || slots->boot.failed[0] != 0) {
        clear_spare(agent);
    } else {
        builtin_reply_ok(agent, request);
    }
}
