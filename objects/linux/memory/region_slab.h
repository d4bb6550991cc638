/* A slab allocator for struct region. There can be a million, so it uses the frames kept for
 * programs. A frame is freed with its last region. */
#ifndef OBJECTS_LINUX_MEMORY_REGION_SLAB_H
#define OBJECTS_LINUX_MEMORY_REGION_SLAB_H

struct region;

/* Returns an uninitialized region. NULL: out of memory, or the caller's limit is reached. */
struct region *region_slab_alloc(void);
void region_slab_free(struct region *region);

struct table_use table_use_mappings(void);

#endif
