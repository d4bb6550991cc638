#include "cluster-sim/command/disks/disk_knowledge.h"

#include <string.h>

#include "consensus/log.h"
#include "consensus/message.h"
#include "replicate/limits.h"
#include "replicate/node/node.h"
#include "replicate/store/store_moments.h"
#include "replicate/world/world.h"

/* Who gives birth to a world needs it. Here none is born, as none is hosted. */
void machine_registers_init(uint8_t registers[WORLD_REGISTERS_BYTES], uint64_t entry,
                            uint64_t stack)
{
    (void)entry;
    (void)stack;
    memset(registers, 0, WORLD_REGISTERS_BYTES);
}

enum status disk_knowledge_open(struct disk_knowledge *out, struct store_file *file,
                                char reason[REASON_BYTES_MAX])
{
    const struct disk_superblock *superblock = store_superblock(store_file_store(file));
    out->raft_id = raft_id_make(superblock->node_number, superblock->incarnation);
    enum status status = log_create(&out->log, store_file_machine(file), LOG_REGION_BYTES_MAX);
    if (status == STATUS_OK) {
        status = log_open(out->log, superblock->log_offset, superblock->log_bytes, out->raft_id,
                          superblock->raft_index, superblock->raft_term, reason);
    }
    if (status == STATUS_OK) {
        bool empty = log_first_index(out->log) > log_last_index(out->log);
        out->index = empty ? superblock->raft_index : log_last_index(out->log);
        out->term = empty ? superblock->raft_term : log_term_of(out->log, out->index);
    }
    return status;
}

enum status disk_knowledge_members(const struct disk_knowledge *knowledge, struct store_file *file,
                                   struct disk_member members[DISK_MEMBERS_MAX], uint32_t *count)
{
    static uint8_t scratch[ENTRY_BODY_BYTES_MAX];
    const struct disk_superblock *superblock = store_superblock(store_file_store(file));
    struct log *log = knowledge->log;
    uint64_t index = log_last_index(log);
    while (index >= log_first_index(log) && log_type_of(log, index) != LOG_CHANGE) {
        index--;
    }
    if (index < log_first_index(log)) {
        memcpy(members, superblock->members, sizeof superblock->members);
        *count = superblock->member_count;
        return STATUS_OK;
    }
    struct log_view view;
    enum status status = log_read(log, index, scratch, &view);
    if (status == STATUS_OK) {
        status =
            seal_check_members(store_file_keys(file), view.body, view.body_bytes, view.entry.tag);
    }
    return status == STATUS_OK ? members_decode(view.body, view.body_bytes, members, count)
                               : status;
}

static void ignore_change(void *context, uint32_t page, const uint8_t *captured)
{
    (void)context;
    (void)page;
    (void)captured;
}

static enum status load_checkpoint(struct store_file *file, struct world *world)
{
    struct store *store = store_file_store(file);
    const struct checkpoint *checkpoint = store_checkpoint(store);
    enum status status = STATUS_OK;
    bool done = false;
    uint32_t page;
    while (status == STATUS_OK && !done) {
        status = store_fill_step(store, world_image(world), STORE_FILL_PAGES, &done, &page);
    }
    return status == STATUS_OK
               ? world_load(world, &checkpoint->record, checkpoint->epoch, checkpoint->digest)
               : status;
}

/* Parts of an epoch, as they are put together. */
struct assembly {
    uint64_t epoch;
    uint32_t next, parts; /* next 0: none is under way */
    size_t bytes;
};

/* One more part; with the last one the epoch is applied. One that a former host began and nobody ended
 * is forgotten when the next begins. */
static enum status take_part(struct store_file *file, struct world *world,
                             struct assembly *assembly, const struct log_view *view)
{
    const struct group_entry *entry = &view->entry;
    if (entry->part == 0) {
        *assembly = (struct assembly){.epoch = entry->epoch, .parts = entry->parts};
    }
    if (entry->epoch != assembly->epoch || entry->part != assembly->next ||
        entry->parts != assembly->parts || entry->bytes != view->body_bytes ||
        assembly->bytes + entry->bytes > DELTA_BYTES_MAX) {
        return STATUS_CORRUPT;
    }
    const struct seal_context context =
        seal_context_delta(entry->world, entry->epoch, entry->part, entry->parts);
    enum status status =
        seal_open_body(store_file_keys(file), &context, entry->nonce, view->body, entry->bytes,
                       entry->tag, world_delta_buffer(world) + assembly->bytes);
    assembly->bytes += entry->bytes;
    assembly->next++;
    if (status == STATUS_OK && assembly->next == assembly->parts) {
        status = world_apply_delta(world, assembly->bytes);
    }
    return status;
}

