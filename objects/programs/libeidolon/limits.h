/* The bounds of the library. The first group is that of docs/object-protocol.md. An owner is root
 * or the user of the server. */
#ifndef OBJECTS_LIBEIDOLON_LIMITS_H
#define OBJECTS_LIBEIDOLON_LIMITS_H

#define MESSAGE_BYTES_MAX ((size_t)4 << 20)
#define UNOPENED_BYTES_MAX ((size_t)512)
#define NESTING_MAX 64u
#define BATCH_MAX 1000u
#define USER_REFERENCES_MAX 10000u
#define OWNER_REFERENCES_MAX 200000u
#define USER_CONNECTIONS_MAX 64u
#define OWNER_CONNECTIONS_MAX 512u
#define USER_BUFFERED_BYTES_MAX ((size_t)8 << 20)
#define HANDOVER_TIMEOUT_MS 30000

/* Values in a request or a callback's reply of another user. Jansson needs up to 250 bytes for each. */
#define USER_VALUES_MAX ((size_t)50000)
/* A method's default timeout for another user's reference: earlier methods wait behind it. */
#define CALLBACK_TIMEOUT_MS 10000
/* Methods that wait at once. They share one stack. */
#define CALL_DEPTH_MAX 128u
/* The names of a limited reference, with a terminator each. */
#define NAMES_BYTES_MAX ((size_t)1024)
/* It exceeds a message, so that other users' references cannot prevent a replacement. */
#define HANDOVER_BYTES_MAX ((size_t)256 << 20)
/* rpc.describe summarizes a longer value, and omits further ones, to fit into a message. */
#define DESCRIBED_BYTES_MAX ((size_t)2048)
#define DESCRIBED_VALUES_MAX 1000u
/* Servers that one call follows, since a hostile one can claim for ever to be replaced. */
#define ATTEMPTS_MAX 16u
/* For a method to return after SIGTERM. A reboot sends SIGKILL after 10. */
#define STOP_SECONDS 5
/* For saving in a signal handler, which may wait for a lock that its own thread holds. */
#define SAVE_SECONDS_MAX 60u
/* Jansson recurses for each level of a state. */
#define SIGNAL_STACK_BYTES ((size_t)512 << 10)
/* Of one read. The other connections get a turn before the next. */
#define READ_BYTES_MAX ((size_t)65536)
/* An empty buffer keeps this much. */
#define BUFFER_BYTES_MIN ((size_t)1024)

#endif
