package import Wire

/// The Raft membership: voters and learners.
///
/// While `outgoing` is not empty the configuration is joint: elections and commits need a majority
/// of `voters` and one of `outgoing` (Ongaro 2014, section 4.3).
package struct RaftConfiguration: Hashable, Sendable, WireCodable {
  /// The maximum number of members.
  package static let membersMax = 512

  /// All voters and learners, sorted by ID.
  package private(set) var members: [RaftMember]
  /// The voters, sorted. In a joint configuration, the incoming set.
  package private(set) var voters: [RaftID]
  /// The old voters of a joint configuration, sorted; otherwise empty.
  package private(set) var outgoing: [RaftID]
  /// Members that receive the log and do not vote, in ascending order.
  package private(set) var learners: [RaftID]

  /// Every ID must appear in `members`, and each member must be a voter or a learner, not both.
  package init(
    members: [RaftMember], voters: [RaftID], outgoing: [RaftID] = [], learners: [RaftID] = []
  ) {
    self.members = members.sorted()
    self.voters = voters.sorted()
    self.outgoing = outgoing.sorted()
    self.learners = learners.sorted()
    precondition(violation == nil, "a control configuration: \(violation ?? "")")
  }

  package init() {
    members = []
    voters = []
    outgoing = []
    learners = []
  }

  /// Whether a change of voters is in progress.
  package var isJoint: Bool { !outgoing.isEmpty }

  /// Returns the member with an ID.
  package func member(_ id: RaftID) -> RaftMember? { members.first { $0.id == id } }

  /// Returns a node's incarnations; more than one only while one replaces another.
  package func members(of node: NodeID) -> [RaftMember] { members.filter { $0.node == node } }

  /// Whether a member is an incoming or outgoing voter.
  package func isVoter(_ id: RaftID) -> Bool { voters.contains(id) || outgoing.contains(id) }

  /// Whether a member receives the log without voting.
  package func isLearner(_ id: RaftID) -> Bool { learners.contains(id) }

  /// Whether a majority of the voters satisfy `predicate`, in both sets when joint.
  package func isQuorum(_ predicate: (RaftID) -> Bool) -> Bool {
    RaftConfiguration.isMajority(voters, predicate)
      && (outgoing.isEmpty || RaftConfiguration.isMajority(outgoing, predicate))
  }

  private static func isMajority(_ voters: [RaftID], _ predicate: (RaftID) -> Bool) -> Bool {
    voters.count(where: predicate) > voters.count / 2
  }

  /// The reason that the configuration is invalid, if any.
  private var violation: String? {
    if members.count > RaftConfiguration.membersMax { return "\(members.count) members" }
    for list in [members.map(\.id), voters, outgoing, learners] {
      for (left, right) in zip(list, list.dropFirst()) where left >= right {
        return "\(right) is listed twice or out of order"
      }
    }
    let memberIDs = Set(members.map(\.id))
    for id in voters + outgoing + learners where !memberIDs.contains(id) {
      return "\(id) is unknown"
    }
    for id in learners where voters.contains(id) { return "\(id) votes and learns" }
    let assignedIDs = Set(voters + outgoing + learners)
    if assignedIDs.count != memberIDs.count { return "a member that is neither voter nor learner" }
    return nil
  }

  package func encode(into writer: inout WireWriter) {
    writer.writeVariable(UInt64(members.count))
    for member in members { member.encode(into: &writer) }
    for list in [voters, outgoing, learners] {
      writer.writeVariable(UInt64(list.count))
      for id in list { writer.write(id.value) }
    }
  }

  package init(from span: borrowing RawSpan, at cursor: inout WireCursor) throws(WireError) {
    let limit = RaftConfiguration.membersMax
    let count = try cursor.readCount(span, limit: limit, bytesEach: 40)
    members = []
    for _ in 0..<count { members.append(try RaftMember(from: span, at: &cursor)) }
    var lists: [[RaftID]] = []
    for _ in 0..<3 {
      let length = try cursor.readCount(span, limit: limit, bytesEach: 8)
      var list: [RaftID] = []
      for _ in 0..<length {
        guard let id = RaftID(try cursor.readUInt64(span)) else {
          throw .invalid("a member without a name")
        }
        list.append(id)
      }
      lists.append(list)
    }
    voters = lists[0]
    outgoing = lists[1]
    learners = lists[2]
    if violation != nil { throw .invalid("a control configuration whose parts do not fit") }
  }
}
