#include "objects/programs/file_server/system.h"

#include <stdio.h>
#include <string.h>

/* For short messages. Longer ones bypass them, because a buffer is replicated in each epoch. */
#define BUFFER_BYTES 4096u

struct directory_entry {
    uint64_t number, next;
    uint16_t bytes;
    uint8_t kind;
    char name[];
};

static struct {
    size_t from, end;
    char bytes[BUFFER_BYTES];
} heard, said;
static bool has_failed;

bool text_take_number(const char **text, unsigned base, char end, uint64_t *number)
{
    size_t digits = strspn(*text, base == 8 ? "01234567" : "0123456789");
    if (digits == 0 || digits > 18 || (*text)[digits] != end)
        return false;
    *number = 0;
    for (size_t i = 0; i < digits; i++)
        *number = *number * base + (unsigned)((*text)[i] - '0');
    *text += digits + 1;
    return true;
}

/* --- The end ---------------------------------------------------------------------------------- */

static bool flush(void)
{
    size_t bytes = said.end;
    said.end = 0;
    return system_write(1, said.bytes, bytes) == 0;
}

_Noreturn void system_exit(int status)
{
    (void)flush();
    for (;;)
        (void)CALL(exit_group, status != 0 ? status : has_failed);
}

void system_note_failure(void)
{
    has_failed = true;
}

/* --- Calls ------------------------------------------------------------------------------------ */

int64_t system_read(int64_t file, void *to, size_t bytes)
{
    size_t done = 0;
    while (done < bytes) {
        int64_t got = CALL(read, file, (char *)to + done, bytes - done);
        if (got <= 0)
            return got < 0 ? got : (int64_t)done;
        done += (size_t)got;
    }
    return (int64_t)done;
}

int64_t system_write(int64_t file, const void *from, size_t bytes)
{
    for (size_t done = 0; done < bytes;) {
        int64_t put = CALL(write, file, (const char *)from + done, bytes - done);
        if (put <= 0)
            return put < 0 ? put : -ENOSPC;
        done += (size_t)put;
    }
    return 0;
}

static int64_t resolve_whole(const char *path, char resolved[PATH_MAX])
{
    char link[32];
    int64_t file = CALL(open, path, O_PATH);
    if (file < 0)
        return file;
    (void)snprintf(link, sizeof link, "/proc/self/fd/%d", (int)file);
    int64_t bytes = CALL(readlink, link, resolved, PATH_MAX - 1);
    (void)CALL(close, file);
    resolved[bytes < 0 ? 0 : bytes] = 0;
    return bytes < 0 ? bytes : 0;
}

int64_t system_resolve(const char *path, char resolved[PATH_MAX])
{
    char directory[PATH_MAX];
    int64_t error = resolve_whole(path, resolved);
    if (error != -ENOENT)
        return error;
    size_t end = strlen(path);
    while (end > 0 && path[end - 1] == '/')
        end--;
    size_t name = end;
    while (name > 0 && path[name - 1] != '/')
        name--;
    (void)snprintf(directory, sizeof directory, "%.*s.", (int)name, path);
    error = resolve_whole(directory, resolved);
    if (error != 0)
        return error;
    size_t at = strcmp(resolved, "/") == 0 ? 0 : strlen(resolved);
    int more = snprintf(resolved + at, PATH_MAX - at, "/%.*s", (int)(end - name), path + name);
    return at + (size_t)more < PATH_MAX ? 0 : -ENAMETOOLONG;
}

int64_t system_list(int64_t directory,
                    void (*visit)(void *context, int64_t directory, const char *name),
                    void *context)
{
    uint64_t piece[DIRECTORY_PIECE_BYTES / sizeof(uint64_t)] = {0}; /* `visit` may list, too */
    int64_t bytes = CALL(getdents64, directory, piece, sizeof piece), count = 0;
    for (int64_t at = 0; at < bytes; count++) {
        const struct directory_entry *entry = (const void *)((const char *)piece + at);
        visit(context, directory, entry->name);
        at += entry->bytes;
    }
    return bytes < 0 ? bytes : count;
}

/* --- The client ------------------------------------------------------------------------------- */

static size_t receive(void *to, size_t bytes)
{
    int64_t got = flush() ? CALL(read, 0, to, bytes) : -EPIPE;
    if (got <= 0)
        system_exit(got < 0);
    return (size_t)got;
}

void client_hear(void *to, size_t bytes)
{
    for (size_t done = 0; done < bytes;) {
        if (heard.from == heard.end && bytes - done >= sizeof heard.bytes) {
            done += receive((char *)to + done, bytes - done);
            continue;
        }
        if (heard.from == heard.end) {
            heard.end = receive(heard.bytes, sizeof heard.bytes);
            heard.from = 0;
        }
        size_t part = heard.end - heard.from < bytes - done ? heard.end - heard.from : bytes - done;
        memcpy((char *)to + done, heard.bytes + heard.from, part);
        heard.from += part;
        done += part;
    }
}

void client_say(const void *from, size_t bytes)
{
    if (bytes <= sizeof said.bytes - said.end) {
        memcpy(said.bytes + said.end, from, bytes);
        said.end += bytes;
    } else if (!flush() || system_write(1, from, bytes) != 0) {
        system_exit(1);
    }
}
