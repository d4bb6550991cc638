/* The settings record.
 *
 * 1. A save writes and flushes one copy, and then the other. So a power cut leaves the old settings
 *    or the new ones, and later damage to one copy does not bring the old ones back.
 * 2. The copy that is written first is never the only intact one.
 * 3. Copies that differ at boot are written again.
 * 4. A copy is intact only with the rosters that follow it. */
#include <sodium.h>
#include <string.h>

#include "include/disk/boot_owner.h"
#include "include/event.h"
#include "replicate/agent/record.h"
#include "replicate/agent/roster.h"
#include "replicate/node/node.h"

static uint64_t offset_of(unsigned copy)
{
    return (uint64_t)copy * BUILTIN_SETTINGS_SPACING;
}

static uint64_t hash_of(const struct builtin_rosters *rosters)
{
    const bool has_any = rosters->current.head.generation + rosters->staged.head.generation != 0;
    return has_any ? hash64(BUILTIN_RECORD_MAGIC, rosters, sizeof *rosters) | 1 : 0;
}

/* --- Loading --- */

static bool is_bootable(const struct builtin_module *module)
{
    char reason[REASON_BYTES_MAX];
    struct boot_owner_module parts;
    const bool is_whole =
        module->bytes <= sizeof module->data &&
        boot_config_check(module->data, module->bytes, reason) == STATUS_OK &&
        boot_ssh_find(module->data, module->bytes, &parts.ssh) == STATUS_OK &&
        boot_network_find(module->data, module->bytes, &parts.network) == STATUS_OK &&
        boot_owner_find(module->data, module->bytes, &parts.owner) == STATUS_OK;
    sodium_memzero(&parts, sizeof parts);
    return is_whole;
}

static bool lies_within(const struct builtin_staging *staging, const struct disk_extent *data)
{
    return staging->offset % MACHINE_BLOCK_BYTES == 0 && staging->offset <= data->bytes &&
           staging->batches <= (data->bytes - staging->offset) / sizeof(struct builtin_batch);
}

static bool is_valid(const struct builtin_settings *settings, const struct disk_extent *data)
{
    return settings->sequence > 0 && settings->sequence < INT64_MAX &&
           is_bootable(&settings->module) && lies_within(&settings->bundle.staging, data) &&
           settings->stopped[sizeof settings->stopped - 1] == '\0' &&
           settings->monitor.revoked_count <= AGENT_REVOKED_KEYS_MAX;
}

static enum status read_rosters(struct builtin_agent *agent, unsigned copy)
{
    const struct builtin_platform *platform = agent->platform;
    struct builtin_settings_writer *writer = &agent->writer;
    const uint64_t offset =
        platform->layout.state.offset + offset_of(copy) + BUILTIN_SETTINGS_RECORD_BYTES;
    memset(writer->rosters, 0, sizeof *writer->rosters);
    if (writer->draft.rosters_hash != 0 &&
        platform->block_read(platform->context, offset, writer->rosters, sizeof *writer->rosters) !=
            STATUS_OK) {
        return STATUS_IO_ERROR;
    }
    return hash_of(writer->rosters) == writer->draft.rosters_hash ? STATUS_OK : STATUS_CORRUPT;
}

/* Read a copy into the draft. EMPTY, CORRUPT, IO_ERROR. */
static enum status read_copy(struct builtin_agent *agent, unsigned copy)
{
    const struct builtin_platform *platform = agent->platform;
    struct builtin_settings_writer *writer = &agent->writer;
    if (platform->block_read(platform->context, platform->layout.state.offset + offset_of(copy),
                             writer->record, BUILTIN_SETTINGS_RECORD_BYTES) != STATUS_OK) {
        return STATUS_IO_ERROR;
    }
    const enum status status = builtin_record_decrypt(agent, offset_of(copy), writer->record,
                                                      &writer->draft, sizeof writer->draft);
    if (status != STATUS_OK) {
        return status;
    }
    return is_valid(&writer->draft, &platform->layout.data) ? read_rosters(agent, copy)
                                                            : STATUS_CORRUPT;
}

static void repair(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_log(agent, LOG_INFO, "agent: repairing one copy of the settings");
    (void)builtin_settings_edit(agent);
    builtin_settings_save(agent, request, builtin_reply_ok);
}

static void read_copies(struct builtin_agent *agent)
{
    struct builtin_settings_writer *writer = &agent->writer;
    enum status found[2];
    uint64_t sequences[2];
    for (unsigned copy = 0; copy < 2; copy++) {
        found[copy] = read_copy(agent, copy);
        sequences[copy] = found[copy] == STATUS_OK ? writer->draft.sequence : 0;
        if (sequences[copy] > writer->sequence) {
            agent->settings = writer->draft;
            agent->rosters = *writer->rosters;
            writer->sequence = sequences[copy];
            writer->copy = !copy;
        }
    }
    if (sequences[0] != sequences[1]) {
        (void)builtin_queue_internal(agent, repair);
    }
    /* If the second copy is empty, no save was ever completed. */
    if (writer->sequence > 0 || found[1] == STATUS_EMPTY) {
        return;
    }
    if (found[0] == STATUS_IO_ERROR || found[1] == STATUS_IO_ERROR) {
        agent->has_state = false; /* the next boot may be able to read them */
        builtin_agent_node_failed(agent, "its settings cannot be read from its disk; `eidolon node "
                                         "start` tries again; if that fails, replace the disk");
    } else {
        static const char lost[] = "both copies of its settings were damaged; `eidolon node start` "
                                   "returns to those of its installation or ISO";
        memcpy(agent->settings.stopped, lost, sizeof lost);
        builtin_agent_node_failed(agent, lost);
    }
}

