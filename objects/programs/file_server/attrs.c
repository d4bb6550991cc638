#include "objects/programs/file_server/attrs.h"

#include <stdio.h>
#include <string.h>

#include "objects/world/login/limits.h"

#define HAS_MORE 0x80000000u
#define DAY_S 86400u
#define HALF_YEAR_S (183L * DAY_S) /* older files are shown with their year */

enum { FIELD_NAME, FIELD_ID = 2, FIELD_HOME = 5, NAME_SHOWN = 32 };

/* --- Attributes ------------------------------------------------------------------------------- */

uint64_t attrs_take_long(struct wire_reader *reader)
{
    uint64_t high = wire_take_number(reader);
    return high << 32 | wire_take_number(reader);
}

void attrs_put_long(struct wire_writer *writer, uint64_t number)
{
    wire_put_number(writer, (uint32_t)(number >> 32));
    wire_put_number(writer, (uint32_t)number);
}

struct wanted attrs_take(struct wire_reader *reader)
{
    struct wanted wanted = {.has = wire_take_number(reader)};
    if ((wanted.has & HAS_SIZE) != 0)
        wanted.bytes = attrs_take_long(reader);
    if ((wanted.has & HAS_OWNER) != 0) {
        wanted.user = wire_take_number(reader);
        wanted.group = wire_take_number(reader);
    }
    if ((wanted.has & HAS_PERMISSIONS) != 0)
        wanted.rights = wire_take_number(reader) & 07777;
    for (unsigned i = 0; i < 2 && (wanted.has & HAS_TIMES) != 0; i++)
        wanted.times[i][0] = wire_take_number(reader);
    uint64_t texts = (wanted.has & HAS_MORE) != 0 ? 2 * (uint64_t)wire_take_number(reader) : 0;
    for (; texts > 0 && !reader->bad; texts--)
        (void)wire_take_text(reader);
    return wanted;
}

void attrs_put(struct wire_writer *writer, const struct stat *facts)
{
    wire_put_number(writer, HAS_SIZE | HAS_OWNER | HAS_PERMISSIONS | HAS_TIMES);
    attrs_put_long(writer, (uint64_t)facts->st_size);
    wire_put_number(writer, facts->st_uid);
    wire_put_number(writer, facts->st_gid);
    wire_put_number(writer, facts->st_mode);
    wire_put_number(writer, (uint32_t)facts->st_atime);
    wire_put_number(writer, (uint32_t)facts->st_mtime);
}

/* --- Users and groups ------------------------------------------------------------------------- */

/* /etc/passwd or /etc/group, as it was when it was first needed. */
static const char *table_of(bool is_group)
{
    static char tables[2][LOGIN_NAMES_BYTES_MAX + 1];
    static bool is_read[2];
    int64_t file = is_read[is_group] ? -1 : CALL(open, is_group ? "/etc/group" : "/etc/passwd", 0);
    is_read[is_group] = true;
    if (file >= 0) {
        (void)system_read(file, tables[is_group], LOGIN_NAMES_BYTES_MAX);
        (void)CALL(close, file);
    }
    return tables[is_group];
}

static struct wire_text field_of(const char *line, unsigned field)
{
    size_t bytes = strcspn(line, ":\n");
    for (; field > 0 && line[bytes] == ':'; field--) {
        line += bytes + 1;
        bytes = strcspn(line, ":\n");
    }
    return (struct wire_text){(const uint8_t *)line, field == 0 ? bytes : 0};
}

/* The field `wanted` of the first line whose field `known` is `text`. */
static struct wire_text look_up(const char *line, unsigned known, struct wire_text text,
                                unsigned wanted)
{
    while (*line != 0) {
        struct wire_text field = field_of(line, known);
        if (field.bytes == text.bytes && memcmp(field.at, text.at, text.bytes) == 0)
            return field_of(line, wanted);
        line += strcspn(line, "\n");
        line += *line != 0;
    }
    return field_of(line, 0);
}

struct wire_text attrs_name_of(uint32_t id, bool is_group)
{
    char number[16];
    int bytes = snprintf(number, sizeof number, "%u", (unsigned)id);
    return look_up(table_of(is_group), FIELD_ID,
                   (struct wire_text){(const uint8_t *)number, (size_t)bytes}, FIELD_NAME);
}

struct wire_text attrs_home_of(struct wire_text name)
{
    return look_up(table_of(false), FIELD_NAME, name, FIELD_HOME);
}

/* --- Lines ------------------------------------------------------------------------------------ */

static void write_name(char text[NAME_SHOWN + 1], uint32_t id, bool is_group)
{
    struct wire_text name = attrs_name_of(id, is_group);
    if (name.bytes == 0)
        (void)snprintf(text, NAME_SHOWN + 1, "%u", (unsigned)id);
    else
        (void)snprintf(text, NAME_SHOWN + 1, "%.*s", (int)name.bytes, (const char *)name.at);
}

static void write_mode(char text[11], uint32_t mode)
{
    text[0] = "?pc?d?b?-?l?s???"[mode >> 12 & 15];
    for (unsigned i = 0; i < 9; i++)
        text[1 + i] = "-r-w-x"[i % 3 * 2 + (mode >> (8 - i) & 1)];
    for (unsigned i = 0; i < 3; i++) { /* set user, set group, sticky */
        if ((mode >> (11 - i) & 1) != 0)
            text[3 + 3 * i] = (i < 2 ? "Ss" : "Tt")[text[3 + 3 * i] == 'x'];
    }
    text[10] = 0;
}

static unsigned days_of(unsigned year, unsigned month)
{
    static const uint8_t days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    bool is_leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return days[month] + (month == 1 && is_leap ? 1u : 0u);
}

/* In UTC. The worlds' C library has no calendar. */
static void write_time(char *text, size_t bytes, uint32_t changed_s)
{
    static const char months[][4] = {"Jan", "Feb", "Mar", "Apr", "May", "Jun",
                                     "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"};
    unsigned year = 1970, month = 0, day = changed_s / DAY_S, minute = changed_s % DAY_S / 60;
    while (day >= days_of(year, month)) {
        day -= days_of(year, month);
        month = (month + 1) % 12;
        year += month == 0;
    }
    int64_t age_s = CALL(time, 0) - changed_s;
    if (age_s >= 0 && age_s < HALF_YEAR_S)
        (void)snprintf(text, bytes, "%s %2u %02u:%02u", months[month], day + 1, minute / 60,
                       minute % 60);
    else
        (void)snprintf(text, bytes, "%s %2u %5u", months[month], day + 1, year);
}

void attrs_put_line(struct wire_writer *writer, const struct stat *facts, const char *name)
{
    char line[ATTRS_LINE_BYTES_MORE + NAME_MAX], mode[11], changed[24];
    char user[NAME_SHOWN + 1], group[NAME_SHOWN + 1];
    write_mode(mode, facts->st_mode);
    write_name(user, facts->st_uid, false);
    write_name(group, facts->st_gid, true);
    write_time(changed, sizeof changed, (uint32_t)facts->st_mtime);
    (void)snprintf(line, sizeof line, "%s %4u %-8s %-8s %8lu %s %.255s", mode,
                   (unsigned)facts->st_nlink, user, group, (unsigned long)facts->st_size, changed,
                   name);
    wire_put_word(writer, line);
}
