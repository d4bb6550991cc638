#include "cluster-sim/command/rootfs/image/reference.h"

#include <arpa/inet.h>
#include <glib.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/rootfs/limits.h"
#include "cluster-sim/command/rootfs/scratch.h"
#include "include/check.h"

#define REGISTRY "docker://"
#define HUB "docker.io"

/* The grammar of the OCI's distribution specification. */
#define HOST "([A-Za-z0-9][A-Za-z0-9.-]*|\\[[0-9A-Fa-f:]+])(:[0-9]+)?"
#define COMPONENT "[a-z0-9]+((\\.|_|__|-+)[a-z0-9]+)*"
#define TAG ":[A-Za-z0-9_][A-Za-z0-9_.-]{0,127}"
#define DIGEST "@sha256:[0-9a-f]{64}"
#define NAME "^(" HOST "/)?" COMPONENT "(/" COMPONENT ")*(" TAG ")?(" DIGEST ")?$"

static bool is_name(const char *text)
{
    regex_t pattern;
    const int error = regcomp(&pattern, NAME, REG_EXTENDED | REG_NOSUB);
    CHECK(error == 0);
    const bool matches =
        strlen(text) <= IMAGE_NAME_BYTES_MAX && regexec(&pattern, text, 0, NULL, 0) == 0;
    regfree(&pattern);
    return matches;
}

static bool is_archive(const char *text)
{
    return g_str_has_prefix(text, "docker-archive:") || g_str_has_prefix(text, "oci-archive:");
}

/* Of TRANSPORT:PATH[:IMAGE]. */
static void find_path(const char *text, const char *directory, char path[2 * PATH_MAX])
{
    const char *rest = text + strcspn(text, ":") + 1;
    (void)snprintf(path, 2 * PATH_MAX, "%s/%.*s", *rest == '/' ? "" : directory,
                   (int)strcspn(rest, ":"), rest);
}

bool reference_has_transport(const char *text, const char *directory)
{
    if (g_str_has_prefix(text, "oci:") || g_str_has_prefix(text, "dir:")) {
        char path[2 * PATH_MAX];
        struct stat status;
        find_path(text, directory, path);
        return !is_name(text) || (stat(path, &status) == 0 && S_ISDIR(status.st_mode));
    }
    return g_str_has_prefix(text, REGISTRY) || is_archive(text) ||
           g_str_has_prefix(text, "docker-daemon:") ||
           g_str_has_prefix(text, "containers-storage:");
}

static bool is_loopback(const char *host)
{
    char name[IMAGE_NAME_BYTES_MAX + 1];
    struct in_addr address;
    text_copy(name, strcspn(host, ":") + 1, host);
    return strcmp(name, "localhost") == 0 || g_str_has_prefix(host, "[::1]") ||
           (inet_pton(AF_INET, name, &address) == 1 &&
            ntohl(address.s_addr) >> IN_CLASSA_NSHIFT == IN_LOOPBACKNET);
}

/* A digest overrides a tag; skopeo refuses a name with both. */
static void complete_name(const char *name, struct reference *reference)
{
    char host[IMAGE_NAME_BYTES_MAX + 1] = HUB;
    const size_t first = strcspn(name, "/");
    if (name[first] == '/' &&
        (strcspn(name, ".:") < first || g_str_has_prefix(name, "localhost/"))) {
        text_copy(host, first + 1, g_str_has_prefix(name, "index." HUB "/") ? HUB : name);
        name += first + 1;
    }
    const bool is_official = strcmp(host, HUB) == 0 && strchr(name, '/') == NULL;
    const size_t bytes = strcspn(name, ":@");
    const char *digest = strchr(name, '@');
    const char *version = digest != NULL ? digest : name[bytes] != 0 ? name + bytes : ":latest";
    (void)snprintf(reference->text, sizeof reference->text, REGISTRY "%s/%s%.*s%s", host,
                   is_official ? "library/" : "", (int)bytes, name, version);
    reference->repository_bytes = strlen(reference->text) - strlen(version);
    reference->is_registry = true;
    reference->is_loopback = is_loopback(host);
    reference->has_digest = digest != NULL;
}

const char *reference_parse(const char *text, const char *directory, struct reference *reference)
{
    *reference = (struct reference){0};
    if (strlen(text) >= sizeof reference->text) {
        return fault("its name has more than %zu bytes", sizeof reference->text - 1);
    }
    if (g_str_has_prefix(text, REGISTRY)) {
        text += strlen(REGISTRY);
    } else if (reference_has_transport(text, directory)) {
        text_copy(reference->text, sizeof reference->text, text);
        if (is_archive(text)) {
            find_path(text, directory, reference->archive);
        }
        return NULL;
    }
    if (!is_name(text)) {
        return "it is not a valid image name: write [HOST[:PORT]/]NAME[:TAG][@sha256:DIGEST] with "
               "NAME in lower case, or a transport such as docker-archive:FILE";
    }
    complete_name(text, reference);
    return NULL;
}
