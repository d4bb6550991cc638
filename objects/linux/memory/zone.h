/* A zone: consecutive frames with their counts. Only frames.c uses it.
 *
 * Each frame has a count of its users, and each group of frames a count of those in use, so a
 * search passes a full or empty group in one step. All counts begin as zeros. Frames are numbered
 * from 0 in each zone. */
#ifndef OBJECTS_LINUX_MEMORY_ZONE_H
#define OBJECTS_LINUX_MEMORY_ZONE_H

#include <stdbool.h>
#include <stdint.h>

#define ZONE_GROUP 512u
#define ZONE_NOWHERE UINT64_MAX
#define ZONE_USED_BEFORE UINT32_MAX /* special count: free, but not zeroed */

/* A view, which is not stored. */
struct zone {
    uint64_t first, count; /* address of frame 0; number of frames */
    uint32_t *users;       /* reference counts; page table entries cannot overflow them */
    uint16_t *group_used;
    uint64_t *lowest_free; /* no frame below it is free */
};

static inline bool zone_is_free(const struct zone *zone, uint64_t number)
{
    return zone->users[number] == 0 || zone->users[number] == ZONE_USED_BEFORE;
}

/* These return the number of a frame, or ZONE_NOWHERE. The lowest and the highest free one: */
uint64_t zone_find_lowest(const struct zone *zone);
uint64_t zone_find_highest(const struct zone *zone);
/* The start of a run of `count` free frames, at or after `number`. */
uint64_t zone_find_run(const struct zone *zone, uint64_t number, uint64_t count);
/* As zone_find_run, in empty groups only. It reads no reference counts. */
uint64_t zone_find_groups(const struct zone *zone, uint64_t count);

/* How many frames the longest free run has. */
uint64_t zone_longest_run(const struct zone *zone);

/* Allocates and zeroes these frames, with one reference each. Returns the first's address. */
uint64_t zone_take(const struct zone *zone, uint64_t first, uint64_t count);
/* Drops one reference to each. Returns how many became free. */
uint64_t zone_release(const struct zone *zone, uint64_t first, uint64_t count);
/* As frames_discard_section, for the frames [first, end): 1,024 at most. */
bool zone_discard_free(const struct zone *zone, uint64_t first, uint64_t end, uint64_t *discarded);

#endif
