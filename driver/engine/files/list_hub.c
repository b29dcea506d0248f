// SPDX-License-Identifier: Apache-2.0
/*
 * files/list_hub.c - lists one commit of a model or data set on a Hugging Face hub.
 *
 *   /api/models/OWNER/NAME/revision/REVISION   resolves the commit used from then on
 *   /api/models/OWNER/NAME/tree/COMMIT         lists its files, paginated by Link (RFC 8288)
 *   /OWNER/NAME/resolve/COMMIT/PATH            returns or redirects to a file
 *
 * Large files are listed with their SHA-256, and others with their git blob ID. Source: the
 * official client, huggingface_hub 2.8.
 */
#include <stdio.h>
#include <string.h>

#include "archive/entry_path.h"
#include "base/err.h"
#include "base/num.h"
#include "base/text/json.h"
#include "base/text/secret_text.h"
#include "base/text/text.h"
#include "files/file_options.h"
#include "files/lister.h"
#include "net/http.h"
#include "net/url.h"

#define DEFAULT_HUB      "https://huggingface.co"
#define DEFAULT_REVISION "main"
#define URL_MAX          (32 * DC_KIB)
/* About 40,000 files. A larger repository gets no index. */
#define INDEX_MAX       (8 * DC_MIB)
#define DIRECTORIES_MAX 10000 /* Maximum directories queued for listing one by one. */
#define NAME_LETTERS    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_."
enum { NAME_SIZE = 97, COMMIT_DIGITS = 40 };

struct hub_lister {
    struct lister l;
    bool is_cache;
    char *endpoint, *revision, *token;
    const char *headers[2];
    bool is_dataset;
    char owner[NAME_SIZE], name[NAME_SIZE];
    struct dc_buf index; /* Content of the cache's trees/COMMIT.json. */
    /* Some mirrors ignore "recursive" and list one directory at a time. */
    json_t *directories; /* Directories left to list, or NULL if the hub lists recursively. */
    char *directory;     /* The directory being listed, or NULL for the root. */
};

static struct hub_lister *hub_of(struct lister *l)
{
    return (struct hub_lister *)(void *)l;
}

static const char *kind_of(const struct hub_lister *h)
{
    return h->is_dataset ? "datasets" : "models";
}

/* --- hf://[datasets/]OWNER/NAME[@REVISION] --- */

static bool skip_prefix(const char **at, const char *prefix)
{
    const bool has = strncmp(*at, prefix, strlen(prefix)) == 0;

    *at += has ? strlen(prefix) : 0;
    return has;
}

static bool parse_name(const char **at, char ret[NAME_SIZE])
{
    const size_t len = strspn(*at, NAME_LETTERS);

    (void)snprintf(ret, NAME_SIZE, "%.*s", (int)len, *at);
    *at += len;
    return len > 0 && len < NAME_SIZE && ret[0] != '.';
}

static int parse_url(struct hub_lister *h, const char *url, struct dc_err *err)
{
    const char *at = url + strlen(DC_HUB_SCHEME);
    char show[ENTRY_PATH_SHOW];

    h->is_dataset = skip_prefix(&at, "datasets/");
    if (!h->is_dataset)
        (void)skip_prefix(&at, "models/");
    if (parse_name(&at, h->owner) && skip_prefix(&at, "/") && parse_name(&at, h->name)) {
        if (!*at || strcmp(at, "/") == 0)
            h->revision = strdup(DEFAULT_REVISION);
        else if (at[0] == '@' && at[1] && at[1] != '.')
            h->revision = dc_url_unescape(at + 1);
    }
    if (h->revision)
        return 0;
    return dc_fail(
        err, DC_BAD_INPUT, 0,
        "\"%s\" does not specify a repository; expected hf://OWNER/NAME or "
        "hf://datasets/OWNER/NAME, optionally with @REVISION, and patterns to choose files",
        entry_path_show(url, show));
}

static int parse_endpoint(struct hub_lister *h, const char *text, struct dc_err *err)
{
    DC_AUTO(dc_url_done) struct dc_url url = {0};

    if (dc_url_parse(text && text[0] ? text : DEFAULT_HUB, &url, err) != 0)
        return dc_wrap(err, "the endpoint of the hub");
    if (url.user || strchr(url.text, '?'))
        return dc_fail(
            err, DC_BAD_INPUT, 0,
            "the endpoint of the hub has a user name or a query; expected https://HOST[/PATH]");
    h->endpoint = dc_steal(url.text);
    for (size_t len = strlen(h->endpoint); h->endpoint[len - 1] == '/'; len--)
        h->endpoint[len - 1] = '\0';
    return 0;
}

/* --- Requests --- */

