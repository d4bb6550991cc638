/* What the command and the agents do: rosters go through the management port, and a machine is
 * installed some time after its roster is committed. Until then its predecessor keeps running. */
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>

#include "cluster-sim/sim/sim.h"
#include "include/agent/management.h"
#include "include/check.h"
#include "include/disk/hash64.h"
#include "replicate/node/node_internal.h"

enum { ASK_MS = 20, INSTALL_MS_MAX = 2000, LINE_BYTES = 256 };

/* --- Keys. There is one administrator at a time, whose name is a serial number. --- */

static int admin_serial(const struct roster_head *head)
{
    return (int)strtol(head->admins[0].name, NULL, 10);
}

static struct identity admin_identity(int serial)
{
    uint8_t seed[32] = {0xad};
    struct identity identity;
    memcpy(seed + 1, &serial, sizeof serial);
    identity_from_seed(&identity, seed);
    return identity;
}

void sim_draft_next_admin(struct roster_draft *draft)
{
    const int serial = admin_serial(&draft->head) + 1;
    const struct identity identity = admin_identity(serial);
    struct roster_admin *admin = &draft->head.admins[0];
    memset(admin, 0, sizeof *admin);
    memcpy(admin->key, identity.public_key, sizeof admin->key);
    (void)snprintf(admin->name, sizeof admin->name, "%d", serial);
}

void sim_draft_new_key(struct sim *sim, struct roster_draft *draft, unsigned node, bool has_new_mac)
{
    struct roster_node *entry = &draft->head.nodes[node - 1];
    const uint64_t random = sim_random(sim);
    struct identity identity;
    memcpy(draft->seeds.of[node - 1], &random, sizeof random);
    identity_from_seed(&identity, draft->seeds.of[node - 1]);
    memcpy(entry->key, identity.public_key, sizeof entry->key);
    if (has_new_mac) {
        entry->mac[0] = 2;
        memcpy(entry->mac + 1, &random, sizeof entry->mac - 1);
    }
}

/* --- Machines --- */

node_set sim_members(const struct sim *sim)
{
    const struct sim_rosters *rosters = &sim->rosters;
    return rosters->are_used ? roster_staying(&rosters->draft.head) | rosters->voters
                             : node_set_up_to(sim->node_count);
}

bool sim_has_key(const struct sim_node *node)
{
    const struct roster_node *entry = &node->sim->rosters.draft.head.nodes[node->number - 1];
    return !node->member.is_absent &&
           memcmp(entry->key, node->boot.identities[node->number - 1], sizeof entry->key) == 0;
}

static void write_boot_module(struct sim_node *node)
{
    const struct sim_rosters *rosters = &node->sim->rosters;
    struct boot_config *boot = &node->boot;
    node->member.trailer = rosters->newest;
    boot->node_count = ROSTER_NODES_MAX;
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        const struct roster_node *entry = &rosters->newest.head.nodes[at];
        memcpy(boot->identities[at], entry->key, sizeof entry->key);
        memcpy(boot->node_macs[at], entry->mac, sizeof entry->mac);
    }
    memcpy(boot->identity_seed, rosters->draft.seeds.of[node->number - 1],
           sizeof boot->identity_seed);
    boot->checksum = hash64(BOOT_CONFIG_MAGIC, boot, offsetof(struct boot_config, checksum));
}

void sim_roster_refresh(struct sim_node *node)
{
    struct sim *sim = node->sim;
    const struct roster_head *old = &node->member.trailer.head;
    /* With a blank disk, a node needs the administrator's key, and must know that it has peers. */
    const bool is_needed = old->generation < sim->rosters.admin_generation ||
                           node->boot.node_count == 1 || node_set_count(roster_members(old)) == 1;
    if (sim->rosters.newest.head.generation > 0 && sim_has_key(node) &&
        !node->timeline.has_old_boot_module && (is_needed || sim_chance(sim, 10))) {
        write_boot_module(node);
    }
}

void sim_roster_attach(struct sim_node *node)
{
    if (node->sim->rosters.are_used) {
        node_set_ssh(node->node, &node->sim->rosters.ssh);
    }
    if (node->member.trailer.head.generation > 0) {
        const char *refusal = node_set_roster(node->node, &node->member.trailer);
        sim_roster_require(node, refusal == NULL, refusal);
    }
}

/* Does the roster want this machine, even if with a key that it has yet to get? */
static bool has_wanted_disk(const struct sim_node *node)
{
    const struct roster_node *entry = &node->sim->rosters.draft.head.nodes[node->number - 1];
    return memcmp(entry->mac, node->boot.node_macs[node->number - 1], sizeof entry->mac) == 0;
}

