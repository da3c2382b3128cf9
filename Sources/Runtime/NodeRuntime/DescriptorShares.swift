internal import Configuration
internal import ServiceKit
internal import SwarmRuntime

/// How many clients a node serves at a time.
struct ClientPlaces {
  /// Connections that speak HTTP.
  var connections: Int
  /// WebSockets.
  var sockets: Int
}

/// Who gets the descriptors that a process may open: files always find one, whatever agents do.
enum DescriptorShares {
  /// What databases, logs, snapshots, peers' sockets and the operator's take at most.
  static let reserve = 256
  /// With fewer for agents a node is of no use.
  private static let agentsMin = 16
  /// With TLS the HTTP server keeps a connection's socket and a pair of others for each WebSocket,
  /// and passes every byte on: crowds belong behind a proxy.
  private static let tlsDescriptors = 4
  private static let tlsSocketsMax = 256

  /// How many clients may be connected.
  ///
  /// A number that leaves the files too few is refused, but for the defaults: `cluster up` has
  /// written those into files of nodes whose host allows fewer.
  static func places(
    _ limits: NodeLimits, descriptorsMax: Int, isTLS: Bool
  ) throws -> ClientPlaces {
    let most = descriptorsMax - reserve
    let remedy = HealthCondition.fewConnections.remedy
    guard most >= agentsMin else {
      throw StartError(
        "the open file limit is \(descriptorsMax), and a node needs at least "
          + "\(reserve + agentsMin): \(remedy)")
    }
    func share(_ path: KeyPath<NodeLimits, Int>, _ key: String, most: Int, less: Int) throws -> Int
    {
      let wanted = limits[keyPath: path]
      guard wanted > most else { return wanted }
      guard wanted == NodeLimits()[keyPath: path] else {
        throw StartError(
          "limits.\(key) is \(wanted), but the open file limit is \(descriptorsMax), of "
            + "which \(reserve) are reserved for files: \(remedy), or choose at most \(most)"
        )
      }
      return less
    }
    let connections = try share(
      \.apiConnections, "apiConnections", most: most, less: most - most / 4)
    let left = most - connections
    let room = isTLS ? left / tlsDescriptors : left
    let sockets = try share(\.apiSockets, "apiSockets", most: room, less: room)
    return ClientPlaces(
      connections: connections, sockets: isTLS ? min(sockets, tlsSocketsMax) : sockets)
  }
}