static int request_api_page(struct hub_lister *h, const char *what, const char *revision,
                            const char *query, size_t len, struct dc_err *err)
{
    dc_autobuf struct dc_buf url = DC_BUF(URL_MAX);

    (void)dc_buf_addf(&url, "%s/api/%s/%s/%s/%s/", h->endpoint, kind_of(h), h->owner, h->name,
                      what);
    (void)dc_buf_add_escaped(&url, revision, "");
    if (h->directory) {
        (void)dc_buf_addf(&url, "/");
        (void)dc_buf_add_escaped(&url, h->directory, "/");
    }
    if (len > 0)
        (void)dc_buf_addf(&url, "?%.*s", (int)len, query);
    return lister_request_page(&h->l, dc_buf_steal(&url), err);
}

static int request_tree(struct hub_lister *h, const char *commit, struct dc_err *err)
{
    static const char query[] = "recursive=true";

    (void)snprintf(h->l.version, sizeof h->l.version, "%s", commit);
    return request_api_page(h, "tree", commit, query, strlen(query), err);
}

static void locate_file(struct lister *l, const struct file_entry *e, struct file_address *ret)
{
    const struct hub_lister *h = hub_of(l);
    dc_autobuf struct dc_buf url = DC_BUF(URL_MAX);

    (void)dc_buf_addf(&url, "%s/%s%s/%s/resolve/%s/", h->endpoint,
                      h->is_dataset ? "datasets/" : "", h->owner, h->name, l->version);
    (void)dc_buf_add_escaped(&url, e->path + e->name_at, "/");
    ret->url = dc_buf_steal(&url);
}

/* --- Responses --- */

static int fail_invalid_response(struct dc_err *err)
{
    return dc_fail(err, DC_BAD_INPUT, 0,
                   "the server's response is not from a Hugging Face hub; check the endpoint");
}

/* Builds a path in the Hugging Face cache layout. Returns NULL if out of memory. */
static char *make_cache_path(const struct hub_lister *h, const char *directory,
                             const char *rest)
{
    if (strcmp(h->l.access.spec->layout, DC_LAYOUT_HUB_REPOSITORY) == 0)
        return dc_asprintf("%s/%s", directory, rest);
    return dc_asprintf("%s--%s--%s/%s/%s", kind_of(h), h->owner, h->name, directory, rest);
}

/*
 * Adds a file to the index that clients need to load a commit offline. See _tree_cache.py in
 * huggingface_hub 1.33.
 */
static int add_to_index(struct hub_lister *h, const json_t *item, json_int_t size,
                        struct dc_err *err)
{
    dc_autojson json_t *entry =
        json_pack("{s{sI ss ss* sO*}}", dc_json_str(item, "path"), "size", size, "blob_id",
                  dc_json_text_or_empty(item, "oid"), "lfs_sha256",
                  dc_json_str(item, "lfs.oid"), "lfs_size", dc_json_at(item, "lfs.size"));
    dc_autofree char *text = json_dumps(entry, JSON_COMPACT | JSON_EMBED);

    if (!text)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    (void)dc_buf_addf(&h->index, "%s%s",
                      h->index.len > 0 ? "," : "{\"format_version\":1,\"files\":{", text);
    return 0;
}

static int end_index(struct hub_lister *h, struct dc_err *err)
{
    char name[sizeof h->l.version + sizeof ".json"];

    (void)snprintf(name, sizeof name, "%s.json", h->l.version);
    dc_autofree char *path = make_cache_path(h, "trees", name);
    const struct file_entry e = {.kind = FILE_INDEX, .path = path, .version = "", .digest = ""};
    if (!dc_buf_addf(&h->index, "}}"))
        return 0;
    h->l.index = h->index.data;
    return path ? file_list_add(h->l.list, &e, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "list of files");
}

static int add_hub_file(struct hub_lister *h, const json_t *item, struct dc_err *err)
{
    const char *name = dc_json_str(item, "path"), *sha256 = dc_json_str(item, "lfs.oid");
    const char *id = sha256 ? sha256 : dc_json_text_or_empty(item, "oid");
    const json_t *size = dc_json_at(item, sha256 ? "lfs.size" : "size");
    char digest[DC_DIGEST_TEXT];

    if (id[0] == '*')
        return dc_fail(err, DC_DENIED, 0,
                       "the hub hides the checksums of this repository; provide the token of "
                       "an account that has been granted access to it");
    if (!name || !json_is_integer(size) || json_integer_value(size) < 0 ||
        !lister_is_hex(id, sha256 ? 64 : COMMIT_DIGITS))
        return fail_invalid_response(err);
    (void)snprintf(digest, sizeof digest, "%s:%s", sha256 ? "sha256" : "git", id);
    dc_autofree char *below = h->is_cache ? dc_asprintf("%s/%s", h->l.version, name) : NULL;
    dc_autofree char *path = below ? make_cache_path(h, "snapshots", below) : NULL;
    if (h->is_cache && !path)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    const struct file_entry e = {.size = (uint64_t)json_integer_value(size),
                                 .path = path ? path : name,
                                 .name_at = path ? strlen(path) - strlen(name) : 0,
                                 .version = "",
                                 .digest = digest};
    if (h->is_cache && file_list_selects(h->l.list, name) &&
        add_to_index(h, item, json_integer_value(size), err) != 0)
        return -1;
    return file_list_add(h->l.list, &e, err);
}

