#include "replicate/world/world_keys.h"

#include "include/abi/defects.h"
#include "include/check.h"
#include "include/disk/roster.h"
#include "replicate/world/world_internal.h"

static_assert((int)ABI_ADMINS_MAX == ROSTER_ADMINS_MAX, "the world admits all of them");
static_assert(ABI_INFO_ADDRESS + sizeof(struct abi_info) <= ABI_ADMINS_ADDRESS &&
                  ABI_ADMINS_ADDRESS + sizeof(struct abi_admins) <= ABI_UNDO_ADDRESS,
              "the parts of the ABI page do not overlap");

static void add(struct abi_admins *admins, const uint8_t *key)
{
    if (!abi_admins_include(admins, key)) {
        memcpy(admins->keys[admins->count++], key, ABI_KEY_BYTES);
    }
}

void world_set_roster(struct world *world, const struct roster_head *head,
                      const uint8_t host_seed[ABI_KEY_BYTES])
{
    struct world_keys *keys = &world->roster_keys;
    *keys = (struct world_keys){.is_due = true};
    memcpy(keys->host_seed, host_seed, ABI_KEY_BYTES);
    for (unsigned at = 0; at < ROSTER_ADMINS_MAX; at++) {
        if (head->admins[at].name[0] != '\0') {
            add(&keys->admins, head->admins[at].key);
        }
    }
}

/* The first owner stays first while it can, as older code takes another one for a clone's. */
static void replace(struct abi_admins *admins, const struct abi_admins *wanted)
{
    admins->count = 0;
    memset(admins->keys, 0, sizeof admins->keys);
    if (abi_admins_include(wanted, admins->identity)) {
        add(admins, admins->identity);
    }
    for (unsigned at = 0; at < wanted->count; at++) {
        add(admins, wanted->keys[at]);
    }
}

void world_keys_write(struct world *world)
{
    static const uint8_t unset[ABI_KEY_BYTES];
    struct world_keys wanted = world->roster_keys;
    const bool has_roster = wanted.admins.count != 0;
    world->roster_keys.is_due = false;
    if (!has_roster && world->ssh == NULL) {
        return;
    }
    if (!has_roster) {
        add(&wanted.admins, world->ssh->owner_key);
        memcpy(wanted.host_seed, world->ssh->host_seed, ABI_KEY_BYTES);
    }
    struct abi_info info;
    struct abi_admins admins;
    enum status status = image_read(world->image, 0, &info, sizeof info);
    CHECK(status == STATUS_OK);
    status = image_read(world->image, ABI_ADMINS_ADDRESS - ABI_WORLD_BASE, &admins, sizeof admins);
    CHECK(status == STATUS_OK);

    const struct abi_admins before = admins;
    abi_admins_complete(&admins, info.ssh_owner_key);
    /* A restore drops the roster, and makes one of its administrators the owner. */
    const bool is_clone = !has_roster && !abi_admins_include(&admins, wanted.admins.keys[0]);
    if (is_clone || memcmp(admins.identity, unset, ABI_KEY_BYTES) == 0) {
        memcpy(admins.identity, wanted.admins.keys[0], ABI_KEY_BYTES);
    }
    replace(&admins, &wanted.admins);
    admins.changes += memcmp(&admins, &before, sizeof admins) != 0 ||
                      memcmp(info.ssh_host_seed, wanted.host_seed, ABI_KEY_BYTES) != 0;
    memcpy(info.ssh_owner_key, admins.keys[0], ABI_KEY_BYTES);
    memcpy(info.ssh_host_seed, wanted.host_seed, ABI_KEY_BYTES);

    status = world_write(world, ABI_INFO_ADDRESS, &info, sizeof info);
    CHECK(status == STATUS_OK);
    if (has_roster || before.count != 0) {
        status = world_write(world, ABI_ADMINS_ADDRESS, &admins, sizeof admins);
        CHECK(status == STATUS_OK);
    }
}

bool world_keys_deliver(struct world *world)
{
    if (world->roster_keys.is_due && world_has_room(world)) {
        world_keys_write(world);
        world->wake = true; /* to end the logins of a revoked key */
    }
    return !world->roster_keys.is_due;
}
