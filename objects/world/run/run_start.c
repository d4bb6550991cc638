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
#include "objects/linux/process/outage.h"
#include "objects/linux/process/task.h"
#include "objects/session/words.h"
#include "objects/world/run/limits.h"
#include "objects/world/run/users.h"
#include "objects/world/services/environment.h"
#include "objects/world/services/own_text.h"
#include "objects/world/services/places.h"
#include "objects/world/services/program.h"
#include "objects/world/services/utmp.h"

enum { NOT_RUN = 126, NOT_FOUND = 127 }; /* exit statuses of shells */

/* What each program has, unless its client says otherwise. */
#define USUAL_PATH "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
#define USUAL_LANG "C.UTF-8"
/* These, and what it has by its user and its terminal. All are copies: state has no address of a text. */
enum { OWN_PATH, OWN_LANG, OWN_HOME, OWN_USER, OWN_LOGNAME, OWN_SHELL, OWN_TERMINAL, OWN };
enum { SHELL_ARGUMENTS = 3, TERMINAL_GROUP = 5 /* tty */ };

enum { OF_SYSTEM, OF_LOGINS, VARIABLE_FILES };

struct variable_file {
    const char *path, *fault;
    char *variables; /* from malloc */
    unsigned count;
};

struct launch_request {
    const char **arguments, **environment; /* each with NULL at its end, in one piece of memory */
    const char *program;                   /* NULL: none is named */
    const char *dir;
    struct variable_file files[VARIABLE_FILES];
    struct user user;
    bool wants_session;
    char shell_option[3];
    char own[OWN][PORT_USER_PATH_BYTES_MAX + 16], shell_name[PORT_USER_PATH_BYTES_MAX + 1];
};

/* The next string of a launch request; NULL: none, or unterminated. */
static const char *next_text(const char *at, const char *end)
{
    return at < end && memchr(at, 0, (size_t)(end - at)) != NULL ? at : NULL;
}

/* The first string with this tag, or NULL. */
static const char *find_text(const char *launch_request, size_t bytes, char letter)
{
    const char *end = launch_request + bytes, *text = next_text(launch_request, end);
    while (text != NULL && *text != letter)
        text = next_text(text + strlen(text) + 1, end);
    return text;
}

bool request_has(const char *launch_request, size_t bytes, char letter)
{
    return find_text(launch_request, bytes, letter) != NULL;
}

