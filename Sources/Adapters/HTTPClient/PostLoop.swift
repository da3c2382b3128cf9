import CCurl
import Glibc
import Primitives
import Synchronization

/// The way from other threads to the one that posts.
///
/// Safe: beside the lock there is only the handle of libcurl, which never changes. Other threads
/// than the one that posts give it to `curl_multi_wakeup` alone, which any thread may call, and
/// whoever calls it holds this object, so that the handle is still there.
final class PostInbox: @unchecked Sendable {
  /// What libcurl works with.
  let multi: UnsafeMutableRawPointer
  private let state = Mutex((posts: [HTTPPost](), isClosed: false))

  init() {
    precondition(HTTPConnection.isReady, "libcurl cannot be set up")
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

  /// What has come since the last call; `nil` when it is time to end.
  func take() -> [HTTPPost]? {
    state.withLock { state in
      defer { state.posts = [] }
      return state.isClosed ? nil : state.posts
    }
  }
}

/// Works on posts until its inbox is closed; confined to one thread.
final class PostLoop {
  /// How long libcurl may wait when it has nothing to do: whatever comes wakes it.
  private static let idleMilliseconds: Int32 = 60_000

  private let inbox: PostInbox
  private let rules: EgressPolicy
  private let timeoutMilliseconds: Int
  private let onEnd: (HTTPPostEnd) -> Void
  /// First come first served, but for lines that have their share.
  private var waiting: [HTTPPost] = []
  /// How many are under way of each line that has any.
  private var busy: [String: Int] = [:]
  private var underWay: [UnsafeMutableRawPointer: PostTransfer] = [:]

  init(
    _ inbox: PostInbox, _ rules: EgressPolicy, timeoutMilliseconds: Int,
    onEnd: @escaping (HTTPPostEnd) -> Void
  ) {
    self.inbox = inbox
    self.rules = rules
    self.timeoutMilliseconds = timeoutMilliseconds
    self.onEnd = onEnd
    check(ccurl_multi_set_long(inbox.multi, CURLMOPT_MAXCONNECTS, HTTPPoster.postsMax))
  }

  func run() {
    while let posts = inbox.take() {
      waiting += posts
      while underWay.count < HTTPPoster.postsMax,
        let place = waiting.firstIndex(where: {
          busy[$0.line, default: 0] < HTTPPoster.postsPerLineMax
        })
      {
        begin(waiting.remove(at: place))
      }
      var running: Int32 = 0
      check(curl_multi_perform(inbox.multi, &running))
      // What has ended leaves room for what waits.
      if endFinished() { continue }
      check(curl_multi_poll(inbox.multi, nil, 0, PostLoop.idleMilliseconds, nil))
    }
    for handle in underWay.keys { check(curl_multi_remove_handle(inbox.multi, handle)) }
  }

  private func begin(_ post: HTTPPost) {
    let transfer = PostTransfer(post, rules, timeoutMilliseconds: timeoutMilliseconds)
    busy[post.line, default: 0] += 1
    underWay[transfer.handle] = transfer
    check(curl_multi_add_handle(inbox.multi, transfer.handle))
  }

  /// Tells what came of posts that are over; whether there were any.
  private func endFinished() -> Bool {
    var hasEnded = false
    var left: Int32 = 0
    while let message = curl_multi_info_read(inbox.multi, &left)?.pointee {
      guard message.msg == CURLMSG_DONE, let handle = message.easy_handle,
        let transfer = underWay.removeValue(forKey: handle)
      else { continue }
      let outcome = transfer.outcome(message.data.result)
      check(curl_multi_remove_handle(inbox.multi, handle))
      let rest = busy[transfer.post.line, default: 1] - 1
      busy[transfer.post.line] = rest > 0 ? rest : nil
      onEnd(HTTPPostEnd(number: transfer.post.number, outcome: outcome))
      hasEnded = true
    }
    return hasEnded
  }

  /// These calls fail only for lack of memory, or when they are made wrongly.
  private func check(_ code: CURLMcode) {
    precondition(code == CURLM_OK, "libcurl: \(String(cString: curl_multi_strerror(code)))")
  }
}

/// One post that is under way.
final class PostTransfer {
  /// Bytes of an answer that are read: nobody looks at them.
  private static let answerBytesMax = 65_536

