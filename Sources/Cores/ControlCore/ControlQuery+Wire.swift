internal import Primitives
internal import Wire

extension ControlQuery: ControlTagged {
  static var blank: Self { .members }
  static let blanks = table([
    .members, .settings, .get(key: .blank), .list(prefix: []), .lease(.blank), .leases(),
    .lock(name: .blank), .locks(prefix: []), .webhook(.blank), .webhooks(of: nil),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .get(let key): try (coder.byte(1, span), .get(key: coder.nested(key, span)))
    case .list(let prefix, let after, let limit):
      try (
        coder.byte(2, span),
        .list(
          prefix: coder.prefix(prefix, span), after: coder.optional(after, span),
          limit: coder.limit(limit, span))
      )
    case .lease(let lease): try (coder.byte(3, span), .lease(coder.nested(lease, span)))
    case .leases(let after, let limit):
      try (
        coder.byte(4, span),
        .leases(after: coder.lease(orNone: after, span), limit: coder.limit(limit, span))
      )
    case .lock(let name): try (coder.byte(5, span), .lock(name: coder.nested(name, span)))
    case .locks(let prefix, let after, let limit):
      try (
        coder.byte(6, span),
        .locks(
          prefix: coder.prefix(prefix, span), after: coder.optional(after, span),
          limit: coder.limit(limit, span))
      )
    case .members: try (coder.byte(7, span), self)
    case .settings: try (coder.byte(8, span), self)
    case .webhook(let webhook): try (coder.byte(9, span), .webhook(coder.id(webhook, span)))
    case .webhooks(let owner, let after, let limit):
      try (
        coder.byte(10, span),
        .webhooks(
          of: coder.id(orNone: owner, span), after: coder.id(orNone: after, span),
          limit: coder.limit(limit, span))
      )
    }
  }
}

extension ControlQueryResult: ControlCoded {
  static var blank: Self { Self(revision: 0, content: .blank) }

  func coded<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> Self
  {
    try Self(revision: coder.number(revision, span), content: coder.nested(content, span))
  }
}

/// A response has the tag of its query.
extension ControlQueryResult.Content: ControlTagged {
  static var blank: Self { .entry(nil) }
  static let blanks = table([
    .entry(nil), .entries([], more: false), .lease(nil), .leases([], more: false), .lock(nil),
    .locks([], more: false), .members([]), .settings(ControlSettings()), .webhook(nil),
    .webhooks([], more: false),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .entry(let entry): try (coder.byte(1, span), .entry(coder.optional(entry, span)))
    case .entries(let list, let more):
      try (
        coder.byte(2, span),
        .entries(coder.list(list, bytesEach: 5, span), more: coder.flag(more, span))
      )
    case .lease(let lease): try (coder.byte(3, span), .lease(coder.optional(lease, span)))
    case .leases(let list, let more):
      try (
        coder.byte(4, span),
        .leases(coder.list(list, bytesEach: 4, span), more: coder.flag(more, span))
      )
    case .lock(let lock): try (coder.byte(5, span), .lock(coder.optional(lock, span)))
    case .locks(let list, let more):
      try (
        coder.byte(6, span),
        .locks(coder.list(list, bytesEach: 5, span), more: coder.flag(more, span))
      )
    case .members(let list):
      try (
        coder.byte(7, span),
        .members(
          coder.list(list, limit: ControlLimits.membersMax, bytesEach: Digest.byteCount + 1, span))
      )
    case .settings(let settings): try (coder.byte(8, span), .settings(coder.nested(settings, span)))
    case .webhook(let webhook): try (coder.byte(9, span), .webhook(coder.optional(webhook, span)))
    case .webhooks(let list, let more):
      try (
        coder.byte(10, span),
        .webhooks(coder.list(list, bytesEach: 60, span), more: coder.flag(more, span))
      )
    }
  }
}

extension ControlCoder {
  /// Codes a page size, clamped to `1...ControlLimits.responseEntriesMax`.
  fileprivate mutating func limit(_ value: Int, _ span: borrowing RawSpan) throws(Failure) -> Int {
    let maximum = ControlLimits.responseEntriesMax
    let limit = try number(UInt64(min(max(value, 1), maximum)), limit: UInt64(maximum), span)
    try require(limit > 0, .invalid("a query limit of zero"))
    return Int(limit)
  }

  fileprivate mutating func prefix(_ value: [UInt8], _ span: borrowing RawSpan) throws(Failure)
    -> [UInt8]
  {
    try bytes(value, limit: ControlLimits.nameBytes.upperBound, span)
  }
}
