/* Included before each libvterm source in the world's build. libvterm must not use malloc, stderr
 * or exit there: its fatal errors only abort the current picture (picture.h). */
#ifndef OBJECTS_LIBVTERM_H
#define OBJECTS_LIBVTERM_H

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

_Noreturn void picture_fail(void);

#define malloc(bytes) NULL
#define free(memory) ((void)(memory))
#define fprintf(...) ((void)0)
#define abort() picture_fail()
#define exit(status) picture_fail()

#endif
