/* Uploads of the root file system, as a tar archive of BYTES.
 *
 *   system BYTES     the root file system, for a world that has none; `system 0` only queries
 *   system python    as `system 0`, with the BYTES of `Y`, which cost a walk over Python's files
 *   system slabinfo  the text of /proc/slabinfo; offered by `s 1` in the reply to `system 0`
 *   files BYTES      more files, replacing those of the same name
 *   tar              for tests: the root file system until end of input. The reply is a sentence
 *
 * The reply is `p 1` (protocol version); for `system`, `h 0` (absent), `h 1` (present, so no upload
 * is accepted) or `h 2` (this upload is refused while another lasts); finally `x MEMBERS`, or
 * `r BYTES` and a reason. A query also gets:
 *   `z 1`, `z 0`   directly after `h`: whether the warning of files/random.h is due
 *   `o PORT...`    after `h 1`, if there were settings (../boot/arrival.h)
 *   memory usage (objects/linux/memory/budget.h), then the lines of boot_report
 *   `Y MINOR DUE OUTDATED BYTES`  Python's version; 1 if its interpreters lack fixes; other
 *                  processes that do; the room that its files would leave at `object upgrade`
 *   `y 0`, `y 1`   whether there is Python; `y 2`: yes, and the system has another version
 *   `a 1`          the prestarted interpreter is still initializing
 *   `R RELEASE`    the release of this code
 *   `g 1`, `g 0`   whether a graphical session starts at boot; absent in code without screens
 *   `C COUNT`      the CPUs that new programs see; `W 1`: programs would gain from more cores
 *   `k NUMBER`     a cold reboot took the files of that restore point
 *
 * An interrupted `system` upload is removed and may be retried; `files` keeps complete files. */
#include <stdio.h>
#include <string.h>

#include "include/release.h"
#include "include/world/system_settings.h"
#include "objects/core/console.h"
#include "objects/core/gates.h"
#include "objects/linux/files/file.h"
#include "objects/linux/files/random.h"
#include "objects/linux/files/tree.h"
#include "objects/linux/memory/budget.h"
#include "objects/linux/process/cpus.h"
#include "objects/linux/procfs/proc.h"
#include "objects/session/port.h"
#include "objects/world/boot/arrival.h"
#include "objects/world/boot/boot.h"
#include "objects/world/boot/system.h"
#include "objects/world/port/answer.h"
#include "objects/world/port/limits.h"
#include "objects/world/python/desktop.h"
#include "objects/world/python/installation.h"
#include "objects/world/python/python.h"
#include "objects/world/screen/installation.h"
#include "objects/world/services/own_text.h"
#include "objects/world/tar/tar_reader.h"

#define RELEASE_LINE "R " RELEASE_TEXT "\n"

struct request {
    struct tar_reader *reader; /* NULL: nothing is to come */
    uint64_t left;             /* UINT64_MAX: up to the end */
    bool is_system;
};

static void say_line(struct connection *connection, const char *form, uint64_t number)
{
    char line[PORT_HEAD_BYTES_MAX];
    int bytes = snprintf(line, sizeof line, form, (unsigned long long)number);
    (void)connection_write_whole(connection, line, (size_t)bytes);
}

/* Remove an incomplete upload; the world's own directories stay. */
static void remove_system(void)
{
    const struct dentry *dentry = tree_root()->first;
    while (dentry != NULL) {
        const struct dentry *next = dentry->next;
        if (dentry->inode->mounts == NULL)
            directory_remove(tree_root(), dentry->name);
        dentry = next;
    }
    rootfs_state = ROOTFS_ABSENT;
}

static void drop_reader(struct request *request)
{
    if (request->reader == NULL)
        return;
    tar_reader_free(request->reader);
    request->reader = NULL;
    if (request->is_system)
        remove_system();
}

static void finish(struct connection *connection, struct request *request)
{
    char reported[PORT_SENTENCE_BYTES_MAX];
    bool whole = tar_reader_end(request->reader);
    uint64_t made = tar_reader_made(request->reader);
    tar_reader_report(request->reader, reported, sizeof reported);
    if (!whole || made == 0) {
        drop_reader(request);
        connection_refuse(connection, whole ? "the archive is empty" : reported);
        return;
    }
    tar_reader_free(request->reader);
    request->reader = NULL;
    if (request->is_system) {
        if (own_inode(SETTING_COLD, false) == NULL) /* it would replace links such as /tmp */
            devices_init();
        rootfs_state = ROOTFS_PRESENT;
        console_log(reported);
    }
    arrival_take_settings();
    python_look_for_interpreter();
    desktop_look_for_page();
    say_line(connection, request->left == 0 ? "x %llu\n" : "%llu members\n", made);
    connection_close(connection);
}

static void arrived(struct connection *connection)
{
    struct request *request = connection_state(connection);
    static char piece[PORT_ARCHIVE_PIECE_BYTES];
    bool good = true;
    while (request->reader != NULL && good && request->left > 0) {
        size_t most = request->left < sizeof piece ? (size_t)request->left : sizeof piece;
        size_t bytes = connection_peek(connection, 0, piece, most);
        if (bytes == 0)
            break;
        good = tar_reader_take(request->reader, piece, bytes);
        connection_take(connection, bytes);
        request->left -= request->left == UINT64_MAX ? 0 : bytes;
    }
    bool ended = connection_peer_closed(connection);
    bool to_end = request->left == UINT64_MAX;
    if (request->reader != NULL && (!good || (to_end ? ended : request->left == 0)))
        finish(connection, request);
    else if (ended)
        connection_close(connection);
}

static void writable(struct connection *connection)
{
    (void)connection;
}

