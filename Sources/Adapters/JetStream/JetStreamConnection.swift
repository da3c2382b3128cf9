internal import Platform
internal import CNATS
internal import Glibc

/// A failure that libnats or the server reported.
package struct JetStreamError: Error, CustomStringConvertible {
  package let description: String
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

  private let stream: String
  private var connection: OpaquePointer?
  private var context: OpaquePointer?
  /// A random prefix that distinguishes this connection's message IDs.
  private let idPrefix = String(UInt64.random(in: 0 ... .max), radix: 36)

  /// Connects to one of a comma-separated list of servers.
  package init(urls: String, stream: String, credentialsFile: String?) throws {
    self.stream = stream
    var options: OpaquePointer?
    try Self.check(natsOptions_Create(&options))
    defer { natsOptions_Destroy(options) }
    var servers = urls.split(separator: ",").map { UnsafePointer(strdup(String($0))) }
    defer { for server in servers { free(UnsafeMutablePointer(mutating: server)) } }
    try Self.check(natsOptions_SetServers(options, &servers, Int32(servers.count)))
    try Self.check(natsOptions_SetAllowReconnect(options, false))
    try Self.check(natsOptions_SetWriteDeadline(options, 30_000))
    if urls.hasPrefix("tls://") {
      try Self.check(natsOptions_SetSecure(options, true))
      // libnats 3.4 trusts no authority by default.
      if let file = Environment.value("SSL_CERT_FILE") ?? TrustStore.system?.file {
        try Self.check(natsOptions_LoadCATrustedCertificates(options, file))
      }
    }
    if let credentialsFile {
      try Self.check(natsOptions_SetUserCredentialsFromFiles(options, credentialsFile, nil))
    }
    try Self.check(natsConnection_Connect(&connection, options))
    try Self.check(natsConnection_JetStream(&context, connection, nil))
  }

  deinit {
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
    try Self.check(status)
    return info?.pointee.State.LastSeq ?? 0
  }

  /// A header of a stored message; `nil` if either is missing.
  package func header(_ key: String, at sequence: UInt64) throws -> String? {
    var (message, value): (OpaquePointer?, UnsafePointer<CChar>?) = (nil, nil)
    defer { natsMsg_Destroy(message) }
    let status = js_GetMsg(&message, context, stream, sequence, nil, nil)
    if status == NATS_NOT_FOUND { return nil }
    try Self.check(status)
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
      try Self.check(
        natsMsg_Create(&message, content.subject, nil, content.body, Int32(content.body.count)))
      let last = sequence + UInt64(index)
      var headers = [
        ("Nats-Msg-Id", "\(idPrefix).\(last + 1)"), ("Nats-Expected-Last-Sequence", "\(last)"),
      ]
      headers.append(
        index == 0
          ? ("Nats-Expected-Stream", stream) : ("Nats-Expected-Last-Msg-Id", "\(idPrefix).\(last)"))
      for (key, value) in headers + content.headers.map({ ($0, $1) }) {
        try Self.check(natsMsgHeader_Set(message, key, value))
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
      try Self.check(status)
    }
  }

  private static func check(_ status: natsStatus) throws {
    guard status != NATS_OK else { return }
    var last = NATS_OK
    let detail = nats_GetLastError(&last).map { String(cString: $0) }
    // libnats prefixes errors with a source location, and quotes URLs with their passwords.
    let text = detail.flatMap {
      last == status && !$0.contains("@") ? $0.split(separator: "): ", maxSplits: 1).last : nil
    }
    throw JetStreamError(
      description: "NATS: \(text.map(String.init) ?? String(cString: natsStatus_GetText(status)))")
  }
}
