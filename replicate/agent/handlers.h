/* The first steps of the ordinary requests (include/agent/agent.h), for the table in dispatch.c. */
#ifndef EIDOLON_REPLICATE_AGENT_HANDLERS_H
#define EIDOLON_REPLICATE_AGENT_HANDLERS_H

#include "replicate/agent/request.h"

/* lifecycle.c */
builtin_step builtin_serve_status, builtin_serve_start, builtin_serve_stop, builtin_serve_leave,
    builtin_serve_drain, builtin_serve_kill;

/* relay.c. The arguments of builtin_serve_relay are the whole line. */
builtin_step builtin_serve_relay, builtin_serve_raw;
/* Send `line` to the running node, and return whether its answer begins with `expected`. */
bool builtin_node_answers(struct builtin_agent *agent, const char *line, const char *expected);

/* monitoring.c */
builtin_step builtin_serve_log, builtin_serve_events, builtin_serve_members, builtin_serve_monitor;
builtin_step builtin_serve_follow_key;

/* backup.c */
builtin_step builtin_serve_disk, builtin_serve_disk_keys, builtin_serve_uncache,
    builtin_serve_backup, builtin_serve_backup_file, builtin_serve_follow;

/* configuration.c */
builtin_step builtin_serve_has_keys, builtin_serve_settings, builtin_serve_configure;

/* operation.c */
builtin_step builtin_serve_operation, builtin_serve_operation_set, builtin_serve_operation_renew;

/* sizes.c: the rest of an `agent configure` that `resizes`, on the draft of the settings. */
void builtin_resize(struct builtin_agent *agent, struct builtin_request *request,
                    const struct agent_settings *sizes);

#endif
