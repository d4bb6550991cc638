/* A command line of the container runtime, built word by word; and the options that `exec` and
 * `run` share. */
#ifndef EIDOLON_COMMAND_COMPOSE_CLI_CALL_H
#define EIDOLON_COMMAND_COMPOSE_CLI_CALL_H

#include <jansson.h>

#include "cluster-sim/command/client/shell.h"

struct shell_program call_begin(const struct cluster *cluster, const char *what, const char *verb);
__attribute__((format(printf, 2, 3))) void call_add(struct shell_program *call, const char *format,
                                                    ...);
void call_add_flag(struct shell_program *call, const char *key, bool is_set);
/* As shell_run. It frees the words. */
int call_run(struct shell_program *call);

/* Applies --detach, --no-tty, --tty and --interactive. */
void call_connect(struct shell_program *call, const struct arguments *arguments);
/* Puts --env, --user and --workdir into a service (compose/file/project.h). USAGE: reported. */
MUST_CHECK enum outcome call_read_process(const struct arguments *arguments, json_t *service);

extern const struct command_option call_detach_option, call_env_option, call_user_option,
    call_workdir_option, call_no_tty_option, call_old_no_tty_option, call_tty_option,
    call_interactive_option, call_index_option;

#define CALL_PROCESS_OPTIONS                                                        \
    &call_detach_option, &call_env_option, &call_user_option, &call_workdir_option, \
        &call_no_tty_option, &call_old_no_tty_option, &call_tty_option, &call_interactive_option

#endif
