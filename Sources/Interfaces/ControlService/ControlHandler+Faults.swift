internal import SwarmBackend
internal import JSONText
internal import Primitives
internal import Records
internal import ServiceKit

extension Endpoint<ControlHandler> {
  static let faults: [Endpoint] = [
    Endpoint(
      "injectFaults", .init(.put, "/v1/control/faults", sdk: "node.injectFaults"),
      "Replaces this node's injected network faults, for a limited time. Requires remoteFaults.",
      .operator_, policy: .command(needing: .node, scope: .cluster, audit: .none),
      problems: [.forbidden, .lockTaken], ControlHandler.injectFaults)
  ]
}

private struct FaultsRequest: Request {
  var lease = FaultLease()
  var faults: [JSONValue] = []

  static var title: String? { "FaultsRequest" }
  static let fields: [Field<FaultsRequest>] = [
    Field(
      "holder", .token(1...64), \.lease.holder, isRequired: true,
      "The name of the drill. Other names are rejected until the lease ends."),
    Field(
      "seconds", .integer(0...60), \.lease.seconds, isRequired: true,
      "The time after which the faults expire; 0 ends the lease now."),
    Field("seed", .integer(0...1 << 53), \.lease.seed, "The random seed for loss and jitter."),
    Field("faults", .objects(FaultRequest.rule, count: 0...256), \.faults, "One fault per peer."),
  ]
}

private struct FaultRequest: Request {
  var peer = ""
  var fault = FaultLease.Fault()

  static let rule = makeRule()
  static var title: String? { "LinkFault" }
  static let fields: [Field<FaultRequest>] = [
    Field("peer", .token(64...64), \.peer, isRequired: true, "The ID of the other node."),
    Field("blockIn", .flag, \.fault.blocksIn, "Whether packets from the peer are dropped."),
    Field("blockOut", .flag, \.fault.blocksOut, "Whether packets to the peer are dropped."),
    Field(
      "delayMicroseconds", .integer(0...60_000_000), \.fault.delayMicroseconds,
      "The delay of packets to the peer."),
    Field(
      "jitterMicroseconds", .integer(0...60_000_000), \.fault.jitterMicroseconds,
      "The maximum random addition to the delay."),
    Field(
      "lossMillionths", .integer(0...1_000_000), \.fault.lossMillionths,
      "The share of packets lost in each direction."),
  ]
}

private struct GrantedFaults: DescribedObject {
  let lease: FaultLease

  static var title: String? { "InjectedFaults" }
  static let properties: [Property<GrantedFaults>] = [
    Property("faults", note: "The number of peers affected.") {
      $0.lease.seconds > 0 ? $0.lease.faults.count : 0
    },
    Property("seconds", note: "The time until the faults expire.") { $0.lease.seconds },
  ]
}

extension ControlHandler {
  fileprivate func injectFaults(_ request: FaultsRequest) throws(APIProblem) -> Deferred<
    GrantedFaults
  > {
    var lease = request.lease
    for (index, value) in request.faults.enumerated() {
      var item = FaultRequest(try FaultRequest.rule.read(value, at: "faults[\(index)]").get())
      guard let peer = Digest(hexadecimal: item.peer).map(NodeID.init(key:)),
        !lease.faults.contains(where: { $0.peer == peer })
      else {
        throw APIProblem(
          field: "faults[\(index)].peer", rule: "format", "must be a node ID that is listed once")
      }
      item.fault.peer = peer
      lease.faults.append(item.fault)
    }
    switch backend.grant(lease) {
    case nil: return .now(GrantedFaults(lease: lease))
    case .disabled?:
      throw APIProblem(
        .forbidden,
        #"remote faults are off at this node: set "remoteFaults": true in node.json and restart"#
      )
    case .held(let holder)?:
      throw APIProblem(.lockTaken, "another drill, \(holder), is injecting faults into this node")
    }
  }
}
