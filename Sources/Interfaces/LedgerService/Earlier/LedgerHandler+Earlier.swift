internal import HandlerKit
internal import ServiceKit
internal import SwarmBackend

extension LedgerHandler {
  /// Whether the change feed may defer answers. A node of release 0.10 could not continue such a
  /// cursor, and shows every answer anyway.
  var canDeferAnswers: Bool { shared.backend.protocolVersion >= 10 }
}
