internal import Primitives
internal import Records
internal import Wire

extension WebhookTerms: ControlCoded {
  static var blank: Self {
    Self(id: .blank, owner: nil, url: "", rooms: [], types: [], secret: .zero)
  }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let terms = try Self(
      id: coder.id(id, span), owner: coder.id(orNone: owner, span),
      url: coder.word(url, limit: ControlLimits.webhookURLBytes, span),
      rooms: coder.words(rooms, limit: ControlLimits.webhookWordsMax, span),
      types: coder.words(types, limit: ControlLimits.webhookTypesMax, span),
      secret: coder.digest(secret, span))
    try coder.require(!terms.rooms.isEmpty, .invalid("a webhook without rooms"))
    return terms
  }
}

extension WebhookProgress: ControlCoded {
  static var blank: Self { Self(cursor: "") }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    var progress = try Self(
      cursor: coder.word(cursor, limit: ControlLimits.webhookCursorBytes, span))
    progress.failure = try coder.optional(failure, span)
    progress.dead = try coder.list(dead, limit: ControlLimits.webhookDeadMax, bytesEach: 5, span)
    progress.isEnded = try coder.flag(isEnded, span)
    progress.answered = try coder.number(answered, span)
    return progress
  }
}

extension WebhookProgress.Failure: ControlCoded {
  static var blank: Self { Self(event: "", count: 0, retryMilliseconds: 0, reason: .noAnswer) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      event: coder.word(event, limit: ControlLimits.webhookEventBytes, span),
      count: coder.byte(count, span), retryMilliseconds: coder.number(retryMilliseconds, span),
      reason: coder.reason(reason, span))
  }
}

extension WebhookProgress.DeadEvent: ControlCoded {
  static var blank: Self { Self(event: "", milliseconds: 0, reason: .noAnswer) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      event: coder.word(event, limit: ControlLimits.webhookEventBytes, span),
      milliseconds: coder.number(milliseconds, span), reason: coder.reason(reason, span))
  }
}

extension Webhook: ControlCoded {
  static var blank: Self { Self(terms: .blank, progress: .blank, version: 0) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(
      terms: coder.nested(terms, span), progress: coder.nested(progress, span),
      version: coder.positive(version, span), asked: coder.number(asked, span))
  }
}

extension WebhookNews: ControlCoded {
  static var blank: Self { .again(.blank, by: nil) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    let id = try coder.id(webhook, span)
    var (owner, version, progress): (AgentID?, UInt64, WebhookProgress?) = (nil, 0, nil)
    switch self {
    case .again(_, let agent): owner = agent
    case .progress(_, let since, let given): (version, progress) = (since, given)
    }
    return try coder.flag(progress != nil, span)
      ? .progress(id, since: coder.positive(version, span), coder.nested(progress ?? .blank, span))
      : .again(id, by: coder.id(orNone: owner, span))
  }
}

extension ControlCoder {
  /// A text of visible ASCII characters, one at least.
  mutating func word(_ value: String, limit: Int, _ span: borrowing RawSpan) throws(Failure)
    -> String
  {
    let bytes = try bytes(Array(value.utf8), limit: limit, span)
    try require(
      !bytes.isEmpty && bytes.allSatisfy { (0x21...0x7e).contains($0) },
      .invalid("a word of other characters, or of none"))
    return String(decoding: bytes, as: UTF8.self)
  }

  fileprivate mutating func words(_ words: [String], limit: Int, _ span: borrowing RawSpan)
    throws(Failure) -> [String]
  {
    var list: [String] = []
    for index in 0..<(try count(words.count, limit: limit, bytesEach: 2, span)) {
      let given = words.isEmpty ? "" : words[index]
      list.append(try word(given, limit: ControlLimits.webhookWordBytes, span))
    }
    return list
  }

  /// Two bytes, the low one first.
  fileprivate mutating func reason(_ value: WebhookReason, _ span: borrowing RawSpan)
    throws(Failure) -> WebhookReason
  {
    let low = try byte(UInt8(value.code & 0xff), span)
    return WebhookReason(code: UInt16(low) | UInt16(try byte(UInt8(value.code >> 8), span)) << 8)
  }
}
