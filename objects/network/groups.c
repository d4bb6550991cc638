#include "objects/network/groups.h"

#include <lwip/mem.h>
#include <string.h>

#include "objects/core/limits.h"
#include "objects/core/state.h"
#include "objects/network/datagram/private.h"
#include "objects/network/ipv6/routes.h"
#include "objects/network/subscription.h"

struct membership {
    struct membership *next;
    const struct dgram_socket *dgram_socket;
    struct endpoint group;
    uint8_t link, source_count;
    bool includes; /* only `sources` pass; else all but them */
    struct endpoint sources[GROUPS_SOURCES_MAX];
    uint64_t reserved;
};

STATE_VARIABLE(struct membership *, memberships);

static const struct endpoint all_hosts = {.address = {224, 0, 0, 1}};
static const struct endpoint all_nodes = {{{0xff, 2, [15] = 1}}, 0, ENDPOINT_IP6};

static size_t address_bytes(const struct endpoint *endpoint)
{
    return endpoint->version == ENDPOINT_IP4 ? sizeof endpoint->address : sizeof endpoint->address6;
}

static bool is_same(const struct endpoint *one, const struct endpoint *other)
{
    return one->version == other->version &&
           memcmp(one->address6, other->address6, address_bytes(one)) == 0;
}

/* The link to the membership, or the end of the list. `mailbox` NULL, `link` 0: any. */
static struct membership **find(const struct dgram_socket *dgram, const struct endpoint *group,
                                unsigned link)
{
    struct membership **at = &STATE(memberships);
    while (*at != NULL && ((dgram != NULL && (*at)->dgram_socket != dgram) ||
                           (link != 0 && (*at)->link != link) || !is_same(&(*at)->group, group)))
        at = &(*at)->next;
    return at;
}

/* Its index, or source_count. */
static unsigned find_source(const struct membership *membership, const struct endpoint *source)
{
    unsigned index = 0;
    while (index < membership->source_count && !is_same(&membership->sources[index], source))
        index++;
    return index;
}

static bool is_first_on_wire(const struct membership *membership)
{
    return *find(NULL, &membership->group, LINK_WIRE) == membership;
}

struct groups_use groups_use_of(const struct dgram_socket *dgram)
{
    struct groups_use use = {0};
    for (const struct membership *one = STATE(memberships); one != NULL; one = one->next) {
        if (dgram != NULL && one->dgram_socket != dgram)
            continue;
        use.memberships++;
        use.groups += is_first_on_wire(one);
    }
    return use;
}

static bool has_room(const struct dgram_socket *dgram, const struct endpoint *group, unsigned link)
{
    return groups_use_of(dgram).memberships < GROUPS_OF_MAILBOX_MAX &&
           groups_admit_join(link == LINK_WIRE && *find(NULL, group, link) == NULL);
}

static void leave(struct membership **at)
{
    struct membership *membership = *at;
    *at = membership->next;
    mem_free(membership);
    subscription_note_change();
}

static enum network_status change_source(struct membership **at,
                                         const struct group_request *request)
{
    struct membership *membership = *at;
    bool includes = request->change == GROUP_JOIN_SOURCE || request->change == GROUP_LEAVE_SOURCE;
    bool adds = request->change == GROUP_JOIN_SOURCE || request->change == GROUP_BLOCK_SOURCE;
    if (membership == NULL || (membership->source_count > 0 && membership->includes != includes))
        return NETWORK_INVALID;
    unsigned index = find_source(membership, &request->source);
    if (adds == (index < membership->source_count))
        return NETWORK_NO_HOST;
    if (index == GROUPS_SOURCES_MAX)
        return NETWORK_FULL;
    membership->includes = includes;
    if (adds)
        membership->sources[membership->source_count++] = request->source;
    else
        membership->sources[index] = membership->sources[--membership->source_count];
    if (includes && membership->source_count == 0)
        leave(at);
    return NETWORK_OK;
}

enum network_status groups_change(const struct dgram_socket *dgram,
                                  const struct group_request *request)
{
    bool joins = request->change == GROUP_JOIN || request->change == GROUP_JOIN_SOURCE;
    unsigned link = joins && request->link == 0 ? LINK_WIRE : request->link;
    struct membership **at = find(dgram, &request->group, link);
    if (request->change == GROUP_LEAVE) {
        if (*at == NULL)
            return NETWORK_NO_HOST;
        leave(at);
        return NETWORK_OK;
    }
    if (request->change == GROUP_JOIN && *at != NULL)
        return NETWORK_IN_USE;
    if (joins && *at == NULL) {
        *at = has_room(dgram, &request->group, link) ? mem_calloc(1, sizeof **at) : NULL;
        if (*at == NULL)
            return NETWORK_FULL;
        (*at)->dgram_socket = dgram;
        (*at)->group = request->group;
        (*at)->link = (uint8_t)link;
        subscription_note_change();
    }
    return request->change == GROUP_JOIN ? NETWORK_OK : change_source(at, request);
}

void groups_leave_all(const struct dgram_socket *dgram)
{
    for (struct membership **at = &STATE(memberships); *at != NULL;) {
        if ((*at)->dgram_socket == dgram)
            leave(at);
        else
            at = &(*at)->next;
    }
}

static bool passes(const struct membership *one, const struct endpoint *source)
{
    return one->includes == (find_source(one, source) < one->source_count);
}

bool groups_want(const struct endpoint *group, const struct endpoint *source, unsigned link)
{
    for (const struct membership *one = STATE(memberships); one != NULL; one = one->next) {
        if (one->link == link && is_same(&one->group, group) && passes(one, source))
            return true;
    }
    return is_same(group, &all_hosts) || is_same(group, &all_nodes);
}

bool groups_admit(const struct dgram_socket *dgram, bool otherwise, const struct endpoint *group,
                  const struct endpoint *source, unsigned link)
{
    for (const struct membership *one = STATE(memberships); one != NULL; one = one->next) {
        if (one->dgram_socket == dgram && one->link == link && is_same(&one->group, group))
            return passes(one, source);
    }
    return otherwise;
}

bool groups_has_any(const struct dgram_socket *dgram)
{
    const struct membership *one = STATE(memberships);
    while (one != NULL && one->dgram_socket != dgram)
        one = one->next;
    return one != NULL;
}

static bool is_below(const struct endpoint *one, const struct endpoint *other)
{
    return one->version == other->version &&
           memcmp(one->address6, other->address6, address_bytes(one)) < 0;
}

unsigned groups_next(unsigned link, struct endpoint *group)
{
    const struct endpoint *next = group->version == ENDPOINT_IP4 ? &all_hosts : &all_nodes;
    unsigned members = is_below(group, next);
    for (const struct membership *one = STATE(memberships); one != NULL; one = one->next) {
        if (one->link != link || !is_below(group, &one->group))
            continue;
        if (members == 0 || is_below(&one->group, next)) {
            next = &one->group;
            members = 0;
        }
        members += is_same(&one->group, next);
    }
    *group = *next;
    return members;
}

void groups_list(struct frame_filter *filter)
{
    for (const struct membership *one = STATE(memberships); one != NULL; one = one->next) {
        if (is_first_on_wire(one))
            memcpy(filter->groups[filter->group_count++], one->group.address6,
                   address_bytes(&one->group));
    }
}
