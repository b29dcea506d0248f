// SPDX-License-Identifier: Apache-2.0
/*
 * sim/test_logins.c - Imports and exports that authenticate as a ServiceAccount.
 *
 * This file simulates the token services, following the specifications that
 * driver/remote/bucket/token_exchange.h cites.
 */
#include <inttypes.h>

#include "base/time/clock.h"
#include "bucket/token_exchange.h"
#include "claims/controller.h"
#include "exports/controller.h"
#include "net/url.h"
#include "runtime/schedule/schedule.h"
#include "sim/claims_world.h"
#include "sim/exports_fixture.h"

#define STORE   "https://s3.example.org"
#define SERVICE "https://sts.example.org"
#define SILENT  "https://silent.example.org"
#define IMAGE   STORE "/images/disk.img"
#define ROLE    "arn:aws:iam::123456789012:role/reader"
#define POOL    "shop-1.svc.id.goog"
#define PROVIDER \
    "identitynamespace:" POOL ":https://container.googleapis.com/v1/projects/shop-1"
#define ACCOUNT "reader@shop-1.iam.gserviceaccount.com"
#define SECRET  "hush-hush" /* Part of every key and token that a service issues. */
#define CA      "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----\n"

static struct {
    unsigned asked, given, silent;
    unsigned google_s; /* The lifetime of Google's credentials. */
    bool down, refuses, wants_ca;
    const char *last; /* The last header that an agent received. */
    json_t *ends;     /* Maps the ID of a fill or export to the expiry of its credentials. */
} world;

static int64_t now_s(void)
{
    return dc_clock_wall_ms() / 1000;
}

static const char *in_an_hour(void)
{
    char when[DC_RFC3339_SIZE];

    dc_clock_rfc3339(dc_clock_wall_ms() + 3600000, false, when);
    return sim_text("%s", when);
}

/* --- The token services --- */

static const char *get_field(const struct dc_http_spec *r, const char *name)
{
    const char *form = sim_text("&%.*s", (int)r->body_len, (const char *)r->body);
    const char *at = strstr(form, sim_text("&%s=", name));

    sim_require(at, "the form lacks %s", name);
    at += strlen(name) + 2;
    dc_autofree char *value = dc_url_unescape(sim_text("%.*s", (int)strcspn(at, "&"), at));
    return sim_text("%s", value);
}

/* Checks a token in the format of tests/sim/core/server.c. */
static void check_token(const char *token, const char *audience)
{
    const char *start = sim_text("app:reader:%s:", audience);

    sim_require(strncmp(token, start, strlen(start)) == 0, "a token of another: %s", token);
    assert_true(strtoll(token + strlen(start), NULL, 10) > now_s());
}

static struct sim_reply reply_text(int status, const char *text)
{
    return (struct sim_reply){.status = status, .body = sim_keep(json_string(text))};
}

static struct sim_reply serve_s3(const struct dc_http_spec *r)
{
    assert_string_equal(get_field(r, "Action"), "AssumeRoleWithWebIdentity");
    assert_string_equal(get_field(r, "Version"), "2011-06-15");
    assert_string_equal(get_field(r, "RoleArn"), ROLE);
    assert_string_equal(get_field(r, "RoleSessionName"), "decant@app.reader");
    check_token(get_field(r, "WebIdentityToken"), "sts.amazonaws.com");
    assert_string_equal(r->ca_pem ? r->ca_pem : "", world.wants_ca ? CA : "");
    if (world.refuses)
        return reply_text(403,
                          sim_text("<ErrorResponse><Error><Code>AccessDenied</Code><Message>"
                                   "not %s</Message></Error></ErrorResponse>",
                                   get_field(r, "WebIdentityToken")));
    return reply_text(
        200, sim_text("<AssumeRoleWithWebIdentityResponse><Credentials><AccessKeyId>ID"
                      "</AccessKeyId><SecretAccessKey>" SECRET "</SecretAccessKey>"
                      "<SessionToken>" SECRET "-%u</SessionToken><Expiration>%s</Expiration>"
                      "</Credentials></AssumeRoleWithWebIdentityResponse>",
                      ++world.given, in_an_hour()));
}

