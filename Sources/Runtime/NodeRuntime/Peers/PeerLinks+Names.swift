internal import SwarmRuntime
internal import Configuration
internal import NodeCore
internal import Primitives
internal import QUICTransport
internal import Records

/// The configured names of peers. They are for display only, so each node asks once per connection
/// and nothing is replicated.
extension PeerLinks {
  /// The protocol version that introduces the request.
  private static let nameRules: UInt16 = 7

  /// Asks the peers that have connected since the last call.
  func askNames() {
    guard !unnamed.isEmpty, node.main.protocolVersion >= PeerLinks.nameRules else { return }
    for member in unnamed {
      guard let id = request([RequestKind.name.rawValue], ofMember: member) else { continue }
      nameRequests[id] = member
    }
    unnamed = []
  }

  /// Takes a response; false unless it is to `requestNames`. An invalid name is ignored.
  func takeName(_ frame: [UInt8], _ id: RequestID) -> Bool {
    guard let member = nameRequests[id] else { return false }
    let name = String(decoding: frame.prefix(Name.bytesMax + 1), as: UTF8.self)
    if Name.isValid(name), names[member] != name {
      names[member] = name
      followMembers()
    }
    return true
  }

  /// The display name of each of some members. One that is unknown goes by the start of its id, and
  /// one that another present member has, too, gets that appended.
  func displayNames(of members: [NodeID]) -> [String] {
    let given = members.map { $0 == configuration.node ? configuration.settings.name : names[$0] }
    let isPresent = members.map { !node.core.control.isRemoved($0) }
    let counts = Dictionary(zip(given, isPresent.map { $0 ? 1 : 0 }), uniquingKeysWith: +)
    return members.indices.map { index in
      let short = members[index].key.short
      guard let name = given[index] else { return short }
      return counts[name, default: 0] > (isPresent[index] ? 1 : 0) ? "\(name)@\(short)" : name
    }
  }
}
