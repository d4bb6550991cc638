#include "objects/world/run/run_start.h"

#include <asm-generic/errno.h>
#include <linux/stat.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "objects/core/console.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/exec.h"
#include "objects/linux/process/task.h"
#include "objects/session/words.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/users.h"
#include "objects/world/services/environment.h"
#include "objects/world/services/places.h"
#include "objects/world/services/utmp.h"

enum { NOT_RUN = 126, NOT_FOUND = 127 }; /* exit statuses of shells */

/* What each program has, unless its client says otherwise. */
#define USUAL_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define USUAL_LANG "C.UTF-8"
/* These, and what it has by its user and its terminal. All are copies: state has no address of a text. */
enum { OWN_PATH, OWN_LANG, OWN_HOME, OWN_USER, OWN_LOGNAME, OWN_SHELL, OWN_TERMINAL, OWN };
enum { SHELL_ARGUMENTS = 3, TERMINAL_GROUP = 5 /* tty */ };

struct wish {
    const char **arguments, **environment; /* each with NULL at its end, in one piece of memory */
    const char *program;                   /* NULL: none is named */
    const char *folder;
    char *of_system; /* its variables, from malloc */
    struct user user;
    char shell_option[3];
    char own[OWN][WAY_USER_PATH_BYTES_MAX + 16], shell_name[WAY_USER_PATH_BYTES_MAX + 1];
};

/* The next text of a wish, from `at` on; NULL: there is none, or it has no end. */
static const char *next_text(const char *at, const char *end)
{
    return at < end && memchr(at, 0, (size_t)(end - at)) != NULL ? at : NULL;
}

/* The first text with this letter; NULL: there is none. */
static const char *find_text(const char *wish, size_t bytes, char letter)
{
    const char *end = wish + bytes, *text = next_text(wish, end);
    while (text != NULL && *text != letter)
        text = next_text(text + strlen(text) + 1, end);
    return text;
}

bool wish_has(const char *wish, size_t bytes, char letter)
{
    return find_text(wish, bytes, letter) != NULL;
}

bool wish_terminal(const char *wish, size_t bytes, unsigned *columns, unsigned *rows)
{
    const char *text = find_text(wish, bytes, 't');
    const struct word size = {text + 1, text == NULL ? 0 : strlen(text + 1)};
    return text != NULL && word_size(size, columns, rows);
}

/* A variable in place of the one of that name, or behind all. */
static void set(const char **environment, unsigned *count, const char *text)
{
    size_t name_bytes = strcspn(text, "=") + 1;
    unsigned i = 0;
    while (i < *count && strncmp(environment[i], text, name_bytes) != 0)
        i++;
    environment[i] = text;
    *count += i == *count;
}

static void set_own(struct wish *wish, unsigned *count, unsigned which, const char *name,
                    const char *value)
{
    (void)snprintf(wish->own[which], sizeof wish->own[which], "%.32s=%s", name, value);
    set(wish->environment, count, wish->own[which]);
}

static void set_user(struct wish *wish, unsigned *count)
{
    set_own(wish, count, OWN_HOME, "HOME", wish->user.home);
    set_own(wish, count, OWN_USER, "USER", wish->user.name);
    set_own(wish, count, OWN_LOGNAME, "LOGNAME", wish->user.name);
    set_own(wish, count, OWN_SHELL, "SHELL", wish->user.shell);
}

/* A login shell knows that it is one by the dash before its name. `command` NULL: it is. */
static void take_shell(struct wish *wish, const char *command)
{
    const char *name = strrchr(wish->user.shell, '/');
    (void)snprintf(wish->shell_name, sizeof wish->shell_name, "%s%.254s",
                   command == NULL ? "-" : "", name == NULL ? wish->user.shell : name + 1);
    wish->program = wish->user.shell;
    wish->arguments[0] = wish->shell_name;
    wish->arguments[1] = command == NULL ? NULL : strcpy(wish->shell_option, "-c");
    wish->arguments[2] = command;
    wish->arguments[SHELL_ARGUMENTS] = NULL;
}