static struct sim_reply serve_google(const struct dc_http_spec *r)
{
    assert_string_equal(get_field(r, "grant_type"),
                        "urn:ietf:params:oauth:grant-type:token-exchange");
    assert_string_equal(get_field(r, "subject_token_type"),
                        "urn:ietf:params:oauth:token-type:jwt");
    assert_string_equal(get_field(r, "requested_token_type"),
                        "urn:ietf:params:oauth:token-type:access_token");
    assert_string_equal(get_field(r, "scope"),
                        "https://www.googleapis.com/auth/cloud-platform");
    assert_string_equal(get_field(r, "audience"), PROVIDER);
    check_token(get_field(r, "subject_token"), POOL);
    world.given++;
    return (struct sim_reply){
        .status = 200,
        .body =
            sim_yaml("{access_token: " SECRET "-federated, expires_in: %u}", world.google_s)};
}

static struct sim_reply serve_google_account(const struct dc_http_spec *r)
{
    const json_t *asked = sim_keep(json_loadb(r->body, r->body_len, 0, NULL));

    assert_string_equal(r->headers[0], "Content-Type: application/json");
    assert_string_equal(r->headers[1], "Authorization: Bearer " SECRET "-federated");
    assert_true(sim_contains(json_object_get(asked, "scope"),
                             "https://www.googleapis.com/auth/devstorage.read_only"));
    return (struct sim_reply){
        .status = 200,
        .body = sim_yaml("{accessToken: " SECRET "-own, expireTime: '%s'}", in_an_hour())};
}

static struct sim_reply serve_web(const struct dc_http_spec *r)
{
    assert_string_equal(r->method, "POST");
    assert_true(r->max_redirects == 0 && !r->insecure);
    world.asked++;
    if (strcmp(r->url, SILENT) == 0) {
        world.silent++;
        return (struct sim_reply){.delay_ms = SIM_HOUR};
    }
    if (world.down)
        return reply_text(503, "<html>busy</html>");
    if (strcmp(r->url, SERVICE) == 0)
        return serve_s3(r);
    if (strcmp(r->url, "https://sts.googleapis.com/v1/token") == 0)
        return serve_google(r);
    assert_string_equal(r->url, "https://iamcredentials.googleapis.com/v1/projects/-/"
                                "serviceAccounts/" ACCOUNT ":generateAccessToken");
    return serve_google_account(r);
}

/* --- Invariants --- */

/* Searches the request for an HttpSource. Returns NULL if it has none. */
static const Decant__V1alpha1__HttpSource *find_http(const ProtobufCMessage *m)
{
    if (!m || m->descriptor == &decant__v1alpha1__http_source__descriptor)
        return (const void *)m;
    for (unsigned i = 0; i < m->descriptor->n_fields; i++) {
        const ProtobufCFieldDescriptor *f = &m->descriptor->fields[i];
        const void *member = (const char *)m + f->offset;
        const Decant__V1alpha1__HttpSource *found =
            f->type == PROTOBUF_C_TYPE_MESSAGE && f->label != PROTOBUF_C_LABEL_REPEATED
                ? find_http(*(const ProtobufCMessage *const *)member)
                : NULL;

        if (found)
            return found;
    }
    return NULL;
}

static void check_call(const struct sim_call *call)
{
    const Decant__V1alpha1__HttpSource *http = find_http(call->request);
    const char *id = NULL;

    if (!http)
        return;
    sim_require(http->n_headers == 1 && strstr(http->headers[0], SECRET), "%s has no login",
                call->method);
    sim_require(http->login_expires > now_s() + 25 * 60, "%s has an old login", call->method);
    world.last = sim_text("%s", http->headers[0]);
    if (strcmp(call->method, "StartFill") == 0)
        id = ((const Decant__V1alpha1__StartFillRequest *)call->request)->fill_id;
    if (strcmp(call->method, "StartExport") == 0)
        id = ((const Decant__V1alpha1__StartExportRequest *)call->request)->export_id;
    if (id)
        assert_true(dc_json_put(world.ends, id, json_integer(http->login_expires)));
}

