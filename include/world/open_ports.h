/* A world's list of open ports (docs/networking.md). This structure is the content of its file, the
 * layer's state, and the reply to `set open-ports`.
 *
 * The command uploads OPEN_PORTS_NEXT, and `set open-ports-next` renames and applies it. The world
 * reads OPEN_PORTS_FILE again at each boot. */
#ifndef EIDOLON_OPEN_PORTS_H
#define EIDOLON_OPEN_PORTS_H

#include <assert.h>
#include <stdbool.h>
#include <stdint.h>

#define OPEN_PORTS_FILE "/etc/eidolon/open-ports"
#define OPEN_PORTS_NEXT OPEN_PORTS_FILE ".next"
#define OPEN_PORTS_MAGIC 0x3154524fu /* "ORT1" */

/* Each SYN and each datagram is compared with all rules. */
enum { OPEN_PORTS_RULES_MAX = 128 };

struct open_ports_rule {
    uint8_t source[16]; /* in network byte order */
    uint16_t first_port, last_port;
    uint8_t protocol;     /* IPPROTO_TCP or IPPROTO_UDP */
    uint8_t source_bytes; /* 4: IPv4; 16: IPv6; 0: any source of either */
    uint8_t prefix_bits;
    uint8_t reserved;
};

struct open_ports {
    uint32_t magic;
    uint16_t is_filtering; /* 0: there is no list, and all ports are open */
    uint16_t count;
    struct open_ports_rule rules[OPEN_PORTS_RULES_MAX];
};

static_assert(sizeof(struct open_ports) == 8 + 24 * OPEN_PORTS_RULES_MAX, "a stored format");

static inline bool open_ports_is_valid(const struct open_ports *list)
{
    if (list->magic != OPEN_PORTS_MAGIC || list->count > OPEN_PORTS_RULES_MAX) {
        return false;
    }
    for (const struct open_ports_rule *rule = list->rules; rule < list->rules + list->count;
         rule++) {
        if (rule->source_bytes > sizeof rule->source ||
            rule->prefix_bits > 8 * rule->source_bytes) {
            return false;
        }
    }
    return true;
}

#endif
