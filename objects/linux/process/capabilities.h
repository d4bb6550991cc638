/* Capability sets and their transformation during execve(2), as in capabilities(7). */
#ifndef OBJECTS_LINUX_PROCESS_CAPABILITIES_H
#define OBJECTS_LINUX_PROCESS_CAPABILITIES_H

#include <linux/securebits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct credentials;
struct inode;

/* Call at exec, once the new ids are set. `program` NULL: ignore file capabilities. `no_new_privs`:
 * the permitted set cannot grow. */
void capabilities_begin(struct credentials *cred, const struct inode *program, bool no_new_privs);
/* Whether it can be the value of a file's XATTR_NAME_CAPS. */
bool capabilities_fit_file(const void *value, size_t bytes);
/* Handles the capability options of prctl(2). -ENOSYS: any other option. */
int64_t capabilities_control(int what, const uint64_t values[4]);

#endif
