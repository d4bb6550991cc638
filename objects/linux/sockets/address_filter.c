#include "objects/linux/sockets/address_filter.h"

#include <asm-generic/errno.h>
#include <stdlib.h>
#include <string.h>

#include "include/world/address_filter.h"
#include "objects/linux/cgroups/cgroupfs.h"
#include "objects/linux/files/fdtable.h"
#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/sockets/filter.h"
#include "objects/linux/sockets/ip.h"

struct address_rules {
    uint32_t count;
    struct address_rule rules[];
};

/* NULL: it is the root, which has no rules. */
static struct cgroup *group_of(const struct socket *socket)
{
    return socket->cgroup == 0 ? NULL : cgroup_at(socket->cgroup);
}

bool address_filter_applies(const struct socket *socket)
{
    const struct cgroup *group = group_of(socket);
    while (group != NULL && group->address_rules == NULL)
        group = group->parent;
    return group != NULL;
}

static bool matches(const struct address_rule *rule, const struct endpoint *peer)
{
    const unsigned bytes = rule->prefix_bits / 8u, bits = rule->prefix_bits % 8u;
    return rule->is_ipv6 == (peer->version == ENDPOINT_IP6) &&
           memcmp(rule->address, peer->address6, bytes) == 0 &&
           (bits == 0 || (rule->address[bytes] ^ peer->address6[bytes]) >> (8 - bits) == 0);
}

bool address_filter_admits(const struct socket *socket, const struct endpoint *peer)
{
    bool is_denied = false;
    for (const struct cgroup *group = group_of(socket); group != NULL; group = group->parent) {
        const struct address_rules *own = group->address_rules;
        for (uint32_t i = 0; own != NULL && i < own->count; i++) {
            if (!matches(&own->rules[i], peer))
                continue;
            if (own->rules[i].allows)
                return true;
            is_denied = true;
        }
    }
    return !is_denied;
}

/* Only TCP sockets of the first releases cannot be filtered, and those are in no group. */
static void watch(const struct socket *socket)
{
    if (address_filter_applies(socket))
        (void)filter_begin(socket);
}

void address_filter_join(struct socket *socket, const struct socket *listener)
{
    const struct cgroup *group = process_current() == NULL ? NULL : process_current()->cgroup;
    socket->cgroup = listener != NULL ? listener->cgroup
                     : group != NULL  ? (uint16_t)group->number
                                      : 0;
    if (socket->cgroup != 0)
        cgroup_hold(group_of(socket));
    watch(socket);
}

void address_filter_leave(struct socket *socket)
{
    if (socket->cgroup != 0)
        cgroup_release(group_of(socket));
    socket->cgroup = 0;
}

/* *taken is returned. */
static int64_t take_rules(const struct address_filter_request *request,
                          struct address_rules **taken)
{
    const size_t bytes = request->count * sizeof(struct address_rule);
    struct address_rules *own = malloc(sizeof *own + bytes);
    if (own == NULL)
        return -ENOMEM;
    own->count = request->count;
    int64_t error = program_take(own->rules, request->rules, bytes) ? 0 : -EFAULT;
    for (uint32_t i = 0; error == 0 && i < own->count; i++) {
        const struct address_rule *rule = &own->rules[i];
        if (rule->is_ipv6 > 1 || rule->allows > 1 || rule->reserved != 0 ||
            rule->prefix_bits > (rule->is_ipv6 ? 128 : 32))
            error = -EINVAL;
    }
    if (error != 0)
        free(own);
    else
        *taken = own;
    return error;
}

int64_t address_filter_set(uint64_t argument)
{
    struct address_filter_request request;
    struct address_rules *rules = NULL;
    if (!credentials_capable(credentials_current(), CAP_NET_ADMIN) ||
        pid_namespace_current() != NULL)
        return -EPERM;
    if (!program_take(&request, argument, sizeof request))
        return -EFAULT;
    const struct file *file = file_or_path_of(request.cgroup);
    struct cgroup *group = file == NULL ? NULL : cgroupfs_group(file->inode);
    if (group == NULL)
        return -EBADF;
    if (group->parent == NULL || request.count > ADDRESS_RULES_MAX)
        return -EINVAL;
    const int64_t error = request.count == 0 ? 0 : take_rules(&request, &rules);
    if (error != 0)
        return error;
    const bool is_first = group->address_rules == NULL && rules != NULL;
    free(group->address_rules);
    group->address_rules = rules;
    for (const struct socket *socket = NULL; is_first && (socket = sockets_next(socket)) != NULL;)
        watch(socket);
    return 0;
}