static void check_secrets(const struct sim_change *change)
{
    const char *text = sim_dump(change->after);

    sim_require(!strstr(text, SECRET) && !strstr(text, "app:reader:"),
                "a key or token is stored: %s", text);
}

static void check_claims(const struct sim_change *change)
{
    check_secrets(change);
    check_invariants(change);
}

static void check_backups(const struct sim_change *change)
{
    check_secrets(change);
    check_exports(change);
}

/* Checks that all transfers keep running, and never have expired credentials. */
static void run_for_hours(unsigned hours)
{
    const char *id;
    json_t *end;

    for (unsigned i = 0; i < hours * 12; i++) {
        sim_run_for(5 * SIM_MINUTE);
        json_object_foreach (world.ends, id, end)
            sim_require(json_integer_value(end) > now_s(), "the login of %s has ended", id);
    }
    assert_true(json_object_size(world.ends) > 0);
}

/* --- User actions --- */

static void begin(void)
{
    memset(&world, 0, sizeof world);
    world.google_s = 3600;
    world.ends = sim_keep(json_object());
    sim_serve_web(serve_web);
    sim_watch_calls(check_call);
}

static const json_t *opt_in(void)
{
    return sim_create(
        "{kind: RoleBinding, metadata: {namespace: app, name: decant-logins}, roleRef: "
        "{apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: decant-logins}, "
        "subjects: [{kind: ServiceAccount, namespace: decant-system, name: "
        "decant-controller}]}");
}

static const json_t *create_account(const char *annotations)
{
    return sim_create(
        "{kind: ServiceAccount, metadata: {namespace: app, name: reader, annotations: {%s}}}",
        annotations);
}

#define WITH_ROLE "eks.amazonaws.com/role-arn: '" ROLE "'"

static const json_t *prepare(void)
{
    begin();
    create_account(WITH_ROLE);
    return opt_in();
}

static const json_t *import_as_reader(const char *name, const char *kind, const char *url)
{
    return sim_create("{kind: Import, metadata: {namespace: app, name: %s}, spec: {%s: {url: "
                      "'%s', serviceAccountName: reader}}}",
                      name, kind, url);
}

static bool says(const json_t *object, const char *text)
{
    const json_t *first = json_array_get(dc_json_at(object, "status.conditions"), 0);

    return dc_json_text_is(first, "reason", "LoginFailed") &&
           strstr(dc_json_text_or_empty(first, "message"), text);
}

/* --- Imports --- */

static void reports_missing_configuration(void)
{
    begin();
    const json_t *import = import_as_reader("disk", "s3", IMAGE);
    const json_t *claim = create_claim("disk", import, "");

    sim_within(2 * SIM_SECOND, says(population_of(claim), "does not exist in namespace app"));
    const json_t *account = create_account("");
    sim_await(says(population_of(claim), "annotate it with eks.amazonaws.com/role-arn"));
    sim_patch(account, "{metadata: {annotations: {" WITH_ROLE "}}}");
    sim_await(says(population_of(claim), "kubectl create rolebinding decant-logins -n app "
                                         "--clusterrole=decant-logins --serviceaccount="
                                         "decant-system:decant-controller"));
    assert_int_equal(world.asked, 0);
    world.down = true;
    opt_in();
    sim_await(says(population_of(claim), SERVICE ": it answers 503"));
    world.down = false;
    world.refuses = true;
    sim_await(says(population_of(claim), "403 (AccessDenied: not ***"));
    sim_await(says(sim_latest(import), "403 (AccessDenied: not ***"));
    assert_true(sim_events(claim, "LoginFailed") > 0 || !sim_is_calm());
    world.refuses = false;
    await_filled(claim, "s3+" IMAGE);
}