static int fail_incomplete_listing(const struct hub_lister *h, struct dc_err *err)
{
    char show[ENTRY_PATH_SHOW];

    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the hub's list is incomplete: it contains the directory \"%s\", but not "
                   "the files in it; use another endpoint",
                   entry_path_show(h->directory, show));
}

static int handle_tree_entry(struct hub_lister *h, const json_t *item, struct dc_err *err)
{
    const char *path = dc_json_text_or_empty(item, "path");

    if (h->directory &&
        (!dc_starts_with(path, h->directory) || path[strlen(h->directory)] != '/'))
        return fail_incomplete_listing(h, err);
    if (!h->directory && strchr(path, '/'))
        json_decref(dc_steal(h->directories));
    if (!dc_json_text_is(item, "type", "directory"))
        return add_hub_file(h, item, err);
    if (h->directories && json_array_size(h->directories) <= DIRECTORIES_MAX &&
        json_array_append_new(h->directories, json_string(path)) != 0)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of directories");
    return 0;
}

/*
 * Requests a directory whose files were not listed. Git has no empty directories, so it must
 * have some.
 */
static int request_next_directory(struct hub_lister *h, struct dc_err *err)
{
    const size_t last = json_array_size(h->directories) - 1;

    free(h->directory);
    h->directory = strdup(json_string_value(json_array_get(h->directories, last)));
    (void)json_array_remove(h->directories, last);
    if (!h->directory)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of directories");
    return last < DIRECTORIES_MAX ? request_api_page(h, "tree", h->l.version, "", 0, err)
                                  : fail_incomplete_listing(h, err);
}

static int add_reference(struct hub_lister *h, const char *name, struct dc_err *err)
{
    dc_autofree char *path = make_cache_path(h, "refs", name);
    const struct file_entry e = {
        .kind = FILE_TEXT, .path = path, .version = h->l.version, .digest = ""};

    return path ? file_list_add(h->l.list, &e, err)
                : dc_fail(err, DC_NO_MEMORY, 0, "list of files");
}

/*
 * Adds the cache's refs and index. "main" always points to the downloaded commit, so that
 * programs that specify no revision find it.
 */
static int end_tree(struct hub_lister *h, struct dc_err *err)
{
    h->l.ended = true;
    if (!h->is_cache)
        return 0;
    if (strcmp(h->revision, DEFAULT_REVISION) != 0 &&
        !lister_is_hex(h->revision, COMMIT_DIGITS) && add_reference(h, h->revision, err) != 0)
        return -1;
    return add_reference(h, DEFAULT_REVISION, err) == 0 ? end_index(h, err) : -1;
}

/*
 * Requests the next page, using only the query from the Link header. Mirrors pass on links to
 * their origin, which must not receive the token.
 */
static int follow_link(struct hub_lister *h, const char *links, struct dc_err *err)
{
    for (const char *at = strchr(links, '<'); at; at = strchr(at + 1, '<')) {
        const char *end = at + strcspn(at, ">"), *query = memchr(at, '?', (size_t)(end - at));
        const size_t len = strcspn(end, "<");

        if (query && (memmem(end, len, "rel=\"next\"", 10) || memmem(end, len, "rel=next", 8)))
            return request_api_page(h, "tree", h->l.version, query + 1,
                                    (size_t)(end - query - 1), err);
    }
    return dc_fail(err, DC_UNSUPPORTED, 0,
                   "the hub's link to the next page of the list cannot be read");
}

