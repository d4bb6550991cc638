/* Keeps the list of open ports (include/world/open_ports.h) in the root file system, so that it
 * survives a cold reboot. Never blocks. */
#ifndef OBJECTS_WORLD_SERVICES_OPEN_PORTS_FILE_H
#define OBJECTS_WORLD_SERVICES_OPEN_PORTS_FILE_H

#include "include/world/open_ports.h"

/* Applies the file. Without one all ports are open; a damaged one opens none, and is logged. */
void open_ports_file_load(void);

/* Replaces the file by the uploaded one, and applies it. Returns why nothing changed, or NULL. */
const char *open_ports_file_replace(void);

/* Applies a valid list, and writes the file: now if the world `has_files`, else at the boot. */
void open_ports_file_adopt(const struct open_ports *list, bool has_files);

#endif
