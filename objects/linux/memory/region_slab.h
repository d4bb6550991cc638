/* Memory for regions, of which there can be a million: from the frames that are kept for programs.
 * A frame is given back with the last region on it. */
#ifndef OBJECTS_LINUX_MEMORY_REGION_SLAB_H
#define OBJECTS_LINUX_MEMORY_REGION_SLAB_H

struct region;

/* Not filled. NULL: there is no memory, or the caller may have no more. */
struct region *region_slab_alloc(void);
void region_slab_free(struct region *region);

struct table_use table_use_mappings(void);

#endif
