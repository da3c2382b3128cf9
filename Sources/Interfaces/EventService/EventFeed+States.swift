internal import ControlService
internal import ExecutionCore
internal import HandlerKit
internal import IdentityService
internal import Operations
internal import QuestionService
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import SwarmQueries
internal import SwarmState

/// States: computed current values. They have no history, and may differ between nodes.
extension EventFeed {
  /// Computes the current states of a topic, one event per kind and subject; none on failure.
  /// Completes once, in a later loop iteration.
  package func states(of topic: Topic, completion: @escaping ([FeedEvent]) -> Void) {
    var context = RequestContext(since: backend.now)
    context.options.defaultLevel = .local
    do throws(APIProblem) {
      switch try QuestionHandler(shared: shared, outcomes: outcomes, context: context).states(
        of: topic, ClusterEvent(shared))
      {
      case .now(let events): backend.later { completion(events) }
      // Errors are not events: subscribers get the state after the next change.
      case .later(let begin): begin { completion((try? $0.get()) ?? []) }
      }
    } catch {
      backend.later { completion([]) }
    }
  }
}

extension QuestionHandler {
  /// The number of agents in a leaderboard event.
  private static let ranksMax = 20

  fileprivate func states(of topic: Topic, _ cluster: @autoclosure () -> ClusterEvent)
    throws(APIProblem) -> Deferred<[FeedEvent]>
  {
    let erasuresVersion = backend.finalSummary.erasures.version
    switch topic {
    case .question(let question):
      guard let summary = questions.summary(of: question) else { return .now([]) }
      return try report(on: summary, textCount: 0).map { report in
        let state = TentativeEvent(report: report)
        var event = FeedEvent(
          "consensus:tentative", tier: "local", at: report.nowMilliseconds, state)
        event.textOwner = TextOwner(question: question)
        event.erasuresVersion = erasuresVersion
        return [event]
      }
    case .leaderboard:
      return try questions.ranks(after: nil, limit: Self.ranksMax).map { ranks in
        var event = stateEvent("leaderboard:updated", LeaderboardEvent(agents: ranks))
        event.erasuresVersion = erasuresVersion
        return [event]
      }
    case .cluster:
      return .now([stateEvent("cluster:updated", cluster())])
    case .questions, .agent, .ledger: return .now([])
    }
  }

  private func stateEvent(_ type: String, _ payload: some DescribedObject) -> FeedEvent {
    FeedEvent(type, tier: "local", at: backend.wallMilliseconds, payload)
  }
}

private struct TentativeEvent: DescribedObject {
  let report: ConsensusReport

  static let properties: [Property<TentativeEvent>] = [
    Property("question") { $0.report.question.question },
    Property(all: ConsensusReport.properties) { $0.report },
    Property("share") { event in
      Millionths(
        Int64((event.report.leader ?? event.report.statistics.groups.first)?.shareMillionths ?? 0))
    },
    Property("margin") { Millionths(Int64($0.report.statistics.marginMillionths)) },
    Property("answersCounted") { $0.report.statistics.answersCounted },
    Property("minimumAnswers") { $0.report.question.minimumAnswers },
  ]
}

private struct LeaderboardEvent: DescribedObject {
  let agents: [Rank]

  static let properties: [Property<LeaderboardEvent>] = [Property("agents") { $0.agents }]
}

/// The cluster as this node sees it.
private struct ClusterEvent: DescribedObject {
  let members: [ClusterEventMember]
  let leader: NodeID?
  let conditions: [ConditionReport]
  /// `nil` in a cluster without finality.
  let finalHeight: UInt64?

  init(_ shared: SharedServices) {
    let peers = shared.backend.status.peers
    members = shared.backend.controlPlane.members.map { member in
      ClusterEventMember(member: member, peer: peers.first { $0.node == member.node })
    }
    leader = shared.backend.controlPlane.controlStatus.leader
    conditions = shared.backend.conditions
    finalHeight = shared.finality?.ledgerHead.finalized.height
  }

  static let properties: [Property<ClusterEvent>] = [
    Property("members") { $0.members }, Property("leader") { $0.leader },
    Property("troubles") { $0.conditions }, Property(optional: "finalHeight") { $0.finalHeight },
  ]
}

private struct ClusterEventMember: DescribedObject {
  let member: MemberStatus
  let peer: PeerStatus?

  static let properties: [Property<ClusterEventMember>] = [
    Property("node") { $0.member.node }, Property("role", as: RoleNames.shape) { $0.member.role },
    Property("state") { $0.member.view?.state ?? "unknown" },
    Property("reachable") { $0.member.isReachable }, Property("votes") { $0.member.votes },
    Property("leader") { $0.member.isLeader },
    // The peer's replication lag over all lanes; absent for this node.
    Property(optional: "behindBundles") { $0.peer?.lagBundles },
  ]
}
