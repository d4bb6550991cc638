/* The invariant KEPT: the world may wait, but no intact copy of a commit is erased, and no loss is
 * silent. It goes by the digests of images, and by nothing that the protocol itself compares.
 *
 *   1. A node never takes an image that excludes one which it knows to be committed.
 *   2. It erases its disk only while a leader holds that image. A rolled-back sole voter may give
 *      up what it committed alone, after an event.
 *   3. The log forks only after a rollback.
 *   4. A node whose commits a running world lacks reports that in its status. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster-sim/sim/script.h"
#include "consensus/group_internal.h"
#include "include/check.h"
#include "replicate/node/node_internal.h"
#include "replicate/world/world_internal.h"

/* A disk learns of a commit only some time after its node. */
#define STORED_AFTER_NS SIM_SECOND

static void require(struct sim_node *node, bool holds, const char *otherwise)
{
    if (!holds) {
        sim_fail(node->sim, SIM_EXIT_INVARIANT + SIM_KEPT, "KEPT node %u %s", node->number,
                 otherwise);
    }
}

/* --- The tree --- */

static struct sim_image **images_of(struct sim *sim, uint64_t epoch)
{
    struct sim_forks *forks = &sim->forks;
    forks->images = sim_slot(forks->images, &forks->image_count, epoch, sizeof(struct sim_image *));
    return &forks->images[epoch];
}

static const struct sim_image *find(struct sim *sim, uint64_t epoch, uint64_t digest)
{
    const struct sim_image *image = *images_of(sim, epoch);
    while (image != NULL && image->digest != digest) {
        image = image->same_epoch;
    }
    return image;
}

static void note_submitted(struct sim_node *node)
{
    struct sim *sim = node->sim;
    struct world *world = node->node->world;
    uint64_t parent = world->committed_digest;
    for (uint32_t i = 0; i < world->flight_count; i++) {
        const struct flight *flight = world_flight(world, i);
        if (flight->state == FLIGHT_COMMITTING &&
            find(sim, flight->epoch, flight->digest) == NULL) {
            struct sim_image *image = malloc(sizeof *image);
            CHECK(image != NULL);
            *image = (struct sim_image){
                .epoch = flight->epoch,
                .digest = flight->digest,
                .sole_voter = group_is_sole_voter(node->node->group) ? node->number : 0,
                .parent = find(sim, flight->epoch - 1, parent),
                .same_epoch = *images_of(sim, flight->epoch),
            };
            *images_of(sim, flight->epoch) = image;
        }
        parent = flight->digest;
    }
}

static uint64_t epoch_of(const struct sim_image *image)
{
    return image != NULL ? image->epoch : 0;
}

static bool includes(const struct sim_image *image, const struct sim_image *ancestor)
{
    while (ancestor != NULL && epoch_of(image) > ancestor->epoch) {
        image = image->parent;
    }
    return ancestor == NULL || image == ancestor;
}

static bool are_related(const struct sim_image *a, const struct sim_image *b)
{
    return includes(a, b) || includes(b, a);
}

/* --- The checks --- */

static bool leader_holds(struct sim *sim, const struct sim_image *image)
{
    for (unsigned number = 1; number <= sim->node_count; number++) {
        const struct sim_node *node = &sim->nodes[number];
        if (sim_serving(node) && group_is_leader(node->node->group) &&
            includes(node->timeline.holding.known, image)) {
            return true;
        }
    }
    return image == NULL;
}

static void check_erasure(struct sim_node *node)
{
    struct sim_holding *holding = &node->timeline.holding;
    const uint64_t incarnation = store_superblock(node->node->store)->incarnation;
    if (incarnation == 0 || incarnation == holding->incarnation) {
        return;
    }
    const struct sim_image *owed = holding->known;
    while (holding->is_copy && holding->has_confessed && owed != NULL &&
           owed->sole_voter == node->number) {
        owed = owed->parent;
    }
    require(node, !node->sim->forks.is_unguarded || leader_holds(node->sim, owed),
            "has erased commits that no leader holds");
    *holding = (struct sim_holding){.incarnation = incarnation};
}

static void check_image(struct sim_node *node)
{
    struct sim *sim = node->sim;
    struct sim_holding *holding = &node->timeline.holding;
    struct world_facts world;
    world_facts(node->node->world, &world);
    const struct sim_image *image = find(sim, world.committed, world.digest);
    if (image == holding->known || world.committed == 0) {
        return;
    }
    require(node, image != NULL, "has an image that no leader has submitted");
    require(node, are_related(image, holding->known), "has overwritten what it knew as committed");
    require(node, sim->forks.may_fork || are_related(image, sim->forks.newest),
            "continues without a commit, although no disk has gone back");
    if (epoch_of(image) > epoch_of(holding->known)) {
        holding->known = image;
    }
    if (epoch_of(image) > epoch_of(sim->forks.newest)) {
        sim->forks.newest = image;
    }
}

void sim_forks_turn(struct sim_node *node)
{
    struct sim_holding *holding = &node->timeline.holding;
    check_erasure(node);
    if (!sim_serving(node) || node->node->filling) {
        return;
    }
    if (world_hosting(node->node->world)) {
        note_submitted(node);
    }
    check_image(node);
    if (node->sim->now_ns >= holding->next_ns) {
        holding->stored = holding->next;
        holding->next = holding->known;
        holding->next_ns = node->sim->now_ns + STORED_AFTER_NS;
    }
}

void sim_forks_line(struct sim_node *node, const char *line)
{
    if (strstr(line, EVENT_MARK) != NULL && strstr(line, "what it committed alone") != NULL) {
        node->timeline.holding.has_confessed = true;
        node->sim->forks.supersessions++;
    }
}

void sim_forks_boot(struct sim_node *node)
{
    struct sim_holding *holding = &node->timeline.holding;
    holding->known = holding->next = holding->stored;
}

void sim_forks_check_reported(struct sim *sim)
{
    FOR_EACH_NODE (leader, sim_members(sim)) {
        if (!sim_serving(&sim->nodes[leader]) || !sim->nodes[leader].holds_address) {
            continue;
        }
        FOR_EACH_NODE (number, sim_members(sim)) {
            struct sim_node *node = &sim->nodes[number];
            if (sim_alive(node) && !are_related(sim->nodes[leader].timeline.holding.known,
                                                node->timeline.holding.known)) {
                require(node,
                        !script_has_status(node, "disk state ok") ||
                            script_has_status(node, "condition kind diverged"),
                        "is silent about commits that the running world lacks");
            }
        }
    }
}

void sim_forks_print(const struct sim *sim)
{
    if (sim->forks.is_watched) {
        printf(", %u rounds, %u superseded copies, %s", sim->forks.rounds, sim->forks.supersessions,
               sim->forks.has_ended ? "left to the owner" : "healed");
    }
}

void sim_forks_destroy(struct sim *sim)
{
    for (size_t epoch = 0; epoch < sim->forks.image_count; epoch++) {
        for (struct sim_image *next, *image = sim->forks.images[epoch]; image != NULL;
             image = next) {
            next = image->same_epoch;
            free(image);
        }
    }
    free((void *)sim->forks.images);
}
