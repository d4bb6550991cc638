/* The world's own server of files, for sftp, scp, `eidolon put` and `get` in any system.
 *
 * It is a Linux program (objects/programs/file_server), which the personality has among its
 * constants. So it has the rights of its user and no more, sees all that programs see, and goes on
 * when new code takes over.
 *
 *   file-server sftp     sftp.c
 *   file-server files    files.c */
#ifndef OBJECTS_WORLD_LOGIN_FILE_SERVER_H
#define OBJECTS_WORLD_LOGIN_FILE_SERVER_H

#include <stdbool.h>

#define FILE_SERVER_PATH "/dev/eidolon/file-server"

/* See that this release's stands at its path. False: there is no memory. */
bool file_server_provide(void);

#endif
