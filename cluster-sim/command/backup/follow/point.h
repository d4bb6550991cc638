/* A state that `backup --follow` has made restorable: a backup and the segments after it. */
#ifndef EIDOLON_COMMAND_FOLLOW_POINT_H
#define EIDOLON_COMMAND_FOLLOW_POINT_H

#include <stdint.h>

struct follow_point {
    uint64_t backup; /* its run; 0: the stream has none yet */
    uint64_t stream;
    uint32_t first_segment, end_segment;
    uint64_t digest;
    uint64_t complete_ms; /* it has every commit from before this time of clock_waking_ms */
};

#endif
