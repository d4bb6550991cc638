#include "objects/programs/systemctl/sandbox/calls.h"

#include <errno.h>
#include <fcntl.h>
#include <sched.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/shm.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include "objects/programs/common/base.h"
#include "objects/programs/systemctl/sandbox/call_names.h"
#include "objects/programs/systemctl/sandbox/sandbox.h"
#include "objects/programs/systemctl/words.h"

/* As seccomp(2) has them; this C library has no header of them. */
enum { LOAD = 0x20, AND = 0x54, IF_EQUAL = 0x15, IF_ABOVE = 0x25, IF_ANY = 0x45, RETURN = 0x06 };
enum { NUMBER_AT = 0, ARGUMENTS_AT = 16, MODE_FILTER = 2, ERROR_MAX = 4095, CALL_FCHMODAT2 = 452 };
#define ALLOW 0x7fff0000u
#define KILL 0x80000000u
#define FAIL(error) (0x50000u | (uint32_t)(error))

/* A world runs only calls of x86-64, so no filter tests the architecture. */
static struct {
    struct instruction {
        uint16_t code;
        uint8_t if_true, if_false;
        uint32_t value;
    } instructions[2 * CALL_NUMBERS + 2]; /* enough if each call differs from the one before */
    uint16_t count;
} filter;

/* --- Filters ---------------------------------------------------------------------------------- */

static void add(uint16_t code, uint32_t value, uint8_t if_true, uint8_t if_false)
{
    filter.instructions[filter.count++] = (struct instruction){code, if_true, if_false, value};
}

/* The call fails if `argument & mask` is `value`. */
static void refuse_if(uint32_t call, uint32_t argument, uint32_t mask, uint32_t value, int error)
{
    add(LOAD, NUMBER_AT, 0, 0);
    add(IF_EQUAL, call, 0, 4);
    add(LOAD, ARGUMENTS_AT + 8 * argument, 0, 0);
    add(AND, mask, 0, 0);
    add(IF_EQUAL, value, 0, 1);
    add(RETURN, FAIL(error), 0, 0);
}

static void refuse_bits(uint32_t call, uint32_t argument, uint32_t bits)
{
    refuse_if(call, argument, bits, bits, EPERM);
}

static void refuse(uint32_t call, int error)
{
    refuse_if(call, 0, 0, 0, error);
}

/* Returns the action for the loaded value. The last one also serves all higher values. */
static void add_table(const uint32_t *actions, uint32_t count)
{
    for (uint32_t value = 0; value + 1 < count; value++) {
        if (actions[value] != actions[value + 1]) {
            add(IF_ABOVE, value, 1, 0);
            add(RETURN, actions[value], 0, 0);
        }
    }
    add(RETURN, actions[count - 1], 0, 0);
}

/* Without CAP_SYS_ADMIN, a filter implies NoNewPrivileges=. */
static void install(void)
{
    const struct {
        uint16_t count;
        const struct instruction *instructions;
    } program = {filter.count, filter.instructions};
    filter.count = 0;
    if (prctl(PR_SET_SECCOMP, MODE_FILTER, &program, 0, 0) == 0)
        return;
    must(errno == EACCES ? prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) : -1, "filter system calls");
    must(prctl(PR_SET_SECCOMP, MODE_FILTER, &program, 0, 0), "filter system calls");
}

static void fill(uint32_t *values, size_t count, uint32_t value)
{
    for (size_t i = 0; i < count; i++)
        values[i] = value;
}

/* --- Lists of names --------------------------------------------------------------------------- */

enum { FAMILIES = 47, NAMESPACES = 8 };

static const char families[] = /* in the order of their numbers */
    "AF_UNSPEC AF_UNIX AF_INET AF_AX25 AF_IPX AF_APPLETALK AF_NETROM AF_BRIDGE AF_ATMPVC AF_X25 "
    "AF_INET6 AF_ROSE AF_DECnet AF_NETBEUI AF_SECURITY AF_KEY AF_NETLINK AF_PACKET AF_ASH "
    "AF_ECONET AF_ATMSVC AF_RDS AF_SNA AF_IRDA AF_PPPOX AF_WANPIPE AF_LLC AF_IB AF_MPLS AF_CAN "
    "AF_TIPC AF_BLUETOOTH AF_IUCV AF_RXRPC AF_ISDN AF_PHONET AF_IEEE802154 AF_CAIF AF_ALG AF_NFC "
    "AF_VSOCK AF_KCM AF_QIPCRTR AF_SMC AF_XDP AF_MCTP";
static const char namespaces[] = "cgroup ipc net mnt pid user uts time";
static const uint32_t namespace_flags[NAMESPACES] = {CLONE_NEWCGROUP, CLONE_NEWIPC, CLONE_NEWNET,
                                                     CLONE_NEWNS,     CLONE_NEWPID, CLONE_NEWUSER,
                                                     CLONE_NEWUTS,    CLONE_NEWTIME};

