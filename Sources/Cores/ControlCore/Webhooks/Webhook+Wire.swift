internal import Primitives
internal import Records
package import Wire

/// The canonical form of webhooks: fields in their declared order, an absent one the byte 0.
extension WebhookTerms: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(id)
    writer.write(owner: owner)
    writer.writeText(url)
    writer.writeWords(rooms)
    writer.writeWords(types)
    writer.write(secret)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    id = try cursor.readIdentifier(span)
    owner = try cursor.readOwner(span)
    url = try cursor.readWord(span, limit: ControlLimits.webhookURLBytes)
    rooms = try cursor.readWords(span, limit: ControlLimits.webhookWordsMax)
    types = try cursor.readWords(span, limit: ControlLimits.webhookTypesMax)
    secret = try cursor.readDigest(span)
    if rooms.isEmpty { throw .invalid("a webhook without rooms") }
  }
}

extension WebhookProgress: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.writeText(cursor)
    writer.write(UInt8(failure == nil ? 0 : 1))
    if let failure {
      writer.writeText(failure.event)
      writer.write(failure.count)
      writer.writeVariable(failure.retryMilliseconds)
      writer.write(failure.reason.code)
    }
    writer.writeVariable(UInt64(dead.count))
    for dead in dead {
      writer.writeText(dead.event)
      writer.writeVariable(dead.milliseconds)
      writer.write(dead.reason.code)
    }
    writer.write(UInt8(isEnded ? 1 : 0))
    writer.writeVariable(answered)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    self.init(cursor: try cursor.readWord(span, limit: ControlLimits.webhookCursorBytes))
    if try cursor.readFlag(span) {
      failure = Failure(
        event: try cursor.readWord(span, limit: ControlLimits.webhookEventBytes),
        count: try cursor.readUInt8(span), retryMilliseconds: try cursor.readVariable(span),
        reason: WebhookReason(code: try cursor.readUInt16(span)))
    }
    let count = try cursor.readCount(span, limit: ControlLimits.webhookDeadMax, bytesEach: 5)
    dead.reserveCapacity(count)
    for _ in 0..<count {
      dead.append(
        DeadEvent(
          event: try cursor.readWord(span, limit: ControlLimits.webhookEventBytes),
          milliseconds: try cursor.readVariable(span),
          reason: WebhookReason(code: try cursor.readUInt16(span))))
    }
    isEnded = try cursor.readFlag(span)
    answered = try cursor.readVariable(span)
  }
}

extension Webhook: WireCodable {
  package func encode(into writer: inout WireWriter) {
    terms.encode(into: &writer)
    progress.encode(into: &writer)
    writer.writeVariable(version)
    writer.writeVariable(asked)
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    terms = try WebhookTerms(from: span, at: &cursor)
    progress = try WebhookProgress(from: span, at: &cursor)
    version = try cursor.readPositive(span)
    asked = try cursor.readVariable(span)
  }
}

extension WebhookNews: WireCodable {
  package func encode(into writer: inout WireWriter) {
    writer.write(webhook)
    switch self {
    case .again(_, let owner):
      writer.write(UInt8(0))
      writer.write(owner: owner)
    case .progress(_, let version, let progress):
      writer.write(UInt8(1))
      writer.writeVariable(version)
      progress.encode(into: &writer)
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let id: WebhookID = try cursor.readIdentifier(span)
    if try cursor.readFlag(span) {
      let version = try cursor.readPositive(span)
      self = .progress(id, since: version, try WebhookProgress(from: span, at: &cursor))
    } else {
      self = .again(id, by: try cursor.readOwner(span))
    }
  }
}

extension WireWriter {
  mutating func write(_ terms: WebhookTerms, after cursor: String) {
    terms.encode(into: &self)
    writeText(cursor)
  }

  mutating func write(_ webhook: WebhookID, by owner: AgentID?) {
    write(webhook)
    write(owner: owner)
  }

  mutating func write(_ news: [WebhookNews]) {
    writeVariable(UInt64(news.count))
    for item in news { item.encode(into: &self) }
  }

  /// Appends an agent, after 1, or 0 for the operator.
  mutating func write(owner: AgentID?) {
    write(UInt8(owner == nil ? 0 : 1))
    if let owner { write(owner) }
  }

  fileprivate mutating func writeWords(_ words: [String]) {
    writeVariable(UInt64(words.count))
    for word in words { writeText(word) }
  }
}

extension WireCursor {
  mutating func readSetWebhook(_ span: borrowing RawSpan) throws(WireError) -> ControlOperation {
    let terms = try WebhookTerms(from: span, at: &self)
    let limit = ControlLimits.webhookCursorBytes
    return .setWebhook(terms, after: try readWord(span, limit: limit))
  }

  mutating func readWebhookNews(_ span: borrowing RawSpan) throws(WireError) -> [WebhookNews] {
    let count = try readCount(span, limit: ControlLimits.webhookNewsMax, bytesEach: 18)
    var news: [WebhookNews] = []
    news.reserveCapacity(count)
    for _ in 0..<count { news.append(try WebhookNews(from: span, at: &self)) }
    return news
  }

  /// Reads an agent, or the operator.
  mutating func readOwner(_ span: borrowing RawSpan) throws(WireError) -> AgentID? {
    try readFlag(span) ? try readIdentifier(span) : nil
  }

  /// Reads a text of visible ASCII characters, one at least.
  mutating func readWord(_ span: borrowing RawSpan, limit: Int) throws(WireError) -> String {
    let bytes = try readBytes(span, limit: limit)
    guard !bytes.isEmpty, bytes.allSatisfy({ (0x21...0x7e).contains($0) }) else {
      throw .invalid("a word of other characters, or of none")
    }
    return String(decoding: bytes, as: UTF8.self)
  }

  fileprivate mutating func readWords(_ span: borrowing RawSpan, limit: Int) throws(WireError)
    -> [String]
  {
    let count = try readCount(span, limit: limit, bytesEach: 2)
    var words: [String] = []
    words.reserveCapacity(count)
    for _ in 0..<count { words.append(try readWord(span, limit: ControlLimits.webhookWordBytes)) }
    return words
  }
}
