/* The world's desktop: objects/web, and what its program asks (requests.h).
 *
 * Promises:
 * - Its port opens when Python and the page have come. A program that has the port then keeps it, and
 *   no link is given until it lets go.
 * - IDLE: the desktop's program is woken by what sessions and their programs do, and by files that it
 *   watches. Other programs wake it only while it asks for that. */
#ifndef OBJECTS_WORLD_PYTHON_DESKTOP_H
#define OBJECTS_WORLD_PYTHON_DESKTOP_H

#include <stdbool.h>
#include <stdint.h>

#include "objects/world/python/requests.h"

#define DESKTOP_PAGE PYTHON_PLACE "/page/"

struct thread;

/* Call after an upload of files. */
void desktop_look_for_page(void);
/* Is WEB_PORT the desktop's? */
bool desktop_listens(void);

/* For the scheduler. The first returns when something is due next. */
uint64_t desktop_poll(uint64_t now_ns);
bool desktop_poll_is_due(void);
void desktop_note_turn(const struct thread *thread);

/* One of the requests from LINK to BEGIN. ENOENT: the world has no desktop. */
int64_t desktop_answer(enum python_request request, uint64_t number, uint64_t buffer,
                       uint64_t bytes);

#endif
