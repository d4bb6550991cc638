/* Capabilities: the parts of root's rights that a task has, and what becomes of them when it begins a
 * program. All is as capabilities(7) has it. */
#ifndef OBJECTS_LINUX_PROCESS_CAPABILITIES_H
#define OBJECTS_LINUX_PROCESS_CAPABILITIES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct identity;
struct node;

/* Linux's securebits. The bit above each locks it. */
enum { ROOT_IS_PLAIN = 1, KEEPS_ALL_WITH_USERS = 4, KEEPS_PERMITTED = 16, NO_MORE_AMBIENT = 64 };

/* The identity has the users for a new program. `program` NULL: its file lends nothing.
 * `gains_nothing`: it is permitted no capability that it was not permitted before. */
void capabilities_begin(struct identity *identity, const struct node *program, bool gains_nothing);
/* Whether it can be the value of a file's ATTRIBUTE_CAPABILITY. */
bool capabilities_fit_file(const void *value, size_t bytes);
/* Of prctl, with its four values. -ENOSYS: it asks for something else. */
int64_t capabilities_control(int what, const uint64_t values[4]);

#endif
