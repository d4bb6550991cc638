/* An operator's panel: an OPC UA client that prints each change of the named variables, and calls
 * the method that each line of its input names. It ends with its input.
 *
 * It never reconnects and never repeats a call, so it fails unless its one session lasts. */
#include <err.h>
#include <open62541/client_config_default.h>
#include <open62541/client_highlevel.h>
#include <open62541/client_subscriptions.h>
#include <open62541/plugin/log_stdout.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { TIMEOUT_MS = 60000, PUBLISH_MS = 200, INPUT_POLL_MS = 50, QUEUE_VALUES = 1000 };

static void check(UA_StatusCode status, const char *subject)
{
    if (status != UA_STATUSCODE_GOOD) {
        errx(1, "%s: %s", subject, UA_StatusCode_name(status));
    }
}

static void on_change(UA_Client *client, UA_UInt32 subscription, void *subscription_context,
                      UA_UInt32 item, void *name, UA_DataValue *change)
{
    check(change->status, name);
    if (!UA_Variant_hasScalarType(&change->value, &UA_TYPES[UA_TYPES_UINT32])) {
        errx(1, "%s is not a UInt32", (char *)name);
    }
    printf("%s %u\n", (char *)name, *(UA_UInt32 *)change->value.data);
}

static void subscribe(UA_Client *client, char **names)
{
    UA_CreateSubscriptionRequest request = UA_CreateSubscriptionRequest_default();
    request.requestedPublishingInterval = PUBLISH_MS;
    const UA_CreateSubscriptionResponse response =
        UA_Client_Subscriptions_create(client, request, NULL, NULL, NULL);
    check(response.responseHeader.serviceResult, "the subscription");
    for (; *names != NULL; names++) {
        UA_MonitoredItemCreateRequest item =
            UA_MonitoredItemCreateRequest_default(UA_NODEID_STRING(1, *names));
        item.requestedParameters.samplingInterval = 0;
        item.requestedParameters.queueSize = QUEUE_VALUES;
        const UA_MonitoredItemCreateResult result = UA_Client_MonitoredItems_createDataChange(
            client, response.subscriptionId, UA_TIMESTAMPSTORETURN_NEITHER, item, *names, on_change,
            NULL);
        check(result.statusCode, *names);
    }
}

/* Returns false at the end of the input. */
static bool handle_input(UA_Client *client)
{
    char name[100];
    if (poll(&(struct pollfd){.fd = STDIN_FILENO, .events = POLLIN}, 1, 0) <= 0) {
        return true;
    }
    if (fgets(name, sizeof name, stdin) == NULL) {
        return false;
    }
    name[strcspn(name, "\r\n")] = 0;
    const UA_StatusCode status =
        UA_Client_call(client, UA_NODEID_NUMERIC(0, UA_NS0ID_OBJECTSFOLDER),
                       UA_NODEID_STRING(1, name), 0, NULL, NULL, NULL);
    check(status, name);
    printf("%s accepted\n", name);
    return true;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        errx(2, "usage: panel opc.tcp://HOST:PORT [VARIABLE...]");
    }
    setvbuf(stdin, NULL, _IONBF, 0); /* poll() does not see a buffer */
    setvbuf(stdout, NULL, _IOLBF, 0);
    UA_Logger logger = UA_Log_Stdout_withLevel(UA_LOGLEVEL_FATAL);
    UA_ClientConfig config = {.logging = &logger};
    check(UA_ClientConfig_setDefault(&config), "the configuration");
    config.timeout = TIMEOUT_MS;
    config.noReconnect = config.noNewSession = true;
    UA_Client *client = UA_Client_newWithConfig(&config);
    check(client == NULL ? UA_STATUSCODE_BADOUTOFMEMORY : UA_Client_connect(client, argv[1]),
          argv[1]);
    subscribe(client, argv + 2);
    while (handle_input(client)) {
        check(UA_Client_run_iterate(client, INPUT_POLL_MS), argv[1]);
    }
    UA_Client_disconnect(client);
    return 0;
}
