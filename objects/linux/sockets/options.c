/* Options of sockets. What is in the table is kept and told again; a few change something. */
#include <asm-generic/errno.h>
#include <linux/fcntl.h>
#include <string.h>

#include "objects/linux/files/file.h"
#include "objects/linux/memory/program_memory.h"
#include "objects/linux/sockets/calls.h"
#include "objects/linux/sockets/ip.h"

enum {
    SOCKET = LEVEL_SOCKET,
    IP = LEVEL_IP,
    IP6 = LEVEL_IP6,
    CONTROL = TCP,
    NETLINK = LEVEL_NETLINK
};
enum { ANY, SWITCH, BUFFER }; /* a switch is 0 or 1 */

enum {
    TYPE = 3,
    FAILURE = 4,
    SEND_BUFFER = 7,
    RECEIVE_BUFFER = 8,
    LINGER = 13,
    PEER = 17,
    SEND_LOW_MARK = 19,
    RECEIVE_PATIENCE = 20,
    SEND_PATIENCE = 21,
    ATTACH_FILTER = 26,
    DETACH_FILTER = 27,
    LISTENS = 30,
    SEND_BUFFER_FORCED = 32,
    RECEIVE_BUFFER_FORCED = 33,
    PROTOCOL = 38,
    FAMILY = 39,
    RECEIVE_PATIENCE_NEW = 66,
    SEND_PATIENCE_NEW = 67
};

enum { FIN_PATIENCE = 8, DEFER_ACCEPT = 9, WINDOW_MAX = 10, FACTS = 11, CONGESTION = 13 };
enum { HEAD_OPTIONS = 4, PATH_BYTES = 14, PATH6_BYTES = 24, JOIN6 = 20, LEAVE6 = 21 };

