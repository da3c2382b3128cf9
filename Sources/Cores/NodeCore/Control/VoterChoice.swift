internal import Records

/// The selection of the next Raft voter set.
///
/// The new voters must be able to make progress without the unavailable ones: a change that would
/// leave no live majority never starts, whatever operators request. The leader retries
/// periodically, so a blocked change proceeds once enough voters are back.
struct VoterChoice: Sendable {
  /// One incarnation of a node.
  struct Candidate: Hashable, Sendable {
    let id: RaftID
    let node: NodeID
    var isVoter = false
    var shouldVote = false
    /// Whether it is reachable in this incarnation, and its log is close to the leader's.
    var isReady = false
  }

  /// All current and potential voters, in ascending order of id.
  var candidates: [Candidate]
  /// The voter limit, not counting demoted voters that are still needed.
  let votersMax: Int
  /// The leader that performs the change; it stays until another voter can lead.
  let leader: RaftID

  /// The next voters, in ascending order of id.
  var voters: [Candidate] {
    var selection = candidates.filter(\.isVoter)
    guard VoterChoice.hasMajority(selection) else { return selection }
    replaceOldIncarnations(in: &selection)
    selection.removeAll { !$0.shouldVote && !$0.isReady }
    addNewVoters(to: &selection)
    removeSurplus(from: &selection)
    removeDemoted(from: &selection)
    return selection.sorted { $0.id < $1.id }
  }

  /// Whether the ready voters form a majority.
  static func hasMajority(_ voters: [Candidate]) -> Bool {
    voters.count(where: \.isReady) > voters.count / 2
  }

  /// Moves the vote of an incarnation that lost its disk to its successor.
  private func replaceOldIncarnations(in selection: inout [Candidate]) {
    for candidate in candidates
    where !candidate.isVoter && candidate.shouldVote && candidate.isReady {
      if let index = selection.firstIndex(where: { $0.node == candidate.node }) {
        selection[index] = candidate
      }
    }
  }

  private func addNewVoters(to selection: inout [Candidate]) {
    for candidate in candidates
    where !candidate.isVoter && candidate.shouldVote && candidate.isReady {
      guard selection.count(where: \.shouldVote) < votersMax else { return }
      if !selection.contains(where: { $0.node == candidate.node }) { selection.append(candidate) }
    }
  }

  /// Enforces the limit: removes unavailable voters first, then the last in order, never the
  /// leader.
  private func removeSurplus(from selection: inout [Candidate]) {
    while selection.count(where: \.shouldVote) > max(1, votersMax) {
      let surplus = selection.indices.filter {
        selection[$0].shouldVote && selection[$0].id != leader
      }
      guard let index = surplus.last(where: { !selection[$0].isReady }) ?? surplus.last else {
        return
      }
      selection.remove(at: index)
    }
  }

  /// Removes demoted voters, the leader last, as long as a live majority remains.
  private func removeDemoted(from selection: inout [Candidate]) {
    let demoted = selection.filter { !$0.shouldVote }
    for leaving in demoted.filter({ $0.id != leader }) + demoted.filter({ $0.id == leader }) {
      let remaining = selection.filter { $0.id != leaving.id }
      // Leadership can be transferred only to a current voter.
      let hasSuccessor = leaving.id != leader || remaining.contains { $0.isVoter && $0.isReady }
      if hasSuccessor, VoterChoice.hasMajority(remaining) { selection = remaining }
    }
  }
}
