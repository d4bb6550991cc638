#include "tests/unit/drivers/path_cluster.h"

#include <stdlib.h>
#include <string.h>

#include "drivers/entropy.h"
#include "drivers/limits.h"
#include "drivers/nic/card.h"
#include "drivers/platform.h"
#include "drivers/timer.h"
#include "include/check.h"
#include "tests/unit/drivers/net_stack.h"

struct frame {
    struct frame *next;
    uint64_t arrival_ns;
    size_t bytes;
    uint8_t data[];
};

static struct direction {
    struct frame *first, *last;
    uint64_t idle_ns; /* when its queue will be empty */
} directions[CLUSTER_NODES_MAX + 1][CLUSTER_NODES_MAX + 1];

static const struct net_stack *stacks[CLUSTER_NODES_MAX + 1];
static struct cluster *cluster;
static struct path *paths;
static unsigned current; /* the node whose network code runs */
static uint8_t outgoing[NET_FRAME_BYTES_MAX];

void net_stack_register(const struct net_stack *stack)
{
    static unsigned count;
    stacks[++count] = stack;
}

/* -- below the network code -- */

uint64_t timer_now_ns(void)
{
    return cluster->ms * 1000000;
}

void entropy_fill(void *buffer, size_t bytes)
{
    struct fake_machine *fake = &cluster->nodes[current].fake;
    fake->machine.entropy(fake, buffer, bytes);
}

void platform_log(enum log_level level, const char *format, ...)
{
    (void)format;
    CHECK(level != LOG_ERROR);
}

enum status card_start(const uint8_t *mac)
{
    (void)mac;
    return STATUS_OK;
}

bool card_check_link(uint64_t now_ns, bool awaits_peers)
{
    (void)now_ns, (void)awaits_peers;
    return false;
}

void card_address(uint8_t *mac)
{
    memset(mac, 0, 6);
}

unsigned card_mtu(void)
{
    return paths->mtu;
}

void card_limit_mtu(unsigned bytes)
{
    paths->mtu = bytes;
}

uint8_t *card_place(void)
{
    return outgoing;
}

void card_flush(void)
{
}

static uint64_t transmission_ns(uint64_t bytes)
{
    return bytes * 8000 / paths->megabits;
}

void card_commit(size_t bytes)
{
    const unsigned to = outgoing[5]; /* the last byte of the MAC address */
    if (to > cluster->count) {
        return;
    }
    paths->full_frames += bytes > paths->mtu;
    if (bytes > paths->mtu && to == paths->drop_node && paths->drop_frames > 0) {
        paths->drop_frames--;
        return;
    }
    struct direction *direction = &directions[current][to];
    const uint64_t now_ns = timer_now_ns();
    const uint64_t start_ns = direction->idle_ns > now_ns ? direction->idle_ns : now_ns;
    if (start_ns - now_ns > transmission_ns(paths->buffer_bytes)) {
        paths->overflows++;
        return;
    }
    direction->idle_ns = start_ns + transmission_ns(bytes);
    struct frame *frame = malloc(sizeof *frame + bytes);
    CHECK(frame != NULL);
    *frame = (struct frame){.arrival_ns = direction->idle_ns + paths->round_trip_ms * 500000ull,
                            .bytes = bytes};
    memcpy(frame->data, outgoing, bytes);
    *(direction->first == NULL ? &direction->first : &direction->last->next) = frame;
    direction->last = frame;
}

bool card_poll(void (*received)(uint8_t *frame, size_t bytes))
{
    unsigned count = 0;
    for (unsigned from = 1; from <= cluster->count; from++) {
        struct direction *direction = &directions[from][current];
        while (direction->first != NULL && direction->first->arrival_ns <= timer_now_ns()) {
            if (count++ == NET_POLL_FRAMES_MAX) {
                return true;
            }
            struct frame *frame = direction->first;
            direction->first = frame->next;
            received(frame->data, frame->bytes);
            free(frame);
        }
    }
    return false;
}

/* -- above it -- */

static const struct net_stack *enter(const struct fake_machine *fake)
{
    current = fake->node;
    return stacks[current];
}

static size_t link_room(void *context, unsigned peer, unsigned lane)
{
    return enter(context)->room(peer, lane);
}

static enum status link_send(void *context, unsigned peer, unsigned lane, const void *data,
                             size_t bytes)
{
    return enter(context)->send(peer, lane, data, bytes);
}

static void link_flush(void *context, unsigned peer, unsigned lane)
{
    enter(context)->flush(peer, lane);
}

static void link_reset(void *context, unsigned peer, unsigned lane)
{
    paths->links_ended++;
    enter(context)->reset(peer, lane);
}

static void link_up(void *context, unsigned peer, unsigned lane)
{
    peers_link_up(context, peer, lane);
}

static void link_data(void *context, unsigned peer, unsigned lane, const void *data, size_t bytes)
{
    peers_link_data(context, peer, lane, data, bytes);
}

static void link_down(void *context, unsigned peer, unsigned lane)
{
    peers_link_down(context, peer, lane);
}

static void start_network(struct cluster_node *node)
{
    static struct net_events events[CLUSTER_NODES_MAX + 1];
    events[node->number] = (struct net_events){
        .context = node->peers, .link_up = link_up, .link_data = link_data, .link_down = link_down};
    memset(node->boot.netmask, 255, 3);
    for (unsigned i = 0; i < cluster->count; i++) {
        const uint8_t address[] = {10, 0, 0, (uint8_t)(i + 1)}, mac[] = {2, 0, 0, 0, 0, address[3]};
        memcpy(node->boot.node_addresses[i], address, sizeof address);
        memcpy(node->boot.node_macs[i], mac, sizeof mac);
    }
    node->fake.machine.link_room = link_room;
    node->fake.machine.link_send = link_send;
    node->fake.machine.link_flush = link_flush;
    node->fake.machine.link_reset = link_reset;
    enum status status = enter(&node->fake)->start(&node->boot, NULL, &events[node->number]);
    CHECK(status == STATUS_OK);
}

struct cluster *path_cluster_create(unsigned count, struct path *path)
{
    CHECK(cluster == NULL);
    paths = path;
    cluster = cluster_create_with_log(count, 7, 32 << 20);
    for (unsigned number = 1; number <= count; number++) {
        cluster_isolate(cluster, number, true); /* from the fake links */
        start_network(&cluster->nodes[number]);
    }
    while (cluster->ms < 1000 || !cluster_is_whole(cluster)) {
        CHECK(cluster->ms < 10000);
        path_cluster_step();
    }
    path->links_ended = 0;
    return cluster;
}

void path_cluster_link(node_set members)
{
    struct roster_head roster = {.generation = 1};
    FOR_EACH_NODE (number, members) {
        roster.nodes[number - 1] =
            (struct roster_node){.mac = {2, 0, 0, 0, 0, (uint8_t)number}, .role = ROSTER_VOTER};
    }
    FOR_EACH_NODE (number, node_set_up_to(cluster->count)) {
        enter(&cluster->nodes[number].fake)->set_peers(&roster);
    }
}

void path_cluster_step(void)
{
    static uint64_t poll_ms[CLUSTER_NODES_MAX + 1];
    cluster_run(cluster, 1);
    for (unsigned number = 1; number <= cluster->count; number++) {
        struct cluster_node *node = &cluster->nodes[number];
        if (cluster->ms < poll_ms[number]) {
            continue;
        }
        poll_ms[number] = cluster->ms + test_random_below(&cluster->seed, paths->busy_ms + 1);
        while (enter(&node->fake)->poll()) {
        }
        peers_tick(node->peers, node->fake.now_ns);
    }
}
