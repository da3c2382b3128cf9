internal import Primitives
internal import Records
internal import Wire

extension WebhookSpec: ControlCoded {
  static var blank: Self {
    Self(id: .blank, owner: nil, url: "", topics: [], types: [], secret: .zero)
  }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let spec = try Self(
      id: coder.id(id, span), owner: coder.id(orNone: owner, span),
      url: coder.asciiString(url, limit: ControlLimits.webhookURLBytes, span),
      topics: coder.asciiStrings(topics, limit: ControlLimits.webhookTopicsMax, span),
      types: coder.asciiStrings(types, limit: ControlLimits.webhookTypesMax, span),
      secret: coder.digest(secret, span))
    try coder.require(!spec.topics.isEmpty, .invalid("a webhook without topics"))
    return spec
  }
}

extension WebhookProgress: ControlCoded {
  static var blank: Self { Self(cursor: "") }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    var progress = try Self(
      cursor: coder.asciiString(cursor, limit: ControlLimits.webhookCursorBytes, span))
    progress.failure = try coder.optional(failure, span)
    progress.dead = try coder.list(dead, limit: ControlLimits.webhookDeadMax, bytesEach: 5, span)
    progress.isEnded = try coder.flag(isEnded, span)
    progress.redeliveryCompleted = try coder.number(redeliveryCompleted, span)
    return progress
  }
}

extension WebhookProgress.Failure: ControlCoded {
  static var blank: Self { Self(event: "", count: 0, retryMilliseconds: 0, reason: .noResponse) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      event: coder.asciiString(event, limit: ControlLimits.webhookEventBytes, span),
      count: coder.byte(count, span), retryMilliseconds: coder.number(retryMilliseconds, span),
      reason: coder.reason(reason, span))
  }
}

extension WebhookProgress.DeadEvent: ControlCoded {
  static var blank: Self { Self(event: "", milliseconds: 0, reason: .noResponse) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      event: coder.asciiString(event, limit: ControlLimits.webhookEventBytes, span),
      milliseconds: coder.number(milliseconds, span), reason: coder.reason(reason, span))
  }
}

extension Webhook: ControlCoded {
  static var blank: Self { Self(spec: .blank, progress: .blank, version: 0) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      spec: coder.nested(spec, span), progress: coder.nested(progress, span),
      version: coder.positive(version, span),
      redeliveryRequested: coder.number(redeliveryRequested, span))
  }
}

extension WebhookUpdate: ControlCoded {
  static var blank: Self { .redeliver(.blank, by: nil) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let id = try coder.id(webhook, span)
    var (owner, version, progress): (AgentID?, UInt64, WebhookProgress?) = (nil, 0, nil)
    switch self {
    case .redeliver(_, let agent): owner = agent
    case .progress(_, let since, let value):
      version = since
      progress = value
    }
    return try coder.flag(progress != nil, span)
      ? .progress(id, since: coder.positive(version, span), coder.nested(progress ?? .blank, span))
      : .redeliver(id, by: coder.id(orNone: owner, span))
  }
}

extension ControlCoder {
  /// Encodes or decodes a non-empty string of visible ASCII characters.
  mutating func asciiString(_ value: String, limit: Int, _ span: borrowing RawSpan) throws(Failure)
    -> String
  {
    let bytes = try bytes(Array(value.utf8), limit: limit, span)
    try require(
      !bytes.isEmpty && bytes.allSatisfy { (0x21...0x7e).contains($0) },
      .invalid("an empty word, or one with invalid characters"))
    return String(decoding: bytes, as: UTF8.self)
  }

  fileprivate mutating func asciiStrings(
    _ asciiStrings: [String], limit: Int, _ span: borrowing RawSpan
  )
    throws(Failure) -> [String]
  {
    var list: [String] = []
    for index in 0..<(try count(asciiStrings.count, limit: limit, bytesEach: 2, span)) {
      let value = asciiStrings.isEmpty ? "" : asciiStrings[index]
      list.append(try asciiString(value, limit: ControlLimits.webhookNameBytes, span))
    }
    return list
  }

  /// Encodes or decodes a failure reason as two little-endian bytes.
  fileprivate mutating func reason(_ value: WebhookReason, _ span: borrowing RawSpan)
    throws(Failure) -> WebhookReason
  {
    let low = try byte(UInt8(value.code & 0xff), span)
    return WebhookReason(code: UInt16(low) | UInt16(try byte(UInt8(value.code >> 8), span)) << 8)
  }
}