static const struct option {
    int level, number, kind, initial, least, most;
} options[] = {
    {SOCKET, 1, SWITCH, 0, 0, 0},     /* debug */
    {SOCKET, 2, SWITCH, 0, 0, 0},     /* reuse of an address, */
    {SOCKET, 15, SWITCH, 0, 0, 0},    /* ... of a port */
    {SOCKET, 5, SWITCH, 0, 0, 0},     /* no route */
    {SOCKET, 6, SWITCH, 0, 0, 0},     /* broadcast */
    {SOCKET, 9, SWITCH, 0, 0, 0},     /* keep alive */
    {SOCKET, 10, SWITCH, 0, 0, 0},    /* urgent data among the others */
    {SOCKET, 11, SWITCH, 0, 0, 0},    /* no checksum */
    {SOCKET, 12, ANY, 0, 0, 1 << 30}, /* priority */
    {SOCKET, 16, SWITCH, 0, 0, 0},    /* credentials */
    {SOCKET, 18, ANY, 1, 0, INT32_MAX},
    {SOCKET, 29, SWITCH, 0, 0, 0}, /* time stamps */
    {SOCKET, 34, SWITCH, 0, 0, 0},
    {SOCKET, 36, ANY, 0, 0, INT32_MAX},
    {SOCKET, SEND_BUFFER, BUFFER, SEND_BUFFER_BYTES, 4608, 0},
    {SOCKET, RECEIVE_BUFFER, BUFFER, SEND_BUFFER_BYTES, 2304, 0},
    {IP, 1, ANY, 0, INT32_MIN, INT32_MAX}, /* kind of service */
    {IP, 2, ANY, 64, 1, 255},              /* hops */
    {IP, 8, SWITCH, 0, 0, 0},
    {IP, 10, ANY, 1, 0, 5},
    {IP, 11, SWITCH, 0, 0, 0},
    {IP, 12, SWITCH, 0, 0, 0},
    {IP, 13, SWITCH, 0, 0, 0},
    {IP, 20, SWITCH, 0, 0, 0},
    {IP, 33, ANY, 1, 0, 255},
    {IP, 34, SWITCH, 1, 0, 0},
    {IP6, 16, ANY, 64, 0, 255},
    {IP6, 18, ANY, 1, 0, 255},
    {IP6, 19, SWITCH, 1, 0, 0},
    {IP6, 23, ANY, 1, 0, 5},
    {IP6, 25, SWITCH, 0, 0, 0},
    {IP6, 26, SWITCH, 0, 0, 0}, /* no clients of IPv4 */
    {IP6, 49, SWITCH, 0, 0, 0},
    {IP6, 51, SWITCH, 0, 0, 0},
    {IP6, 66, SWITCH, 0, 0, 0},
    {IP6, 67, ANY, 0, 0, 255},
    {IP6, 74, SWITCH, 0, 0, 0},
    {CONTROL, 1, SWITCH, 0, 0, 0}, /* short pieces at once */
    {CONTROL, 2, ANY, 536, 88, 32767},
    {CONTROL, 3, SWITCH, 0, 0, 0},
    {CONTROL, 4, ANY, 7200, 1, 32767}, /* seconds until a silent peer is asked, */
    {CONTROL, 5, ANY, 75, 1, 32767},   /* between two questions, */
    {CONTROL, 6, ANY, 9, 1, 127},      /* and how many */
    {CONTROL, 7, ANY, 6, 1, 127},
    {CONTROL, 8, ANY, 60, INT32_MIN, INT32_MAX},
    {CONTROL, 9, ANY, 0, INT32_MIN, INT32_MAX},
    {CONTROL, 10, ANY, 0, 0, INT32_MAX},
    {CONTROL, 12, SWITCH, 1, 0, 0},
    {CONTROL, 18, ANY, 0, 0, INT32_MAX},
    {CONTROL, 36, SWITCH, 0, 0, 0}, /* tell how much is left to read */
    {SOCKET, 35, SWITCH, 0, 0, 0},  /* time stamps in nanoseconds */
    {IP, 15, SWITCH, 0, 0, 0},      /* bind to an address that is not there yet */
    {IP6, 78, SWITCH, 0, 0, 0},
    {IP6, 62, SWITCH, 0, 0, 0}, /* no pieces */
    /* Hints, which Linux need not follow either. */
    {SOCKET, 46, ANY, 0, 0, INT32_MAX},          /* how long to poll */
    {SOCKET, 47, ANY, -1, INT32_MIN, INT32_MAX}, /* pace */
    {SOCKET, 49, ANY, -1, INT32_MIN, INT32_MAX}, /* processor */
    {IP, 24, SWITCH, 0, 0, 0},                   /* choose the port late */
    {IP6, 70, SWITCH, 1, 0, 0},                  /* labels of flows */
    {CONTROL, 16, SWITCH, 0, 0, 0},              /* thin streams */
    {CONTROL, 23, ANY, 0, 0, INT32_MAX},         /* data with the first segment, taken */
    {CONTROL, 30, SWITCH, 0, 0, 0},              /* ... and sent */
    {CONTROL, 25, ANY, 0, INT32_MIN, INT32_MAX}, /* how much may wait unsent */
    /* Of groups: they have one interface, and nothing comes from them. */
    {IP, 32, ANY, 0, INT32_MIN, INT32_MAX},
    {IP, 49, SWITCH, 1, 0, 0},
    {IP6, 17, ANY, 0, 0, LINK_WIRE},
    {IP6, 29, SWITCH, 1, 0, 0},
    {NETLINK, 1, ANY, 0, 1, 64},
    {NETLINK, 2, ANY, 0, 1, 64},
    {NETLINK, 3, SWITCH, 0, 0, 0},
    {NETLINK, 11, SWITCH, 0, 0, 0}, /* errors may come with a text */
};

_Static_assert(sizeof options / sizeof *options <= OPTIONS_MAX, "each has a place");

static bool has_level(const struct socket *socket, int level)
{
    return level == SOCKET || (level == IP && socket_is_ip(socket)) ||
           (level == IP6 && socket->family == FAMILY_IP6) ||
           (level == CONTROL && socket->kind == KIND_TCP) ||
           (level == NETLINK && socket->kind == KIND_NETLINK);
}

