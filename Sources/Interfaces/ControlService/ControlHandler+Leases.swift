package import ControlCore
package import ServiceKit

extension Endpoint<ControlHandler> {
  static let leases: [Endpoint] = [
    Endpoint(
      "grantLease", .init(.post, "/v1/leases", sdk: "leases.grant", status: 201),
      "Grants a lease.", .agentOrOperator, .command,
      policy: .command(needing: .node).needing(.state),
      problems: [.limitReached],
      ControlHandler.grantLease),
    Endpoint(
      "keepLease", .init(.post, "/v1/leases/{leaseId}/keepalive", sdk: "leases.keep"),
      "Renews a lease, resetting its TTL.", .agentOrOperator, .command,
      policy: .command(needing: .node, audit: .none).needing(.state), ControlHandler.renewLease),
    Endpoint(
      "revokeLease", .init(.delete, "/v1/leases/{leaseId}", sdk: "leases.revoke"),
      "Revokes a lease, deleting its keys and releasing its locks.", .agentOrOperator, .command,
      policy: .command(needing: .node).needing(.state),
      ControlHandler.revokeLease),
    Endpoint(
      "getLease", .init(.get, "/v1/leases/{leaseId}", sdk: "leases.get"),
      "Returns a lease.", .agentOrOperator, .control, policy: .read(of: .node).needing(.state),
      ControlHandler.getLease),
    Endpoint(
      "listLeases", .init(.get, "/v1/leases", sdk: "leases.list"),
      "Lists leases, ordered by ID.", .agentOrOperator, .control,
      policy: .read(of: .node).needing(.state),
      ControlHandler.listLeases),
  ]
}

private struct GrantRequest: Request {
  var milliseconds: UInt32 = 0

  static var title: String? { "LeaseRequest" }
  static let fields: [Field<GrantRequest>] = [
    Field(
      "ttlMilliseconds",
      .integer(
        Int64(
          ControlLimits.leaseMilliseconds.lowerBound)...Int64(
            ControlLimits.leaseMilliseconds.upperBound)), \.milliseconds, isRequired: true,
      "The lease's time to live after each grant or renewal, in milliseconds.")
  ]
}

private struct LeasesRequest: Request {
  var after: LeaseID?
  var limit = 100

  static let fields: [Field<LeasesRequest>] = [
    Field(
      "after", .integer(1...Int64.max), \.after,
      "The last lease ID of the previous page."),
    Field("limit", .integer(1...1_000), \.limit, defaultValue: "100", "The maximum page size."),
  ]
}

extension ControlLease: ControlListed {
  package static var title: String? { "LeaseEntry" }
  package static var standaloneTitle: String? { "Lease" }
  package static var listTitle: String { "LeaseList" }
  package static var plural: String { "leases" }
  package static let properties: [Property<ControlLease>] = [
    Property("lease") { $0.id }, Property("ttlMilliseconds") { $0.ttlMilliseconds },
    Property("renewals") { $0.renewals },
    Property("attachments", note: "The number of attached keys and held or awaited locks.") {
      $0.attachments
    },
  ]
}

private struct GrantedLease: DescribedObject {
  let lease: LeaseID
  let milliseconds: UInt32

  static var title: String? { "LeaseGranted" }
  static let properties: [Property<GrantedLease>] = [
    Property("lease") { $0.lease }, Property("ttlMilliseconds") { $0.milliseconds },
  ]
}

private struct RenewedLease: DescribedObject {
  let lease: LeaseID
  let milliseconds: UInt32
  let renewals: UInt64

  static var title: String? { "LeaseKept" }
  static let properties: [Property<RenewedLease>] = [
    Property("lease") { $0.lease }, Property("ttlMilliseconds") { $0.milliseconds },
    Property("renewals") { $0.renewals },
  ]
}

private struct RevokedLease: DescribedObject {
  let lease: LeaseID
  let keys: UInt32
  let locks: UInt32

  static var title: String? { "LeaseEnded" }
  static let properties: [Property<RevokedLease>] = [
    Property("lease") { $0.lease },
    Property("keys", note: "The number of keys deleted.") { $0.keys },
    Property("locks", note: "The number of locks released.") { $0.locks },
  ]
}

extension ControlHandler {
  fileprivate func grantLease(
    _ request: GrantRequest
  ) throws(APIProblem) -> Deferred<Ordered<GrantedLease>> {
    try order(.grantLease(ttlMilliseconds: request.milliseconds)) { result in
      guard case .leaseGranted(let lease, let milliseconds) = result.outcome else {
        preconditionFailure("a grant returned \(result.outcome)")
      }
      return GrantedLease(lease: lease, milliseconds: milliseconds)
    }
  }

  fileprivate func renewLease() throws(APIProblem) -> Deferred<Ordered<RenewedLease>> {
    try order(.renewLease(try context.leaseID())) { result in
      guard case .leaseRenewed(let lease, let milliseconds, let renewals) = result.outcome else {
        preconditionFailure("a renewal returned \(result.outcome)")
      }
      return RenewedLease(lease: lease, milliseconds: milliseconds, renewals: renewals)
    }
  }

  fileprivate func revokeLease() throws(APIProblem) -> Deferred<Ordered<RevokedLease>> {
    try order(.revokeLease(try context.leaseID())) { result in
      guard case .leaseEnded(let lease, let keys, let locks) = result.outcome else {
        preconditionFailure("a revocation returned \(result.outcome)")
      }
      return RevokedLease(lease: lease, keys: keys, locks: locks)
    }
  }

  fileprivate func getLease() throws(APIProblem) -> Deferred<Fresh<ControlLease>> {
    let id = try context.leaseID()
    return try query(.lease(id), orElse: "lease \(id) does not exist or has ended") { content in
      guard case .lease(let lease) = content else { preconditionFailure("expected a lease") }
      return lease
    }
  }

  fileprivate func listLeases(
    _ request: LeasesRequest
  ) throws(APIProblem) -> Deferred<Fresh<ControlList<ControlLease>>> {
    try query(.leases(after: request.after, limit: request.limit)) { content in
      guard case .leases(let leases, let more) = content else {
        preconditionFailure("expected leases")
      }
      return ControlList(elements: leases, more: more)
    }
  }
}
