#define _GNU_SOURCE
#include "CMicroHTTPD.h"

#include <dlfcn.h>
#include <gnutls/crypto.h>
#include <gnutls/gnutls.h>
#include <stdio.h>
#include <string.h>
#include <sys/epoll.h>
#include <unistd.h>

// The node decodes targets itself, so the library's own decoding is switched off.
static size_t keep_escapes(void *context, struct MHD_Connection *connection, char *text) {
  (void)context;
  (void)connection;
  return strlen(text);
}

struct MHD_Daemon *cmhd_start(const struct cmhd_options *options) {
  unsigned int flags = MHD_USE_EPOLL | MHD_ALLOW_SUSPEND_RESUME | MHD_ALLOW_UPGRADE;
  if (options->is_ipv6) flags |= MHD_USE_IPv6;
  struct MHD_OptionItem tls[] = {
      {MHD_OPTION_HTTPS_MEM_CERT, 0, (void *)options->certificate},
      {MHD_OPTION_HTTPS_MEM_KEY, 0, (void *)options->private_key},
      {MHD_OPTION_HTTPS_PRIORITIES, 0, (void *)"NORMAL:-VERS-ALL:+VERS-TLS1.3:+VERS-TLS1.2"},
      {MHD_OPTION_END, 0, NULL},
  };
  struct MHD_OptionItem none[] = {{MHD_OPTION_END, 0, NULL}};
  bool is_tls = options->certificate != NULL && options->private_key != NULL;
  if (is_tls) flags |= MHD_USE_TLS;
  return MHD_start_daemon(
      flags, 0, NULL, NULL, options->on_request, options->context,
      MHD_OPTION_LISTEN_SOCKET, (MHD_socket)options->listen_descriptor,
      MHD_OPTION_CONNECTION_LIMIT, options->connections_max,
      MHD_OPTION_CONNECTION_MEMORY_LIMIT, options->connection_memory_bytes,
      MHD_OPTION_CONNECTION_TIMEOUT, options->timeout_seconds,
      // Version 1 would unfold lines and redirect bad targets before RequestHead can reject them.
      MHD_OPTION_STRICT_FOR_CLIENT, MHD_VERSION >= 0x01000000,
      MHD_OPTION_UNESCAPE_CALLBACK, &keep_escapes, NULL,
      MHD_OPTION_URI_LOG_CALLBACK, options->on_target, options->context,
      MHD_OPTION_NOTIFY_COMPLETED, options->on_completed, options->context,
      MHD_OPTION_NOTIFY_CONNECTION, options->on_connection, options->context,
      MHD_OPTION_ARRAY, is_tls ? tls : none, MHD_OPTION_END);
}

int cmhd_epoll_descriptor(struct MHD_Daemon *daemon) {
  return MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_EPOLL_FD)->epoll_fd;
}

struct field_list {
  struct cmhd_field *fields;
  size_t capacity;
  size_t count;
};

static enum MHD_Result collect(
    void *context, enum MHD_ValueKind kind, const char *name, size_t name_length,
    const char *value, size_t value_length) {
  (void)kind;
  struct field_list *list = context;
  if (list->count < list->capacity) {
    struct cmhd_field field = {name, name_length, value, value_length};
    list->fields[list->count] = field;
  }
  list->count++;
  return MHD_YES;
}

size_t cmhd_headers(
    struct MHD_Connection *connection, struct cmhd_field *fields, size_t capacity) {
  struct field_list list = {fields, capacity, 0};
  MHD_get_connection_values_n(connection, MHD_HEADER_KIND, &collect, &list);
  return list.count;
}

size_t cmhd_header_bytes(struct MHD_Connection *connection) {
  const union MHD_ConnectionInfo *info =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_REQUEST_HEADER_SIZE);
  return info == NULL ? 0 : info->header_size;
}

