/* The controller's OPC UA server, on port 4840. Its node IDs are "ns=1;s=NAME".
 * It has no security: anyone who reaches the port can give commands. */
#include <err.h>
#include <open62541/server.h>

#include "controller.h"

enum { UPDATE_MS = 200, QUEUE_VALUES_MAX = 1000 };

static struct tank shown;
static uint32_t updates; /* by this count, a client notices a lost notification */

static const struct {
    char *name;
    uint32_t *value;
} variables[] = {
    {"level", &shown.level}, {"running", &shown.running}, {"pump", &shown.pump},
    {"doses", &shown.doses}, {"cycles", &shown.cycles},   {"missed", &shown.missed},
    {"updates", &updates},
};

static void check(UA_StatusCode status, const char *subject)
{
    if (status != UA_STATUSCODE_GOOD) {
        errx(1, "%s: %s", subject, UA_StatusCode_name(status));
    }
}

static void update(UA_Server *server, void *context)
{
    shown = cycle_state();
    updates++;
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++) {
        char *name = variables[i].name;
        UA_Variant value;
        UA_Variant_setScalar(&value, variables[i].value, &UA_TYPES[UA_TYPES_UINT32]);
        check(UA_Server_writeValue(server, UA_NODEID_STRING(1, name), value), name);
    }
}

static UA_StatusCode on_call(UA_Server *server, const UA_NodeId *session, void *session_context,
                             const UA_NodeId *method, void *command, const UA_NodeId *object,
                             void *object_context, size_t input_count, const UA_Variant *inputs,
                             size_t output_count, UA_Variant *outputs)
{
    const bool is_queued = cycle_command((enum command)(uintptr_t)command);
    return is_queued ? UA_STATUSCODE_GOOD : UA_STATUSCODE_BADTOOMANYOPERATIONS;
}

static void add_variable(UA_Server *server, char *name)
{
    const UA_NodeId parent = UA_NODEID_NUMERIC(0, UA_NS0ID_OBJECTSFOLDER);
    const UA_NodeId reference = UA_NODEID_NUMERIC(0, UA_NS0ID_ORGANIZES);
    const UA_NodeId type = UA_NODEID_NUMERIC(0, UA_NS0ID_BASEDATAVARIABLETYPE);
    UA_VariableAttributes attributes = UA_VariableAttributes_default;
    attributes.dataType = UA_TYPES[UA_TYPES_UINT32].typeId;
    check(UA_Server_addVariableNode(server, UA_NODEID_STRING(1, name), parent, reference,
                                    UA_QUALIFIEDNAME(1, name), type, attributes, NULL, NULL),
          name);
}

static void add_method(UA_Server *server, char *name, enum command command)
{
    const UA_NodeId parent = UA_NODEID_NUMERIC(0, UA_NS0ID_OBJECTSFOLDER);
    const UA_NodeId reference = UA_NODEID_NUMERIC(0, UA_NS0ID_HASCOMPONENT);
    check(UA_Server_addMethodNode(server, UA_NODEID_STRING(1, name), parent, reference,
                                  UA_QUALIFIEDNAME(1, name), UA_MethodAttributes_default, on_call,
                                  0, NULL, 0, NULL, (void *)(uintptr_t)command, NULL),
          name);
}

int main(int argc, char **argv)
{
    if (argc != 3) {
        errx(2, "usage: controller COUPLER_HOST COUPLER_PORT");
    }
    UA_Server *server = UA_Server_new();
    if (server == NULL) {
        errx(1, "no memory for the OPC UA server");
    }
    UA_ServerConfig *config = UA_Server_getConfig(server);
    config->samplingIntervalLimits.min = 0; /* clients may ask for every change */
    config->queueSizeLimits.max = QUEUE_VALUES_MAX;
    config->tcpReuseAddr = true;
    for (size_t i = 0; i < sizeof variables / sizeof *variables; i++) {
        add_variable(server, variables[i].name);
    }
    add_method(server, "start", COMMAND_START);
    add_method(server, "stop", COMMAND_STOP);
    add_method(server, "dose", COMMAND_DOSE);

    cycle_start(argv[1], argv[2]);
    update(server, NULL);
    check(UA_Server_addRepeatedCallback(server, update, NULL, UPDATE_MS, NULL), "updates");
    check(UA_Server_runUntilInterrupt(server), "the OPC UA server");
    return 0;
}