/* `wish` has its user. False: there is no memory, or it is too much. */
static bool read_wish(const char *text, const char *end, const struct node *terminal,
                      struct wish *wish, const char **fault)
{
    char path[32];
    const char *shell = NULL;
    unsigned words = 0, arguments = 0, variables = 0, of_system;
    const char *variable = wish->of_system = environment_read(&of_system, fault);
    for (const char *at = text; (at = next_text(at, end)) != NULL; at += strlen(at) + 1)
        words++;
    const char **memory =
        words > WAY_WORDS_MAX
            ? NULL
            : calloc(2 * (size_t)words + of_system + SHELL_ARGUMENTS + OWN + 2, sizeof *memory);
    if (memory == NULL)
        return false;
    wish->arguments = memory;
    wish->environment = memory + words + SHELL_ARGUMENTS + 1;
    set_user(wish, &variables);
    set_own(wish, &variables, OWN_PATH, "PATH", USUAL_PATH);
    set_own(wish, &variables, OWN_LANG, "LANG", USUAL_LANG);
    for (unsigned i = 0; i < of_system; i++, variable += strlen(variable) + 1)
        set(wish->environment, &variables, variable);
    if (wish->user.id != 0) /* what a system says of a home is not meant for everybody */
        set_user(wish, &variables);
    for (const char *at = text; (at = next_text(at, end)) != NULL; at += strlen(at) + 1) {
        if (*at == 'a')
            wish->arguments[arguments++] = at + 1;
        else if (*at == 'e')
            set(wish->environment, &variables, at + 1);
        else if (*at == 'd')
            wish->folder = at + 1;
        else if (*at == 'l' || *at == 'c')
            shell = at;
        else if (*at == 'n' && terminal != NULL && node_path(terminal, path, sizeof path) > 0)
            set_own(wish, &variables, OWN_TERMINAL, at + 1, path);
    }
    wish->program = wish->arguments[0];
    if (shell != NULL)
        take_shell(wish, *shell == 'c' ? shell + 1 : NULL);
    return true;
}

static struct node *find(struct node *from, const char *path)
{
    struct place place;
    return tree_find(from, path, true, &place) == 0 ? place.node : NULL;
}

/* As a shell looks for it. False: there is none. */
static bool find_on_path(struct node *from, const struct wish *wish, char path[PATH_BYTES_MAX])
{
    const char *name = wish->program, *folders = "";
    if (strchr(name, '/') != NULL) {
        (void)snprintf(path, PATH_BYTES_MAX, "%s", name);
        return find(from, path) != NULL;
    }
    for (const char **variable = wish->environment; *variable != NULL; variable++) {
        if (strncmp(*variable, "PATH=", 5) == 0)
            folders = *variable + 5;
    }
    while (*name != 0 && *folders != 0) {
        size_t bytes = strcspn(folders, ":");
        (void)snprintf(path, PATH_BYTES_MAX, "%.*s/%s", (int)bytes, folders, name);
        const struct node *node = find(from, path);
        if (node != NULL && S_ISREG(node->mode) && (node->mode & 0111) != 0)
            return true;
        folders += bytes + (folders[bytes] == ':');
    }
    return false;
}

static const char *sentence_of(int64_t error)
{
    switch (error) {
    case -EACCES:
        return "it is no file that may be executed";
    case -ENOEXEC:
        return "it is neither a program for x86-64 nor a script that begins with #!";
    case -ENOENT:
        return "the interpreter or loader that it names is not in this world's system";
    case -ENOTDIR:
        return "the folder where it shall begin is not there";
    case -ENOMEM:
        return "the world's memory is full, or it has fixed addresses above 256 MiB (link it as "
               "PIE)";
    case -E2BIG:
        return "its arguments are too long";
    case -ESRCH:
        return "this world's system has no such user";
    case -EAGAIN:
        return "there are too many processes";
    default:
        return "it is damaged";
    }
}

/* Name the missing interpreter of a script. False: the program is no script. */
static bool explain_script(struct node *folder, const struct wish *wish, char *reason,
                           size_t reason_bytes)
{
    char path[PATH_BYTES_MAX], line[128] = "";
    const struct node *node = find_on_path(folder, wish, path) ? find(folder, path) : NULL;
    if (node == NULL || !S_ISREG(node->mode) || node_read(node, 0, line, sizeof line - 1) < 2 ||
        strncmp(line, "#!", 2) != 0)
        return false;
    const char *name = line + 2 + strspn(line + 2, " \t");
    const int bytes = (int)strcspn(name, " \t\r\n");
    (void)snprintf(reason, reason_bytes, "%.100s cannot be run: its interpreter %.*s %s\n",
                   wish->program, bytes, name,
                   name[bytes] == '\r'
                       ? "is followed by a carriage return; save it with LF line ends, not CRLF"
                       : "is not in this world's system, or lacks its loader");
    return true;
}

