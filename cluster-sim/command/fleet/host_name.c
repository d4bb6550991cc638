#include "cluster-sim/command/fleet/host_name.h"

#include <netdb.h>
#include <string.h>
#include <strings.h>

#include "cluster-sim/command/state/placement.h"

enum outcome host_name_check(const char *host)
{
    return hosts_is_name(host)
               ? OUTCOME_OK
               : outcome_fail(OUTCOME_USAGE,
                              "`%s` is not a valid host; give its name or address, as in --hosts",
                              host);
}

static bool share_address(const char *first, const char *second)
{
    const struct addrinfo hints = {.ai_family = AF_INET, .ai_socktype = SOCK_STREAM};
    struct addrinfo *ones, *others;
    bool is_shared = false;
    if (getaddrinfo(first, NULL, &hints, &ones) != 0) {
        return false;
    }
    if (getaddrinfo(second, NULL, &hints, &others) == 0) {
        for (const struct addrinfo *one = ones; one != NULL; one = one->ai_next) {
            for (const struct addrinfo *other = others; other != NULL; other = other->ai_next) {
                is_shared |= memcmp(one->ai_addr, other->ai_addr, one->ai_addrlen) == 0;
            }
        }
        freeaddrinfo(others);
    }
    freeaddrinfo(ones);
    return is_shared;
}

unsigned host_name_find_node(const struct cluster *cluster, const char *host)
{
    const node_set nodes = placement_of(cluster)->has_agents ? cluster->members : 0;
    FOR_EACH_NODE (node, nodes) {
        if (strcasecmp(hosts_address_of(host), placement_host(cluster, node)) == 0) {
            return node;
        }
    }
    FOR_EACH_NODE (node, nodes) {
        if (share_address(hosts_address_of(host), placement_host(cluster, node))) {
            return node;
        }
    }
    return 0;
}
