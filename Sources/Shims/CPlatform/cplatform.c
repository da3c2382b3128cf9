#define _GNU_SOURCE
#include "CPlatform.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/udp.h>
#include <poll.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>


// Needs the types of <time.h>.
#include <linux/errqueue.h>

#ifndef UDP_SEGMENT
#define UDP_SEGMENT 103
#endif
#ifndef UDP_GRO
#define UDP_GRO 104
#endif
#ifndef SOL_UDP
#define SOL_UDP 17
#endif

#define EVENTS_PER_WAIT 256
#define MESSAGES_PER_SEND 64

static int result_of(int value) { return value < 0 ? -errno : value; }

// epoll

int cplatform_poll_create(void) { return result_of(epoll_create1(EPOLL_CLOEXEC)); }

static struct epoll_event event_for(uint32_t interest, uint64_t tag) {
  struct epoll_event event = {0};
  if (interest & CPLATFORM_READABLE)
    event.events |= EPOLLIN | EPOLLRDHUP;
  if (interest & CPLATFORM_WRITABLE)
    event.events |= EPOLLOUT;
  event.data.u64 = tag;
  return event;
}

int cplatform_poll_add(int poll, int descriptor, uint32_t interest, uint64_t tag) {
  struct epoll_event event = event_for(interest, tag);
  return result_of(epoll_ctl(poll, EPOLL_CTL_ADD, descriptor, &event));
}

int cplatform_poll_modify(int poll, int descriptor, uint32_t interest, uint64_t tag) {
  struct epoll_event event = event_for(interest, tag);
  return result_of(epoll_ctl(poll, EPOLL_CTL_MOD, descriptor, &event));
}

int cplatform_poll_remove(int poll, int descriptor) {
  return result_of(epoll_ctl(poll, EPOLL_CTL_DEL, descriptor, NULL));
}

// Set once a kernel has said that it does not know epoll_pwait2.
static atomic_bool coarse_wait_only = false;

static int wait_for(int poll, struct epoll_event *raw, int max, int64_t nanoseconds) {
#ifdef SYS_epoll_pwait2
  if (!atomic_load_explicit(&coarse_wait_only, memory_order_relaxed)) {
    struct timespec timeout = {.tv_sec = nanoseconds / 1000000000,
                               .tv_nsec = nanoseconds % 1000000000};
    int count = (int)syscall(SYS_epoll_pwait2, poll, raw, max, nanoseconds < 0 ? NULL : &timeout,
                             NULL, (size_t)0);
    if (count >= 0 || (errno != ENOSYS && errno != EPERM))
      return count;
    atomic_store_explicit(&coarse_wait_only, true, memory_order_relaxed);
  }
#endif
  int64_t milliseconds = nanoseconds < 0 ? -1 : (nanoseconds + 999999) / 1000000;
  if (milliseconds > INT32_MAX)
    milliseconds = INT32_MAX;
  return epoll_pwait(poll, raw, max, (int)milliseconds, NULL);
}

int cplatform_poll_wait(int poll, cplatform_event *events, int events_max,
                        int64_t timeout_nanoseconds) {
  struct epoll_event raw[EVENTS_PER_WAIT];
  if (events_max > EVENTS_PER_WAIT)
    events_max = EVENTS_PER_WAIT;
  int count = wait_for(poll, raw, events_max, timeout_nanoseconds);
  if (count < 0)
    return errno == EINTR ? 0 : -errno;
  for (int index = 0; index < count; index++) {
    uint32_t bits = raw[index].events;
    uint32_t readiness = 0;
    if (bits & EPOLLIN)
      readiness |= CPLATFORM_READABLE;
    if (bits & EPOLLOUT)
      readiness |= CPLATFORM_WRITABLE;
    if (bits & (EPOLLHUP | EPOLLRDHUP))
      readiness |= CPLATFORM_HANGUP;
    if (bits & EPOLLERR)
      readiness |= CPLATFORM_FAILED;
    events[index].tag = raw[index].data.u64;
    events[index].readiness = readiness;
  }
  return count;
}

// eventfd and signalfd

int cplatform_wake_create(void) { return result_of(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)); }

int cplatform_wake_signal(int wake) {
  uint64_t one = 1;
  // EAGAIN means that the counter is full, so the reader will wake anyway.
  if (write(wake, &one, sizeof one) < 0 && errno != EAGAIN)
    return -errno;
  return 0;
}