static int place_of(const struct socket *socket, int level, int number)
{
    bool known = has_level(socket, level);
    for (unsigned i = 0; known && i < sizeof options / sizeof *options; i++) {
        if (options[i].level == level && options[i].number == number)
            return (int)i;
    }
    return -1;
}

void options_init(struct socket *socket)
{
    for (unsigned i = 0; i < sizeof options / sizeof *options; i++)
        socket->values[i] = options[i].initial;
}

int option_value(const struct socket *socket, int level, int option)
{
    int place = place_of(socket, level, option);
    return place < 0 ? 0 : socket->values[place];
}

static int64_t unknown(const struct socket *socket, int level)
{
    return level == SOCKET || socket->family != FAMILY_UNIX ? -ENOPROTOOPT : -EOPNOTSUPP;
}

/* --- Setting ---------------------------------------------------------------------------------- */

static int64_t note_change(struct socket *socket, int level, int option, int value)
{
    const struct socket_kind *kind = kind_of(socket);
    return kind->set == NULL ? 0 : kind->set(socket, level, option, value);
}

/* Seconds and microseconds. One that is negative has passed already. */
static int64_t set_patience(uint64_t *patience_ns, const int64_t time[2], uint32_t bytes)
{
    if (bytes < 16)
        return -EINVAL;
    if (time[1] < 0 || time[1] >= 1000000)
        return -EDOM;
    uint64_t ns = (uint64_t)time[0] * 1000000000u + (uint64_t)time[1] * 1000;
    *patience_ns = time[0] < 0 ? 1 : time[0] > INT64_MAX / 1000000000 ? 0 : ns;
    return 0;
}

static int64_t set_linger(struct socket *socket, const int32_t *told, uint32_t bytes)
{
    if (bytes < 8)
        return -EINVAL;
    socket->linger[0] = told[0] != 0;
    socket->linger[1] = told[0] != 0 ? told[1] : socket->linger[1];
    return note_change(socket, SOCKET, LINGER, told[0] != 0 && told[1] == 0);
}

static const char congestion[2][16] = {"cubic", "reno"};

/* Both names are known, and mean the same here. */
static int64_t set_congestion(struct socket *socket, const char *name, uint32_t bytes)
{
    for (unsigned i = 0; i < 2; i++) {
        size_t length = strlen(congestion[i]);
        if (bytes >= length && memcmp(name, congestion[i], length) == 0 &&
            (bytes == length || name[length] == 0)) {
            socket->congestion = i;
            return 0;
        }
    }
    return -ENOENT;
}

/* Which packets pass is not looked at: all do. */
static int64_t set_filter(struct socket *socket, bool attach, uint32_t bytes)
{
    if (attach ? bytes != 16 : !socket->has_filter)
        return attach ? -EINVAL : -ENOENT;
    socket->has_filter = attach;
    return 0;
}

/* Some have bounds that depend on more than the number. */
static int64_t bound_of_tcp(const struct socket *socket, int option, int *wanted)
{
    if (option == FIN_PATIENCE)
        *wanted = *wanted < 0 ? -1 : *wanted == 0 ? 60 : *wanted > 120 ? 120 : *wanted;
    if (option == DEFER_ACCEPT && *wanted < 0)
        *wanted = 0;
    if (option == WINDOW_MAX && *wanted == 0 && kind_of(socket)->phase(socket) != PHASE_CLOSED)
        return -EINVAL;
    if (option == WINDOW_MAX && *wanted != 0 && *wanted < 1152)
        *wanted = 1152;
    return 0;
}

static int buffer_bytes(const struct option *option, int wanted, bool forced)
{
    if (!forced && (unsigned)wanted > BUFFER_BYTES_MAX)
        wanted = BUFFER_BYTES_MAX;
    if (wanted < 0)
        wanted = 0;
    wanted = wanted > INT32_MAX / 2 ? INT32_MAX / 2 : wanted;
    return 2 * wanted < option->least ? option->least : 2 * wanted;
}

