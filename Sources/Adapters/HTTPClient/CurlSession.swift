import CCurl
internal import Platform
internal import Primitives

/// An `HTTPSession` on libcurl.
final class CurlSession: HTTPSession {
  /// libcurl's process-wide setup, done once by whichever thread comes first.
  static let isInitialized = ccurl_global_init() == CURLE_OK

  /// The maximum connect timeout for an external server.
  private static let connectMillisecondsMax = 10_000

  private let handle: UnsafeMutableRawPointer
  private let proxies: HTTPProxies?
  private let errorText: UnsafeMutablePointer<CChar>

  init(_ options: HTTPConnection.Options) {
    let (certificateAuthorityPath, verifiesHostname, proxies) = options
    precondition(Self.isInitialized, "libcurl cannot be set up")
    guard let handle = curl_easy_init() else { preconditionFailure("no memory for libcurl") }
    self.handle = handle
    self.proxies = proxies
    errorText = .allocate(capacity: Int(CURL_ERROR_SIZE))
    errorText.initialize(repeating: 0, count: Int(CURL_ERROR_SIZE))
    set(CURLOPT_NOSIGNAL, 1)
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

  func perform(
    _ transfer: HTTPTransfer, method: String, url: String, headers: [HTTPField], body: [UInt8],
    timeoutMilliseconds: Int
  ) throws(HTTPClientError) -> Int {
    // A cancelled request must not wait for a pending DNS lookup.
    if transfer.isCancelled != nil { set(CURLOPT_QUICK_EXIT, 1) }
    var list = Self.append("Expect:", to: nil)
    for field in headers { list = Self.append("\(field.name): \(field.value)", to: list) }
    defer { curl_slist_free_all(list) }
    check(ccurl_set_headers(handle, list))
    set(CURLOPT_URL, url)
    set(CURLOPT_TIMEOUT_MS, timeoutMilliseconds)
    let connectMax = Self.connectMillisecondsMax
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
        check(ccurl_set_callbacks(handle, HTTPTransfer.onBody, HTTPTransfer.onHeader, context))
        if transfer.isCancelled != nil {
          check(ccurl_set_progress(handle, HTTPTransfer.onProgress, context))
        }
        return withExtendedLifetime(transfer) { curl_easy_perform(handle) }
      }
    }
    if code == CURLE_OK || transfer.isStopped {
      return ccurl_get_long(handle, CURLINFO_RESPONSE_CODE)
    }
    throw failure(code, url: url, transfer: transfer)
  }

  private func failure(_ code: CURLcode, url: String, transfer: HTTPTransfer) -> HTTPClientError {
    var message = String(cString: errorText)
    if message.isEmpty { message = String(cString: curl_easy_strerror(code)) }
    if transfer.isTooLarge {
      return HTTPClientError(
        url: url, reason: .responseTooLarge,
        message: "the response exceeds \(transfer.bytesMax) bytes")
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

/// libcurl's callbacks.
extension HTTPTransfer {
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

  private static func transfer(_ context: UnsafeMutableRawPointer?) -> HTTPTransfer? {
    context.map { Unmanaged<HTTPTransfer>.fromOpaque($0).takeUnretainedValue() }
  }

  /// Returns the number of bytes consumed; a short count aborts the transfer.
  static let onBody: ccurl_data_callback = { bytes, size, count, context in
    guard let transfer = HTTPTransfer.transfer(context) else { return 0 }
    let buffer = UnsafeRawBufferPointer(start: bytes, count: size * count)
    return transfer.receiveBody(buffer) || buffer.isEmpty ? size * count : 0
  }

  static let onHeader: ccurl_data_callback = { bytes, size, count, context in
    HTTPTransfer.transfer(context)?.receiveHeader(
      UnsafeRawBufferPointer(start: bytes, count: size * count))
    return size * count
  }

  /// Returns 0 to continue; any other value aborts the transfer.
  static let onProgress: curl_xferinfo_callback = { context, _, _, _, _ in
    guard let isCancelled = HTTPTransfer.transfer(context)?.isCancelled else { return 0 }
    return isCancelled() ? 1 : 0
  }
}