  let post: HTTPPost
  let handle: UnsafeMutableRawPointer
  private let rules: EgressPolicy
  private var headers: UnsafeMutablePointer<curl_slist>?
  private var answerBytes = 0
  /// Whether an address was judged and refused.
  private var isRefused = false

  init(_ post: HTTPPost, _ rules: EgressPolicy, timeoutMilliseconds: Int) {
    guard let handle = curl_easy_init() else { preconditionFailure("no memory for libcurl") }
    self.post = post
    self.handle = handle
    self.rules = rules
    for line in ["Expect:"] + post.headers.map({ "\($0.name): \($0.value)" }) {
      guard let longer = curl_slist_append(headers, line) else {
        preconditionFailure("no memory for a header")
      }
      headers = longer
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
    // Who stops does not wait for name servers.
    check(ccurl_set_long(handle, CURLOPT_QUICK_EXIT, 1))
  }

  deinit {
    curl_easy_cleanup(handle)
    curl_slist_free_all(headers)
  }

  func outcome(_ code: CURLcode) -> HTTPPostEnd.Outcome {
    let status = ccurl_get_long(handle, CURLINFO_RESPONSE_CODE)
    // The status is the answer, whatever becomes of the body.
    if status >= 200 {
      let seconds = ccurl_retry_after(handle)
      return .answered(status: status, retryAfterSeconds: seconds > 0 ? Int(seconds) : nil)
    }
    return isRefused ? .addressRefused : .failed(HTTPClientError.Reason(code))
  }

  private func check(_ code: CURLcode) {
    precondition(code == CURLE_OK, "libcurl: \(String(cString: curl_easy_strerror(code)))")
  }

  // MARK: What libcurl calls

  private static func transfer(_ context: UnsafeMutableRawPointer?) -> PostTransfer? {
    context.map { Unmanaged<PostTransfer>.fromOpaque($0).takeUnretainedValue() }
  }

  /// Returns the bytes taken; any other count makes libcurl give up.
  private static let onBody: ccurl_data_callback = { _, size, count, context in
    guard let transfer = PostTransfer.transfer(context) else { return 0 }
    transfer.answerBytes += size * count
    return transfer.answerBytes <= PostTransfer.answerBytesMax ? size * count : 0
  }

  /// Ends the transfer with the header unless a body of known length follows: some receivers answer
  /// at once and keep the connection open while they work.
  private static let onHeader: ccurl_data_callback = { _, size, count, context in
    guard size * count <= 2, let handle = PostTransfer.transfer(context)?.handle else {
      return size * count
    }
    let status = ccurl_get_long(handle, CURLINFO_RESPONSE_CODE)
    return status < 200 || status == 204 || ccurl_content_length(handle) >= 0 ? size * count : 0
  }

  /// Makes the socket for one address, if that may be connected to.
  private static let makeSocket: curl_opensocket_callback = { context, _, target in
    guard let transfer = PostTransfer.transfer(context), let target,
      let address = InternetAddress(target),
      transfer.rules.allows(address, of: transfer.post.host, excluding: InternetAddress.present)
    else {
      PostTransfer.transfer(context)?.isRefused = true
      return CURL_SOCKET_BAD
    }
    let type = target.pointee.socktype | Int32(SOCK_CLOEXEC.rawValue)
    return socket(target.pointee.family, type, target.pointee.protocol)
  }
}

extension InternetAddress {
  /// The address that libcurl is about to connect to; `nil` when it is none of the Internet.
  fileprivate init?(_ target: UnsafeMutablePointer<curl_sockaddr>) {
    guard let start = MemoryLayout<curl_sockaddr>.offset(of: \.addr) else { return nil }
    // The structure ends in a longer address than it declares.
    self.init(UnsafeRawPointer(target) + start, family: target.pointee.family)
  }

  /// The addresses of this host's interfaces.
  fileprivate static var present: [InternetAddress] {
    var first: UnsafeMutablePointer<ifaddrs>?
    guard getifaddrs(&first) == 0 else { return [] }
    defer { freeifaddrs(first) }
    var found: [InternetAddress] = []
    var next = first
    while let interface = next?.pointee {
      if let address = interface.ifa_addr,
        let known = InternetAddress(
          UnsafeRawPointer(address), family: Int32(address.pointee.sa_family))
      {
        found.append(known)
      }
      next = interface.ifa_next
    }
    return found
  }

  /// Reads an address of the kernel's.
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