static void install(struct sim_node *node)
{
    struct sim *sim = node->sim;
    const bool keeps_disk = has_wanted_disk(node);
    sim_note(sim, node->number, keeps_disk ? "gets a new key" : "is installed on a blank machine");
    sim_power_off(node);
    if (keeps_disk) {
        sim->rosters.new_keys++;
    } else {
        sim->rosters.installs++;
        sim_disk_lose(node);
        node->member = (struct sim_member){.is_new = true};
        node->damaged = node->rotten = false;
        node->known_id = node->known_last_index = node->rots_at = 0;
        node->disk.rotten_at = node->disk.errors_until_ns = 0;
    }
    node->member.is_stolen = false;
    write_boot_module(node);
    sim_return(node);
}

void sim_roster_committed(struct sim *sim, const struct roster *roster)
{
    struct sim_rosters *rosters = &sim->rosters;
    const struct roster_head old = rosters->draft.head, *head = &roster->head;
    const struct identity admin = admin_identity(admin_serial(head));
    const enum status status = roster_open_as_admin(roster, &admin, &rosters->draft);
    CHECK(status == STATUS_OK);
    rosters->newest = *roster;
    if (admin_serial(head) != admin_serial(&old)) {
        rosters->admin_generation = head->generation;
    }
    FOR_EACH_NODE (number, node_set_up_to(ROSTER_NODES_MAX)) {
        struct sim_member *member = &sim->nodes[number].member;
        const struct roster_node *was = &old.nodes[number - 1], *is = &head->nodes[number - 1];
        if (memcmp(was->key, is->key, sizeof is->key) != 0) {
            member->install_ns = sim->now_ns + sim_below(sim, INSTALL_MS_MAX * SIM_MS);
            member->is_stolen = sim_chance(sim, 50);
        }
        /* Its removal is called off, perhaps too late. */
        member->is_new |= was->role == ROSTER_LEAVING && node_set_has(roster_staying(head), number);
    }
}

/* --- Commands --- */

struct reply {
    bool is_committed;
    char error[LINE_BYTES];
};

static void take_reply(void *context, const char *line)
{
    struct reply *reply = context;
    reply->is_committed |= strcmp(line, "committed 1") == 0;
    if (strncmp(line, "error ", 6) == 0) {
        (void)snprintf(reply->error, sizeof reply->error, "%s", line + 6);
    }
}

static struct reply ask(struct sim_node *node, const char *line)
{
    struct reply reply = {0};
    node_management_line(node->node, line, strlen(line), take_reply, &reply);
    sim_wake(node, 3000);
    return reply;
}

static void put(struct sim_node *node, const struct roster *roster)
{
    for (size_t offset = 0; offset < sizeof *roster; offset += MANAGEMENT_ROSTER_LINE_BYTES) {
        char line[LINE_BYTES];
        const size_t length = (size_t)snprintf(line, sizeof line, "roster put %zu ", offset);
        sodium_bin2base64(line + length, sizeof line - length, (const uint8_t *)roster + offset,
                          MANAGEMENT_ROSTER_LINE_BYTES, sodium_base64_VARIANT_ORIGINAL);
        (void)ask(node, line);
    }
}

static void submit(struct sim_node *node, struct roster *proposal)
{
    struct sim_rosters *rosters = &node->sim->rosters;
    const uint64_t generation = proposal->head.generation;
    char line[LINE_BYTES];
    (void)snprintf(line, sizeof line, "roster submit %llu %llu", (unsigned long long)generation,
                   (unsigned long long)proposal->checksum);
    struct reply reply = ask(node, line);
    if (strstr(reply.error, "NOT_FOUND") != NULL) {
        put(node, proposal);
        reply = ask(node, line);
    }
    if (reply.is_committed) {
        sim_roster_require(node,
                           generation < rosters->checksum_count &&
                               rosters->checksums[generation] == proposal->checksum,
                           "it calls a roster committed that is not");
        proposal->head.generation = 0;
    } else if (strstr(reply.error, "STALE") != NULL || strstr(reply.error, "REFUSED") != NULL) {
        sim_note(node->sim, node->number, "refuses a roster: %s", reply.error);
        rosters->refusals++;
        proposal->head.generation = 0;
    }
}

static void operate(struct sim *sim, void *context, uint64_t argument)
{
    struct sim_rosters *rosters = &sim->rosters;
    FOR_EACH_NODE (number, roster_members(&rosters->draft.head)) {
        struct sim_node *node = &sim->nodes[number];
        if (!sim_has_key(node) && sim->now_ns >= node->member.install_ns) {
            install(node);
        }
        for (unsigned command = 0; command < SIM_COMMANDS; command++) {
            if (rosters->proposals[command].head.generation != 0 && sim_serving(node) &&
                node->node->leading && node->frozen_until_ns <= sim->now_ns) {
                submit(node, &rosters->proposals[command]);
            }
        }
    }
    sim_at(sim, ASK_MS * SIM_MS, operate, context, argument);
}