int cmhd_socket(struct MHD_Connection *connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

const struct sockaddr *cmhd_client_address(struct MHD_Connection *connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
}

void *cmhd_socket_context(struct MHD_Connection *connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_SOCKET_CONTEXT)->socket_context;
}

unsigned int cmhd_status(struct MHD_Connection *connection) {
  const union MHD_ConnectionInfo *info =
      MHD_get_connection_info(connection, MHD_CONNECTION_INFO_HTTP_STATUS);
  return info == NULL ? 0 : info->http_status;
}

struct MHD_Response *cmhd_response(const void *bytes, size_t count) {
  return MHD_create_response_from_buffer(count, (void *)bytes, MHD_RESPMEM_MUST_COPY);
}

struct MHD_Response *cmhd_stream_response(
    MHD_ContentReaderCallback read, void *context, MHD_ContentReaderFreeCallback release) {
  return MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, 16384, read, context, release);
}

struct MHD_Response *cmhd_upgrade_response(MHD_UpgradeHandler taken, void *context) {
  return MHD_create_response_for_upgrade(taken, context);
}

void cmhd_end_upgrade(struct MHD_UpgradeResponseHandle *handle) {
  MHD_upgrade_action(handle, MHD_UPGRADE_ACTION_CLOSE);
}

// The start of libmicrohttpd 0.9.75's private handle. That version gives all of a connection's
// memory to the response header, and then forwards through an emergency buffer inside the handle: 4
// bytes for each TLS record, or 2.5 s of CPU a megabyte. It has no call to change that.
struct upgrade_handle {
  struct MHD_Connection *connection;
  void *links[4];
  bool is_ready;
  char *in, *out;
  size_t in_size, out_size, in_used, out_used;
};

void cmhd_lend_upgrade_buffer(
    struct MHD_UpgradeResponseHandle *handle, struct MHD_Connection *connection, char *buffer,
    size_t count) {
  if (strcmp(MHD_get_version(), "0.9.75") != 0) return;
  struct upgrade_handle *own = (struct upgrade_handle *)handle;
  // A build with another layout fails this test, and stays slow.
  if (own->connection != connection || own->in_size != 4 || own->out_size != 4 ||
      own->out != own->in + 4 || own->in_used != 0 || own->out_used != 0)
    return;
  own->in = buffer;
  own->out = buffer + count / 2;
  own->in_size = own->out_size = count / 2;
}

bool cmhd_sha1(const void *bytes, size_t count, uint8_t *hash) {
  return gnutls_hash_fast(GNUTLS_DIG_SHA1, bytes, count, hash) == 0;
}

bool cmhd_add_header(struct MHD_Response *response, const char *name, const char *value) {
  return MHD_add_response_header(response, name, value) == MHD_YES;
}

typedef enum MHD_Result (*queue_function)(
    struct MHD_Connection *, unsigned int, struct MHD_Response *);

static queue_function library_queue(void) {
  static queue_function function = NULL;
  if (function == NULL) function = (queue_function)dlsym(RTLD_NEXT, "MHD_queue_response");
  return function;
}

bool cmhd_queue(
    struct MHD_Connection *connection, unsigned int status, struct MHD_Response *response) {
  return library_queue()(connection, status, response) == MHD_YES;
}

static const char *refusal_detail(unsigned int status) {
  switch (status) {
  case MHD_HTTP_CONTENT_TOO_LARGE: return "the body is too large";
  case MHD_HTTP_URI_TOO_LONG: return "the target is too long";
  case MHD_HTTP_REQUEST_HEADER_FIELDS_TOO_LARGE: return "the headers are too large";
  case MHD_HTTP_HTTP_VERSION_NOT_SUPPORTED: return "this server speaks HTTP/1.1 and HTTP/1.0";
  case MHD_HTTP_INTERNAL_SERVER_ERROR: return "the server has no memory for the request";
  default: return "the request breaks the grammar of HTTP";
  }
}