/* A line allows its names, or after `~` refuses them. The first line also decides about all others.
 * False: a name is unknown. */
static bool take_names(const char *line, bool is_first, const char *names, uint32_t *actions,
                       size_t count, uint32_t refusal)
{
    const bool refuses = *line == '~';
    struct list words = {0};
    words_add(&words, line + refuses);
    if (is_first)
        fill(actions, count, refuses ? ALLOW : refusal);
    for (size_t i = 0; i < words.count; i++) {
        const char *word = strcmp(words.items[i], "AF_LOCAL") == 0 ? "AF_UNIX" : words.items[i];
        const int index = text_index_in(word, names);
        if (index < 0)
            return false;
        actions[index] = refuses ? refusal : ALLOW;
    }
    return true;
}

static bool take_families(const char *line, bool is_first, uint32_t *actions)
{
    const bool is_none = strcmp(line, "none") == 0;
    return take_names(is_none ? "" : line, is_first || is_none, families, actions, FAMILIES,
                      FAIL(EAFNOSUPPORT));
}

static bool take_namespaces(const char *line, bool is_first, uint32_t *actions)
{
    const char *all = words_say_yes(line) ? "" : words_say_no(line) ? "~" : NULL;
    return take_names(all != NULL ? all : line, is_first || all != NULL, namespaces, actions,
                      NAMESPACES, FAIL(EPERM));
}

bool calls_is_family_list(const char *value)
{
    return take_families(value, true, (uint32_t[FAMILIES]){0});
}

bool calls_is_namespace_list(const char *value)
{
    return take_namespaces(value, true, (uint32_t[NAMESPACES]){0});
}

static void restrict_families(const struct unit *unit)
{
    uint32_t actions[FAMILIES];
    const struct list lines = unit_values(unit, "RestrictAddressFamilies");
    if (lines.count == 0)
        return;
    for (size_t i = 0; i < lines.count; i++)
        (void)take_families(lines.items[i], i == 0, actions);
    add(LOAD, NUMBER_AT, 0, 0);
    add(IF_EQUAL, SYS_socket, 1, 0);
    add(RETURN, ALLOW, 0, 0);
    add(LOAD, ARGUMENTS_AT, 0, 0);
    add_table(actions, FAMILIES);
}

/* A filter cannot read the arguments of clone3(2), and programs fall back to clone(2). */
static void restrict_namespaces(const struct unit *unit)
{
    uint32_t actions[NAMESPACES];
    const struct list lines = unit_values(unit, "RestrictNamespaces");
    const size_t before = filter.count;
    for (size_t i = 0; i < lines.count; i++)
        (void)take_namespaces(lines.items[i], i == 0, actions);
    for (size_t i = 0; i < NAMESPACES && lines.count > 0; i++) {
        if (actions[i] == ALLOW)
            continue;
        refuse_bits(SYS_unshare, 0, namespace_flags[i]);
        refuse_bits(SYS_clone, 0, namespace_flags[i]);
        refuse_bits(SYS_setns, 1, namespace_flags[i]);
    }
    if (filter.count > before) {
        refuse_if(SYS_setns, 1, UINT32_MAX, 0, EPERM);
        refuse(SYS_clone3, ENOSYS);
    }
}

/* --- Switches --------------------------------------------------------------------------------- */

static void refuse_mode_bit(uint32_t bit)
{
    static const uint16_t modes[][2] = {{SYS_chmod, 1},      {SYS_fchmod, 1},  {SYS_fchmodat, 2},
                                        {CALL_FCHMODAT2, 2}, {SYS_mkdir, 1},   {SYS_mkdirat, 2},
                                        {SYS_mknod, 1},      {SYS_mknodat, 2}, {SYS_creat, 1}};
    static const uint16_t flags[][2] = {{SYS_open, 1}, {SYS_openat, 2}}; /* the mode follows */
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++)
        refuse_bits(modes[i][0], modes[i][1], bit);
    for (size_t i = 0; i < sizeof flags / sizeof *flags; i++) {
        add(LOAD, ARGUMENTS_AT + 8u * flags[i][1], 0, 0);
        add(IF_ANY, O_CREAT | (O_TMPFILE & ~O_DIRECTORY), 0, 6); /* else past refuse_bits */
        refuse_bits(flags[i][0], flags[i][1] + 1u, bit);
    }
}