/* Could `next` leave a damaged disk as one of two copies, or as the only one? */
static bool is_risky(const struct sim *sim, const struct roster_head *next)
{
    bool is = node_set_count(roster_with_role(next, ROSTER_VOTER)) < 3;
    FOR_EACH_NODE (node, sim_members(sim)) {
        const struct roster_node *old = &sim->rosters.draft.head.nodes[node - 1];
        is |= !sim->nodes[node].damaged &&
              memcmp(old->mac, next->nodes[node - 1].mac, sizeof old->mac) != 0;
    }
    return is;
}

bool sim_rosters_allow_damage(const struct sim *sim)
{
    const struct sim_rosters *rosters = &sim->rosters;
    bool allows = rosters->risky_generation <= rosters->draft.head.generation &&
                  node_set_count(rosters->voters) >= 3 &&
                  node_set_count(roster_with_role(&rosters->draft.head, ROSTER_VOTER)) >= 3;
    FOR_EACH_NODE (number, sim_members(sim)) {
        const struct sim_node *node = &sim->nodes[number];
        allows &= sim_has_key(node) && !node->damaged && !node->member.is_new;
    }
    return allows;
}

static void sign(struct sim *sim, const struct roster_draft *draft, enum sim_signer signer,
                 struct roster *out)
{
    const struct roster_draft *known = &sim->rosters.draft;
    const int serial = admin_serial(signer == SIM_SIGNER_NODES ? &draft->head : &known->head);
    struct identity identity = admin_identity(signer == SIM_SIGNER_REVOKED ? serial - 1 : serial);
    const uint64_t entropy[4] = {sim_random(sim)};
    const enum status status = roster_sign(out, draft, &identity, (const uint8_t *)entropy);
    CHECK(status == STATUS_OK);
    const node_set staying = roster_staying(&known->head);
    unsigned left = node_set_count(staying) / 2 + (signer == SIM_SIGNER_NODES);
    FOR_EACH_NODE (node, staying) {
        if (signer != SIM_SIGNER_ADMIN && left > 0) {
            left--;
            identity_from_seed(&identity, known->seeds.of[node - 1]);
            roster_endorse(out, node, &identity);
        }
    }
}

bool sim_roster_propose(struct sim *sim, unsigned command, const struct roster_draft *draft,
                        enum sim_signer signer)
{
    struct sim_rosters *rosters = &sim->rosters;
    const bool risks = is_risky(sim, &draft->head);
    /* A node that has missed rosters may not know the endorsers, and would have to be replaced. */
    const uint64_t needed =
        signer == SIM_SIGNER_NODES ? draft->head.generation : rosters->admin_generation;
    FOR_EACH_NODE (number, sim_members(sim) | roster_staying(&draft->head)) {
        const struct sim_node *node = &sim->nodes[number];
        const bool is_extra = !node_set_has(sim_members(sim), number);
        if (((risks || is_extra) && node->damaged && has_wanted_disk(node)) ||
            (sim_has_key(node) && node->member.generation < needed)) {
            return false;
        }
    }
    struct roster_draft next = *draft;
    next.head.generation++;
    rosters->risky_generation = risks ? next.head.generation : rosters->risky_generation;
    sign(sim, &next, signer, &rosters->proposals[command]);
    char roles[ROSTER_NODES_MAX + 1] = "";
    for (unsigned at = 0; at < ROSTER_NODES_MAX; at++) {
        roles[at] = "-vsl"[next.head.nodes[at].role];
    }
    sim_note(sim, 0, "command %u proposes roster %llu: %s, %u keys, administrator %s", command,
             (unsigned long long)next.head.generation, roles, next.head.key_count,
             next.head.admins[0].name);
    return true;
}

void sim_rosters_start(struct sim *sim)
{
    struct sim_rosters *rosters = &sim->rosters;
    const struct boot_config *boot = &sim->nodes[1].boot;
    const struct identity owner = admin_identity(0);
    memcpy(rosters->ssh.owner_key, owner.public_key, sizeof rosters->ssh.owner_key);
    roster_initial(&rosters->draft.head, boot, owner.public_key);
    memcpy(rosters->draft.secrets.keys[0], boot->sealing_key, sizeof boot->sealing_key);
    seal_keys_derive(&rosters->old_keys, boot->sealing_key, boot->cluster_id);
    rosters->voters = node_set_up_to(sim->first_count);
    rosters->keeps_three = sim->first_count > 1 && sim_chance(sim, 40);
    for (unsigned number = 1; number <= sim->node_count; number++) {
        struct sim_node *node = &sim->nodes[number];
        node->member.is_absent = number > sim->first_count;
        memcpy(rosters->draft.seeds.of[number - 1], node->boot.identity_seed,
               sizeof node->boot.identity_seed);
    }
    sim_at(sim, ASK_MS * SIM_MS, operate, NULL, 0);
}