enum status builtin_settings_load(struct builtin_agent *agent, const struct builtin_module *loaded)
{
    struct builtin_settings *settings = &agent->settings;
    uint8_t hash[sizeof settings->loaded_hash];
    agent->writer.record = agent->platform->reserve(
        agent->platform->context, BUILTIN_SETTINGS_RECORD_BYTES + sizeof agent->rosters,
        MACHINE_BLOCK_BYTES);
    if (agent->writer.record == NULL) {
        return STATUS_NO_MEMORY;
    }
    agent->writer.rosters = (void *)(agent->writer.record + BUILTIN_SETTINGS_RECORD_BYTES);
    if (agent->has_state) {
        read_copies(agent);
    }
    /* An installed node's own module is the oldest, even after one boot from an ISO. */
    if (settings->sequence > 0 && disk_layout_is_installed(&agent->platform->layout)) {
        return STATUS_OK;
    }
    (void)crypto_generichash(hash, sizeof hash, loaded->data, loaded->bytes, NULL, 0);
    if (memcmp(hash, settings->loaded_hash, sizeof hash) != 0) {
        if (settings->sequence > 0) {
            builtin_log(agent, LOG_INFO, "agent: using the configuration of a new boot medium");
        }
        memcpy(settings->loaded_hash, hash, sizeof hash);
        settings->module = *loaded;
    }
    return STATUS_OK;
}

/* --- Saving --- */

bool builtin_require_state(struct builtin_agent *agent, struct builtin_request *request)
{
    const struct disk_layout *layout = &agent->platform->layout;
    if (agent->has_state) {
        return true;
    }
    if (layout->data.bytes > 0 && layout->state.bytes == 0) {
        builtin_reply_error(agent, request, STATUS_UNSUPPORTED,
                            "the node cannot store settings, as an earlier release's store fills "
                            "its disk; give it a blank disk (see docs/devices.md)");
    } else {
        builtin_reply_error(agent, request, STATUS_IO_ERROR,
                            "the node has no usable disk; see `eidolon status`");
    }
    return false;
}

struct builtin_settings *builtin_settings_edit(struct builtin_agent *agent)
{
    agent->writer.draft = agent->settings;
    *agent->writer.rosters = agent->rosters;
    return &agent->writer.draft;
}

static void finish(struct builtin_agent *agent, struct builtin_request *request)
{
    request->on_error = agent->writer.on_error;
    agent->writer.next(agent, request);
}

static void finish_with_one_copy(struct builtin_agent *agent, struct builtin_request *request)
{
    builtin_event(agent, LOG_WARNING, EVENT_DISK,
                  "the disk of node %u refused the second copy of its settings",
                  builtin_node_number(agent));
    finish(agent, request);
}

static void write_copy(struct builtin_agent *agent, builtin_step *next)
{
    struct builtin_settings_writer *writer = &agent->writer;
    const uint64_t offset = offset_of(writer->copy);
    const size_t roster_bytes = writer->draft.rosters_hash != 0 ? sizeof *writer->rosters : 0;
    builtin_record_encrypt(agent, offset, &writer->draft, sizeof writer->draft, writer->record);
    builtin_write(agent, agent->platform->layout.state.offset + offset, writer->record,
                  BUILTIN_SETTINGS_RECORD_BYTES + roster_bytes, next);
}

static void flush_second(struct builtin_agent *agent, struct builtin_request *request)
{
    (void)request;
    builtin_flush(agent, finish);
}

static void write_second(struct builtin_agent *agent, struct builtin_request *request)
{
    agent->settings = agent->writer.draft;
    agent->rosters = *agent->writer.rosters;
    builtin_roster_update(agent);
    agent->writer.copy ^= 1;
    request->on_error = finish_with_one_copy;
    write_copy(agent, flush_second);
}

static void flush_first(struct builtin_agent *agent, struct builtin_request *request)
{
    (void)request;
    builtin_flush(agent, write_second);
}

void builtin_settings_save(struct builtin_agent *agent, struct builtin_request *request,
                           builtin_step *next)
{
    struct builtin_settings_writer *writer = &agent->writer;
    if (!is_bootable(&writer->draft.module)) {
        builtin_reply_error(agent, request, STATUS_INVALID,
                            "the node could not boot with that configuration, and keeps its own");
    } else if (builtin_require_state(agent, request)) {
        writer->next = next;
        writer->on_error = request->on_error;
        writer->draft.sequence = ++writer->sequence;
        writer->draft.rosters_hash = hash_of(writer->rosters);
        write_copy(agent, flush_first);
    }
}
