#include "cluster-sim/command/rootfs/image/skopeo.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "include/check.h"

enum { WORDS_MAX = 24, MESSAGE_BYTES = 4096, SHOWN_HALF_BYTES = 250, NOT_EXECUTED = 127 };

#define RETRY "check the network and the registry's address, then try again"
#define LOGIN "check the name, or log in with `skopeo login REGISTRY`"

/* skopeo's exit status does not tell failures apart. The first match counts. */
static const struct failure {
    const char *words, *advice;
    bool is_unreachable;
} failures[] = {
    {"unknown flag", "install skopeo 1.6 or later", false},
    {"x509: ", "put the registry's CA certificate into /etc/containers/certs.d/HOST", false},
    {"HTTP response to HTTPS", "mark the registry as insecure in registries.conf", false},
    {"manifest unknown", "check the name and the tag", false},
    {"unauthorized", LOGIN, false},
    {"authentication required", LOGIN, false},
    {"resource is denied", LOGIN, false},
    {"no image found in", "get the image for linux/amd64", false},
    {"loading tar component", "decompress the archive, or save the image again", false},
    {"toomanyrequests", "log in with `skopeo login REGISTRY`, or try again later", true},
    {"too many requests", "log in with `skopeo login REGISTRY`, or try again later", true},
    {"pinging container registry", RETRY, true},
    {"dial tcp", RETRY, true},
    {"read tcp", RETRY, true},
    {"handshake timeout", RETRY, true},
    {"HTTP status: 5", RETRY, true},
    {"from registry 5", RETRY, true},
};

static const char *work_path(const struct skopeo *skopeo, const char *name,
                             char path[CACHE_PATH_BYTES])
{
    (void)snprintf(path, CACHE_PATH_BYTES, "%s/%s", skopeo->cache->work, name);
    return path;
}

/* skopeo refuses an OCI layout whose path has a colon. */
static const char *work_without_colon(const struct skopeo *skopeo, char path[CACHE_PATH_BYTES])
{
    const struct cache *cache = skopeo->cache;
    (void)snprintf(path, CACHE_PATH_BYTES, "/proc/%d/fd/%d%s", getpid(), cache->directory,
                   cache->work + strlen(cache->path));
    return strchr(cache->work, ':') == NULL ? cache->work : path;
}

/* --- The process --- */

static bool redirect(int target, const char *path, int flags)
{
    const int descriptor = open(path, flags | O_CLOEXEC, 0600);
    return descriptor >= 0 && dup2(descriptor, target) == target;
}

static _Noreturn void execute(const struct skopeo *skopeo, const char *const *words, pid_t parent)
{
    char path[CACHE_PATH_BYTES];
    const int create = O_WRONLY | O_CREAT | O_TRUNC;
    (void)signal(SIGPIPE, SIG_DFL);
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent &&
        redirect(STDERR_FILENO, work_path(skopeo, "stderr", path), create) &&
        redirect(STDOUT_FILENO, work_path(skopeo, "stdout", path), create) &&
        redirect(STDIN_FILENO, "/dev/null", O_RDONLY) &&
        (skopeo->reference->is_registry || chdir(skopeo->directory) == 0)) {
        execvp(words[0], (char *const *)words);
    }
    perror("cannot run skopeo");
    _exit(NOT_EXECUTED);
}

/* Print progress until it ends. False: a registry stalled, for which skopeo has no timeout. */
static bool watch(const struct skopeo *skopeo, pid_t child, uint64_t first_bytes)
{
    uint64_t last_bytes = first_bytes, changed_ms = clock_ms();
    while (progress_await(child)) {
        const uint64_t bytes = cache_bytes(skopeo->cache);
        changed_ms = bytes == last_bytes ? changed_ms : clock_ms();
        last_bytes = bytes;
        if (skopeo->reference->is_registry && clock_ms() - changed_ms > IMAGE_STALL_S * 1000) {
            kill(child, SIGKILL);
            return false;
        }
        progress("  %s %s: %llu MiB", skopeo->reference->is_registry ? "pulling" : "reading",
                 skopeo->reference->text,
                 (unsigned long long)(bytes > first_bytes ? bytes - first_bytes : 0) >> 20);
    }
    return true;
}

