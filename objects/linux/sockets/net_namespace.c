#include "objects/linux/sockets/net_namespace.h"

#include <asm-generic/errno.h>
#include <stdlib.h>

#include "include/world/container_network.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/namespaces/namespace.h"
#include "objects/linux/namespaces/pid_namespace.h"
#include "objects/linux/sockets/ip.h"
#include "objects/network/netns/publish.h"

struct net_namespace {
    unsigned number;
    uint32_t reserved[3];
};

int64_t net_namespace_new(void **content)
{
    struct net_namespace *made = calloc(1, sizeof *made);
    if (made == NULL)
        return -ENOMEM;
    if (netns_new(&made->number) != NETWORK_OK) {
        free(made);
        return -ENOSPC;
    }
    *content = made;
    return 0;
}

void net_namespace_free(void *content)
{
    const struct net_namespace *own = content;
    netns_release(own->number, true);
    free(content);
}

unsigned net_namespace_of(const struct process *process)
{
    const struct net_namespace *own = namespace_of(process, NAMESPACE_NETWORK);
    return own == NULL ? NETNS_FIRST : own->number;
}

unsigned net_namespace_current(void)
{
    return net_namespace_of(process_current());
}

void socket_set_netns(struct socket *socket, unsigned netns)
{
    socket->netns = (uint8_t)netns;
    netns_hold(netns, socket_is_ip(socket));
}

static int64_t join(unsigned netns, uint64_t argument)
{
    struct bridge_join request;
    if (!program_take(&request, argument, sizeof request))
        return -EFAULT;
    if (request.reserved != 0)
        return -EINVAL;
    const enum network_status status = netns_join(netns, request.host);
    return status == NETWORK_CONNECTED     ? -EEXIST
           : status == NETWORK_UNREACHABLE ? -EADDRNOTAVAIL
                                           : error_of(status);
}

static int64_t publish(unsigned netns, uint64_t argument)
{
    struct bridge_publish request;
    if (!program_take(&request, argument, sizeof request))
        return -EFAULT;
    const enum network_status status = publish_add(netns, &request);
    return status == NETWORK_FULL ? -ENOSPC : error_of(status);
}

static int64_t isolate(unsigned netns, uint64_t argument)
{
    struct bridge_isolate request;
    if (!program_take(&request, argument, sizeof request))
        return -EFAULT;
    const enum network_status status = netns_isolate(netns, &request);
    return status == NETWORK_CONNECTED ? -EEXIST : error_of(status);
}

static int64_t bar(uint64_t argument)
{
    struct bridge_bar request;
    if (!program_take(&request, argument, sizeof request))
        return -EFAULT;
    if (request.is_barred > 1)
        return -EINVAL;
    const unsigned netns = netns_of_host(request.host);
    if (netns == NETNS_FIRST)
        return -ENOENT;
    netns_bar_workstation(netns, request.is_barred);
    return 0;
}

static int64_t narrow(uint64_t argument)
{
    struct bridge_narrow request;
    if (!program_take(&request, argument, sizeof request))
        return -EFAULT;
    return publish_narrow(&request) ? 0 : -ENOENT;
}

int64_t net_namespace_control(const struct socket *socket, uint32_t request, uint64_t argument)
{
    if (!socket_is_ip(socket))
        return -ENOTTY;
    if (!credentials_capable(credentials_current(), CAP_NET_ADMIN) ||
        pid_namespace_current() != NULL)
        return -EPERM;
    if (request == BRIDGE_BAR)
        return bar(argument);
    if (request == BRIDGE_NARROW)
        return narrow(argument);
    if (request == BRIDGE_ISOLATE)
        return isolate(socket->netns, argument);
    return (request == BRIDGE_JOIN ? join : publish)(socket->netns, argument);
}
