/* A seat: the session that a task works for. objects/world/python/seats.h sets it; zeros: none. */
#ifndef OBJECTS_LINUX_PROCESS_SEAT_H
#define OBJECTS_LINUX_PROCESS_SEAT_H

#include <stdint.h>

struct seat {
    struct session *session;
    struct thread *face;
    struct path *cwd; /* overrides the process's working directory, unless NULL */
    uint32_t face_number;
    uint32_t stream; /* the output stream that it last wrote to */
};

#endif
