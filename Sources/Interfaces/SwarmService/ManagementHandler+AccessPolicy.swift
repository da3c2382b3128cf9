internal import ControlCore
internal import ControlService
internal import NodeCore
internal import Primitives
internal import Records
internal import ServiceKit
internal import SwarmBackend

extension Endpoint<ManagementHandler> {
  static let accessPolicy: [Endpoint] = [
    Endpoint(
      "getAccessPolicy", .init(.get, "/v1/access-policy", sdk: "settings.accessPolicy"),
      "Returns the access policy, and the members that do not enforce it.", .operator_, .control,
      policy: .read(of: .node, scope: .cluster), problems: [.notReady],
      ManagementHandler.getPolicy),
    // The signature is the credential, so that a lost token can be replaced.
    Endpoint(
      "putAccessPolicy", .init(.put, "/v1/access-policy", sdk: "settings.putAccessPolicy"),
      "Replaces the operator token on all nodes. Takes a signature of the operator key, "
        + "and no token.",
      .always, .command, policy: .command(needing: .node, scope: .cluster),
      problems: [.forbidden, .changeRefused, .notReady], ManagementHandler.putPolicy),
  ]
}

private struct SignedPolicyRequest: Request {
  var policy = ""

  static var title: String? { "SignedAccessPolicy" }
  static let fields: [Field<SignedPolicyRequest>] = [
    Field(
      "policy", .token(2...1_024), \.policy, isRequired: true, "The signed policy, in hexadecimal.")
  ]
}

private struct PolicyView: DescribedObject {
  let policy: AccessPolicy?
  var outdated: [String]?

  static var title: String? { "AccessPolicy" }
  static let properties: [Property<PolicyView>] = [
    Property("serial", note: "The policy's version; 0 if each node has a token of its own.") {
      $0.policy?.serial ?? 0
    },
    Property("closed", note: "Whether it restricts registration and reads.") {
      $0.policy?.isClosed ?? false
    },
    Property(
      optional: "outdated", note: "The names of the members that are not known to enforce it."
    ) { $0.outdated },
  ]
}

extension ManagementHandler {
  fileprivate func getPolicy() throws(APIProblem) -> Deferred<PolicyView> {
    let membership = try membership()
    return try probe().map { [members] _ in
      let policy = membership.accessPolicy
      let reports = membership.reports
      let serial = policy?.serial ?? 0
      let outdated = members.filter { $0.role != nil && reports[$0.node]?.policySerial != serial }
      return PolicyView(policy: policy, outdated: outdated.map(\.name))
    }
  }

  fileprivate func putPolicy(_ request: SignedPolicyRequest) throws(APIProblem) -> Deferred<
    PolicyView
  > {
    let policy: AccessPolicy = try decode(request.policy, field: "policy")
    let membership = try membership()
    guard policy.signer == membership.operatorKey, policy.cluster == backend.identity.cluster,
      policy.isValid
    else { throw Self.untrustedKey }
    guard
      policy == membership.accessPolicy
        || policy.supersedes(membership.accessPolicy, pinnedKey: policy.signer)
    else {
      throw APIProblem(.changeRefused, "\(MemberRefusal.stalePolicy)")
    }
    return try control.submit(.member(.setPolicy(policy)), commandID: nil, until: context.deadline)
      .map { _ in PolicyView(policy: policy) }
  }
}