int cplatform_wake_drain(int wake) {
  uint64_t count;
  if (read(wake, &count, sizeof count) < 0 && errno != EAGAIN)
    return -errno;
  return 0;
}

static void fill_set(sigset_t *set, const int *signals, size_t count) {
  sigemptyset(set);
  for (size_t index = 0; index < count; index++)
    sigaddset(set, signals[index]);
}

int cplatform_signals_block(const int *signals, size_t count) {
  sigset_t set;
  fill_set(&set, signals, count);
  return -pthread_sigmask(SIG_BLOCK, &set, NULL);
}

int cplatform_signal_is_ignored(int signal) {
  struct sigaction action;
  return sigaction(signal, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

int cplatform_signals_create(const int *signals, size_t count) {
  sigset_t set;
  fill_set(&set, signals, count);
  return result_of(signalfd(-1, &set, SFD_CLOEXEC | SFD_NONBLOCK));
}

int cplatform_signals_next(int descriptor) {
  struct signalfd_siginfo information;
  ssize_t count = read(descriptor, &information, sizeof information);
  if (count < 0)
    return errno == EAGAIN ? 0 : -errno;
  return (int)information.ssi_signo;
}

int cplatform_wait(int descriptor, bool for_writing, int64_t timeout_nanoseconds) {
  struct pollfd watched = {.fd = descriptor, .events = for_writing ? POLLOUT : POLLIN};
  struct timespec timeout = {.tv_sec = timeout_nanoseconds / 1000000000,
                             .tv_nsec = timeout_nanoseconds % 1000000000};
  int count = ppoll(&watched, 1, timeout_nanoseconds < 0 ? NULL : &timeout, NULL);
  return count < 0 && errno == EINTR ? 0 : result_of(count);
}

int cplatform_close(int descriptor) { return result_of(close(descriptor)); }

// UDP

static int bind_and_name(int descriptor, cplatform_address *address) {
  if (bind(descriptor, (const struct sockaddr *)address->bytes, address->length) < 0)
    return -errno;
  socklen_t length = sizeof address->bytes;
  if (getsockname(descriptor, (struct sockaddr *)address->bytes, &length) < 0)
    return -errno;
  address->length = length;
  return 0;
}

static bool is_any(const cplatform_address *address) {
  static const uint8_t zeros[sizeof(struct in6_addr)] = {0};
  if (((const struct sockaddr *)address->bytes)->sa_family == AF_INET)
    return memcmp(address->bytes + offsetof(struct sockaddr_in, sin_addr), zeros,
                  sizeof(struct in_addr)) == 0;
  return memcmp(address->bytes + offsetof(struct sockaddr_in6, sin6_addr), zeros,
                sizeof(struct in6_addr)) == 0;
}

int cplatform_udp_open(cplatform_address *address, const cplatform_udp_options *options,
                       cplatform_udp_abilities *abilities) {
  sa_family_t family = ((const struct sockaddr *)address->bytes)->sa_family;
  int descriptor = socket(family, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (descriptor < 0)
    return -errno;
  int on = 1;
  if (family == AF_INET6) {
    setsockopt(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, &on, sizeof on);
    setsockopt(descriptor, IPPROTO_IPV6, IPV6_RECVERR, &on, sizeof on);
  } else {
    setsockopt(descriptor, IPPROTO_IP, IP_RECVERR, &on, sizeof on);
  }
  // Path MTU discovery needs the "do not fragment" bit and no kernel cache of its own.
  if (family == AF_INET6) {
    int probe = IPV6_PMTUDISC_PROBE;
    setsockopt(descriptor, IPPROTO_IPV6, IPV6_MTU_DISCOVER, &probe, sizeof probe);
  } else {
    int probe = IP_PMTUDISC_PROBE;
    setsockopt(descriptor, IPPROTO_IP, IP_MTU_DISCOVER, &probe, sizeof probe);
  }
  if (is_any(address)) {
    if (family == AF_INET6)
      setsockopt(descriptor, IPPROTO_IPV6, IPV6_RECVPKTINFO, &on, sizeof on);
    else
      setsockopt(descriptor, IPPROTO_IP, IP_PKTINFO, &on, sizeof on);
  }
  // The kernel caps the buffers at net.core.{r,w}mem_max: what it grants is enough to go on.
  setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &options->receive_buffer_bytes, sizeof(int));
  setsockopt(descriptor, SOL_SOCKET, SO_SNDBUF, &options->send_buffer_bytes, sizeof(int));
  abilities->coalesces_on_receive =
      setsockopt(descriptor, SOL_UDP, UDP_GRO, &on, sizeof on) == 0;
  int segment = 0;
  socklen_t segment_length = sizeof segment;
  abilities->segments_on_send =
      getsockopt(descriptor, SOL_UDP, UDP_SEGMENT, &segment, &segment_length) == 0;
  int bound = bind_and_name(descriptor, address);
  if (bound < 0) {
    close(descriptor);
    return bound;
  }
  return descriptor;
}

// RFC 792 and RFC 4443: destination unreachable, port unreachable.
static bool says_port_unreachable(const struct sock_extended_err *error) {
  return (error->ee_origin == SO_EE_ORIGIN_ICMP && error->ee_type == 3 && error->ee_code == 3) ||
         (error->ee_origin == SO_EE_ORIGIN_ICMP6 && error->ee_type == 1 && error->ee_code == 4);
}

static bool is_same_host(const uint8_t *left, const struct sockaddr *right) {
  sa_family_t family;
  memcpy(&family, left, sizeof family);
  if (family != right->sa_family)
    return false;
  if (family == AF_INET)
    return memcmp(left + offsetof(struct sockaddr_in, sin_addr),
                  &((const struct sockaddr_in *)right)->sin_addr, sizeof(struct in_addr)) == 0;
  return memcmp(left + offsetof(struct sockaddr_in6, sin6_addr),
                &((const struct sockaddr_in6 *)right)->sin6_addr, sizeof(struct in6_addr)) == 0;
}

int cplatform_udp_next_error(int descriptor, cplatform_udp_error *error) {
  union {
    uint8_t bytes[CMSG_SPACE(sizeof(struct sock_extended_err) + sizeof(struct sockaddr_in6)) +
                  CMSG_SPACE(sizeof(int))];
    struct cmsghdr align;
  } control;
  memset(error, 0, sizeof *error);
  struct msghdr message = {.msg_name = error->destination.bytes,
                           .msg_namelen = sizeof error->destination.bytes,
                           .msg_control = control.bytes,
                           .msg_controllen = sizeof control.bytes};
  if (recvmsg(descriptor, &message, MSG_ERRQUEUE | MSG_DONTWAIT) < 0)
    return errno == EAGAIN || errno == EINTR ? 0 : -errno;
  error->destination.length = message.msg_namelen;
  for (struct cmsghdr *header = CMSG_FIRSTHDR(&message); header != NULL;
       header = CMSG_NXTHDR(&message, header)) {
    bool is_error = (header->cmsg_level == IPPROTO_IP && header->cmsg_type == IP_RECVERR) ||
                    (header->cmsg_level == IPPROTO_IPV6 && header->cmsg_type == IPV6_RECVERR);
    if (!is_error)
      continue;
    const struct sock_extended_err *extended = (const void *)CMSG_DATA(header);
    error->port_unreachable = says_port_unreachable(extended) &&
                              is_same_host(error->destination.bytes, SO_EE_OFFENDER(extended));
    if (extended->ee_errno == EMSGSIZE)
      error->path_bytes_max = extended->ee_info;
  }
  return 1;
}

struct cplatform_receiver {
  size_t slots;
  size_t slot_bytes;
  uint8_t *data;
  struct mmsghdr *messages;
  struct iovec *vectors;
  struct sockaddr_in6 *addresses;
  uint8_t *controls;
  size_t *segments;
};

#define CONTROL_BYTES (CMSG_SPACE(sizeof(int)) + CMSG_SPACE(sizeof(struct in6_pktinfo)))

cplatform_receiver *cplatform_receiver_new(size_t slots, size_t slot_bytes) {
  cplatform_receiver *receiver = calloc(1, sizeof *receiver);
  if (receiver == NULL)
    return NULL;
  receiver->slots = slots;
  receiver->slot_bytes = slot_bytes;
  receiver->data = malloc(slots * slot_bytes);
  receiver->messages = calloc(slots, sizeof *receiver->messages);
  receiver->vectors = calloc(slots, sizeof *receiver->vectors);
  receiver->addresses = calloc(slots, sizeof *receiver->addresses);
  receiver->controls = calloc(slots, CONTROL_BYTES);
  receiver->segments = calloc(slots, sizeof *receiver->segments);
  if (receiver->data == NULL || receiver->messages == NULL || receiver->vectors == NULL ||
      receiver->addresses == NULL || receiver->controls == NULL || receiver->segments == NULL) {
    cplatform_receiver_free(receiver);
    return NULL;
  }
  return receiver;
}

void cplatform_receiver_free(cplatform_receiver *receiver) {
  if (receiver == NULL)
    return;
  free(receiver->data);
  free(receiver->messages);
  free(receiver->vectors);
  free(receiver->addresses);
  free(receiver->controls);
  free(receiver->segments);
  free(receiver);
}

static size_t segment_bytes_of(struct msghdr *message) {
  for (struct cmsghdr *control = CMSG_FIRSTHDR(message); control != NULL;
       control = CMSG_NXTHDR(message, control)) {
    if (control->cmsg_level == SOL_UDP && control->cmsg_type == UDP_GRO) {
      int size;
      memcpy(&size, CMSG_DATA(control), sizeof size);
      return size > 0 ? (size_t)size : 0;
    }
  }
  return 0;
}

static cplatform_address destination_of(const struct msghdr *message) {
  cplatform_address address = {0};
  struct msghdr *readable = (struct msghdr *)(uintptr_t)message;
  for (struct cmsghdr *control = CMSG_FIRSTHDR(readable); control != NULL;
       control = CMSG_NXTHDR(readable, control)) {
    if (control->cmsg_level == IPPROTO_IP && control->cmsg_type == IP_PKTINFO) {
      struct in_pktinfo information;
      memcpy(&information, CMSG_DATA(control), sizeof information);
      struct sockaddr_in to = {.sin_family = AF_INET, .sin_addr = information.ipi_spec_dst};
      memcpy(address.bytes, &to, sizeof to);
      address.length = sizeof to;
    } else if (control->cmsg_level == IPPROTO_IPV6 && control->cmsg_type == IPV6_PKTINFO) {
      struct in6_pktinfo information;
      memcpy(&information, CMSG_DATA(control), sizeof information);
      struct sockaddr_in6 to = {.sin6_family = AF_INET6, .sin6_addr = information.ipi6_addr};
      memcpy(address.bytes, &to, sizeof to);
      address.length = sizeof to;
    }
  }
  return address;
}

int cplatform_receiver_fill(cplatform_receiver *receiver, int descriptor) {
  for (size_t slot = 0; slot < receiver->slots; slot++) {
    receiver->vectors[slot].iov_base = receiver->data + slot * receiver->slot_bytes;
    receiver->vectors[slot].iov_len = receiver->slot_bytes;
    struct msghdr *message = &receiver->messages[slot].msg_hdr;
    message->msg_name = &receiver->addresses[slot];
    message->msg_namelen = sizeof receiver->addresses[slot];
    message->msg_iov = &receiver->vectors[slot];
    message->msg_iovlen = 1;
    message->msg_control = receiver->controls + slot * CONTROL_BYTES;
    message->msg_controllen = CONTROL_BYTES;
    message->msg_flags = 0;
  }
  int count = recvmmsg(descriptor, receiver->messages, (unsigned)receiver->slots, 0, NULL);
  if (count < 0)
    return errno == EAGAIN || errno == EINTR ? 0 : -errno;
  for (int slot = 0; slot < count; slot++) {
    size_t size = segment_bytes_of(&receiver->messages[slot].msg_hdr);
    receiver->segments[slot] = size > 0 ? size : receiver->messages[slot].msg_len;
  }
  return count;
}

cplatform_datagrams cplatform_receiver_slot(const cplatform_receiver *receiver, size_t slot) {
  const struct mmsghdr *message = &receiver->messages[slot];
  cplatform_datagrams datagrams = {
      .data = receiver->data + slot * receiver->slot_bytes,
      .length = message->msg_len,
      .segment_bytes = receiver->segments[slot],
      .address = (const uint8_t *)&receiver->addresses[slot],
      .address_length = message->msg_hdr.msg_namelen,
      .destination = destination_of(&message->msg_hdr),
      .truncated = (message->msg_hdr.msg_flags & MSG_TRUNC) != 0,
  };
  return datagrams;
}

// What goes along with a send: the size of segments and the source address.
typedef union send_control {
  uint8_t bytes[CMSG_SPACE(sizeof(uint16_t)) + CMSG_SPACE(sizeof(struct in6_pktinfo))];
  struct cmsghdr align;
} send_control;

static void add_control(struct msghdr *message, send_control *control, int level, int type,
                        const void *data, size_t length) {
  struct cmsghdr *header = (struct cmsghdr *)(control->bytes + message->msg_controllen);
  header->cmsg_level = level;
  header->cmsg_type = type;
  header->cmsg_len = CMSG_LEN(length);
  memcpy(CMSG_DATA(header), data, length);
  message->msg_control = control->bytes;
  message->msg_controllen += CMSG_SPACE(length);
}

static void add_source(struct msghdr *message, send_control *control,
                       const cplatform_address *source) {
  if (((const struct sockaddr *)source->bytes)->sa_family == AF_INET) {
    struct in_pktinfo information = {
        .ipi_spec_dst = ((const struct sockaddr_in *)source->bytes)->sin_addr};
    add_control(message, control, IPPROTO_IP, IP_PKTINFO, &information, sizeof information);
  } else {
    struct in6_pktinfo information = {
        .ipi6_addr = ((const struct sockaddr_in6 *)source->bytes)->sin6_addr};
    add_control(message, control, IPPROTO_IPV6, IPV6_PKTINFO, &information, sizeof information);
  }
}

static int64_t send_each(int descriptor, const struct msghdr *pattern, const uint8_t *data,
                         size_t length, size_t segment_bytes) {
  struct mmsghdr messages[MESSAGES_PER_SEND] = {0};
  struct iovec vectors[MESSAGES_PER_SEND];
  size_t count = 0;
  for (size_t offset = 0; offset < length && count < MESSAGES_PER_SEND; count++) {
    size_t size = length - offset < segment_bytes ? length - offset : segment_bytes;
    vectors[count].iov_base = (void *)(uintptr_t)(data + offset);
    vectors[count].iov_len = size;
    messages[count].msg_hdr = *pattern;
    messages[count].msg_hdr.msg_iov = &vectors[count];
    offset += size;
  }
  int sent = sendmmsg(descriptor, messages, (unsigned)count, 0);
  if (sent < 0)
    return -errno;
  int64_t bytes = 0;
  for (int index = 0; index < sent; index++)
    bytes += (int64_t)vectors[index].iov_len;
  return bytes;
}

int64_t cplatform_udp_send(int descriptor, const cplatform_address *source, const void *address,
                           uint32_t address_length, const uint8_t *data, size_t length,
                           size_t segment_bytes, bool segments_on_send) {
  struct iovec vector = {.iov_base = (void *)(uintptr_t)data, .iov_len = length};
  struct msghdr message = {.msg_name = (void *)(uintptr_t)address,
                           .msg_namelen = address_length,
                           .msg_iov = &vector,
                           .msg_iovlen = 1};
  send_control control = {0};
  if (source != NULL)
    add_source(&message, &control, source);
  if (length > segment_bytes) {
    if (!segments_on_send)
      return send_each(descriptor, &message, data, length, segment_bytes);
    uint16_t size = (uint16_t)segment_bytes;
    add_control(&message, &control, SOL_UDP, UDP_SEGMENT, &size, sizeof size);
  }
  ssize_t sent = sendmsg(descriptor, &message, 0);
  return sent < 0 ? -errno : sent;
}

// The options of jemalloc, which the executable links; MALLOC_CONF overrides them.
//
// A node frees much at once, and on other threads than those that allocated it. glibc keeps that
// memory, or stalls the event loop to return it; here a background thread does so within a second.
// Few arenas, because most of a node's threads are idle. Slabs of one page, because each object in
// the cache of an idle thread can pin a slab.
extern const char *malloc_conf;
const char *malloc_conf =
    "background_thread:true,max_background_threads:1,dirty_decay_ms:1000,narenas:4,"
    "slab_sizes:65-1280:1";