static void renews_the_credentials_of_an_import(void)
{
    prepare();
    allow_worker_pods();
    sim_source("s3+" IMAGE)->fill_ms = 3 * SIM_HOUR;
    const json_t *claim = create_claim("disk", import_as_reader("disk", "s3", IMAGE), "");

    sim_await(is_filling(claim));
    run_for_hours(2);
    sim_within(2 * SIM_HOUR, is_bound(claim));
    await_filled(claim, "s3+" IMAGE);
    assert_int_equal(sim_source("s3+" IMAGE)->fills, 1);
    assert_true(world.given <= 10 || !sim_is_calm());
    const unsigned asked = world.asked;
    sim_run_for(2 * SIM_HOUR);
    assert_int_equal(world.asked, asked);
}

static void renews_the_credentials_of_a_worker_pod(void)
{
    renews_the_credentials_of_an_import();
}

/* The fill continues with its current credentials. */
static void survives_an_outage_of_the_token_service(void)
{
    const json_t *binding = prepare();
    sim_source("s3+" IMAGE)->fill_ms = 3 * SIM_HOUR;
    const json_t *claim = create_claim("disk", import_as_reader("disk", "s3", IMAGE), "");

    sim_await(is_filling(claim));
    world.down = true;
    sim_await(says(population_of(claim), "it answers 503"));
    sim_run_for(10 * SIM_MINUTE);
    assert_true(is_filling(claim));
    world.down = false;
    run_for_hours(1);
    assert_true(is_waiting_for(claim, "Filling"));

    sim_allow_faults(false); /* A new controller would need credentials to follow the fill. */
    sim_delete(binding);
    const unsigned asked = world.asked;
    sim_await(says(population_of(claim), "kubectl create rolebinding"));
    sim_within(2 * SIM_HOUR, is_bound(claim));
    assert_int_equal(world.asked, asked);
    assert_int_equal(sim_source("s3+" IMAGE)->fills, 1);
}

/* A probe that is retried for hours gets new credentials too. */
static void renews_the_credentials_of_a_long_probe(void)
{
    prepare();
    sim_source("s3+" IMAGE)->http_status = 503;
    const json_t *claim = create_claim("disk", import_as_reader("disk", "s3", IMAGE), "");

    sim_run_for(2 * SIM_HOUR);
    sim_source("s3+" IMAGE)->http_status = 0;
    await_filled(claim, "s3+" IMAGE);
}

static void sends_tokens_only_to_the_configured_service(void)
{
    static const char *const others[][3] = {
        {"s3", "https://s3.example.org.example.net/images/a", "--s3-token-service=https://s3."},
        {"s3", "http://s3.example.org/images/a", "--s3-token-service=http://s3."},
        {"s3", "s3://images/a", "configured for Amazon S3"},
        {"gcs", "https://gcs.example.org/images/a",
         "credentials are sent only to https://storage.googleapis.com"},
    };

    prepare();
    for (size_t i = 0; i < sizeof others / sizeof *others; i++) {
        const json_t *import =
            import_as_reader(sim_text("i%zu", i), others[i][0], others[i][1]);

        sim_within(2 * SIM_SECOND, says(sim_latest(import), others[i][2]));
    }
    assert_int_equal(sim_requests(DC_KUBE_CREATE, DC_KUBE_SERVICEACCOUNT) + world.asked, 0);
    assert_int_equal(sim_probes_on("node-1") + sim_probes_on("node-2"), 0);
}

