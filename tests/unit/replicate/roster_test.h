/* What the tests of the node's roster share: three whole nodes that can broadcast, and an
 * administrator who uses their management ports. */
#ifndef EIDOLON_TESTS_ROSTER_TEST_H
#define EIDOLON_TESTS_ROSTER_TEST_H

#include <sodium.h>
#include <stdio.h>

#include "include/agent/management.h"
#include "replicate/node/roster/private.h"
#include "tests/unit/support/node_set_up.h"
#include "tests/unit/support/test.h"

enum { TURNS = 8000, DATAGRAMS_MAX = 128, GENERATIONS_MAX = 64 };

static struct identity owner;
static struct roster_draft draft; /* tests edit it */
static struct roster *roster;     /* signed last */
static struct roster_datagram datagrams[DATAGRAMS_MAX];
static unsigned datagram_count;

#define RUN_UNTIL(condition)                          \
    for (unsigned turns = 0; !(condition); turns++) { \
        if (turns == TURNS) {                         \
            fail_msg("%s: %s", #condition, answer);   \
        }                                             \
        turn();                                       \
    }

#define ASSERT_HAS(text, part) \
    assert_string_equal(strstr(text, part) != NULL ? (part) : answer, part)

static inline void queue_datagram(void *context, const void *data, size_t bytes)
{
    (void)context;
    assert_true(datagram_count < DATAGRAMS_MAX && bytes == sizeof datagrams[0]);
    memcpy(&datagrams[datagram_count++], data, bytes);
}

static inline void turn(void)
{
    nodes_turn(nodes);
    for (unsigned at = 0; at < datagram_count; at++) {
        FOR_EACH_NODE (number, node_set_up_to(NODES_MAX)) {
            struct node *node = nodes->node[number].node;
            if (node != NULL) {
                node_datagram_received(node, &datagrams[at], sizeof datagrams[at]);
            }
        }
    }
    datagram_count = 0;
}

__attribute__((format(printf, 2, 3))) static inline const char *ask(const struct nodes_node *node,
                                                                    const char *format, ...)
{
    char line[MANAGEMENT_LINE_BYTES_MAX];
    va_list arguments;
    va_start(arguments, format);
    (void)vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    return nodes_ask(node, line);
}

static inline bool status_has(const struct nodes_node *node, const char *part)
{
    return strstr(ask(node, "status"), part) != NULL;
}

static inline bool is_ready(const struct nodes_node *node)
{
    return status_has(node, "removed 0 ready 1");
}

static inline uint64_t generation_of(const struct nodes_node *node)
{
    return node_roster_head(node->node)->generation;
}

static inline struct nodes_node *leader(void)
{
    RUN_UNTIL(nodes_host(nodes) != NULL);
    return nodes_host(nodes);
}

/* `which`: 0 or 1. */
static inline struct nodes_node *follower(unsigned which)
{
    return &nodes->node[(leader()->number + which) % NODES_MAX + 1];
}

/* The world commits more, and all nodes that are on have it. */
static inline void assert_progress(void)
{
    const uint64_t wanted = nodes->committed + 3;
    RUN_UNTIL(nodes->committed >= wanted && nodes_whole(nodes));
}

static inline void reboot(struct nodes_node *node)
{
    nodes_power_cut(node);
    nodes_power_on(node);
}

static inline void make_checkpoint(struct nodes_node *node)
{
    const uint64_t wanted = nodes->committed;
    RUN_UNTIL(
        (node_want_checkpoint(node->node), store_checkpoint(node->node->store)->epoch > wanted));
}

/* --- The administrator --- */

static inline struct identity identity_of(uint8_t seed)
{
    struct identity identity;
    identity_from_seed(&identity, (const uint8_t[32]){seed});
    return identity;
}

static inline void set_member(unsigned number, enum roster_role role, uint8_t seed)
{
    const struct identity identity = identity_of(seed);
    struct roster_node *member = &draft.head.nodes[number - 1];
    *member = (struct roster_node){0};
    if (role != ROSTER_NONE) {
        *member = (struct roster_node){.role = (uint8_t)role, .mac = {2, (uint8_t)number}};
        memcpy(member->key, identity.public_key, sizeof member->key);
    }
}

static inline void add_key(void)
{
    draft.secrets.keys[draft.head.key_count][1] = (uint8_t)draft.head.key_count;
    draft.head.key_count++;
}

static inline void sign(uint64_t generation, const struct identity *signer)
{
    static struct roster rosters[GENERATIONS_MAX];
    static uint8_t entropy[32];
    sodium_increment(entropy, sizeof entropy);
    assert_true(generation < GENERATIONS_MAX);
    roster = &rosters[generation];
    draft.head.generation = generation;
    assert_int_equal(roster_sign(roster, &draft, signer, entropy), STATUS_OK);
}

static inline void put(const struct nodes_node *node)
{
    for (size_t at = 0; at < ROSTER_BYTES; at += MANAGEMENT_ROSTER_LINE_BYTES) {
        char text[MANAGEMENT_LINE_BYTES_MAX];
        (void)sodium_bin2base64(text, sizeof text, (const uint8_t *)roster + at,
                                MANAGEMENT_ROSTER_LINE_BYTES, sodium_base64_VARIANT_ORIGINAL);
        assert_string_equal(ask(node, "roster put %zu %s", at, text), "ok\n");
    }
}

static inline const char *submit(const struct nodes_node *node)
{
    return ask(node, "roster submit %llu %llu", (unsigned long long)roster->head.generation,
               (unsigned long long)roster->checksum);
}

/* Returns the leader's first answer. */
static inline const char *propose(const struct identity *signer)
{
    sign(generation_of(leader()) + 1, signer);
    put(leader());
    return submit(leader());
}

static inline void commit(void)
{
    const struct nodes_node *node = leader();
    (void)propose(&owner);
    RUN_UNTIL(strstr(submit(node), "committed 1") != NULL);
}

/* Start `node` with the boot module that the command writes for the last roster. */
static inline void install(struct nodes_node *node, uint8_t seed)
{
    nodes_power_cut(node);
    node->trailer = roster;
    node->boot.node_count = ROSTER_NODES_MAX;
    node->boot.identity_seed[0] = seed;
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        memcpy(node->boot.identities[at], roster->head.nodes[at].key, IDENTITY_PUBLIC_BYTES);
    }
    nodes_power_on(node);
}

