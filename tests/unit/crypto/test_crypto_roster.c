/* Rosters: who may sign one, and who can decrypt it. */

#include "crypto/roster.h"
#include "include/disk/hash64.h"
#include "tests/unit/support/crypto_set_up.h"
#include "tests/unit/support/test.h"

enum { OWNER = 0, STRANGER = 4, PEOPLE }; /* and nodes 1 to 3 */

static struct identity people[PEOPLE];
static struct boot_config boot;
static struct roster_head known;
static struct roster_draft draft, opened;
static struct roster roster;

static int set_up(void **state)
{
    (void)state;
    boot = (struct boot_config){.node_count = 3, .cluster_id = {1}, .sealing_key = {2}};
    for (unsigned at = 0; at < PEOPLE; at++) {
        identity_from_seed(&people[at], (const uint8_t[32]){(uint8_t)(at + 1)});
    }
    for (unsigned node = 1; node <= boot.node_count; node++) {
        memcpy(boot.identities[node - 1], people[node].public_key, 32);
        boot.node_macs[node - 1][5] = (uint8_t)node;
    }
    roster_initial(&known, &boot, people[OWNER].public_key);
    draft = (struct roster_draft){.head = known, .secrets.settings = "text", .seeds.of = {{3}}};
    draft.head.generation = 1;
    return 0;
}

static const char *propose(unsigned signer)
{
    assert_int_equal(roster_sign(&roster, &draft, &people[signer], (const uint8_t[32]){9}),
                     STATUS_OK);
    return roster_check_next(&roster, &known);
}

static void assert_refused(const char *refusal, const char *words)
{
    assert_true(refusal != NULL && strstr(refusal, words) != NULL);
}

TEST(test_only_members_and_administrators_decrypt, set_up)
{
    assert_null(propose(OWNER));
    assert_int_equal(roster_open_as_node(&roster, 2, &people[2], &opened.secrets), STATUS_OK);
    assert_string_equal(opened.secrets.settings, "text");
    assert_int_equal(roster_open_as_admin(&roster, &people[OWNER], &opened), STATUS_OK);
    assert_memory_equal(&opened, &draft, sizeof draft);
    assert_int_equal(roster_open_as_admin(&roster, &people[2], &opened), STATUS_REFUSED);
    assert_int_equal(roster_open_as_node(&roster, 2, &people[3], &opened.secrets), STATUS_REFUSED);

    struct identity impostor = people[STRANGER];
    memcpy(impostor.public_key, people[2].public_key, 32);
    assert_int_equal(roster_open_as_node(&roster, 2, &impostor, &opened.secrets), STATUS_CORRUPT);
}

TEST(test_an_altered_roster_is_refused, set_up)
{
    assert_null(propose(OWNER));
    for (size_t at = 0; at < offsetof(struct roster, endorsements); at += 31) {
        ((uint8_t *)&roster)[at] ^= 2;
        roster.checksum = hash64(ROSTER_MAGIC, &roster, offsetof(struct roster, checksum));
        assert_non_null(roster_check(&roster, &known));
        ((uint8_t *)&roster)[at] ^= 2;
    }
}

TEST(test_a_stranger_needs_a_majority_of_the_present_nodes, set_up)
{
    memcpy(draft.head.admins[0].key, people[STRANGER].public_key, 32);
    assert_refused(propose(STRANGER), "neither an administrator");
    roster_endorse(&roster, 1, &people[1]);
    roster_endorse(&roster, 2, &people[1]);
    assert_refused(roster_check_next(&roster, &known), "neither an administrator");
    roster_endorse(&roster, 3, &people[3]);
    assert_null(roster_check_next(&roster, &known));
    known.nodes[2].role = ROSTER_LEAVING;
    assert_refused(roster_check_next(&roster, &known), "neither an administrator");
}

TEST(test_a_roster_applies_only_to_its_generation_and_lineage, set_up)
{
    draft.head.generation = 2;
    assert_refused(propose(OWNER), "skips");
    assert_null(roster_check_later(&roster, &known));
    assert_refused(roster_check_later(&roster, &roster.head), "changed meanwhile");
    boot.sealing_key[0]++;
    roster_initial(&known, &boot, people[OWNER].public_key);
    assert_refused(roster_check_later(&roster, &known), "recovery");
}

TEST(test_unusable_rosters_are_refused, set_up)
{
    draft.head.nodes[0].role = ROSTER_LEAVING;
    assert_refused(propose(OWNER), "1, 3 or 5");
    draft.head.nodes[1].role = ROSTER_SPARE;
    assert_null(propose(OWNER));
    draft.head.key_count = 2;
    assert_refused(propose(OWNER), "would get the new key");
    known.key_count = 3;
    assert_refused(propose(OWNER), "drops a key");
    draft.head.nodes[0] = draft.head.nodes[1];
    assert_refused(propose(OWNER), "the same key");
    memset(draft.head.admins[0].name, 'a', ROSTER_ADMIN_NAME_BYTES);
    assert_refused(propose(OWNER), "invalid name");
    draft.head.admins[0] = (struct roster_admin){0};
    assert_refused(propose(OWNER), "needs an administrator");
}

int main(void)
{
    return tests_run(test_crypto_set_up, NULL);
}
