/* Rotation of a node's logs: NAME becomes NAME.1, and one such generation is kept. A log that
 * cannot be rotated stays as it is. All functions work in the directory that has nodeN. */
#ifndef EIDOLON_COMMAND_STATE_LOG_ROTATION_H
#define EIDOLON_COMMAND_STATE_LOG_ROTATION_H

/* Before a node starts: rotate qemu.log, and node.log if it exceeds its bound. */
void log_rotate_stopped(unsigned node);

/* While it runs: rotate node.log if it exceeds its bound. Only the first of consecutive failures is
 * reported. */
void log_rotate_running(unsigned node);

#endif
