/* A ledger that records the transfers of bank.py, from another cluster. Usage: ledger PATH
 * It does not look for duplicates: a transfer that arrived twice would count twice. */
#include <eidolon.h>

static json_t *record(struct eidolon_request *request)
{
    json_t *entries = json_object_get(request->state, "entries");
    const char *payer, *payee;
    json_int_t amount;
    if (!eidolon_params(request, "[ssI]", &payer, &payee, &amount))
        return NULL;
    json_array_append(entries, request->params);
    return json_integer((json_int_t)json_array_size(entries));
}

static const struct eidolon_method methods[] = {{"record", record}, {0}};
static const struct eidolon_class ledger = {.name = "Ledger", .methods = methods};

int main(int argc, char **argv)
{
    return eidolon_serve(&(struct eidolon_server){
        .path = argc > 1 ? argv[1] : "/ledger",
        .type = &ledger,
        .state = json_pack("{s[]}", "entries"),
    });
}