static void expired(struct connection *connection)
{
    connection_refuse(connection, "the rest of the archive did not come");
}

static void gone(struct connection *connection)
{
    drop_reader(connection_state(connection));
}

/* --- The first line --------------------------------------------------------------------------- */

static bool read_bytes(struct words words, uint64_t *bytes)
{
    struct word number;
    *bytes = 0;
    if (!words_take(&words, &number) || number.bytes > 12 || !words_end(&words))
        return false;
    for (size_t i = 0; i < number.bytes; i++) {
        if (number.text[i] < '0' || number.text[i] > '9')
            return false;
        *bytes = *bytes * 10 + (uint64_t)(number.text[i] - '0');
    }
    return true;
}

static bool matches(struct words words)
{
    uint64_t bytes;
    return read_bytes(words, &bytes);
}

static bool is_only(struct words words, const char *expected)
{
    struct word word;
    return words_take(&words, &word) && word_is(word, expected) && words_end(&words);
}

static bool matches_system(struct words words)
{
    return matches(words) || is_only(words, "slabinfo") || is_only(words, "python");
}

static bool matches_alone(struct words words)
{
    return words_end(&words);
}

static void begin(struct connection *connection, uint64_t bytes, bool is_system)
{
    struct request *request = connection_state(connection);
    request->reader = tar_reader_new();
    request->left = bytes;
    request->is_system = is_system && request->reader != NULL;
    if (request->reader == NULL) {
        connection_refuse(connection, "the world's memory is full");
        return;
    }
    if (is_system)
        rootfs_state = ROOTFS_UPLOADING;
    connection_expect(connection, PORT_TIMEOUT_MS);
}

static void report_memory_and_boot(struct connection *connection, bool measures_python)
{
    struct text text = {0};
    installation_sweep();
    budget_report(&text);
    boot_report(&text);
    installation_report(&text, measures_python);
    if (!text.failed)
        (void)connection_write_whole(connection, text.at, text.bytes);
    text_free(&text);
}

static void send_slabinfo(struct connection *connection)
{
    struct text text = {0};
    if (proc_fill_slabinfo(&text, NULL) == 0 && !text.failed)
        (void)connection_write_whole(connection, text.at, text.bytes);
    text_free(&text);
    connection_close(connection);
    connection_send(connection);
}

static void begin_system(struct connection *connection, struct words words)
{
    uint64_t bytes;
    (void)read_bytes(words, &bytes);
    if (is_only(words, "slabinfo")) {
        send_slabinfo(connection);
        return;
    }
    const bool is_second = bytes != 0 && rootfs_state == ROOTFS_UPLOADING;
    say_line(connection, "p 1\nh %llu\n", is_second ? 2 : rootfs_state == ROOTFS_PRESENT);
    if (bytes == 0)
        say_line(connection, "z %llu\n", random_warning_is_due());
    if (bytes == 0 && arrival_ports() != NULL) {
        (void)connection_write_whole(connection, "o ", 2);
        (void)connection_write_whole(connection, arrival_ports(), strlen(arrival_ports()));
        (void)connection_write_whole(connection, "\n", 1);
    }
    if (bytes == 0) {
        report_memory_and_boot(connection, is_only(words, "python"));
        say_line(connection, "C %llu\n", cpus_count());
        if (cpus_are_short())
            say_line(connection, "W %llu\n", 1);
        say_line(connection, "s 1\nV 1\nA 1\ng %llu\n", screen_starts_at_boot());
        (void)connection_write_whole(connection, RELEASE_LINE, sizeof RELEASE_LINE - 1);
        say_line(connection, "y %llu\n", !python_is_there() ? 0 : installation_has_rival() ? 2 : 1);
        if (arrival_cold_point() != 0)
            say_line(connection, "k %llu\n", arrival_cold_point());
        if (python_starts_ahead())
            say_line(connection, "a %llu\n", 1);
    }
    if (bytes == 0 || rootfs_state == ROOTFS_PRESENT)
        connection_close(connection);
    else if (is_second)
        connection_refuse(connection, "another client brings the system's files just now");
    else
        begin(connection, bytes, true);
    connection_send(connection);
}

static void begin_files(struct connection *connection, struct words words)
{
    uint64_t bytes;
    (void)read_bytes(words, &bytes);
    say_line(connection, "p %llu\n", 1);
    if (rootfs_state != ROOTFS_PRESENT)
        connection_refuse(connection, SYSTEM_MISSING);
    else
        begin(connection, bytes, false);
    connection_send(connection);
}

static void begin_tar(struct connection *connection, struct words words)
{
    (void)words;
    begin(connection, UINT64_MAX, rootfs_state != ROOTFS_PRESENT);
}

extern const struct port_service port_system, port_more_files, port_tar;

KEPT(031)
const struct port_service port_system = {.word = "system",
                                         .for_programs = true,
                                         .matches = matches_system,
                                         .begin = begin_system,
                                         .arrived = arrived,
                                         .writable = writable,
                                         .expired = expired,
                                         .say = service_refuse,
                                         .gone = gone};

KEPT(032)
const struct port_service port_more_files = {.word = "files",
                                             .for_programs = true,
                                             .matches = matches,
                                             .begin = begin_files,
                                             .arrived = arrived,
                                             .writable = writable,
                                             .expired = expired,
                                             .say = service_refuse,
                                             .gone = gone};

KEPT(033)
const struct port_service port_tar = {.word = "tar",
                                      .matches = matches_alone,
                                      .begin = begin_tar,
                                      .arrived = arrived,
                                      .writable = writable,
                                      .expired = expired,
                                      .gone = gone};
