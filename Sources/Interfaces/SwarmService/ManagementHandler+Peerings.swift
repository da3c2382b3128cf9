internal import HandlerKit
internal import ControlService
internal import ControlCore
internal import Primitives
internal import Records
internal import ServiceKit

extension Endpoint<ManagementHandler> {
  static let peerings: [Endpoint] = [
    Endpoint(
      "listPeerings", .init(.get, "/v1/swarms/{swarm}/peerings", sdk: "swarms.peerings"),
      "Lists a swarm's peerings. Takes its admin token or the operator's.", .operator_, .control,
      policy: .read(of: .node, scope: .management),
      problems: [.unknownSwarm], ManagementHandler.listPeerings),
    Endpoint(
      "putPeering", .init(.put, "/v1/swarms/{swarm}/peerings/{other}", sdk: "swarms.peer"),
      "Sets what a swarm sends to another and accepts from it. Both must agree.", .operator_,
      .command, policy: .command(needing: .node, scope: .management, audit: .body),
      problems: [.unknownSwarm, .isolation], ManagementHandler.putPeering),
    Endpoint(
      "deletePeering", .init(.delete, "/v1/swarms/{swarm}/peerings/{other}", sdk: "swarms.unpeer"),
      "Ends a swarm's side of a peering.", .operator_, .command,
      policy: .command(needing: .node, scope: .management, audit: .body), problems: [.unknownSwarm],
      ManagementHandler.deletePeering),
  ]
}

private struct PeeringRequest: Request {
  var send: [String] = []
  var accept: [String] = []
  var agent: AgentID?

  static var title: String? { "PeeringTerms" }
  static let fields: [Field<PeeringRequest>] = [
    Field(
      "send", .choices(PeeringKind.caseNames), \.send,
      "The kinds that may go to the other swarm. read lets this swarm's agents read there."),
    Field(
      "accept", .choices(PeeringKind.caseNames), \.accept,
      "The kinds that may come from the other swarm."),
    Field(
      "agent", .identifier, \.agent,
      "The agent of this swarm that writes copied records. Required to accept sync."),
  ]
}

private struct PeeringView: DescribedObject {
  let swarm: SwarmRecord
  let other: SwarmRecord

  private var peering: Peering? { swarm.peering(with: other.number) }

  private static func kinds(
    _ name: String, note: String? = nil,
    _ has: @escaping @Sendable (PeeringView, PeeringKind) -> Bool?
  ) -> Property<PeeringView> {
    Property(name, as: .list(.choice(PeeringKind.caseNames)), note: note) { view in
      PeeringKind.allCases.filter { has(view, $0) == true }.map { "\($0)" }
    }
  }

  static var title: String? { "Peering" }
  static let properties: [Property<PeeringView>] = [
    Property("other") { $0.other.name },
    kinds("send") { $0.peering?.send.contains($1) },
    kinds("accept") { $0.peering?.accept.contains($1) },
    kinds("sending", note: "The kinds in send that the other swarm accepts.") {
      $0.swarm.maySend($1, to: $0.other)
    },
    kinds("receiving", note: "The kinds in accept that the other swarm sends.") {
      $0.other.maySend($1, to: $0.swarm)
    },
    Property("agent") { $0.peering?.agent },
  ]
}

private struct PeeringList: DescribedObject {
  let peerings: [PeeringView]

  static var title: String? { "PeeringList" }
  static let properties: [Property<PeeringList>] = [Property("peerings") { $0.peerings }]
}

extension ManagementHandler {

  fileprivate func listPeerings() throws(APIProblem) -> Deferred<PeeringList> {
    try withCurrentSwarm { swarm in
      .now(
        PeeringList(
          peerings: swarm.peerings.compactMap { state.swarm($0.other) }.map {
            PeeringView(swarm: swarm, other: $0)
          }))
    }
  }

  fileprivate func deletePeering() throws(APIProblem) -> Deferred<PeeringView> {
    try putPeering(PeeringRequest())
  }

  fileprivate func putPeering(_ request: PeeringRequest) throws(APIProblem) -> Deferred<PeeringView>
  {
    try withCurrentSwarm { swarm throws(APIProblem) in
      guard let other = state.swarm(named: context.pathParameters[1]), other.number != swarm.number
      else {
        throw APIProblem(.unknownSwarm, "the peer must be another existing swarm, and not main")
      }
      let peering = Peering(
        with: other.number, send: request.send.compactMap(PeeringKind.init(caseName:)),
        accept: request.accept.compactMap(PeeringKind.init(caseName:)), agent: request.agent)
      try Self.check(peering.send, from: swarm, to: other)
      try Self.check(peering.accept, from: other, to: swarm)
      guard request.agent != nil || !peering.accept.contains(.sync) else {
        throw APIProblem(field: "agent", rule: "required", "is required to accept sync")
      }
      return try control.order(.swarm(swarm.number, .setPeering(peering))).map { _ in
        PeeringView(swarm: state.swarm(swarm.number) ?? swarm, other: other)
      }
    }
  }

  private static func check(
    _ kinds: [PeeringKind], from source: SwarmRecord, to target: SwarmRecord
  ) throws(APIProblem) {
    let allowedKinds = PeeringKind.allCases.filter {
      $0.isAllowed(from: source.settings, to: target.settings)
    }
    guard let kind = kinds.first(where: { !allowedKinds.contains($0) }) else { return }
    let ends = [source, target].map {
      "\($0.name) (\($0.settings.environment), \($0.settings.isolation))"
    }
    let names = allowedKinds.isEmpty ? "none" : allowedKinds.map { "\($0)" }.joined(separator: ", ")
    throw APIProblem(
      .isolation, "\(kind) is not allowed from \(ends[0]) to \(ends[1]); allowed: \(names)")
  }
}
