/* The world's own server of files, for sftp, scp, `eidolon put` and `get` in any system.
 *
 * It is a Linux program (objects/programs/file_server), which the personality has among its
 * constants. So it has the rights of its user and no more, sees all that programs see, and goes on
 * when new code takes over.
 *
 *   file-server sftp     sftp.c
 *   file-server scp      scp.c
 *   file-server -c LINE  one of these two, where no shell splits the line
 *   file-server files    files.c */
#ifndef OBJECTS_WORLD_LOGIN_FILE_SERVER_H
#define OBJECTS_WORLD_LOGIN_FILE_SERVER_H

#include <stdbool.h>
#include <stddef.h>

#define FILE_SERVER_PATH "/dev/eidolon/file-server"

/* See that this release's stands at its path. False: there is no memory. */
bool file_server_provide(void);

/* Is the command what an scp client runs at the remote end: `scp`, and -t or -f among its options? */
bool file_server_is_scp(const char *command, size_t bytes);

#endif
