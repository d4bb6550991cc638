/* A Compose file, read as Docker Compose reads it, in one normal form. It knows no cluster.
 *
 * The project is a JSON object. All strings are UTF-8 without NUL. `?` marks what may be absent;
 * lists and objects without it are always there, perhaps empty. Equal meaning gives equal JSON,
 * apart from each `at`, which is "FILE:LINE" for messages.
 *
 *   name       of the project
 *   is_named   by `name` or COMPOSE_PROJECT_NAME, and not after its directory
 *   directory  absolute; relative paths in the file start here
 *   file?      the name of the first file in it
 *   volumes    {NAME: {external: bool, at}}, those in use, by the name under which each is stored
 *   networks   {KEY: {name?, internal}}; `default` needs no entry
 *   inactive   [SERVICE]: those whose profiles are not enabled
 *   unscaled?  {SERVICE: true}: those with no replicas
 *   services   {SERVICE: {...}}; each follows all that it depends on
 *
 * A service:
 *
 *   at, image, image_at
 *   build?                     see build.h
 *   pull_policy                "missing", "always", "never", "build", or "" for none
 *   entrypoint?, command?      [WORD]
 *   environment                {NAME: VALUE, or null to unset the image's}, with `env_file`
 *   user?, working_dir?, hostname?, domainname?
 *   group_add, dns, dns_search, dns_opt    [TEXT]
 *   aliases                    [NAME]: container_name and others' `links`, on all its networks
 *   networks                   {KEY: {aliases}}; empty only with network_mode
 *   network_mode?              "host" or "none"
 *   extra_hosts                [{name, address}]; the address may be "host-gateway"
 *   ports                      [{target, published (0: any), protocol, host_ip?, at}], no ranges
 *   mounts                     [{type, target (absolute, normalized), read_only, at, ...}],
 *                              sorted by target, so that a directory precedes what is below it:
 *     "volume"                   source? (absent: anonymous), nocopy, subpath?
 *     "bind"                     source (absolute), create (a missing one is an empty directory);
 *                                also secrets and configs from files
 *     "tmpfs"                    options, as `mount -o` takes them
 *     "content"                  content, mode, uid, gid: the other secrets and configs
 *   volumes_from               [{service, read_only}]
 *   depends_on                 {SERVICE: {condition, required, restart}}, also implied ones;
 *                              the condition as in the file, such as "service_healthy"
 *   healthcheck                {test?: ["NONE" | "CMD" | "CMD-SHELL", ...], retries?, interval_ms?,
 *                              timeout_ms?, start_period_ms?, start_interval_ms?}
 *   restart, restarts_max      "no", "always", "unless-stopped" or "on-failure"; 0: no bound
 *   stop_signal?, stop_grace_ms?           numbers
 *   read_only, init, stdin_open, tty?, attach?, no_new_privileges     booleans
 *   capabilities               a mask: Docker's default with cap_add and cap_drop
 *   ulimits                    [{resource (RLIMIT_...), soft, hard}]; -1: unlimited
 *   shm_bytes?, memory_bytes_max?, pids_max?, oom_score_adj? */
#ifndef EIDOLON_COMMAND_COMPOSE_FILE_PROJECT_H
#define EIDOLON_COMMAND_COMPOSE_FILE_PROJECT_H

#include <jansson.h>

struct project_source {
    /* A file, or a directory with compose.yaml or one of its other names, and perhaps an override
     * file. NULL: COMPOSE_FILE, or else the working directory and those above it. */
    const char *path;
    const char *env_file;     /* in place of `.env`; or NULL */
    const char *profiles;     /* with commas, in place of COMPOSE_PROFILES; or NULL */
    char *const *environment; /* as environ(7) */

    /* Docker's options; each may be NULL. Lists end with NULL. */
    const char *const *files;     /* in place of `path`; "-" is `input` */
    const char *const *env_files; /* after `env_file` */
    const char *const *targets;   /* services whose profiles are enabled too */
    const char *name, *directory; /* of the project */
    const char *input;            /* the text of the file "-" */

    /* An object for what is known even after an error; or NULL. It gets `has_no_file`, or as much
     * of the project as was read. Without an error it also gets `document`: the merged files. */
    json_t *found;
};

/* Appends "FILE:LINE: sentence" to the array `notices` for what is ignored, and to `errors` for
 * what is refused; both are safe to print on a terminal. Returns the project, which the caller
 * frees, or NULL if there is an error. It only reads files, and prints nothing. */
json_t *project_read(const struct project_source *source, json_t *notices, json_t *errors);

/* The number of "SIGTERM", "TERM", "15" or "SIGRTMIN+3". 0: there is no such signal. */
int project_signal_number(const char *name);

#endif