// Takes the place of the library's function in this program. The library calls it for what it
// refuses before it has called anybody, with a page in HTML and no way to choose another: here such
// a refusal becomes a problem like every other one (RFC 9457).
enum MHD_Result MHD_queue_response(
    struct MHD_Connection *connection, unsigned int status, struct MHD_Response *response) {
  char text[256];
  int count = snprintf(
      text, sizeof text,
      "{\"type\":\"about:blank\",\"title\":\"%s\",\"status\":%u,\"detail\":\"%s\"}\n",
      MHD_get_reason_phrase_for(status), status, refusal_detail(status));
  struct MHD_Response *problem = cmhd_response(text, (size_t)count);
  if (problem == NULL) return library_queue()(connection, status, response);
  cmhd_add_header(problem, "Content-Type", "application/problem+json");
  enum MHD_Result result = library_queue()(connection, status, problem);
  MHD_destroy_response(problem);
  return result;
}

struct cmhd_credentials *cmhd_credentials_make(
    const uint8_t *certificate, size_t certificate_count, const uint8_t *key, size_t key_count) {
  gnutls_certificate_credentials_t made;
  if (gnutls_certificate_allocate_credentials(&made) != 0) return NULL;
  gnutls_datum_t chain = {(uint8_t *)certificate, (unsigned int)certificate_count};
  gnutls_datum_t secret = {(uint8_t *)key, (unsigned int)key_count};
  if (gnutls_certificate_set_x509_key_mem(made, &chain, &secret, GNUTLS_X509_FMT_PEM) >= 0)
    return (struct cmhd_credentials *)made;
  gnutls_certificate_free_credentials(made);
  return NULL;
}

void cmhd_credentials_free(struct cmhd_credentials *credentials) {
  gnutls_certificate_free_credentials((gnutls_certificate_credentials_t)credentials);
}

static gnutls_session_t session(struct MHD_Connection *connection) {
  return MHD_get_connection_info(connection, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

void cmhd_credentials_use(struct MHD_Connection *connection, struct cmhd_credentials *credentials) {
  gnutls_credentials_set(session(connection), GNUTLS_CRD_CERTIFICATE, credentials);
}

bool cmhd_awaits_input(struct MHD_Connection *connection) {
  return gnutls_record_get_direction(session(connection)) == 0 &&
         gnutls_record_check_pending(session(connection)) == 0;
}

int cmhd_watch_make(int library_descriptor) {
  int watch = epoll_create1(EPOLL_CLOEXEC);
  if (watch < 0 || cmhd_watch_add(watch, library_descriptor, -1, true)) return watch;
  close(watch);
  return -1;
}

bool cmhd_watch_add(int watch, int socket, ssize_t slot, bool input) {
  struct epoll_event event = {EPOLLRDHUP | (input ? EPOLLIN : 0), {.u64 = (uint64_t)slot}};
  return epoll_ctl(watch, EPOLL_CTL_ADD, socket, &event) == 0;
}

void cmhd_watch_remove(int watch, int socket) { epoll_ctl(watch, EPOLL_CTL_DEL, socket, NULL); }

ssize_t cmhd_watch_take(int watch, ssize_t *slots, ssize_t capacity) {
  struct epoll_event events[64];
  int ready = epoll_wait(watch, events, capacity < 64 ? (int)capacity : 64, 0);
  ssize_t count = 0;
  for (int i = 0; i < ready; i++)
    if ((ssize_t)events[i].data.u64 >= 0) slots[count++] = (ssize_t)events[i].data.u64;
  return count;
}

bool cmhd_run(struct MHD_Daemon *daemon) { return MHD_run(daemon) == MHD_YES; }

int64_t cmhd_timeout_milliseconds(struct MHD_Daemon *daemon) {
  MHD_UNSIGNED_LONG_LONG timeout = 0;
  return MHD_get_timeout(daemon, &timeout) == MHD_YES ? (int64_t)timeout : -1;
}
