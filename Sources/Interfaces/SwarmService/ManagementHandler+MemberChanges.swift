internal import ControlCore
internal import ControlService
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend
internal import Wire

extension Endpoint<ManagementHandler> {
  static let memberChanges: [Endpoint] = [
    Endpoint(
      "listMemberChanges", .init(.get, "/v1/member-changes", sdk: "members.changes"),
      "Lists invitations and other membership changes, with their progress.", .operator_, .control,
      policy: .read(of: .node, scope: .cluster).polled, problems: [.notReady],
      ManagementHandler.listChanges),
    Endpoint(
      "planMemberChange", .init(.get, "/v1/member-plan", sdk: "members.plan"),
      "Returns what the operator needs to sign a membership change.", .operator_, .control,
      policy: .read(of: .swarm, scope: .cluster), problems: [.notReady],
      ManagementHandler.planChange),
    Endpoint(
      "beginMemberChange", .init(.post, "/v1/member-changes", sdk: "members.beginChange"),
      "Begins a membership change that is signed with the operator key.", .operator_, .command,
      policy: .command(needing: .swarm, scope: .cluster), problems: [.changeRefused, .notReady],
      ManagementHandler.beginChange),
    Endpoint(
      "declareLeaverLost",
      .init(.put, "/v1/member-changes/{changeId}/lost", sdk: "members.declareLost"),
      "Lets a change evict the node that it empties while that node is down.", .operator_, .command,
      policy: .command(needing: .node, scope: .cluster), problems: [.notFound, .notReady],
      ManagementHandler.declareLost),
    Endpoint(
      "revokeMemberChange",
      .init(.delete, "/v1/member-changes/{changeId}", sdk: "members.revokeChange"),
      "Revokes an invitation, or stops a change after its current step.", .operator_, .command,
      policy: .command(needing: .node, scope: .cluster), problems: [.notFound, .notReady],
      ManagementHandler.revokeChange),
  ]
}

private struct PlanRequest: Request {
  var leaver: String?
  var isReplaced = false
  var successor: String?

  static let fields: [Field<PlanRequest>] = [
    Field(
      "leaver", .token(64...64), \.leaver,
      "The ID of the node to empty. Without it, all chains are listed."),
    Field("replace", .flag, \.isReplaced, "Whether an invited node takes its place."),
    Field(
      "successor", .token(64...64), \.successor, "The ID of its preferred successor."),
  ]
}

private struct SignedChangeRequest: Request {
  var change = ""

  static var title: String? { "SignedMemberChange" }
  static let fields: [Field<SignedChangeRequest>] = [
    Field(
      "change", .token(2...65_536), \.change, isRequired: true, "The signed change, in hexadecimal."
    )
  ]
}

private struct SeatView: DescribedObject {
  let seat: ChangeTerms.Seat
  let swarm: String

  static var title: String? { "MemberPlanSeat" }
  static let properties: [Property<SeatView>] = [
    Property("swarm") { $0.swarm }, Property("chain") { $0.seat.chain.digest },
    Property(
      "successor", note: "The member that takes over; null for the invited node, or for none."
    ) { $0.seat.successor },
  ]
}

private struct PlanView: DescribedObject {
  let anchors: (genesis: [UInt8], checkpoint: EpochCheckpoint?)
  let seats: [SeatView]
  let isEncrypted: Bool
  let hasBackups: Bool
  let makesBackups: Bool

  static var title: String? { "MemberPlan" }
  static let properties: [Property<PlanView>] = [
    Property("genesis", note: "The encoded genesis, in hexadecimal.") {
      Hexadecimal.text($0.anchors.genesis)
    },
    Property("checkpoint", note: "The encoded epoch and validators of main, in hexadecimal.") {
      $0.anchors.checkpoint.map { Hexadecimal.text($0.encoded) }
    },
    Property("seats", note: "The chains that the change affects, main first.") { $0.seats },
    Property("encrypted", note: "Whether any member is encrypted at rest.") { $0.isEncrypted },
    Property("backups", note: "Whether any member makes scheduled backups.") { $0.hasBackups },
    Property("leaverMakesBackups") { $0.makesBackups },
  ]
}

private struct ChangeView: DescribedObject {
  let change: MemberChange
  let step: String
  /// The nodes of a group that are not removed.
  let members: [GroupMember]

  init(_ change: MemberChange, in reconciler: MemberReconciler) {
    self.change = change
    step = reconciler.step(of: change).text
    members = reconciler.state.members(of: change)
  }

  /// A group is an `add` with a count.
  private static let kinds = ["add", "replace", "drain", "validators", "ticket"]

  private var kind: String {
    if change.isJoinToken { return "ticket" }
    return change.terms.kind == .group ? "add" : "\(change.terms.kind)"
  }