/* False: there is no memory. */
static bool give_files(struct process *process, struct file *const files[3])
{
    bool given = true;
    for (int i = 0; i < 3 && given; i++) {
        struct file *file = files[i];
        for (int before = i; file == NULL; before--)
            file = files[before - 1];
        given = number_set(process, i, file, false) >= 0;
        file->references += given;
    }
    return given;
}

static int64_t load(struct process *process, const struct wish *wish, int *status)
{
    char path[PATH_BYTES_MAX];
    struct registers begins;
    struct node *folder = find(tree_root(), wish->folder == NULL ? wish->user.home : wish->folder);
    user_become(&wish->user, &process->identity);
    if (folder != NULL && S_ISDIR(folder->mode) &&
        identity_may(&process->identity, folder, MAY_EXEC) == 0)
        process_set_folder(process, folder);
    else if (wish->folder != NULL)
        return -ENOTDIR;
    *status = NOT_FOUND;
    if (!find_on_path(process->folder.node, wish, path))
        return -ENOENT;
    *status = NOT_RUN;
    int64_t error = exec_load(process, NULL, path, wish->arguments, wish->environment, &begins);
    return error == 0 && task_new(process, &begins) == NULL ? -EAGAIN : error;
}

/* The program starts all the same: the owner needs a shell to repair the file. */
static void warn_of_environment(const char *fault, char *warning, size_t warning_bytes)
{
    char line[200];
    warning[0] = 0;
    if (fault == NULL)
        return;
    (void)snprintf(line, sizeof line, SERVICES_ENVIRONMENT " is ignored: %s", fault);
    console_log(line);
    (void)snprintf(warning, warning_bytes, "eidolon: %s\n", line);
}

static void record_login(const struct process *process, const struct wish *wish,
                         const struct node *terminal)
{
    static const char name[] = "SSH_CLIENT=";
    const char *host = "";
    for (const char **variable = wish->environment; *variable != NULL; variable++) {
        if (strncmp(*variable, name, sizeof name - 1) == 0)
            host = *variable + sizeof name - 1;
    }
    utmp_log_in(process->id, terminal, wish->user.name, host);
}

struct process *run_start(const char *text, size_t bytes, struct file *const files[3], char *reason,
                          size_t reason_bytes, int *status)
{
    struct wish wish = {.program = NULL};
    const char *user = find_text(text, bytes, 'u'), *fault = NULL;
    unsigned columns, rows;
    struct node *terminal = wish_terminal(text, bytes, &columns, &rows) ? files[0]->node : NULL;
    bool is_known = user_find(user == NULL ? "root" : user + 1, &wish.user);
    bool is_read = is_known && read_wish(text, text + bytes, terminal, &wish, &fault);
    struct process *process = wish.program != NULL ? process_new(NULL, NULL) : NULL;
    int64_t error = !is_known ? -ESRCH : !is_read ? -E2BIG : process == NULL ? -EAGAIN : 0;
    const char *name = wish.program != NULL ? wish.program : "the program";
    *status = NOT_RUN;
    if (terminal != NULL && is_known) {
        terminal->user = wish.user.id;
        terminal->group = TERMINAL_GROUP;
    }
    if (process != NULL) {
        process->watched = true;
        error = give_files(process, files) ? load(process, &wish, status) : -ENOMEM;
        if (error == 0 && terminal != NULL)
            record_login(process, &wish, terminal);
    }
    for (unsigned i = 0; i < 3; i++) {
        if (files[i] != NULL)
            file_release(files[i]);
    }
    warn_of_environment(fault, reason, reason_bytes);
    if (error != 0) {
        const bool is_explained = error == -ENOENT && process != NULL &&
                                  explain_script(process->folder.node, &wish, reason, reason_bytes);
        if (process != NULL)
            process_drop(process);
        process = NULL;
        if (*status == NOT_FOUND)
            (void)snprintf(reason, reason_bytes,
                           "%.200s: this world's system has no such program\n", name);
        else if (!is_explained)
            (void)snprintf(reason, reason_bytes, "%.200s cannot be run: %s\n", name,
                           sentence_of(error));
    }
    /* Some are constants: their addresses must not stay in memory that is used again. */
    for (const char *volatile *at = wish.environment; at != NULL && *at != NULL; at++)
        *at = NULL;
    for (const char *volatile *at = wish.arguments; at != NULL && *at != NULL; at++)
        *at = NULL;
    free(wish.arguments);
    free(wish.of_system);
    return process;
}
