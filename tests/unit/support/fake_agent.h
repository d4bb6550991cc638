/* A machine for the built-in agent: a disk with a volatile cache, a clock, and a stand-in for the
 * node. For unit tests and the fuzzer. A breach of the platform's contract fails a CHECK.
 *
 * To cut the power at every point of a request:
 *
 *   for (long point = 0; reply == NULL; point++) {
 *       fake_agent_init(&fake, true, bytes);
 *       fake_agent_boot(&fake);
 *       fake.operations_left = point;
 *       reply = fake_agent_ask(&fake, "agent stop");
 *       fake_agent_cut_power(&fake, seed);
 *       fake_agent_boot(&fake);
 *       ...
 *       fake_agent_free(&fake);
 *   } */
#ifndef EIDOLON_TESTS_FAKE_AGENT_H
#define EIDOLON_TESTS_FAKE_AGENT_H

#include "crypto/owner_server.h"
#include "include/disk/boot_owner.h"
#include "replicate/agent/request.h"

/* Seeds for a power cut. Any other keeps, drops or tears each unflushed write at random. */
enum { FAKE_AGENT_DROP_ALL, FAKE_AGENT_KEEP_ALL };

struct fake_agent {
    struct builtin_platform platform;
    struct builtin_agent *agent;
    /* The loader's: node 1 of 3, a world of 32 MiB at 192.168.1.50/24, a store of 128 MiB. */
    struct boot_owner_module module;
    const struct roster *trailer;     /* of that module; NULL: none */
    const struct roster *node_roster; /* likewise */
    struct owner_keys owners;         /* the server's */
    uint8_t seed[32];
    uint64_t now_ns, wall_clock_ns;

    uint8_t *disk; /* as reads see it */
    uint64_t disk_bytes;
    uint64_t store_bytes;   /* each boot sets it from the effective module */
    long operations_left;   /* the disk is silent after so many writes and flushes; -1: never */
    struct disk_extent bad; /* reads and writes here fail */
    bool fails_flushes;
    unsigned full_submits; /* so many get FULL */
    unsigned writes, flushes;

    bool node_runs, has_rebooted, has_monitor, has_follow_key;
    unsigned busy_stops;     /* so many calls of stop_node return false */
    const char *node_answer; /* a line before each `ok` of the node; NULL: none */
    char node_line[256];     /* its last command */
    unsigned node_lines;

    uint64_t requests, replies, reply_ticket;
    char reply[OWNER_ANSWER_BYTES_MAX + 1];
    uint8_t reply_data[OWNER_DATA_BYTES_MAX];
    size_t reply_data_bytes;

    /* Private. */
    struct block_request *in_flight[2];
    unsigned writes_at_submit[2], in_flight_count;
    struct fake_agent_write *unflushed;
    size_t unflushed_count;
    struct {
        void *address;
        size_t bytes;
    } reserved[16];
    unsigned reserved_count;
    uint64_t random;
};

/* A blank disk with a `data` region of this size. Pages that stay unused cost nothing. */
void fake_agent_init(struct fake_agent *fake, bool is_installed, uint64_t data_bytes);
void fake_agent_free(struct fake_agent *fake);

/* Create a new agent, and start the node if it is wanted. Unflushed writes are kept. */
void fake_agent_boot(struct fake_agent *fake);
void fake_agent_cut_power(struct fake_agent *fake, uint64_t seed);

/* Run the loop for so long, or until the agent reboots the machine. */
void fake_agent_run(struct fake_agent *fake, uint64_t duration_ms);

/* Send a request, and run the loop until its reply. NULL: there is none in a minute. */
const char *fake_agent_ask(struct fake_agent *fake, const char *line);
const char *fake_agent_send(struct fake_agent *fake, const char *line, const void *data,
                            size_t bytes);

#endif
