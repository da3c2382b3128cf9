import CCurl
import Glibc
internal import Platform
import Primitives

/// The queue from other threads to the posting thread.
///
/// Safe: the only state outside the lock is the immutable libcurl handle. Other threads pass it
/// only to `curl_multi_wakeup`, which is thread-safe, and they keep it alive by holding this
/// object.
final class PostInbox: @unchecked Sendable {
  /// The libcurl multi handle.
  let multi: UnsafeMutableRawPointer
  private let state = Lock((posts: [HTTPPost](), isClosed: false))

  init() {
    precondition(CurlSession.isInitialized, "libcurl cannot be set up")
    guard let multi = curl_multi_init() else { preconditionFailure("no memory for libcurl") }
    self.multi = multi
  }

  deinit { curl_multi_cleanup(multi) }

  func add(_ post: HTTPPost) {
    state.withLock { $0.posts.append(post) }
    curl_multi_wakeup(multi)
  }

  func close() {
    state.withLock { $0.isClosed = true }
    curl_multi_wakeup(multi)
  }

  /// Removes and returns the queued requests; `nil` once closed.
  func drain() -> [HTTPPost]? {
    state.withLock { state in
      defer { state.posts = [] }
      return state.isClosed ? nil : state.posts
    }
  }
}

/// Sends requests until its inbox is closed; confined to one thread.
final class PostLoop {
  /// The poll timeout when idle; a new request interrupts the poll.
  private static let idleMilliseconds: Int32 = 60_000

  private let inbox: PostInbox
  private let policy: EgressPolicy
  private let timeoutMilliseconds: Int
  private let onComplete: (HTTPPostResult) -> Void
  /// Requests in FIFO order; those whose queue is at its limit are skipped.
  private var pending: [HTTPPost] = []
  /// The number of requests in flight per queue, if nonzero.
  private var inFlightCounts: [String: Int] = [:]
  private var inFlight: [UnsafeMutableRawPointer: PostTransfer] = [:]

  init(
    _ inbox: PostInbox, _ policy: EgressPolicy, timeoutMilliseconds: Int,
    onComplete: @escaping (HTTPPostResult) -> Void
  ) {
    self.inbox = inbox
    self.policy = policy
    self.timeoutMilliseconds = timeoutMilliseconds
    self.onComplete = onComplete
    check(ccurl_multi_set_long(inbox.multi, CURLMOPT_MAXCONNECTS, HTTPPoster.postsMax))
  }

  func run() {
    while let posts = inbox.drain() {
      pending += posts
      while inFlight.count < HTTPPoster.postsMax,
        let index = pending.firstIndex(where: {
          inFlightCounts[$0.queue, default: 0] < HTTPPoster.postsPerQueueMax
        })
      {
        begin(pending.remove(at: index))
      }
      var running: Int32 = 0
      check(curl_multi_perform(inbox.multi, &running))
      // Finished requests free capacity for pending ones.
      if reapFinished() { continue }
      check(curl_multi_poll(inbox.multi, nil, 0, PostLoop.idleMilliseconds, nil))
    }
    for handle in inFlight.keys { check(curl_multi_remove_handle(inbox.multi, handle)) }
  }

  private func begin(_ post: HTTPPost) {
    let transfer = PostTransfer(post, policy, timeoutMilliseconds: timeoutMilliseconds)
    inFlightCounts[post.queue, default: 0] += 1
    inFlight[transfer.handle] = transfer
    check(curl_multi_add_handle(inbox.multi, transfer.handle))
  }

  /// Reports the results of finished requests; returns whether there were any.
  private func reapFinished() -> Bool {
    var hasEnded = false
    var remainingMessages: Int32 = 0
    while let message = curl_multi_info_read(inbox.multi, &remainingMessages)?.pointee {
      guard message.msg == CURLMSG_DONE, let handle = message.easy_handle,
        let transfer = inFlight.removeValue(forKey: handle)
      else { continue }
      let outcome = transfer.outcome(message.data.result)
      check(curl_multi_remove_handle(inbox.multi, handle))
      let remaining = inFlightCounts[transfer.post.queue, default: 1] - 1
      inFlightCounts[transfer.post.queue] = remaining > 0 ? remaining : nil
      onComplete(HTTPPostResult(number: transfer.post.number, outcome: outcome))
      hasEnded = true
    }
    return hasEnded
  }

  /// These calls fail only when out of memory or misused.
  private func check(_ code: CURLMcode) {
    precondition(code == CURLM_OK, "libcurl: \(String(cString: curl_multi_strerror(code)))")
  }
}

/// One request in flight.
final class PostTransfer {
  /// The maximum number of response bytes that are read and discarded.
  private static let responseBytesMax = 65_536

  let post: HTTPPost
  let handle: UnsafeMutableRawPointer
  private let policy: EgressPolicy
  private var headers: UnsafeMutablePointer<curl_slist>?
  private var responseBytes = 0
  /// Whether the egress policy rejected an address.
  private var isRefused = false