/* One of the table. */
static int64_t set_known(struct socket *socket, int place, bool forced, const int32_t *value,
                         uint32_t bytes)
{
    const struct option *known = &options[place];
    int wanted = 0;
    if (bytes >= sizeof wanted)
        wanted = *value;
    else if (known->level == IP && bytes > 0)
        wanted = *(const uint8_t *)value;
    else
        return -EINVAL;
    if (known->kind == SWITCH)
        wanted = wanted != 0;
    else if (known->kind == BUFFER)
        wanted = buffer_bytes(known, wanted, forced);
    else if (wanted == -1 && (known->level == IP || known->level == IP6))
        wanted = known->initial;
    else if (wanted < known->least || wanted > known->most)
        return -EINVAL;
    int64_t error = known->level == CONTROL ? bound_of_tcp(socket, known->number, &wanted) : 0;
    if (known->level == IP6 && known->number == ONLY_IP6 && ip_has_port(socket))
        error = -EINVAL;
    if (error != 0)
        return error;
    socket->values[place] = wanted;
    return note_change(socket, known->level, known->number, wanted);
}

static int64_t set_of_socket(struct socket *socket, int option, const int32_t *value,
                             uint32_t bytes)
{
    struct file *file = socket->file;
    bool forced = option == SEND_BUFFER_FORCED || option == RECEIVE_BUFFER_FORCED;
    switch (option) {
    case RECEIVE_PATIENCE:
    case RECEIVE_PATIENCE_NEW:
        return set_patience(&file->read_patience_ns, (const int64_t *)(const void *)value, bytes);
    case SEND_PATIENCE:
    case SEND_PATIENCE_NEW:
        return set_patience(&file->write_patience_ns, (const int64_t *)(const void *)value, bytes);
    case LINGER:
        return set_linger(socket, value, bytes);
    case ATTACH_FILTER:
    case DETACH_FILTER:
        return set_filter(socket, option == ATTACH_FILTER, bytes);
    default:
        break;
    }
    if (forced && !identity_can(identity_current(), CAN_ADMINISTER_NETWORK))
        return -EPERM;
    if (forced)
        option = option == SEND_BUFFER_FORCED ? SEND_BUFFER : RECEIVE_BUFFER;
    int place = place_of(socket, SOCKET, option);
    return place < 0 ? -ENOPROTOOPT : set_known(socket, place, forced, value, bytes);
}

int64_t linux_setsockopt(int number, int level, int option, uint64_t told, uint32_t bytes)
{
    int64_t error;
    int32_t value[4] __attribute__((aligned(8))) = {0};
    struct socket *socket = socket_of_number(number, &error);
    if (error != 0)
        return error;
    if ((int32_t)bytes < 0)
        return -EINVAL;
    if (!program_take(value, told, bytes < sizeof value ? bytes : sizeof value))
        return -EFAULT;
    if (level == SOCKET)
        return set_of_socket(socket, option, value, bytes);
    if (level == TCP && option == CONGESTION && socket->kind == KIND_TCP)
        return set_congestion(socket, (const char *)value,
                              bytes < sizeof value ? bytes : sizeof value);
    if (level == IP && (option == 35 || option == 36)) /* groups of machines: there are none */
        return bytes < 8 || (*value & 0xf0) != 0xe0 ? -EINVAL : -ENODEV;
    if (level == IP6 && (option == JOIN6 || option == LEAVE6) && has_level(socket, level))
        return bytes < 20 || (*value & 0xff) != 0xff ? -EINVAL : -ENODEV;
    if (level == IP && option == HEAD_OPTIONS && bytes == 0 && has_level(socket, level))
        return 0; /* none, as always */
    int place = place_of(socket, level, option);
    return place < 0 ? unknown(socket, level) : set_known(socket, place, false, value, bytes);
}

/* --- Telling ---------------------------------------------------------------------------------- */

static int64_t tell(const void *told, uint32_t told_bytes, void *value, uint32_t *bytes)
{
    if ((int32_t)*bytes < 0)
        return -EINVAL;
    *bytes = *bytes < told_bytes ? *bytes : told_bytes;
    memcpy(value, told, *bytes);
    return 0;
}

static int64_t tell_patience(uint64_t ns, void *value, uint32_t *bytes)
{
    int64_t time[2] = {(int64_t)(ns / 1000000000u), (int64_t)(ns % 1000000000u / 1000)};
    return tell(time, sizeof time, value, bytes);
}