/* --- Fixtures --- */

static inline void erase(struct nodes_node *node)
{
    memset(node->fake.disk.current, 0, DISK_LOG_OFFSET);
    memset(node->fake.disk.durable, 0, DISK_LOG_OFFSET);
}

/* The other machines are off, and blank. */
static inline int start(unsigned count)
{
    static struct boot_ssh ssh;
    static struct boot_first first = {.incarnations = {101, 102, 103}};
    nodes = nodes_create(NODES_MAX, test_seed("roster", 5));
    owner = identity_of(99);
    memcpy(ssh.owner_key, owner.public_key, sizeof ssh.owner_key);
    nodes->ssh = &ssh;
    nodes->first = &first;
    FOR_EACH_NODE (number, node_set_up_to(NODES_MAX)) {
        struct nodes_node *node = &nodes->node[number];
        erase(node);
        node->fake.machine.datagram_send = queue_datagram;
        node->boot.node_count = count;
        FOR_EACH_NODE (peer, node_set_up_to(count)) {
            memcpy(node->boot.node_macs[peer - 1], (const uint8_t[]){2, (uint8_t)peer}, 2);
        }
        if (number <= count) {
            nodes_power_on(node);
        }
    }
    nodes->first = NULL;
    draft = (struct roster_draft){.head = *node_roster_head(nodes->node[1].node)};
    memcpy(draft.secrets.keys[0], nodes->node[1].boot.sealing_key, SEAL_KEY_BYTES);
    assert_progress();
    return 0;
}

static inline int set_up_one(void **state)
{
    (void)state;
    return start(1);
}

static inline int set_up_three(void **state)
{
    (void)state;
    return start(3);
}

#endif
