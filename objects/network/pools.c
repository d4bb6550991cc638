#include "objects/network/pools.h"

#include <lwip/def.h>
#include <lwip/memp.h>
#include <lwip/stats.h>

#include "objects/core/abi_calls.h"
#include "objects/core/state.h"
#include "objects/network/heap.h"
#include "objects/network/limits.h"
#include "objects/network/tcp_index.h"

STATE_VARIABLE(uint32_t[MEMP_MAX], elements_in_heap);

void *pools_allocate(unsigned pool)
{
    if (pools_used(pool) >= pools_limit(pool))
        return NULL;
    void *element = heap_take(memp_pools[pool]->size +
                              (pool == MEMP_TCP_PCB ? sizeof(struct tcp_index_entry) : 0));
    if (element != NULL)
        STATE(elements_in_heap)[pool]++;
    return element;
}

bool pools_free(unsigned pool, void *element)
{
    if (STATE(elements_in_heap)[pool] == 0 || pools_static_slot(pool, element) != SIZE_MAX)
        return false;
    STATE(elements_in_heap)[pool]--;
    heap_give_back(element);
    return true;
}

size_t pools_static_slot(unsigned pool, const void *element)
{
    const struct memp_desc *fixed = memp_pools[pool];
    const size_t offset = (uintptr_t)element - (uintptr_t)fixed->base;
    return offset < (size_t)fixed->num * fixed->size ? (uint32_t)offset / fixed->size : SIZE_MAX;
}

size_t pools_used(unsigned pool)
{
    return lwip_stats.memp[pool]->used + STATE(elements_in_heap)[pool];
}

static size_t part_of_world(size_t parts, size_t least, size_t most)
{
    const size_t part = abi_info()->memory_bytes / parts;
    return part < least ? least : LWIP_MIN(part, most);
}

static size_t sockets_max(void)
{
    return part_of_world(TCP_WORLD_BYTES_PER_SOCKET, MEMP_NUM_TCP_PCB, TCP_SOCKETS_MAX);
}

size_t pools_limit(unsigned pool)
{
    const struct memp_desc *fixed = memp_pools[pool];
    if (pool == MEMP_TCP_SEG || pool == MEMP_PBUF_POOL)
        return fixed->num + pools_heap_bytes_max() / fixed->size;
    if (pool == MEMP_UDP_PCB)
        return LWIP_MIN(sockets_max(), UDP_SOCKETS_MAX);
    if (pool == MEMP_TCP_PCB_LISTEN)
        return LWIP_MIN(sockets_max(), TCP_LISTENERS_MAX);
    return pool == MEMP_TCP_PCB ? sockets_max() : fixed->num;
}

size_t pools_shared_bytes(void)
{
    return part_of_world(NETWORK_SHARED_PARTS, NETWORK_HEAP_BYTES, NETWORK_SHARED_BYTES_MAX);
}

size_t pools_heap_bytes_max(void)
{
    const size_t sockets = sockets_max() + LWIP_MIN(sockets_max(), UDP_SOCKETS_MAX);
    return pools_shared_bytes() + sockets * NETWORK_GUARANTEE_COST_BYTES;
}
