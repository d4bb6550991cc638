/* Lets the owner read the store, and records what is known of backups. */
#include <sodium.h>
#include <stdio.h>

#include "include/event.h"
#include "replicate/agent/handlers.h"
#include "replicate/agent/member.h"

static uint64_t store_bytes(const struct builtin_agent *agent)
{
    return agent->platform->store_bytes(agent->platform->context);
}

static void reply_piece(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_add_line(agent, "disk bytes %llu of %llu", (unsigned long long)request->count,
                     (unsigned long long)store_bytes(agent));
    builtin_reply_data(agent, request, request->data, request->count);
}

void builtin_serve_disk(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct disk_extent *data = &agent->platform->layout.data;
    const char *rest = request->arguments;
    uint64_t from, bytes;
    if (!builtin_take_number(&rest, INT64_MAX, &from) ||
        !builtin_parse_number(rest, OWNER_DATA_BYTES_MAX, &bytes) ||
        (from | bytes) % MACHINE_BLOCK_BYTES != 0) {
        builtin_reply_error(agent, request, STATUS_INVALID,
                            "give an offset and a length of at most %d that are multiples of %d",
                            OWNER_DATA_BYTES_MAX, MACHINE_BLOCK_BYTES);
        return;
    }
    if (data->bytes == 0) {
        builtin_reply_error(agent, request, STATUS_IO_ERROR, "the node has no usable disk");
        return;
    }
    const uint64_t left = from < store_bytes(agent) ? store_bytes(agent) - from : 0;
    request->count = bytes < left ? bytes : left;
    if (request->count == 0) {
        reply_piece(agent, request);
        return;
    }
    const size_t blocks = (request->count - 1) / MACHINE_BLOCK_BYTES + 1;
    builtin_read(agent, data->offset + from, request->data, blocks * MACHINE_BLOCK_BYTES,
                 reply_piece);
}

void builtin_serve_disk_keys(struct builtin_agent *agent, struct builtin_request *request)
{
    static struct agent_disk_keys keys;
    if (member_disk_keys(&agent->settings.module.parts, &agent->roster.newest, &keys)) {
        builtin_reply_data(agent, request, &keys, sizeof keys);
    } else {
        builtin_reply_error(agent, request, STATUS_NOT_FOUND, MEMBER_NOT_LISTED);
    }
    sodium_memzero(&keys, sizeof keys);
}

/* Without a host there is no page cache to drop. */
void builtin_serve_uncache(struct builtin_agent *agent, struct builtin_request *request)
{
    uint64_t from;
    if (builtin_parse_number(request->arguments, INT64_MAX, &from)) {
        builtin_reply_ok(agent, request);
    } else {
        builtin_reply_error(agent, request, STATUS_INVALID, "an offset is a whole number");
    }
}

static void note_backup(struct builtin_agent *agent, struct builtin_request *request,
                        bool has_only_files)
{
    builtin_event(agent, LOG_INFO, EVENT_BACKUP, "a backup of the world was made");
    /* The status shows it until the next boot even if it cannot be stored. */
    agent->settings.backup_ms = builtin_wall_clock_ms(agent);
    agent->settings.files_only_ms = has_only_files ? agent->settings.backup_ms : 0;
    (void)builtin_settings_edit(agent);
    builtin_settings_save(agent, request, builtin_reply_ok);
}

void builtin_serve_backup(struct builtin_agent *agent, struct builtin_request *request)
{
    note_backup(agent, request, false);
}

void builtin_serve_backup_file(struct builtin_agent *agent, struct builtin_request *request)
{
    note_backup(agent, request, agent->settings.files_only_ms == agent->settings.backup_ms);
}

void builtin_serve_follow(struct builtin_agent *agent, struct builtin_request *request)
{
    (void)snprintf(agent->follow, sizeof agent->follow, "%s", request->arguments);
    agent->follow_ns = builtin_now_ns(agent);
    builtin_reply_ok(agent, request);
}
