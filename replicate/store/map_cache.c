/* An LRU cache of map nodes. Entries count from 1; entry 0 is the head of the LRU list. */
#include "replicate/store/store_private.h"
#include "replicate/store/substitute.h"

struct cached_node {
    uint64_t tag;
    uint32_t slot; /* 0: the entry is empty */
    uint32_t level, index;
    uint32_t next; /* in its bucket */
    uint32_t older, newer;
};

bool map_cache_create(struct store *store)
{
    struct map_cache *cache = &store->cache;
    const uint32_t all = STORE_CACHED_NODES_MIN + store->pages_max / STORE_FANOUT;
    cache->count = store->config.cached_nodes != 0 ? store->config.cached_nodes
                   : all < STORE_CACHED_NODES_MAX  ? all
                                                   : STORE_CACHED_NODES_MAX;
    if (!store_reserve(store, &cache->entries, cache->count + 1, sizeof *cache->entries) ||
        !store_reserve(store, &cache->nodes, cache->count, sizeof *cache->nodes) ||
        !store_reserve(store, &cache->buckets, cache->count, sizeof *cache->buckets)) {
        return false;
    }
    for (uint32_t at = 0; at <= cache->count; at++) {
        cache->entries[at].newer = at == cache->count ? 0 : at + 1;
        cache->entries[at].older = at == 0 ? cache->count : at - 1;
    }
    return true;
}

void map_cache_clear(struct store *store)
{
    for (uint32_t at = 0; at < store->cache.count; at++) {
        store->cache.buckets[at] = store->cache.entries[at + 1].slot = 0;
    }
}

static uint32_t *bucket_of(const struct map_cache *cache, uint64_t tag)
{
    return &cache->buckets[(tag >> 32) * cache->count >> 32];
}

static void make_newest(struct map_cache *cache, uint32_t at)
{
    struct cached_node *entries = cache->entries, *entry = &entries[at];
    entries[entry->older].newer = entry->newer;
    entries[entry->newer].older = entry->older;
    entry->older = entries[0].older;
    entry->newer = 0;
    entries[entry->older].newer = at;
    entries[0].older = at;
}

/* Empties the oldest entry, and returns its buffer. */
static union store_node *evict(struct map_cache *cache)
{
    const uint32_t oldest = cache->entries[0].newer;
    struct cached_node *entry = &cache->entries[oldest];
    if (entry->slot != 0) {
        uint32_t *link = bucket_of(cache, entry->tag);
        while (*link != oldest) {
            link = &cache->entries[*link].next;
        }
        *link = entry->next;
        entry->slot = 0;
    }
    return &cache->nodes[oldest - 1];
}

static bool is_valid(const struct store *store, const union store_node *node, uint32_t level,
                     uint32_t index)
{
    for (uint32_t at = 0; at < STORE_FANOUT; at++) {
        const uint32_t slot = level == 1 ? node->pages[at].slot : node->nodes[at].slot;
        const uint64_t page = index * map_span(level) + at * map_span(level - 1);
        if ((slot != 0 && (!store_has_slot(store, slot) || page >= store->pages_max)) ||
            (level == 1 && (slot == 0) != (node->pages[at].hash == 0))) {
            return false;
        }
    }
    return true;
}

/* The buffer that `evict` returned has that node. */
static enum status enter(struct store *store, uint32_t level, uint32_t index,
                         const struct disk_block_reference *reference)
{
    struct map_cache *cache = &store->cache;
    const uint32_t at = cache->entries[0].newer;
    struct cached_node *entry = &cache->entries[at];
    if (!is_valid(store, &cache->nodes[at - 1], level, index)) {
        return STATUS_CORRUPT;
    }
    entry->tag = hash64_load(reference->tag);
    entry->slot = reference->slot;
    entry->level = level;
    entry->index = index;
    entry->next = *bucket_of(cache, entry->tag);
    *bucket_of(cache, entry->tag) = at;
    make_newest(cache, at);
    return STATUS_OK;
}

enum status map_cache_put(struct store *store, uint32_t level, uint32_t index,
                          const struct disk_block_reference *reference,
                          const union store_node *node)
{
    *evict(&store->cache) = *node;
    return enter(store, level, index, reference);
}

static enum status load(struct store *store, uint32_t level, uint32_t index,
                        const struct disk_block_reference *reference, enum read_need need,
                        const union store_node **out)
{
    const uint8_t *sealed;
    if (store->config.awaits_repairs && repairs_find(store, reference->slot) != NULL) {
        return STATUS_CORRUPT;
    }
    enum status status = reads_get(store, reference, 1, need, &sealed);
    if (status != STATUS_OK) {
        return status;
    }
    union store_node *node = evict(&store->cache);
    status = substitute_open_node(store->config.keys, level, index, reference, sealed, node);
    status = status == STATUS_OK ? enter(store, level, index, reference) : status;
    if (status == STATUS_OK) {
        reads_forget(store, reference);
        *out = node;
    }
    return status;
}

enum status map_cache_get(struct store *store, uint32_t level, uint32_t index,
                          const struct disk_block_reference *reference, enum read_need need,
                          const union store_node **out)
{
    static const union store_node empty;
    struct map_cache *cache = &store->cache;
    if (reference->slot == 0) {
        *out = &empty;
        return STATUS_OK;
    }
    const uint64_t tag = hash64_load(reference->tag);
    store->node_visits++;
    for (uint32_t at = *bucket_of(cache, tag); at != 0; at = cache->entries[at].next) {
        const struct cached_node *entry = &cache->entries[at];
        if (entry->tag == tag && entry->slot == reference->slot && entry->level == level &&
            entry->index == index) {
            make_newest(cache, at);
            *out = &cache->nodes[at - 1];
            return STATUS_OK;
        }
    }
    return load(store, level, index, reference, need, out);
}
