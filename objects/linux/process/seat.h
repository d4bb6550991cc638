/* The session (objects/session) for which a task works; the layer above sets it. Zeros: none. */
#ifndef OBJECTS_LINUX_PROCESS_SEAT_H
#define OBJECTS_LINUX_PROCESS_SEAT_H

#include <stdint.h>

struct seat {
    struct session *session;
    struct thread *face;
    struct path *cwd; /* in place of its process's; NULL: none */
    uint32_t face_number;
    uint32_t stream; /* to which it last said something */
};

#endif
