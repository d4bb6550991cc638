/* The built-in file server for sftp, scp, `eidolon put` and `get`. It is an embedded Linux program
 * (objects/programs/file_server), so it has only its user's permissions, sees what other programs
 * see, and survives a live update.
 *
 *   file-server sftp      sftp.c
 *   file-server scp       scp.c
 *   file-server -c LINE   one of these two, where no shell splits the line
 *   file-server files     files.c */
#ifndef OBJECTS_WORLD_LOGIN_FILE_SERVER_H
#define OBJECTS_WORLD_LOGIN_FILE_SERVER_H

#include <stdbool.h>
#include <stddef.h>

#define FILE_SERVER_PATH "/dev/eidolon/file-server"

/* Install this release's binary at FILE_SERVER_PATH. False: out of memory. */
bool file_server_provide(void);

/* Is the command what an scp client runs at the remote end: `scp`, and -t or -f among its options? */
bool file_server_is_scp(const char *command, size_t bytes);

#endif
