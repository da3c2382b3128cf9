package import Primitives
import CCurl

/// A blocking HTTP/1.1 client that keeps its connections open between requests.
///
/// One instance serves one thread at a time; many may work on many threads at once. Redirects are
/// not followed, so that no secret goes to a host that its owner has not named. Nodes are addressed
/// directly; a connection that is given proxies reaches servers beyond them.
package final class HTTPConnection {
  /// libcurl's process-wide setup, done once by whichever thread comes first.
  static let isReady = ccurl_global_init() == CURLE_OK

  /// The longest wait for a connection to a server that may be anywhere, in milliseconds.
  private static let connectMillisecondsMax = 10_000

  private let handle: UnsafeMutableRawPointer
  private let responseBytesMax: Int
  private let proxies: HTTPProxies?
  private let isCancelled: (@Sendable () -> Bool)?
  private let errorText: UnsafeMutablePointer<CChar>

  /// Makes a client that trusts the system's certificates, or only those in the named PEM file.
  ///
  /// - Parameters:
  ///   - responseBytesMax: A longer body is refused with `HTTPClientError`.
  ///   - certificateAuthorityPath: The PEM file.
  ///   - checksNames: Whether a certificate must name the host that is asked. It need not when the
  ///     PEM file has the server's own one, which nobody else can use.
  ///   - proxies: What stands between this host and a server that is no node. Such a server may
  ///     send its answers compressed, and is given up after 10 seconds when it does not connect.
  ///   - isCancelled: Is asked once a second at least; a request ends when it says so.
  package init(
    responseBytesMax: Int = 64 << 20, certificateAuthorityPath: String? = nil,
    checksNames: Bool = true, proxies: HTTPProxies? = nil,
    isCancelled: (@Sendable () -> Bool)? = nil
  ) {
    precondition(Self.isReady, "libcurl cannot be set up")
    guard let handle = curl_easy_init() else { preconditionFailure("no memory for libcurl") }
    self.handle = handle
    self.responseBytesMax = responseBytesMax
    self.proxies = proxies
    self.isCancelled = isCancelled
    errorText = .allocate(capacity: Int(CURL_ERROR_SIZE))
    errorText.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
    set(CURLOPT_NOSIGNAL, 1)
    // Who gives a request up does not wait for a name server either.
    if isCancelled != nil { set(CURLOPT_QUICK_EXIT, 1) }
    set(CURLOPT_TCP_NODELAY, 1)
    set(CURLOPT_NOPROXY, proxies?.exceptions ?? "*")
    // An empty list means every encoding that libcurl knows.
    if proxies != nil { set(CURLOPT_ACCEPT_ENCODING, "") }
    set(CURLOPT_PROTOCOLS_STR, "http,https")
    set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
    set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
    if let certificateAuthorityPath { set(CURLOPT_CAINFO, certificateAuthorityPath) }
    if !checksNames { set(CURLOPT_SSL_VERIFYHOST, 0) }
    check(ccurl_set_error_buffer(handle, errorText))
    check(ccurl_set_socket_maker(handle, Self.makeSocket, nil))
  }

  /// Child processes would inherit the connections that libcurl opens by itself.
  private static let makeSocket: curl_opensocket_callback = { _, _, address in
    guard let address = address?.pointee else { return CURL_SOCKET_BAD }
    return socket(address.family, address.socktype | Int32(SOCK_CLOEXEC.rawValue), address.protocol)
  }

  deinit {
    curl_easy_cleanup(handle)
    errorText.deallocate()
  }

  /// Sends a request and waits for the whole answer; any status is an answer.
  ///
  /// `timeoutMilliseconds` covers everything from connecting to the last byte of the body.
  package func send(
    method: String, url: String, headers: [HTTPField] = [], body: [UInt8] = [],
    timeoutMilliseconds: Int = 30_000
  ) throws(HTTPClientError) -> HTTPClientResponse {
    let transfer = Transfer(bytesMax: responseBytesMax, isCancelled: isCancelled, onChunk: nil)
    try perform(
      transfer, method: method, url: url, headers: headers, body: body,
      timeoutMilliseconds: timeoutMilliseconds)
    return HTTPClientResponse(
      status: status, headers: transfer.headers, body: transfer.body)
  }

  /// Sends a request and takes the body piece by piece as it arrives, until it ends or `onChunk`
  /// returns `false`.
  ///
  /// Without `timeoutMilliseconds` the body may take forever; connecting may not.
  package func stream(
    method: String = "GET", url: String, headers: [HTTPField] = [], body: [UInt8] = [],
    timeoutMilliseconds: Int? = nil,
    onChunk: @escaping (UnsafeRawBufferPointer) -> Bool
  ) throws(HTTPClientError) -> HTTPClientResponse {
    let transfer = Transfer(bytesMax: .max, isCancelled: isCancelled, onChunk: onChunk)
    try perform(
      transfer, method: method, url: url, headers: headers, body: body,
      timeoutMilliseconds: timeoutMilliseconds ?? 0)
    return HTTPClientResponse(status: status, headers: transfer.headers, body: [])
  }

  private var status: Int { ccurl_get_long(handle, CURLINFO_RESPONSE_CODE) }

  private func perform(
    _ transfer: Transfer, method: String, url: String, headers: [HTTPField], body: [UInt8],
    timeoutMilliseconds: Int
  ) throws(HTTPClientError) {
    var list = Self.append("Expect:", to: nil)
    for field in headers { list = Self.append("\(field.name): \(field.value)", to: list) }
    defer { curl_slist_free_all(list) }
    check(ccurl_set_headers(handle, list))
    set(CURLOPT_URL, url)
    set(CURLOPT_TIMEOUT_MS, timeoutMilliseconds)
    let connectMax = HTTPConnection.connectMillisecondsMax
    let connecting = timeoutMilliseconds > 0 ? timeoutMilliseconds : connectMax
    set(CURLOPT_CONNECTTIMEOUT_MS, proxies == nil ? connecting : min(connecting, connectMax))
    if let proxies { set(CURLOPT_PROXY, proxies.proxy(for: url)) }
    set(CURLOPT_CUSTOMREQUEST, nil)
    set(CURLOPT_NOBODY, 0)
    set(CURLOPT_HTTPGET, 1)
    if method == "HEAD" {
      set(CURLOPT_NOBODY, 1)
    } else if method != "GET" || !body.isEmpty {
      set(CURLOPT_POST, 1)
      set(CURLOPT_CUSTOMREQUEST, method)
    }
    errorText.pointee = 0
    let code = body.withUnsafeBytes { bytes in
      // libcurl takes a null pointer for "read it from a callback".
      var nothing: UInt8 = 0
      return withUnsafePointer(to: &nothing) { nothing in
        if method != "GET" && method != "HEAD" || !body.isEmpty {
          check(ccurl_set_body(handle, bytes.baseAddress ?? UnsafeRawPointer(nothing), bytes.count))
        }
        let context = Unmanaged.passUnretained(transfer).toOpaque()
        check(ccurl_set_callbacks(handle, Transfer.onBody, Transfer.onHeader, context))
        if isCancelled != nil { check(ccurl_set_progress(handle, Transfer.onProgress, context)) }
        return withExtendedLifetime(transfer) { curl_easy_perform(handle) }
      }
    }
    if code == CURLE_OK || transfer.isStopped { return }
    throw failure(code, url: url, transfer: transfer)
  }

  private func failure(_ code: CURLcode, url: String, transfer: Transfer) -> HTTPClientError {
    var message = String(cString: errorText)
    if message.isEmpty { message = String(cString: curl_easy_strerror(code)) }
    if transfer.isTooLarge {
      return HTTPClientError(
        url: url, reason: .responseTooLarge,
        message: "the response exceeds \(responseBytesMax) bytes")
    }
    return HTTPClientError(url: url, reason: HTTPClientError.Reason(code), message: message)
  }

  // MARK: Options

  private func set(_ option: CURLoption, _ value: Int) {
    check(ccurl_set_long(handle, option, value))
  }

  private func set(_ option: CURLoption, _ value: String?) {
    check(ccurl_set_text(handle, option, value))
  }

  /// An option is refused only for lack of memory or when libcurl lacks what the package needs.
  private func check(_ code: CURLcode) {
    precondition(code == CURLE_OK, "libcurl: \(String(cString: curl_easy_strerror(code)))")
  }

  private static func append(
    _ line: String, to list: UnsafeMutablePointer<curl_slist>?
  ) -> UnsafeMutablePointer<curl_slist>? {
    guard let longer = curl_slist_append(list, line) else {
      preconditionFailure("no memory for a header")
    }
    return longer
  }
}

