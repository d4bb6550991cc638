#include "replicate/roster/roster_broadcast.h"

#define MS_NS 1000000ull

static uint64_t now_ns(const struct roster_broadcast *broadcast)
{
    return broadcast->machine->now_ns(broadcast->machine->context);
}

static void send_datagram(const struct roster_broadcast *broadcast, uint32_t fragment)
{
    struct roster_datagram datagram = {
        .magic = ROSTER_DATAGRAM_MAGIC,
        .fragment = fragment,
        .generation = broadcast->own->head.generation,
    };
    if (fragment != ROSTER_ANNOUNCEMENT) {
        memcpy(datagram.data, (const uint8_t *)broadcast->own + fragment * sizeof datagram.data,
               sizeof datagram.data);
    }
    seal_members(broadcast->keys, &datagram, offsetof(struct roster_datagram, tag), datagram.tag);
    broadcast->machine->datagram_send(broadcast->machine->context, &datagram, sizeof datagram);
}

uint64_t roster_broadcast_due_ns(const struct roster_broadcast *broadcast)
{
    return broadcast->machine->datagram_send != NULL ? broadcast->announce_due_ns : UINT64_MAX;
}

void roster_broadcast_announce(struct roster_broadcast *broadcast)
{
    if (now_ns(broadcast) >= roster_broadcast_due_ns(broadcast)) {
        broadcast->announce_due_ns = now_ns(broadcast) + ROSTER_ANNOUNCE_MS * MS_NS;
        send_datagram(broadcast, ROSTER_ANNOUNCEMENT);
    }
}

static bool is_relevant(const struct roster_broadcast *broadcast,
                        const struct roster_datagram *datagram)
{
    const uint64_t now = now_ns(broadcast), own = broadcast->own->head.generation;
    if (datagram->fragment == ROSTER_ANNOUNCEMENT) {
        return datagram->generation < own && now >= broadcast->answer_due_ns &&
               broadcast->machine->datagram_send != NULL;
    }
    return datagram->fragment < ROSTER_FRAGMENTS && datagram->generation > own &&
           now >= broadcast->assemble_due_ns &&
           (datagram->generation >= broadcast->assembly_generation ||
            now >= broadcast->assembly_expires_ns);
}

/* The order varies, as a short queue on the way always drops the end of a burst. */
static void answer(struct roster_broadcast *broadcast)
{
    uint8_t first;
    broadcast->machine->entropy(broadcast->machine->context, &first, sizeof first);
    broadcast->answer_due_ns = now_ns(broadcast) + ROSTER_PAUSE_MS * MS_NS;
    for (uint32_t sent = 0; sent < ROSTER_FRAGMENTS; sent++) {
        send_datagram(broadcast, (first + sent) % ROSTER_FRAGMENTS);
    }
}

/* Fragments of several answers add up, since a generation has only one committed roster. */
static const struct roster *assemble(struct roster_broadcast *broadcast,
                                     const struct roster_datagram *datagram)
{
    if (datagram->generation != broadcast->assembly_generation) {
        broadcast->assembly_generation = datagram->generation;
        broadcast->fragments = 0;
    }
    memcpy((uint8_t *)&broadcast->assembly + datagram->fragment * sizeof datagram->data,
           datagram->data, sizeof datagram->data);
    broadcast->fragments |= 1u << datagram->fragment;
    broadcast->assembly_expires_ns = now_ns(broadcast) + ROSTER_ASSEMBLY_MS * MS_NS;
    if (broadcast->fragments != (1u << ROSTER_FRAGMENTS) - 1) {
        return NULL;
    }
    broadcast->assembly_generation = 0;
    broadcast->assemble_due_ns = now_ns(broadcast) + ROSTER_PAUSE_MS * MS_NS;
    return &broadcast->assembly;
}

const struct roster *roster_broadcast_receive(struct roster_broadcast *broadcast, const void *data,
                                              size_t bytes)
{
    struct roster_datagram datagram;
    if (bytes != sizeof datagram) {
        return NULL;
    }
    memcpy(&datagram, data, sizeof datagram);
    if (datagram.magic != ROSTER_DATAGRAM_MAGIC || !is_relevant(broadcast, &datagram) ||
        seal_check_members(broadcast->keys, &datagram, offsetof(struct roster_datagram, tag),
                           datagram.tag) != STATUS_OK) {
        return NULL;
    }
    if (datagram.fragment == ROSTER_ANNOUNCEMENT) {
        answer(broadcast);
        return NULL;
    }
    return assemble(broadcast, &datagram);
}