bool request_terminal(const char *launch_request, size_t bytes, unsigned *columns, unsigned *rows)
{
    const char *text = find_text(launch_request, bytes, 't');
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

static void set_own(struct launch_request *launch_request, unsigned *count, unsigned which,
                    const char *name, const char *value)
{
    (void)snprintf(launch_request->own[which], sizeof launch_request->own[which], "%.32s=%s", name,
                   value);
    set(launch_request->environment, count, launch_request->own[which]);
}

static void set_user(struct launch_request *launch_request, unsigned *count)
{
    set_own(launch_request, count, OWN_HOME, "HOME", launch_request->user.home);
    set_own(launch_request, count, OWN_USER, "USER", launch_request->user.name);
    set_own(launch_request, count, OWN_LOGNAME, "LOGNAME", launch_request->user.name);
    set_own(launch_request, count, OWN_SHELL, "SHELL", launch_request->user.shell);
}

static unsigned read_file(struct variable_file *file, const char *path)
{
    file->path = path;
    file->variables = environment_read(path, &file->count, &file->fault);
    return file->count;
}

static void set_from_file(const char **environment, unsigned *count,
                          const struct variable_file *file)
{
    const char *variable = file->variables;
    for (unsigned i = 0; i < file->count; i++, variable += strlen(variable) + 1) {
        if (!outage_is_variable(variable)) /* only services get it, as only they are restarted */
            set(environment, count, variable);
    }
}

/* A login shell knows that it is one by the dash before its name. `command` NULL: it is. */
static void take_shell(struct launch_request *launch_request, const char *command)
{
    const char *name = strrchr(launch_request->user.shell, '/');
    (void)snprintf(launch_request->shell_name, sizeof launch_request->shell_name, "%s%.254s",
                   command == NULL ? "-" : "",
                   name == NULL ? launch_request->user.shell : name + 1);
    launch_request->program = launch_request->user.shell;
    launch_request->arguments[0] = launch_request->shell_name;
    launch_request->arguments[1] =
        command == NULL ? NULL : strcpy(launch_request->shell_option, "-c");
    launch_request->arguments[2] = command;
    launch_request->arguments[SHELL_ARGUMENTS] = NULL;
}

/* The user must be set already. False: out of memory, or too large. */
static bool read_request(const char *text, const char *end, const struct inode *terminal,
                         struct launch_request *launch_request)
{
    char path[32];
    const char *shell = NULL;
    unsigned words = 0, arguments = 0, variables = 0;
    unsigned of_files = read_file(&launch_request->files[OF_SYSTEM], SERVICES_ENVIRONMENT);
    launch_request->wants_session = request_has(text, (size_t)(end - text), 'p');
    if (launch_request->wants_session)
        of_files += read_file(&launch_request->files[OF_LOGINS], ENVIRONMENT_OF_LOGINS);
    for (const char *at = text; (at = next_text(at, end)) != NULL; at += strlen(at) + 1)
        words++;
    const char **memory =
        words > PORT_WORDS_MAX
            ? NULL
            : calloc(2 * (size_t)words + of_files + SHELL_ARGUMENTS + OWN + 2, sizeof *memory);
    if (memory == NULL)
        return false;
    launch_request->arguments = memory;
    launch_request->environment = memory + words + SHELL_ARGUMENTS + 1;
    set_user(launch_request, &variables);
    set_own(launch_request, &variables, OWN_PATH, "PATH", USUAL_PATH);
    set_own(launch_request, &variables, OWN_LANG, "LANG", USUAL_LANG);
    for (unsigned i = 0; i < VARIABLE_FILES; i++)
        set_from_file(launch_request->environment, &variables, &launch_request->files[i]);
    if (launch_request->user.id != 0) /* what a system says of a home is not meant for everybody */
        set_user(launch_request, &variables);
    for (const char *at = text; (at = next_text(at, end)) != NULL; at += strlen(at) + 1) {
        if (*at == 'a')
            launch_request->arguments[arguments++] = at + 1;
        else if (*at == 'e')
            set(launch_request->environment, &variables, at + 1);
        else if (*at == 'd')
            launch_request->dir = at + 1;
        else if (*at == 'l' || *at == 'c')
            shell = at;
        else if (*at == 'n' && terminal != NULL && inode_path(terminal, path, sizeof path) > 0)
            set_own(launch_request, &variables, OWN_TERMINAL, at + 1, path);
    }
    launch_request->program = launch_request->arguments[0];
    if (shell != NULL)
        take_shell(launch_request, *shell == 'c' ? shell + 1 : NULL);
    return true;
}

static struct inode *find(struct inode *from, const char *path)
{
    struct path_lookup lookup;
    return tree_find(from, path, true, &lookup) == 0 ? lookup.inode : NULL;
}

/* As a shell looks for it. False: there is none. */
static bool find_on_path(struct inode *from, const struct launch_request *launch_request,
                         char path[PATH_BYTES_MAX])
{
    const char *name = launch_request->program, *directories = "";
    if (strchr(name, '/') != NULL) {
        (void)snprintf(path, PATH_BYTES_MAX, "%s", name);
        return find(from, path) != NULL;
    }
    for (const char **variable = launch_request->environment; *variable != NULL; variable++) {
        if (strncmp(*variable, "PATH=", 5) == 0)
            directories = *variable + 5;
    }
    while (*name != 0 && *directories != 0) {
        size_t bytes = strcspn(directories, ":");
        (void)snprintf(path, PATH_BYTES_MAX, "%.*s/%s", (int)bytes, directories, name);
        const struct inode *inode = find(from, path);
        if (inode != NULL && S_ISREG(inode->mode) && (inode->mode & 0111) != 0)
            return true;
        directories += bytes + (directories[bytes] == ':');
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
        return "its working directory does not exist";
    case -ENOMEM:
        return "the world's memory is full, or it has fixed addresses above 256 MiB (link it as "
               "PIE)";
    case -E2BIG:
        return "its arguments are too long";
    case -EINVAL:
    case -ENOSYS:
        return "it is damaged, or its EIDOLON_MAX_OUTAGE is refused: see dmesg";
    case -ESRCH:
        return "this world's system has no such user";
    case -EAGAIN:
        return "there are too many processes";
    default:
        return "it is damaged";
    }
}

/* Name the missing interpreter of a script. False: the program is no script. */
static bool explain_script(struct inode *dir, const struct launch_request *launch_request,
                           char *reason, size_t reason_bytes)
{
    char path[PATH_BYTES_MAX], line[128] = "";
    const struct inode *inode = find_on_path(dir, launch_request, path) ? find(dir, path) : NULL;
    if (inode == NULL || !S_ISREG(inode->mode) || inode_read(inode, 0, line, sizeof line - 1) < 2 ||
        strncmp(line, "#!", 2) != 0)
        return false;
    const char *name = line + 2 + strspn(line + 2, " \t");
    const int bytes = (int)strcspn(name, " \t\r\n");
    (void)snprintf(reason, reason_bytes, "%.100s cannot be run: its interpreter %.*s %s\n",
                   launch_request->program, bytes, name,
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

/* Root's logins do not depend on PAM, so that they can repair it. */
static bool needs_session(const struct launch_request *launch_request)
{
    return launch_request->wants_session && launch_request->user.id != 0 &&
           launch_request->program == launch_request->user.shell &&
           own_inode("/etc/pam.d/runuser-l", true) != NULL &&
           (own_inode(SERVICES_RUNUSER, true) != NULL ||
            own_inode("/usr" SERVICES_RUNUSER, true) != NULL) &&
           (program_is_current() || program_upgrade());
}

/* It begins like a set-user-ID program, and executes the shell (systemctl/login_session.h). */
static int64_t load_login(struct process *process, const struct launch_request *launch_request,
                          const char *shell, struct registers *begins)
{
    const char *const *words = launch_request->arguments;
    const char *const arguments[] = {
        SERVICES_LOGIN, launch_request->user.name, shell, words[0], words[1], words[2], NULL};
    process->cred.uids[EFFECTIVE] = 0;
    return exec_load(process, NULL, SERVICES_PROGRAM, arguments, launch_request->environment,
                     begins);
}

static int64_t load(struct process *process, const struct launch_request *launch_request,
                    int *status)
{
    char path[PATH_BYTES_MAX];
    struct registers begins;
    struct inode *dir = find(tree_root(), launch_request->dir == NULL ? launch_request->user.home
                                                                      : launch_request->dir);
    user_become(&launch_request->user, &process->cred);
    if (dir != NULL && S_ISDIR(dir->mode) && credentials_permit(&process->cred, dir, MAY_EXEC) == 0)
        process_set_cwd(process, dir);
    else if (launch_request->dir != NULL)
        return -ENOTDIR;
    *status = NOT_FOUND;
    if (!find_on_path(process->cwd.inode, launch_request, path))
        return -ENOENT;
    *status = NOT_RUN;
    int64_t error = needs_session(launch_request)
                        ? load_login(process, launch_request, path, &begins)
                        : exec_load(process, NULL, path, launch_request->arguments,
                                    launch_request->environment, &begins);
    return error == 0 && task_new(process, &begins) == NULL ? -EAGAIN : error;
}

/* The program starts all the same: the owner needs a shell to repair the file. */
static void warn_of_environment(const struct variable_file *files, char *warning,
                                size_t warning_bytes)
{
    char line[200];
    warning[0] = 0;
    for (unsigned i = 0; i < VARIABLE_FILES; i++) {
        if (files[i].fault == NULL)
            continue;
        const size_t used = strlen(warning);
        (void)snprintf(line, sizeof line, "%s is ignored: %s", files[i].path, files[i].fault);
        console_log(line);
        (void)snprintf(warning + used, warning_bytes - used, "eidolon: %s\n", line);
    }
}

static void record_login(const struct process *process, const struct launch_request *launch_request,
                         const struct inode *terminal)
{
    static const char name[] = "SSH_CLIENT=";
    const char *host = "";
    for (const char **variable = launch_request->environment; *variable != NULL; variable++) {
        if (strncmp(*variable, name, sizeof name - 1) == 0)
            host = *variable + sizeof name - 1;
    }
    utmp_log_in(process->id, terminal, launch_request->user.name, host);
}

struct process *run_start(const char *text, size_t bytes, struct file *const files[3], char *reason,
                          size_t reason_bytes, int *status)
{
    struct launch_request launch_request = {.program = NULL};
    const char *user = find_text(text, bytes, 'u');
    unsigned columns, rows;
    struct inode *terminal =
        request_terminal(text, bytes, &columns, &rows) ? files[0]->inode : NULL;
    bool is_known = user_find(user == NULL ? "root" : user + 1, &launch_request.user);
    bool is_read = is_known && read_request(text, text + bytes, terminal, &launch_request);
    struct process *process = launch_request.program != NULL ? process_new(NULL, NULL) : NULL;
    int64_t error = !is_known ? -ESRCH : !is_read ? -E2BIG : process == NULL ? -EAGAIN : 0;
    const char *name = launch_request.program != NULL ? launch_request.program : "the program";
    *status = NOT_RUN;
    if (terminal != NULL && is_known) {
        terminal->uid = launch_request.user.id;
        terminal->gid = TERMINAL_GROUP;
    }
    if (process != NULL) {
        process->watched = true;
        error = give_files(process, files) ? load(process, &launch_request, status) : -ENOMEM;
        if (error == 0 && terminal != NULL)
            record_login(process, &launch_request, terminal);
    }
    for (unsigned i = 0; i < 3; i++) {
        if (files[i] != NULL)
            file_release(files[i]);
    }
    warn_of_environment(launch_request.files, reason, reason_bytes);
    if (error != 0) {
        const bool is_explained =
            error == -ENOENT && process != NULL &&
            explain_script(process->cwd.inode, &launch_request, reason, reason_bytes);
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
    for (const char *volatile *at = launch_request.environment; at != NULL && *at != NULL; at++)
        *at = NULL;
    for (const char *volatile *at = launch_request.arguments; at != NULL && *at != NULL; at++)
        *at = NULL;
    free(launch_request.arguments);
    for (unsigned i = 0; i < VARIABLE_FILES; i++)
        free(launch_request.files[i].variables);
    return process;
}
