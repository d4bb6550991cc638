#include "cluster-sim/command/rootfs/image/skopeo.h"

#include <errno.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "cluster-sim/command/base/child.h"
#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/limits.h"
#include "cluster-sim/command/base/outcome.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "include/check.h"

enum { WORDS_MAX = 24, MESSAGE_BYTES = 4096, SHOWN_HALF_BYTES = 250 };

#define RETRY "check the network and the registry's address, then try again"
#define LOGIN "check the name, or log in with `skopeo login REGISTRY`"
#define LATER "log in with `skopeo login REGISTRY`, or try again later"
#define NESTED                                                                                  \
    "if its index lists further indexes, name one of those by its digest: see `skopeo inspect " \
    "--raw`"

/* skopeo's exit status does not tell failures apart. The first match counts. Status codes come
 * first, as the body that follows them may be a proxy's page with any words. */
static const struct failure {
    const char *words, *advice;
    enum skopeo_failure kind;
} failures[] = {
    {"StatusCode: 401", LOGIN, SKOPEO_REFUSED},
    {"StatusCode: 403", LOGIN, SKOPEO_REFUSED},
    {"StatusCode: 404", "check the name and the tag", SKOPEO_REFUSED},
    {"StatusCode: 408", RETRY, SKOPEO_TRANSIENT},
    {"StatusCode: 429", LATER, SKOPEO_TRANSIENT},
    {"HTTP 403", LOGIN, SKOPEO_REFUSED},
    {"HTTP 408", RETRY, SKOPEO_TRANSIENT},
    {"HTTP 429", LATER, SKOPEO_TRANSIENT},
    {"from registry 403", LOGIN, SKOPEO_REFUSED},
    {"from registry 408", RETRY, SKOPEO_TRANSIENT},
    {"403 Forbidden", LOGIN, SKOPEO_REFUSED},
    {"unknown flag", "install skopeo 1.6 or later", SKOPEO_REFUSED},
    {"x509: ", "put the registry's CA certificate into /etc/containers/certs.d/HOST",
     SKOPEO_REFUSED},
    {"HTTP response to HTTPS", "mark the registry as insecure in registries.conf", SKOPEO_REFUSED},
    {"manifest unknown", "check the name and the tag", SKOPEO_REFUSED},
    {"unauthorized", LOGIN, SKOPEO_REFUSED},
    {"authentication required", LOGIN, SKOPEO_REFUSED},
    {"resource is denied", LOGIN, SKOPEO_REFUSED},
    {": denied", LOGIN, SKOPEO_REFUSED},
    {"no image found in",
     "get the image for linux/amd64; one for amd64/v3 needs a cluster with --cpu x86-64-v3",
     SKOPEO_NO_VARIANT},
    {"received a manifest list", NESTED, SKOPEO_REFUSED},
    {"loading tar component", "decompress the archive, or save the image again", SKOPEO_REFUSED},
    {"toomanyrequests", LATER, SKOPEO_TRANSIENT},
    {"too many requests", LATER, SKOPEO_TRANSIENT},
    {"pinging container registry", RETRY, SKOPEO_DOWN},
    {"dial tcp", RETRY, SKOPEO_TRANSIENT},
    {"read tcp", RETRY, SKOPEO_TRANSIENT},
    {"write tcp", RETRY, SKOPEO_TRANSIENT},
    {": EOF", RETRY, SKOPEO_TRANSIENT},
    {"unexpected EOF", RETRY, SKOPEO_TRANSIENT},
    {"server closed", RETRY, SKOPEO_TRANSIENT},
    {"connection broken", RETRY, SKOPEO_TRANSIENT},
    {"stream error", RETRY, SKOPEO_TRANSIENT},
    {"http2: ", RETRY, SKOPEO_TRANSIENT},
    {"Digest did not match", RETRY, SKOPEO_TRANSIENT},
    {"handshake timeout", RETRY, SKOPEO_TRANSIENT},
    {"HTTP status: 5", RETRY, SKOPEO_TRANSIENT},
    {"from registry 5", RETRY, SKOPEO_TRANSIENT},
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

static pid_t start_skopeo(const struct skopeo *skopeo, const char *const *words)
{
    char output[CACHE_PATH_BYTES], errors[CACHE_PATH_BYTES];
    const struct child_setup setup = {
        .death_signal = SIGKILL,
        .resets_sigpipe = true,
        .input.path = "/dev/null",
        .output.path = work_path(skopeo, "stdout", output),
        .errors.path = work_path(skopeo, "stderr", errors),
        .directory = skopeo->reference->is_registry ? NULL : skopeo->directory};
    return child_start(words, &setup);
}

/* Print progress until it ends. False: a registry stalled, for which skopeo has no timeout. */
static bool watch(const struct skopeo *skopeo, pid_t child, uint64_t first_bytes)
{
    uint64_t last_bytes = first_bytes, changed_ms = clock_ms();
    while (child_runs(child, COMMAND_PROGRESS_MS)) {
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
    if (file_load(work_path(skopeo, "stderr", path), ROOTFS_JSON_BYTES_MAX, &output, &bytes) == 0) {
        extract_message(output, message);
        free(output);
    }
    /* Its message goes to the same file system. */
    if (message[0] == 0 && file_free_bytes(skopeo->cache->work) < MESSAGE_BYTES) {
        return fault("no space left in %.400s; free some, or set XDG_CACHE_HOME",
                     skopeo->cache->path);
    }
    if (status < 0 || message[0] == 0) {
        return fault("skopeo ended with %s %d; try again", status < 0 ? "signal" : "status",
                     abs(status));
    }
    const char *advice = "";
    for (size_t at = 0; at < sizeof failures / sizeof *failures && *advice == 0; at++) {
        if (strcasestr(message, failures[at].words) != NULL &&
            (skopeo->reference->is_registry || !skopeo_is_outage(failures[at].kind))) {
            advice = failures[at].advice;
            skopeo->failure = failures[at].kind;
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
    skopeo->failure = SKOPEO_REFUSED;
    const uint64_t first_bytes = cache_bytes(skopeo->cache);
    const pid_t child = start_skopeo(skopeo, words);
    if (child < 0) {
        return fault("cannot run skopeo: %s", strerror(errno));
    }
    const bool has_stalled = !watch(skopeo, child, first_bytes);
    const int status = child_wait(child);
    if (has_stalled) {
        skopeo->failure = SKOPEO_STALLED;
        return fault("the registry sent nothing for %d seconds; " RETRY, IMAGE_STALL_S);
    }
    return status == 0 ? NULL : explain_failure(skopeo, status);
}

/* skopeo's own --retry-times misses short bodies and server errors. Finished blobs stay in the
 * cache, so an attempt that has added some begins the count again. */
static const char *run_with_retries(struct skopeo *skopeo, const char *variant,
                                    const char *const *arguments)
{
    uint64_t most_bytes = 0;
    for (unsigned attempt = 1, retries = 0;; attempt++, retries++) {
        const char *wrong = run_for_variant(skopeo, variant, arguments);
        if (skopeo->failure != SKOPEO_TRANSIENT &&
            (skopeo->failure != SKOPEO_DOWN || skopeo->has_fallback)) {
            return wrong;
        }
        const uint64_t bytes = cache_bytes(skopeo->cache);
        if (bytes > most_bytes) {
            most_bytes = bytes;
            retries = 0;
        }
        if (retries == IMAGE_RETRIES_MAX || attempt == IMAGE_ATTEMPTS_MAX) {
            return wrong;
        }
        progress("  pulling %s failed; retrying", skopeo->reference->text);
        sleep_ms((unsigned)IMAGE_RETRY_PAUSE_MS << retries);
    }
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
        wrong = run_with_retries(skopeo, variants[at++], arguments);
    } while (wrong != NULL && skopeo->failure == SKOPEO_NO_VARIANT &&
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
        file_load(work_path(skopeo, "stdout", path), ROOTFS_JSON_BYTES_MAX, text, bytes);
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