static void trusts_the_configured_ca(void)
{
    prepare();
    const json_t *claim = create_claim("disk", import_as_reader("disk", "s3", IMAGE), "");

    world.wants_ca = true;
    sim_create_json(sim_keep(json_pack("{ss s{ss ss} s{ss}}", "kind", "ConfigMap", "metadata",
                                       "namespace", "app", "name", "ca", "data", "a", CA)));
    sim_await(says(population_of(claim), "--s3-token-service-ca"));
    sim_create_json(
        sim_keep(json_pack("{ss s{ss ss} s{ss}}", "kind", "ConfigMap", "metadata", "namespace",
                           "decant-system", "name", "ca", "data", "a", CA)));
    await_filled(claim, "s3+" IMAGE);
}

static void is_not_blocked_by_an_unresponsive_token_service(void)
{
    prepare();
    for (int i = 0; i < 20; i++)
        import_as_reader(sim_text("i%d", i), "s3", "https://images.lost.example.org/a/b");
    sim_run_for(5 * SIM_SECOND);
    sim_require_if_calm(world.silent == 8);
    const json_t *claim = create_claim("disk", import_as_reader("disk", "s3", IMAGE), "");
    sim_within(10 * SIM_SECOND, is_bound(claim));
    sim_stop_controller();
    sim_start_controller(NULL);
    sim_within(3 * SIM_MINUTE, says(sim_get(DC_KUBE_IMPORT, "app", "i19"), SILENT));
    /* Their retries would outlast the RoleBinding when the namespace is deleted. */
    for (int i = 0; i < 20; i++)
        sim_delete(sim_get(DC_KUBE_IMPORT, "app", sim_text("i%d", i)));
    sim_run_for(5 * SIM_MINUTE);
}

static void logs_in_at_google(void)
{
    begin();
    opt_in();
    const json_t *account = create_account("");
    const json_t *import = import_as_reader("disk", "gcs", "gs://images/disk.img");

    await_filled(create_claim("one", import, ""), "gs://images/disk.img");
    assert_string_equal(world.last, "Authorization: Bearer " SECRET "-federated");
    sim_patch(account,
              "{metadata: {annotations: {iam.gke.io/gcp-service-account: " ACCOUNT "}}}");
    await_filled(create_claim("two", import, ""), "gs://images/disk.img");
    assert_string_equal(world.last, "Authorization: Bearer " SECRET "-own");
}

/* --- spec.folders --- */

static void check_folder_call(const struct sim_call *call)
{
    const Decant__V1alpha1__StartFillRequest *fill =
        strcmp(call->method, "StartFill") == 0 ? (const void *)call->request : NULL;
    const Decant__V1alpha1__ProbeSourceRequest *probe =
        strcmp(call->method, "ProbeSource") == 0 ? (const void *)call->request : NULL;

    if (!fill && !probe)
        return;
    const Decant__V1alpha1__Files *files = (fill ? fill->source : probe->source)->files;
    for (size_t i = 0; i < files->n_folders; i++) {
        const char *name = files->folders[i]->name;
        const Decant__V1alpha1__HttpSource *http = files->folders[i]->source->http;
        const bool is_s3 = strcmp(name, "s3") == 0;

        assert_string_equal(http->user, is_s3 ? "ID" : "");
        if (strcmp(name, "public") == 0) {
            assert_true(http->n_headers == 0 && !http->password[0] && !http->login_expires);
            continue;
        }
        assert_int_equal(http->n_headers, 1);
        assert_non_null(strstr(http->headers[0], is_s3 ? "x-amz-security-token: " SECRET
                                                       : "Bearer " SECRET "-federated"));
        if (fill)
            assert_true(dc_json_put(world.ends, name, json_integer(http->login_expires)));
    }
}

static const json_t *import_folders(const char *name, const char *last)
{
    return sim_create("{kind: Import, metadata: {namespace: app, name: %s}, spec: "
                      "{contentType: files, folders: ["
                      "{name: s3, s3: {url: '" STORE "/data/a/', serviceAccountName: reader}}, "
                      "{name: public, s3: {url: '" STORE "/data/b/'}}, {name: last, %s}]}}",
                      name, last);
}

