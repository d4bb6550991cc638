#include "cluster-sim/command/backup/passphrase.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <string.h>
#include <termios.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"

#define MARK "\xef\xbb\xbf" /* the byte order mark of UTF-8 */
enum { MARK_BYTES = sizeof MARK - 1 };

/* A line without its end and without a byte order mark. Returns 0 or an errno value: EINTR, EFBIG,
 * ENODATA (it is empty), EILSEQ (it has a NUL byte, or it is a new passphrase in UTF-16). */
static int read_line(int descriptor, bool is_new, char line[ENCRYPTED_PASSPHRASE_BYTES_MAX])
{
    size_t bytes = 0;
    bool had_mark = false;
    for (;;) {
        char byte;
        ssize_t got = read(descriptor, &byte, 1);
        if (got < 0) {
            return errno;
        }
        if (got == 0 || byte == '\n') {
            break;
        }
        if (bytes + 1 == ENCRYPTED_PASSPHRASE_BYTES_MAX || byte == 0) {
            return byte == 0 ? EILSEQ : EFBIG;
        }
        line[bytes++] = byte;
        if (!had_mark && bytes == MARK_BYTES && memcmp(line, MARK, MARK_BYTES) == 0) {
            had_mark = true;
            bytes = 0;
        }
    }
    if (bytes > 0 && line[bytes - 1] == '\r') {
        bytes--;
    }
    line[bytes] = 0;
    if (is_new && (strncmp(line, "\xff\xfe", 2) == 0 || strncmp(line, "\xfe\xff", 2) == 0)) {
        return EILSEQ;
    }
    /* The mark alone may open a backup (compat/old_backups.h). */
    return bytes == 0 && (is_new || !had_mark) ? ENODATA : 0;
}

static enum outcome read_from_file(const char *file, bool is_new,
                                   char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX])
{
    int descriptor = open(file, O_RDONLY | O_CLOEXEC);
    int error = descriptor < 0 ? errno : read_line(descriptor, is_new, passphrase);
    if (descriptor >= 0) {
        close(descriptor);
    }
    if (error == ENODATA || error == EFBIG) {
        return outcome_fail(
            OUTCOME_USAGE,
            "the first line of %s must be the passphrase, of 1 to %d bytes; it is %s", file,
            ENCRYPTED_PASSPHRASE_BYTES_MAX - 1, error == ENODATA ? "empty" : "longer");
    }
    if (error == EILSEQ) {
        return outcome_fail(OUTCOME_USAGE,
                            "the first line of %s must be the passphrase, but it is UTF-16 or no "
                            "text; save the file as UTF-8",
                            file);
    }
    if (error != 0) {
        return outcome_fail(OUTCOME_FAILED, "cannot read the passphrase from %s: %s", file,
                            strerror(error));
    }
    return OUTCOME_OK;
}

static void on_signal(int number)
{
    (void)number; /* ends the read */
}

/* The terminal echoes again whatever ends the question. */
static int ask(int terminal, const char *question, bool is_new,
               char line[ENCRYPTED_PASSPHRASE_BYTES_MAX])
{
    static const int signals[] = {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGTSTP};
    enum { SIGNALS = sizeof signals / sizeof signals[0] };
    struct sigaction actions[SIGNALS], action = {.sa_handler = on_signal};
    struct termios before;
    if (tcgetattr(terminal, &before) != 0) {
        return errno;
    }
    for (unsigned at = 0; at < SIGNALS; at++) {
        sigaction(signals[at], &action, &actions[at]);
    }
    struct termios silent = before;
    silent.c_lflag &= ~(tcflag_t)ECHO;
    silent.c_lflag |= ECHONL;
    int error = tcsetattr(terminal, TCSAFLUSH, &silent) == 0 ? 0 : errno;
    if (error == 0) {
        error = file_write_all(terminal, question, strlen(question));
    }
    if (error == 0) {
        error = read_line(terminal, is_new, line);
    }
    tcsetattr(terminal, TCSAFLUSH, &before);
    for (unsigned at = 0; at < SIGNALS; at++) {
        sigaction(signals[at], &actions[at], NULL);
    }
    return error;
}

static enum outcome explain(int error)
{
    switch (error) {
    case 0:
        return OUTCOME_OK;
    case ENODATA:
        return outcome_fail(OUTCOME_USAGE,
                            "an empty passphrase protects nothing; nothing was done");
    case EFBIG:
        return outcome_fail(OUTCOME_USAGE, "a passphrase has at most %d bytes; nothing was done",
                            ENCRYPTED_PASSPHRASE_BYTES_MAX - 1);
    case EILSEQ:
        return outcome_fail(OUTCOME_USAGE, "a passphrase must be text; nothing was done");
    case EINTR:
        return outcome_fail(OUTCOME_FAILED, "interrupted; nothing was done");
    default:
        return outcome_fail(OUTCOME_FAILED, "the terminal cannot be asked: %s", strerror(error));
    }
}

enum outcome passphrase_get(const char *file, bool twice,
                            char passphrase[ENCRYPTED_PASSPHRASE_BYTES_MAX])
{
    if (file != NULL) {
        return read_from_file(file, twice, passphrase);
    }
    int terminal = open("/dev/tty", O_RDWR | O_CLOEXEC);
    if (terminal < 0) {
        return outcome_fail(OUTCOME_USAGE, "there is no terminal to ask for the passphrase at; "
                                           "name a file that has it: --passphrase-file FILE");
    }
    char again[ENCRYPTED_PASSPHRASE_BYTES_MAX] = "";
    int error =
        ask(terminal, twice ? "new passphrase: " : "passphrase of the backup: ", twice, passphrase);
    bool asks = error == 0 && twice;
    if (asks) {
        error = ask(terminal, "the same again: ", true, again);
        error = error == ENODATA ? 0 : error; /* then the two differ */
    }
    close(terminal);
    enum outcome outcome = explain(error);
    if (outcome == OUTCOME_OK && asks && strcmp(passphrase, again) != 0) {
        outcome = outcome_fail(OUTCOME_USAGE, "the two passphrases differ; nothing was done");
    }
    explicit_bzero(again, sizeof again);
    return outcome;
}
