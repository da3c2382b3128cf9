// What a connection reads, writes and is asked: packets, closing, time, streams.
#include "cquic_internal.h"

#include <string.h>

// Ends the pacer's wait once the whole burst is acknowledged.
//
// The wait is proportional to the smoothed RTT, which includes the pause of a peer that resumes. It
// then leaves the link idle for seconds, and so also withholds the samples that would correct it.
// The library has no call for this, so its clock skips the wait; nothing is in flight to be timed.
static void end_idle_pacing(cquic_connection *connection, uint64_t now) {
  uint64_t time = cquic_clamped(connection, now);
  if (connection->paced_until <= time)
    return;
  cquic_statistics statistics;
  cquic_connection_statistics(connection, &statistics);
  if (statistics.bytes_in_flight == 0)
    cquic_connection_skip_time(connection, connection->paced_until - time);
}

int64_t cquic_connection_read(cquic_connection *connection, cquic_address remote,
                              const uint8_t *packet, size_t length, uint64_t now) {
  ngtcp2_path path = cquic_path(connection, remote);
  ngtcp2_pkt_info information = {0};
  uint64_t decrypted = cquic_decrypted();
  int result = ngtcp2_conn_read_pkt(connection->library, &path, &information, packet, length,
                                    cquic_clamped(connection, now));
  connection->has_heard = cquic_decrypted() != decrypted;
  switch (result) {
  case 0:
    end_idle_pacing(connection, now);
    return CQUIC_READ_OK;
  case NGTCP2_ERR_DRAINING:
  case NGTCP2_ERR_CLOSING:
    return CQUIC_READ_DRAINING;
  case NGTCP2_ERR_DROP_CONN:
    return CQUIC_READ_DROP;
  case NGTCP2_ERR_RETRY:
    return CQUIC_READ_RETRY;
  default:
    return result;
  }
}

bool cquic_connection_heard(const cquic_connection *connection) { return connection->has_heard; }

static void copy_remote(const ngtcp2_path_storage *storage, uint8_t *remote, uint32_t *length) {
  size_t count = storage->path.remote.addrlen;
  if (count > 28)
    count = 28;
  memcpy(remote, storage->path.remote.addr, count);
  *length = (uint32_t)count;
}

static int64_t translated(ngtcp2_ssize result) {
  switch (result) {
  case NGTCP2_ERR_WRITE_MORE:
    return CQUIC_WRITE_MORE;
  case NGTCP2_ERR_STREAM_DATA_BLOCKED:
    return CQUIC_STREAM_BLOCKED;
  case NGTCP2_ERR_STREAM_SHUT_WR:
  case NGTCP2_ERR_STREAM_NOT_FOUND:
    return CQUIC_STREAM_ENDED;
  default:
    return result;
  }
}

int64_t cquic_connection_write(cquic_connection *connection, uint8_t *destination, size_t capacity,
                               int64_t stream, bool finish_stream, bool more,
                               const cquic_vector *vectors, size_t count, int64_t *taken,
                               uint8_t remote[28], uint32_t *remote_length, uint64_t now) {
  ngtcp2_path_storage storage;
  ngtcp2_path_storage_zero(&storage);
  ngtcp2_pkt_info information;
  uint32_t flags = (finish_stream ? NGTCP2_WRITE_STREAM_FLAG_FIN : 0) |
                   (more ? NGTCP2_WRITE_STREAM_FLAG_MORE : 0);
  ngtcp2_vec data[8];
  if (count > 8)
    count = 8;
  for (size_t index = 0; index < count; index++) {
    data[index].base = vectors[index].base;
    data[index].len = vectors[index].length;
  }
  ngtcp2_ssize consumed = -1;
  ngtcp2_ssize result = ngtcp2_conn_writev_stream(
      connection->library, &storage.path, &information, destination, capacity, &consumed, flags,
      stream, data, count, cquic_clamped(connection, now));
  *taken = consumed;
  if (result > 0) {
    copy_remote(&storage, remote, remote_length);
    connection->unpaced_bytes += (uint64_t)result;
  }
  if (result == NGTCP2_ERR_STREAM_SHUT_WR)
    connection->callbacks.stream_stopped(connection->owner, stream, 0);
  return translated(result);
}