static int handle_hub_page(struct lister *l, char *page, struct dc_err *err)
{
    struct hub_lister *h = hub_of(l);
    dc_autojson json_t *answer = NULL;
    struct dc_err ignored = {0};
    const json_t *item;
    size_t i;

    (void)dc_json_parse(page, strlen(page), &answer, &ignored);
    if (!l->version[0]) {
        const char *commit = dc_json_text_or_empty(answer, "sha");

        return lister_is_hex(commit, COMMIT_DIGITS) ? request_tree(h, commit, err)
                                                    : fail_invalid_response(err);
    }
    if (!json_is_array(answer))
        return fail_invalid_response(err);
    if (h->directory && json_array_size(answer) == 0 && !strchr(l->url, '?'))
        return fail_incomplete_listing(h, err);
    json_array_foreach (answer, i, item)
        if (handle_tree_entry(h, item, err) != 0)
            return -1;
    if (l->link)
        return follow_link(h, l->link, err);
    return json_array_size(h->directories) > 0 ? request_next_directory(h, err)
                                               : end_tree(h, err);
}

/* --- Failures --- */

/*
 * Explains a failed listing request. Without a token, missing and private repositories get the
 * same response.
 */
static void handle_page_error(struct lister *l, struct dc_err *err)
{
    struct hub_lister *h = hub_of(l);
    const int status = dc_err_http_status(err);
    const enum dc_err_kind kind = err->kind;
    const char *what = h->is_dataset ? "data set" : "model";
    const bool was_there = l->access.version && status == 404;

    /* Some mirrors reject the "expand" parameter, so retry without it. */
    if ((status == 400 || status == 404) && !l->version[0] && strchr(l->url, '?')) {
        dc_err_clear(err);
        (void)request_api_page(h, "revision", h->revision, "", 0, err);
        return;
    }
    if (status != 401 && status != 403 && status != 404)
        return;
    dc_err_clear(err);
    if (h->directory && status == 404)
        (void)fail_incomplete_listing(h, err);
    else if (was_there)
        (void)dc_fail_http(err, DC_CHANGED, status, "the %s %s/%s no longer has commit %.40s",
                           what, h->owner, h->name, l->access.version);
    else if (status == 404)
        (void)dc_fail_http(err, kind, status,
                           "the hub has no %s %s/%s with the revision %.100s; check the url",
                           what, h->owner, h->name, h->revision);
    else
        (void)dc_fail_http(err, kind, status,
                           "the hub has no %s %s/%s that %s; check the url, or %s", what,
                           h->owner, h->name, h->token ? "this token may read" : "is public",
                           h->token ? "the token" : "provide a token");
}

static void adjust_file_error(struct dc_err *err)
{
    const int status = dc_err_http_status(err);

    if (err->kind == DC_DENIED && status > 0 && status != DC_HTTP_PROXY_DENIED)
        dc_err_append(
            err,
            "; a gated repository needs the token of an account that has been granted access");
}

static void close_hub(struct lister *l)
{
    free(hub_of(l)->endpoint);
    free(hub_of(l)->revision);
    free(hub_of(l)->directory);
    json_decref(hub_of(l)->directories);
    dc_buf_free(&hub_of(l)->index);
    dc_secret_free(&hub_of(l)->token);
}

static const struct lister_ops hub_ops = {
    .handle_page = handle_hub_page,
    .handle_page_error = handle_page_error,
    .locate = locate_file,
    .explain_file = adjust_file_error,
    .close = close_hub,
};

static int set_token_header(struct hub_lister *h, struct dc_err *err)
{
    const char *token = h->l.access.spec->password;

    if (!token)
        return 0;
    h->token = dc_asprintf("Authorization: Bearer %s", token);
    h->headers[0] = h->token;
    h->l.headers = h->headers;
    return h->token ? 0 : dc_fail(err, DC_NO_MEMORY, 0, "token");
}

int lister_open_hub(const struct lister_access *access, struct file_list *list,
                    struct lister **ret, struct dc_err *err)
{
    static const char query[] = "expand=sha"; /* Without this, the response lists every file. */
    DC_AUTO(lister_close_at)
    struct lister *l = lister_new(sizeof(struct hub_lister), &hub_ops, access, list);

    if (!l)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of files");
    struct hub_lister *h = hub_of(l);
    h->is_cache = access->spec->layout != NULL;
    h->index = DC_BUF(INDEX_MAX);
    h->directories = json_array();
    if (!h->directories)
        return dc_fail(err, DC_NO_MEMORY, 0, "list of directories");
    if (parse_url(h, access->spec->url, err) != 0 ||
        parse_endpoint(h, access->spec->endpoint, err) != 0 || set_token_header(h, err) != 0)
        return -1;
    const char *wanted = access->version && lister_is_hex(access->version, COMMIT_DIGITS)
                             ? access->version
                             : h->revision;
    if ((lister_is_hex(wanted, COMMIT_DIGITS)
             ? request_tree(h, wanted, err)
             : request_api_page(h, "revision", wanted, query, strlen(query), err)) != 0)
        return -1;
    *ret = dc_steal(l);
    return 0;
}
