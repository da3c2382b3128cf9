internal import Configuration
internal import ServiceKit
internal import SwarmRuntime

/// The limits on concurrent clients of a node.
struct ClientCapacity {
  /// HTTP connections.
  var connections: Int
  /// WebSockets.
  var sockets: Int
}

/// The allocation of the process's file descriptors, such that clients can never starve files of
/// them.
enum DescriptorBudget {
  /// The descriptors reserved for databases, logs, snapshots, peer sockets and the admin socket.
  static let reserve = 256
  /// The fewest client descriptors with which a node is usable.
  private static let agentsMin = 16
  /// With TLS, the HTTP server relays each WebSocket between its socket and a socket pair. Large
  /// numbers of clients belong behind a proxy.
  private static let tlsDescriptors = 4
  private static let tlsSocketsMax = 256

  /// Returns the number of clients that may connect.
  ///
  /// A limit that leaves too few descriptors for files is rejected. Default values are lowered
  /// instead, because `cluster up` writes them even on hosts that allow fewer.
  static func clientCapacity(
    _ limits: NodeLimits, descriptorsMax: Int, isTLS: Bool
  ) throws -> ClientCapacity {
    let maximum = descriptorsMax - reserve
    let remedy = HealthCondition.fewConnections.remedy
    guard maximum >= agentsMin else {
      throw StartError(
        "the open file limit is \(descriptorsMax), and a node needs at least "
          + "\(reserve + agentsMin): \(remedy)")
    }
    func allocate(_ path: KeyPath<NodeLimits, Int>, _ key: String, maximum: Int, fallback: Int)
      throws -> Int
    {
      let requested = limits[keyPath: path]
      guard requested > maximum else { return requested }
      guard requested == NodeLimits()[keyPath: path] else {
        throw StartError(
          "limits.\(key) is \(requested), but the open file limit is \(descriptorsMax), of "
            + "which \(reserve) are reserved for files: \(remedy), or choose at most \(maximum)"
        )
      }
      return fallback
    }
    let connections = try allocate(
      \.apiConnections, "apiConnections", maximum: maximum, fallback: maximum - maximum / 4)
    let remaining = maximum - connections
    let socketsMax = isTLS ? remaining / tlsDescriptors : remaining
    let sockets = try allocate(
      \.apiSockets, "apiSockets", maximum: socketsMax, fallback: socketsMax)
    return ClientCapacity(
      connections: connections, sockets: isTLS ? min(sockets, tlsSocketsMax) : sockets)
  }
}
