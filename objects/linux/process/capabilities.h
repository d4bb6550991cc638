/* Capabilities: the parts of root's rights that a task has, and what becomes of them when it begins a
 * program. All is as capabilities(7) has it. */
#ifndef OBJECTS_LINUX_PROCESS_CAPABILITIES_H
#define OBJECTS_LINUX_PROCESS_CAPABILITIES_H

#include <linux/securebits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct credentials;
struct inode;

/* The identity has the users for a new program. `program` NULL: its file lends nothing.
 * `no_new_privs`: it is permitted no capability that it was not permitted before. */
void capabilities_begin(struct credentials *cred, const struct inode *program, bool no_new_privs);
/* Whether it can be the value of a file's XATTR_NAME_CAPS. */
bool capabilities_fit_file(const void *value, size_t bytes);
/* Of prctl, with its four values. -ENOSYS: it asks for something else. */
int64_t capabilities_control(int what, const uint64_t values[4]);

#endif