  static var title: String? { "MemberChange" }
  static let properties: [Property<ChangeView>] = [
    Property("id") { $0.change.id },
    Property("kind", as: .choice(kinds)) { $0.kind },
    Property("phase", as: .choice(MemberChange.Phase.caseNames)) { "\($0.change.phase)" },
    Property("step", note: "The current step, or why the change waits.") { $0.step },
    Property("name", note: "The invited node's name.") { $0.change.terms.name },
    Property("address", note: "The invited node's peer address.") { $0.change.terms.address },
    Property("node", note: "The node that has joined, or is promoted.") {
      $0.change.enrollment?.node ?? $0.change.terms.seats.first?.successor
    },
    Property("leaver", note: "The node that is emptied or demoted.") { $0.change.terms.leaver },
    Property("leaverLost", note: "Whether it is evicted while it is down.") {
      $0.change.isLeaverLost
    },
    Property("chains", note: "The chains that the signature covers.") {
      $0.change.terms.seats.map(\.chain.digest)
    },
    Property("expiresAt", note: "The time until which an invitation can be used.") {
      Timestamp($0.change.terms.expiresMilliseconds)
    },
    Property(optional: "count", note: "For a group invitation: the most nodes that it has.") {
      $0.change.terms.kind == .group ? $0.change.terms.capacity : nil
    },
    Property(optional: "nodes", note: "For a group invitation: its nodes.") {
      $0.change.terms.kind == .group ? $0.members.map(\.node) : nil
    },
  ]
}

private struct ChangeList: DescribedObject {
  let changes: [ChangeView]

  static var title: String? { "MemberChangeList" }
  static let properties: [Property<ChangeList>] = [
    Property("changes", note: "Oldest first.") { $0.changes }
  ]
}

extension ManagementHandler {
  func membership() throws(APIProblem) -> any MembershipBackend {
    guard let membership = directory?.membership else {
      throw APIProblem(.notReady, "this node is still starting; retry", retryAfterSeconds: 1)
    }
    return membership
  }

  /// Completes with the current control state and fresh reports of the members.
  func probe() throws(APIProblem) -> Deferred<MemberReconciler> {
    let membership = try membership()
    return try control.synchronize().then {
      .later { done in membership.probe { done(.success($0)) } }
    }
  }

  func decode<Value: WireCodable>(_ text: String, field: String) throws(APIProblem) -> Value {
    do { return try Value(decoding: Hexadecimal.bytes(text) ?? []) } catch {
      throw APIProblem(field: field, rule: "format", "is not a valid encoding: \(error)")
    }
  }

  static var untrustedKey: APIProblem {
    APIProblem(
      .forbidden,
      "this node has not pinned the operator key that signed this; see 'swarmoracle node "
        + "trust --help'"
    )
  }

  fileprivate func listChanges() throws(APIProblem) -> Deferred<ChangeList> {
    let membership = try membership()
    return try control.synchronize().map {
      let reconciler = membership.reconciler
      return ChangeList(changes: state.memberChanges.map { ChangeView($0, in: reconciler) })
    }
  }

  fileprivate func planChange(_ request: PlanRequest) throws(APIProblem) -> Deferred<PlanView> {
    let membership = try membership()
    let leaver = try request.leaver.map(member)
    let successor = try request.successor.map(member)
    return try probe().map { [members] reconciler in
      let swarms = state.swarms
      let reports = membership.reports
      let memberReports = members.filter { $0.role != nil }.compactMap { reports[$0.node] }
      let seats =
        leaver.map {
          reconciler.seats(leftBy: $0, isReplaced: request.isReplaced, preferred: successor)
        } ?? ([reconciler.main] + swarms.map(\.chain)).map { .init(on: $0) }
      return PlanView(
        anchors: membership.trustAnchors,
        seats: seats.map { seat in
          SeatView(seat: seat, swarm: swarms.first { $0.chain == seat.chain }?.name ?? "main")
        },
        isEncrypted: memberReports.contains(where: \.hasMasterKey),
        hasBackups: memberReports.contains(where: \.makesBackups),
        makesBackups: leaver.flatMap { reports[$0]?.makesBackups } ?? false)
    }
  }

  fileprivate func beginChange(_ request: SignedChangeRequest) throws(APIProblem) -> Deferred<
    ChangeView
  > {
    let signed: MemberChange = try decode(request.change, field: "change")
    guard let operatorKey = try membership().operatorKey, signed.isAuthorized(by: operatorKey)
    else {
      throw Self.untrustedKey
    }
    return try probe().then { reconciler throws(APIProblem) in
      // A replacement evicts a leaver that is down. A drain does so only if the operator says so.
      let isLeaverDown = signed.terms.leaver.map { !reconciler.reachable.contains($0) } ?? false
      let replacesDownNode = isLeaverDown && signed.terms.invites
      let change = MemberChange(
        signed.terms, signature: signed.signature,
        isLeaverLost: signed.isLeaverLost || replacesDownNode)
      if state.memberChange(change.id)?.terms != change.terms {
        guard backend.wallMilliseconds < change.terms.expiresMilliseconds else {
          throw APIProblem(
            .changeRefused, "the change has expired; check the clock of the host that signed it")
        }
        if let reason = reconciler.refusal(of: change) { throw APIProblem(.changeRefused, reason) }
      }
      return try order(.begin(change), showing: change.id)
    }
  }

  fileprivate func declareLost() throws(APIProblem) -> Deferred<ChangeView> {
    try order(.declareLost(context.nodeID()), showing: context.nodeID())
  }

  fileprivate func revokeChange() throws(APIProblem) -> Deferred<ChangeView> {
    try order(.advance(context.nodeID(), to: .cancelled), showing: context.nodeID())
  }

  private func order(_ command: MemberCommand, showing id: NodeID) throws(APIProblem) -> Deferred<
    ChangeView
  > {
    let membership = try membership()
    return try control.order(.member(command)).map { _ throws(APIProblem) in
      guard let change = state.memberChange(id) else {
        throw APIProblem(.notFound, "\(MemberRefusal.unknown)")
      }
      return ChangeView(change, in: membership.reconciler)
    }
  }
}