extension HTTPClientError.Reason {
  /// The kind of failure that libcurl names.
  init(_ code: CURLcode) {
    self =
      switch code {
      case CURLE_COULDNT_CONNECT, CURLE_COULDNT_RESOLVE_HOST, CURLE_COULDNT_RESOLVE_PROXY:
        .cannotConnect
      case CURLE_OPERATION_TIMEDOUT: .timedOut
      case CURLE_GOT_NOTHING, CURLE_RECV_ERROR, CURLE_SEND_ERROR, CURLE_PARTIAL_FILE:
        .connectionLost
      case CURLE_SSL_CONNECT_ERROR, CURLE_PEER_FAILED_VERIFICATION, CURLE_SSL_CACERT_BADFILE: .tls
      case CURLE_ABORTED_BY_CALLBACK: .cancelled
      default: .other
      }
  }
}

/// What has arrived of one answer.
private final class Transfer {
  private(set) var headers: [HTTPField] = []
  private(set) var body: [UInt8] = []
  private(set) var isTooLarge = false
  private(set) var isStopped = false
  private let bytesMax: Int
  private let isCancelled: (@Sendable () -> Bool)?
  private let onChunk: ((UnsafeRawBufferPointer) -> Bool)?

  init(
    bytesMax: Int, isCancelled: (@Sendable () -> Bool)?,
    onChunk: ((UnsafeRawBufferPointer) -> Bool)?
  ) {
    self.bytesMax = bytesMax
    self.isCancelled = isCancelled
    self.onChunk = onChunk
  }

