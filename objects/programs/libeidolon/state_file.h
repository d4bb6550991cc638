/* The file in which a server leaves its objects to the next one of the same user and path.
 *
 *   missing, or `null`   there is none: start with the initial state
 *   JSON                 the result of server_export, and the checksum of the program
 *   empty                a server runs and has it locked, or one has ended without saving
 *
 * So a saved state is used once. Outside a world there is no file, and all this does nothing. */
#ifndef OBJECTS_LIBEIDOLON_STATE_FILE_H
#define OBJECTS_LIBEIDOLON_STATE_FILE_H

#include "objects/programs/libeidolon/eidolon.h"

/* For the socket at the absolute `path`. Call state_file_close after any failure. */
bool state_file_open(const char *path, struct eidolon_error *error);

/* Locks it. `*saved` is returned: NULL if there is no state. Fails if that is lost or damaged. */
bool state_file_read(json_t **saved, bool *is_of_this_program, struct eidolon_error *error);

/* Adds to `error` that the saved state cannot be used, and what to do. Returns false. */
bool state_file_reject(struct eidolon_error *error);

/* Empties it. Until state_file_close, exit(3) saves the state, and so do fatal signals that have
 * their default action. SIGTERM, SIGINT and SIGHUP first make `wake_fd`, an eventfd, readable,
 * and leave the server STOP_SECONDS to save it between two methods. */
bool state_file_arm(int wake_fd, struct eidolon_error *error);

/* The state is saved, or a successor has it. `crash_signal` is 0 unless the server has crashed. */
void state_file_disarm(int crash_signal);

/* Waits while the file system is full. Call it when no method runs. */
bool state_file_save(struct eidolon_error *error);

/* Restores the signals' actions, and ends the process by the one that has come, if any. */
void state_file_close(void);

#endif
