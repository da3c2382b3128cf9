internal import IdentityService
internal import SwarmBackend
internal import QuestionService
internal import HandlerKit
internal import ControlService
internal import Records
internal import ServiceKit
internal import SwarmQueries
internal import SwarmState

/// States: what is computed, and so at present. They have no history, and another node may see them
/// otherwise.
extension EventFeed {
  /// Gives what is so at present in a room, one event for each kind and subject; nothing when that
  /// cannot be found out now. Completes once, in a later turn of the loop.
  package func states(of room: Room, completion: @escaping ([FeedEvent]) -> Void) {
    let call = RequestContext(since: backend.now)
    do throws(APIProblem) {
      switch try QuestionHandler(shared: shared, outcomes: outcomes, context: call).states(
        of: room, ClusterNews(shared))
      {
      case .now(let events): backend.later { completion(events) }
      // Who follows is told when something moves again: no problem is an event.
      case .later(let begin): begin { completion((try? $0.get()) ?? []) }
      }
    } catch {
      backend.later { completion([]) }
    }
  }
}

extension QuestionHandler {
  /// Agents of the leaderboard that followers are told.
  private static let ranksMax = 20

  fileprivate func states(of room: Room, _ cluster: @autoclosure () -> ClusterNews)
    throws(APIProblem) -> Deferred<[FeedEvent]>
  {
    switch room {
    case .question(let question):
      guard let known = backend.summary(of: question) else { return .now([]) }
      return try report(on: known, textCount: 0).map { report in
        let news = TentativeNews(report: report)
        return [FeedEvent("consensus:tentative", tier: "local", at: report.nowMilliseconds, news)]
      }
    case .leaderboard:
      return try read(.leaderboard(after: nil, limit: Self.ranksMax)).map {
        [present("leaderboard:updated", RankingNews(agents: $0))]
      }
    case .cluster:
      return .now([present("cluster:updated", cluster())])
    case .questions, .agent, .ledger: return .now([])
    }
  }

  private func present(_ type: String, _ said: some DescribedObject) -> FeedEvent {
    FeedEvent(type, tier: "local", at: backend.wallMilliseconds, said)
  }
}

private struct TentativeNews: DescribedObject {
  let report: ConsensusReport

  static let properties: [Property<TentativeNews>] = [
    Property("question") { $0.report.question.question },
    Property(all: [QuestionStanding.status]) { $0.report.standing },
    Property(all: [ConsensusReport.state] + ConsensusReport.properties) { $0.report },
    Property("share") { news in
      Millionths(
        Int64((news.report.leader ?? news.report.figures.groups.first)?.shareMillionths ?? 0))
    },
    Property("margin") { Millionths(Int64($0.report.figures.marginMillionths)) },
    Property("answersCounted") { $0.report.figures.answersCounted },
    Property("minimumAnswers") { $0.report.question.minimumAnswers },
  ]
}

private struct RankingNews: DescribedObject {
  let agents: [Rank]

  static let properties: [Property<RankingNews>] = [Property("agents") { $0.agents }]
}

/// The cluster as this node sees it.
private struct ClusterNews: DescribedObject {
  let members: [MemberNews]
  let leader: NodeID?
  let troubles: [TroubleReport]
  /// `nil` in a cluster without finality.
  let finalHeight: UInt64?

  init(_ shared: SharedServices) {
    let peers = shared.backend.status.peers
    members = shared.backend.controlPlane.members.map { member in
      MemberNews(member: member, peer: peers.first { $0.node == member.node })
    }
    leader = shared.backend.controlPlane.controlStatus.leader
    troubles = shared.backend.troubles
    finalHeight = shared.finality?.ledgerHead.finalized.height
  }

  static let properties: [Property<ClusterNews>] = [
    Property("members") { $0.members }, Property("leader") { $0.leader },
    Property("troubles") { $0.troubles }, Property(optional: "finalHeight") { $0.finalHeight },
  ]
}

private struct MemberNews: DescribedObject {
  let member: MemberStatus
  let peer: PeerStatus?

  static let properties: [Property<MemberNews>] = [
    Property("node") { $0.member.node }, Property("role", as: RoleNames.shape) { $0.member.role },
    Property("state") { $0.member.view?.state ?? "unknown" },
    Property("reachable") { $0.member.isReachable }, Property("votes") { $0.member.votes },
    Property("leader") { $0.member.isLeader },
    // How many bundles of all lanes it lacks; this node has whatever it knows of.
    Property(optional: "behindBundles") { $0.peer?.behindBundles },
  ]
}