/* The credentials that expire first determine the time of the renewal. */
static void renews_the_credentials_of_each_source_in_spec_folders(void)
{
    prepare();
    sim_watch_calls(check_folder_call);
    world.google_s = 1200;
    /* The simulated agent treats folders as a blank source. */
    sim_source("blank")->fill_ms = 2 * SIM_HOUR;
    const json_t *claim = create_claim(
        "all", import_folders("all", "gcs: {url: 'gs://data/c/', serviceAccountName: reader}"),
        "");

    sim_await(is_filling(claim));
    run_for_hours(1);
    assert_int_equal(json_object_size(world.ends), 2);
    sim_within(2 * SIM_HOUR, is_bound(claim));
    assert_int_equal(sim_source("blank")->fills, 1);
}

static void shares_no_credentials_between_sources_in_spec_folders(void)
{
    prepare();
    const json_t *store = import_folders(
        "store", "s3: {url: 'https://s3.example.net/data/c/', serviceAccountName: reader}");
    const json_t *account =
        import_folders("account", "s3: {url: '" STORE "/data/c/', serviceAccountName: other}");

    sim_await(
        says(sim_latest(store),
             "spec.folders[2]: ServiceAccount reader cannot authenticate: no token service"));
    sim_await(
        says(sim_latest(account),
             "spec.folders[2]: ServiceAccount other cannot authenticate: it does not exist"));
    assert_int_equal(sim_probes_on("node-1") + sim_probes_on("node-2"), 0);
}

/* --- Tokens --- */

static int ask_for_token(const char *spec)
{
    return sim_send(&(struct sim_request){.user = SIM_CONTROLLER,
                                          .verb = DC_KUBE_CREATE,
                                          .kind = DC_KUBE_SERVICEACCOUNT,
                                          .ns = "app",
                                          .name = "reader",
                                          .subresource = "token",
                                          .body = sim_yaml("{spec: {%s}}", spec)})
        .status;
}

static void requests_no_token_that_the_api_server_would_accept(void)
{
    prepare();
    assert_int_equal(ask_for_token("audiences: [sts.amazonaws.com]"), 201);
    assert_int_equal(ask_for_token("audiences: ['//iam.googleapis.com/projects/1']"), 201);
    assert_int_equal(ask_for_token(""), 403);
    assert_int_equal(ask_for_token("audiences: [sts.amazonaws.com, api]"), 403);
    assert_int_equal(ask_for_token("audiences: [sts.amazonaws.com], expirationSeconds: 3601"),
                     403);
}

/* --- Exports --- */

#define TO(key) "destination: {s3: {url: '" BUCKET "/" key "', serviceAccountName: reader}}"

static void renews_the_credentials_of_a_push(void)
{
    prepare();
    sim_create_filled_claim("app", "disk", "monday");
    sim_bucket_is.push_ms = 80 * SIM_MINUTE;
    world.refuses = true;
    const json_t *export =
        create_export("app", "out", "PersistentVolumeClaim", "disk", TO("disk.zst"));

    sim_within(2 * SIM_SECOND, export_is(export, "Pending", "LoginFailed"));
    world.refuses = false;
    sim_await(export_is(export, "Running", "Pushing"));
    world.down = true;
    sim_await(export_says(export, "it answers 503"));
    world.down = false;
    sim_within(2 * SIM_MINUTE, export_is(export, "Running", "Pushing"));
    sim_within(2 * SIM_HOUR, export_is(export, "Succeeded", "Pushed"));
    assert_string_equal(sim_bucket_read(BUCKET "/disk.zst"), "monday");
    assert_true(world.given <= 4 || !sim_is_calm());
}