static int64_t tell_of_socket(struct socket *socket, int option, void *value, uint32_t *bytes)
{
    const struct file *file = socket->file;
    const struct socket_kind *kind = kind_of(socket);
    int told;
    switch (option) {
    case RECEIVE_PATIENCE:
    case RECEIVE_PATIENCE_NEW:
        return tell_patience(file->read_patience_ns, value, bytes);
    case SEND_PATIENCE:
    case SEND_PATIENCE_NEW:
        return tell_patience(file->write_patience_ns, value, bytes);
    case LINGER:
        return tell(socket->linger, sizeof socket->linger, value, bytes);
    case PEER:
        return tell(&socket->peer, sizeof socket->peer, value, bytes);
    case SEND_LOW_MARK:
        told = 1;
        break;
    case TYPE:
        told = socket->type;
        break;
    case FAMILY:
        told = socket->family;
        break;
    case PROTOCOL:
        told = socket->protocol;
        break;
    case LISTENS:
        told = socket->listens;
        break;
    case FAILURE:
        told = kind->take_failure == NULL ? 0 : kind->take_failure(socket);
        break;
    default:
        return -ENOPROTOOPT;
    }
    return tell(&told, sizeof told, value, bytes);
}

/* What TCP knows of the connection; most is a guess that is good enough for programs that look. */
static int64_t tell_facts(const struct socket *socket, void *value, uint32_t *bytes)
{
    uint32_t facts[OPTION_WORDS_MAX] = {0};
    facts[0] = kind_of(socket)->phase(socket);
    facts[2] = facts[3] = 200000; /* microseconds until something is sent again */
    facts[4] = facts[5] = facts[21] = 1460;
    facts[15] = 1500;
    facts[17] = 100; /* there and back, and how much that varies */
    facts[18] = 50;
    facts[19] = INT32_MAX;
    facts[20] = 10; /* segments under way */
    return tell(facts, sizeof facts, value, bytes);
}

static int64_t tell_any(struct socket *socket, int level, int option, void *value, uint32_t *bytes)
{
    int place = place_of(socket, level, option);
    if (level == IP6 && socket->family == FAMILY_IP)
        return -EOPNOTSUPP;
    if (place >= 0 && level == IP && *bytes > 0 && *bytes < 4 && socket->values[place] < 256) {
        *(uint8_t *)value = (uint8_t)socket->values[place];
        *bytes = 1;
        return 0;
    }
    if (place >= 0)
        return tell(&socket->values[place], sizeof socket->values[place], value, bytes);
    if (level == TCP && option == CONGESTION && socket->kind == KIND_TCP)
        return tell(congestion[socket->congestion], sizeof congestion[0], value, bytes);
    if (level == TCP && option == FACTS && socket->kind == KIND_TCP)
        return tell_facts(socket, value, bytes);
    if (level == IP && option == HEAD_OPTIONS && has_level(socket, level))
        return tell("", 0, value, bytes);
    if (option == (level == IP ? PATH_BYTES : PATH6_BYTES) && (level == IP || level == IP6) &&
        has_level(socket, level)) {
        const int32_t told = (int32_t)ip_packet_bytes_max(socket);
        return told < 0 ? told : tell(&told, sizeof told, value, bytes);
    }
    return level == SOCKET ? tell_of_socket(socket, option, value, bytes) : unknown(socket, level);
}

int64_t linux_getsockopt(int number, int level, int option, uint64_t told, uint64_t room_at)
{
    int64_t error;
    uint32_t bytes, value[OPTION_WORDS_MAX];
    struct socket *socket = socket_of_number(number, &error);
    if (error != 0)
        return error;
    if (!program_take(&bytes, room_at, sizeof bytes))
        return -EFAULT;
    error = tell_any(socket, level, option, value, &bytes);
    if (error != 0)
        return error;
    bool given = program_give(told, value, bytes) && program_give(room_at, &bytes, sizeof bytes);
    return given ? 0 : -EFAULT;
}
