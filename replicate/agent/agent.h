/* The built-in agent: serves include/agent/agent.h on a node without a host. Called by
 * kernel/agent/.
 *
 * It owns the `state` region of the disk. After builtin_agent_create, it neither blocks nor
 * allocates. Its names begin with `builtin_`, as the command links both it and the host's agent. */
#ifndef EIDOLON_REPLICATE_AGENT_AGENT_H
#define EIDOLON_REPLICATE_AGENT_AGENT_H

#include "replicate/agent/platform.h"

struct builtin_agent;

/* Reserve about 5 MiB, and read settings, log and events from the disk. `platform` is borrowed for
 * ever. `module` is the loader's boot module, which passed boot_config_check; it is copied.
 * NO_MEMORY: `reserve` failed. INVALID: the module is too long. A bad disk is no error. */
MUST_CHECK enum status builtin_agent_create(const struct builtin_platform *platform,
                                            const void *module, size_t bytes,
                                            struct builtin_agent **agent);

/* The effective boot module of this boot, for the network, the server and the node. */
const void *builtin_agent_module(const struct builtin_agent *agent, size_t *bytes);

/* The monitor's public key, or NULL. Later changes go to the platform's `set_monitor`. */
const uint8_t *builtin_agent_monitor(const struct builtin_agent *agent);
/* The same for the follow key and `set_follow_key`. */
const uint8_t *builtin_agent_follow_key(const struct builtin_agent *agent);

/* Call the platform's `set_keys`, as the agent does after each change. */
void builtin_agent_admit(const struct builtin_agent *agent);

/* Whether this boot is to run the node. If so, report the result by one of the next two. A failure
 * is not stored: the next boot tries again. */
bool builtin_agent_wants_node(const struct builtin_agent *agent);
void builtin_agent_node_started(struct builtin_agent *agent);
void builtin_agent_node_failed(struct builtin_agent *agent, const char *reason);

/* For the log, if this boot is not to run the node. */
const char *builtin_agent_why_held(const struct builtin_agent *agent);

/* Reboot if the node has failed, unless the owner has stopped it or a request is under way. */
void builtin_agent_retry(struct builtin_agent *agent);

/* Handle a request with `bytes` bytes of binary data. All is borrowed. It gets exactly one `reply`,
 * now or later. The server (crypto/owner_server.h) has already refused what a monitor
 * may not ask. */
void builtin_agent_request(struct builtin_agent *agent, uint64_t ticket, const char *line,
                           const void *data, size_t bytes);

/* Do one bounded step. Call it in each round of the loop, after requests and disk completions.
 * Returns when it is due again (by `now_ns`), or UINT64_MAX. */
uint64_t builtin_agent_poll(struct builtin_agent *agent);

/* Record whole lines `SECONDS.MILLIS LEVEL text\n` of the log. It only copies them. */
void builtin_agent_log(struct builtin_agent *agent, const char *lines, size_t bytes);

/* Write log and events without the usual delay, as before a power-off. Returns true once nothing
 * is left that can be written; until then, keep polling. */
bool builtin_agent_sync(struct builtin_agent *agent);

#endif
