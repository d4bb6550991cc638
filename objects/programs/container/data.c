#include "objects/programs/container/data.h"

#include <fcntl.h>
#include <sched.h>
#include <signal.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "include/world/container_store.h"
#include "objects/programs/common/base.h"
#include "objects/programs/common/files.h"
#include "objects/programs/container/control.h"
#include "objects/programs/container/mounts.h"
#include "objects/programs/container/state.h"
#include "objects/programs/file_stream/pack.h"
#include "objects/programs/file_stream/unpack.h"

#define UNPACKING "incoming/unpacking"

enum { EXCHANGE = 2 }; /* RENAME_EXCHANGE */

static struct stream stream;
static int ended_pipe[2];

static void open_stream(FILE *file)
{
    static char buffer[STREAM_PIECE_BYTES];
    (void)setvbuf(file, buffer, _IOFBF, sizeof buffer);
    stream.file = file;
}

static void check(bool is_done)
{
    if (!is_done)
        die("%s", stream.error);
}

static void end_input(int number)
{
    (void)number;
    (void)dup2(ended_pipe[0], STDIN_FILENO);
}

/* A signal truncates the stream, so that the unfinished file is removed. */
static bool receive(const struct unpack_target *target)
{
    must(pipe2(ended_pipe, O_CLOEXEC), "create a pipe");
    close(ended_pipe[1]);
    (void)signal(SIGHUP, end_input);
    (void)signal(SIGINT, end_input);
    (void)signal(SIGTERM, end_input);
    (void)signal(SIGPIPE, SIG_IGN);
    open_stream(stdin);
    return stream_unpack(&stream, target);
}

/* --- A container's files --- */

/* This process stays outside the container's PID namespace, so the container cannot reach it. */
static void enter_files(const char *service)
{
    const struct spec spec = spec_load(service);
    const struct state state = state_read(&spec);
    const int mounts = state.phase != RUNNING
                           ? -1
                           : open(text_of("/proc/%d/ns/mnt", state.process), O_RDONLY | O_CLOEXEC);
    if (mounts >= 0) {
        must(setns(mounts, 0), "enter the container of %s", service);
        return;
    }
    must(unshare(CLONE_NEWNS), "create a mount namespace");
    mounts_enter_files(&spec);
}

static void send_files(char *const *words)
{
    const struct pack_source source = {words[1], .follows = text_is_one_of("follow", words[2])};
    enter_files(words[0]);
    open_stream(stdout);
    check(stream_pack(&stream, &source) && stream_write_end(&stream));
}

static void receive_files(char *const *words)
{
    const bool is_exact = text_is_one_of("archive", words[3]);
    enter_files(words[0]);
    check(receive(&(struct unpack_target){.path = words[1],
                                          .name = words[2],
                                          .needs_directory = *words[2] == 0,
                                          .keeps_owners = is_exact,
                                          .keeps_privileges = is_exact}));
}

/* --- Volumes --- */

/* The names of the services, and then those of one-off containers. */
static struct list list_containers(void)
{
    const struct specs specs = specs_installed();
    const struct list runs = directory_names("runs");
    struct list names = {0};
    for (size_t at = 0; at < specs.count; at++)
        list_add(&names, specs.all[at].name);
    for (size_t at = 0; at < runs.count; at++) {
        if (file_exists(text_of("runs/%s/spec", runs.items[at])))
            list_add(&names, runs.items[at]);
    }
    return names;
}

static const char *content_of(const char *source)
{
    struct stat facts;
    if (lstat(source, &facts) != 0)
        return "empty";
    return !S_ISDIR(facts.st_mode) ? "file" : directory_is_empty(source) ? "empty" : "data";
}

static void list_volumes(char *const *words)
{
    static const char *const directories[] = {"volumes", "binds", "anonymous"};
    const struct list containers = list_containers();
    const char *source;
    (void)words;
    for (size_t at = 0; at < sizeof directories / sizeof *directories; at++) {
        const struct list names = directory_names(directories[at]);
        for (size_t i = 0; i < names.count; i++) {
            source = text_of("%s/%s", directories[at], names.items[i]);
            printf("volume %s %s\n", content_of(source), source);
        }
    }
    for (size_t at = 0; at < containers.count; at++) {
        const struct spec spec = spec_load(containers.items[at]);
        const struct state state = state_read(&spec);
        for (size_t i = 0; (source = spec_at(&spec, "mount.source", i)) != NULL; i++) {
            const char *target = spec_field(&spec, "mount.target", i);
            if (*source != 0)
                printf("mount %s %d %d %s %.*s\n", source, state_is_active(&state),
                       *spec_field(&spec, "mount.subpath", i) == 0, spec.name,
                       (int)strcspn(target, "\n"), target);
        }
    }
}

struct reading {
    uint64_t sum; /* FNV-1a */
    FILE *output; /* NULL: none */
};

static ssize_t add_to_reading(void *context, const char *data, size_t bytes)
{
    struct reading *reading = context;
    uint64_t sum = reading->sum;
    for (size_t at = 0; at < bytes; at++)
        sum = (sum ^ (uint8_t)data[at]) * 0x100000001b3u;
    reading->sum = sum;
    return reading->output == NULL || fwrite(data, 1, bytes, reading->output) == bytes
               ? (ssize_t)bytes
               : -1;
}

