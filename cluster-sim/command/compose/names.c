#include "cluster-sim/command/compose/names.h"

#include "cluster-sim/command/base/json_member.h"
#include "cluster-sim/command/compose/networks.h"
#include "cluster-sim/command/compose/one_off.h"
#include "cluster-sim/command/state/placement.h"

enum outcome compose_names_plan(struct plan *plan)
{
    bool is_taken[UINT8_MAX + 1] = {false};
    json_t *present = json_object_get(plan->world, "services"), *now;
    const char *name;
    unsigned next = BRIDGE_HOST_FIRST;
    json_object_foreach (json_object_get(plan->world, "runs"), name, now) {
        is_taken[(uint8_t)member_number(now, "host")] |= one_off_is_alive(now);
    }
    json_object_foreach (present, name, now) {
        is_taken[(uint8_t)member_number(now, "host")] = true;
    }
    for (struct plan_service *service = plan->services; service < plan->services + plan->count;
         service++) {
        while (next <= BRIDGE_HOST_LAST && is_taken[next]) {
            next++;
        }
        service->now = json_object_get(present, service->name);
        service->host = (uint8_t)member_number(service->now, "host");
        if (!member_is(service->file, "network_mode", "")) {
            service->host = 0;
        } else if (service->host == 0) {
            service->host = next++;
        }
        if (service->host > BRIDGE_HOST_LAST) {
            return plan_refuse(
                member_text(service->file, "at"),
                "no address is left for this service: remove old ones in an update of their own");
        }
    }
    compose_networks_plan(plan);
    return OUTCOME_OK;
}

/* The first name is the canonical one. */
static void write_service(FILE *hosts, const struct plan_service *service)
{
    char address[sizeof BRIDGE_PREFIX_TEXT "255"] = "127.0.1.1";
    const char *own = member_text_or(service->file, "hostname", service->name),
               *domain = member_text(service->file, "domainname");
    if (service->host != 0) {
        (void)snprintf(address, sizeof address, BRIDGE_PREFIX_TEXT "%u", (uint8_t)service->host);
    }
    fprintf(hosts, "%s\t", address);
    if (*domain != 0) {
        fprintf(hosts, "%s.%s ", own, domain);
    }
    fprintf(hosts, "%s\n", own);
}

/* `host-gateway` is this machine where the world can reach that, and otherwise the world. */
static void write_extra(FILE *hosts, const struct plan *plan, const json_t *extra)
{
    const uint8_t *gateway = private_gateway_address;
    if (!member_is(extra, "address", "host-gateway")) {
        fputs(member_text(extra, "address"), hosts);
    } else if (placement_of(plan->cluster)->has_switch) {
        fprintf(hosts, "%u.%u.%u.%u", gateway[0], gateway[1], gateway[2], gateway[3]);
    } else {
        fprintf(hosts, BRIDGE_PREFIX_TEXT "%d", BRIDGE_HOST_WORLD);
    }
    fprintf(hosts, "\t%s\n", member_text(extra, "name"));
}

void compose_names_write(FILE *hosts, const struct plan *plan, const struct plan_service *service)
{
    json_t *item;
    fputs("127.0.0.1\tlocalhost\n::1\tip6-localhost ip6-loopback\n", hosts);
    for (size_t at = 0; (item = member_item(service->file, "extra_hosts", at)) != NULL; at++) {
        write_extra(hosts, plan, item);
    }
    write_service(hosts, service);
}
