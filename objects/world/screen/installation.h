/* What the package eidolon-desktop (objects/programs/screen) has put into the world's system. */
#ifndef OBJECTS_WORLD_SCREEN_INSTALLATION_H
#define OBJECTS_WORLD_SCREEN_INSTALLATION_H

#include "include/world/screen.h"

#define SCREEN_UNIT "eidolon-screen@%s.service"
#define SCREEN_SOCKET "/run/eidolon-screen/%s/vnc"
#define SCREEN_DEFAULT_USER "/etc/eidolon/screen-user"

bool screen_is_installed(void);
/* False: the file is missing, or has no valid name. */
bool screen_find_default_user(char name[SCREEN_USER_BYTES_MAX + 1]);
/* Is the default user's session enabled? */
bool screen_starts_at_boot(void);

#endif