/* Packs the tree to `output`, if there is one, and returns the checksum of that stream. */
static uint64_t read_tree(const char *path, FILE *output)
{
    struct reading reading = {0xcbf29ce484222325u, output};
    FILE *file = fopencookie(&reading, "w", (cookie_io_functions_t){.write = add_to_reading});
    must(file == NULL ? -1 : 0, "read %s", path);
    open_stream(file);
    check(stream_pack(&stream, &(struct pack_source){.path = path}));
    must(fclose(file), "send %s", path);
    return reading.sum;
}

/* An archive must show one instant, so a second reading must equal it: times do not show writes to
 * a mapping. `down --volumes` and `import` rename a volume before they remove its files. */
static void export_volume(char *const *words)
{
    struct stat before, after;
    const char *path = text_of(CONTAINER_STORE "/%s", words[0]);
    must(fstat(must(open(path, O_PATH | O_CLOEXEC), "open %s", path), &before), "read %s", path);
    const uint64_t sent = read_tree(path, stdout);
    stream.notice_count = STREAM_NOTICES_MAX + 1; /* they have been printed */
    const uint64_t present = read_tree(path, NULL);
    if (stat(path, &after) != 0 || after.st_ino != before.st_ino)
        die("the volume was deleted or replaced while it was read");
    if (present != sent)
        die("the volume changed while it was read, so its archive would mix old and new data; stop "
            "the services that write to it, and export it again");
    stream.file = stdout;
    check(stream_write_end(&stream));
}

static const char *staged_path(const char *source)
{
    return text_of("incoming/staged-%s", path_name(source));
}

/* An archive need not describe its top directory, which then keeps the volume's owner and mode. */
static void stage_volume(char *const *words)
{
    struct stat facts = {.st_mode = 0755};
    file_lock("lock");
    tree_remove(UNPACKING);
    path_make_directories(UNPACKING);
    (void)stat(words[0], &facts);
    must(chown(UNPACKING, facts.st_uid, facts.st_gid), "create " UNPACKING);
    must(chmod(UNPACKING, facts.st_mode & 07777), "create " UNPACKING);
    if (!receive(&(struct unpack_target){.path = CONTAINER_STORE "/" UNPACKING,
                                         .needs_directory = true,
                                         .keeps_owners = true,
                                         .keeps_privileges = true})) {
        tree_remove("incoming");
        check(false);
    }
    file_move(UNPACKING, staged_path(words[0]));
}

static _Noreturn void refuse_import(const char *reason)
{
    tree_remove("incoming");
    die("%s; nothing was imported", reason);
}

static struct list find_active_users(const char *source, bool may_restart)
{
    const struct list containers = list_containers();
    struct list users = {0};
    for (size_t at = 0; at < containers.count; at++) {
        const struct spec spec = spec_load(containers.items[at]);
        const struct state state = state_read(&spec);
        const struct list sources = spec_list(&spec, "mount.source");
        if (!state_is_active(&state) || !list_has(&sources, source))
            continue;
        if (!may_restart || spec_has(&spec, "one_off"))
            refuse_import(text_of("%s uses the volume, and must be stopped first", spec.name));
        list_add(&users, spec.name);
    }
    return users;
}

/* Does all that needs space, before any service is stopped. The project's record comes first, so
 * that no bind is ever without one. */
static void prepare_switch(const char *source)
{
    file_move("incoming/projects", "projects");
    path_make_directories(text_of("%.*s", (int)strcspn(source, "/"), source));
}

static void switch_volume(const char *source)
{
    must(syscall(SYS_renameat2, AT_FDCWD, staged_path(source), AT_FDCWD, source,
                 file_exists(source) ? EXCHANGE : 0),
         "replace %s", source);
}

static void import_volume(char *const *words)
{
    const char *source = words[0];
    struct list options = {0};
    list_add(&options, "until=started");
    control_begin();
    if (!file_exists(staged_path(source)))
        die("another command has discarded the new files; nothing was imported");
    const struct list users = find_active_users(source, text_is_one_of("restart", words[1]));
    const struct specs installed = specs_installed();
    prepare_switch(source);
    control_halt(&installed, &users, &options);
    const bool may_switch =
        text_is_one_of("replace", words[1]) || strcmp(content_of(source), "empty") == 0;
    if (may_switch)
        switch_volume(source);
    const bool have_started = users.count == 0 || control_roll_out(&users, 0, &options) == 0;
    if (!may_switch)
        refuse_import("the volume has data now, which only --replace deletes");
    tree_remove("incoming");
    if (!have_started)
        die("the volume is imported, but not all of its services have started; see `logs`");
}

bool data_run(const char *verb, char *const *words, int count)
{
    static const struct {
        const char *name;
        int count;
        void (*run)(char *const *words);
    } verbs[] = {{"send", 3, send_files},      {"receive", 4, receive_files},
                 {"volumes", 0, list_volumes}, {"export", 1, export_volume},
                 {"stage", 1, stage_volume},   {"import", 2, import_volume}};
    for (size_t at = 0; at < sizeof verbs / sizeof *verbs; at++) {
        if (strcmp(verb, verbs[at].name) == 0 && count == verbs[at].count) {
            verbs[at].run(words);
            return true;
        }
    }
    return false;
}
