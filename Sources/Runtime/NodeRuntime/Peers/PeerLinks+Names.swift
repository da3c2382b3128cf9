internal import SwarmRuntime
internal import Configuration
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import Records

/// The configured names of peers. They are for display only, so each node asks once per connection
/// and nothing is replicated.
extension PeerLinks {
  /// Requests the name of a peer that has just connected.
  func requestName(of member: NodeID) {
    guard let id = request([RequestKind.name.rawValue], ofMember: member, ifSilent: .wait) else {
      return
    }
    nameRequests[id] = member
  }

  /// Handles a response, and returns false unless it is to a name request. An invalid name is
  /// ignored.
  func receiveName(_ frame: [UInt8], _ id: RequestID) -> Bool {
    guard let member = nameRequests[id] else { return false }
    let name = String(decoding: frame.prefix(Name.bytesMax + 1), as: UTF8.self)
    if Name.isValid(name), names[member] != name {
      names[member] = name
      reconcileMembers()
    }
    return true
  }

  /// Returns the members' display names. An unknown name is replaced with the short node ID, and a
  /// name shared with another current member gets that ID appended.
  func displayNames(of members: [NodeID]) -> [String] {
    let memberNames = members.map {
      $0 == configuration.node ? configuration.settings.name : names[$0]
    }
    let isPresent = members.map { !node.core.control.isRemoved($0) }
    let counts = Dictionary(zip(memberNames, isPresent.map { $0 ? 1 : 0 }), uniquingKeysWith: +)
    return members.indices.map { index in
      let shortID = members[index].key.short
      guard let name = memberNames[index] else { return shortID }
      let namesakes = counts[name, default: 0] - (isPresent[index] ? 1 : 0)
      return namesakes > 0 ? "\(name)@\(shortID)" : name
    }
  }
}
