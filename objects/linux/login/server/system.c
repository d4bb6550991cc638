#include "objects/linux/login/server/system.h"

#include <stdio.h>
#include <string.h>

#define BUFFER_BYTES 65536u /* either way: what a pipe holds */

struct folder_entry {
    uint64_t number, next;
    uint16_t bytes;
    uint8_t kind;
    char name[];
};

_Noreturn void server_main(const char *const *stack);
_Noreturn void __stack_chk_fail(void);

uintptr_t __stack_chk_guard;

static struct {
    size_t from, end;
    char bytes[BUFFER_BYTES];
} heard, said;

/* --- Beginning and end ------------------------------------------------------------------------ */

__asm__(".pushsection .text._start,\"ax\",@progbits\n\t.globl _start\n_start:\n\tmovq %rsp, %rdi\n"
        "\tcall server_main\n\t.popsection");

/* On the stack: the number of arguments, then each. */
__attribute__((no_stack_protector)) _Noreturn void server_main(const char *const *stack)
{
    static const char usage[] = "usage: file-server sftp|files\n";
    const char *protocol = (uintptr_t)stack[0] == 2 ? stack[2] : "";
    (void)CALL(getrandom, &__stack_chk_guard, sizeof __stack_chk_guard);
    if (strcmp(protocol, "sftp") == 0)
        sftp_serve();
    if (strcmp(protocol, "files") == 0)
        files_serve();
    (void)system_write(2, usage, sizeof usage - 1);
    system_exit(2);
}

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
        (void)CALL(exit_group, status);
}

_Noreturn void __stack_chk_fail(void)
{
    __builtin_trap();
}

/* --- Calls ------------------------------------------------------------------------------------ */

int64_t system_call(int64_t number, int64_t a, int64_t b, int64_t c, int64_t d, int64_t e)
{
    register int64_t fourth __asm__("r10") = d, fifth __asm__("r8") = e;
    __asm__ volatile("syscall"
                     : "+a"(number)
                     : "D"(a), "S"(b), "d"(c), "r"(fourth), "r"(fifth)
                     : "rcx", "r11", "memory");
    return number;
}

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
    char folder[PATH_MAX];
    int64_t error = resolve_whole(path, resolved);
    if (error != -ENOENT)
        return error;
    size_t end = strlen(path);
    while (end > 0 && path[end - 1] == '/')
        end--;
    size_t name = end;
    while (name > 0 && path[name - 1] != '/')
        name--;
    (void)snprintf(folder, sizeof folder, "%.*s.", (int)name, path);
    error = resolve_whole(folder, resolved);
    if (error != 0)
        return error;
    size_t at = strcmp(resolved, "/") == 0 ? 0 : strlen(resolved);
    int more = snprintf(resolved + at, PATH_MAX - at, "/%.*s", (int)(end - name), path + name);
    return at + (size_t)more < PATH_MAX ? 0 : -ENAMETOOLONG;
}

int64_t system_list(int64_t folder, void (*visit)(void *context, int64_t folder, const char *name),
                    void *context)
{
    static uint64_t piece[FOLDER_PIECE_BYTES / sizeof(uint64_t)];
    int64_t bytes = CALL(getdents64, folder, piece, sizeof piece), count = 0;
    for (int64_t at = 0; at < bytes; count++) {
        const struct folder_entry *entry = (const void *)((const char *)piece + at);
        visit(context, folder, entry->name);
        at += entry->bytes;
    }
    return bytes < 0 ? bytes : count;
}

/* --- The client ------------------------------------------------------------------------------- */

void client_hear(void *to, size_t bytes)
{
    for (size_t done = 0; done < bytes;) {
        if (heard.from == heard.end) {
            int64_t got = flush() ? CALL(read, 0, heard.bytes, sizeof heard.bytes) : -EPIPE;
            if (got <= 0)
                system_exit(got < 0);
            heard.from = 0;
            heard.end = (size_t)got;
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
