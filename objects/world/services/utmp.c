#include "objects/world/services/utmp.h"

#include <assert.h>
#include <linux/stat.h>
#include <string.h>

#include "objects/linux/files/tree.h"
#include "objects/world/services/limits.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"

enum { LOGIN_PROCESS = 6, USER_PROCESS = 7, DEAD_PROCESS = 8 };

struct utmp {
    int16_t type, padding;
    int32_t process;
    char line[32], id[4], user[32], host[256]; /* a full one has no zero */
    int32_t exit, session;
    uint32_t seconds, microseconds;
    char unused[36];
};

static_assert(sizeof(struct utmp) == 384, "as glibc has it on x86-64");

static struct inode *file_at(const char *path)
{
    struct inode *inode = own_inode(path, true);
    return inode != NULL && S_ISREG(inode->mode) && inode->generator == 0 ? inode : NULL;
}

static bool read_record(const struct inode *file, uint64_t index, void *record)
{
    return file != NULL && index < UTMP_RECORDS_MAX &&
           inode_read(file, index * sizeof(struct utmp), record, sizeof(struct utmp)) ==
               sizeof(struct utmp);
}

static void write_record(struct inode *file, uint64_t index, const struct utmp *record)
{
    (void)inode_write(file, index * sizeof *record, record, sizeof *record);
    inode_touch(file);
}

static void store(uint64_t index, struct utmp record)
{
    struct inode *present = file_at(SERVICES_UTMP), *past = file_at("/var/log/wtmp");
    const uint64_t now_us = inode_now_ns() / 1000;
    record.seconds = (uint32_t)(now_us / 1000000);
    record.microseconds = (uint32_t)(now_us % 1000000);
    if (present != NULL && index < UTMP_RECORDS_MAX)
        write_record(present, index, &record);
    if (past != NULL && past->size < WTMP_BYTES_MAX)
        write_record(past, past->size / sizeof record, &record);
}

static void copy_word(char *field, size_t room, const char *text)
{
    const size_t bytes = strcspn(text, " ");
    memcpy(field, text, bytes < room ? bytes : room);
}

void utmp_log_in(int process, const struct inode *terminal, const char *user, const char *host)
{
    struct utmp record = {.type = USER_PROCESS, .process = process, .session = process}, other;
    const struct inode *file = file_at(SERVICES_UTMP);
    char path[32];
    const size_t bytes = inode_path(terminal, path, sizeof path);
    uint64_t index = 0;
    if (bytes <= strlen("/dev/"))
        return;
    copy_word(record.line, sizeof record.line, path + strlen("/dev/"));
    copy_word(record.id, sizeof record.id, path + bytes - sizeof record.id);
    copy_word(record.user, sizeof record.user, user);
    copy_word(record.host, sizeof record.host, host);
    while (read_record(file, index, &other) &&
           memcmp(other.line, record.line, sizeof record.line) != 0)
        index++;
    store(index, record);
}

void utmp_log_out(int process)
{
    const struct inode *file = file_at(SERVICES_UTMP);
    struct utmp record;
    for (uint64_t index = 0; read_record(file, index, &record); index++) {
        if ((record.type != USER_PROCESS && record.type != LOGIN_PROCESS) ||
            record.process != process)
            continue;
        record.type = DEAD_PROCESS;
        memset(record.user, 0, sizeof record.user);
        memset(record.host, 0, sizeof record.host);
        store(index, record);
    }
}
