internal import Platform
internal import CNATS
internal import Glibc

/// A failure that libnats or the server reported.
package struct JetStreamError: Error, CustomStringConvertible {
  package var description: String
  /// The index of the message that was rejected, if it is known.
  package var messageIndex: Int?
}

/// A blocking connection to one stream of NATS JetStream through libnats. It never reconnects, so
/// that nothing is sent after a gap. Used by one thread.
package final class JetStreamConnection {
  /// A message to publish.
  package struct Message {
    let subject: String
    let headers: KeyValuePairs<String, String>
    let body: [UInt8]

    package init(subject: String, headers: KeyValuePairs<String, String>, body: [UInt8]) {
      (self.subject, self.headers, self.body) = (subject, headers, body)
    }
  }

  /// The means of authentication, besides those in a URL.
  package struct Credentials {
    package var file: String?
    /// The files of a TLS client certificate.
    package var certificate: (chain: String, key: String)?
    package var login: (user: String, password: String)?

    package init() {}
  }

  private let stream: String
  private var replicas: Int32 = 1
  private var bucket: OpaquePointer?
  /// Whether the stream can remove even its last message, as of `lastSequence`.
  package private(set) var isExpiring = false
  private var connection: OpaquePointer?
  private var context: OpaquePointer?
  /// A random prefix that distinguishes this connection's message IDs.
  private let idPrefix = String(UInt64.random(in: 0 ... .max), radix: 36)

  /// Connects to one of a comma-separated list of servers.
  package init(urls: String, stream: String, credentials: Credentials) throws {
    self.stream = stream
    var options: OpaquePointer?
    try check(natsOptions_Create(&options))
    defer { natsOptions_Destroy(options) }
    var servers = urls.split(separator: ",").map { UnsafePointer(strdup(String($0))) }
    defer { for server in servers { free(UnsafeMutablePointer(mutating: server)) } }
    try check(natsOptions_SetServers(options, &servers, Int32(servers.count)))
    try check(natsOptions_SetAllowReconnect(options, false))
    try check(natsOptions_SetWriteDeadline(options, 30_000))
    if urls.hasPrefix("tls://") || credentials.certificate != nil {
      try check(natsOptions_SetSecure(options, true))
      // libnats 3.4 trusts no authority by default.
      if let file = Environment.value("SSL_CERT_FILE") ?? TrustStore.system?.file {
        try check(natsOptions_LoadCATrustedCertificates(options, file))
      }
    }
    if let (chain, key) = credentials.certificate {
      try check(natsOptions_LoadCertificatesChain(options, chain, key))
    }
    if let (user, password) = credentials.login {
      try check(natsOptions_SetUserInfo(options, user, password))
    }
    if let file = credentials.file {
      try check(natsOptions_SetUserCredentialsFromFiles(options, file, nil))
    }
    try check(natsConnection_Connect(&connection, options))
    try check(natsConnection_JetStream(&context, connection, nil))
  }

  deinit {
    kvStore_Destroy(bucket)
    jsCtx_Destroy(context)
    natsConnection_Destroy(connection)
  }

  /// The stream's last sequence number, 0 if it never had a message. A missing stream is created.
  package func lastSequence(creatingFor subject: String) throws -> UInt64 {
    var info: UnsafeMutablePointer<jsStreamInfo>?
    defer { jsStreamInfo_Destroy(info) }
    var status = js_GetStreamInfo(&info, context, stream, nil, nil)
    if status == NATS_NOT_FOUND {
      let texts = [strdup(stream), strdup(subject)]
      defer { for text in texts { free(text) } }
      var (configuration, subjects) = (jsStreamConfig(), UnsafePointer(texts[1]))
      jsStreamConfig_Init(&configuration)
      // The server holds IDs in memory for this window, and only the last one is needed.
      (configuration.Name, configuration.Duplicates) = (UnsafePointer(texts[0]), 1_000_000_000)
      status = withUnsafeMutablePointer(to: &subjects) {
        (configuration.Subjects, configuration.SubjectsLen) = ($0, 1)
        return js_AddStream(&info, context, &configuration, nil, nil)
      }
    }
    try check(status)
    if let limits = info?.pointee.Config?.pointee {
      replicas = Int32(clamping: limits.Replicas)
      isExpiring = limits.MaxAge > 0 || limits.Retention != js_LimitsPolicy
    }
    return info?.pointee.State.LastSeq ?? 0
  }

  /// Opens or creates the key-value bucket `STREAM_cursor`, and returns what `save` has stored.
  package func openBucket() throws -> String? {
    let status = "\(stream)_cursor".withCString { name in
      let status = js_KeyValue(&bucket, context, name)
      guard status == NATS_NOT_FOUND else { return status }
      var configuration = kvConfig()
      kvConfig_Init(&configuration)
      configuration.Bucket = name
      configuration.Replicas = replicas
      return js_CreateKeyValue(&bucket, context, &configuration)
    }
    try check(status)
    var entry: OpaquePointer?
    defer { kvEntry_Destroy(entry) }
    let found = kvStore_Get(&entry, bucket, "cursor")
    if found == NATS_NOT_FOUND { return nil }
    try check(found)
    return kvEntry_ValueString(entry).map { String(cString: $0) }
  }

  /// Stores a text in the bucket, which must be open.
  package func save(_ text: String) throws {
    try check(kvStore_PutString(nil, bucket, "cursor", text))
  }

  /// A header of a stored message; `nil` if either is missing.
  package func header(_ key: String, at sequence: UInt64) throws -> String? {
    var (message, value): (OpaquePointer?, UnsafePointer<CChar>?) = (nil, nil)
    defer { natsMsg_Destroy(message) }
    let status = js_GetMsg(&message, context, stream, sequence, nil, nil)
    if status == NATS_NOT_FOUND { return nil }
    try check(status)
    return natsMsgHeader_Get(message, key, &value) == NATS_OK
      ? value.map { String(cString: $0) } : nil
  }

  /// Appends messages directly after a sequence number. When it throws, a prefix may be stored.
  ///
  /// Each message names its expected predecessor, so two writers cannot interleave, and the last
  /// acknowledgement covers the whole batch.
  package func publish(_ messages: [Message], after sequence: UInt64) throws {
    for (index, content) in messages.enumerated() {
      var message: OpaquePointer?
      defer { natsMsg_Destroy(message) }
      try check(
        natsMsg_Create(&message, content.subject, nil, content.body, Int32(content.body.count)))
      let last = sequence + UInt64(index)
      var headers = [
        ("Nats-Msg-Id", "\(idPrefix).\(last + 1)"), ("Nats-Expected-Last-Sequence", "\(last)"),
      ]
      headers.append(
        index == 0
          ? ("Nats-Expected-Stream", stream) : ("Nats-Expected-Last-Msg-Id", "\(idPrefix).\(last)"))
      for (key, value) in headers + content.headers.map({ ($0, $1) }) {
        try check(natsMsgHeader_Set(message, key, value))
      }
      // The first message is synchronous too, to learn the reason if the stream rejects it.
      let awaitsAck = index.isMultiple(of: 1_024) || index == messages.count - 1
      let status =
        awaitsAck
        ? js_PublishMsg(nil, context, message, nil, nil)
        : js_PublishMsgAsync(context, &message, nil)
      // The cause is an earlier message, which the next attempt sends first.
      guard status != NATS_ERR || index == 0 else {
        throw JetStreamError(description: "NATS: the stream rejected a message")
      }
      try check(status, of: [NATS_ERR, NATS_MAX_PAYLOAD].contains(status) ? index : nil)
    }
  }

  private func check(_ status: natsStatus, of index: Int? = nil) throws {
    guard status != NATS_OK else { return }
    // The server reports a missing permission on the connection, and lets the request time out.
    var reason: UnsafePointer<CChar>?
    if status == NATS_TIMEOUT, connection != nil,
      natsConnection_GetLastError(connection, &reason) == NATS_NOT_PERMITTED, let reason
    {
      throw JetStreamError(description: "NATS: \(String(cString: reason))")
    }
    var last = NATS_OK
    let detail = nats_GetLastError(&last).map { String(cString: $0) }
    // libnats prefixes errors with a source location, and quotes URLs with their passwords.
    let text = detail.flatMap {
      last == status && !$0.contains("@") ? $0.split(separator: "): ", maxSplits: 1).last : nil
    }
    throw JetStreamError(
      description: "NATS: \(text.map(String.init) ?? String(cString: natsStatus_GetText(status)))",
      messageIndex: index)
  }
}
