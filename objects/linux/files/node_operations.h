/* Operations of nodes whose content is generated on demand, like Linux's inode_operations.
 *
 * The file system that makes such nodes defines the functions below. A node holds only a number,
 * `made`, because state that outlives a live update must hold no pointer to code. */
#ifndef OBJECTS_LINUX_FILES_NODE_OPERATIONS_H
#define OBJECTS_LINUX_FILES_NODE_OPERATIONS_H

#include <stddef.h>
#include <stdint.h>

struct file_kind;
struct node;
struct spot;

/* A member is NULL where the node behaves like a stored one. */
struct node_operations {
    /* Brings the entries of a directory up to date. Nobody else adds any. */
    void (*list)(struct node *folder);
    /* Comes with `list`, and does that at least for one name. */
    void (*lookup)(struct node *folder, const char *name);
    /* What open(2) gives, unless the node has a `device`. */
    const struct file_kind *kind;
    /* The text of a symbolic link. Returns its bytes, or a negative error number. */
    int64_t (*read_link)(const struct node *link, char *text, size_t bytes_max);
    /* Where a magic link leads. Returns 0, or a negative error number. */
    int64_t (*follow)(const struct node *link, struct spot *target);
    /* The process that the node stands for in pidfd_send_signal(2); 0: none. */
    int (*process_id)(const struct node *node);
};

/* Never NULL. */
const struct node_operations *node_operations_of(const struct node *node);

/* Adds the generated nodes to the tree, unless they are there. */
void generated_nodes_init(void);
/* Adds those that a world of an earlier release lacks. */
void generated_nodes_update(void);
/* The root of a new proc for the caller's PID namespace, which is not the first. The caller mounts
 * it. NULL: there is no memory. */
struct node *generated_nodes_new_proc(void);

#endif