int64_t cquic_connection_write_datagram(cquic_connection *connection, uint8_t *destination,
                                        size_t capacity, const uint8_t *data, size_t length,
                                        bool *accepted, uint8_t remote[28],
                                        uint32_t *remote_length, uint64_t now) {
  ngtcp2_path_storage storage;
  ngtcp2_path_storage_zero(&storage);
  ngtcp2_pkt_info information;
  ngtcp2_vec vector = {.base = (uint8_t *)(uintptr_t)data, .len = length};
  int taken = 0;
  ngtcp2_ssize result = ngtcp2_conn_writev_datagram(
      connection->library, &storage.path, &information, destination, capacity, &taken,
      NGTCP2_WRITE_DATAGRAM_FLAG_NONE, 0, &vector, 1, cquic_clamped(connection, now));
  *accepted = taken != 0;
  if (result > 0) {
    copy_remote(&storage, remote, remote_length);
    connection->unpaced_bytes += (uint64_t)result;
  }
  return translated(result);
}

#if CQUIC_STABLE_LIBRARY
typedef ngtcp2_ccerr close_error;
static void close_application(close_error *error, uint64_t code, const uint8_t *reason,
                              size_t length) {
  ngtcp2_ccerr_set_application_error(error, code, reason, length);
}
static void close_library(close_error *error, int result) {
  ngtcp2_ccerr_set_liberr(error, result, NULL, 0);
}
static void close_alert(close_error *error, uint8_t alert) {
  ngtcp2_ccerr_set_tls_alert(error, alert, NULL, 0);
}
#else
typedef ngtcp2_connection_close_error close_error;
static void close_application(close_error *error, uint64_t code, const uint8_t *reason,
                              size_t length) {
  ngtcp2_connection_close_error_set_application_error(error, code, reason, length);
}
static void close_library(close_error *error, int result) {
  ngtcp2_connection_close_error_set_transport_error_liberr(error, result, NULL, 0);
}
static void close_alert(close_error *error, uint8_t alert) {
  ngtcp2_connection_close_error_set_transport_error_tls_alert(error, alert, NULL, 0);
}
#endif

static int64_t write_close(cquic_connection *connection, uint8_t *destination, size_t capacity,
                           const close_error *error, uint64_t now) {
  ngtcp2_path_storage storage;
  ngtcp2_path_storage_zero(&storage);
  ngtcp2_pkt_info information;
  return ngtcp2_conn_write_connection_close(connection->library, &storage.path, &information,
                                            destination, capacity, error,
                                            cquic_clamped(connection, now));
}

int64_t cquic_connection_write_close(cquic_connection *connection, uint8_t *destination,
                                     size_t capacity, uint64_t code, const uint8_t *reason,
                                     size_t reason_length, uint64_t now) {
  close_error error;
  close_application(&error, code, reason, reason_length);
  return write_close(connection, destination, capacity, &error, now);
}

int64_t cquic_connection_write_close_for(cquic_connection *connection, uint8_t *destination,
                                         size_t capacity, int64_t result, uint64_t now) {
  close_error error;
  uint8_t alert = ngtcp2_conn_get_tls_alert(connection->library);
  if (result == NGTCP2_ERR_CRYPTO && alert != 0)
    close_alert(&error, alert);
  else
    close_library(&error, (int)result);
  return write_close(connection, destination, capacity, &error, now);
}

void cquic_connection_close_information(cquic_connection *connection,
                                        cquic_close_information *information) {
  memset(information, 0, sizeof *information);
#if CQUIC_STABLE_LIBRARY
  const ngtcp2_ccerr *error = ngtcp2_conn_get_ccerr(connection->library);
  information->application = error->type == NGTCP2_CCERR_TYPE_APPLICATION;
#else
  close_error storage;
  ngtcp2_conn_get_connection_close_error(connection->library, &storage);
  const close_error *error = &storage;
  information->application = error->type == NGTCP2_CONNECTION_CLOSE_ERROR_CODE_TYPE_APPLICATION;
#endif
#if CQUIC_STABLE_LIBRARY
  information->remote = ngtcp2_conn_in_draining_period(connection->library) != 0;
#else
  information->remote = ngtcp2_conn_is_in_draining_period(connection->library) != 0;
#endif
  information->code = error->error_code;
  size_t length = error->reasonlen;
  if (length > sizeof information->reason)
    length = sizeof information->reason;
  if (length > 0)
    memcpy(information->reason, error->reason, length);
  information->reason_length = length;
}

uint8_t cquic_connection_alert(cquic_connection *connection) {
  return ngtcp2_conn_get_tls_alert(connection->library);
}

// Time and state

void cquic_connection_sent(cquic_connection *connection, uint64_t now) {
  cquic_statistics statistics;
  cquic_connection_statistics(connection, &statistics);
  bool has_round_trip = statistics.minimum_rtt != UINT64_MAX;
  if (!ngtcp2_conn_get_handshake_completed(connection->library) || !has_round_trip)
    return;
  uint64_t time = cquic_clamped(connection, now);
  ngtcp2_conn_update_pkt_tx_time(connection->library, time);
  // The library paces at 1.25 windows per smoothed RTT (RFC 9002, section 7.7).
  uint64_t window = statistics.congestion_window_bytes;
  uint64_t bytes = connection->unpaced_bytes < window ? connection->unpaced_bytes : window;
  connection->paced_until = time + statistics.smoothed_rtt * 4 / 5 / window * bytes;
  connection->unpaced_bytes = 0;
}