  private func receiveBody(_ bytes: UnsafeRawBufferPointer) -> Bool {
    if let onChunk {
      isStopped = !onChunk(bytes)
      return !isStopped
    }
    isTooLarge = body.count + bytes.count > bytesMax
    if !isTooLarge { body.append(contentsOf: bytes) }
    return !isTooLarge
  }

  private func receiveHeader(_ bytes: UnsafeRawBufferPointer) {
    // A status line starts the fields of this answer; an interim answer's fields are forgotten.
    if bytes.starts(with: "HTTP/".utf8) {
      headers = []
      return
    }
    guard let colon = bytes.firstIndex(of: UInt8(ascii: ":")) else { return }
    let isSpace: (UInt8) -> Bool = { $0 == 0x20 || $0 == 0x09 || $0 == 0x0D || $0 == 0x0A }
    let value = bytes[(colon + 1)...].drop(while: isSpace)
    let end = value.lastIndex { !isSpace($0) }.map { $0 + 1 } ?? value.startIndex
    headers.append(
      HTTPField(
        String(decoding: bytes[..<colon], as: UTF8.self),
        String(decoding: value[..<end], as: UTF8.self)))
  }

  private static func transfer(_ context: UnsafeMutableRawPointer?) -> Transfer? {
    context.map { Unmanaged<Transfer>.fromOpaque($0).takeUnretainedValue() }
  }

  /// Returns the bytes taken; any other count makes libcurl give up.
  static let onBody: ccurl_data_callback = { bytes, size, count, context in
    guard let transfer = Transfer.transfer(context) else { return 0 }
    let buffer = UnsafeRawBufferPointer(start: bytes, count: size * count)
    return transfer.receiveBody(buffer) || buffer.isEmpty ? size * count : 0
  }

  static let onHeader: ccurl_data_callback = { bytes, size, count, context in
    Transfer.transfer(context)?.receiveHeader(
      UnsafeRawBufferPointer(start: bytes, count: size * count))
    return size * count
  }

  /// Returns 0 to go on; anything else makes libcurl give up.
  static let onProgress: curl_xferinfo_callback = { context, _, _, _, _ in
    Transfer.transfer(context)?.isCancelled?() == true ? 1 : 0
  }
}
