internal import Primitives

/// The progress of a node that lost its vote journal, until it has recovered.
struct JournalRecovery: Sendable {
  /// The stages of a recovery, in order. A new epoch repeats the first two.
  enum Phase: Hashable, Sendable {
    /// The node signs nothing and queries the epoch's validators for their highest certificate.
    case querying
    /// The node abstains through this view, since it may already have voted in those views.
    case abstaining(through: UInt64)
    /// A block past the lost votes is executed, but the journal does not record that yet.
    case settled
    /// The journal write that ends the recovery is in flight.
    case saving(step: UInt64)
  }

  var phase = Phase.querying
  /// The view of the highest certificate of each validator that has replied, by validator index.
  var replies = SortedMap<UInt16, UInt64>()
  /// The view above which no lost vote is a finalize, so that a nullify contradicts none.
  var nullifiesAbove = UInt64.max

  /// Whether a lost vote may still lie ahead of the executed chain.
  var isInDoubt: Bool {
    switch phase {
    case .querying, .abstaining: true
    case .settled, .saving: false
    }
  }
}