static enum status put_pinned_page(struct store_file *file, struct image *image, uint32_t page)
{
    static struct sealed_page sealed;
    const struct seal_context context = seal_context_page(WORLD_NUMBER, page);
    enum status status = store_pinned_page(store_file_store(file), page, &sealed);
    if (status == STATUS_NOT_FOUND) {
        return image_put_page(image, page, NULL);
    }
    if (status == STATUS_OK) {
        status = seal_open_body(store_file_keys(file), &context, sealed.nonce, sealed.cipher,
                                sizeof sealed.cipher, sealed.tag, sealed.cipher);
    }
    return status == STATUS_OK ? image_put_page(image, page, sealed.cipher) : status;
}

/* The cluster was stopped while its world went back to a moment. */
static enum status go_back(struct store_file *file, struct world *world,
                           const struct moment_rewind *rewind)
{
    struct store *store = store_file_store(file);
    enum status status = STATUS_BUSY;
    while (status == STATUS_BUSY) {
        status = store_moment_load(store, world, rewind->number);
    }
    if (status != STATUS_OK) {
        return STATUS_CORRUPT;
    }
    store_moment_pin(store);
    struct checkpoint moment = *store_pinned(store);
    uint32_t pages_max = store_file_machine(file)->pages_max;
    for (uint32_t page = 0; page < pages_max && status == STATUS_OK; page++) {
        status = put_pinned_page(file, world_image(world), page);
    }
    store_pin(store);
    moment_rewind_record(rewind, &moment.record, &moment.digest);
    return status == STATUS_OK ? world_load(world, &moment.record, rewind->epoch, moment.digest)
                               : status;
}

static enum status take_list(struct store_file *file, struct world *world,
                             const struct log_view *view)
{
    static struct moment_list list;
    const struct group_entry *entry = &view->entry;
    const struct seal_context context = seal_context_delta(entry->world, entry->epoch, 0, 1);
    if (view->body_bytes != sizeof list) {
        return STATUS_UNKNOWN_VERSION;
    }
    enum status status = seal_open_body(store_file_keys(file), &context, entry->nonce, view->body,
                                        sizeof list, entry->tag, &list);
    status = status == STATUS_OK ? moment_list_check(&list) : status;
    return status == STATUS_OK && list.rewind.epoch > entry->epoch
               ? go_back(file, world, &list.rewind)
               : status;
}

static enum status apply_log(struct store_file *file, struct log *log, struct world *world)
{
    static uint8_t scratch[ENTRY_BODY_BYTES_MAX];
    struct assembly assembly = {.epoch = 0};
    enum status status = STATUS_OK;
    for (uint64_t index = log_first_index(log); index <= log_last_index(log) && status == STATUS_OK;
         index++) {
        struct log_view view;
        status = log_read(log, index, scratch, &view);
        if (status != STATUS_OK || view.type != LOG_COMMAND) {
            continue;
        }
        if (view.entry.type == GROUP_ENTRY_RESET) {
            status = world_reset(world, view.entry.epoch);
            status = status == STATUS_STALE ? STATUS_OK : status; /* it was reset already */
        } else if (view.entry.world == MOMENT_LIST_WORLD) {
            status = take_list(file, world, &view);
        } else if (view.entry.type == GROUP_ENTRY_EPOCH) {
            status = take_part(file, world, &assembly, &view);
        }
    }
    return status;
}

enum status disk_knowledge_apply(const struct disk_knowledge *knowledge, struct store_file *file,
                                 const struct boot_config *boot, struct image **image,
                                 struct world_record *record, uint64_t *digest)
{
    struct world *world;
    const struct world_config config = {
        .machine = store_file_machine(file),
        .boot = boot,
        .keys = store_file_keys(file),
        .ops = {.before_change = ignore_change},
    };
    enum status status = world_create(&world, &config);
    if (status == STATUS_OK) {
        status = load_checkpoint(file, world);
    }
    if (status == STATUS_OK) {
        status = apply_log(file, knowledge->log, world);
    }
    if (status == STATUS_OK) {
        struct world_facts facts;
        world_facts(world, &facts);
        *image = world_image(world);
        *record = *world_committed_record(world);
        *digest = facts.digest;
        status = facts.life == WORLD_LIFE_NONE ? STATUS_EMPTY : STATUS_OK;
    }
    return status;
}
