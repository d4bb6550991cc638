#include "replicate/world/world_access.h"

#include "include/check.h"
#include "replicate/world/world_internal.h"

static_assert(sizeof(struct access_pages) == 2 * ABI_ACCESS_BYTES, "as in the world");

/* These pages always stay in memory. */
static void read_fixed(const struct world *world, uint64_t address, void *to, size_t bytes)
{
    const enum status status = image_read(world->image, address - ABI_WORLD_BASE, to, bytes);
    CHECK(status == STATUS_OK);
}

static struct abi_access_head head_at(const struct world *world, uint64_t address)
{
    struct abi_access_head head;
    read_fixed(world, address, &head, sizeof head);
    return head;
}

static bool is_untaken(const struct world *world)
{
    return head_at(world, ABI_CARRIED_ADDRESS).delivery !=
           head_at(world, ABI_ACCESS_ADDRESS).delivery;
}

/* Does the committed image still lack the record of the world before it? */
static bool is_owed(const struct world *world)
{
    return world->committed != 0 &&
           (world->committed_record.life == WORLD_LIFE_NONE || world_last_rewind(world) != NULL);
}

/* --- The copy --- */

void world_access_keep(struct world *world)
{
    struct world_access *access = &world->access;
    if (world_access_is_missing(world)) {
        return;
    }
    if (!is_owed(world)) { /* else the copy is newer, as after a rewind to a crashed world */
        read_fixed(world, is_untaken(world) ? ABI_CARRIED_ADDRESS : ABI_ACCESS_ADDRESS,
                   access->copy, sizeof *access->copy);
    }
    access->epoch = world->committed + 1;
}

bool world_access_is_missing(const struct world *world)
{
    return is_owed(world) && world->access.epoch != world->committed;
}

void world_access_begin_search(struct world *world)
{
    world->access.epoch = 0;
    world->access.copy->head = (struct abi_access_head){0};
}

void world_access_offer(struct world *world, const struct access_pages *pages)
{
    const struct access_copy *found =
        pages->carried.head.delivery != pages->own.head.delivery ? &pages->carried : &pages->own;
    if (found->head.changes >= world->access.copy->head.changes) {
        memcpy(world->access.copy, found, sizeof *found);
    }
}

void world_access_end_search(struct world *world, bool is_complete)
{
    world->access.copy->head.flags |= is_complete ? 0 : ABI_ACCESS_OUTDATED;
    world->access.epoch = world->committed;
}

/* --- The delivery --- */

static void write_copy(struct world *world)
{
    const struct moment_rewind *rewind = world_last_rewind(world);
    struct abi_access_head head = world->access.copy->head;
    head.delivery = head_at(world, ABI_CARRIED_ADDRESS).delivery + 1;
    if (rewind != NULL) {
        head.flags &= ~ABI_ACCESS_SPARED;
        head.flags |= rewind->number == head.spared_point ? ABI_ACCESS_SPARED : 0;
    }
    enum status status =
        world_write(world, ABI_CARRIED_ADDRESS, world->access.copy, sizeof *world->access.copy);
    CHECK(status == STATUS_OK);
    status = world_write(world, ABI_CARRIED_ADDRESS, &head, sizeof head);
    CHECK(status == STATUS_OK);
}

void world_access_deliver(struct world *world)
{
    struct world_access *access = &world->access;
    access->is_awaited = access->needs_update = false;
    if (world->record.abi_version < ABI_VERSION_PROGRAMS) {
        return;
    }
    if (is_owed(world) && access->epoch == world->committed && access->copy->head.changes != 0) {
        write_copy(world);
    }
    access->is_awaited =
        is_untaken(world) && (head_at(world, ABI_CARRIED_ADDRESS).flags & ABI_ACCESS_SPARED) == 0;
    access->needs_update = access->is_awaited && world->committed_record.life != WORLD_LIFE_NONE &&
                           head_at(world, ABI_ACCESS_ADDRESS).changes == 0;
}

/* Tried again until both pages are in memory. Code without live updates is left alone. */
static void ask_for_update(struct world *world)
{
    const uint64_t place = ABI_IMAGE_BASE - ABI_WORLD_BASE;
    uint64_t code[3];
    if (image_fetch(world->image, (uint32_t)(place / ABI_PAGE_BYTES)) != STATUS_OK ||
        image_read(world->image, place, code, sizeof code) != STATUS_OK) {
        return;
    }
    if (code[0] != ABI_CODE_MAGIC || code[2] >> ABI_CODE_FORM_SHIFT == 0 ||
        !world_rules_may_write(&world->record, ABI_UPDATE_REQUEST_ADDRESS, 1)) {
        world->access.is_awaited = world->access.needs_update = false;
    } else if (world_has_room(world) &&
               world_write(world, ABI_UPDATE_REQUEST_ADDRESS, &(uint8_t){1}, 1) == STATUS_OK) {
        world->access.needs_update = false;
        world->wake = true;
    }
}

bool world_access_admits_frames(struct world *world)
{
    struct world_access *access = &world->access;
    access->is_awaited = access->is_awaited && is_untaken(world);
    if (access->is_awaited && access->needs_update) {
        ask_for_update(world);
    }
    return !access->is_awaited;
}
