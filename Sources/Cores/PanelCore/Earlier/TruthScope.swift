package import Operations

/// The truths that vouch for a request: those of its kind, and possibly the unclassified ones,
/// which were declared before requests had kinds.
///
/// Unclassified truths count for typed questions. Under protocol version 9 they also counted for
/// every other kind but tool calls.
package struct TruthScope: Hashable, Sendable {
  let kind: RequestKind?
  private let sharesUnclassified: Bool

  package init(_ kind: RequestKind?, sharesUnclassified: Bool = false) {
    self.kind = kind
    self.sharesUnclassified = sharesUnclassified
  }

  /// Whether unclassified truths count in addition to those of `kind`.
  var includesUnclassified: Bool {
    switch kind {
    case .typed: true
    case .chat, .structured: sharesUnclassified
    case .tools, nil: false
    }
  }

  /// Returns the scope of another kind under the same rule.
  func with(_ kind: RequestKind) -> TruthScope {
    TruthScope(kind, sharesUnclassified: sharesUnclassified)
  }
}
