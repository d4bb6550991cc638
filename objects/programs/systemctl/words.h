/* Parses values in unit files (systemd.syntax(7), systemd.service(5)). */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_WORDS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_WORDS_H

#include <stdint.h>

#include "objects/programs/common/pool.h"

#define NEVER UINT64_MAX

/* Splits `line` at unquoted whitespace, with C escapes, and appends the words. */
void words_add(struct list *words, const char *line);

/* Add the commands of an Exec line as they are written: a `;` that is a word separates them. */
void words_add_commands(struct list *commands, const char *line);

/* Returns an upper-case copy. */
const char *words_upper(const char *text);

/* Both are false if `text` is not a boolean. */
bool words_say_yes(const char *text);
bool words_say_no(const char *text);

/* The length of the variable name that `text` starts with. */
size_t words_name_bytes(const char *text);

/* `$NAME` as a word becomes the words of its value, `${NAME}` anywhere the value, `$$` a dollar. */
struct list words_expand(const struct list *words, const struct list *environment);

/* Sets or replaces NAME=VALUE. An invalid assignment is ignored. */
void environment_set(struct list *environment, const char *variable);
/* Returns "" if it is unset. */
const char *environment_get(const struct list *environment, const char *name);

/* Parses `5`, `100ms` or `1min 30s`; `infinity` is NEVER. Returns `otherwise` if invalid. */
uint64_t words_ms(const char *text, uint64_t otherwise);
uint64_t words_us(const char *text, uint64_t otherwise);

/* Parses `TERM`, `SIGTERM`, `SIGRTMIN+3` or `15`. 0: invalid. */
int words_signal(const char *text);
/* Without `SIG`. */
const char *words_signal_name(int number);

#endif
