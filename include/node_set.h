/* A set of node numbers. A cluster's numbers can have gaps, so never count from 1 to its size. */
#ifndef EIDOLON_NODE_SET_H
#define EIDOLON_NODE_SET_H

#include <stdbool.h>
#include <stdint.h>

typedef uint32_t node_set; /* bit N: node N, from 1 to 30 */

static inline node_set node_set_of(unsigned node)
{
    return 1u << node;
}

/* Nodes 1 to `count`. */
static inline node_set node_set_up_to(unsigned count)
{
    return (2u << count) - 2;
}

/* `node` may be any number. */
static inline bool node_set_has(node_set set, unsigned node)
{
    return node < 32 && (set & node_set_of(node)) != 0;
}

static inline unsigned node_set_count(node_set set)
{
    unsigned count = 0;
    for (; set != 0; set &= set - 1) {
        count++;
    }
    return count;
}

/* The lowest number above `after`; 0: there is none. */
static inline unsigned node_set_next(node_set set, unsigned after)
{
    const node_set rest = set & ~((2u << after) - 1);
    return rest == 0 ? 0 : (unsigned)__builtin_ctz(rest);
}

/* Does `some` include more than half of `all`? */
static inline bool node_set_is_majority(node_set some, node_set all)
{
    return node_set_count(some & all) > node_set_count(all) / 2;
}

/* Declares `node`. `set` is evaluated in each iteration. */
#define FOR_EACH_NODE(node, set) \
    for (unsigned node = node_set_next(set, 0); (node) != 0; (node) = node_set_next(set, node))

#endif
