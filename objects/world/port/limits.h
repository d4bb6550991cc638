/* Limits on requests to port 7000. */
#ifndef OBJECTS_WORLD_PORT_LIMITS_H
#define OBJECTS_WORLD_PORT_LIMITS_H

#define PORT_REQUEST_BYTES_MAX 131072u  /* argv and environment: Linux's limit for one string */
#define PORT_HEAD_BYTES_MAX 32u         /* length of a frame's first line */
#define PORT_TIMEOUT_MS 60000u          /* idle time while a reply is expected */
#define PORT_GREETING_MS 10000u         /* for a new client to send something */
#define PORT_ARCHIVE_PIECE_BYTES 16384u /* unpacked at a time */

#endif
