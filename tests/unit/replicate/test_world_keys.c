/* The ssh keys that a world gets from a roster (replicate/world/world_keys.h). */

#include "include/disk/roster.h"
#include "replicate/world/world_keys.h"
#include "tests/unit/support/test.h"
#include "tests/unit/support/world_sides.h"

/* A key is one letter, and then zeros. */
static void set_roster(struct side *side, const char *keys)
{
    struct roster_head head = {.generation = 1};
    for (unsigned at = 0; keys[at] != 0; at++) {
        head.admins[at] = (struct roster_admin){.key = {(uint8_t)keys[at]}, .name = "any"};
    }
    world_set_roster(side->world, &head, (const uint8_t[ABI_KEY_BYTES]){'H'});
}

static struct abi_admins stored(struct side *side)
{
    struct abi_admins admins;
    assert_int_equal(image_read(world_image(side->world), ABI_ADMINS_ADDRESS - ABI_WORLD_BASE,
                                &admins, sizeof admins),
                     STATUS_OK);
    return admins;
}

static void assert_sees(struct side *side, char identity, const char *keys)
{
    const struct abi_info info = side_info(side);
    struct abi_admins admins = stored(side);
    abi_admins_complete(&admins, info.ssh_owner_key);
    assert_int_equal(admins.identity[0], identity);
    assert_int_equal(admins.count, strlen(keys));
    for (unsigned at = 0; at < admins.count; at++) {
        assert_int_equal(admins.keys[at][0], keys[at]);
    }
}

/* A world of the owner `o` that has committed a roster with these keys. */
static struct side *run_with(struct sides *sides, const char *keys)
{
    static const struct boot_ssh first = {.host_seed = {'h'}, .owner_key = {'o'}};
    struct side *leader = &sides->side[0];
    world_set_ssh(leader->world, &first);
    sides_born(sides);
    assert_int_equal(stored(leader).count, 0);
    set_roster(leader, keys);
    side_settle(leader);
    sides_pass(sides, 10000);
    side_settle(leader);
    sides_commit(sides, leader, &sides->side[1], SIDES_LOG_MAX);
    return leader;
}

static struct side *fail_over(struct sides *sides)
{
    world_step_down(sides->side[0].world);
    world_host(sides->side[1].world);
    return &sides->side[1];
}

TEST(test_running_world_gets_the_keys_with_its_owner_first, sides_set_up, sides_tear_down)
{
    struct side *leader = run_with(*state, "abcdefgo");
    assert_sees(leader, 'o', "oabcdefg");
    assert_int_equal(side_info(leader).ssh_host_seed[0], 'H');
}

TEST(test_older_code_never_sees_a_revoked_owner, sides_set_up, sides_tear_down)
{
    struct side *leader = run_with(*state, "ab");
    assert_sees(leader, 'o', "ab");
    assert_int_equal(side_info(leader).ssh_owner_key[0], 'a');
}

TEST(test_new_leader_revokes_before_the_world_runs, sides_set_up, sides_tear_down)
{
    struct sides *sides = *state;
    const uint32_t changes = stored(run_with(sides, "oa")).changes;
    set_roster(&sides->side[1], "o");
    assert_sees(&sides->side[1], 'o', "oa");
    assert_sees(fail_over(sides), 'o', "o");
    assert_int_not_equal(stored(&sides->side[1]).changes, changes);
}

TEST(test_failover_alone_is_no_change, sides_set_up, sides_tear_down)
{
    struct sides *sides = *state;
    const uint32_t changes = stored(run_with(sides, "oa")).changes;
    set_roster(&sides->side[1], "oa");
    assert_int_equal(stored(fail_over(sides)).changes, changes);
}

static struct side *restore_for(struct sides *sides, uint8_t owner)
{
    static struct boot_ssh ssh;
    ssh.owner_key[0] = owner;
    run_with(sides, "ab");
    world_set_ssh(sides->side[1].world, &ssh);
    return fail_over(sides);
}

TEST(test_restore_by_an_administrator_keeps_the_identity, sides_set_up, sides_tear_down)
{
    assert_sees(restore_for(*state, 'b'), 'o', "b");
}

TEST(test_clone_gets_a_new_identity_and_only_its_owner, sides_set_up, sides_tear_down)
{
    assert_sees(restore_for(*state, 'c'), 'c', "c");
}

TEST(test_list_is_void_once_an_older_kernel_sets_another_owner, sides_set_up, sides_tear_down)
{
    struct abi_admins admins = stored(run_with(*state, "ab"));
    abi_admins_complete(&admins, (const uint8_t[ABI_KEY_BYTES]){'c'});
    assert_false(abi_admins_include(&admins, (const uint8_t[ABI_KEY_BYTES]){'b'}));
}

int main(void)
{
    return tests_run(NULL, NULL);
}