  init(_ post: HTTPPost, _ policy: EgressPolicy, timeoutMilliseconds: Int) {
    guard let handle = curl_easy_init() else { preconditionFailure("no memory for libcurl") }
    self.post = post
    self.handle = handle
    self.policy = policy
    for line in ["Expect:"] + post.headers.map({ "\($0.name): \($0.value)" }) {
      guard let extended = curl_slist_append(headers, line) else {
        preconditionFailure("no memory for a header")
      }
      headers = extended
    }
    let context = Unmanaged.passUnretained(self).toOpaque()
    check(ccurl_set_callbacks(handle, PostTransfer.onBody, PostTransfer.onHeader, context))
    check(ccurl_set_socket_maker(handle, PostTransfer.makeSocket, context))
    check(ccurl_set_headers(handle, headers))
    check(ccurl_copy_body(handle, post.body, curl_off_t(post.body.count)))
    check(ccurl_set_text(handle, CURLOPT_URL, post.url))
    check(ccurl_set_text(handle, CURLOPT_PROXY, ""))
    check(ccurl_set_text(handle, CURLOPT_USERAGENT, "SwarmOracle"))
    check(ccurl_set_text(handle, CURLOPT_PROTOCOLS_STR, "http,https"))
    check(ccurl_set_long(handle, CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2)))
    check(ccurl_set_long(handle, CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1)))
    check(ccurl_set_long(handle, CURLOPT_TIMEOUT_MS, timeoutMilliseconds))
    check(ccurl_set_long(handle, CURLOPT_TCP_NODELAY, 1))
    check(ccurl_set_long(handle, CURLOPT_NOSIGNAL, 1))
    // Shutdown must not wait for pending DNS lookups.
    check(ccurl_set_long(handle, CURLOPT_QUICK_EXIT, 1))
  }

  deinit {
    curl_easy_cleanup(handle)
    curl_slist_free_all(headers)
  }

  func outcome(_ code: CURLcode) -> HTTPPostResult.Outcome {
    let status = ccurl_get_long(handle, CURLINFO_RESPONSE_CODE)
    // The status decides the outcome, even if reading the body fails.
    if status >= 200 {
      let seconds = ccurl_retry_after(handle)
      return .responded(status: status, retryAfterSeconds: seconds > 0 ? Int(seconds) : nil)
    }
    return isRefused ? .addressRefused : .failed(HTTPClientError.Reason(code))
  }

  private func check(_ code: CURLcode) {
    precondition(code == CURLE_OK, "libcurl: \(String(cString: curl_easy_strerror(code)))")
  }

  // MARK: libcurl callbacks

  private static func transfer(_ context: UnsafeMutableRawPointer?) -> PostTransfer? {
    context.map { Unmanaged<PostTransfer>.fromOpaque($0).takeUnretainedValue() }
  }

  /// Returns the number of bytes consumed; a short count aborts the transfer.
  private static let onBody: ccurl_data_callback = { _, size, count, context in
    guard let transfer = PostTransfer.transfer(context) else { return 0 }
    transfer.responseBytes += size * count
    return transfer.responseBytes <= PostTransfer.responseBytesMax ? size * count : 0
  }

  /// Ends the transfer after the headers unless a body of known length follows: some receivers
  /// respond immediately and keep the connection open while they work.
  private static let onHeader: ccurl_data_callback = { _, size, count, context in
    guard size * count <= 2, let handle = PostTransfer.transfer(context)?.handle else {
      return size * count
    }
    let status = ccurl_get_long(handle, CURLINFO_RESPONSE_CODE)
    return status < 200 || status == 204 || ccurl_content_length(handle) >= 0 ? size * count : 0
  }

  /// Creates the socket for an address, if the egress policy allows it.
  private static let makeSocket: curl_opensocket_callback = { context, _, target in
    guard let transfer = PostTransfer.transfer(context), let target,
      let address = InternetAddress(target),
      transfer.policy.allows(
        address, of: transfer.post.host, excluding: InternetAddress.interfaceAddresses)
    else {
      PostTransfer.transfer(context)?.isRefused = true
      return CURL_SOCKET_BAD
    }
    let type = target.pointee.socktype | Int32(SOCK_CLOEXEC.rawValue)
    return socket(target.pointee.family, type, target.pointee.protocol)
  }
}

extension InternetAddress {
  /// The address that libcurl is about to connect to; `nil` unless it is IPv4 or IPv6.
  fileprivate init?(_ target: UnsafeMutablePointer<curl_sockaddr>) {
    guard let start = MemoryLayout<curl_sockaddr>.offset(of: \.addr) else { return nil }
    // The structure ends in a longer address than it declares.
    self.init(UnsafeRawPointer(target) + start, family: target.pointee.family)
  }

  /// The addresses of this host's interfaces.
  fileprivate static var interfaceAddresses: [InternetAddress] {
    var first: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&first) == 0 else { return [] }
    defer { freeifaddrs(first) }
    var addresses: [InternetAddress] = []
    var next = first
    while let interface = next?.pointee {
      if let address = interface.ifa_addr,
        let parsedAddress = InternetAddress(
          UnsafeRawPointer(address), family: Int32(address.pointee.sa_family))
      {
        addresses.append(parsedAddress)
      }
      next = interface.ifa_next
    }
    return addresses
  }

  /// Parses a `sockaddr`.
  private init?(_ address: UnsafeRawPointer, family: Int32) {
    switch family {
    case AF_INET:
      let bytes = address.loadUnaligned(as: sockaddr_in.self).sin_addr
      self.init(withUnsafeBytes(of: bytes) { Array($0) })
    case AF_INET6:
      let bytes = address.loadUnaligned(as: sockaddr_in6.self).sin6_addr
      self.init(withUnsafeBytes(of: bytes) { Array($0) })
    default: return nil
    }
  }
}