static void restrict_arguments(const struct unit *unit)
{
    if (sandbox_has(unit, "MemoryDenyWriteExecute")) {
        refuse_bits(SYS_mmap, 2, PROT_WRITE | PROT_EXEC);
        refuse_bits(SYS_mprotect, 2, PROT_EXEC);
        refuse_bits(SYS_shmat, 2, SHM_EXEC);
    }
    if (sandbox_has(unit, "RestrictRealtime")) {
        refuse_if(SYS_sched_setscheduler, 1, ~(uint32_t)SCHED_RESET_ON_FORK, SCHED_FIFO, EPERM);
        refuse_if(SYS_sched_setscheduler, 1, ~(uint32_t)SCHED_RESET_ON_FORK, SCHED_RR, EPERM);
        refuse(SYS_sched_setattr, EPERM);
    }
    if (sandbox_has(unit, "RestrictSUIDSGID")) {
        refuse_mode_bit(S_ISUID);
        refuse_mode_bit(S_ISGID);
        refuse(SYS_openat2, ENOSYS);
    }
    if (sandbox_has(unit, "LockPersonality")) {
        add(LOAD, ARGUMENTS_AT, 0, 0);
        add(IF_EQUAL, UINT32_MAX, 7, 0); /* a query, or no change: past `refuse` */
        add(IF_EQUAL, 0, 6, 0);
        refuse(SYS_personality, EPERM);
    }
}

static void restrict_calls(const struct unit *unit)
{
    static const char *const calls[][2] = {
        {"PrivateDevices", "@raw-io"},      {"ProtectClock", "@clock"},
        {"ProtectHostname", "sethostname"}, {"ProtectHostname", "setdomainname"},
        {"ProtectKernelLogs", "syslog"},    {"ProtectKernelModules", "@module"}};
    uint32_t errors[CALL_NUMBERS] = {0};
    for (size_t i = 0; i < sizeof calls / sizeof *calls; i++) {
        if (sandbox_has(unit, calls[i][0]))
            (void)call_names_set(calls[i][1], errors, EPERM);
    }
    for (uint32_t call = 0; call < CALL_NUMBERS; call++) {
        if (errors[call] != 0)
            refuse(call, EPERM);
    }
}

/* --- SystemCallFilter= ------------------------------------------------------------------------ */

/* 0: it is invalid. */
static uint32_t action_of(const char *error)
{
    static const char names[] = "EPERM ENOENT EIO EAGAIN ENOMEM EACCES EINVAL ENOSYS EILSEQ "
                                "EOPNOTSUPP ENOTSUP EAFNOSUPPORT EUCLEAN";
    static const uint8_t numbers[] = {EPERM,   ENOENT,       EIO,    EAGAIN, ENOMEM,
                                      EACCES,  EINVAL,       ENOSYS, EILSEQ, EOPNOTSUPP,
                                      ENOTSUP, EAFNOSUPPORT, EUCLEAN};
    char *end;
    const unsigned long number = strtoul(error, &end, 10);
    const int index = text_index_in(error, names);
    if (strcmp(error, "kill") == 0)
        return KILL;
    if (index >= 0)
        return FAIL(numbers[index]);
    return end != error && *end == 0 && number <= ERROR_MAX ? FAIL(number) : 0;
}

bool calls_is_error(const char *value)
{
    return action_of(value) != 0;
}

static bool take_calls(const char *line, uint32_t *actions, uint32_t refusal)
{
    const bool refuses = *line == '~';
    struct list words = {0};
    words_add(&words, line + refuses);
    for (size_t i = 0; i < words.count; i++) {
        char *error = words.items[i];
        const char *name = strsep(&error, ":");
        const uint32_t action = error != NULL ? action_of(error) : refuses ? refusal : ALLOW;
        if (action == 0 || !call_names_set(name, actions, action))
            return false;
    }
    return true;
}

bool calls_is_filter(const char *value)
{
    const size_t mark = pool_mark();
    const bool is_valid = take_calls(value, (uint32_t[CALL_NUMBERS]){0}, KILL);
    pool_back_to(mark);
    return is_valid;
}

static void filter_calls(const struct unit *unit)
{
    uint32_t actions[CALL_NUMBERS];
    const struct list lines = unit_values(unit, "SystemCallFilter");
    const uint32_t refusal = action_of(unit_value(unit, "SystemCallErrorNumber", "kill"));
    if (lines.count == 0)
        return;
    fill(actions, CALL_NUMBERS, *lines.items[0] == '~' ? ALLOW : refusal);
    (void)call_names_set("@default", actions, ALLOW);
    for (size_t i = 0; i < lines.count; i++)
        (void)take_calls(lines.items[i], actions, refusal);
    add(LOAD, NUMBER_AT, 0, 0);
    add_table(actions, CALL_NUMBERS);
    install();
}

void calls_restrict(const struct unit *unit)
{
    restrict_arguments(unit);
    restrict_calls(unit);
    restrict_namespaces(unit);
    restrict_families(unit);
    if (filter.count > 0) {
        add(RETURN, ALLOW, 0, 0);
        install();
    }
    filter_calls(unit);
}
