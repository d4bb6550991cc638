#include "cluster-sim/command/disks/published_ports.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <string.h>

#include "cluster-sim/command/base/file.h"
#include "cluster-sim/command/base/progress.h"
#include "cluster-sim/command/disks/stored_tree.h"
#include "cluster-sim/command/state/placement.h"
#include "include/check.h"
#include "include/world/container_store.h"

#define SERVICES CONTAINER_STORE "/services"

struct survey {
    const struct page_view *pages;
    const struct cluster *cluster; /* NULL: nothing is printed */
    struct stored_tree *tree;
    char unaddressed[STORED_NAME_BYTES];
    char spec[CONTAINER_SPEC_BYTES_MAX + 1];
};

static struct survey the_survey;

const char *published_port_obstacle(const struct cluster *cluster, const char *address, bool is_udp)
{
    uint8_t wanted[4];
    if (!placement_of(cluster)->has_world_address || inet_pton(AF_INET, address, wanted) != 1) {
        return NULL;
    }
    if (wanted[0] == IN_LOOPBACKNET) {
        return is_udp ? "UDP cannot be forwarded to a cluster on hosts" : NULL;
    }
    return vlan_number_of(wanted) == INADDR_ANY ||
                   memcmp(wanted, cluster->hosts.world_address, sizeof wanted) == 0 ||
                   memcmp(wanted, cluster->hosts.vlan.address, sizeof wanted) == 0
               ? NULL
               : "the world does not have that address";
}

static enum status read_page(void *context, uint32_t page, uint8_t *content)
{
    return page_view_read(((const struct survey *)context)->pages, page, content);
}

static bool is_lost(void *context, uint32_t page)
{
    (void)context, (void)page;
    return false;
}

static void load_page(void *context, uint64_t index, uint32_t page)
{
    struct survey *survey = context;
    uint8_t *content = (uint8_t *)survey->spec + index * STORED_PAGE_BYTES;
    if (!stored_tree_read_page(survey->tree, page, content)) {
        memset(content, 0, STORED_PAGE_BYTES);
    }
}

/* The first entry from `at` on that begins with `key`, or else `end`. */
static const char *find_entry(const char *at, const char *end, const char *key)
{
    while (at < end && strncmp(at, key, strlen(key)) != 0) {
        at += strlen(at) + 1;
    }
    return at < end ? at : end;
}

static void check_spec(struct survey *survey, const char *service, const char *end)
{
    const char *port = survey->spec, *wish = survey->spec;
    char protocol[4], number[6], is_private[2], address[INET_ADDRSTRLEN];
    for (; (port = find_entry(port, end, "port=")) < end; port += strlen(port)) {
        wish = find_entry(wish, end, "address=");
        if (sscanf(port, "port=%3[a-z] %*s %*s %5[0-9] %1s", protocol, number, is_private) != 3) {
            return;
        }
        if (sscanf(wish, "address=%15[0-9.]", address) == 1) {
            wish += strlen(wish);
            const char *obstacle =
                survey->cluster == NULL
                    ? NULL
                    : published_port_obstacle(survey->cluster, address, protocol[0] == 'u');
            if (obstacle != NULL) {
                progress("%s: the port %s:%s/%s stays closed: %s; change it in the Compose file, "
                         "and run `up`",
                         service, address, number, protocol, obstacle);
            }
        } else if (is_private[0] == '0') {
            text_copy(survey->unaddressed, sizeof survey->unaddressed, service);
            if (survey->cluster != NULL) {
                progress("%s: an earlier release published the port %s/%s, so until the next `up` "
                         "it is open to the network, whatever its address in the Compose file",
                         service, number, protocol);
            }
        }
    }
}

static bool find_file(struct survey *survey, const char *directory, const char *name,
                      struct stored_inode *inode)
{
    char path[sizeof SERVICES + 2 * STORED_NAME_BYTES];
    (void)snprintf(path, sizeof path, SERVICES "%s/%s", directory, name);
    return stored_tree_find(survey->tree, path, false, inode) == STATUS_OK;
}

/* A service without a root file system is down. */
static bool visit_service(void *context, const char *path, const struct stored_inode *inode)
{
    struct survey *survey = context;
    struct stored_inode file;
    (void)inode;
    if (*path != 0 && find_file(survey, path, "rootfs", &file) &&
        find_file(survey, path, "spec", &file) && file.bytes <= CONTAINER_SPEC_BYTES_MAX) {
        memset(survey->spec, 0, file.bytes);
        if (stored_tree_pages(survey->tree, &file, load_page, survey)) {
            survey->spec[file.bytes] = 0;
            check_spec(survey, stored_path_shown(path + 1), survey->spec + file.bytes);
        }
    }
    return *path == 0;
}

static void take_survey(const struct page_view *pages, const struct cluster *cluster)
{
    struct survey *survey = &the_survey;
    const struct stored_memory memory = {survey, pages->pages_max, read_page, is_lost};
    struct stored_inode services;
    survey->pages = pages;
    survey->cluster = cluster;
    survey->unaddressed[0] = 0;
    survey->tree = stored_tree_open(&memory);
    CHECK(survey->tree != NULL);
    if (stored_tree_find(survey->tree, SERVICES, true, &services) == STATUS_OK) {
        stored_tree_walk(survey->tree, &services, false, visit_service, survey);
    }
    stored_tree_close(survey->tree);
}

void published_ports_report(const struct page_view *pages, const struct cluster *cluster)
{
    take_survey(pages, cluster);
}

const char *published_ports_find_unaddressed(const struct page_view *pages)
{
    take_survey(pages, NULL);
    return the_survey.unaddressed[0] != 0 ? the_survey.unaddressed : NULL;
}
