/* A quick query of a Linux world, for `status`: whether it has a root file system, and what uses
 * its memory (objects/linux/memory/budget.h). */
#ifndef EIDOLON_COMMAND_SYSTEM_LOOK_H
#define EIDOLON_COMMAND_SYSTEM_LOOK_H

#include <stdbool.h>
#include <stdint.h>

struct cluster;

enum system_state { SYSTEM_UNKNOWN, SYSTEM_MISSING, SYSTEM_THERE };
/* UNTOLD: the world's code predates Python support. RIVALLED: its files have another version. */
enum system_python { PYTHON_UNTOLD, PYTHON_MISSING, PYTHON_THERE, PYTHON_RIVALLED };
/* /dev/urandom (objects/linux/files/random.h). BROKEN: the world's code is older than 0.3.0;
 * WAS_BROKEN: it was, and `upgrade` has not warned the owner yet. */
enum system_random { RANDOM_BROKEN, RANDOM_WAS_BROKEN, RANDOM_GOOD };
enum { SYSTEM_PROGRAMS_MAX = 16, SYSTEM_PROGRAM_NAME_BYTES = 16, SYSTEM_PORTS_BYTES = 256 };
enum { SYSTEM_FAILED_MAX = 16, SYSTEM_UNIT_BYTES = 128, SYSTEM_WORD_BYTES = 16 };
enum { SYSTEM_TABLES_MAX = 64, SYSTEM_TABLE_NAME_BYTES = 32 };

struct system_look {
    enum system_state state;         /* UNKNOWN: the world did not answer in time */
    char release[SYSTEM_WORD_BYTES]; /* of its Linux layer; empty: it does not say */
    enum system_python python;
    unsigned python_minor;    /* 0: unknown */
    bool python_is_due;       /* its interpreters lack the fixes of this release, */
    unsigned python_outdated; /* ... and so many other processes */
    uint64_t python_bytes;    /* that `object upgrade` would free; only from system_ask_python */
    enum system_random random;
    enum { SCREEN_UNTOLD, SCREEN_ON_REQUEST, SCREEN_AT_BOOT } screen; /* UNTOLD: older code */
    bool python_starts; /* Python is being prestarted, and is not ready yet */
    bool has_services;  /* its root file system came with settings; `ports` are its image's */
    char ports[SYSTEM_PORTS_BYTES];
    unsigned cold_point; /* the restore point whose files a cold reboot has brought; 0: none */
    unsigned boots;      /* 0: the world's code can neither reboot nor report services */
    char boot_state[SYSTEM_WORD_BYTES], manager[SYSTEM_WORD_BYTES]; /* world/boot/boot.h */
    enum { FAILURES_UNKNOWN, FAILURES_CHANGE, FAILURES_REPORTED } failures;
    unsigned failed_count, failed_named;
    char failed[SYSTEM_FAILED_MAX][SYSTEM_UNIT_BYTES];
    bool memory_reported; /* not by the code of release 0.2.0 */
    uint64_t files_bytes, programs_bytes, own_bytes, free_bytes;
    unsigned processes, count; /* the total; the largest ones, listed in `programs` */
    struct system_program {
        unsigned id;
        uint64_t bytes;
        char name[SYSTEM_PROGRAM_NAME_BYTES];
    } programs[SYSTEM_PROGRAMS_MAX];
    unsigned cpus;      /* that new programs see; 0: the code is older than release 0.14 */
    bool waits_for_cpu; /* programs would gain from more cores */
    bool admits_admins; /* since release 0.14 */
    bool supports_vlan; /* since release 0.13 */
    bool offers_tables; /* since release 0.11 */
    unsigned table_count;
    struct system_table {
        char name[SYSTEM_TABLE_NAME_BYTES];
        uint64_t used, limit;
    } tables[SYSTEM_TABLES_MAX];
};

/* Ask the world behind this port of 127.0.0.1; 0: there is none. */
void system_look(unsigned port, unsigned within_ms, struct system_look *out);

/* Add the rows of /proc/slabinfo to a result of system_look, if the world offers them. */
void system_look_add_tables(unsigned port, unsigned within_ms, struct system_look *look);

/* Does it answer at all? */
bool system_answers(unsigned port, unsigned within_ms);

/* Parse one line of the reply, without its newline. */
void system_look_take_line(struct system_look *look, const char *line);

/* Has the world answered, and does it run the code of an earlier release? */
bool system_look_has_earlier_code(const struct system_look *look);

/* If so, warn on standard error. */
void system_look_warn(const struct cluster *cluster, const struct system_look *look);

/* Say what lacks the fixes of this release's Python, if anything does. */
void system_look_print_python_fixes(const struct cluster *cluster, const struct system_look *look);

/* For `status`: print both, Python's version, and the use of memory. */
void system_look_print(const struct cluster *cluster, const struct system_look *look);

#endif