/* Hours pass between a schedule's calls to store, to delete, and to run a drill. */
static void backs_up_and_drills(void)
{
    prepare();
    grant_role("app");
    const json_t *schedule = create_schedule("app", "db", "@every 2h");
    const json_t *export = create_export(
        "app", "db", WORKLOAD, "db",
        TO("db") ", snapshotsToKeep: 1, fullEvery: 1, drill: {schedule: '@every 3h'}");
    const char *name = NULL;

    for (int i = 0; i < 3; i++) {
        sim_run_for(2 * SIM_HOUR);
        name = take_scheduled(schedule, (struct snapshot){.ns = "app"});
        sim_await(has_backup(export, name));
    }
    sim_within(4 * SIM_HOUR, count_backups(export) == 1 &&
                                 dc_json_at(sim_latest(export), "status.lastRestoreTime"));
    assert_string_equal(sim_bucket_recover(sim_text(BUCKET "/db/%s", name), "data"),
                        content_of("app", name, "data"));
}

#define SERVICES                                                                       \
    .s3 = {.item = {STORE "=" SERVICE, "https://*.lost.example.org=" SILENT}, .n = 2}, \
    .google = PROVIDER
#define DIRECT .direct_drivers = {.item = {SIM_DRIVER}, .n = 1}

static struct dc_claims_settings
    by_agents = {.agents = {DIRECT, .token_services = {SERVICES}}, .token_s = 3600},
    by_pods = {.agents.token_services = {SERVICES}, .token_s = 3600},
    by_ca = {.agents = {DIRECT, .token_services = {SERVICES, .ca = "ca"}}, .token_s = 3600};
static const struct dc_controller_entry with_agents[] = {{&dc_claims_controller, &by_agents},
                                                         {0}};
static const struct dc_controller_entry with_pods[] = {{&dc_claims_controller, &by_pods}, {0}};
static const struct dc_controller_entry with_ca[] = {{&dc_claims_controller, &by_ca}, {0}};
static const struct dc_controller_entry with_exports[] = {
    {&dc_exports_controller, &by_agents.agents}, {&dc_claims_controller, &by_agents}, {0}};
static const struct sim_neighbour *const around_claims[] = {SIM_STORAGE, SIM_PODS, &sim_agent,
                                                            NULL};
static const struct sim_neighbour *const around_exports[] = {
    SIM_STORAGE, SIM_SNAPSHOTS, &sim_scheduler, &sim_kubelet,
    &sim_agent,  &sim_bucket,   &copier,        NULL};

#define CLAIMS(function, who, runs)                                                      \
    .name = #function, .run = function, .controllers = who, .neighbours = around_claims, \
    .check = check_claims, .max_runs = runs
#define EXPORTS(function, runs)                                      \
    .name = #function, .run = function, .controllers = with_exports, \
    .neighbours = around_exports, .check = check_backups, .max_runs = runs

static const struct sim_scenario scenarios[] = {
    {CLAIMS(reports_missing_configuration, with_agents, 4), .allows = SIM_FORBIDDEN},
    {CLAIMS(renews_the_credentials_of_an_import, with_agents, 24)},
    {CLAIMS(renews_the_credentials_of_a_worker_pod, with_pods, 3), .certificates = true},
    {CLAIMS(survives_an_outage_of_the_token_service, with_agents, 1), .allows = SIM_FORBIDDEN},
    {CLAIMS(renews_the_credentials_of_a_long_probe, with_agents, 1)},
    {CLAIMS(sends_tokens_only_to_the_configured_service, with_agents, 1)},
    {CLAIMS(trusts_the_configured_ca, with_ca, 1)},
    {CLAIMS(is_not_blocked_by_an_unresponsive_token_service, with_agents, 1)},
    {CLAIMS(logs_in_at_google, with_agents, 3)},
    {CLAIMS(renews_the_credentials_of_each_source_in_spec_folders, with_agents, 12)},
    {CLAIMS(shares_no_credentials_between_sources_in_spec_folders, with_agents, 1)},
    {CLAIMS(requests_no_token_that_the_api_server_would_accept, with_agents, 1)},
    {EXPORTS(renews_the_credentials_of_a_push, 3)},
    {EXPORTS(backs_up_and_drills, 2)},
};

SIM_MAIN(scenarios)
