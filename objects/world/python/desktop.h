/* Connects the desktop's web server (objects/web) to its Python program (requests.h).
 *
 * - The port opens once Python and the page are installed. A program that has already bound it
 *   keeps it, and no link is issued until it is free.
 * - IDLE: other sessions, their programs, watched files and the nodes' states wake the desktop's
 *   program. Other programs wake it only on request. */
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
int64_t desktop_watched_nodes(void);

/* One of the requests from LINK to BEGIN. ENOENT: the world has no desktop. */
int64_t desktop_answer(enum python_request request, uint64_t number, uint64_t buffer,
                       uint64_t bytes);

#endif