/* --- Its errors --- */

/* From a line of the form: time="..." level=fatal msg="TEXT". Other output stays whole. */
static void extract_message(const char *output, char message[MESSAGE_BYTES])
{
    static const char prefix[] = "level=fatal msg=\"";
    const char *start = strstr(output, prefix);
    size_t bytes = 0;
    for (const char *at = start == NULL ? output : start + strlen(prefix);
         *at != 0 && (start == NULL || *at != '"') && bytes + 1 < MESSAGE_BYTES; at++) {
        const bool is_escape = start != NULL && *at == '\\' && at[1] != 0;
        at += is_escape;
        message[bytes++] = (char)(*at == '\n' || (is_escape && *at == 'n') ? ' ' : *at);
    }
    while (bytes > 0 && message[bytes - 1] == ' ') {
        bytes--;
    }
    message[bytes] = 0;
}

static const char *explain_failure(struct skopeo *skopeo, int status)
{
    char path[CACHE_PATH_BYTES], message[MESSAGE_BYTES] = "", *output;
    size_t bytes;
    if (file_load(work_path(skopeo, "stderr", path), BRING_JSON_BYTES_MAX, &output, &bytes) == 0) {
        extract_message(output, message);
        free(output);
    }
    /* Its message goes to the same file system. */
    if (message[0] == 0 && file_free_bytes(skopeo->cache->work) < MESSAGE_BYTES) {
        return fault("no space left in %.400s; free some, or set XDG_CACHE_HOME",
                     skopeo->cache->path);
    }
    if (WIFSIGNALED(status) || message[0] == 0) {
        return fault("skopeo ended with %s %d; try again",
                     WIFSIGNALED(status) ? "signal" : "status",
                     WIFSIGNALED(status) ? WTERMSIG(status) : WEXITSTATUS(status));
    }
    const char *advice = "";
    for (size_t at = 0; at < sizeof failures / sizeof *failures && *advice == 0; at++) {
        if (strstr(message, failures[at].words) != NULL) {
            advice = failures[at].advice;
            skopeo->is_unreachable = failures[at].is_unreachable;
        }
    }
    bytes = strlen(message);
    const bool is_long = bytes > 2 * SHOWN_HALF_BYTES; /* the cause is at its end */
    return fault("skopeo: %.*s%s%s%s%s", is_long ? SHOWN_HALF_BYTES : (int)bytes, message,
                 is_long ? " ... " : "", is_long ? message + bytes - SHOWN_HALF_BYTES : "",
                 *advice == 0 ? "" : "; ", advice);
}

/* --- Commands --- */

static const char *run_for_variant(struct skopeo *skopeo, const char *variant,
                                   const char *const *arguments)
{
    char path[CACHE_PATH_BYTES];
    const char *work = work_without_colon(skopeo, path);
    const char *words[WORDS_MAX] = {"skopeo",
                                    "--override-os=linux",
                                    "--override-arch=amd64",
                                    "--override-variant",
                                    variant,
                                    "--tmpdir",
                                    work};
    for (size_t at = 0; *arguments != NULL; at++) {
        CHECK(at + 1 < WORDS_MAX);
        words[at] = words[at] != NULL ? words[at] : *arguments++;
    }
    const uint64_t first_bytes = cache_bytes(skopeo->cache);
    const pid_t parent = getpid(), child = fork();
    if (child < 0) {
        return fault("cannot run skopeo: %s", strerror(errno));
    }
    if (child == 0) {
        execute(skopeo, words, parent);
    }
    int status;
    skopeo->is_unreachable = !watch(skopeo, child, first_bytes);
    if (TEMP_FAILURE_RETRY(waitpid(child, &status, 0)) != child) {
        return fault("cannot wait for skopeo: %s", strerror(errno));
    }
    if (skopeo->is_unreachable) {
        return fault("the registry sent nothing for %d seconds; " RETRY, IMAGE_STALL_S);
    }
    return status == 0 ? NULL : explain_failure(skopeo, status);
}

