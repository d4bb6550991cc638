/* Words of a unit's lines, as systemd.syntax(7) and systemd.service(5) have them. */
#ifndef OBJECTS_PROGRAMS_SYSTEMCTL_WORDS_H
#define OBJECTS_PROGRAMS_SYSTEMCTL_WORDS_H

#include <stdint.h>
#include <sys/resource.h>

#include "objects/programs/systemctl/pool.h"

#define NEVER UINT64_MAX

/* Add the words of `line`: blanks part them, but in quotes; escapes are those of C. */
void words_add(struct list *words, const char *line);

/* Add the commands of an Exec line as they are written: a `;` that is a word separates them. */
void words_add_commands(struct list *commands, const char *line);

/* In capitals. */
const char *words_upper(const char *text);

/* A text that is no boolean says neither. */
bool words_say_yes(const char *text);
bool words_say_no(const char *text);

/* Of `BOTH` or `SOFT:HARD`, each a number or `infinity`. False: it is neither. */
bool words_limit(const char *text, struct rlimit *limit);

/* How many bytes at its start can be a variable's name. */
size_t words_name_bytes(const char *text);

/* `$NAME` as a word becomes the words of its value, `${NAME}` anywhere the value, `$$` a dollar. */
struct list words_expand(const struct list *words, const struct list *environment);

/* NAME=VALUE, in place of the one of that name. What is none is left out. */
void environment_set(struct list *environment, const char *variable);
/* "": there is none. */
const char *environment_get(const struct list *environment, const char *name);

/* Of a text as `5`, `100ms` or `1min 30s`; `infinity` is NEVER. `otherwise`: it is none. */
uint64_t words_ms(const char *text, uint64_t otherwise);

/* Of `TERM`, `SIGTERM`, `SIGRTMIN+3` or `15`. 0: it is none. */
int words_signal(const char *text);
/* Without `SIG`. */
const char *words_signal_name(int number);

#endif
