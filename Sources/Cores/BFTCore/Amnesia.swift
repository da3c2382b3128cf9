internal import Primitives

/// The progress of a node that lost its vote journal, until it has recovered.
struct Amnesia: Sendable {
  /// The stages of a recovery, in order. A new epoch repeats the first two.
  enum Phase: Hashable, Sendable {
    /// It signs nothing, and asks the validators of the epoch for their highest certificate.
    case asking
    /// The views up to this one are doubtful: it may have voted in them.
    case abstaining(through: UInt64)
    /// A block beyond the lost votes is executed, and the journal does not say so yet.
    case settled
    /// The step of the journal that ends the amnesia is on its way to the disk.
    case saving(step: UInt64)
  }

  var phase = Phase.asking
  /// The view of the highest certificate of each validator that has answered, by its place.
  var replies = SortedMap<UInt16, UInt64>()
  /// The view above which no lost vote is a finalize, so that a nullify contradicts none.
  var nullifiesAbove = UInt64.max

  /// Whether a lost vote may still lie ahead of the executed chain.
  var isInDoubt: Bool {
    switch phase {
    case .asking, .abstaining: true
    case .settled, .saving: false
    }
  }
}