uint64_t cquic_connection_expiry(cquic_connection *connection) {
  uint64_t expiry = ngtcp2_conn_get_expiry(connection->library);
  if (expiry == UINT64_MAX)
    return expiry;
  return expiry > connection->skipped_time ? expiry - connection->skipped_time : 0;
}

void cquic_connection_skip_time(cquic_connection *connection, uint64_t duration) {
  connection->skipped_time += duration;
}

int64_t cquic_connection_handle_expiry(cquic_connection *connection, uint64_t now) {
  int result = ngtcp2_conn_handle_expiry(connection->library, cquic_clamped(connection, now));
  if (result == NGTCP2_ERR_IDLE_CLOSE)
    return CQUIC_EXPIRY_IDLE;
  if (result == NGTCP2_ERR_HANDSHAKE_TIMEOUT)
    return CQUIC_EXPIRY_HANDSHAKE;
  return result;
}

uint64_t cquic_connection_probe_timeout(cquic_connection *connection) {
  return ngtcp2_conn_get_pto(connection->library);
}

size_t cquic_connection_send_quantum(cquic_connection *connection) {
  return ngtcp2_conn_get_send_quantum(connection->library);
}

size_t cquic_connection_stream_losses(cquic_connection *connection, int64_t stream) {
  return ngtcp2_conn_get_stream_loss_count(connection->library, stream);
}

void cquic_connection_keep_alive(cquic_connection *connection, uint64_t interval) {
  ngtcp2_conn_set_keep_alive_timeout(connection->library, interval);
}

void cquic_connection_statistics(cquic_connection *connection, cquic_statistics *statistics) {
#if CQUIC_STABLE_LIBRARY
  ngtcp2_conn_info values;
  ngtcp2_conn_get_conn_info(connection->library, &values);
#else
  ngtcp2_conn_stat values;
  ngtcp2_conn_get_conn_stat(connection->library, &values);
#endif
  statistics->latest_rtt = values.latest_rtt;
  statistics->smoothed_rtt = values.smoothed_rtt;
  statistics->minimum_rtt = values.min_rtt;
  statistics->rtt_variation = values.rttvar;
  statistics->congestion_window_bytes = values.cwnd;
  statistics->bytes_in_flight = values.bytes_in_flight;
}

void cquic_connection_remote(cquic_connection *connection, uint8_t remote[28], uint32_t *length) {
  const ngtcp2_path *path = ngtcp2_conn_get_path(connection->library);
  size_t count = path->remote.addrlen < 28 ? path->remote.addrlen : 28;
  memcpy(remote, path->remote.addr, count);
  *length = (uint32_t)count;
}

// Streams

int64_t cquic_connection_open_bidirectional(cquic_connection *connection) {
  int64_t stream = -1;
  int result = ngtcp2_conn_open_bidi_stream(connection->library, &stream, NULL);
  return result == 0 ? stream : result;
}

int64_t cquic_connection_open_unidirectional(cquic_connection *connection) {
  int64_t stream = -1;
  int result = ngtcp2_conn_open_uni_stream(connection->library, &stream, NULL);
  return result == 0 ? stream : result;
}

// The library sends the frame queued last first. STOP_SENDING must precede RESET_STREAM: a peer
// that has not seen the stream ignores it after a reset, and the stream would never close here.
void cquic_connection_abandon(cquic_connection *connection, int64_t stream, uint64_t code) {
#if CQUIC_STABLE_LIBRARY
  ngtcp2_conn_shutdown_stream_write(connection->library, 0, stream, code);
  ngtcp2_conn_shutdown_stream_read(connection->library, 0, stream, code);
#else
  ngtcp2_conn_shutdown_stream_write(connection->library, stream, code);
  ngtcp2_conn_shutdown_stream_read(connection->library, stream, code);
#endif
}

void cquic_connection_extend_stream(cquic_connection *connection, int64_t stream, uint64_t bytes) {
  ngtcp2_conn_extend_max_stream_offset(connection->library, stream, bytes);
}

void cquic_connection_extend(cquic_connection *connection, uint64_t bytes) {
  ngtcp2_conn_extend_max_offset(connection->library, bytes);
}

void cquic_connection_extend_bidirectional_streams(cquic_connection *connection, size_t count) {
  ngtcp2_conn_extend_max_streams_bidi(connection->library, count);
}