/* skopeo takes the build for the given variant or for plain amd64, but not a lower variant. */
static const char *run(struct skopeo *skopeo, const char *const *arguments)
{
    static const char *const variants[] = {"v3", "v2", "v1"};
    if (!file_in_path("skopeo")) {
        return "images are pulled by skopeo, which is not installed: sudo apt-get install skopeo";
    }
    const char *wrong;
    size_t at = skopeo->has_v3 ? 0 : 1;
    do {
        wrong = run_for_variant(skopeo, variants[at++], arguments);
    } while (wrong != NULL && strstr(wrong, "no image found in") != NULL &&
             at < sizeof variants / sizeof *variants);
    return wrong;
}

/* Only an OCI layout can share blobs. --preserve-digests prevents the conversion to OCI's format,
 * which would change the image's id and drop its health check. */
const char *skopeo_pull(struct skopeo *skopeo, struct digest *manifest)
{
    char blobs[CACHE_PATH_BYTES], path[CACHE_PATH_BYTES], text[128];
    char layout[CACHE_PATH_BYTES + 16], work[CACHE_PATH_BYTES];
    (void)snprintf(layout, sizeof layout, "oci:%s/layout", work_without_colon(skopeo, work));
    (void)snprintf(blobs, sizeof blobs, "%s/blobs", skopeo->cache->path);
    /* --src-tls-verify=true would override registries.conf. */
    const char *tls = skopeo->reference->is_loopback ? "--src-tls-verify=false" : NULL;
    const char *wrong =
        run(skopeo, (const char *[]){"copy", "--preserve-digests", "--remove-signatures",
                                     "--dest-shared-blob-dir", blobs, "--digestfile",
                                     work_path(skopeo, "digest", path), skopeo->reference->text,
                                     layout, tls, NULL});
    if (wrong == NULL &&
        (file_read(path, text, sizeof text, NULL) != 0 || !digest_parse(text, manifest))) {
        return "skopeo did not report the manifest's SHA-256; try again";
    }
    return wrong;
}

const char *skopeo_read_configuration(struct skopeo *skopeo, char **text, size_t *bytes)
{
    char path[CACHE_PATH_BYTES];
    const char *wrong = run(
        skopeo, (const char *[]){"inspect", "--raw", "--config", skopeo->reference->text, NULL});
    if (wrong != NULL) {
        return wrong;
    }
    const int error =
        file_load(work_path(skopeo, "stdout", path), BRING_JSON_BYTES_MAX, text, bytes);
    return error == 0 ? NULL : fault("its configuration cannot be read: %s", strerror(error));
}

/* The transport dir: neither converts nor compresses. */
const char *skopeo_copy(struct skopeo *skopeo)
{
    char target[CACHE_PATH_BYTES];
    (void)snprintf(target, sizeof target, "dir:%s/" SKOPEO_COPY, skopeo->cache->work);
    const char *source = skopeo->reference->text;
    const char *wrong =
        run(skopeo, (const char *[]){"copy", "--remove-signatures", source, target, NULL});
    /* `docker save` writes a repeated layer as a symbolic link, whose size skopeo takes for 0. It
     * expects no size of a layer that it compresses. */
    if (wrong != NULL && strstr(wrong, "expected 0, got") != NULL) {
        wrong = run(skopeo, (const char *[]){"copy", "--remove-signatures", "--dest-compress",
                                             "--dest-compress-level=1", source, target, NULL});
    }
    return wrong;
}
