internal import Platform
package import Primitives
import CCurl

/// A blocking HTTP/1.1 client with keep-alive.
///
/// An instance is not thread-safe, but separate instances can run concurrently. Redirects are not
/// followed, so that credentials go only to hosts that the caller named. Nodes are contacted
/// directly; proxies are for external servers.
package final class HTTPConnection {
  /// libcurl's process-wide setup, done once by whichever thread comes first.
  static let isInitialized = ccurl_global_init() == CURLE_OK

  /// The maximum connect timeout for an external server.
  private static let connectMillisecondsMax = 10_000

  private let handle: UnsafeMutableRawPointer
  private let responseBytesMax: Int
  private let proxies: HTTPProxies?
  private let isCancelled: (@Sendable () -> Bool)?
  private let errorText: UnsafeMutablePointer<CChar>

  /// Creates a client that trusts the system's certificates, or only those in the named PEM file.
  ///
  /// - Parameters:
  ///   - responseBytesMax: A longer body fails with `HTTPClientError`.
  ///   - certificateAuthorityPath: The PEM file. For an external server it adds to the system's.
  ///   - verifiesHostname: Whether the certificate must match the host name. Unnecessary if the PEM
  ///     file pins the server's own certificate.
  ///   - proxies: The proxies for an external server. Also enables compressed responses and limits
  ///     connecting to 10 seconds.
  ///   - isCancelled: Polled at least once a second; returning true aborts the request.
  package init(
    responseBytesMax: Int = 64 << 20, certificateAuthorityPath: String? = nil,
    verifiesHostname: Bool = true, proxies: HTTPProxies? = nil,
    isCancelled: (@Sendable () -> Bool)? = nil
  ) {
    precondition(Self.isInitialized, "libcurl cannot be set up")
    guard let handle = curl_easy_init() else { preconditionFailure("no memory for libcurl") }
    self.handle = handle
    self.responseBytesMax = responseBytesMax
    self.proxies = proxies
    self.isCancelled = isCancelled
    errorText = .allocate(capacity: Int(CURL_ERROR_SIZE))
    errorText.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
    set(CURLOPT_NOSIGNAL, 1)
    // A cancelled request must not wait for a pending DNS lookup.
    if isCancelled != nil { set(CURLOPT_QUICK_EXIT, 1) }
    set(CURLOPT_TCP_NODELAY, 1)
    set(CURLOPT_NOPROXY, proxies?.exceptions ?? "*")
    // An empty list means every encoding that libcurl knows.
    if proxies != nil { set(CURLOPT_ACCEPT_ENCODING, "") }
    set(CURLOPT_PROTOCOLS_STR, "http,https")
    set(CURLOPT_SSLVERSION, Int(CURL_SSLVERSION_TLSv1_2))
    set(CURLOPT_HTTP_VERSION, Int(CURL_HTTP_VERSION_1_1))
    let system = TrustStore.system
    set(CURLOPT_CAINFO, certificateAuthorityPath ?? system?.file)
    // libcurl trusts the directory as well as the file, and parses it for every connection.
    set(CURLOPT_CAPATH, certificateAuthorityPath != nil && proxies == nil ? nil : system?.directory)
    set(CURLOPT_PROXY_CAINFO, system?.file)
    set(CURLOPT_PROXY_CAPATH, system?.directory)
    if !verifiesHostname { set(CURLOPT_SSL_VERIFYHOST, 0) }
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

  /// Sends a request and waits for the complete response; error statuses do not throw.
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

  /// Sends a request and streams the response body until it ends or `onChunk` returns `false`.
  ///
  /// Without `timeoutMilliseconds`, only connecting has a timeout.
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
    let connectTimeout = timeoutMilliseconds > 0 ? timeoutMilliseconds : connectMax
    set(
      CURLOPT_CONNECTTIMEOUT_MS, proxies == nil ? connectTimeout : min(connectTimeout, connectMax))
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
      // libcurl treats a null pointer as "read the body from a callback".
      var placeholder: UInt8 = 0
      return withUnsafePointer(to: &placeholder) { placeholder in
        if method != "GET" && method != "HEAD" || !body.isEmpty {
          check(
            ccurl_set_body(handle, bytes.baseAddress ?? UnsafeRawPointer(placeholder), bytes.count))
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

  /// Setting an option fails only when out of memory or if libcurl lacks a required feature.
  private func check(_ code: CURLcode) {
    precondition(code == CURLE_OK, "libcurl: \(String(cString: curl_easy_strerror(code)))")
  }

  private static func append(
    _ line: String, to list: UnsafeMutablePointer<curl_slist>?
  ) -> UnsafeMutablePointer<curl_slist>? {
    guard let extended = curl_slist_append(list, line) else {
      preconditionFailure("no memory for a header")
    }
    return extended
  }
}

extension HTTPClientError.Reason {
  /// Classifies a libcurl error code.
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

/// The part of a response received so far.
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
    // A status line starts a new response; discard the fields of an interim one.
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

  /// Returns the number of bytes consumed; a short count aborts the transfer.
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

  /// Returns 0 to continue; any other value aborts the transfer.
  static let onProgress: curl_xferinfo_callback = { context, _, _, _, _ in
    Transfer.transfer(context)?.isCancelled?() == true ? 1 : 0
  }
}
