internal import Primitives
package import Records
internal import Wire

/// A command about membership changes or the access policy.
package enum MemberCommand: Hashable, Sendable {
  /// Begins a change.
  case begin(MemberChange)
  /// Uses an invitation, at the proposer's time in Unix milliseconds.
  case enroll(NodeID, Enrollment, at: UInt64)
  /// Moves a change to a later phase.
  case advance(NodeID, to: MemberChange.Phase)
  /// Allows a change to evict its leaver while that is down.
  case declareLost(NodeID)
  /// Distributes an access policy.
  case setPolicy(AccessPolicy)
  /// Uses a group invitation.
  case admit(GroupAdmission)
}

/// The reason for rejecting a `MemberCommand`.
package enum MemberRefusal: UInt8, Error, CustomStringConvertible {
  case unknown, used, revoked, expired, conflict, tooMany, invalidSignature, stalePolicy, full

  package var description: String {
    switch self {
    case .unknown: "the cluster knows no such invitation or change"
    case .used: "the invitation was used by another node"
    case .revoked: "the invitation was revoked"
    case .expired: "the invitation has expired"
    case .conflict: "another change must finish first; see 'swarmoracle member changes'"
    case .tooMany: "too many changes are open; revoke some with 'swarmoracle member revoke'"
    case .invalidSignature: "the signature is not valid"
    case .stalePolicy: "the cluster has a newer access policy"
    case .full: "the invitation has all its nodes; remove one, or renew it with a higher --count"
    }
  }
}

extension MemberCommand: ControlTagged {
  static var blank: Self { .declareLost(.blank) }
  static let blanks = table([
    .begin(.blank), .enroll(.blank, .blank, at: 0), .advance(.blank, to: .done),
    .declareLost(.blank), .setPolicy(.blank), .admit(.blank),
  ])

  func tagged<Coder: ControlCoder>(by coder: inout Coder, _ span: borrowing RawSpan) throws(Coder
    .Failure) -> (UInt8, Self)
  {
    switch self {
    case .begin(let change): try (coder.byte(1, span), .begin(coder.nested(change, span)))
    case .enroll(let id, let enrollment, let time):
      try (
        coder.byte(2, span),
        .enroll(coder.node(id, span), coder.nested(enrollment, span), at: coder.number(time, span))
      )
    case .advance(let id, let phase):
      try (coder.byte(3, span), .advance(coder.node(id, span), to: coder.choice(phase, span)))
    case .declareLost(let id): try (coder.byte(4, span), .declareLost(coder.node(id, span)))
    case .setPolicy(let policy): try (coder.byte(5, span), .setPolicy(coder.nested(policy, span)))
    case .admit(let admission): try (coder.byte(6, span), .admit(coder.nested(admission, span)))
    }
  }
}
